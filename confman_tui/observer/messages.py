"""The messages to and from the observer: the child process that polls the nodes and sends probe writes, which detect
write downtime. See `confman_tui.core.child_process.pipes` for the encoding."""

from dataclasses import dataclass, field
from enum import StrEnum

import msgspec

from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.clients.tls import DEFAULT_TLS_OPTIONS, TlsOptions
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.polling_mode import PROBE_TIMEOUT_S, MonitoringIntervals
from confman_tui.cluster.states import Poll
from confman_tui.core.secret import Secret
from confman_tui.history.operation import Operation
from confman_tui.history.register import DEFAULT_PACE, RegisterPace
from confman_tui.systems import CONFMANS_ACCESS
from confman_tui.systems.interface import Access


@dataclass(frozen=True, slots=True)
class ObserverOptions:
    """The first message to the observer: its settings. ``pace`` holds the intervals of polls and probe writes,
    ``registers`` the rates of the consistency check's workload; ``metrics`` turns scraping on."""

    nodes: tuple[str, ...]
    api_key: Secret = field(repr=False)
    pace: MonitoringIntervals
    run_id: str = ""
    """Distinguishes this observer's probe keys from any other's. `Observer` sets this and the next two fields."""
    clock_offset: float = 0.0
    """Seconds from the machine's monotonic clock to the program's clock."""
    write_times: int = -1
    """The inherited file descriptor of `SharedWriteTimes`: when the load last sent and last completed a write."""
    probe_timeout_s: float = PROBE_TIMEOUT_S
    tls: TlsOptions = DEFAULT_TLS_OPTIONS
    registers: RegisterPace = DEFAULT_PACE
    metrics: bool = True
    access: Access = CONFMANS_ACCESS
    membership: Membership | None = None
    """The last known members, reached through ``nodes``. If None, ``nodes`` are taken to be the voters."""
    discover: bool = False
    """Whether to poll members that join later, at their advertised URLs."""


# -- to the observer


class StartProbe(msgspec.Struct, frozen=True, tag=True):
    """Start the probe, which writes whenever the load leaves a gap between its writes."""


class StopProbe(msgspec.Struct, frozen=True, tag=True):
    """Send no further probe writes; `ProbeStopped` follows when those in flight have ended."""


class SetWriteLogging(msgspec.Struct, frozen=True, tag=True):
    """Set whether probe writes get unique keys and go into the write log, as they do during a run."""

    enabled: bool
    probe_s: float = 0.0
    """Seconds between probe writes if the run's load does not report its writes; ``--probe`` overrides this."""


class IdleCheck(StrEnum):
    """When the probe writes between runs, unless ``--probe`` says so."""

    REGULAR = "regular"
    AFTER_TROUBLE = "after trouble"


class SetIdleCheck(msgspec.Struct, frozen=True, tag=True):
    idle_check: IdleCheck


class PollFaster(msgspec.Struct, frozen=True, tag=True):
    """Switch to fast polling, because of a current or expected problem."""

    reason: str
    is_incident: bool = False
    """Whether the problem is certain, as a fault is, and not only suspected."""


class EndFalseAlarm(msgspec.Struct, frozen=True, tag=True):
    """A run is waiting: end fast polling as soon as the cluster is healthy, unless there has been an incident."""


class StartRegisters(msgspec.Struct, frozen=True, tag=True):
    """Start the register workload, which writes and reads a few keys to check consistency."""

    run_id: str
    """Distinguishes the registers' keys and values from those of other runs."""


class SetRegistersPaused(msgspec.Struct, frozen=True, tag=True):
    is_paused: bool


class StopRegisters(msgspec.Struct, frozen=True, tag=True):
    """Stop the register workload; `RegistersStopped` follows when the operations in flight have ended."""


class TrackRecovery(msgspec.Struct, frozen=True, tag=True):
    """Poll fast while ``node`` recovers from a fault and, if probe writes are allowed, see when its reads catch up."""

    node: str
    run_id: str


class EndRecoveryTracking(msgspec.Struct, frozen=True, tag=True):
    """End `TrackRecovery` for a node whose recovery has been measured."""

    node: str


class ScrapeAll(msgspec.Struct, frozen=True, tag=True):
    """Scrape each node's metrics now. Sent at a run's start and end, so that the metrics cover the whole run."""


ToObserver = (
    StartProbe
    | StopProbe
    | SetWriteLogging
    | SetIdleCheck
    | PollFaster
    | EndFalseAlarm
    | StartRegisters
    | SetRegistersPaused
    | StopRegisters
    | TrackRecovery
    | EndRecoveryTracking
    | ScrapeAll
)


# -- to the program


class PollingStarted(msgspec.Struct, frozen=True, tag=True):
    """The observer has started to poll."""


class NodePolled(msgspec.Struct, frozen=True, tag=True):
    poll: Poll


class MembersRead(msgspec.Struct, frozen=True, tag=True):
    membership: Membership | None
    """None unless the membership has changed."""
    at: float
    uncertainty_s: float
    """Seconds since the previous read of the member list; any change happened within that time."""


class NodeScraped(msgspec.Struct, frozen=True, tag=True):
    scrape: NodeScrape


class ModeChanged(msgspec.Struct, frozen=True, tag=True):
    """Polling switched to fast or to normal mode."""

    fast: bool
    at: float
    reason: str


class ProbeWriteStarted(msgspec.Struct, frozen=True, tag=True):
    at: float


class OperationEnded(msgspec.Struct, frozen=True, tag=True):
    """A probe write, or a read or write of the register workload, has ended."""

    operation: Operation


class ProbeStopped(msgspec.Struct, frozen=True, tag=True):
    """The probe has stopped."""


class RegistersStopped(msgspec.Struct, frozen=True, tag=True):
    """Writing and reading registers has stopped."""


class ObserverCrashed(msgspec.Struct, frozen=True, tag=True):
    """The observer's last message: its process exits because of an unexpected exception."""

    error: str


ToProgram = (
    PollingStarted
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
