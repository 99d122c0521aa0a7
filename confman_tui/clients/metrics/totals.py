"""A node's counters and histograms at one moment, and the difference between two moments. No I/O."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, fields, replace
from math import inf

from confman_tui.clients.metrics.activity import NO_DURATIONS, Durations, NodeActivity

_START_JITTER_S = 1.5
"""Process start times that differ by less than this mean the same process. They are computed from the machine's boot
time, which moves in whole seconds."""


@dataclass(frozen=True, slots=True)
class Histogram:
    """A Prometheus histogram or summary of durations in ms, cumulative since the node started."""

    count: int = 0
    total_ms: float = 0.0
    buckets: Mapping[float, int] = field(default_factory=dict)
    """Maps each bucket's upper bound in ms to the number of durations up to that bound."""
    p99_ms: float | None = None
    """The p99 of the last seconds, if the node publishes a summary instead of buckets."""

    def since(self, before: Histogram) -> Durations:
        """Return the durations added since ``before``, which must be from the same node process."""
        count = self.count - before.count
        if count <= 0:
            return NO_DURATIONS
        total = max(0.0, self.total_ms - before.total_ms)
        over, at_most = 0.0, inf
        for bound, cumulative in sorted(self.buckets.items()):
            if cumulative - before.buckets.get(bound, 0) >= count:
                at_most = bound
                break
            over = bound
        # none is longer than all together, and the slowest is no shorter than the mean
        p99 = self.p99_ms and min(self.p99_ms, total)
        return Durations(count, total, max(over, min(total / count, at_most)), max(over, min(at_most, total)), p99)


@dataclass(frozen=True, slots=True)
class NodeTotals:
    """A node's metrics, cumulative since its start. The ``to_*`` fields count changes of its Raft role. The histograms
    time heartbeat rounds, AppendEntries calls, applying entries and WAL fsyncs."""

    to_candidate: int = 0
    to_leader: int = 0
    to_follower: int = 0
    pre_votes: int = 0
    heartbeats: Histogram = Histogram()
    appends: Histogram = Histogram()
    applies: Histogram = Histogram()
    flushes: Histogram = Histogram()
    deleted_bytes: int = 0
    """Bytes removed by log compaction."""
    slow_applies: int = 0
    """The number of entries that the node itself reported as slow to apply."""
    pending: int = 0
    """The number of writes that are pending now. Unlike the other fields, it is not cumulative."""
    process_start: float | None = field(default=None, compare=False)
    """When the node's process was started, in seconds since the epoch; None if not reported."""
    series: Mapping[tuple[str, str], Histogram] = field(default_factory=dict, compare=False)
    """Each Prometheus series' count and sum, keyed by (field name, series name with labels)."""

    def since(self, before: NodeTotals, began: float, ended: float) -> NodeActivity:
        """Return the node's activity between the scrape ``before`` (sent at ``began``) and this scrape (received at
        ``ended``). After a restart, counts start from zero. A counter that fell means a restart only if the process
        start time is unknown; otherwise only that series started again, because Consul drops idle series."""
        if self.process_start is None or before.process_start is None:
            restarted = self._any_counter_fell(before)
        else:
            restarted = abs(self.process_start - before.process_start) > _START_JITTER_S
        before = NodeTotals() if restarted else self._without_dropped_series(before)
        return NodeActivity(
            began,
            ended,
            to_candidate=self.to_candidate - before.to_candidate,
            to_leader=self.to_leader - before.to_leader,
            to_follower=self.to_follower - before.to_follower,
            pre_votes=self.pre_votes - before.pre_votes,
            heartbeats=self.heartbeats.since(before.heartbeats),
            appends=self.appends.since(before.appends),
            applies=self.applies.since(before.applies),
            flushes=self.flushes.since(before.flushes),
            deleted_bytes=self.deleted_bytes - before.deleted_bytes,
            slow_applies=self.slow_applies - before.slow_applies,
            pending=self.pending,
            restarts=int(restarted),
        )

    def _without_dropped_series(self, before: NodeTotals) -> NodeTotals:
        for (name, labelled), then in before.series.items():
            if self.series.get((name, labelled), Histogram()).count < then.count:
                total = getattr(before, name)
                if isinstance(total, Histogram):
                    total = replace(total, count=total.count - then.count, total_ms=total.total_ms - then.total_ms)
                else:
                    total -= then.count
                before = replace(before, **{name: total})
        return before

    def _any_counter_fell(self, before: NodeTotals) -> bool:
        counted = [item.name for item in fields(self) if item.name not in ("pending", "process_start", "series")]
        pairs = ((getattr(self, name), getattr(before, name)) for name in counted)
        return any(now.count < then.count if isinstance(now, Histogram) else now < then for now, then in pairs)
