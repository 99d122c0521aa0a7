"""The messages between the main process and a locustfile's worker: length-prefixed MessagePack on a socket pair."""

import contextlib
from collections.abc import Generator
from typing import Any

import msgspec
from msgspec import Struct

from confman_tui.core.secret import decode_secret, encode_secret
from confman_tui.load.metrics.load_end import LoadEnd
from confman_tui.load.metrics.second_counts import SecondCounts
from confman_tui.load.workers.protocol.messages import EndRun, TroubleSeen, UseTargets, UseUsers
from confman_tui.measurement.outcome import TaskError
from confman_tui.measurement.plan import RunPlan

MASTER_INDEX = -1
"""The index of the process that runs Locust's master, which several workers get."""


class LoadLocustfile(Struct, tag=True):
    """Tells a worker to import the locustfile and prepare its users: ``index``, ``index + plan.workers``, and so on."""

    plan: RunPlan
    index: int
    registry_file: str
    """The path of the file that lists the seeded keys."""
    clock_anchor: float
    """The seconds that the main process's clock adds to the machine's monotonic clock."""
    arguments: tuple[str, ...] = ()
    """The user's arguments for Locust."""
    links: tuple[int, ...] = ()
    """The descriptors of a worker's socket to its master, or of the master's to each worker; empty without a master."""
    node: str = ""
    """The base URL for ``--host`` in ``sys.argv``, which the file may read before the worker has any targets."""

    @property
    def is_master(self) -> bool:
        return self.index == MASTER_INDEX

    @property
    def name(self) -> str:
        return "master" if self.is_master else f"worker-{self.index + 1}"


class LocustfileLoaded(Struct, tag=True):
    """The response to `LoadLocustfile`: the locustfile's hash and properties, or the reason why it can't be run."""

    digest: str = ""
    error: str = ""
    shape: str = ""
    """The name of the file's load shape; empty without one."""
    shape_reads_users: bool = False
    """Whether the shape declares that it reads Locust's options, such as the number of users."""
    has_fixed_users: bool = False
    """Whether every user class has a ``fixed_count``."""
    overridden: tuple[str, ...] = ()
    """Locust's flags whose values, set by the user, were replaced."""
    stop_timeout_s: float = 0.0
    secrets: tuple[str, ...] = ()
    """The values of the file's secret arguments, to be hidden in its output."""


class StartUsers(Struct, tag=True):
    """Begins the run. Both times are on the main process's clock; ``ends`` is infinite without a duration."""

    started: float
    ends: float


class UsersStopping(Struct, tag=True):
    """The run's time is over, and Locust is stopping the users. Their last requests are still reported."""


class RemarkReport(Struct, tag="Remark"):
    """Something that the user should know about the results."""

    text: str


class ResetIgnored(Struct, tag=True):
    """The locustfile has reset Locust's statistics, but the run's results keep the earlier requests."""


class SecondReport(Struct, tag=True):
    """A worker's counts for second ``number`` of the run (from 1)."""

    number: int
    counts: SecondCounts
    locust_stats: dict[str, Any]


class TaskErrorsReport(Struct, tag=True):
    """All exceptions that the locustfile's code has raised in one worker."""

    errors: list[tuple[str, TaskError]]
    """Each error with the name of its exception type."""


class LocustfileFinished(Struct, tag=True):
    """Locust has ended, with ``exit_code``."""

    exit_code: int
    set_by_file: bool
    """Whether the file chose the exit code, so that it does not just follow from failed requests and exceptions."""
    load_end: LoadEnd


Message = (
    LoadLocustfile
    | LocustfileLoaded
    | SecondReport
    | TaskErrorsReport
    | LocustfileFinished
    | StartUsers
    | UsersStopping
    | RemarkReport
    | ResetIgnored
    | EndRun
    | UseTargets
    | UseUsers
    | TroubleSeen
)
_decode = msgspec.msgpack.Decoder(Message, dec_hook=decode_secret).decode


def send(connection: Any, message: Message) -> None:
    send_frame(connection, msgspec.msgpack.encode(message, enc_hook=encode_secret))


def send_frame(connection: Any, data: bytes) -> None:
    connection.sendall(len(data).to_bytes(4) + data)


def incoming(connection: Any) -> Generator[Any]:
    """Yield a socket's messages until the other side closes it or dies."""
    with contextlib.closing(frames(connection)) as received:
        yield from map(_decode, received)


def frames(connection: Any) -> Generator[bytes]:
    with contextlib.suppress(OSError), connection.makefile("rb") as stream:
        while (size := int.from_bytes(stream.read(4))) and len(data := stream.read(size)) == size:
            yield data
