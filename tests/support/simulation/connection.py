"""The session's connection without child processes: the real observer runs on the session's own loop."""

import asyncio
from dataclasses import replace
from os import dup

from confman_tui.observer.client import OBSERVER_MODULE
from confman_tui.observer.messages import ObserverOptions
from confman_tui.observer.node_reader import NodeReading, ReaderCommand
from confman_tui.observer.process import ObserverService
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.monitors.cpu_monitor import CpuReading
from tests.support.simulation.loop import simulated_now


class _Child:
    """Stands for a `ChildProcess` and its `MessagePipe`. ``serve`` takes a queue of messages, which ends with None, and
    a function that sends messages back."""

    pid = None

    def __init__(self, serve):
        self._serve = serve
        self._inbox = asyncio.Queue()

    def message_pipe(self, loop, message_type, on_message, on_end):
        def send_back(*messages):
            for message in messages:
                loop.call_soon(on_message, message)

        def end(task):
            on_end()
            task.result()

        self._task = loop.create_task(self._serve(self._inbox, send_back))
        self._task.add_done_callback(end)
        return self

    def send(self, message):
        self._inbox.put_nowait(message)

    def close_input(self):
        self._inbox.put_nowait(None)

    def end(self, within_s):
        self.close_input()

    def stop_sending(self):
        pass

    def close(self):
        pass


async def _observe(inbox, send_back):
    options: ObserverOptions = await inbox.get()
    # A process would have inherited a descriptor of its own, which it closes.
    options = replace(options, write_times=dup(options.write_times))
    service = ObserverService(options, send_back, simulated_now, lambda enabled: None)
    await service.serve(inbox)


async def _read_nodes(inbox, send_back):
    """Report that the nodes have no memory, disk or log."""
    while (message := await inbox.get()) is not None:
        if isinstance(message, ReaderCommand) and message.request:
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


class SimulatedConnection(ClusterConnection):
    def __init__(self, settings, *arguments):
        assert not settings.allow_faults, "the signal would go to whichever real process has the node's port"
        super().__init__(settings, *arguments)

    @staticmethod
    def start_child(module, **options):
        return _Child(_observe if module == OBSERVER_MODULE else _read_nodes)

    def make_cpu_meter(self):
        return _IdleMachine()
