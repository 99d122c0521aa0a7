"""Session events about the cluster, which are saved with a run and build its `RunTimeline`. Times are epoch seconds on
the program's steady clock (`confman_tui.core.clock`)."""

from __future__ import annotations

from dataclasses import dataclass

import msgspec

from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.health.model import ClusterHealth, HealthFinding
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.restarts.model import ClusterRestart
from confman_tui.cluster.states import ClusterView, Fact
from confman_tui.cluster.unobserved import Unobserved
from confman_tui.elections.diagnosis.causes import ElectionDiagnosis
from confman_tui.elections.election import Election
from confman_tui.elections.evidence.recorded import RecordedEvidence
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.history.stream_records import StreamSample


@dataclass(frozen=True, slots=True)
class ClusterChanged:
    """The state of the cluster after a poll. Each such event supersedes the previous one."""

    view: ClusterView
    loop_lag_s: float
    """How late the latest timer on the session's event loop fired, in seconds."""
    news: bool = True
    """Whether the leader, a term or a state has changed since the previous event, and not only latencies."""


@dataclass(frozen=True, slots=True)
class HealthChanged:
    """The cluster's health was assessed; problems were ``raised`` (new) or ``cleared`` since the previous event."""

    health: ClusterHealth
    news: bool = True
    """Whether a finding or a role has changed since the previous event, and not only numbers."""
    raised: tuple[HealthFinding, ...] = ()
    cleared: tuple[HealthFinding, ...] = ()
    recurring: tuple[HealthFinding, ...] = ()
    """The ``raised`` findings that this session has had before."""


class FactObserved(msgspec.Struct, frozen=True):
    """A poll observed a change in the cluster. Each change is reported once."""

    fact: Fact


class WritesAcknowledged(msgspec.Struct, frozen=True):
    """The load and probe writes acknowledged since the previous such event; emitted about 5 times a second."""

    counts: tuple[tuple[float, int], ...]
    """(start time, acknowledged writes) for each 50 ms slot, in order; empty slots are left out."""
    at: float
    open_window: WriteWindow | None = None
    """The write downtime that is in progress, if any."""
    retracted: bool = False
    """Whether the downtime that was in progress before was none, because its write was throttled or denied."""
    nodes: tuple[str, ...] = ()
    """The nodes that acknowledged these writes."""


@dataclass(frozen=True, slots=True)
class WindowClosed:
    """A period of write downtime has ended."""

    window: WriteWindow


@dataclass(frozen=True, slots=True)
class WindowRevised:
    """More is known about a period of write downtime. It replaces the one with the same end."""

    window: WriteWindow
    is_downtime: bool = True
    """False if reports that came late show that it was none."""


class TimeNotObserved(msgspec.Struct, frozen=True):
    """An interval without evidence has begun, or has ended. Its end replaces its beginning."""

    interval: Unobserved


class ClusterRestarted(msgspec.Struct, frozen=True):
    """Somebody else has restarted all nodes. Emitted again when the restart has settled."""

    restart: ClusterRestart


class FaultCaused(msgspec.Struct, frozen=True):
    """This program caused or ended a fault."""

    fault: Fault
    why_no_restart: str = ""
    """A clause on why the dashboard can't start the killed node again; empty if it can."""


@dataclass(frozen=True, slots=True)
class ElectionMeasured:
    """An election was measured. Emitted again when throughput regains 90 % of its earlier rate, or more is known."""

    election: Election
    explained: bool = False
    """Whether this is an update that only adds evidence for the cause. Only versions up to 0.8.0 saved such."""
    freed: bool = False
    """Whether this is an update that only adds `Election.stuck_writes`, the count of stalled writes."""
    stall_ended: bool = False
    """Whether this is an update that only adds how long users went without a successful request."""
    downtime_revised: bool = False
    """Whether this is an update that only corrects the write downtime."""


@dataclass(frozen=True, slots=True)
class ElectionEventsAdded:
    """Logs or metrics have added to a measured election's record. Whoever does not know the election ignores this: it
    may belong to the run before."""

    election: Election
    changes_explanation: bool = False
    adds_logged_events: bool = False
    changes_unread_logs: bool = False


@dataclass(frozen=True, slots=True)
class DowntimeDiagnosed:
    """Long write downtime without an election has a diagnosis, which replaces any earlier one."""

    window: WriteWindow
    diagnosis: ElectionDiagnosis
    changes_causes: bool = True


class EvidenceRecorded(msgspec.Struct, frozen=True):
    """The evidence that a diagnosis is a function of, for the saved run. It replaces any with the same origin."""

    evidence: RecordedEvidence


class ReturnMeasured(msgspec.Struct, frozen=True):
    """A node's recovery was measured, or the wait for it ended. Emitted again once its effect on writes is known."""

    returned: NodeRecovery


class StreamsSampled(msgspec.Struct, frozen=True):
    """One second's metrics of the watch streams and leases in a run."""

    sample: StreamSample


ClusterEvent = (
    ClusterChanged
    | HealthChanged
    | FactObserved
    | WritesAcknowledged
    | WindowClosed
    | WindowRevised
    | TimeNotObserved
    | ClusterRestarted
    | FaultCaused
    | ElectionMeasured
    | ElectionEventsAdded
    | DowntimeDiagnosed
    | ReturnMeasured
    | StreamsSampled
)
