"""The metrics of the load's requests, added up from the second's samples of which results are made too.

There is no label for a locustfile's request names: they are the file's own text, and may be new in each request.
"""

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping
from itertools import accumulate

from prometheus_client.core import CounterMetricFamily, HistogramMetricFamily, Metric

from confman_tui.clients.failure_causes import Cause
from confman_tui.features.prometheus.names import PREFIX
from confman_tui.measurement.sample import SecondSample
from confman_tui.settings.workload import OperationKind

_US_PER_S = 1_000_000
_BOUNDS_US = (*(step * 10**power for power in range(1, 6) for step in (10, 15, 25, 40, 65)), 10_000_000)
"""The buckets' inclusive upper bounds, from 100 µs to 10 s. Five in each power of ten keep a quantile, which Prometheus
interpolates, within a factor of 1.7."""
_BOUND_LABELS = (*(str(bound / _US_PER_S) for bound in _BOUNDS_US), "+Inf")


class _LatencyBuckets:
    def __init__(self) -> None:
        self.counts = [0] * len(_BOUND_LABELS)
        self.sum_us = 0

    def add(self, counts_by_us: Mapping[int, int]) -> None:
        for latency_us, count in counts_by_us.items():
            self.counts[bisect_left(_BOUNDS_US, latency_us)] += count
            self.sum_us += latency_us * count


class RequestCounters:
    """Counts each request in the second in which it ended, or in which a late worker reported it."""

    def __init__(self) -> None:
        self._ok = Counter[OperationKind]()
        self._failed = Counter[OperationKind]()
        self._failed_by_cause = Counter[Cause]()
        self._latencies = defaultdict[OperationKind, _LatencyBuckets](_LatencyBuckets)

    def add(self, sample: SecondSample) -> None:
        self._failed_by_cause.update(sample.failed)
        for kind, sent in sample.operations.items():
            self._ok[kind] += sent.ok
            self._failed[kind] += sent.failed
            self._latencies[kind].add(sent.latencies)

    def metrics(self) -> Iterator[Metric]:
        """The counters begin at 0, since ``increase()`` misses what a series already has when it appears. To keep a
        scrape short, the histogram has only the operations that were sent."""
        about = "Requests of the load that have ended, with those of warm-ups"
        requests = CounterMetricFamily(f"{PREFIX}_load_requests", about, labels=["operation", "outcome"])
        for kind in OperationKind:
            requests.add_metric([kind.value, "ok"], self._ok[kind])
            requests.add_metric([kind.value, "failed"], self._failed[kind])
        yield requests

        failures = CounterMetricFamily(f"{PREFIX}_load_failures", "Failed requests of the load", labels=["cause"])
        for cause in Cause:
            failures.add_metric([cause.value], self._failed_by_cause[cause])
        yield failures

        about = "Latency of the load's successful requests; with a rate, from when each was due"
        latency = HistogramMetricFamily(f"{PREFIX}_load_latency_seconds", about, labels=["operation"])
        for kind, buckets in self._latencies.items():
            cumulative = list(zip(_BOUND_LABELS, accumulate(buckets.counts), strict=True))
            latency.add_metric([kind.value], cumulative, buckets.sum_us / _US_PER_S)
        yield latency
