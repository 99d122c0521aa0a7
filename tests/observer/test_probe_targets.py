"""One broken follower is not the cluster's write downtime, in a simulation."""

import asyncio

import pytest

from tests.support.plugins import MINIMAL
from tests.support.simulation.odd_store import SimulatedStore, plugin_flag
from tests.support.simulation.session import open_session

pytestmark = pytest.mark.usefixtures("simulation")
FORWARDING = MINIMAL + "    forwards_requests = True\n"
FOLLOWER = 1


class ForwardingStore(SimulatedStore):
    """Its followers forward requests to node 0. Whatever their status says, the ``refusing`` nodes fail each write,
    and the ``hanging`` ones hold it."""

    def __init__(self):
        super().__init__()
        self.refusing = set()
        self.refused = asyncio.Event()
        self.hanging = set()
        self.held = asyncio.Event()
        self._node_by_task = {}
        self.delay_s = self._hold

    async def _serve(self, node, reader, writer):
        self._node_by_task[asyncio.current_task()] = node
        await super()._serve(node, reader, writer)

    def _hold(self, call):
        if "put" in call and self._node_by_task[asyncio.current_task()] in self.hanging:
            self.held.set()
            return 60.0
        return 0.0

    def respond(self, node, path, token, call):
        if "put" in call and node in self.refusing:
            self.refused.set()
            return 503, {}
        return super().respond(node if path == "/status" else 0, path, token, call)


def probing(store, flags=""):
    return open_session(f"{plugin_flag(FORWARDING)} {flags}", store)


async def start_probe(session):
    monitor = session.cluster.monitor
    await session.cluster.wait_for_leader()
    monitor.observer.start_probe()
    await asyncio.sleep(3)
    return monitor


async def has_downtime_within(monitor, seconds):
    for _ in range(10 * seconds):
        await asyncio.sleep(0.1)
        if monitor.recorder.stream.windows:
            return True
    return False


async def test_a_node_that_is_not_ready_is_not_probed():
    async with ForwardingStore() as store:
        store.tell_status(lambda node: {"leader": None if node == FOLLOWER else "node-0", "leads": node == 0})
        store.refusing = {FOLLOWER}
        source = FORWARDING.replace("NodeStatus(", "NodeStatus(not_ready='' if node['leader'] else 'sealed', ")
        async with open_session(plugin_flag(source), store) as (session, _):
            monitor = await start_probe(session)
            assert monitor.recorder.stream.last_ack is not None
    assert not store.refused.is_set()


@pytest.mark.parametrize("flags", ["", "--probe 1s"])
async def test_a_follower_that_refuses_writes_is_no_downtime(flags):
    async with ForwardingStore() as store, probing(store, flags) as (session, _):
        monitor = await start_probe(session)
        store.refusing = {FOLLOWER}
        assert not await has_downtime_within(monitor, 4)
        assert store.refused.is_set()


async def test_a_followers_refusal_of_the_last_probe_write_is_no_downtime():
    async with ForwardingStore() as store, probing(store) as (session, _):
        monitor = await start_probe(session)
        store.refusing = {FOLLOWER}
        await store.refused.wait()
        await monitor.observer.stop_probe()
        assert not await has_downtime_within(monitor, 2)


@pytest.mark.parametrize("flags", ["", "--probe 1s"])
@pytest.mark.parametrize("is_last_write", [False, True])
async def test_a_follower_that_holds_a_write_is_no_downtime(flags, is_last_write):
    async with ForwardingStore() as store, probing(store, flags) as (session, _):
        monitor = await start_probe(session)
        store.hanging = {FOLLOWER}
        await store.held.wait()
        if is_last_write:
            await monitor.observer.stop_probe()
        assert not await has_downtime_within(monitor, 3)


@pytest.mark.parametrize("flags", ["", "--probe 500ms"])
async def test_refusals_by_all_nodes_are_downtime_in_full(flags):
    async with ForwardingStore() as store, probing(store, flags) as (session, _):
        monitor = await start_probe(session)
        store.refusing = {0, 1, 2}
        await store.refused.wait()
        await asyncio.sleep(3)
        store.refusing = set()
        await asyncio.sleep(2)
        (downtime,) = monitor.recorder.stream.windows
    assert downtime.likely_s == pytest.approx(3, abs=downtime.uncertainty_s)
