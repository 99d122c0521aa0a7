"""The caller's side of the API. A child process (the command process) runs all commands: Locust, gevent and the signal
handlers need their own interpreter and main thread, and the caller's computing would distort latencies."""

from __future__ import annotations

import io
import os
import subprocess
import sys
import threading
import weakref
from collections.abc import Iterable, Mapping
from datetime import timedelta
from pathlib import Path
from typing import Self

from confman_tui.api.pipe_messages import CONNECT, WITHOUT_CLUSTER, CommandReply, CommandRequest, FlagValues
from confman_tui.api.result import Result, run_metrics
from confman_tui.core import errors
from confman_tui.core.child_process import pipes
from confman_tui.core.child_process.start import ChildProcess, child_environment

_Scalar = str | int | float | timedelta | os.PathLike[str]
FlagValue = _Scalar | Iterable[_Scalar] | Mapping[str, _Scalar] | None
"""True or False for a switch, a list for several values, a mapping for ``KEY=VALUE`` pairs; None is the default."""

_FORWARDED_VARIABLES = (
    *("CONFMAN_BENCH_API_KEY", "CONFMAN_BENCH_PASSWORD", "CONFMAN_BENCH_WORKER_TOKEN"),
    *("ETCDCTL_", "CONSUL_"),
)
"""Prefixes of the environment variables that are passed to the command process as settings. Other ``CONFMAN_BENCH_``
variables would make a test depend on the shell that runs it."""
_ERROR_TYPE_BY_EXIT_CODE = {errors.EXIT_USAGE: errors.UsageError, errors.EXIT_NO_CLUSTER: errors.ClusterError}
_INTERRUPT_TIMEOUT_S = 3.0
"""How long the command process gets after a second ^C before it is killed."""


def demo(**flags: FlagValue) -> Cluster:
    """Start a demo cluster, such as ``demo(system="etcd", demo_nodes=5)``, and wait until it has a leader. Each flag
    also applies to all later commands that take it. Raises UsageError or ClusterError."""
    return Cluster("demo", flags)


def launch(spec: str | os.PathLike[str], **flags: FlagValue) -> Cluster:
    """Start your own build as a local cluster, as ``--launch`` does, and wait until it has a leader. Variables go in
    ``launch_env={"NAME": "VALUE"}``. Flags and errors are those of `demo`."""
    return Cluster("demo", {**flags, "launch": Path(spec).absolute() if os.path.lexists(spec) else spec})


def connect(**flags: FlagValue) -> Cluster:
    """Check that your own cluster responds, such as ``connect(nodes=[...], cacert="ca.pem")``. Writes nothing. Each
    flag also applies to all later commands that take it. Raises UsageError or ClusterError."""
    return Cluster(CONNECT, flags)


def ab(*specs: str | os.PathLike[str], **flags: FlagValue) -> Result:
    """Run an experiment, as ``confman-tui ab`` does: ``ab(old, new)``, or ``ab(spec, vary="NAME=V1,V2")``. With
    ``fail_on="worse"``, the result passes only if B is not worse. Raises UsageError or ClusterError."""
    with Cluster(WITHOUT_CLUSTER, {}) as commands:
        return commands._run("ab", flags, tuple(os.fspath(spec) for spec in specs))


class Cluster:
    """A cluster from `demo`, `launch` or `connect`; close it, or use it in a ``with`` statement.

    Any thread may call its methods, which block and run one at a time. They raise UsageError for bad arguments, and
    ClusterError if the cluster could not be used at all. A run that fails is a `Result`.
    """

    def __init__(self, command: str, flags: Mapping[str, FlagValue]) -> None:
        """Start the command process and open the cluster with ``command``: ``demo`` or ``connect``."""
        first_request = _build_request(command, flags)
        self._lock = threading.Lock()
        # Its own process group keeps the terminal's ^C away, so that it stops once and in order, when its input closes.
        self._process = ChildProcess(
            [sys.executable, "-P", "-m", "confman_tui.api.command_process", str(os.getpid())],
            bufsize=0,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            process_group=0,
            env=child_environment(),
        )
        self._close_once = weakref.finalize(self, _stop_command_process, self._process, os.getpid())
        try:
            self.nodes: tuple[str, ...] = tuple(self._send_and_receive(first_request).nodes)
            """The URLs of the endpoints."""
        except BaseException:
            self.close()
            raise

    def status(self, **flags: FlagValue) -> Result:
        """Check health and members, as ``confman-tui status`` does. It passes if the cluster is healthy."""
        return self._run("status", flags)

    def run(self, **flags: FlagValue) -> Result:
        """Run scenarios, as ``confman-tui --headless`` does."""
        return self._run("bench", flags)

    def drill(self, **flags: FlagValue) -> Result:
        """Run an election drill or a rolling restart, as ``confman-tui drill`` does."""
        return self._run("drill", flags)

    def capacity(self, **flags: FlagValue) -> Result:
        """Search for the highest rate that meets a threshold, as ``confman-tui capacity`` does."""
        return self._run("capacity", flags)

    def close(self) -> None:
        """Stop a command in progress, wait until its faults are undone and its keys removed, and end a demo cluster."""
        self._close_once()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _run(self, command: str, flags: Mapping[str, FlagValue], words: tuple[str, ...] = ()) -> Result:
        reply = self._send_and_receive(_build_request(command, flags, words))
        runs = tuple(map(run_metrics, reply.runs))
        return Result(reply.exit_code, reply.summary, reply.document, runs, tuple(reply.log))

    def _send_and_receive(self, request: CommandRequest) -> CommandReply:
        with self._lock:
            if not self._close_once.alive:
                raise errors.UsageError("this cluster is closed; get another from api.demo() or api.connect()")
            try:
                assert self._process.stdout is not None
                # A descriptor of its own stays valid if another thread closes the cluster meanwhile.
                with io.FileIO(os.dup(self._process.stdout.fileno())) as replies:
                    self._process.send(request)
                    reply: CommandReply = next(pipes.receive_all(replies.fileno(), CommandReply))
            except (StopIteration, BrokenPipeError):
                self.close()
                text = f"the process that runs the commands has ended: {self._process.exit_status_text()}"
                reply = CommandReply(errors.EXIT_CRASH, text)
            except BaseException:
                self.close()
                raise
        if reply.error:
            error = _ERROR_TYPE_BY_EXIT_CODE.get(reply.exit_code, errors.ConfmanTuiError)(reply.error)
            error.exit_code = reply.exit_code
            raise error
        return reply


def _stop_command_process(process: ChildProcess, owner_pid: int) -> None:
    if os.getpid() != owner_pid:
        return  # a fork of the caller is ending
    try:
        process.close_input()
        process.wait()
    except BaseException:  # ^C again
        process.terminate()
        raise
    finally:
        process.end(_INTERRUPT_TIMEOUT_S)


def _build_request(command: str, flags: Mapping[str, FlagValue], words: tuple[str, ...] = ()) -> CommandRequest:
    values: FlagValues = {}
    for keyword, value in flags.items():
        name = keyword.replace("_", "-")
        if isinstance(value, bool):
            values[name] = value
        elif isinstance(value, Mapping):
            values[name] = [f"{key}={_flag_value_text(item)}" for key, item in value.items()]
        elif isinstance(value, Iterable) and not isinstance(value, str):
            values[name] = [_flag_value_text(item) for item in value]
        elif value is not None:
            values[name] = _flag_value_text(value)
    variables = {name: value for name, value in os.environ.items() if name.startswith(_FORWARDED_VARIABLES)}
    return CommandRequest(command, values, variables, os.getcwd(), words)  # noqa: PTH109


def _flag_value_text(value: _Scalar) -> str:
    if isinstance(value, timedelta):
        return f"{value.total_seconds():f}s"
    return os.fspath(value) if isinstance(value, os.PathLike) else str(value)
