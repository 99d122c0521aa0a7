"""What the answers of some nodes prove of a write, against all that the others may hold."""

from itertools import product

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.checks.durability.finding import durability_finding
from confman_tui.checks.durability.rules import (
    ERROR_RESPONSE,
    NO_USABLE_RESPONSE,
    KeyExpectation,
    KeyState,
    VerificationCounts,
    WriteFate,
    broken_key,
    expectation_of,
    write_fate,
    wrong_nodes,
)
from confman_tui.checks.run_history import RunHistory
from confman_tui.core.quorum import quorum_of
from confman_tui.history.operation import NO_VALUE
from confman_tui.history.write_outcome import WriteOutcome, value_digest
from confman_tui.history.write_verdict import Breach, Verification
from tests.support.operations import log_of, put
from tests.support.scripted_nodes import NODES, A, B, C, seed, write

WRITTEN, REFUSED, STRANGE = 1, 2, 3
ACKNOWLEDGED = KeyExpectation(WriteOutcome.ACKNOWLEDGED, (WRITTEN,), (REFUSED,), put("n", "k", 1, 0.0, 1.0))
WRONG = (KeyState.ABSENT, KeyState.OTHER, KeyState.PHANTOM)

answers = st.lists(
    st.tuples(st.sampled_from([None, KeyState.GOOD, *WRONG]), st.booleans()), min_size=1, max_size=7
).filter(lambda nodes: any(state is not None for state, _ in nodes))
"""Of each configured node: what it shows (None: it was not read), and whether it is behind."""


def shown_and_behind(nodes):
    shown = {f"n{number}": state for number, (state, _) in enumerate(nodes) if state is not None}
    return shown, {f"n{number}" for number, (_, behind) in enumerate(nodes) if behind}


def holders(nodes):
    """On how many nodes the write may stand in the end: nodes that were not read and those that are behind and lack it
    may hold it, or not."""
    certain = sum(state is KeyState.GOOD for state, _ in nodes)
    open_ = sum(state is None or (state is not KeyState.GOOD and behind) for state, behind in nodes)
    return {certain + sum(more) for more in product((0, 1), repeat=open_)}


@given(answers)
def test_a_verdict_holds_whatever_the_unread_nodes_hold(nodes):
    shown, behind = shown_and_behind(nodes)
    fate = write_fate(len(nodes), shown, behind)
    possible = holders(nodes)
    lacking = {len(nodes) - count for count in possible}
    least = quorum_of(len(nodes))
    assert (fate is WriteFate.LOST) == all(count >= least for count in lacking), "a majority lacks it, in every case"
    all_right = all(state is KeyState.GOOD for state in shown.values())
    assert (fate is WriteFate.DURABLE) == (all_right and all(count >= least for count in possible))
    if fate is WriteFate.DIVERGED:
        assert any(state in WRONG and node not in behind for node, state in shown.items())
    if fate is WriteFate.NOT_CAUGHT_UP:
        assert all(node in behind for node, state in shown.items() if state in WRONG)
    if fate is WriteFate.UNPROVEN:
        assert min(possible) < least <= max(possible), "the nodes that were not read decide"


@given(answers)
def test_fewer_than_a_majority_never_proves_that_a_write_was_kept_or_lost(
    nodes,
):
    shown, behind = shown_and_behind(nodes)
    if len(shown) < quorum_of(len(nodes)):
        assert write_fate(len(nodes), shown, behind) in (
            WriteFate.DIVERGED,
            WriteFate.NOT_CAUGHT_UP,
            WriteFate.UNPROVEN,
        )


@given(answers, st.sampled_from([KeyState.GOOD, *WRONG]))
def test_a_further_node_never_takes_a_loss_or_a_difference_back(nodes, more):
    shown, behind = shown_and_behind(nodes)
    before = write_fate(len(nodes), shown, behind)
    for number, (state, _) in enumerate(nodes):
        if state is None:
            after = write_fate(len(nodes), {**shown, f"n{number}": more}, behind)
            assert before is not WriteFate.LOST or after is WriteFate.LOST
            assert before is not WriteFate.DIVERGED or after in (WriteFate.DIVERGED, WriteFate.LOST)


@given(st.lists(answers, max_size=8))
def test_each_key_is_counted_under_one_fate_and_broken_ones_with_what_each_node_holds(
    keys,
):
    configured = [f"n{number}" for number in range(7)]
    counts = VerificationCounts(configured)
    for number, nodes in enumerate(keys):
        shown, behind = shown_and_behind(nodes)
        counts.count_key("ns", f"k{number}", ACKNOWLEDGED, shown, behind)
    kept = counts.checked - counts.lost - counts.diverged - counts.not_caught_up - counts.unproven
    assert 0 <= kept <= counts.checked == len(keys)
    assert counts.phantom == len(counts.phantoms)
    by_breach = {breach: sum(one.breach is breach for one in counts.broken_keys) for breach in Breach}
    assert (by_breach[Breach.LOST], by_breach[Breach.DIVERGED]) == (counts.lost, counts.diverged)
    assert by_breach[Breach.PHANTOM] <= counts.phantom
    for one in counts.broken_keys:
        assert list(one.holds) == configured
        nodes = keys[int(one.key.removeprefix("ns/k"))]
        for at, node in enumerate(configured):
            read = at < len(nodes) and nodes[at][0] is not None
            assert (one.holds[node] == "not read") != read


@pytest.mark.parametrize(
    ("digest", "state"),
    [
        (None, KeyState.ABSENT),
        (WRITTEN, KeyState.GOOD),
        (REFUSED, KeyState.PHANTOM),
        (STRANGE, KeyState.OTHER),
    ],
)
def test_a_read_of_an_acknowledged_write(digest, state):
    assert ACKNOWLEDGED.classify(digest) is state


@pytest.mark.parametrize(
    ("having", "lacking", "lagging", "fate"),
    [
        ("A", "BC", "", WriteFate.LOST),
        ("AB", "C", "", WriteFate.DIVERGED),
        ("AB", "C", "C", WriteFate.NOT_CAUGHT_UP),
        ("AB", "", "", WriteFate.DURABLE),
        ("A", "", "", WriteFate.UNPROVEN),
    ],
)
def test_the_example_in_the_packages_docstring(having, lacking, lagging, fate):
    states = dict.fromkeys(having, KeyState.GOOD) | dict.fromkeys(lacking, KeyState.ABSENT)
    assert write_fate(3, states, set(lagging)) is fate


OUTCOMES = {"+": WriteOutcome.ACKNOWLEDGED, "?": WriteOutcome.UNKNOWN, "!": WriteOutcome.REFUSED}
RESPONSES = {"-": NO_VALUE, "E": ERROR_RESPONSE}


def writes_of(text):
    """Return the writes of one key, a second apart. Each is its value and its outcome; "=" marks the seeding."""
    return [
        seed("key", value) if mark == "=" else write("key", value, OUTCOMES[mark], at=at + 1.0)
        for at, (value, mark) in enumerate(text.split())
    ]


def counted(writes, responses, **options):
    """Count a key that A, B and C return as ``responses``: a value each, "-" for none, or "E" for an error."""
    expected = expectation_of(writes_of(writes))
    digests = {node: RESPONSES.get(text, value_digest(text)) for node, text in zip(NODES, responses, strict=False)}
    states = {node: expected.classify(digest) for node, digest in digests.items()}
    counts = VerificationCounts(NODES)
    counts.count_key("space", "key", expected, states, digests=digests, **options)
    return counts


@pytest.mark.parametrize(
    ("writes", "responses", "options", "counts", "breach"),
    [
        pytest.param("a+", "aaa", {}, {}, None, id="kept"),
        pytest.param("a+", "aaa", {"healed": True}, {"stale": 1}, None, id="right when read again"),
        pytest.param("a?", "---", {"healed": True}, {}, None, id="indeterminate, and read again after an error"),
        pytest.param("a?", "a--", {}, {"recovered": 1}, None, id="indeterminate and applied"),
        pytest.param("a!", "---", {}, {}, None, id="refused and absent"),
        pytest.param("a!", "--a", {}, {"phantom": 1}, Breach.PHANTOM, id="refused and present"),
        pytest.param("a+ b+", "aaa", {}, {"lost": 1}, Breach.LOST, id="the older value"),
        pytest.param("a? b+ c+ d!", "aaa", {}, {}, None, id="an indeterminate write arrived last"),
        pytest.param("a+ b?", "---", {}, {"lost": 1}, Breach.LOST, id="lost after an indeterminate write"),
        pytest.param("a! b+", "aaa", {}, {"lost": 1, "phantom": 1}, Breach.LOST, id="lost and a phantom"),
        pytest.param("a+", "E-E", {}, {"lost": 1, "unreadable": 1}, Breach.UNREADABLE, id="no node returns it"),
        pytest.param("a+", "aEE", {}, {"unproven": 1}, None, id="errors on a majority"),
        pytest.param("a+", "aa-", {}, {"diverged": 1}, Breach.DIVERGED, id="missing on one node"),
        pytest.param("a+", "aa-", {"behind": [C]}, {"not_caught_up": 1}, None, id="missing on a lagging node"),
        pytest.param("s=", "sss", {}, {"seeded": 1, "untouched": 1}, None, id="seeded and kept"),
        pytest.param("s= a+", "aaa", {}, {}, None, id="seeded and overwritten"),
        pytest.param(
            "s=",
            "---",
            {},
            {"seeded": 1, "untouched": 1, "lost": 1, "lost_seeded": 1},
            Breach.LOST,
            id="seeded and lost",
        ),
        pytest.param(
            "s= a?",
            "---",
            {},
            {"seeded": 1, "lost": 1, "lost_seeded": 1, "lost_interrupted": 1},
            Breach.LOST,
            id="seeded, and lost after an indeterminate write",
        ),
        pytest.param("s= a!", "aaa", {}, {"seeded": 1, "phantom": 1}, Breach.PHANTOM, id="seeded, then a phantom"),
    ],
)
def test_a_key_is_counted_by_its_writes_and_the_nodes_responses(writes, responses, options, counts, breach):
    found = counted(writes, responses, **options)
    numbers = {name: getattr(found, name) for name in found.__struct_fields__}
    assert {name: count for name, count in numbers.items() if isinstance(count, int) and count} == {
        "checked": 1,
        **counts,
    }
    assert [key.breach for key in found.broken_keys] == ([breach] if breach else [])


@pytest.mark.parametrize(
    ("writes", "digest", "is_read_again"),
    [
        pytest.param("a+", value_digest("a"), False, id="right"),
        pytest.param("a+", NO_VALUE, True, id="missing"),
        pytest.param("a?", NO_VALUE, False, id="indeterminate and absent"),
        pytest.param("a!", ERROR_RESPONSE, True, id="an error may hide a phantom"),
        pytest.param("a!", NO_USABLE_RESPONSE, True, id="a timeout may hide a phantom"),
    ],
)
def test_a_failed_read_or_a_missing_write_violates_an_expectation(writes, digest, is_read_again):
    assert expectation_of(writes_of(writes)).violated_by(digest) is is_read_again


@pytest.mark.parametrize(
    ("writes", "responses", "ended_at"),
    [
        pytest.param("a+ b!", "---", 1.5, id="the lost write, and not a later refused one"),
        pytest.param("s= a!", "aaa", 2.5, id="the refused write, and not the seeding"),
    ],
)
def test_a_violation_is_dated_by_the_write_that_it_is_about(writes, responses, ended_at):
    evidence = counted(writes, responses).violations.evidence(RunHistory(log_of()))
    assert evidence.first_violation.end == ended_at


def test_a_violations_example_has_each_nodes_response():
    violations = counted("a+", "E-E", errors={A: "no blob", C: "no disk"}).violations
    finding = violations.with_proof(durability_finding(Verification(lost=1)), RunHistory(log_of(*writes_of("a+"))))
    responses = [(response.state, response.value) for response in finding.example.responses]
    assert responses == [("error", "no blob"), ("missing", ""), ("error", "no disk")]


@pytest.mark.parametrize(
    ("breach", "states", "lagging", "wrong"),
    [
        (Breach.PHANTOM, (KeyState.NOTHING, KeyState.PHANTOM, KeyState.PHANTOM), [C], (B, C)),
        (Breach.UNREADABLE, (KeyState.ERROR, KeyState.ABSENT, KeyState.ERROR), [], NODES),
        (Breach.DIVERGED, (KeyState.GOOD, KeyState.ABSENT, KeyState.ERROR), [], (B,)),
        (Breach.DIVERGED, (KeyState.GOOD, KeyState.OTHER, KeyState.ABSENT), [C], (B,)),
    ],
)
def test_only_the_nodes_that_prove_a_violation_are_wrong(breach, states, lagging, wrong):
    assert wrong_nodes(breach, dict(zip(NODES, states, strict=True)), lagging) == wrong


def test_only_a_lagging_node_that_lacks_the_write_is_shown_as_not_caught_up():
    states = {A: KeyState.GOOD, B: KeyState.ABSENT, C: KeyState.ABSENT}
    holds = broken_key("space", "key", Breach.DIVERGED, NODES, states, [A, C]).holds
    assert [node for node in NODES if "not caught up" in holds[node]] == [C]
