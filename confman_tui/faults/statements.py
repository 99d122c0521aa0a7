"""What can be stated about an injected fault, and about its node's recovery."""

from __future__ import annotations

from confman_tui.cluster.downtime.write_window import DowntimeKind
from confman_tui.core.errors import Reason
from confman_tui.history.statement import NodeCondition, Note, Statement
from confman_tui.settings.faults.kinds import FaultKind

_NO_LEADER = Reason("no leader after the fault")
_CUT_SHORT_WORDS = {
    DowntimeKind.NO_LEADER: _NO_LEADER,
    DowntimeKind.REFUSED: Reason("writes refused after the fault"),
    DowntimeKind.SLOW: Reason("writes too slow after the fault"),
    DowntimeKind.UNREACHABLE: Reason("unreachable after the fault"),
    DowntimeKind.LEADER_UNREACHABLE: _NO_LEADER,
    None: Reason("no writes after the fault"),
}


class FaultCounts(Note, frozen=True):
    kind = "fault_counts"
    requested: int
    confirmed: int
    recovered: int
    not_caught_up: int = 0
    """How many of the ``recovered`` nodes followed the leader again, but were not seen to catch up."""


class FaultCommandStarted(Note, frozen=True):
    kind = "fault_command"
    action: str
    line: str


class NodeStartedAgain(Note, frozen=True):
    """This program has started a node of the user's as it ran, and leaves it running."""

    kind = "node_started_again"
    pid: int


class FaultCutShort(Statement, frozen=True):
    """The fault was undone after ``seconds`` without a leader or an acknowledged write."""

    kind = "fault_cut_short"
    fault: FaultKind
    seconds: float
    downtime: DowntimeKind | None
    why: str | None
    earlier_s: float = 0.0
    """How long the outage had lasted before the fault."""
    has_several_causes: bool = False

    @property
    def word(self) -> Reason:
        return _CUT_SHORT_WORDS[self.downtime]


class OutageBeforeFault(Statement, frozen=True):
    """The fault was undone after only ``seconds``, because of an outage that began ``earlier_s`` before it."""

    kind = "outage_before_fault"
    word = Reason("outage before the fault")
    fault: FaultKind
    seconds: float
    earlier_s: float


class FaultWithoutEffect(Statement, frozen=True):
    kind = "fault_without_effect"
    word = Reason.FAULT_NOT_INJECTED
    fault: FaultKind
    why: str
    advice: str
    is_signalled_pause: bool = False


class FaultAfterLoad(Statement, frozen=True):
    kind = "fault_after_load"
    word = Reason.FAULT_NOT_INJECTED
    fault: FaultKind


class FaultNotUndone(NodeCondition, frozen=True):
    kind = "fault_not_undone"
    fault: FaultKind
    advice: str
    """How to bring the node back."""

    @property
    def word(self) -> Reason:
        return Reason.FAULT_NOT_UNDONE if self.fault.takes_amount else Reason.NODE_LEFT_DOWN


class FaultUnconfirmed(FaultNotUndone, frozen=True):
    kind = "fault_unconfirmed"


class FaultOverlong(Statement, frozen=True):
    kind = "fault_overlong"
    word = Reason("fault lasted too long")
    fault: FaultKind
    seconds: float
    asked_s: float


class FaultUndoneByGuard(Note, frozen=True):
    kind = "fault_undone_by_guard"
    fault: FaultKind


class GracefulKill(Statement, frozen=True):
    kind = "graceful_kill"
    word = Reason("kill was graceful")


class ReturnedEarly(Statement, frozen=True):
    kind = "returned_early"
    word = Reason("node returned early")
    fault: FaultKind
    seconds: float


class NotRecovered(Statement, frozen=True):
    kind = "not_recovered"
    word = Reason.NOT_RECOVERED
    fault: FaultKind
    why: str
    advice: str
    """How to bring the node back; empty if its fault was undone."""


class RecoveredTooLate(Statement, frozen=True):
    kind = "recovered_too_late"
    word = Reason.NOT_RECOVERED
    why: str


class RecoveredAfterLoad(Note, frozen=True):
    kind = "recovered_after_load"
    seconds: float
    after_load_s: float
    has_caught_up: bool = True
    """Whether the node was seen to catch up, and not only to follow the leader."""


class RecoveryNotObserved(Statement, frozen=True):
    kind = "recovery_not_observed"
    fault: FaultKind
    advice: str


class DownAgain(NodeCondition, frozen=True):
    kind = "down_again"
    word = Reason.NOT_RECOVERED
    advice: str
    timed_out: bool = False
    returns_errors: bool = False


class WritesDidNotResume(Statement, frozen=True):
    kind = "writes_did_not_resume"
    seconds: float
    why: str | None
    resumed_after_s: float | None = None
    """How long after the load's end writes resumed, if that was seen."""

    @property
    def word(self) -> Reason:
        return Reason.WRITES_DID_NOT_RESUME if self.resumed_after_s is None else Reason.WRITES_RESUMED_LATE
