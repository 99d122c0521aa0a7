"""What the two passes of a verification count when they are stopped, lose nodes, or have only seeded keys."""

import asyncio

import pytest

from confman_tui.checks.durability.evidence import Violations
from confman_tui.checks.durability.patience import CatchUp, CatchUpStatus, NodeStanding, Patience
from confman_tui.checks.durability.verification import verify
from confman_tui.clients.errors import DeniedError
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.history.write_verdict import Breach, UnreadNode
from tests.support.operations import log_of
from tests.support.scripted_nodes import NODES, VALUE, A, B, C, ScriptedNodes, seed, write

pytestmark = pytest.mark.usefixtures("simulation")

DENIED = DeniedError("403")


def in_turn(responses_by_node):
    """Return nodes that give these responses in turn, and then keep to the last. The other nodes are right."""
    left = {node: list(responses) for node, responses in responses_by_node.items()}

    def respond(node, key):
        responses = left.get(node, [VALUE])
        return responses.pop(0) if len(responses) > 1 else responses[0]

    return ScriptedNodes(respond)


@pytest.mark.parametrize(
    ("responses", "checked", "stale", "diverged", "unread"),
    [
        pytest.param({C: [None, VALUE]}, 1, 1, 0, 0, id="right when read again"),
        pytest.param({C: [None]}, 1, 0, 1, 0, id="stays wrong"),
        pytest.param({C: [None, DENIED]}, 1, 0, 0, 0, id="the wrong node is dropped"),
        pytest.param(dict.fromkeys(NODES, (DENIED,)), 0, 0, 0, 1, id="all nodes are dropped at once"),
        pytest.param(dict.fromkeys(NODES, (None, DENIED)), 0, 0, 0, 1, id="all nodes are wrong, and then dropped"),
    ],
)
async def test_a_key_is_counted_by_the_last_responses_of_the_remaining_nodes(
    responses, checked, stale, diverged, unread
):
    result = await verify(in_turn(responses), log_of(write("key")), NODES, reread_s=0.1)
    assert (result.checked, result.stale, result.diverged, result.unread) == (checked, stale, diverged, unread)


async def test_a_key_whose_reads_keep_failing_on_one_node_has_not_healed():
    store = ScriptedNodes(lambda node, key: DENIED if (node, key) == (C, "key") else VALUE)
    result = await verify(store, log_of(write("key")), NODES, reread_s=0.1)
    assert (result.stale, result.read_errors) == (0, 1)


async def test_a_stop_in_the_second_pass_keeps_the_healed_keys_and_decides_no_other():
    stop = asyncio.Event()
    asyncio.get_running_loop().call_later(0.5, stop.set)
    missing = {"late", "gone"}
    asyncio.get_running_loop().call_later(0.1, missing.remove, "late")
    store = ScriptedNodes(lambda node, key: None if key in missing else VALUE)
    result = await verify(store, log_of(write("late"), write("gone")), NODES, stop=stop)
    assert (result.checked, result.stale, result.lost, result.unread) == (1, 1, 0, 1)
    assert "stopped" in result.note


async def test_a_key_that_a_stop_kept_from_one_node_is_not_checked():
    stop = asyncio.Event()
    asyncio.get_running_loop().call_later(0.5, stop.set)
    store = ScriptedNodes(delay_s=lambda node: 600.0 if node == C else 0.0)
    result = await verify(store, log_of(write("key")), NODES, stop=stop)
    assert (result.checked, result.unread, result.inconclusive) == (0, 1, True)
    assert "majority" not in result.note


async def test_after_a_stop_no_further_namespace_is_listed():
    stop = asyncio.Event()
    store = ScriptedNodes(lambda node, key: stop.set() or VALUE, listed=["key"])
    result = await verify(store, log_of(write("key"), write("key", namespace="next")), [A], stop=stop)
    assert (result.checked, result.unread, len(store.requests)) == (1, 1, 1)


async def test_the_runs_patience_decides_which_nodes_lag():
    class LeftDown(CatchUpStatus):
        async def standings(self, nodes):
            return dict.fromkeys(nodes, NodeStanding(CatchUp.BEHIND, "isolated", may_recover=False))

    patience = Patience(LeftDown(), asyncio.Event())
    result = await verify(in_turn({C: [None]}), log_of(write("key")), NODES, patience=patience)
    assert (result.diverged, result.not_caught_up, result.without) == (0, 1, (UnreadNode(C, "isolated"),))


async def test_seeded_keys_are_checked_without_any_write_and_their_loss_is_handed_on():
    violations = Violations()
    store = in_turn({B: [None], C: [None]})
    result = await verify(store, log_of(seed("key")), NODES, reread_s=0, violations=violations)
    assert (result.seeded, result.lost_seeded, result.note) == (1, 1, "")
    assert violations.wrong_nodes(Breach.LOST) == (B, C)


@pytest.mark.parametrize(
    ("writes", "nodes", "options", "notes"),
    [
        pytest.param([write("key")], NODES, {}, [], id="all kept"),
        pytest.param([write("key")], NODES, {"mode": "off"}, ["--verify off"], id="off"),
        pytest.param([], NODES, {}, ["nothing to check"], id="no write"),
        pytest.param(
            [write("key", outcome=WriteOutcome.UNKNOWN)], NODES, {}, ["nothing to check"], id="none succeeded"
        ),
        pytest.param([write("key")], [A], {}, ["down", "majority"], id="one node of three"),
        pytest.param([write("key")], [], {}, ["down", "no node"], id="no node"),
    ],
)
async def test_the_note_has_one_phrase_for_each_thing_that_was_not_checked(writes, nodes, options, notes):
    skipped = [UnreadNode(node, "down") for node in NODES if node not in nodes]
    result = await verify(ScriptedNodes(), log_of(*writes), nodes, skipped_nodes=skipped, **options)
    phrases = result.note.split("; ") if result.note else []
    assert all(fact in phrase for fact, phrase in zip(notes, phrases, strict=True))


async def test_progress_counts_up_to_the_total():
    reports = []
    log = log_of(write("one"), write("two"))
    await verify(ScriptedNodes(), log, NODES, progress=lambda done, total: reports.append((done, total)))
    assert list(dict.fromkeys(reports)) == [(1, 2), (2, 2)]
