"""What watching asks of the nodes in each phase, counted by the nodes: calm, idle, alert, beside reads and writes."""

import asyncio
import time
from contextlib import asynccontextmanager

import pytest

from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.cluster.polling_mode import MonitoringIntervals
from confman_tui.core.clock import now
from confman_tui.core.shared_times import SharedWriteTimes
from confman_tui.observer.client import Observer
from confman_tui.observer.messages import ObserverOptions
from tests.support.counting_cluster import CountingCluster
from tests.support.probe_turns import turns_of_the_probe

DEADLINE_S = 60.0


class Watched:
    """A running watch and what it reported."""

    def __init__(self, cluster, pace):
        self.cluster = cluster
        self.times = SharedWriteTimes()
        self.modes: list[tuple[bool, str]] = []
        self.observer = Observer(
            ObserverOptions(cluster.urls, "key", pace),
            HistoryRecorder(self.times),
            self.times,
            lambda poll: None,
            on_trouble=lambda text: None,
            on_mode=lambda alert, at, reason: self.modes.append((alert, reason)),
        )

    async def until(self, condition):
        async with asyncio.timeout(DEADLINE_S):
            while not condition():  # noqa: ASYNC110 - what is waited for happens in another process
                await asyncio.sleep(0.005)

    async def requests(self, polls, *, alert):
        """A stretch of the mode asked for in which each node was polled that often: the times of each node's polls and
        of all writes, as the nodes saw them. On a busy machine a late answer may end a calm stretch: then the next."""
        async with asyncio.timeout(DEADLINE_S):
            while True:
                await self.until(lambda: bool(self.modes) and self.observer.polling_fast == alert)
                await self._polls_by_node(2)  # what was on its way when it began
                modes = len(self.modes)
                polled, begun = [len(node.polls) for node in self.cluster.nodes], time.monotonic()
                await self._polls_by_node(polls)
                ended = time.monotonic()
                times = [node.polls[first:][:polls] for node, first in zip(self.cluster.nodes, polled, strict=True)]
                writes = [at for node in self.cluster.nodes for at in node.writes if begun <= at <= ended]
                await self._polls_by_node(1)  # a change of mode is reported before it has effects
                if len(self.modes) == modes:
                    return times, sorted(writes)

    async def _polls_by_node(self, more):
        counts = [len(node.polls) + more for node in self.cluster.nodes]
        await self.until(
            lambda: all(len(node.polls) >= count for node, count in zip(self.cluster.nodes, counts, strict=True))
        )


@asynccontextmanager
async def watching(pace=None):
    async with CountingCluster() as cluster:
        watched = Watched(cluster, pace or MonitoringIntervals())
        await watched.observer.start()
        watched.observer.start_probe()
        try:
            yield watched
        finally:
            await watched.observer.stop()


def mean_gap(times):
    """Seconds between two requests in the mean; a lower bound of it holds on a busy machine too."""
    return (times[-1] - times[0]) / (len(times) - 1)


@pytest.mark.heavy
async def test_calm_beside_reads_it_polls_each_node_four_times_a_second_and_writes_nothing():
    async with watching() as watched:
        watched.observer.set_write_logging(True)
        await watched.requests(2, alert=False)
        before = [node.connections for node in watched.cluster.nodes]
        polls, writes = await watched.requests(8, alert=False)
        assert writes == []
        for times in polls:
            assert mean_gap(times) > 0.24
        if [alert for alert, _ in watched.modes].count(True) == 1:
            assert [node.connections for node in watched.cluster.nodes] == before, "one kept connection each"


async def test_slow_polling_without_load_probes_once_a_second():
    async with watching() as watched:
        _, writes = await watched.requests(13, alert=False)
        assert len(writes) >= 3
        assert mean_gap(writes) > 0.9


@pytest.mark.slow
async def test_alert_it_polls_and_writes_twenty_times_a_second_until_writes_are_acknowledged():
    async with watching() as watched:
        watched.observer.set_write_logging(True)
        await watched.requests(2, alert=False)
        for node in watched.cluster.nodes:
            node.refuses_writes = True
        watched.observer.poll_faster("somebody is about to pull a plug")
        polls, writes = await watched.requests(25, alert=True)
        assert watched.modes[-1] == (True, "somebody is about to pull a plug")
        for times in polls:
            assert mean_gap(times) > 0.045
        assert len(writes) >= 8
        assert mean_gap(writes) > 0.045
        for node in watched.cluster.nodes:
            node.refuses_writes = False
        begun = time.monotonic()
        await watched.until(lambda: not watched.observer.polling_fast)
        assert time.monotonic() - begun > 2.9, "three seconds after all is well"
        assert (await watched.requests(3, alert=False))[1] == []


async def test_fast_polling_does_not_probe_while_load_writes_succeed():
    async with watching() as watched:
        watched.observer.set_write_logging(True)
        await watched.requests(2, alert=False)

        starts: list[float] = []

        async def load():
            while True:
                starts.append(now())
                watched.times.set_started(starts[-1])
                watched.times.set_acknowledged(now(), now() - 0.001)
                watched.observer.poll_faster("a fault is about to be injected")
                await asyncio.sleep(0.002)

        writing = asyncio.create_task(load())
        try:
            _, writes = await watched.requests(15, alert=True)
        finally:
            writing.cancel()
        assert len(writes) <= 1 + turns_of_the_probe(starts, 0.05), "at most the one that was on its way"


async def test_fast_polling_probes_while_load_writes_fail():
    """Users that try a dead leader again and again do not show when another one serves."""
    async with watching() as watched:
        watched.observer.set_write_logging(True)
        await watched.requests(2, alert=False)

        async def load():
            while True:
                watched.times.set_started(now())
                await asyncio.sleep(0.002)

        writing = asyncio.create_task(load())
        try:
            watched.observer.poll_faster("a request failed: refused")
            _, writes = await watched.requests(20, alert=True)
        finally:
            writing.cancel()
        assert len(writes) >= 5


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("change", "words"),
    [
        (lambda cluster: setattr(cluster.nodes[1], "ready", False), "not ready"),
        (lambda cluster: setattr(cluster.nodes[1], "term", 4), "term 4"),
        (lambda cluster: setattr(cluster.nodes[2], "silent", True), "no answer yet"),
        (lambda cluster: setattr(cluster.nodes[0], "leads", False), "follower"),
    ],
)
async def test_one_suspicious_poll_starts_fast_polling(change, words):
    async with watching() as watched:
        watched.observer.set_write_logging(True)
        await watched.requests(2, alert=False)
        seen = len(watched.modes)
        change(watched.cluster)
        await watched.until(lambda: any(alert and words in reason for alert, reason in watched.modes[seen:]))


@pytest.mark.heavy
async def test_switched_off_it_never_writes_and_an_explicit_interval_always_holds():
    async with watching(MonitoringIntervals(probe_s=0.0)) as watched:
        watched.observer.poll_faster("trouble")
        await watched.requests(12, alert=True)
        await watched.requests(2, alert=False)
        assert watched.cluster.writes == 0
    async with watching(MonitoringIntervals(probe_s=0.1)) as watched:
        watched.observer.set_write_logging(True)
        _, writes = await watched.requests(5, alert=False)
        assert len(writes) >= 5
        assert mean_gap(writes) > 0.095
