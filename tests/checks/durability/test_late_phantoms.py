"""Refused writes that appear after their run was verified are found when they are read once more."""

import asyncio

import pytest

from confman_tui.checks.durability.late_phantoms import LatePhantomResult, RefusedWrites
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import DeniedError
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome, value_digest
from confman_tui.history.write_verdict import Breach
from tests.support.operations import log_of, put
from tests.support.scripted_nodes import LISTING, NODES, C, ScriptedNodes, write
from tests.support.three_servers import Trio

SPACES = ("bench-small-000", "bench-small-001")


def ledger_of(*outcomes, first=0):
    log = OperationLog()
    for number, outcome in enumerate(outcomes, start=first):
        key = f"key-{number:012x}"
        log.extend([put(SPACES[number % 2], key, value_digest(f"value {number}"), 1.0, 2.0 + number, "n", outcome)])
    return log


def appears(trio, number, *nodes, value=""):
    for node in nodes:
        trio.nodes[node].entries[SPACES[number % 2], f"key-{number:012x}"] = value or f"value {number}"


async def reading_of(late, trio, *nodes, stop=False):
    reading, stopped = LatePhantomResult(), asyncio.Event()
    if stop:
        stopped.set()
    async with ClusterClient("confman_dev_abc123", nodes=trio.urls) as client:
        urls = [trio.urls[node] for node in nodes]
        await late.reread(client, urls, trio.urls, stopped, reading)
    return reading


REFUSED, UNKNOWN, ACKNOWLEDGED = WriteOutcome.REFUSED, WriteOutcome.UNKNOWN, WriteOutcome.ACKNOWLEDGED


async def test_a_late_phantom_is_reported_once_with_its_run_and_each_nodes_value():
    late = RefusedWrites()
    await late.add_run("write-1u", ledger_of(ACKNOWLEDGED, REFUSED, UNKNOWN, REFUSED), 16, 100, ())
    await late.add_run("write-10u", ledger_of(REFUSED, REFUSED, first=10), 16, 100, {f"{SPACES[0]}/key-{10:012x}"})
    assert (len(late), late.unread_count, late.last_write_ended_at) == (4, 4, 13.0)
    async with Trio() as trio:
        for number in (0, 2):  # acknowledged, unknown: neither may be a phantom
            appears(trio, number, 0, 1, 2)
        appears(trio, 1, 1)
        appears(trio, 3, 0, 1, 2, value="not what was refused")
        appears(trio, 10, 0, 1, 2)  # known from the verification
        reading = await reading_of(late, trio, 0, 1)
        ((run, (one,)),) = reading.phantoms_by_run.items()
        assert (run, one.key, one.breach) == ("write-1u", f"{SPACES[1]}/key-{1:012x}", Breach.LATE_PHANTOM)
        assert list(one.holds.values()) == ["nothing", "a refused value", "not read"]
        assert (reading.read_count, reading.write_count, late.unread_count) == (4, 4, 0)
        appears(trio, 11, 2)
        again = await reading_of(late, trio, 0, 1, 2)
        assert [(run, [one.key for one in keys]) for run, keys in again.phantoms_by_run.items()] == [
            ("write-10u", [f"{SPACES[1]}/key-{11:012x}"])
        ]


async def test_unreadable_keys_are_counted():
    late = RefusedWrites()
    await late.add_run("write-1u", ledger_of(REFUSED, REFUSED), 16, 100, ())
    async with Trio() as trio:
        appears(trio, 0, 0, 1, 2)
        for nodes, stop in (((0, 1, 2), True), ((), False)):
            reading = await reading_of(late, trio, *nodes, stop=stop)
            assert (reading.phantoms_by_run, reading.read_count, reading.write_count, late.unread_count) == (
                {},
                0,
                2,
                2,
            )


async def test_refused_writes_of_one_key_take_one_read_and_those_of_the_warm_up_none():
    def refused(key, value):
        return Operation(Kind.OVERWRITE, SPACES[0], key, value, 1, 2, "node", REFUSED)

    late, log = RefusedWrites(), log_of(refused("item", 1), refused("item", 2), refused("warm", 3))
    await late.add_run("run", log, 16, 100, (), [(SPACES[0], "warm")])
    assert len(late) == 2
    async with Trio() as trio:
        reading = await reading_of(late, trio, 0, 1, 2)
    assert (reading.read_count, reading.write_count, late.unread_count) == (1, 1, 0)


async def reread_from(store, late, progress=lambda done, total: None):
    reading = LatePhantomResult()
    await late.reread(store, NODES, NODES, asyncio.Event(), reading, progress)
    return reading


async def test_a_large_value_is_found_although_a_later_run_wrote_small_ones():
    late = RefusedWrites()
    await late.add_run("large", log_of(write("one", "x" * 100, REFUSED)), 100, 0, ())
    await late.add_run("small", log_of(write("two", "x", REFUSED)), 1, 0, ())
    reports = []
    store = ScriptedNodes(lambda node, key: "x" * 100 if key == "one" else None)
    reading = await reread_from(store, late, lambda done, total: reports.append(done))
    assert (list(reading.phantoms_by_run), reading.read_count, reports[-1]) == (["large"], 2, 2)


@pytest.mark.parametrize(("entries_before", "is_listed"), [(0, True), (1000, False)])
async def test_a_large_namespace_is_not_listed_for_one_refused_write(entries_before, is_listed):
    late = RefusedWrites()
    await late.add_run("run", log_of(write("key", outcome=REFUSED)), 16, entries_before, ())
    store = ScriptedNodes(lambda node, key: None, listed=[])
    await reread_from(store, late)
    assert ((C, LISTING) in store.requests) is is_listed


async def test_a_key_that_one_node_fails_to_return_stays_unread():
    late = RefusedWrites()
    await late.add_run("run", log_of(write("key", outcome=REFUSED)), 16, 0, ())
    store = ScriptedNodes(lambda node, key: DeniedError("403") if (node, key) == (C, "key") else None)
    assert ((await reread_from(store, late)).read_count, late.unread_count) == (0, 1)


async def test_without_refused_writes_nothing_is_read():
    assert await reread_from(ScriptedNodes(), RefusedWrites()) == LatePhantomResult()
