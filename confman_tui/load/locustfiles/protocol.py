"""The messages between the program and a locustfile's worker: MessagePack with a length prefix, on a socket pair."""

from __future__ import annotations

from collections.abc import Generator
from typing import Any

import msgspec
from msgspec import Struct

from confman_tui.load.metrics.second_counts import SecondCounts
from confman_tui.load.run_model import RunPlan, TaskError
from confman_tui.load.workers.protocol.messages import BeginRun, EndRun, TroubleSeen, UseTargets


class LoadLocustfile(Struct, tag=True):
    """Import the plan's locustfile, and get ready to run every ``plan.workers``-th user from ``index`` on."""

    plan: RunPlan
    index: int
    registry_file: str
    clock_anchor: float


class LocustfileLoaded(Struct, tag=True):
    """The response to `LoadLocustfile`."""

    digest: str = ""
    error: str = ""


class SecondReport(Struct, tag=True):
    """A worker's counts for one second of the run."""

    number: int
    last: bool
    counts: SecondCounts
    locust_stats: dict[str, Any]


class TaskErrorsReport(Struct, tag=True):
    """The exceptions of a worker so far."""

    errors: list[TaskError]


class LocustfileFinished(Struct, tag=True):
    """The users have stopped, and the file's listeners have run."""

    exit_code: int
    """``environment.process_exit_code``, or 0."""


Message = (
    LoadLocustfile
    | LocustfileLoaded
    | SecondReport
    | TaskErrorsReport
    | LocustfileFinished
    | BeginRun
    | EndRun
    | UseTargets
    | TroubleSeen
)
_decode = msgspec.msgpack.Decoder(Message).decode


def send(connection: Any, message: Message) -> None:
    data = msgspec.msgpack.encode(message)
    connection.sendall(len(data).to_bytes(4) + data)


def incoming(connection: Any) -> Generator[Any, None, None]:
    """Yield a socket's messages until the other side closes it or dies."""
    try:
        with connection.makefile("rb") as stream:
            while (size := int.from_bytes(stream.read(4))) and len(data := stream.read(size)) == size:
                yield _decode(data)
    except OSError:
        return
