"""A local cluster whose nodes are other programs, started as a `LaunchSpec` describes."""

import contextlib
import os
import secrets
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Literal

import psutil

from confman_tui.core.child_process.start import ChildProcess
from confman_tui.core.errors import UsageError
from confman_tui.core.secret import hide, remember
from confman_tui.faults.control import EndedNode, FaultRefusedError
from confman_tui.launch import process_tree
from confman_tui.launch.commands import CommandRunner
from confman_tui.launch.data_folder import DataFolder
from confman_tui.launch.hooks import Hooks
from confman_tui.launch.links.link_faults import RelayedCluster
from confman_tui.launch.links.link_states import RelayPlan
from confman_tui.launch.node_ports import NodePorts
from confman_tui.launch.node_process import NodeProcess
from confman_tui.launch.program_check import likely_mistake
from confman_tui.launch.readiness import accepts_connections, readiness_of
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import System
from confman_tui.systems.launch import LaunchKind, LaunchSpec
from confman_tui.systems.placeholders import (
    Command,
    Placeholders,
    node_values,
    placeholders_of,
    secrets_of,
    supports_relay,
)

_POLL_INTERVAL_S = 0.02


class LaunchedCluster(RelayedCluster):
    """A `LocalClusterControl` for the nodes that ``spec`` describes. A fault reaches all processes of a node.

    ``system`` replaces that of the spec, to add options. ``api_key`` is sent when the nodes are asked whether they are
    ready. ``relay`` sends the nodes' traffic through the relay even without ``rtt_ms``, as link faults require. The
    other arguments are those of `DemoCluster`. Raises UsageError for a wrong argument.
    """

    title = "launched cluster"
    fsync = True
    has_demo_exit_codes = False
    _runner: CommandRunner
    _hooks: Hooks

    def __init__(
        self,
        spec: LaunchSpec,
        nodes: int | None = None,
        ports: Sequence[int] | Literal["auto"] | None = "auto",
        election_timeout_ms: tuple[int, int] = (1000, 3000),
        data_dir: Path | None = None,
        *,
        system: System | None = None,
        api_key: str = "",
        rtt_ms: int = 0,
        relay: bool = False,
    ) -> None:
        super().__init__(spec.nodes or 3 if nodes is None else nodes, ports, election_timeout_ms, data_dir)
        self.spec = spec
        self.system = system or SYSTEMS[spec.system]
        self.marks = spec.marks
        self.own_files = (*self.own_files, *spec.files)
        self._api_key = api_key
        self._secret = secrets.token_hex(16)
        self._strangers = process_tree.present_processes()
        self._rtt_ms = rtt_ms
        self._uses_relay = len(self._ports) > 1 and (relay or rtt_ms > 0) and supports_relay(spec)
        self._node_ports = NodePorts(spec, self._ports, relay=self._uses_relay)
        self._ready_by: float | None = None
        """The monotonic time by which the cluster must get ready; None once it was."""

    # -- starting

    def _peer_ports(self) -> Sequence[int]:
        return self._node_ports.peer_ports

    def _before_first_start(self, folder: DataFolder) -> None:
        self._ready_by = time.monotonic() + self.spec.start_timeout_s
        nodes = list(self._nodes.values())
        self._runner = CommandRunner(self.spec, folder)
        self._hooks = Hooks(self.spec, folder.path, self._runner, self._placeholders)
        remember([self._secret, self._api_key])
        for node in nodes:
            remember(secrets_of(self.spec, self._placeholders(node)))
        super()._before_first_start(folder)

    def _relay_plan(self) -> RelayPlan:
        return self._node_ports.relay_plan([node.name for node in self._nodes.values()])

    def _launch(self, node: NodeProcess, folder: DataFolder, log_fd: int, *, first: bool) -> ChildProcess:
        placeholders = self._placeholders(node)
        self._write_files(node, placeholders)
        self._hooks.on_start(node)
        return self._runner.run(
            node,
            self._command(node, placeholders),
            log_fd,
            on_terminal=self.spec.kind is LaunchKind.FILE,
            before_exec=lambda group: self._tell_relay_of_start(node, group),
        )

    def _write_files(self, node: NodeProcess, placeholders: Placeholders) -> None:
        for name, template in self.spec.files.items():
            if not (path := node.folder / name).exists():
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(os.fsencode(placeholders.text(template)))

    def _command(self, node: NodeProcess, placeholders: Placeholders) -> Command:
        return placeholders.command(self.spec.command)

    def _placeholders(self, node: NodeProcess) -> Placeholders:
        nodes = list(self._nodes.values())
        values = [
            node_values(
                self.spec,
                number=index + 1,
                nodes=len(nodes),
                folder=str(each.folder),
                url=each.url,
                ports=self._node_ports.named(index),
                secret=self._secret,
            )
            | self._node_ports.relay_values(index)
            for index, each in enumerate(nodes)
        ]
        return placeholders_of(self.spec, values, nodes.index(node))

    def placeholder_values(self, node: str) -> dict[str, str]:
        with self._lock:
            placeholders = self._placeholders(self._find_node(node))
            return {name: placeholders.nodes[placeholders.index][name] for name in self.spec.fault_placeholders}

    def _wait_until_ready(self, deadline_s: float) -> bool:
        """Also run the launch's ``setup`` and ``after_start``. Raises ClusterError if ``setup`` fails or the cluster
        was never ready within the launch's start timeout, and UsageError if ``rtt_ms`` has no traffic to delay."""
        end = time.monotonic() + deadline_s
        while not (self._advance_hooks() and super()._wait_until_ready(0.0)):
            if self._ready_by is not None and time.monotonic() > self._ready_by:
                limit = f"{self.spec.start_timeout_s:g} s (start_timeout)"
                raise self._start_error(f"The {self.title} was not ready within {limit}: {self._why_not_ready()}")
            if time.monotonic() >= end:
                return False
            time.sleep(_POLL_INTERVAL_S)
        if self._ready_by is not None and self._rtt_ms and self._uses_relay:
            try:
                self._links_that_carry(*self.urls)
            except FaultRefusedError as error:
                raise UsageError(f"--demo-rtt: {error}") from None
        self._ready_by = None
        return True

    def _advance_hooks(self) -> bool:
        """Start the launch file's commands that are due, and return whether all have succeeded.

        `_wait_until_ready` calls this again and again. ``setup`` runs once, when all nodes accept connections, and
        ``after_start`` runs for each node. Their order depends on ``setup_needs_leader``:

        - False, as for a ``setup`` that initializes the cluster: ``setup`` runs first, and ``after_start`` waits for
          it.
        - True, as for a ``setup`` that creates a token: ``after_start`` runs first, and ``setup`` waits for a leader.

        An API key that ``setup`` leaves in its file is used from then on, also to ask whether the nodes are ready.
        """
        urls, hooks = self._surviving_urls(), self._hooks
        is_setup_due = hooks.awaits_setup and all(map(accepts_connections, urls))
        is_setup_due = is_setup_due and (not self.spec.setup_needs_leader or super()._wait_until_ready(0.0))
        # The checks above ran without the lock, so another thread may have stopped the cluster or started `setup`.
        with self._lock:
            if self._folder is None:
                return False
            if is_setup_due and hooks.awaits_setup:
                hooks.start_setup(next(iter(self._nodes.values())))
            if not self.issued_api_key and (key := hooks.issued_api_key()):
                self._api_key = self.issued_api_key = key
                remember([key])
            if failure := hooks.setup_failure():
                raise self._start_error(f"The setup command of {self.spec.name} failed: {failure}")
            hooks.advance_after_start()
            return hooks.have_succeeded

    def _why_not_ready(self) -> str:
        with self._lock:
            nodes = list(self._nodes.values())
            if unfinished := self._hooks.unfinished_text(nodes):
                return unfinished
        states = [(node, readiness_of(node.url, self.system, self._api_key)) for node in nodes]
        # a node that tells only its role may well be ready
        for node, status in sorted(states, key=lambda state: state[1].has_only_role):
            if not status.ready:
                logged = self.last_logged_error(node.url)
                return f"{self._name_of(node.url)} {hide(status.problem)}; from its log: {logged}"
        return "no node is the leader"

    def last_logged_error(self, node: str) -> str:
        with self._lock:
            return self._hooks.unfinished_text([self._find_node(node)]) or super().last_logged_error(node)

    def _logs(self) -> dict[str, Path]:
        return {**super()._logs(), **self._hooks.logs()}

    def _exit_reason(self, node: NodeProcess, code: int) -> str:
        self._runner.end(node)  # so that its last lines are in its log
        reason = super()._exit_reason(node, code)
        if self._ready_by is None or self.spec.kind is not LaunchKind.FILE:
            return reason
        words = self._command(node, self._placeholders(node)).words
        return "; ".join(filter(None, (reason, hide(likely_mistake(words, self.spec.source.parent)))))

    # -- signals

    def _signal(self, nodes: Sequence[NodeProcess], number: int) -> list[list[psutil.Process]]:
        return process_tree.signal_trees([(node.folder, node.group) for node in nodes], number, self._strangers)

    def _end(self, node: NodeProcess) -> None:
        self._hooks.on_end(node)
        self._runner.end(node)

    def _note_exits(self) -> list[EndedNode]:
        """Also advance ``after_start`` for the nodes that were restarted."""
        if self._folder is None:
            return []
        self._runner.forget_empty_groups()
        with contextlib.suppress(UsageError):  # the node then stays unready, which is reported
            self._hooks.advance_after_start()
        return super()._note_exits()

    def stop(self, timeout_s: float = 0.0) -> None:
        """Kill the nodes at once, ignoring ``timeout_s``: in a graceful shutdown the last nodes would wait for their
        peers."""
        with self._lock:
            self._call_before_stop()
            if self._folder is not None:
                self._runner.end_all()
                self._close_relay()
                self._on_nodes_ended(self._folder.path)
            super().stop(0.0)

    def _on_nodes_ended(self, folder: Path) -> None:
        """Remove what the nodes have left in the cluster's folder, and is of no use to a later start."""
