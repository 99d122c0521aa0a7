"""Session events about the cluster, which are saved with a run and build its `RunTimeline`. Times are epoch seconds on
the program's steady clock (`confman_tui.core.clock`)."""

from dataclasses import dataclass

import msgspec

from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.restarts.model import ClusterRestart
from confman_tui.elections.diagnosis.causes import ElectionDiagnosis
from confman_tui.elections.election import Election
from confman_tui.elections.evidence.recorded import RecordedEvidence
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.history.stream_records import StreamSample
from confman_tui.results.timeline.observed_events import (
    ClusterChanged,
    FactObserved,
    HealthChanged,
    TimeNotObserved,
    WindowClosed,
    WindowRevised,
    WritesAcknowledged,
)


class ClusterRestarted(msgspec.Struct, frozen=True):
    """Somebody else has restarted all nodes. Emitted again when the restart has settled."""

    restart: ClusterRestart


class FaultCaused(msgspec.Struct, frozen=True):
    """This program caused or ended a fault."""

    fault: Fault
    why_no_restart: str = ""
    """A clause on why the dashboard can't start the killed node again; empty if it can."""


@dataclass(frozen=True, slots=True)
class ElectionAdvanced:
    """An election in progress has reached its next stage, or more is known of it."""

    election: Election


@dataclass(frozen=True, slots=True)
class ElectionMeasured:
    """An election was measured. Emitted again when throughput regains 90 % of its earlier rate, or more is known."""

    election: Election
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
    | ElectionAdvanced
    | ElectionMeasured
    | ElectionEventsAdded
    | DowntimeDiagnosed
    | ReturnMeasured
    | StreamsSampled
)
