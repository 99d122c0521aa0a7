"""The session's connection without child processes: the real observer runs on the session's own loop."""

import asyncio
from functools import partial

from confman_tui.observer.client import OBSERVER_MODULE
from confman_tui.observer.node_reader import PERIOD_S, NodeReading, ReaderCommand
from confman_tui.observer.on_loop import TaskAsChild, observe
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.cluster_access.monitored_cluster import MonitoredCluster
from confman_tui.session.monitors.cpu_monitor import CpuReading
from tests.support.simulation.loop import simulated_now


async def _read_nodes(inbox, send_back):
    """Report that the nodes have no memory, disk or log."""
    while True:
        try:
            async with asyncio.timeout(2 * PERIOD_S):
                message = await inbox.get()
        except TimeoutError:
            message = ReaderCommand({})
        if message is None:
            return
        if isinstance(message, ReaderCommand):
            send_back(NodeReading(simulated_now(), (), (), 0, message.request))


class _IdleMachine:
    """A `CpuMeter` that does not depend on what else this machine does."""

    def __init__(self):
        self._read_at = simulated_now()

    def read(self):
        seconds = simulated_now() - self._read_at
        self._read_at += seconds
        return CpuReading(seconds, machine=0.0, program=0.0, nodes={})

    def rescan_children(self):
        pass


def _start_task(module, **options):
    return TaskAsChild(partial(observe, simulated_now) if module == OBSERVER_MODULE else _read_nodes)


class SimulatedMonitoring(MonitoredCluster):
    start_child = staticmethod(_start_task)


class SimulatedConnection(ClusterConnection):
    has_real_ports = False
    start_child = staticmethod(_start_task)

    def __init__(self, settings, *arguments):
        assert not settings.allow_faults, "the signal would go to whichever real process has the node's port"
        super().__init__(settings, *arguments)

    def make_cpu_meter(self):
        return _IdleMachine()
