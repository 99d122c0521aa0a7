"""The commands of a launch that run beside its nodes: ``setup`` once, and ``after_start`` after each node's start."""

import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path

from confman_tui.core.errors import UsageError
from confman_tui.core.node_log import LOG_FILE
from confman_tui.launch.commands import CommandRunner
from confman_tui.launch.node_exit import exit_reason, log_tail
from confman_tui.launch.node_process import NodeProcess
from confman_tui.launch.readiness import accepts_connections
from confman_tui.systems.launch import LaunchSpec
from confman_tui.systems.placeholders import API_KEY_FILE, SETUP_FOLDER, Command, Placeholders

RETRY_INTERVAL_S = 0.2


@dataclass
class _AfterStart:
    """The ``after_start`` command for one start of ``node``. It is repeated until it succeeds."""

    node: NodeProcess
    attempt: NodeProcess
    due_at: float = 0.0
    failure: str = ""
    has_succeeded: bool = False


class Hooks:
    """Starts the commands when they are due, without waiting for them. Starting one may raise UsageError."""

    def __init__(
        self,
        spec: LaunchSpec,
        folder: Path,
        runner: CommandRunner,
        placeholders_of: Callable[[NodeProcess], Placeholders],
    ) -> None:
        self._spec = spec
        self._runner = runner
        self._placeholders_of = placeholders_of
        self._folder = folder
        self._setup = NodeProcess("setup", "", folder / SETUP_FOLDER)
        self._after_start: dict[str, _AfterStart] = {}

    @property
    def awaits_setup(self) -> bool:
        return bool(self._spec.setup) and self._setup.process is None

    @property
    def _is_set_up(self) -> bool:
        return not self._spec.setup or self._setup.exit_code == 0

    @property
    def have_succeeded(self) -> bool:
        return self._is_set_up and all(one.has_succeeded for one in self._after_start.values())

    def start_setup(self, first_node: NodeProcess) -> None:
        self._start(self._setup, self._placeholders_of(first_node).command(self._spec.setup))

    def setup_failure(self) -> str:
        if not (code := self._setup.exit_code):
            return ""
        hint = "" if self._spec.setup_needs_leader else "; if it needs a leader, add setup_needs_leader = true"
        return exit_reason(self._setup.folder, code) + hint

    def issued_api_key(self) -> str:
        """Return the API key that ``setup`` has left in its file; empty while it runs, or if there is none."""
        lines = log_tail(self._setup.folder / API_KEY_FILE) if self._setup.exit_code is not None else []
        return "".join(lines[:1]).strip()

    def on_start(self, node: NodeProcess) -> None:
        if self._spec.after_start:
            attempt = NodeProcess("after_start", "", self._folder / f"after-start-{node.name}")
            self._after_start[node.name] = _AfterStart(node, attempt)

    def on_end(self, node: NodeProcess) -> None:
        if (after_start := self._after_start.pop(node.name, None)) is not None:
            self._runner.end(after_start.attempt)

    def advance_after_start(self) -> None:
        """Start or repeat the command for each node that accepts connections. A ``setup`` that needs no leader goes
        first."""
        if not (self._is_set_up or self._spec.setup_needs_leader):
            return
        for one in self._after_start.values():
            if (code := one.attempt.exit_code) == 0:
                one.has_succeeded = True
            elif code is not None:
                self._runner.end(one.attempt)
                one.failure = exit_reason(one.attempt.folder, code)
                one.attempt.process, one.due_at = None, time.monotonic() + RETRY_INTERVAL_S
            elif one.attempt.process is None and time.monotonic() >= one.due_at and _is_listening(one.node):
                self._start(one.attempt, self._placeholders_of(one.node).command(self._spec.after_start))

    def unfinished_text(self, nodes: Iterable[NodeProcess]) -> str:
        """Say which command for these nodes has been started and has not succeeded; empty if none."""
        if self._setup.pid is not None:
            return "its setup command has not ended"
        for node in nodes:
            one = self._after_start.get(node.name)
            if one is not None and not one.has_succeeded and (one.failure or one.attempt.pid):
                return f"after_start of {node.name} " + (f"fails: {one.failure}" if one.failure else "has not ended")
        return ""

    def logs(self) -> dict[str, Path]:
        folders = (self._setup.folder, *(one.attempt.folder for one in self._after_start.values()))
        return {folder.name: folder / LOG_FILE for folder in folders if folder.exists()}

    def _start(self, owner: NodeProcess, command: Command) -> None:
        try:
            owner.folder.mkdir(mode=0o700, exist_ok=True)
            with (owner.folder / LOG_FILE).open("wb") as log:
                owner.process = self._runner.run(owner, command, log.fileno())
        except OSError as error:
            raise UsageError(f"The {owner.name} command of {self._spec.name} can't be run: {error.strerror}.") from None


def _is_listening(node: NodeProcess) -> bool:
    return node.pid is not None and not node.paused and accepts_connections(node.url)
