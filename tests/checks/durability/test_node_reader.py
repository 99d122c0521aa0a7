"""How keys are read from a node, and whether the key or the node is at fault when that fails."""

import asyncio

import pytest

from confman_tui.checks.durability.key_slice import KeySlice
from confman_tui.checks.durability.node_reader import BLOB_BYTES, NodeReader
from confman_tui.checks.durability.patience import CatchUp, CatchUpStatus, NodeStanding, Patience
from confman_tui.checks.durability.rules import ERROR_RESPONSE, NO_USABLE_RESPONSE, expectation_of
from confman_tui.clients.errors import DeniedError, NoLeaderError, NotReplicatedError, UnreachableError
from confman_tui.clients.poll_kind import PollKind
from confman_tui.history.write_outcome import value_digest
from tests.support.scripted_nodes import LISTING, VALUE, A, B, ScriptedNodes, loop_time, write

pytestmark = pytest.mark.usefixtures("simulation")

RIGHT = value_digest(VALUE)
NO_LEADER = NoLeaderError("no leader")
NO_BLOB = NotReplicatedError("the blob is missing")
DENIED = DeniedError("403")
TIMEOUT = UnreachableError("timed out", PollKind.TIMEOUT)
SIX_ATTEMPTS_S = 0.25 + 0.5 + 1 + 1 + 1


class Replaying(CatchUpStatus):
    async def standings(self, nodes):
        return dict.fromkeys(nodes, NodeStanding(CatchUp.BEHIND, "not ready"))


def slice_of(count, namespace_key_count=None):
    expectations = {f"key-{number}": expectation_of([write("key")]) for number in range(count)}
    return KeySlice("space", namespace_key_count or count, expectations)


async def read_from_a(store, key_slice, *, payload_bytes=10, wait_s=0.0, stop=None):
    """Read the slice from A, which has ``wait_s`` to recover. Return the reader, and the seconds that this took."""
    stop = stop or asyncio.Event()
    reader = NodeReader(store, [A], payload_bytes, stop, Patience(Replaying(), stop, wait_s=wait_s))
    began = loop_time()
    await reader.read(key_slice, A, key_slice.expectations)
    return reader, pytest.approx(loop_time() - began, abs=0.01)


@pytest.mark.parametrize(
    ("keys", "in_namespace", "payload_bytes", "is_listed"),
    [
        pytest.param(1, 20, 10, True, id="a twentieth of the namespace"),
        pytest.param(1, 21, 10, False, id="too few keys"),
        pytest.param(1, 1, BLOB_BYTES, False, id="blobs"),
        pytest.param(200, 4000, 65_000, False, id="a listing of 260 MB"),
    ],
)
async def test_a_namespace_is_listed_only_if_that_is_cheap(keys, in_namespace, payload_bytes, is_listed):
    store = ScriptedNodes(listed=[])
    await read_from_a(store, slice_of(keys, in_namespace), payload_bytes=payload_bytes)
    assert ((A, LISTING) in store.requests) is is_listed


@pytest.mark.parametrize(
    ("responses", "other_key", "digest", "seconds"),
    [
        pytest.param([NO_LEADER, VALUE], None, RIGHT, 0, id="an election ends right after the first attempt"),
        pytest.param([NO_LEADER] * 2 + [VALUE], NO_LEADER, RIGHT, 0.75, id="an election"),
        pytest.param([NO_BLOB] * 2, None, ERROR_RESPONSE, 0, id="the node can't return the key"),
        pytest.param([DENIED] * 2, None, NO_USABLE_RESPONSE, 0, id="the key is denied"),
        pytest.param([TIMEOUT] * 7, None, NO_USABLE_RESPONSE, SIX_ATTEMPTS_S, id="the key gets no response"),
        pytest.param([NO_LEADER] * 6, NO_LEADER, None, SIX_ATTEMPTS_S, id="the node has no leader"),
        pytest.param([DENIED], DENIED, None, 0, id="the node denies everything"),
    ],
)
async def test_a_failed_read_is_held_against_the_key_only_if_the_node_serves_others(
    responses, other_key, digest, seconds
):
    """``digest`` is None if the node is dropped."""
    left = list(responses)
    key_slice = slice_of(1)
    store = ScriptedNodes(lambda node, key: left.pop(0) if key == "key-0" else other_key)
    reader, took_s = await read_from_a(store, key_slice)
    assert (key_slice.digests_by_node[A].get("key-0"), took_s, left) == (digest, seconds, [])
    assert (A in reader.unreadable, reader.aborted) == (digest is None, digest is None)


async def test_an_election_that_begins_after_another_key_was_served_is_no_error_of_the_key():
    responses = iter([NO_LEADER, None, NO_LEADER, NO_LEADER, VALUE])
    key_slice = slice_of(1)
    await read_from_a(ScriptedNodes(lambda node, key: next(responses)), key_slice)
    assert key_slice.digests_by_node[A] == {"key-0": RIGHT}


@pytest.mark.parametrize(("error", "seconds"), [(NO_LEADER, 6.75), (DENIED, 0)])
async def test_a_node_gets_its_time_to_recover_only_if_waiting_can_fix_its_error(error, seconds):
    began = loop_time()
    store = ScriptedNodes(lambda node, key: error if loop_time() - began < 6 else VALUE)
    reader, took_s = await read_from_a(store, slice_of(1), wait_s=60)
    assert (reader.nodes, took_s) == ([A] if seconds else [], seconds)


async def test_a_node_that_leaves_many_keys_unanswered_is_dropped_although_it_serves_another():
    key_slice = slice_of(32)
    store = ScriptedNodes(lambda node, key: TIMEOUT if key in key_slice.expectations else None)
    reader, took_s = await read_from_a(store, key_slice, wait_s=60)
    assert (reader.nodes, len(key_slice.errors), took_s) == ([], 16, 3 * SIX_ATTEMPTS_S)


async def test_concurrent_reads_drop_a_node_once_and_then_leave_it_alone():
    store = ScriptedNodes(lambda node, key: DENIED)
    reader, _ = await read_from_a(store, slice_of(20))
    assert (reader.nodes, (A, "key-19") in store.requests) == ([], False)


async def test_a_stop_ends_the_reading_and_drops_no_node():
    stop = asyncio.Event()
    store = ScriptedNodes(lambda node, key: stop.set() or DENIED)
    reader, _ = await read_from_a(store, slice_of(20), stop=stop)
    assert (reader.nodes, reader.aborted, (A, "key-19") in store.requests) == ([A], True, False)


async def test_a_slow_node_shows_that_the_reading_goes_on():
    reports = []
    reader = NodeReader(ScriptedNodes(delay_s=lambda node: 2.0), [A, B], 10, asyncio.Event())
    reader.on_keys_read = reports.append
    key_slice = slice_of(17)
    await reader.read(key_slice, B, key_slice.expectations)
    assert reports == [0]


async def test_reading_a_wrong_key_again_is_no_progress():
    responses = iter([None, VALUE])
    reports = []
    reader = NodeReader(ScriptedNodes(lambda node, key: next(responses)), [A], 10, asyncio.Event())
    reader.on_keys_read = reports.append
    assert (await reader.read_until_expected(slice_of(1)), reports) == ({}, [1])
