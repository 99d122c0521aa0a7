"""The messages between the main process and a locustfile's worker: length-prefixed MessagePack on a socket pair."""

from __future__ import annotations

from collections.abc import Generator
from typing import Any

import msgspec
from msgspec import Struct

from confman_tui.load.metrics.second_counts import SecondCounts
from confman_tui.load.run_model import RunPlan, TaskError
from confman_tui.load.workers.protocol.messages import BeginRun, EndRun, TroubleSeen, UseTargets


class LoadLocustfile(Struct, tag=True):
    """Tells a worker to import the locustfile and prepare its users: ``index``, ``index + plan.workers``, and so on."""

    plan: RunPlan
    index: int
    registry_file: str
    """The path of the file that lists the seeded keys."""
    clock_anchor: float
    """The seconds that the main process's clock adds to the machine's monotonic clock."""


class LocustfileLoaded(Struct, tag=True):
    """The response to `LoadLocustfile`: the locustfile's hash, or the reason why it can't be run."""

    digest: str = ""
    error: str = ""


class SecondReport(Struct, tag=True):
    """A worker's counts for second ``number`` of the run (from 1); ``last`` marks its final report."""

    number: int
    last: bool
    counts: SecondCounts
    locust_stats: dict[str, Any]


class TaskErrorsReport(Struct, tag=True):
    """All exceptions that the locustfile's code has raised in one worker."""

    errors: list[tuple[str, TaskError]]
    """Each error with the name of its exception type."""


class LocustfileFinished(Struct, tag=True):
    """The users have stopped and the listeners have run. ``exit_code`` is ``environment.process_exit_code``, or 0."""

    exit_code: int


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


def hide_api_key(text: str, api_key: str) -> str:
    return text.replace(api_key, "(hidden)") if api_key else text
