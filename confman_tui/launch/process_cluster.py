"""Injects faults into the nodes of a demo or launched cluster with signals."""

import contextlib
import signal
import time
from collections.abc import Iterator, Sequence

import psutil

from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.core.child_process.start import ChildProcess
from confman_tui.core.errors import UsageError
from confman_tui.core.node_log import LOG_FILE
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.shutdown import track_shutdown
from confman_tui.launch.failures.shutdown import Shutdown
from confman_tui.launch.node_process import NodeProcess
from confman_tui.launch.node_processes import NodeProcesses
from confman_tui.launch.power_loss import PowerLoss, drop_unsynced
from confman_tui.launch.process_tree import is_alive, stop_completely

_FREEZE_TIMEOUT_S = 2.0


class ProcessCluster(NodeProcesses):
    """The base of all local clusters: it kills, stops, pauses and restarts their processes."""

    _power_loss: PowerLoss | None = None

    def lose_unsynced_data_on_kill(self) -> None:
        """Turn on ``--lose-unsynced``, before the start. Raises UsageError for a folder of the user's."""
        if self._data_dir is not None:
            raise UsageError("--lose-unsynced destroys data, so it is only for a temporary folder.")
        self._power_loss = PowerLoss(self.own_files)

    def wait_ready(self, deadline_s: float = 6.0) -> bool:
        """Wait as `_wait_until_ready` does. With ``--lose-unsynced``, what the start has written is then synced."""
        is_ready = self._wait_until_ready(deadline_s)
        if is_ready and self._power_loss is not None:
            self._power_loss.sync_once(self.node_folders.values())
        return is_ready

    def _signal(self, nodes: Sequence[NodeProcess], number: int) -> list[list[psutil.Process]]:
        """Signal the nodes at once, and return each one's processes that `NodeProcess.process` does not track."""
        for node in nodes:
            if node.process is not None:
                node.process.send_signal(number)
        return [[] for _ in nodes]

    def _freeze(self, nodes: Sequence[NodeProcess], timeout_s: float = _FREEZE_TIMEOUT_S) -> bool:
        """Pause all processes of the nodes, and wait until none can write any more; return False on timeout."""

        def send_sigstop() -> list[int]:
            others = [process.pid for tree in self._signal(nodes, signal.SIGSTOP) for process in tree]
            return [*others, *filter(None, (node.pid for node in nodes))]

        return stop_completely(send_sigstop, timeout_s)

    @contextlib.contextmanager
    def paused_briefly(self, node: str, timeout_s: float) -> Iterator[bool]:
        with self._lock:
            running = [found for found in self._nodes.values() if found.url == node and not found.paused]
            began = time.monotonic()
            self._signal(running, 0)
            if time.monotonic() - began > timeout_s / 4:  # the search for its processes would prolong the pause
                yield False
                return
            try:
                yield self._freeze(running, timeout_s)
            finally:
                self._signal(running, signal.SIGCONT)

    def _kill(self, nodes: Sequence[NodeProcess]) -> None:
        """Kill the nodes and, with ``--lose-unsynced``, drop their unsynced data. No file is looked at while a node
        runs, since that could still sync and acknowledge the data."""
        power_loss = self._power_loss
        try:
            unsynced = [power_loss.find(node.folder) for node in nodes] if power_loss and self._freeze(nodes) else []
        finally:
            self._signal(nodes, signal.SIGKILL)
            for node in nodes:
                self._end(node)
        if power_loss is not None:
            unsynced = unsynced or [power_loss.find(node.folder) for node in nodes]
            self.unsynced_losses += map(drop_unsynced, (node.url for node in nodes), unsynced, strict=False)

    # -- faults (NodeControl)

    def signal_together(self, nodes: Sequence[str], name: str) -> list[FaultCommand | None]:
        with self._lock:
            processes = list(map(self._running_process, nodes))
            found = list(map(self._find_node, nodes))
            number = signal.Signals[f"SIG{name}"]
            for node in found:
                node.killed = node.killed or number in (signal.SIGKILL, signal.SIGTERM)
                node.paused = number == signal.SIGSTOP or (node.paused and number != signal.SIGCONT)
            if number == signal.SIGKILL:
                self._kill(found)
                for node in found:
                    self._conclude_shutdown(node, None)
            elif number == signal.SIGTERM:
                return list(map(_track_shutdown, processes, self._begin_shutdowns(found), strict=False))
            else:
                self._signal(found, number)
            return [None] * len(nodes)

    def _begin_shutdowns(self, nodes: Sequence[NodeProcess]) -> list[list[psutil.Process]]:
        """Send SIGTERM, and return what `_signal` does."""
        shutdowns = [node.shutdown or Shutdown(node.folder / LOG_FILE, node.group) for node in nodes]
        trees = self._signal(nodes, signal.SIGTERM)
        for node, shutdown, tree in zip(nodes, shutdowns, trees, strict=True):
            shutdown.processes = tree
            node.shutdown = shutdown
        return trees

    def kill(self, node: str) -> None:
        """Send SIGKILL, and wait until the process is gone."""
        self.signal_together([node], "KILL")

    def terminate(self, node: str) -> FaultCommand:
        """Send SIGTERM without waiting, and return an object that tracks the shutdown."""
        (shutdown,) = self.signal_together([node], "TERM")
        assert shutdown is not None
        return shutdown

    def pause(self, node: str) -> None:
        self.signal_together([node], "STOP")

    def resume(self, node: str) -> None:
        self.signal_together([node], "CONT")

    def restart(self, node: str) -> None:
        """Restart a node that was killed or has ended, with its data."""
        with self._lock:
            found = self._find_node(node)
            folder = self._folder
            assert folder is not None  # the nodes are known while it is there
            if found.pid is not None:
                raise FaultRefusedError(
                    f"{self._name_of(node)} is already running (process {found.pid}); "
                    "only an ended node can be restarted."
                )
            self._conclude_shutdown(found, found.exit_code)
            self._end(found)
            try:
                self._spawn(found, folder, first=False)
            except UsageError as error:
                raise FaultRefusedError(str(error)) from None

    def describe(self, node: str, kind: str = "", peer: str = "") -> str:
        """Return the pid, active faults and command line of the node's process, for the confirmation of a fault."""
        with self._lock:
            found = self._find_node(node)
            if found.process is None or found.pid is None:
                return f"{self._name_of(node)} has no running process"
            state = (", paused" if found.paused else "") + (", isolated" if found.isolated else "")
            state += ", with impaired links" if found.impaired else ""
            return f"pid {found.pid}{state}: {found.command_line or found.process.command_line}"

    def prepare(self, node: str) -> None:
        """Do nothing: no process has to be looked up before a fault, because this cluster started the nodes itself."""

    def is_relay_stopped(self) -> bool:
        return False

    def check_links(self, *nodes: str) -> None:
        """Do nothing: unless a subclass has a relay, the nodes impair their links themselves."""

    def placeholder_values(self, node: str) -> dict[str, str]:
        return {}

    def _refuse_if_only_node(self, node: str) -> None:
        if len(self._ports) == 1:
            raise FaultRefusedError(f"{self._name_of(node)} is the only node: there is nothing to isolate it from.")

    def _running_process(self, node: str) -> ChildProcess:
        found = self._find_node(node)
        if found.process is None or found.pid is None:
            raise FaultRefusedError(f"{self._name_of(node)} has no running process; restart it first.")
        return found.process


def _track_shutdown(process: ChildProcess, others: Sequence[psutil.Process]) -> FaultCommand:
    return track_shutdown(process.pid, lambda: process.poll() is None or any(map(is_alive, others)))
