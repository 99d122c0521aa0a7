"""Checks that no lease ends within the TTL of an acknowledged renewal. The TTL counts from when the renewal was sent,
and a lease counts as gone only once a response says so. Delays can therefore hide a violation, but never invent one."""

from collections import Counter
from collections.abc import Sequence
from enum import StrEnum

import msgspec

from confman_tui.checks.run_history import RunHistory, after_fault_text, fault_bars
from confman_tui.clients.node_names import full_name
from confman_tui.core.percentiles import histogram_percentiles
from confman_tui.core.periods import Period, covered_s
from confman_tui.features.streams.checks.statements import LeasesHeld
from confman_tui.findings.finding import Bar, Evidence, Finding, FindingStatus
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.stream_records import BUCKETS_PER_MS, FINAL, LEASE_KINDS, is_client_count_marker
from confman_tui.systems.streams.interface import LeaseState

_CLOCK_DRIFT = 0.01
"""The fraction by which a server's clock may run faster than this machine's."""
_MAX_EXAMPLES = 4


class LeaseLoss(StrEnum):
    """How a lease was lost, worst first; the values are the JSON names. `REVOKED`: before its TTL ran out.
    `UNEXPLAINED`: also early, but perhaps because Consul removed the lease's node. `EXPIRED`: no renewal got through in
    time. `NODE_REMOVED`: Consul certainly removed the lease's node."""

    REVOKED = "revoked_early"
    UNEXPLAINED = "unexplained"
    EXPIRED = "expired"
    NODE_REMOVED = "node_removed"


_EARLY_LOSS_BY_STATE: dict[int, LeaseLoss] = {
    LeaseState.GONE: LeaseLoss.REVOKED,
    LeaseState.GONE_UNEXPLAINED: LeaseLoss.UNEXPLAINED,
}


class _Lease(msgspec.Struct):
    last_acknowledged: Operation
    """The last acknowledged grant or renewal."""
    denial: Operation | None = None
    """The first later renewal that reported the lease gone."""
    failed: int = 0
    """The number of failed renewals since the last acknowledged one."""

    @property
    def valid_until(self) -> float:
        return self.last_acknowledged.start + self.last_acknowledged.revision * (1 - _CLOCK_DRIFT)


class LeaseAudit:
    """Tracks the grants, renewals and losses of a run's leases, during the run or from its saved history. A holder is a
    client that keeps one lease alive; its lease's final state is requested after the run."""

    def __init__(self, own_gaps: Sequence[Period] = ()) -> None:
        """``own_gaps`` are the periods in which the holders' process was dead or stood still. A renewal that such a
        period has held up is not timed."""
        self._own_gaps = own_gaps
        self.renewal_count = 0
        self.expected_holder_count = self.granted_count = self.failed_renewals = self.ttl_s = 0
        self.longest_gap_s = 0.0
        """The longest time between two acknowledged renewals of one lease."""
        self.latencies = Counter[int]()
        """A histogram of acknowledged renewals' latencies, in units of 10 µs."""
        self.lost: dict[LeaseLoss, list[_Lease]] = {loss: [] for loss in LeaseLoss}
        self.holders_with_final_state: set[int] = set()
        self._active: dict[str, _Lease] = {}

    def alive_count(self, at: float) -> int:
        """Return how many leases are still within the TTL of their last acknowledged renewal at time ``at``."""
        return sum(lease.denial is None and lease.valid_until > at for lease in self._active.values())

    def add(self, operation: Operation) -> None:
        lease = self._active.get(operation.key)
        if is_client_count_marker(operation):
            self.expected_holder_count = operation.value
        elif operation.kind is Kind.LEASE_GRANT:
            self.granted_count += 1
            self.ttl_s = max(self.ttl_s, operation.revision)
            self._active[operation.key] = _Lease(operation)
        elif lease is not None and operation.kind is Kind.LEASE_RENEW:
            self._add_renewal(lease, operation)
        elif lease is not None and operation.ok:
            self._add_state_check(lease, operation)

    def _add_renewal(self, lease: _Lease, renewal: Operation) -> None:
        if not renewal.ok:
            self.failed_renewals += 1
            lease.failed += 1
        elif not renewal.revision:
            lease.denial = lease.denial or renewal
        else:
            self.renewal_count += 1
            if not covered_s(self._own_gaps, lease.last_acknowledged.end, renewal.end):
                self.latencies[round((renewal.end - renewal.start) * (1000 * BUCKETS_PER_MS))] += 1
                self.longest_gap_s = max(self.longest_gap_s, renewal.end - lease.last_acknowledged.end)
            self._active[renewal.key] = _Lease(renewal)
            if renewal.value == FINAL:
                self.holders_with_final_state.add(renewal.client)

    def _add_state_check(self, lease: _Lease, check: Operation) -> None:
        """Decide what became of a lease, from a response on its state. A renewal that reports the lease gone is no loss
        until such a check confirms it, but the loss is dated to that renewal's response.

        Example: a renewal for 5 s is sent at 2 s. If the lease is reported gone at 6.5 s, it was revoked early. If that
        response arrives at 7.5 s, the lease may simply have expired.
        """
        if check.revision == LeaseState.ALIVE:
            lease.denial = None
            return
        lease.denial = lease.denial or check
        early = lease.denial.end < lease.valid_until
        if check.revision == LeaseState.NODE_REMOVED:
            loss = LeaseLoss.NODE_REMOVED
        else:
            loss = _EARLY_LOSS_BY_STATE.get(check.revision, LeaseLoss.UNEXPLAINED) if early else LeaseLoss.EXPIRED
        self.lost[loss].append(self._active.pop(check.key))
        if check.value == FINAL:
            self.holders_with_final_state.add(check.client)


def check_leases(history: RunHistory) -> Finding | None:
    audit = LeaseAudit(history.stream_gaps)
    for operation in history.log.of_kinds(*LEASE_KINDS):
        audit.add(operation)
    if not audit.expected_holder_count:
        return None
    noun = "sessions" if history.system == "consul" else "leases"
    lost = {loss: len(leases) for loss, leases in audit.lost.items()}
    unsettled = max(0, audit.expected_holder_count - len(audit.holders_with_final_state))
    if lost[LeaseLoss.REVOKED]:
        status = FindingStatus.FAILED
    elif unsettled or lost[LeaseLoss.UNEXPLAINED]:
        status = FindingStatus.INCONCLUSIVE
    elif any(lost.values()):
        status = FindingStatus.WARNING
    else:
        status = FindingStatus.PASSED
    p50_ms = None
    p99_ms = None
    if audit.latencies:
        p50_ms, p99_ms = (rank / BUCKETS_PER_MS for rank in histogram_percentiles(audit.latencies, (50, 99)))
    statement = LeasesHeld(
        subject=noun,
        leases=audit.expected_holder_count,
        granted=audit.granted_count,
        ttl_s=audit.ttl_s,
        renewals=audit.renewal_count,
        renewals_failed=audit.failed_renewals,
        renewal_p50_ms=p50_ms,
        renewal_p99_ms=p99_ms,
        longest_renewal_gap_s=round(audit.longest_gap_s, 3),
        revoked_early=lost[LeaseLoss.REVOKED],
        unexplained=lost[LeaseLoss.UNEXPLAINED],
        expired=lost[LeaseLoss.EXPIRED],
        node_removed=lost[LeaseLoss.NODE_REMOVED],
        unchecked=unsettled,
        not_renewed_in_time=sum(not lease.failed for lease in audit.lost[LeaseLoss.EXPIRED]),
    )
    metrics = statement.saved_values()
    del metrics["not_renewed_in_time"]
    return Finding.of_check("leases", status, statement, metrics=metrics, evidence=_evidence(audit, history))


def _evidence(audit: LeaseAudit, history: RunHistory) -> Evidence:
    """Show the first few leases of the worst kind of loss."""
    loss = next((loss for loss in LeaseLoss if audit.lost[loss]), None)
    if loss is None:
        return Evidence()
    notes = []
    bars = []
    for lease in audit.lost[loss][:_MAX_EXAMPLES]:
        promise = lease.last_acknowledged
        denial = lease.denial or lease.last_acknowledged
        verb = "granted" if promise.kind is Kind.LEASE_GRANT else "renewed"
        failed = f" Failed renewals in between: {lease.failed}." if lease.failed else ""
        notes.append(
            f"{promise.key}: {verb} for {promise.revision} s through {full_name(promise.node)} at "
            f"{promise.start - history.started:.2f} s; {full_name(denial.node)} reported it gone "
            f"{denial.end - promise.start:.2f} s later{after_fault_text(history.faults, denial.end)}.{failed}"
        )
        bars += [
            Bar(promise.key, promise.start, promise.start + promise.revision, f"{verb} for {promise.revision} s"),
            Bar(promise.key, denial.end, denial.end, "gone", loss is LeaseLoss.REVOKED),
        ]
    if (more := len(audit.lost[loss]) - _MAX_EXAMPLES) > 0:
        notes.append(f"{more:,} more such leases are in the run's history.")
    faults = fault_bars(history.faults, bars[0].start - 3 * audit.ttl_s, bars[-1].end)
    return Evidence(tuple(notes), (*faults, *bars))
