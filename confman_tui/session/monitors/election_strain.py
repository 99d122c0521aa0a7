"""Explains spurious elections (where the old leader had not failed) by signs of overload (strain) in node metrics: slow
heartbeats, slow WAL fsyncs and snapshots. No I/O."""

from __future__ import annotations

from dataclasses import replace
from math import isinf

from confman_tui.clients.metrics.activity import Durations
from confman_tui.cluster.metrics.history import SLOW_MS, MetricsHistory
from confman_tui.elections.election import Election, ElectionCause
from confman_tui.elections.tracking.cause import LOOK_BACK_S

METRICS_TIMEOUT_S = 15.0
"""Metrics still missing this long after an election won't come: three scrapes at the normal interval."""


class ElectionOverloadExplainer:
    """Adds signs of overload from node metrics, which may arrive late, to the evidence of spurious elections."""

    def __init__(self, metrics: MetricsHistory) -> None:
        self._metrics = metrics
        self._awaiting_metrics_by_start_time: dict[float, Election] = {}

    def with_overload_evidence(self, election: Election) -> Election:
        """Return the election; if it is spurious, add any signs of overload in the old and new leader's metrics."""
        if election.cause is not ElectionCause.SPURIOUS or election.old_leader is None:
            return election
        self._awaiting_metrics_by_start_time.pop(election.origin, None)
        known_until = self._metrics.last_span_end(election.old_leader)
        if known_until is None or known_until < _term_advanced_at(election):
            self._awaiting_metrics_by_start_time[election.origin] = election
            return election
        # one that was elected again is the old leader, and named once
        names = {election.new_leader: "the new one", election.old_leader: "the old leader"}
        found = [
            text
            for node in dict.fromkeys((election.old_leader, election.new_leader))
            if node is not None and (text := self._overload_text(node, names[node], _term_advanced_at(election)))
        ]
        return replace(election, evidence="; ".join([election.evidence, *found]))

    def pop_newly_explained(self, now: float) -> tuple[Election, ...]:
        """Return the elections whose metrics have arrived since they were reported, with the evidence added."""
        ready = []
        for election in tuple(self._awaiting_metrics_by_start_time.values()):
            if now - _term_advanced_at(election) > METRICS_TIMEOUT_S:
                del self._awaiting_metrics_by_start_time[election.origin]
            elif (whole := self.with_overload_evidence(election)) != election:
                ready.append(whole)
        return tuple(ready)

    def _overload_text(self, node: str, node_label: str, term_advanced_at: float) -> str:
        span = self._metrics.activity(node, term_advanced_at - LOOK_BACK_S, term_advanced_at)
        if span is None:
            return ""
        parts = [
            *(_slow_duration_texts("a heartbeat round", span.heartbeats)),
            # an abandoned heartbeat round is in no histogram, but the late response that it waited for is
            *(_slow_duration_texts("a follower's heartbeat response", span.appends)),
            *(_slow_duration_texts("a WAL fsync", span.flushes)),
            *(["a snapshot was taken"] if span.deleted_bytes else []),
        ]
        return (
            f"on {node_label} {' and '.join(parts)}, in the {span.until - span.since:.0f} s around it" if parts else ""
        )


def _slow_duration_texts(operation: str, durations: Durations) -> list[str]:
    if durations.slowest_over_ms < SLOW_MS:
        return []
    if durations.p99_ms is not None:
        return [f"{operation} took {durations.p99_ms:,.0f} ms (p99)"]
    low, high = round(durations.slowest_over_ms), durations.slowest_at_most_ms
    if isinf(high):
        return [f"{operation} took more than {low:,} ms"]
    return [f"{operation} took {low:,} ms" if low == round(high) else f"{operation} took {low:,} to {high:,.0f} ms"]


def _term_advanced_at(election: Election) -> float:
    return election.origin + (election.term_s or 0.0)
