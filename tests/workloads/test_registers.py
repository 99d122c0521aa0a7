"""Registers that are written and read beside a run, by the process that polls."""

from contextlib import asynccontextmanager

import pytest

from confman_tui.checks.reads.analysis import ReadGuarantee, analyse_reads
from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.clients.client import ClusterClient
from confman_tui.cluster.polling_mode import MonitoringIntervals
from confman_tui.core.clock import now
from confman_tui.core.shared_times import SharedWriteTimes
from confman_tui.core.tiers import REGISTER_NAMESPACE
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.register import RegisterPace, reader_name
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.observer.client import Observer
from confman_tui.observer.messages import ObserverOptions
from confman_tui.workloads.registers import parse_register_value, register_value
from tests.support.keys import ADMIN
from tests.support.lagging_servers import Lagging
from tests.support.waiting import until


@pytest.mark.parametrize(
    ("text", "value"),
    [
        (register_value("abc", 1), 1),
        (register_value("abc", 12345), 12345),
        (register_value("xyz", 1), None),
        ("register abc 0", None),
        ("register abc 01", None),
        ("register abc 1\n", None),
        ("register abc ١", None),
        ("", None),
    ],
)
def test_only_what_the_run_wrote_is_a_value(text, value):
    assert parse_register_value("abc", text) == value


class Registers:
    """An observer that writes and reads registers, and what it reported."""

    def __init__(self, nodes):
        self.writes: list[Operation] = []
        self.reads: list[Operation] = []
        times = SharedWriteTimes()
        self.observer = Observer(
            ObserverOptions(
                nodes,
                ADMIN,
                MonitoringIntervals(0.25, 0.25, 0.0),
                registers=RegisterPace(registers=2, reads_per_s=25, writes_per_s=25),
            ),
            HistoryRecorder(times),
            times,
            lambda poll: None,
            on_trouble=lambda text: None,
            on_register=self._take,
        )

    def _take(self, operation):
        if operation.kind is Kind.REGISTER_WRITE:
            self.writes.append(operation)
        else:
            self.reads.append(operation)

    def reads_by(self, client):
        return [read for read in self.reads if reader_name(read) == client and read.ok]


@asynccontextmanager
async def registers(nodes, run_id):
    watched = Registers(nodes)
    await watched.observer.start()
    try:
        watched.observer.start_registers(run_id)
        yield watched
    finally:
        await watched.observer.stop()


@pytest.mark.heavy
async def test_every_node_is_read_and_all_of_it_is_explained(demo):
    began = now()
    async with registers(demo.urls, "a1") as watched:
        await until(lambda: all(len(watched.reads_by(client)) >= 15 for client in ("writer", *demo.urls)))
        await watched.observer.stop_registers()
        known = len(watched.reads)
        assert {write.outcome for write in watched.writes[:-1]} == {WriteOutcome.ACKNOWLEDGED}
        operations: list[Operation] = [*watched.writes, *watched.reads]
        assert all(began < one.start <= one.end < now() for one in operations)
        assert [write.value for write in watched.writes] == list(range(1, len(watched.writes) + 1))
        assert len({write.key for write in watched.writes}) == 2
        verdict = analyse_reads(watched.writes, watched.reads)
        assert verdict.linearizable is True, verdict.broken
        # a follower may be a moment behind its leader: Confman's reads wait for that, and the demo's do
        assert verdict.stale == verdict.wrong == 0
        async with ClusterClient(ADMIN, nodes=demo.urls) as client:
            entries = await client.list_entries(demo.urls[0], REGISTER_NAMESPACE)
            assert {entry.key for entry in entries} == {write.key for write in watched.writes}
            for entry in entries:
                await client.delete_entry(demo.urls[0], REGISTER_NAMESPACE, entry.key)
        assert len(watched.reads) == known, "it was stopped"


@pytest.mark.heavy
async def test_each_read_that_is_stale_by_200_ms_is_found_with_its_node():
    async with Lagging(behind_s=0.2) as cluster, registers(cluster.urls, "b2") as watched:
        await until(lambda: all(len(watched.reads_by(client)) >= 20 for client in cluster.urls))
        assert analyse_reads(watched.writes, watched.reads).linearizable is True
        for _ in range(10):
            cluster.planted = True
            await until(lambda: not cluster.planted)
        seen = len(watched.reads)
        await until(lambda: len(watched.reads) >= seen + 10)
        await watched.observer.stop_registers()
        verdict = analyse_reads(watched.writes, watched.reads)
        assert verdict.linearizable is False
        found = [
            (one.key, register_value("b2", one.value)) for one in verdict.broken if ReadGuarantee.FRESH in one.broke
        ]
        assert found == cluster.stale
        assert verdict.stale_by_node == {cluster.urls[2]: 10}
        assert {one.node for one in verdict.broken} == {cluster.urls[2]}
        assert verdict.oldest_s is not None
        assert verdict.oldest_s + verdict.oldest_uncertainty_s > 0.2
