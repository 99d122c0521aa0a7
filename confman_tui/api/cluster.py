"""The caller's side of the API. A child process (the command process) runs all commands: Locust, gevent and the signal
handlers need their own interpreter and main thread, and the caller's computing would distort latencies."""

import io
import os
import subprocess
import sys
import threading
import weakref
from collections.abc import Iterable, Mapping
from datetime import timedelta
from pathlib import Path
from typing import Self, Unpack

from confman_tui.api.keywords import (
    CapacityKeywords,
    ClusterKeywords,
    DrillKeywords,
    ExperimentKeywords,
    HuntKeywords,
    RunKeywords,
    StatusKeywords,
)
from confman_tui.api.pipe_messages import CONNECT, WITHOUT_CLUSTER, CommandReply, CommandRequest, FlagValues
from confman_tui.api.result import Result, run_metrics
from confman_tui.core import errors
from confman_tui.core.child_process import pipes
from confman_tui.core.child_process.start import ChildProcess, child_environment
from confman_tui.core.secret import Secret

_SECRET_KEYWORDS = ("api_key", "password", "worker_token", "locust_args", "launch_env", "_cmd")
"""The keywords, or their endings, whose values are or may contain credentials."""
_ERROR_TYPE_BY_EXIT_CODE = {errors.EXIT_USAGE: errors.UsageError, errors.EXIT_NO_CLUSTER: errors.ClusterError}
_INTERRUPT_TIMEOUT_S = 3.0
"""How long the command process gets after a second ^C before it is killed."""


def demo(**flags: Unpack[ClusterKeywords]) -> Cluster:
    """Start a demo cluster, such as ``demo(system="etcd", demo_nodes=5)``, and wait until it has a leader. Each flag
    also applies to all later commands that take it. Raises UsageError or ClusterError."""
    return Cluster("demo", flags)


def launch(spec: str | os.PathLike[str], **flags: Unpack[ClusterKeywords]) -> Cluster:
    """Start your own build as a local cluster, as ``--launch`` does, and wait until it has a leader. Variables go in
    ``launch_env={"NAME": "VALUE"}``. Flags and errors are those of `demo`."""
    flags["launch"] = Path(spec).absolute() if os.path.lexists(spec) else spec
    return Cluster("demo", flags)


def connect(**flags: Unpack[ClusterKeywords]) -> Cluster:
    """Check that your own cluster responds, such as ``connect(nodes=[...], cacert="ca.pem")``. Writes nothing. Each
    flag also applies to all later commands that take it. Raises UsageError or ClusterError."""
    return Cluster(CONNECT, flags)


def ab(*specs: str | os.PathLike[str], **flags: Unpack[ExperimentKeywords]) -> Result:
    """Run an experiment, as ``confman-tui ab`` does: ``ab(old, new)``, or ``ab(spec, vary="NAME=V1,V2")``. With
    ``fail_on="worse"``, the result passes only if B is not worse. Raises UsageError or ClusterError."""
    _hide_secrets(flags)
    with Cluster(WITHOUT_CLUSTER, {}) as commands:
        return commands._run("ab", flags, tuple(os.fspath(spec) for spec in specs))


def hunt(spec: str | os.PathLike[str] | None = None, **flags: Unpack[HuntKeywords]) -> Result:
    """Search for a violation, as ``confman-tui hunt`` does: ``hunt("mykv.toml")``, or ``hunt(demo=True)``. The result
    passes if none was found; otherwise its ``reproduce`` repeats it. Raises UsageError or ClusterError."""
    _hide_secrets(flags)
    with Cluster(WITHOUT_CLUSTER, {}) as commands:
        return commands._run("hunt", flags if spec is None else {**flags, "launch": spec})


class Cluster:
    """A cluster from `demo`, `launch` or `connect`; close it, or use it in a ``with`` statement.

    Any thread may call its methods, which block and run one at a time. They raise UsageError for bad arguments, and
    ClusterError if the cluster could not be used at all. A run that fails is a `Result`.
    """

    def __init__(self, command: str, flags: Mapping[str, object]) -> None:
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

    def status(self, **flags: Unpack[StatusKeywords]) -> Result:
        """Check health and members, as ``confman-tui status`` does. It passes if the cluster is healthy."""
        return self._run("status", flags)

    def run(self, *scenarios: str, **flags: Unpack[RunKeywords]) -> Result:
        """Run scenarios, as ``confman-tui --headless`` does: ``run("write-1u")``, or ``run(scenario="write-1u")``."""
        _hide_secrets(flags)
        if scenarios and flags.get("scenario") is not None:
            raise errors.UsageError("name the scenarios either as arguments or with scenario=, not both")
        if scenarios:
            flags["scenario"] = scenarios
        return self._run("bench", flags)

    def drill(self, **flags: Unpack[DrillKeywords]) -> Result:
        """Run an election drill or a rolling restart, as ``confman-tui drill`` does."""
        return self._run("drill", flags)

    def capacity(self, **flags: Unpack[CapacityKeywords]) -> Result:
        """Search for the highest rate that meets a threshold, as ``confman-tui capacity`` does."""
        return self._run("capacity", flags)

    @property
    def leader(self) -> str:
        """The leader's URL, asked for now. During an election this waits; it raises ClusterError if there is none."""
        return self._step("leader")

    def kill(self, node: str, *, yes: bool | None = None) -> str:
        """Kill a node, given by its URL or as ``leader`` or ``follower``, and return its URL once it is seen down.
        Raises UsageError if that could cost the quorum. ``yes`` confirms your own fault commands."""
        return self._step("kill", node, yes)

    def pause(self, node: str, *, yes: bool | None = None) -> str:
        """Pause a node until `restart` or `close`, with the arguments, result and quorum check of `kill`."""
        return self._step("pause", node, yes)

    def restart(self, node: str, *, yes: bool | None = None) -> str:
        """Bring back a killed or paused node, or stop and start a running one under the quorum check. Return its URL
        once it has recovered; raises ConfmanTuiError if it does not."""
        return self._step("restart", node, yes)

    def close(self) -> None:
        """Stop a command in progress, wait until its faults are undone and its keys removed, and end a demo cluster."""
        self._close_once()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _run(self, command: str, flags: Mapping[str, object], words: tuple[str, ...] = ()) -> Result:
        reply = self._send_and_receive(_build_request(command, flags, words))
        runs = tuple(map(run_metrics, reply.runs))
        return Result(reply.exit_code, reply.summary, reply.document, runs, tuple(reply.log))

    def _step(self, name: str, node: str = "", yes: bool | None = None) -> str:
        return self._send_and_receive(_build_request(name, {"yes": yes}, (str(node),))).nodes[0]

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
            except StopIteration, BrokenPipeError:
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


def _build_request(command: str, flags: Mapping[str, object], words: tuple[str, ...] = ()) -> CommandRequest:
    _hide_secrets(flags)
    values: FlagValues = {}
    for keyword, value in flags.items():
        name = keyword.removesuffix("_").replace("_", "-")
        if isinstance(value, bool):
            values[name] = value
        elif isinstance(value, Mapping):
            values[name] = _pair_texts(value)
        elif isinstance(value, Iterable) and not isinstance(value, str):
            values[name] = [_flag_value_text(item) for item in value]
        elif value is not None:
            values[name] = _flag_value_text(value)
    variables = {name.decode("latin-1"): Secret(value.decode("latin-1")) for name, value in os.environb.items()}
    return CommandRequest(command, values, variables, os.getcwd(), words)  # noqa: PTH109


def _hide_secrets(flags: Mapping[str, object]) -> None:
    """Turn credentials into `Secret` in a call's own dictionary of keywords, which a traceback may show."""
    if not isinstance(flags, dict):
        return
    for keyword, value in flags.items():
        if value is None or isinstance(value, bool) or not keyword.endswith(_SECRET_KEYWORDS):
            continue
        if isinstance(value, Iterable) and not isinstance(value, str):
            texts = _pair_texts(value) if isinstance(value, Mapping) else map(_flag_value_text, value)
            flags[keyword] = list(map(Secret, texts))
        else:
            flags[keyword] = Secret(_flag_value_text(value))


def _pair_texts(pairs: Mapping[str, object]) -> list[str]:
    return [f"{key}={_flag_value_text(item)}" for key, item in pairs.items()]


def _flag_value_text(value: object) -> str:
    if isinstance(value, Secret):
        return value
    if isinstance(value, timedelta):
        return f"{value.total_seconds():f}s"
    return os.fspath(value) if isinstance(value, os.PathLike) else str(value)
