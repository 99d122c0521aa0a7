"""Runs a launch's commands, each in a folder and a process group of its own, and ends all that they have started."""

import os
import re
import shlex
import signal
import subprocess
import time
import tty
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path

from confman_tui.core.child_process.start import KILL_TIMEOUT_S, ChildProcess, inherited_environment, start
from confman_tui.core.text.secret_forms import redact_secrets
from confman_tui.launch import process_tree
from confman_tui.launch.data_folder import DataFolder
from confman_tui.launch.node_process import NodeProcess
from confman_tui.launch.node_program import Program
from confman_tui.launch.ports import HOST
from confman_tui.launch.program_check import find_program
from confman_tui.systems.launch import LaunchSpec
from confman_tui.systems.placeholders import PROXY, Command, relay_placeholders

_PROXY_VARIABLES = re.compile(r"(?i)(https?|all|no|grpc|no_grpc)_proxy")
"""The user's proxy would carry the nodes' traffic, and its exceptions would bypass the relay."""
_PLAIN_OUTPUT = {"TERM": "dumb", "NO_COLOR": "1"}
_DRAIN_TIMEOUT_S = 1.0
_POLL_INTERVAL_S = 0.02


class CommandRunner:
    """A command's ``owner`` is a node, or stands for ``setup`` or ``after_start``. Not thread-safe."""

    def __init__(self, spec: LaunchSpec, folder: DataFolder) -> None:
        self._spec = spec
        self._folder = folder
        self._owners: dict[Path, NodeProcess] = {}
        self._terminals: dict[Path, LogTerminal] = {}

    def run(
        self,
        owner: NodeProcess,
        command: Command,
        log_fd: int,
        *,
        on_terminal: bool = False,
        before_exec: Callable[[int], None] = lambda group: None,
    ) -> ChildProcess:
        """Start a command in the folder of ``owner``. ``before_exec`` gets its process group before the program runs.
        Raises OSError or UsageError."""
        environment = self._environment(command, owner.folder)
        words = [find_program(self._spec, command.words[0], environment.get("PATH")), *command.words[1:]]
        owner.command_line = shlex.join(redact_secrets(words))
        self._owners[owner.folder] = owner
        with ExitStack() as stack:
            if on_terminal:
                with suppress(OSError):  # a container may have no terminals
                    terminal = self._terminals[owner.folder] = LogTerminal(log_fd)
                    stack.callback(os.close, log_fd := terminal.fd)
            inherit = self._folder.inherited_fds
            process = start(
                "confman_tui.launch.node_program", output=log_fd, own_session=True, inherit=inherit, is_supervised=False
            )
        owner.process = process
        self._set_group(owner, process.pid)
        try:
            before_exec(process.pid)
        except BaseException:
            self.end(owner)
            raise
        encoded = {os.fsencode(name): os.fsencode(text) for name, text in environment.items()}
        with suppress(OSError):  # it has already ended, which the caller will notice
            process.send(Program(os.fsencode(owner.folder), list(map(os.fsencode, words)), encoded))
        return process

    def _environment(self, command: Command, folder: Path) -> dict[str, str]:
        environment = {
            name: text
            for name, text in inherited_environment().items()
            if not (re.fullmatch(self._spec.not_inherited, name) or _PROXY_VARIABLES.fullmatch(name))
        }
        if PROXY not in relay_placeholders(self._spec) and "NO_PROXY" not in command.variables:
            environment["no_proxy"] = f"{HOST},localhost"  # a proxy may also come from the system's settings
        own = {"PWD": str(folder), process_tree.FOLDER_VARIABLE: str(folder)}
        return {**environment, **_PLAIN_OUTPUT, **command.variables, **own}

    def end(self, owner: NodeProcess) -> None:
        """Kill all processes of the command, and wait until they have released its ports and files."""
        deadline = time.monotonic() + KILL_TIMEOUT_S
        while owner.group is not None and time.monotonic() < deadline:
            if not process_tree.signal_all(owner.folder, owner.group, signal.SIGKILL):
                break
            time.sleep(_POLL_INTERVAL_S)
        self._set_group(owner, None)
        if owner.process is not None:
            owner.process.end(0.0)
        if (terminal := self._terminals.pop(owner.folder, None)) is not None:
            terminal.drain()

    def end_all(self) -> None:
        for owner in self._owners.values():
            self.end(owner)

    def forget_empty_groups(self) -> None:
        """Forget the process groups that have become empty, because another program may get their number."""
        for owner in self._owners.values():
            has_ended = owner.group is not None and owner.exit_code is not None
            if has_ended and not process_tree.processes_of(owner.folder, owner.group):
                self._set_group(owner, None)

    def _set_group(self, owner: NodeProcess, group: int | None) -> None:
        owner.group = group
        self._folder.set_process_groups([one.group for one in self._owners.values() if one.group is not None])


class LogTerminal:
    """A pseudo-terminal whose output ``cat`` appends to a log. Python, C and others write each line at once to a
    terminal, but hold kilobytes back from a file, and lose them in a kill. Raises OSError."""

    def __init__(self, log_fd: int) -> None:
        reading, self.fd = os.openpty()
        """What a program writes to. The caller closes it; ``cat`` ends when the last writer has."""
        with ExitStack() as on_error:
            on_error.callback(os.close, self.fd)
            try:
                tty.setraw(self.fd)
                self._copier = subprocess.Popen(
                    ["/bin/cat"], stdin=reading, stdout=log_fd, stderr=subprocess.DEVNULL, start_new_session=True
                )
            finally:
                os.close(reading)
            on_error.pop_all()

    def drain(self) -> None:
        """Wait until the log has all that the ended program wrote."""
        with suppress(subprocess.TimeoutExpired):
            self._copier.wait(_DRAIN_TIMEOUT_S)
        self._copier.kill()
        self._copier.wait()
