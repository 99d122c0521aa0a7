"""The observer's requests in each mode of polling, as the nodes count them in a simulation."""

import asyncio
from contextlib import asynccontextmanager

import pytest

from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.cluster.polling_mode import MonitoringIntervals
from confman_tui.core.shared_times import SharedWriteTimes
from confman_tui.observer.client import Observer
from confman_tui.observer.messages import ObserverOptions
from tests.support.counting_cluster import CountingCluster
from tests.support.simulation.connection import SimulatedConnection
from tests.support.simulation.loop import simulated_now
from tests.support.waiting import until

pytestmark = pytest.mark.usefixtures("simulation")


class Watched:
    """A running watch and what it reported."""

    def __init__(self, cluster, pace):
        self.cluster = cluster
        self.times = SharedWriteTimes()
        self.polls = []
        self.modes: list[tuple[bool, str]] = []
        self.observer = Observer(
            ObserverOptions(cluster.urls, "key", pace),
            HistoryRecorder(self.times),
            self.times,
            self.polls.append,
            on_trouble=lambda text: None,
            on_mode=lambda fast, at, reason: self.modes.append((fast, reason)),
            clock=simulated_now,
            start_child=SimulatedConnection.start_child,
        )

    async def requests(self, seconds, *, fast):
        """Wait for this mode of polling, and return (polls of each node, probe writes) in the next seconds."""
        await until(lambda: bool(self.modes) and self.observer.polling_fast == fast)
        await asyncio.sleep(0.01)  # what was on its way when the mode began
        modes = list(self.modes)
        polls = [len(node.polls) for node in self.cluster.nodes]
        writes = self.cluster.writes
        await asyncio.sleep(seconds)
        assert self.modes == modes
        more_polls = [len(node.polls) - before for node, before in zip(self.cluster.nodes, polls, strict=True)]
        return more_polls, self.cluster.writes - writes

    async def begin_run(self):
        self.observer.set_write_logging(True)
        await self.requests(0.5, fast=False)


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


async def test_each_nodes_first_check_is_reported_sooner_than_a_normal_poll_could():
    async with watching() as watched:
        await until(lambda: len({poll.node for poll in watched.polls if poll.check and poll.check.at}) == 3)
        assert simulated_now() - watched.polls[0].sent < MonitoringIntervals().poll_s
        assert await watched.requests(1.0, fast=False) == ([4, 4, 4], 1)


async def test_beside_reads_it_polls_each_node_four_times_a_second_and_writes_nothing():
    async with watching() as watched:
        await watched.begin_run()
        before = [node.connections for node in watched.cluster.nodes]
        assert await watched.requests(2.0, fast=False) == ([8, 8, 8], 0)
        assert [node.connections for node in watched.cluster.nodes] == before, "one kept connection each"


async def test_each_node_gets_one_status_request_over_a_new_connection_every_five_seconds():
    async with watching() as watched:
        await watched.begin_run()
        before = [node.connections for node in watched.cluster.nodes]
        assert await watched.requests(21.0, fast=False) == ([88, 88, 88], 0)
        assert [node.connections - 4 for node in watched.cluster.nodes] == before


async def test_slow_polling_without_load_probes_once_a_second():
    async with watching() as watched:
        assert await watched.requests(3.0, fast=False) == ([12, 12, 12], 3)


async def test_fast_polling_polls_and_writes_twenty_times_a_second_until_writes_are_acknowledged():
    async with watching() as watched:
        await watched.begin_run()
        for node in watched.cluster.nodes:
            node.refuses_writes = True
        watched.observer.poll_faster("somebody is about to pull a plug")
        assert await watched.requests(1.0, fast=True) == ([20, 20, 20], 20)
        assert watched.modes[-1] == (True, "somebody is about to pull a plug")
        for node in watched.cluster.nodes:
            node.refuses_writes = False
        began = simulated_now()
        await until(lambda: not watched.observer.polling_fast)
        assert simulated_now() - began == pytest.approx(3.0, abs=0.1)
        assert await watched.requests(1.0, fast=False) == ([5, 5, 5], 0), "four polls, and one new connection"


@pytest.mark.parametrize(("acknowledged", "probe_writes"), [(True, 0), (False, 20)])
async def test_fast_polling_probes_only_while_the_loads_writes_fail(acknowledged, probe_writes):
    """Users that try a dead leader again and again do not show when another one serves."""

    async def load():
        while True:
            watched.times.set_started(simulated_now())
            if acknowledged:
                watched.times.set_acknowledged(simulated_now(), simulated_now() - 0.001)
            watched.observer.poll_faster("a fault is about to be injected")
            await asyncio.sleep(0.01)

    async with watching() as watched:
        await watched.begin_run()
        writing = asyncio.create_task(load())
        assert await watched.requests(1.0, fast=True) == ([20, 20, 20], probe_writes)
        writing.cancel()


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
        await watched.begin_run()
        seen = len(watched.modes)
        change(watched.cluster)
        await until(lambda: any(fast and words in reason for fast, reason in watched.modes[seen:]), deadline_s=1.0)


async def test_switched_off_it_never_writes():
    async with watching(MonitoringIntervals(probe_s=0.0)) as watched:
        watched.observer.poll_faster("trouble")
        await watched.requests(0.5, fast=True)
        await watched.requests(0.5, fast=False)
        assert watched.cluster.writes == 0


async def test_an_explicit_interval_of_the_probe_holds_during_a_run_too():
    async with watching(MonitoringIntervals(probe_s=0.1)) as watched:
        await watched.begin_run()
        assert await watched.requests(1.0, fast=False) == ([4, 4, 4], 10)
