"""The data classes of an election."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from enum import StrEnum

from confman_tui.cluster.injected_fault import SAME_ONSET_S, Fault
from confman_tui.core.silence import LONG_STALL_EXCESS_S
from confman_tui.elections.diagnosis.causes import ElectionDiagnosis, SymptomKind
from confman_tui.elections.events import (
    NO_CONTEXT,
    ElectionContext,
    ElectionEvent,
    ElectionEventKind,
    EventSource,
    StepDownReason,
)


class ElectionCause(StrEnum):
    INJECTED = "injected"
    """An injected fault: `Election.fault`."""
    NODE_GONE = "node_gone"
    """Without an injected fault, the old leader died, hung or lost its quorum."""
    SPURIOUS = "spurious"
    """No fault: the old leader kept responding while another was elected. A heartbeat was late or lost."""
    UNKNOWN = "unknown"
    TRANSFER = "transfer"
    """The old leader handed over, because someone else requested a transfer or stopped it gracefully."""
    PARTITION = "partition"
    """The old leader kept responding to us, but was cut off from the other members."""

    @property
    def text(self) -> str:
        return self.value.replace("_", " ")


@dataclass(frozen=True, slots=True)
class Election:
    """One election, or a stall after which the old leader went on in its term. The times of the steps are measured from
    `origin`, and are None if not observed."""

    origin: float
    """The injected fault's time or, without one, the last moment at which the old leader was seen to work."""
    fault: Fault | None
    old_leader: str | None
    new_leader: str | None
    term_before: int | None
    term_after: int | None
    rounds: int
    """Number of terms used: term_after minus term_before."""
    lost_s: float | None
    """Seconds until the first poll was sent that showed the old leader to be lost."""
    term_s: float | None
    """Seconds until the first higher term was seen."""
    claim_s: float | None
    """Seconds until any node reported a new leader."""
    serving_s: float | None
    """Seconds until the new leader reported the leader role, and so served requests."""
    agree_s: float | None
    """Seconds until all live nodes reported the new leader."""
    first_write_s: float | None
    """Seconds until the first acknowledged write."""
    without_writes_s: float | None
    """The write downtime, ± ``write_uncertainty_s``; None if too short to count."""
    uncertainty_s: float
    """The uncertainty of the steps that were seen by polling."""
    write_uncertainty_s: float
    detected_s: float | None = None
    """Seconds until this program learned of the loss, from the response or timeout of the poll in `lost_s`."""
    intended_writes: int = 0
    """The number of writes started during the write downtime."""
    longest_wait_s: float = 0.0
    """The longest wait of a write that was held up by the downtime and finally succeeded."""
    reads_ok: int = 0
    """Reads served between origin and the first acknowledged write."""
    reads_failed: int = 0
    recover90_s: float | None = None
    """Seconds until the load's writes were back at 90 % of their rate before the election."""
    writes_missed: float | None = None
    """How many fewer writes succeeded until `recover90_s` than at the rate before the election."""
    writes_from_poll: bool = False
    """Whether the downtime counts from the last poll of a working leader, for lack of write attempts."""
    stuck_writes: int = 0
    """Writes still pending over a second after other writes succeeded again; the longest took ``stuck_s``."""
    stuck_s: float = 0.0
    stuck_on: str | None = None
    """The nodes on which writes stalled, separated by spaces."""
    cause: ElectionCause | None = None
    """None: nobody was elected (yet), or the run was saved by a version that did not determine causes."""
    evidence: str = ""
    """The evidence for the cause, as text."""
    transfer: bool = False
    """Whether it was as quick as a leadership transfer. People are told of one only with `has_logged_handover`."""
    client_stall_s: float | None = None
    stalled_users: int = 0
    """The number of load users whose requests stalled, for up to ``client_stall_s`` seconds."""
    events: tuple[ElectionEvent, ...] = ()
    """What the nodes were seen to do, in order. No verdict depends on it."""
    context: ElectionContext = NO_CONTEXT
    restart_away_s: float | None = None
    """How long the cluster was away, if somebody restarted it meanwhile. The two terms are then not comparable."""
    diagnosis: ElectionDiagnosis | None = None
    """What people are told of the cause. No verdict depends on it. None until the election has its record."""
    has_others_stall: bool = False
    """Whether the stall in ``client_stall_s`` only overlaps this election, and began before or after it."""
    was_deposed: bool = False
    """Whether the old leader is known to have stopped leading: it stepped down, was killed, or a node won. Without
    terms, only this tells its return from a stall."""
    is_loss_presumed: bool = False
    """Whether only failed polls have suggested that the old leader was lost."""
    recover90_at_least_s: float | None = None
    """A lower bound of `recover90_s`, if throughput was not seen to come back. None without an earlier rate."""
    stall_unfinished: bool = False
    """Whether ``client_stall_s`` is a lower bound, because the stall's end was not seen."""

    @property
    def is_restart(self) -> bool:
        return self.restart_away_s is not None

    @property
    def has_logged_handover(self) -> bool:
        return any(event.reason == StepDownReason.TRANSFER and event.node == self.old_leader for event in self.events)

    @property
    def may_be_transfer(self) -> bool:
        """Whether it was as quick as one, and its winner logged no election timeout."""
        timeout = (ElectionEventKind.TIMEOUT, self.new_leader)
        return self.transfer and all((event.kind, event.node) != timeout for event in self.events)

    @property
    def own_stall_s(self) -> float | None:
        """`client_stall_s` for display: None if that stall is not this election's."""
        return None if self.has_others_stall else self.client_stall_s

    @property
    def has_long_stall(self) -> bool:
        """Whether clients waited so much longer than the write downtime that it does not stand for what they felt."""
        return (self.own_stall_s or 0.0) > (self.without_writes_s or 0.0) + LONG_STALL_EXCESS_S

    @property
    def shown_diagnosis(self) -> ElectionDiagnosis | None:
        """None if the polls of a saved election are lost. Its `cause` and `evidence` then say more."""
        return None if self.diagnosis is None or self.diagnosis.symptom(SymptomKind.NOT_SAVED) else self.diagnosis

    @property
    def cause_label(self) -> str:
        """The cause for people, in a few words."""
        if self.is_restart:
            return "restart"
        if (diagnosis := self.shown_diagnosis) is not None:
            return diagnosis.label
        labels = {ElectionCause.NODE_GONE: "leader lost", ElectionCause.UNKNOWN: "cause unknown"}
        cause = self.cause or ElectionCause.UNKNOWN
        return labels.get(cause, cause.text)

    @property
    def earlier_downtime_s(self) -> float:
        """For how long writes had been down before `origin`; 0 if the downtime began with the election."""
        if self.without_writes_s is None or self.first_write_s is None:
            return 0.0
        earlier_s = self.without_writes_s - self.first_write_s
        return earlier_s if earlier_s > self.write_uncertainty_s + SAME_ONSET_S else 0.0

    @property
    def stalled(self) -> bool:
        """Whether the old leader was lost for a while but continues in its term."""
        if self.term_after is None:  # Vault and Consul's client agents report no term
            return self.new_leader is not None and self.new_leader == self.old_leader and not self.was_deposed
        return self.new_leader is not None and self.term_after == self.term_before

    @property
    def leader_stayed(self) -> bool:
        """Whether people can be told so. Terms may begin anew after a restart or a power cut, and a `stalled`
        election then has the same term by chance."""
        is_power_cut = self.fault is not None and self.fault.power_cut
        return self.stalled and self.new_leader == self.old_leader and not (self.is_restart or is_power_cut)


def as_shown_by_logs(election: Election) -> Election:
    """Return a stall without terms as an election, if a node has logged a step-down or a win that the polls missed."""
    if not election.stalled or election.term_after is not None:
        return election
    logged = {event.kind for event in election.events if event.source is EventSource.LOG}
    if logged.isdisjoint({ElectionEventKind.STEP_DOWN, ElectionEventKind.WIN}):
        return election
    election = replace(election, was_deposed=True, is_loss_presumed=False)
    if election.fault is not None:
        return replace(election, cause=ElectionCause.INJECTED)
    return replace(election, cause=ElectionCause.UNKNOWN, evidence="only the logs show the election")


def cause_counts(elections: Iterable[Election]) -> Mapping[ElectionCause, int] | None:
    """Count elections by cause, except stalls in which the leader stayed; None if any saved cause is missing."""
    causes = [election.cause for election in elections if not election.stalled]
    if None in causes:
        return None
    return {cause: causes.count(cause) for cause in ElectionCause}
