"""The messages between the program and the observer's process (see `confman_tui.core.child_process.pipes`)."""

from __future__ import annotations

from dataclasses import dataclass, field

import msgspec

from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.clients.tls import MACHINE_CAS, TlsOptions
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import Poll
from confman_tui.cluster.watch_mode import PROBE_TIMEOUT_S, WatchPace
from confman_tui.history.operation import Operation
from confman_tui.history.register import DEFAULT_PACE, RegisterPace
from confman_tui.systems import CONFMANS_ACCESS
from confman_tui.systems.interface import Access


@dataclass(frozen=True, slots=True)
class ObserverOptions:
    """The observer's settings: the first message to it."""

    nodes: tuple[str, ...]
    api_key: str = field(repr=False)
    pace: WatchPace
    run_id: str = ""
    """Set by `Observer`, as the next two. Distinguishes this observer's probe keys from any other's."""
    clock_offset: float = 0.0
    """Seconds from the machine's monotonic clock to the program's clock."""
    write_times: int = -1
    """Descriptor of the program's `SharedWriteTimes`, which the process inherits."""
    probe_timeout_s: float = PROBE_TIMEOUT_S
    """Deadline of one of the probe's writes, in seconds."""
    tls: TlsOptions = MACHINE_CAS
    """Which certificates are accepted."""
    registers: RegisterPace = DEFAULT_PACE
    """How often registers are written and read, where that is asked for."""
    metrics: bool = True
    """Whether the nodes are asked for their metrics."""
    access: Access = CONFMANS_ACCESS
    """What the nodes are, and who asks them."""
    membership: Membership | None = None
    """As last read, with ``nodes`` as its endpoints; None: they are the voters."""
    discover: bool = False
    """Whether members that join get an endpoint."""


# -- to the observer


class StartProbe(msgspec.Struct, frozen=True, tag=True):
    """Start to fill gaps between writes."""


class StopProbe(msgspec.Struct, frozen=True, tag=True):
    """Send no further probe writes; `ProbeStopped` when those in flight have ended."""


class BookWrites(msgspec.Struct, frozen=True, tag=True):
    """Whether probe writes get their own keys from now on, and are recorded in the log."""

    booking: bool
    probe_s: float = 0.0
    """Seconds between probe writes during a run that reports no writes of its own, unless ``--probe`` is set."""


class BeAlert(msgspec.Struct, frozen=True, tag=True):
    """Make the watch alert, because something is or will be wrong."""

    reason: str


class StartRegisters(msgspec.Struct, frozen=True, tag=True):
    """Start to write and read registers."""

    run_id: str
    """Distinguishes their keys and values from those of other runs."""


class StopRegisters(msgspec.Struct, frozen=True, tag=True):
    """Stop that; `RegistersStopped` follows when operations in flight have ended."""


class WatchReturn(msgspec.Struct, frozen=True, tag=True):
    """A node was given back to the cluster: be alert, and read from it what is written meanwhile, where the probe may
    write."""

    node: str
    run_id: str
    """As that of `StartRegisters`."""


class ReturnEnded(msgspec.Struct, frozen=True, tag=True):
    """Its reads are known: do so no longer."""

    node: str


class ScrapeAll(msgspec.Struct, frozen=True, tag=True):
    """Ask each node for its metrics now, because a run begins or has ended: its figures count from then to then."""


ToObserver = (
    StartProbe
    | StopProbe
    | BookWrites
    | BeAlert
    | StartRegisters
    | StopRegisters
    | WatchReturn
    | ReturnEnded
    | ScrapeAll
)


# -- to the program


class Polling(msgspec.Struct, frozen=True, tag=True):
    """The observer has started to poll."""


class NodePolled(msgspec.Struct, frozen=True, tag=True):
    """A poll of a node has ended."""

    poll: Poll


class MembersRead(msgspec.Struct, frozen=True, tag=True):
    """The member list was requested."""

    membership: Membership | None
    """None unless it changed."""
    at: float
    uncertainty_s: float
    """Time since it was last read."""


class NodeScraped(msgspec.Struct, frozen=True, tag=True):
    """A node was asked for its metrics."""

    scrape: NodeScrape


class ModeChanged(msgspec.Struct, frozen=True, tag=True):
    """The watch became alert or calm."""

    alert: bool
    at: float
    reason: str


class ProbeWriteStarted(msgspec.Struct, frozen=True, tag=True):
    """See `OperationSink.started`."""

    at: float


class OperationEnded(msgspec.Struct, frozen=True, tag=True):
    """An operation of the probe or on a register has ended."""

    operation: Operation


class ProbeStopped(msgspec.Struct, frozen=True, tag=True):
    """The probe has stopped."""


class RegistersStopped(msgspec.Struct, frozen=True, tag=True):
    """Writing and reading registers has stopped."""


class ObserverCrashed(msgspec.Struct, frozen=True, tag=True):
    """The observer's last message: it ends because of a defect."""

    error: str


ToProgram = (
    Polling
    | NodePolled
    | MembersRead
    | NodeScraped
    | ModeChanged
    | ProbeWriteStarted
    | OperationEnded
    | ProbeStopped
    | RegistersStopped
    | ObserverCrashed
)
