"""Starts and stops the nodes of a demo or launched cluster as local processes, and notices when one crashes."""

import atexit
import contextlib
import os
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Literal, Self

from confman_tui.clients.addresses import MAX_NODES
from confman_tui.core.child_process.start import ChildProcess
from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.core.machine import disk
from confman_tui.core.machine.disk import DamagedError
from confman_tui.core.node_log import LOG_FILE
from confman_tui.faults.control import (
    CrashAtStartError,
    CrashPhase,
    EndedNode,
    FaultRefusedError,
    FullDisk,
    UnsyncedLoss,
    full_disk_text,
)
from confman_tui.launch import ports as ports_of
from confman_tui.launch.data_folder import DataFolder, StorageUpgrade
from confman_tui.launch.exit_codes import EXIT_DAMAGED, EXIT_PORT_TAKEN
from confman_tui.launch.failures.disk_monitor import DiskMonitor
from confman_tui.launch.kept_logs import keep_logs
from confman_tui.launch.node_exit import HOW_TO_RESTART, exit_reason, last_error, recovery_advice, short_exit_reason
from confman_tui.launch.node_process import NodeProcess
from confman_tui.launch.process_tree import is_alive
from confman_tui.launch.readiness import is_cluster_ready, readiness_of
from confman_tui.systems import CONFMAN
from confman_tui.systems.interface import System


class NodeProcesses:
    """The processes and folders of a local cluster's nodes. Subclasses implement `_launch`. All methods are
    thread-safe. Nodes always end with this process, even after SIGKILL."""

    system: System = CONFMAN
    title = "demo cluster"
    """What messages call this cluster."""
    has_demo_exit_codes = True
    """Whether the nodes are this program's own, with the codes of `exit_codes`."""
    how_to_restart = HOW_TO_RESTART
    """What the user is told to do about a node that has ended by itself."""
    marks: tuple[str, ...] = ()
    results_folder: Path | None = None
    """Where the nodes' logs are kept after a failed start or a crash; None: nowhere."""
    own_files: tuple[str, ...] = (LOG_FILE,)
    issued_api_key = ""
    """The API key that the cluster's setup has created, if any."""
    _api_key = ""
    _storage_upgrade: StorageUpgrade | None = None
    fsync: bool
    """Whether the nodes fsync their data before they acknowledge a write."""

    def __init__(
        self,
        nodes: int,
        ports: Sequence[int] | Literal["auto"] | None,
        election_timeout_ms: tuple[int, int],
        data_dir: Path | None,
    ) -> None:
        if not 1 <= nodes <= MAX_NODES:
            raise UsageError(f"--demo-nodes {nodes}: a demo cluster has 1 to {MAX_NODES} nodes.")
        low, high = election_timeout_ms
        if not 100 <= low < high <= 120_000 or low > 60_000:
            raise UsageError(
                f"--demo-election-timeout {low}-{high}: give two times in ms, the first the smaller, from 100 to 60000."
            )
        self._election_timeout_ms = election_timeout_ms
        self._ports = ports_of.choose_ports(nodes, ports)
        self._has_chosen_ports = ports in (None, "auto") and self._ports[0] != ports_of.FIRST_PORT
        self._port_reservations = contextlib.ExitStack()
        self._data_dir = data_dir
        self._lock = threading.RLock()
        self._folder: DataFolder | None = None
        self._nodes: dict[str, NodeProcess] = {}
        self.crashes: list[EndedNode] = []
        self._unreported_crashes: list[EndedNode] = []
        self._has_failed_to_start = False
        self._disk_monitor: DiskMonitor | None = None
        self.unsynced_losses: list[UnsyncedLoss] = []
        self.before_stop: Callable[[], None] | None = None

    def _launch(self, node: NodeProcess, folder: DataFolder, log_fd: int, *, first: bool) -> ChildProcess:
        """Start the node's process with its output on ``log_fd``; ``first`` is False for a restart. Raises OSError."""
        raise NotImplementedError

    def _peer_ports(self) -> Sequence[int]:
        """Return the ports that the cluster uses beside its client ports."""
        return ()

    def _before_first_start(self, folder: DataFolder) -> None:
        """Start what the nodes need. Raises UsageError."""

    @property
    def urls(self) -> tuple[str, ...]:
        return tuple(f"http://{ports_of.HOST}:{port}" for port in self._ports)

    @property
    def pids(self) -> dict[str, int]:
        """The process id of each running or paused node, by URL."""
        with self._lock:
            return {node.url: node.pid for node in self._nodes.values() if node.pid is not None}

    @property
    def data_folder(self) -> Path | None:
        with self._lock:
            return self._folder.path if self._folder is not None else None

    @property
    def node_folders(self) -> dict[str, Path]:
        with self._lock:
            return {node.url: node.folder for node in self._nodes.values()}

    @property
    def full_disk(self) -> FullDisk | None:
        return None if self._disk_monitor is None else self._disk_monitor.latest

    def _look_at_disk(self) -> None:
        if self._disk_monitor is not None:
            self._disk_monitor.look()

    def start(self) -> None:
        """Start the nodes without waiting for them. Raises UsageError for a taken port or an unusable data folder."""
        with self._lock:
            if self._folder is not None:
                return
            count = len(self._ports)
            name = self.system.facts.name
            with contextlib.ExitStack() as reservations:
                for port in self._ports:
                    reservations.enter_context(ports_of.reserve(port))
                for port in self._peer_ports():
                    reservations.enter_context(ports_of.reserve_peer_port(port))
                if self._data_dir is None:
                    self._folder = DataFolder.temporary(count, name)
                else:
                    self._folder = DataFolder.persistent(self._data_dir, count, name, self._storage_upgrade)
                self._port_reservations = reservations.pop_all()
            atexit.register(self.stop)
            self._nodes = {
                url: NodeProcess(folder.name, url, folder)
                for url, folder in zip(self.urls, self._folder.node_folders, strict=True)
            }
            self._disk_monitor = DiskMonitor(self._folder.path, [node / LOG_FILE for node in self._folder.node_folders])
            try:
                self._before_first_start(self._folder)
                for node in self._nodes.values():
                    self._spawn(node, self._folder, first=True)
            except BaseException:
                self.stop()
                raise

    def _spawn(self, node: NodeProcess, folder: DataFolder, *, first: bool) -> None:
        try:
            # The user may have removed the folder, which is the way to bring back a node with damaged data.
            node.folder.mkdir(mode=0o700, exist_ok=True)
            log = disk.open_regular_file(node.folder / LOG_FILE, os.O_WRONLY | os.O_APPEND | os.O_CREAT)
            try:
                node.log_offset = os.fstat(log).st_size
                node.process = self._launch(node, folder, log, first=first)
            finally:
                os.close(log)
        except (OSError, DamagedError) as error:
            why = error.strerror if isinstance(error, OSError) else error
            raise UsageError(f"The {self.title}'s {node.name} can't be started: {why}.") from None
        node.paused = node.isolated = node.impaired = node.killed = node.exit_reported = False

    def _wait_until_ready(self, deadline_s: float) -> bool:
        """Wait until there is a leader and all nodes are ready; return False on timeout. Nodes with damaged data are
        not waited for while a majority is left; `take_ended` reports them. Raises ClusterError if a node has exited,
        and UsageError if another program took a node's port."""
        end = time.monotonic() + deadline_s
        while True:
            states = [readiness_of(url, self.system, self._api_key) for url in self._surviving_urls()]
            if is_cluster_ready(states):
                return True
            if time.monotonic() >= end:
                return False
            time.sleep(0.02)

    def _surviving_urls(self) -> list[str]:
        """Return the URLs of the nodes that have not exited. Raises as `_wait_until_ready` does.

        A node that exits while the cluster starts fails the start, with one exception: a demo node whose data is
        damaged, while a majority is left. So three demo nodes start if one has damaged data, but not if two have. A
        demo node's taken port is reported before any other exit.
        """
        self._look_at_disk()
        with self._lock:
            ended = {node.url: code for node in self._nodes.values() if (code := node.exit_code) is not None}
            for url, code in ended.items():
                if code == EXIT_PORT_TAKEN and self.has_demo_exit_codes:
                    raise ports_of.port_taken_error(url.rpartition(":")[2], "Address already in use")
            left = [url for url in self.urls if url not in ended]
            for url, code in ended.items():
                if not (code == EXIT_DAMAGED and self.has_demo_exit_codes) or len(left) <= len(self.urls) // 2:
                    why = self._exit_reason(self._nodes[url], code)
                    how = "did not start: it was" if why == short_exit_reason(code) else "ended at once:"
                    raise self._start_error(f"The {self.title}'s {self._name_of(url)} {how} {why}", has_node_ended=True)
            return left

    def _start_error(self, cause: str, *, has_node_ended: bool = False) -> ClusterError:
        self._has_failed_to_start = True
        self._look_at_disk()
        kept = self._keep_logs()
        logs = f" The logs are in {kept}" if kept else ""
        if (full := self.full_disk) is not None:
            return ClusterError(f"{full_disk_text(full.folder, full.free_bytes, full.lacks_inodes)}. {cause}.{logs}")
        # one node's taken port may also end its peers
        if has_node_ended and not any(node.has_ended_on_taken_port() for node in self._nodes.values()):
            return CrashAtStartError(f"{cause}.{logs}")
        return ClusterError(f"{cause}.{logs}")

    def _keep_logs(self) -> Path | None:
        return None if self.results_folder is None else keep_logs(self._logs(), self.results_folder)

    def _logs(self) -> dict[str, Path]:
        return {node.name: node.folder / LOG_FILE for node in self._nodes.values()}

    def last_logged_error(self, node: str) -> str:
        """Return what the node's log says about why it does not work."""
        with self._lock:
            found = self._find_node(node)
            return last_error(found.folder / LOG_FILE, found.log_offset)

    def _exit_reason(self, node: NodeProcess, code: int) -> str:
        return exit_reason(node.folder, code, node.log_offset)

    @property
    def ended(self) -> tuple[str, ...]:
        """The nodes (URLs) whose process has ended, by a fault or by itself."""
        with self._lock:
            return tuple(node.url for node in self._nodes.values() if node.exit_code is not None)

    def take_ended(self) -> tuple[EndedNode, ...]:
        """Return the nodes that exited unexpectedly since the last call; () if another thread is using this object."""
        self._look_at_disk()
        if not self._lock.acquire(blocking=False):
            return ()
        try:
            return tuple(self._note_exits())
        finally:
            self._lock.release()

    def _note_exits(self) -> list[EndedNode]:
        for node in self._nodes.values():
            if node.shutdown is not None and node.pid is None and not any(map(is_alive, node.shutdown.processes)):
                self._conclude_shutdown(node, node.exit_code)
        unreported = (node for node in self._nodes.values() if not (node.killed or node.exit_reported))
        crashes = [(node, code) for node in unreported if (code := node.exit_code) is not None]
        for node, _ in crashes:
            node.exit_reported = True
            self._end(node)  # the node's child processes would keep its ports and files
        found = self._unreported_crashes
        self._unreported_crashes = []
        kept = None
        if crashes:
            self._look_at_disk()  # their last lines are in their logs now
            kept = self._keep_logs()
        phase = CrashPhase.START if self._has_failed_to_start else CrashPhase.SERVICE
        for node, code in crashes:
            way = recovery_advice(node.folder, code if self.has_demo_exit_codes else None, kept, self.how_to_restart)
            cause = self._exit_reason(node, code)
            what = f"{self._name_of(node.url)} exited unexpectedly: {cause}"
            short = short_exit_reason(code) if self.has_demo_exit_codes or code < 0 else "crashed"
            found.append(
                EndedNode(node.url, short, f"{what}; {way}", what, cause, phase, kept, node.has_ended_on_taken_port())
            )
        self.crashes += found
        return found

    def _conclude_shutdown(self, node: NodeProcess, exit_code: int | None) -> None:
        """End what is left of a node that got SIGTERM, and note if it has crashed. ``exit_code`` is that from before
        any SIGKILL of ours."""
        if (shutdown := node.shutdown) is None:
            return
        node.shutdown = None
        self._end(node)
        if cause := shutdown.conclude(exit_code):
            kept = self._keep_logs()
            what = f"{self._name_of(node.url)} crashed during shutdown: {cause}"
            explanation = f"{what}; the logs are in {kept}" if kept else what
            crash = EndedNode(node.url, "crashed", explanation, what, cause, CrashPhase.SHUTDOWN, kept)
            self._unreported_crashes.append(crash)

    def alive(self, node: str) -> bool:
        """Return whether the node's process exists, even if paused; False for an unknown node."""
        with self._lock:
            found = self._nodes.get(node.rstrip("/"))
            return found is not None and found.pid is not None

    def stop(self, timeout_s: float = 3.0) -> None:
        """End all nodes, and remove the temporary folder. Does nothing when nothing runs."""
        with self._lock:
            self._call_before_stop()
            running = [node.process for node in self._nodes.values() if node.process is not None]
            for process in running:
                process.send_signal(signal.SIGTERM)
                process.send_signal(signal.SIGCONT)
            end = time.monotonic() + timeout_s
            for process in running:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(max(0.0, end - time.monotonic()))
                process.end(0.0)
            for node in self._nodes.values():
                self._conclude_shutdown(node, None)
            self._nodes = {}
            self._port_reservations.close()
            if self._folder is not None:
                self._folder.close()
                self._folder = None
            atexit.unregister(self.stop)

    def _call_before_stop(self) -> None:
        callback = self.before_stop
        self.before_stop = None
        if callback is not None:
            callback()

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def _end(self, node: NodeProcess) -> None:
        """Kill the node, and wait until it is gone."""
        if node.process is not None:
            node.process.kill()
            node.process.end(0.0)

    def _name_of(self, node: str) -> str:
        """Return what messages call a node: its URL if the user knows its port (given, or the default), else its
        name."""
        return self._find_node(node).name if self._has_chosen_ports else node

    def _find_node(self, node: str) -> NodeProcess:
        found = self._nodes.get(node.rstrip("/"))
        if found is None:
            known = ", ".join(self._nodes) or "none, it is not started"
            raise FaultRefusedError(f"{node} is not a node of the {self.title} (its nodes: {known}).")
        return found
