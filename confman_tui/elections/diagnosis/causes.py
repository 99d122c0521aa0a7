"""The result of a diagnosis."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum


class DiagnosedCause(StrEnum):
    """The manual's page on elections says what each means. Where that is not the whole rule, it is given here."""

    FAULT = "fault"
    LEADER_ENDED = "leader_ended"
    LEADER_LEFT = "leader_left"
    """It handed over or stepped down, and then stopped, left or was sealed; or it logged its shutdown."""
    LEADER_SILENT = "leader_silent"
    LEADER_CUT_OFF = "leader_cut_off"
    """It did not hear of its successor for 1 s, although it stepped down or its disk was fast."""
    SLOW_DISK = "slow_disk"
    """An fsync of about 1 s or more was under way; on Confman, a long apply on one node."""
    LINKS = "links"
    """The followers had no leader for two of the system's default timeouts, or failed three times each. On Confman:
    for one timeout in an unchanged term, or they logged timeouts to each other."""
    RETURNING_MEMBER = "returning_member"
    """A member, voter or not, had been down or without a leader, and brought a higher term. Not if it had followed
    since, or passed a pre-vote."""
    TRANSFER = "transfer"
    """A successor led at once, and no follower had given up; or the leader logged its handover."""
    NO_QUORUM = "no_quorum"
    RESTART = "restart"
    OVERLOAD = "overload"
    """Before the loss, the leader used half a core and three times its usual CPU, a snapshot took 1 s, or applies took
    1.5 s on most nodes."""
    UNKNOWN = "unknown"


class SymptomKind(StrEnum):
    """What was observed. `text.of_symptoms` has the sentence of each, which shows what its ``value`` is."""

    FAULT = "fault"
    ALL_DOWN = "all_down"
    REFUSED = "refused"
    LOGGED_SHUTDOWN = "logged_shutdown"
    SEALED = "sealed"
    REMOVED = "removed"
    SILENT = "silent"
    USED_NO_CPU = "used_no_cpu"
    RAN_WHILE_SILENT = "ran_while_silent"
    STEPPED_DOWN = "stepped_down"
    KEPT_LEADING = "kept_leading"
    HANDOVER = "handover"
    LOGGED_HANDOVER = "logged_handover"
    UNAWARE = "unaware"
    LEADERLESS = "leaderless"
    FAILED_ATTEMPTS = "failed_attempts"
    NO_REPLY = "no_reply"
    AWAY = "away"
    HIGHER_TERM = "higher_term"
    SLOW_FSYNC = "slow_fsync"
    SLOW_APPLY = "slow_apply"
    USUAL_DISK = "usual_disk"
    SLOW_APPLIES_EVERYWHERE = "slow_applies_everywhere"
    BUSY_CPU = "busy_cpu"
    SLOW_HEARTBEAT = "slow_heartbeat"
    SLOW_POLL = "slow_poll"
    LONG_SNAPSHOT = "long_snapshot"
    NOT_OBSERVED = "not_observed"
    NOT_POLLED = "not_polled"
    NOT_SAVED = "not_saved"
    NONE_RESPONDED = "none_responded"
    NOT_OF_RAFT = "not_of_raft"


@dataclass(frozen=True, slots=True)
class Symptom:
    """One observation that a diagnosis rests on."""

    kind: SymptomKind
    node: str | None = None
    value: float | None = None
    """Seconds, cores, a term or a count; None if the kind has none, or what it measures has not ended."""
    usual: float | None = None


@dataclass(frozen=True, slots=True)
class ElectionDiagnosis:
    """Every cause that the evidence allows, the likeliest first. One stands alone only on positive evidence."""

    causes: tuple[DiagnosedCause, ...]
    node: str | None = None
    """The node that all these causes are about; None if they are about several, or different ones."""
    evidence: tuple[Symptom, ...] = ()
    leader: str | None = None
    """The node that led before."""

    @property
    def only_cause(self) -> DiagnosedCause | None:
        return self.causes[0] if len(self.causes) == 1 else None

    @property
    def is_unknown(self) -> bool:
        return self.causes in ((), (DiagnosedCause.UNKNOWN,))

    @property
    def may_be_only_slow(self) -> bool:
        """Whether the cluster may merely have had too much to do, so that a longer request timeout can help."""
        return self.is_unknown or DiagnosedCause.OVERLOAD in self.causes

    @property
    def label(self) -> str:
        """A few words for a table or a count, such as ``cut off or slow disk``."""
        return "cause unclear" if len(self.causes) > 2 else " or ".join(_LABELS[cause] for cause in self.causes)

    def symptom(self, *kinds: SymptomKind) -> Symptom | None:
        return next((symptom for symptom in self.evidence if symptom.kind in kinds), None)


def of_fault(node: str, leader: str | None = None) -> ElectionDiagnosis:
    return ElectionDiagnosis((DiagnosedCause.FAULT,), node or None, (Symptom(SymptomKind.FAULT, node or None),), leader)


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
    DiagnosedCause.UNKNOWN: "cause unknown",
}
