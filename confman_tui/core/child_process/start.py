"""The parent's side of a child process: starts and stops the child.

Two mechanisms end a child with the program, because each alone has a gap. Its standard input is closed when the program
ends, but a paused child does not notice that. The kernel's parent-death signal (Linux, see `inside.end_with_program`)
also ends a paused child, but is lost if the program dies before the child has requested it.

Each child gets its own process group, so that ^C in the terminal does not reach it, but by default not its own session:
Linux divides the CPU among sessions first (autogroup, see sched(7)), and niceness only matters within one. Against load
in another session, a process with a niceness of 10 would get as much CPU as one without.
"""

from __future__ import annotations

import contextlib
import functools
import os
import shlex
import signal
import subprocess
import sys
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from pathlib import Path
from queue import SimpleQueue
from typing import IO, TYPE_CHECKING, Any, cast

import confman_tui
from confman_tui.core.child_process import pipes
from confman_tui.core.child_process.error_pipe import ERROR_PIPE_VARIABLE, error_pipe
from confman_tui.core.environment import SECRET_VARIABLES
from confman_tui.core.machine.local_limits import LocalLimit
from confman_tui.core.supervision import start_thread

if TYPE_CHECKING:
    from asyncio import AbstractEventLoop

EXCLUDED_ENV_PREFIXES = ("CONFMAN", "LOCUST_")
"""Variables that children don't inherit: CONFMAN… includes the API key, and LOCUST_… would reconfigure a worker."""
KILL_TIMEOUT_S = 5.0
"""How long to wait for a killed process to exit. It takes longer only if the system hangs."""
_EXIT_CODE_WAIT_S = 0.2
"""How long to wait for a child's exit code, which is available only a moment after its pipes close."""


class ChildProcess(subprocess.Popen[bytes]):
    @property
    def command_line(self) -> str:
        return shlex.join(cast(Sequence[str], self.args))

    def send(self, message: object) -> None:
        """Write a message to the child's standard input, blocking while the pipe is full. Raises OSError."""
        assert self.stdin is not None
        pipes.send(self.stdin.fileno(), message)

    def message_pipe(
        self, loop: AbstractEventLoop, message_type: Any, on_message: Callable[[Any], None], on_end: Callable[[], None]
    ) -> pipes.MessagePipe:
        """Return a `MessagePipe` to the child's standard input and from its standard output."""
        assert self.stdin is not None
        assert self.stdout is not None
        return pipes.MessagePipe(loop, self.stdout.fileno(), self.stdin.fileno(), message_type, on_message, on_end)

    def exit_status_text(self) -> str:
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.wait(_EXIT_CODE_WAIT_S)
        code = self.returncode
        if code is None:
            return "it does not answer"
        if code >= 0:
            return f"it exited with code {code}"
        try:
            return f"it was killed by {signal.Signals(-code).name}"
        except ValueError:
            return f"it was killed by signal {-code}"

    def close_input(self) -> None:
        """Close the child's standard input, which makes the child exit."""
        _close(self.stdin)

    def end(self, within_s: float) -> None:
        """Close the child's standard input, and kill the child unless it exits in time."""
        self.close_input()
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.wait(within_s)
        self.kill()
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.wait(KILL_TIMEOUT_S)
        _close(self.stdout)


def _close(pipe: IO[bytes] | None) -> None:
    if pipe is not None:
        with contextlib.suppress(OSError):
            pipe.close()


def start(
    module: str,
    *arguments: str,
    output: int | None = None,
    own_session: bool = False,
    inherit: Sequence[int] = (),
    command: Sequence[str] | None = None,
    is_supervised: bool = True,
) -> ChildProcess:
    """Start ``python -P -m MODULE PID ARGUMENTS`` with this program's pid, from any thread. Raises OSError.

    The module must call `inside.end_with_program` first. Every user of the machine can read ``arguments``, so secrets
    must go through the pipe. ``output`` is a descriptor for stdout and stderr; with None, stdout is a pipe and stderr
    is dropped. ``inherit`` lists further descriptors to pass on. Tests replace the whole command line with ``command``.
    A module that ``is_supervised`` must also call `error_pipe.pass_errors_to_program`.
    """
    environment = child_environment()
    if is_supervised:
        inherit = (*inherit, error_pipe())
        environment[ERROR_PIPE_VARIABLE] = str(inherit[-1])
    make = functools.partial(
        ChildProcess,
        # -P: a module in the working directory must not replace one of this program's
        command or [sys.executable, "-P", "-m", module, str(os.getpid()), *arguments],
        bufsize=0,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE if output is None else output,
        stderr=subprocess.DEVNULL if output is None else output,
        start_new_session=own_session,
        process_group=None if own_session else 0,
        pass_fds=inherit,
        env=environment,
    )
    try:
        return _starting_thread().start(make)
    except BlockingIOError as error:
        # the system's "Resource temporarily unavailable" names no resource
        raise BlockingIOError(error.errno, LocalLimit.THREADS.value) from None


StartChild = Callable[..., ChildProcess]
"""`start`, or a replacement that takes the same arguments."""


def inherited_environment() -> dict[str, str]:
    """Return this process's environment variables, without credentials and `EXCLUDED_ENV_PREFIXES`."""
    return {
        name: os.environ[name]
        for name in os.environ.keys() - SECRET_VARIABLES
        if not name.startswith(EXCLUDED_ENV_PREFIXES)
    }


def child_environment() -> dict[str, str]:
    """Return the `inherited_environment`, with this package on PYTHONPATH unless it is installed."""
    variables = inherited_environment()
    root = Path(confman_tui.__file__).resolve().parent.parent
    # An installed package is found anyway, and its folder must not come before the standard library.
    if root.name not in ("site-packages", "dist-packages"):
        given = [path for path in variables.get("PYTHONPATH", "").split(os.pathsep) if path]
        variables["PYTHONPATH"] = os.pathsep.join([str(root), *given])
    return variables


class _StartingThread:
    """The thread that starts all processes, and lives as long as the program: Linux sends the parent-death signal when
    the *thread* that started a process ends (prctl(2)), so a short-lived thread must not start any."""

    def __init__(self) -> None:
        self._requests: SimpleQueue[tuple[Callable[[], ChildProcess], Future[ChildProcess]]] = SimpleQueue()
        start_thread(self._serve_start_requests, name="child-starter")

    def start(self, spawn: Callable[[], ChildProcess]) -> ChildProcess:
        future: Future[ChildProcess] = Future()
        self._requests.put((spawn, future))
        return future.result()

    def _serve_start_requests(self) -> None:
        while True:
            make, future = self._requests.get()
            try:
                future.set_result(make())
            except BaseException as error:
                future.set_exception(error)
            del make, future


_starting_thread = functools.cache(_StartingThread)
