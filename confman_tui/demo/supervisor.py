"""The demo cluster that serves Confman's API. Only its nodes' processes import the HTTP server and Raft modules."""

import contextlib
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Literal

from confman_tui.core.child_process.start import ChildProcess, start
from confman_tui.core.link_impairment import Impair
from confman_tui.demo.node_contract import Heal, Isolate, NodeCommand, NodeOptions, Partition
from confman_tui.demo.storage import upgrade
from confman_tui.faults.control import FaultRefusedError
from confman_tui.launch.data_folder import DataFolder
from confman_tui.launch.exit_codes import EXIT_DAMAGED
from confman_tui.launch.node_process import NodeProcess
from confman_tui.launch.process_cluster import ProcessCluster

COMPACT_AFTER = 10_000
"""The default number of log entries after which a node writes a snapshot and compacts its log."""


class DemoCluster(ProcessCluster):
    """A `LocalClusterControl` whose nodes serve Confman's API on loopback. Raises UsageError for a wrong argument.

    There are 1 to 9 ``nodes``, each with an HTTP port: "auto" picks free ``ports``, None picks 6100, 6200 and so on. An
    existing ``data_dir`` is reused; None uses a temporary folder that `stop` removes. `NodeOptions` describes the other
    arguments.
    """

    marks = (r" (ERROR|CRITICAL) ", r"snapshot (written|restored)")
    _storage_upgrade = upgrade

    def __init__(
        self,
        nodes: int = 3,
        ports: Sequence[int] | Literal["auto"] | None = None,
        election_timeout_ms: tuple[int, int] = (1000, 3000),
        data_dir: Path | None = None,
        *,
        compact_after: int = COMPACT_AFTER,
        fsync: bool = False,
        heartbeat_ms: int | None = None,
        rtt_ms: int = 0,
    ) -> None:
        super().__init__(nodes, ports, election_timeout_ms, data_dir)
        self._compact_after = compact_after
        self.fsync = fsync
        self._heartbeat_ms = heartbeat_ms
        self._rtt_ms = rtt_ms

    def _launch(self, node: NodeProcess, folder: DataFolder, log_fd: int, *, first: bool) -> ChildProcess:
        urls = {each.name: each.url for each in self._nodes.values()}
        options = NodeOptions(node.name, urls, self._election_timeout_ms, self._compact_after, first, self.fsync)
        options = replace(options, heartbeat_ms=self._heartbeat_ms, rtt_ms=self._rtt_ms)
        arguments = (node.name, str(node.folder))
        # Only Linux kills a node with this program. Elsewhere a paused one would never see its input end, but in our
        # session its orphaned process group gets SIGHUP and SIGCONT.
        own_session = sys.platform == "linux"
        process = start(
            "confman_tui.demo.node",
            *arguments,
            output=log_fd,
            own_session=own_session,
            inherit=folder.inherited_fds,
            is_supervised=False,
        )
        with contextlib.suppress(OSError):  # it has already ended, which `wait_ready` will notice
            process.send(options)
        return process

    def _exit_reason(self, node: NodeProcess, code: int) -> str:
        reason = super()._exit_reason(node, code)
        if code == EXIT_DAMAGED and self.unsynced_losses and not self.fsync:
            return f"{reason}; the demo cluster does not fsync without --demo-fsync"
        return reason

    # -- faults of Raft links (NodeControl)

    def isolate(self, node: str) -> None:
        self._send_command(node, Isolate())

    def partition(self, node: str, peer: str) -> None:
        with self._lock:
            self._send_command(node, Partition(self._find_node(peer).name))

    def impair(self, node: str, impairment: Impair) -> None:
        self._send_command(node, impairment)

    def heal(self, node: str) -> None:
        self._send_command(node, Heal())

    def _send_command(self, node: str, command: NodeCommand) -> None:
        if not isinstance(command, Heal):
            self._refuse_if_only_node(node)
        with self._lock:
            process, found = self._running_process(node), self._find_node(node)
            if found.paused:
                raise FaultRefusedError(f"{self._name_of(node)} is paused and can't take commands; resume it first.")
            try:
                process.send(command)
            except BrokenPipeError:
                raise FaultRefusedError(f"{self._name_of(node)} has just ended; restart it first.") from None
            if isinstance(command, Impair | Partition):
                found.impaired = True
            else:
                found.isolated, found.impaired = isinstance(command, Isolate), False
