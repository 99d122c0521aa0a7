"""What the checks of watches and leases state."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.findings.advice import Advice, AdviceContext, look_at
from confman_tui.findings.statement import Statement


class EventsDelivered(Statement, frozen=True):
    kind = "watches"
    usual_advice = Advice(
        "watches", look_at("from which revision a watch resumes, and whether only committed entries make events")
    )
    if_unchecked = Advice(
        "watches", "let the check finish, with every node up", is_general=False, follows_from_fault=True
    )
    if_compacted = Advice("events compacted", "compact less often, so that a watcher can resume after an outage")
    if_silent = Advice("silent watch", "make your clients leave a member that sends no events")

    watchers: int
    p99_ms: float | None
    longest_silence_s: float
    writes: int
    events: int
    missing: int
    duplicated: int
    out_of_order: int
    wrong: int
    resumed: int
    compacted: int
    moved_at_end: int
    """The watchers that got their last events only after leaving a silent member."""
    unchecked: int
    every_event: bool
    """Whether the system promises every event, and not only the newest value."""

    @property
    def is_violated(self) -> bool:
        return any((self.missing, self.duplicated, self.out_of_order, self.wrong))

    @property
    def word(self) -> Reason:
        if self.is_violated:
            return Reason("watch violation")
        if self.unchecked:
            return Reason("watches not checked")
        if self.compacted:
            return Reason("events compacted")
        return Reason("silent watch") if self.moved_at_end else Reason.NONE

    def sentence(self, names: NodeNames) -> str:
        violations = {
            "missing": self.missing,
            "duplicated": self.duplicated,
            "out of order": self.out_of_order,
            "with a wrong value": self.wrong,
        }
        events = f"{self.events:,} events"
        if self.is_violated:
            text = f"{events}: {', '.join(_counts_above_zero(violations))}"
        elif self.unchecked:
            text = f"{self.unchecked:,} of {self.watchers:,} watchers did not catch up after the run"
        elif self.compacted:
            text = f"{events}; {self.compacted:,} more were compacted before delivery"
        elif self.moved_at_end:
            text = f"{events}; the last ones came only after leaving a silent member"
        elif self.every_event:
            text = f"{events}, none missing, duplicated or out of order"
        else:
            text = f"{events}, all as written, newest delivered"
        if self.p99_ms is None:
            return text
        return f"{text}; write-to-event p99 {self.p99_ms:,.1f} ms; longest silence {self.longest_silence_s:.2f} s"

    def advice_on(self, context: AdviceContext) -> Advice:
        if self.is_violated:
            return self.usual_advice
        if self.unchecked:
            return self.if_unchecked
        if self.compacted:
            return self.if_compacted
        return self.if_silent if self.moved_at_end else self.usual_advice


def _counts_above_zero(counts: dict[str, int]) -> list[str]:
    return [f"{count:,} {what}" for what, count in counts.items() if count]


class LeasesHeld(Statement, frozen=True):
    """The result of the lease check, with a count for each `LeaseLoss`. The ``subject`` is "leases" or "sessions"."""

    kind = "leases"
    usual_advice = Advice("leases", look_at("whether a deposed leader can still renew or revoke a lease"))
    if_unchecked = Advice("leases", "let the check finish, with a leader", is_general=False, follows_from_fault=True)
    if_unexplained = usual_advice.for_cause("give the token node:read")
    if_not_renewed = usual_advice.for_cause("hold fewer leases, or use an idle machine")
    if_expired = usual_advice.for_cause("choose a TTL that outlasts the outage")
    if_node_removed = usual_advice.for_cause("expect sessions to end with their node")

    leases: int
    granted: int
    ttl_s: int
    renewals: int
    renewals_failed: int
    renewal_p50_ms: float | None
    renewal_p99_ms: float | None
    longest_renewal_gap_s: float
    revoked_early: int
    unexplained: int
    expired: int
    node_removed: int
    unchecked: int
    not_renewed_in_time: int
    """The expired leases for which this program sent no renewal in time."""

    @property
    def word(self) -> Reason:
        if self.revoked_early:
            return Reason(f"{self.subject} revoked early")
        if self.unchecked or self.unexplained:
            return Reason(f"{self.subject} not checked")
        if self.expired:
            return Reason(f"{self.subject} expired")
        return Reason(f"{self.subject} ended with their node") if self.node_removed else Reason.NONE

    def sentence(self, names: NodeNames) -> str:
        losses = {
            "revoked despite an acknowledged renewal": self.revoked_early,
            "ended early, perhaps with their node (the token needs node:read to tell)": self.unexplained,
            "expired because renewals couldn't get through": self.expired,
            "ended because Consul removed their node": self.node_removed,
            "could not be checked after the run": self.unchecked,
        }
        parts = _counts_above_zero(losses)
        if self.not_renewed_in_time:
            parts.append(f"for {self.not_renewed_in_time:,} of them this program sent no renewal in time")
        parts = parts or ["all kept alive", f"longest renewal gap {self.longest_renewal_gap_s:.2f} s"]
        return f"{'; '.join(parts)} ({self.subject} held: {self.leases:,}, TTL {self.ttl_s} s)"

    def advice_on(self, context: AdviceContext) -> Advice:
        if self.revoked_early:
            return self.usual_advice
        if self.unchecked:
            return self.if_unchecked
        if self.unexplained:
            return self.if_unexplained
        if self.not_renewed_in_time:
            return self.if_not_renewed
        return self.if_expired if self.expired else self.if_node_removed
