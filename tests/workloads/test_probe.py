"""The probe in a simulation: its rhythm, its turns, its bound, and its silence on a busy cluster."""

import asyncio
from functools import partial

import pytest

from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import WriteAttempt
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.history.write_outcome import WriteOutcome, value_digest
from confman_tui.workloads.probe import WriteProbe
from tests.support.simulation.loop import simulated_now
from tests.support.three_servers import Trio
from tests.support.waiting import until

pytestmark = pytest.mark.usefixtures("simulation")

new_probe = partial(WriteProbe, clock=simulated_now)


def client(trio):
    return ClusterClient("confman_dev_abc123", concurrency=64, nodes=trio.urls)


async def test_each_node_gets_its_turn_and_every_write_is_recorded():
    async with Trio() as trio, client(trio) as http:
        book = HistoryRecorder()
        probe = new_probe(http, book, lambda: book.stream.last_started, lambda: trio.urls, probe_s=0.02)
        begun = simulated_now()
        probe.start()
        await until(lambda: probe.sent_count >= 30 and all(node.puts >= 9 for node in trio.nodes))
        took = simulated_now() - begun
        await probe.stop()
        assert len(probe._in_flight) == 0
        assert took == pytest.approx(29 * 0.02, abs=0.011)
        writes = list(book.log.writes(PROBE_NAMESPACE))
        assert len(writes) == probe.sent_count
        assert book.log.outcome_counts() == (probe.sent_count, 0, 0)
        assert len({write.key for write in writes}) == probe.sent_count
        for node in trio.nodes:
            for write in writes:
                assert value_digest(node.entries[PROBE_NAMESPACE, write.key]) == write.value
        assert {write.node for write in writes} == {trio.urls[0]}


async def test_outside_of_runs_the_probe_overwrites_one_key_and_records_nothing():
    async with Trio() as trio, client(trio) as http:
        book = HistoryRecorder()
        probe = new_probe(
            http, book, lambda: book.stream.last_started, lambda: trio.urls, probe_s=0.02, recording=False
        )
        probe.start()
        await until(lambda: probe.sent_count >= 10)
        await probe.stop()
        assert len(trio.nodes[0].entries) == 1
        assert len(book.log) == 0
        assert book.stream.last_ack is not None


async def test_it_is_silent_while_others_write_and_wakes_when_they_stop():
    async with Trio() as trio, client(trio) as http:
        book = HistoryRecorder()
        probe = new_probe(http, book, lambda: book.stream.last_started, lambda: trio.urls, probe_s=0.5)
        book.started(simulated_now())
        probe.start()
        for _ in range(120):
            book.started(simulated_now())
            await asyncio.sleep(0.01)
        assert probe.sent_count == 0
        stopped = book.stream.last_started
        assert stopped is not None
        await until(lambda: probe.sent_count == 1)
        assert book.stream.last_started == pytest.approx(stopped + 0.5, abs=0.001)
        await probe.stop()


async def test_it_goes_on_while_earlier_ones_hang_but_not_beyond_its_bound():
    async with Trio(rule=lambda *_: "hang") as trio, client(trio) as http:
        book = HistoryRecorder()
        probe = new_probe(
            http,
            book,
            lambda: book.stream.last_started,
            lambda: trio.urls[:1],
            probe_s=0.01,
            timeout_s=1.0,
            max_in_flight=8,
        )
        probe.start()
        await until(lambda: probe.skipped > 3)
        assert len(probe._in_flight) == 8
        await probe.stop()
        assert len(probe._in_flight) == 0
        assert book.log.outcome_counts() == (0, 0, probe.sent_count)


async def test_a_node_with_a_write_in_flight_is_skipped():
    class OneHangs:
        def __init__(self):
            self.asked: list[str] = []

        async def attempt_put(self, node, *_):
            self.asked.append(node)
            if node == "http://127.0.0.1:2":
                await asyncio.sleep(0.5)
            return WriteAttempt(WriteOutcome.REFUSED, "", node)

    book, fake = HistoryRecorder(), OneHangs()
    nodes = tuple(f"http://127.0.0.1:{number}" for number in (1, 2, 3))
    probe = new_probe(fake, book, lambda: book.stream.last_started, lambda: nodes, probe_s=0.02)
    probe.start()
    await until(lambda: probe.sent_count >= 12)
    await probe.stop()
    assert fake.asked[:3] == list(nodes)
    assert set(fake.asked[3:9]) == {nodes[0], nodes[2]}


async def test_no_live_node_no_write_and_off_means_off():
    async with Trio() as trio, client(trio) as http:
        book = HistoryRecorder()
        live: list[str] = []
        asked = 0

        def nodes():
            nonlocal asked
            asked += 1
            return live

        probe = new_probe(http, book, lambda: book.stream.last_started, nodes, probe_s=0.01)
        probe.start()
        await until(lambda: asked > 5)
        assert probe.sent_count == 0
        live.append(trio.urls[2])
        await until(lambda: probe.sent_count > 2)
        await probe.stop()
        off = new_probe(http, book, lambda: None, lambda: trio.urls, probe_s=0)
        off.start()
        await off.stop()
        assert off.sent_count == 0


async def test_a_cancelled_stop_records_the_writes_in_flight():
    class NeverAnswers:
        async def attempt_put(self, *_):
            return await asyncio.Event().wait()

    book = HistoryRecorder()
    probe = new_probe(NeverAnswers(), book, lambda: None, lambda: ("http://127.0.0.1:1",), probe_s=0.1, timeout_s=-0.9)  # type: ignore[arg-type]
    probe.start()
    await until(lambda: len(probe._in_flight) > 0)
    await probe.stop()
    assert book.log.outcome_counts() == (0, 0, probe.sent_count)


@pytest.mark.parametrize("nobody_leads", [True, False])
async def test_outcomes_are_recorded_as_the_node_reports_them(nobody_leads):
    async with Trio(rule=lambda *_: "unknown") as trio, client(trio) as http:
        trio.leader = None if nobody_leads else 1
        book = HistoryRecorder()
        probe = new_probe(http, book, lambda: book.stream.last_started, lambda: trio.urls, probe_s=0.01)
        probe.start()
        await until(lambda: probe.sent_count > 5)
        await probe.stop()
        assert book.log.outcome_counts() == ((0, probe.sent_count, 0) if nobody_leads else (0, 0, probe.sent_count))


async def test_a_node_that_was_just_seen_to_lead_is_written_to_at_once():
    async with Trio() as trio, client(trio) as http:
        book = HistoryRecorder()
        probe = new_probe(http, book, lambda: book.stream.last_started, lambda: trio.urls, probe_s=30.0)
        probe.write_now(trio.urls[0])
        assert probe.sent_count == 0, "it was not started"
        book.started(simulated_now())
        probe.start()
        probe.write_now(trio.urls[0])
        await until(lambda: book.log.outcome_counts() == (1, 0, 0))
        assert [node.puts for node in trio.nodes] == [1, 0, 0]
        await probe.stop()
