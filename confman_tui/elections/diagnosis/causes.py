"""The result of diagnosing an election, or a write downtime during which the leader stayed.

A diagnosis has *symptoms*, which were observed, and *causes*. It names a single cause only if there is direct evidence
for it. Otherwise it lists the usual causes of such symptoms, and ends that list with `DiagnosedCause.OTHER`.
"""

from dataclasses import dataclass, replace
from enum import StrEnum

from confman_tui.elections.events import UnusualLine


class DiagnosedCause(StrEnum):
    """The manual's page on elections says which evidence a cause needs in order to be named as the only one."""

    FAULT = "fault"
    LEADER_ENDED = "leader_ended"
    LEADER_LEFT = "leader_left"
    LEADER_SILENT = "leader_silent"
    LEADER_CUT_OFF = "leader_cut_off"
    SLOW_DISK = "slow_disk"
    DISK_ERROR = "disk_error"
    DEFRAGMENTATION = "defragmentation"
    LINKS = "links"
    RETURNING_MEMBER = "returning_member"
    TRANSFER = "transfer"
    NO_QUORUM = "no_quorum"
    RESTART = "restart"
    OVERLOAD = "overload"
    OTHER = "other"
    """Ends every list of usual causes."""
    UNKNOWN = "unknown"

    @property
    def label(self) -> str:
        return _LABELS[self]


class SymptomKind(StrEnum):
    """What was observed. `elections.text.of_symptoms` words each kind, which shows what its ``value`` is."""

    FAULT = "fault"
    ALL_DOWN = "all_down"
    REFUSED = "refused"
    """The leader refused connections."""
    LOGGED_SHUTDOWN = "logged_shutdown"
    SEALED = "sealed"
    """The leader reported that it was sealed, the state in which a Vault node runs but can't read its data."""
    REMOVED = "removed"
    SILENT = "silent"
    """The leader did not respond to polls."""
    USED_NO_CPU = "used_no_cpu"
    RAN_WHILE_SILENT = "ran_while_silent"
    """The leader's process wrote to its log or used CPU while it was silent, or while it refused connections."""
    SERVED_METRICS = "served_metrics"
    FAILED_WRITE = "failed_write"
    DISK_FULL = "disk_full"
    DEFRAGMENTED = "defragmented"
    LOGGED_TIMEOUT = "logged_timeout"
    """A follower logged an election timeout."""
    STEPPED_DOWN = "stepped_down"
    KEPT_LEADING = "kept_leading"
    """The leader stayed, but acknowledged no write. The value is the length of that downtime."""
    LOGGED_HANDOVER = "logged_handover"
    UNAWARE = "unaware"
    """The old leader ran on without hearing of its successor."""
    LEADERLESS = "leaderless"
    FAILED_ATTEMPTS = "failed_attempts"
    NO_REPLY = "no_reply"
    AWAY = "away"
    """A member other than the leader was down, silent, or did not follow a leader."""
    HIGHER_TERM = "higher_term"
    SLOW_FSYNC = "slow_fsync"
    SLOW_APPLY = "slow_apply"
    USUAL_DISK = "usual_disk"
    SLOW_APPLIES_EVERYWHERE = "slow_applies_everywhere"
    BUSY_CPU = "busy_cpu"
    LONG_SNAPSHOT = "long_snapshot"
    NOT_OBSERVED = "not_observed"
    NOT_POLLED = "not_polled"
    NOT_SAVED = "not_saved"
    NONE_RESPONDED = "none_responded"
    NOT_OF_RAFT = "not_of_raft"
    """The downtime's writes did not wait for the leader: they were refused, for example, or never reached it."""
    # No rule finds these, but a saved diagnosis may have them.
    HANDOVER = "handover"
    SLOW_HEARTBEAT = "slow_heartbeat"
    SLOW_POLL = "slow_poll"


@dataclass(frozen=True, slots=True)
class Symptom:
    """One observation that a diagnosis rests on."""

    kind: SymptomKind
    node: str | None = None
    value: float | None = None
    """Seconds, cores, a term or a count; None if the kind has none, or what it measures has not ended."""
    usual: float | None = None
    """What ``value`` is at other times, for comparison."""


@dataclass(frozen=True, slots=True)
class ElectionDiagnosis:
    """One cause that has direct evidence, or else the usual causes of what was seen."""

    causes: tuple[DiagnosedCause, ...]
    node: str | None = None
    """The node that the one cause is about."""
    evidence: tuple[Symptom, ...] = ()
    """The first symptom says what happened to the leader."""
    leader: str | None = None
    """The node that led before."""
    unusual_lines: tuple[UnusualLine, ...] = ()

    @property
    def only_cause(self) -> DiagnosedCause | None:
        return self.causes[0] if len(self.causes) == 1 else None

    @property
    def is_unknown(self) -> bool:
        return self.causes in ((), (DiagnosedCause.UNKNOWN,))

    @property
    def tells_something(self) -> bool:
        return not self.is_unknown or bool(self.unusual_lines)

    @property
    def may_be_only_slow(self) -> bool:
        """Whether the cluster may merely have had too much to do, so that a longer request timeout can help."""
        return self.is_unknown or DiagnosedCause.OVERLOAD in self.causes

    @property
    def rules_out_transfer(self) -> bool:
        """Whether the election is known not to be a leadership transfer. That takes another proven cause, or a symptom
        that a transfer does not have: an election timeout, or an old leader that did not hear of its successor."""
        if self.is_unknown or {DiagnosedCause.TRANSFER, DiagnosedCause.LEADER_LEFT}.intersection(self.causes):
            return False
        return self.only_cause is not None or self.symptom(SymptomKind.LOGGED_TIMEOUT, SymptomKind.UNAWARE) is not None

    @property
    def certain_cause(self) -> DiagnosedCause:
        """The one cause or, without one, what the polls showed of the leader; else `DiagnosedCause.OTHER`."""
        if self.only_cause is not None:
            return self.only_cause
        seen = self.evidence[0].kind if self.evidence else None
        # A leader that served its metrics was not wholly unresponsive. And one whose process ran while it refused
        # connections had not ended: a firewall may have rejected them.
        if seen is SymptomKind.SILENT and self.symptom(SymptomKind.SERVED_METRICS) is None:
            return DiagnosedCause.LEADER_SILENT
        if seen is SymptomKind.REFUSED and self.symptom(SymptomKind.RAN_WHILE_SILENT) is None:
            return DiagnosedCause.LEADER_ENDED
        return DiagnosedCause.OTHER

    @property
    def label(self) -> str:
        """A few words for a table or a count, such as ``slow disk``."""
        return self.certain_cause.label

    def with_downtime(self, seconds: float) -> ElectionDiagnosis:
        """Return a copy whose `SymptomKind.KEPT_LEADING` symptom lasts ``seconds``, so that the diagnosis of a write
        downtime states the same length as the downtime beside which it is shown."""
        kept_leading = self.symptom(SymptomKind.KEPT_LEADING)
        evidence = (replace(seen, value=round(seconds, 3)) if seen is kept_leading else seen for seen in self.evidence)
        return replace(self, evidence=tuple(evidence))

    def symptom(self, *kinds: SymptomKind) -> Symptom | None:
        return next((symptom for symptom in self.evidence if symptom.kind in kinds), None)


def of_fault(node: str, leader: str | None = None) -> ElectionDiagnosis:
    return ElectionDiagnosis((DiagnosedCause.FAULT,), node or None, (Symptom(SymptomKind.FAULT, node or None),), leader)


def of_unknown_cause(symptom: Symptom) -> ElectionDiagnosis:
    return ElectionDiagnosis((DiagnosedCause.UNKNOWN,), None, (symptom,))


_LABELS = {
    DiagnosedCause.FAULT: "injected",
    DiagnosedCause.LEADER_ENDED: "node gone",
    DiagnosedCause.LEADER_LEFT: "node left",
    DiagnosedCause.LEADER_SILENT: "node unresponsive",
    DiagnosedCause.LEADER_CUT_OFF: "cut off",
    DiagnosedCause.SLOW_DISK: "slow disk",
    DiagnosedCause.LINKS: "bad links",
    DiagnosedCause.RETURNING_MEMBER: "returning member",
    DiagnosedCause.TRANSFER: "transfer",
    DiagnosedCause.NO_QUORUM: "no quorum",
    DiagnosedCause.RESTART: "restart",
    DiagnosedCause.OVERLOAD: "overload",
    DiagnosedCause.DISK_ERROR: "disk error",
    DiagnosedCause.DEFRAGMENTATION: "defragmentation",
    DiagnosedCause.OTHER: "cause unclear",
    DiagnosedCause.UNKNOWN: "cause unknown",
}
