"""A local cluster whose nodes are other programs, started as a `LaunchSpec` describes."""

from __future__ import annotations

import contextlib
import os
import re
import secrets
import shlex
import shutil
import signal
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Literal

import psutil

from confman_tui.core.child_process.start import KILL_TIMEOUT_S, ChildProcess, inherited_environment, start
from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.core.link_impairment import Impair
from confman_tui.core.log_lines import LOG_FILE
from confman_tui.faults.control import EndedNode, FaultRefusedError
from confman_tui.launch import ports as ports_of
from confman_tui.launch import process_tree
from confman_tui.launch.data_folder import DataFolder
from confman_tui.launch.node_exit import exit_reason, last_error
from confman_tui.launch.node_processes import NodeProcess, ProcessCluster
from confman_tui.launch.node_program import Program
from confman_tui.launch.readiness import accepts_connections, readiness_of
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import System
from confman_tui.systems.launch import LaunchKind, LaunchSpec
from confman_tui.systems.placeholders import Placeholders, node_values, placeholders_of

_POLL_INTERVAL_S = 0.02


class LaunchedCluster(ProcessCluster):
    """A `DemoControl` for the nodes that ``spec`` describes. A fault reaches all processes of a node.

    ``system`` replaces that of the spec, to add options. ``api_key`` is sent when the nodes are asked whether they are
    ready. The other arguments are those of `DemoCluster`. Raises UsageError for a wrong argument.
    """

    title = "launched cluster"
    fsync = True
    has_demo_exit_codes = False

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
    ) -> None:
        super().__init__(spec.nodes or 3 if nodes is None else nodes, ports, election_timeout_ms, data_dir)
        self.spec = spec
        self.system = system or SYSTEMS[spec.system]
        self.marks = spec.marks
        self._api_key = api_key
        self._secret = secrets.token_hex(16)
        self.secrets = (self._secret, *spec.secret_values)
        self._extra_ports = ports_of.free_ports(len(self._ports) * len(spec.ports), besides=self._ports)
        self._setup: NodeProcess | None = None
        self._ready_by: float | None = None
        """The monotonic time by which the cluster must get ready; None once it was."""

    # -- starting

    def start(self) -> None:
        with self._lock:
            if self._folder is None:
                self._ready_by = time.monotonic() + self.spec.start_timeout_s
            super().start()

    def _launch(self, node: NodeProcess, folder: DataFolder, log_fd: int, *, first: bool) -> ChildProcess:
        placeholders = self._placeholders(node)
        for name, template in self.spec.files.items():
            if not (path := node.folder / name).exists():
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(os.fsencode(placeholders.text(template)))
        return self._run(node, self._command(node, placeholders), placeholders, folder, log_fd)

    def _command(self, node: NodeProcess, placeholders: Placeholders) -> list[str]:
        return placeholders.words(self.spec.command)

    def _placeholders(self, node: NodeProcess) -> Placeholders:
        nodes = list(self._nodes.values())
        values = [
            node_values(
                self.spec,
                number=index + 1,
                nodes=len(nodes),
                folder=str(each.folder),
                url=each.url,
                ports=self._extra_ports[index :: len(nodes)],
                secret=self._secret,
            )
            for index, each in enumerate(nodes)
        ]
        return placeholders_of(self.spec, values, nodes.index(node))

    def _run(
        self, owner: NodeProcess, words: list[str], placeholders: Placeholders, folder: DataFolder, log_fd: int
    ) -> ChildProcess:
        """Start a command in the folder of ``owner``, with the launch's variables. Raises OSError or UsageError."""
        environment = {
            **{name: text for name, text in inherited_environment().items() if self._is_inherited(name)},
            **placeholders.variables,
            "PWD": str(owner.folder),
            process_tree.FOLDER_VARIABLE: str(owner.folder),
        }
        words = [self._find_program(words[0], environment.get("PATH")), *words[1:]]
        owner.command_line = self.redact(shlex.join(words))
        process = start(
            "confman_tui.launch.node_program", output=log_fd, own_session=True, inherit=folder.inherited_fds
        )
        owner.group = process.pid
        folder.set_process_groups(self._process_groups())
        encoded = {os.fsencode(name): os.fsencode(text) for name, text in environment.items()}
        with contextlib.suppress(OSError):  # it has already ended, which `wait_ready` will notice
            process.send(Program(os.fsencode(owner.folder), list(map(os.fsencode, words)), encoded))
        return process

    def _is_inherited(self, name: str) -> bool:
        return re.fullmatch(self.spec.not_inherited, name) is None

    def _find_program(self, program: str, search_path: str | None) -> str:
        """Return a program's absolute path; a relative path starts at the launch file's folder. Raises UsageError."""
        is_path = os.sep in program
        found = shutil.which(self.spec.source.parent / program if is_path else program, path=search_path)
        if found is not None:
            return str(Path(found).absolute())
        if self.spec.kind is LaunchKind.CONFMAN:
            raise UsageError(f"--launch {self.spec.name}: there is no dotnet on the PATH; install ASP.NET Core.")
        if is_path:
            raise UsageError(f"{self.spec.name}: {self.spec.source.parent / program} is not an executable file.")
        raise UsageError(f"{self.spec.name}: there is no {program} on the PATH; for one beside it, write ./{program}.")

    def wait_ready(self, deadline_s: float = 6.0) -> bool:
        """Also run the launch's setup command. Raises ClusterError if that fails, or if the cluster was never ready
        within the launch's start timeout."""
        end = time.monotonic() + deadline_s
        while not (self._advance_setup() and super().wait_ready(0.0)):
            if self._ready_by is not None and time.monotonic() > self._ready_by:
                raise ClusterError(
                    f"The {self.title} was not ready within {self.spec.start_timeout_s:g} s (start_timeout): "
                    f"{self.redact(self._why_not_ready())}."
                )
            if time.monotonic() >= end:
                return False
            time.sleep(_POLL_INTERVAL_S)
        self._ready_by = None
        return True

    def _advance_setup(self) -> bool:
        """Start the setup command when it is due, and return whether it has succeeded or there is none."""
        if not self.spec.setup:
            return True
        listening = all(map(accepts_connections, self._surviving_urls())) if self._setup is None else True
        if self._setup is None and listening and (not self.spec.setup_needs_leader or super().wait_ready(0.0)):
            self._start_setup()
        if self._setup is None or (code := self._setup.exit_code) is None:
            return False
        if code != 0:
            hint = "" if self.spec.setup_needs_leader else "; if it needs a leader, add setup_needs_leader = true"
            why = self.redact(exit_reason(self._setup.folder, code))
            raise ClusterError(f"The setup command of {self.spec.name} failed: {why}{hint}.")
        return True

    def _start_setup(self) -> None:
        with self._lock:
            if self._folder is None or self._setup is not None:
                return
            placeholders = self._placeholders(next(iter(self._nodes.values())))
            setup = self._setup = NodeProcess("setup", "", self._folder.path / "setup")
            try:
                setup.folder.mkdir(mode=0o700, exist_ok=True)
                with (setup.folder / LOG_FILE).open("wb") as log:
                    words = placeholders.words(self.spec.setup)
                    setup.process = self._run(setup, words, placeholders, self._folder, log.fileno())
            except OSError as error:
                raise UsageError(f"The setup command of {self.spec.name} can't be run: {error.strerror}.") from None

    def _why_not_ready(self) -> str:
        if self._setup is not None and self._setup.exit_code is None:
            return "its setup command has not ended"
        with self._lock:
            nodes = list(self._nodes.values())
        for node in nodes:
            if not (status := readiness_of(node.url, self.system, self._api_key)).ready:
                return f"{node.url} {status.problem}; from its log: {last_error(node.folder / LOG_FILE)}"
        return "no node is the leader"

    # -- signals

    def _signal(self, node: NodeProcess, number: int) -> list[psutil.Process]:
        return process_tree.signal_all(node.folder, node.group, number)

    def _end(self, node: NodeProcess) -> None:
        """Kill all processes of the node, and wait until they have released its ports and files."""
        deadline = time.monotonic() + KILL_TIMEOUT_S
        while node.group is not None and self._signal(node, signal.SIGKILL) and time.monotonic() < deadline:
            time.sleep(_POLL_INTERVAL_S)
        self._forget_group(node)
        super()._end(node)

    def _forget_group(self, node: NodeProcess) -> None:
        node.group = None
        if self._folder is not None:
            self._folder.set_process_groups(self._process_groups())

    def _note_exits(self) -> list[EndedNode]:
        """Also forget the process groups that have become empty, because another program may get their number."""
        for node in filter(None, (self._setup, *self._nodes.values())):
            has_ended = node.group is not None and node.exit_code is not None
            if has_ended and not process_tree.processes_of(node.folder, node.group):
                self._forget_group(node)
        return super()._note_exits()

    def _process_groups(self) -> list[int]:
        return [node.group for node in (*self._nodes.values(), self._setup) if node and node.group is not None]

    def stop(self, timeout_s: float = 0.0) -> None:
        """Kill the nodes at once, ignoring ``timeout_s``: in a graceful shutdown the last nodes would wait for their
        peers."""
        with self._lock:
            for node in filter(None, (self._setup, *self._nodes.values())):
                self._end(node)
            self._setup = None
            self._on_nodes_ended()
            super().stop(0.0)

    def _on_nodes_ended(self) -> None:
        """Release what the nodes used, before their folder is closed."""

    # -- faults of Raft links (NodeControl)

    def isolate(self, node: str) -> None:
        raise _link_fault_error("isolate")

    def partition(self, node: str, peer: str) -> None:
        raise _link_fault_error("partition")

    def impair(self, node: str, impairment: Impair) -> None:
        raise _link_fault_error("impairing a link")

    def heal(self, node: str) -> None:
        """Do nothing: no link can have a fault."""


def _link_fault_error(kind: str) -> FaultRefusedError:
    return FaultRefusedError(f"{kind} needs a relay of Raft messages, which these launched nodes don't have")
