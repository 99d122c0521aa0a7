"""A node's counters and histograms at one moment, and the difference between two moments. No I/O."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from math import inf
from typing import Any

from confman_tui.clients.metrics.activity import NO_DURATIONS, Durations, NodeActivity
from confman_tui.clients.metrics.node_metrics import SCRAPED_METRICS, MetricSource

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
    """A node's scraped metrics by name, as far as its system has them. All but gauges are cumulative."""

    counts: Mapping[str, int] = field(default_factory=dict)
    """The counters and gauges."""
    timings: Mapping[str, Histogram] = field(default_factory=dict)
    process_start: float | None = field(default=None, compare=False)
    """When the node's process was started, in seconds since the epoch; None if not reported."""
    series: Mapping[tuple[str, str], Histogram] = field(default_factory=dict, compare=False)
    """Each Prometheus series' count and sum, keyed by (metric name, series name with labels)."""

    def since(self, before: NodeTotals, began: float, ended: float) -> NodeActivity:
        """Return the node's activity between the scrape ``before`` (sent at ``began``) and this scrape (received at
        ``ended``). After a restart, counts start from zero. A counter that fell means a restart only if the process
        start time is unknown; otherwise only that series started again, because Consul drops idle series."""
        if self.process_start is None or before.process_start is None:
            restarted = self._any_counter_fell(before)
        else:
            restarted = abs(self.process_start - before.process_start) > _START_JITTER_S
        before = NodeTotals() if restarted else self._without_dropped_series(before)
        values: dict[str, Any] = {name: now.since(before.timing(name)) for name, now in self.timings.items()}
        for name, count in self.counts.items():
            values[name] = count if _is_gauge(name) else count - before.counts.get(name, 0)
        return NodeActivity(began, ended, restarts=int(restarted), **values)

    def timing(self, name: str) -> Histogram:
        return self.timings.get(name, Histogram())

    def _without_dropped_series(self, before: NodeTotals) -> NodeTotals:
        counts = Counter(before.counts)
        timings = dict(before.timings)
        for (name, labelled), then in before.series.items():
            if self.series.get((name, labelled), Histogram()).count >= then.count:
                continue
            if total := timings.get(name):
                timings[name] = replace(total, count=total.count - then.count, total_ms=total.total_ms - then.total_ms)
            else:
                counts[name] -= then.count
        return NodeTotals(counts, timings)

    def _any_counter_fell(self, before: NodeTotals) -> bool:
        if any(self.timing(name).count < then.count for name, then in before.timings.items()):
            return True
        return any(self.counts.get(name, 0) < then for name, then in before.counts.items() if not _is_gauge(name))


def _is_gauge(name: str) -> bool:
    return SCRAPED_METRICS[name].source is MetricSource.GAUGE
