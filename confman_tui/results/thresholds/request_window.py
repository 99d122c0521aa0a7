"""Accumulates request statistics for thresholds, over a whole run or over a sliding window."""

from __future__ import annotations

from bisect import bisect_left
from collections import deque
from collections.abc import Iterable, Mapping, Sequence
from itertools import accumulate
from operator import mul

from confman_tui.core.percentiles import nearest_rank
from confman_tui.load.metrics.histogram import LatencyCounts
from confman_tui.load.run_model import OperationSample, SecondSample
from confman_tui.results.thresholds.grammar import Threshold
from confman_tui.results.thresholds.metrics import NamedRequests, Selection, operation_kinds_of

WINDOW_TOLERANCE_S = 0.5
"""How far a window's length may deviate, since samples can end late. Windows ignore samples shorter than this."""
_BUCKET_BITS = 9
"""Latencies in µs are shifted right by this many bits to get their bucket, so a bucket is 512 µs wide."""


class RequestWindow:
    """Request statistics of the last ``window_s`` seconds, or of the whole run if None; shared between thresholds."""

    def __init__(self, selection: Selection, window_s: int | None, thresholds: Iterable[Threshold]) -> None:
        thresholds = tuple(thresholds)
        self.ok = self.failed = 0
        self.seconds = 0.0
        self.filled = window_s is None
        """Whether the samples span the whole window."""
        self._selection = selection
        self._window_s = window_s
        self._wanted_percentiles = sorted({one.as_percentile for one in thresholds if one.as_percentile is not None})
        self._needs_mean = any(one.aggregation == "avg" for one in thresholds)
        self._whole_run_latencies, self._window_latencies = LatencyCounts(), _WindowCounts()
        self._samples: deque[SecondSample] = deque()
        self._latency_sum_us = 0
        self._percentiles: dict[float, int] = {}

    def add(self, sample: SecondSample) -> bool:
        """Add the next sample; return False if it is too short to count in a window."""
        if self._window_s is None:
            self._accumulate(sample, 1)
            self.seconds += sample.end - sample.start
        elif sample.end - sample.start < WINDOW_TOLERANCE_S:
            return False
        else:
            self._accumulate(sample, 1)
            self._samples.append(sample)
            begins = sample.end - self._window_s
            while self._samples[0].start < begins - WINDOW_TOLERANCE_S and len(self._samples) > 1:
                self._accumulate(self._samples.popleft(), -1)
            self.seconds = sample.end - self._samples[0].start
            self.filled = self._samples[0].start <= begins + WINDOW_TOLERANCE_S
        counts = self._whole_run_latencies if self._window_s is None else self._window_latencies
        found = counts.nearest_ranks(self._wanted_percentiles) if self.ok and self._wanted_percentiles else []
        self._percentiles = dict(zip(self._wanted_percentiles, found, strict=False))
        return True

    def _accumulate(self, sample: SecondSample, sign: int) -> None:
        """Add a sample to the statistics if ``sign`` is 1, or remove it if ``sign`` is -1."""
        of = self._selection
        part = (
            OperationSample.merged(of.matching_rows(sample.named))
            if isinstance(of, NamedRequests)
            else sample.combined(operation_kinds_of(of))
        )
        latencies = part.latencies
        self.ok += sign * part.ok
        self.failed += sign * part.failed
        if self._needs_mean:
            self._latency_sum_us += sign * sum(map(mul, latencies.keys(), latencies.values()))
        if self._wanted_percentiles:
            if self._window_s is None:
                self._whole_run_latencies.add(latencies)
            else:
                self._window_latencies.add(latencies, sign)

    def mean(self) -> float:
        """Return the mean latency in µs."""
        return self._latency_sum_us / self.ok

    def percentile(self, percent: float) -> float | None:
        """Return a latency percentile in µs; None without successes, or if no threshold uses this percentile."""
        return self._percentiles.get(percent)


class _WindowCounts:
    """Latency counts that support removal and exact percentiles. Coarse buckets narrow each percentile's search."""

    def __init__(self) -> None:
        self._counts: dict[int, int] = {}
        self._buckets: dict[int, int] = {}

    def add(self, latencies: Mapping[int, int], sign: int = 1) -> None:
        """Add these request counts, keyed by latency in µs, if ``sign`` is 1; remove them if ``sign`` is -1."""
        # inlined, since this loop delays the load of this process
        counts, buckets = self._counts, self._buckets
        for took, count in latencies.items():
            bucket = took >> _BUCKET_BITS
            buckets[bucket] = buckets.get(bucket, 0) + sign * count
            if left := counts.get(took, 0) + sign * count:
                counts[took] = left
            else:
                del counts[took]

    def nearest_ranks(self, percents: Sequence[float]) -> list[int]:
        buckets = sorted(self._buckets)
        not_greater = list(accumulate(map(self._buckets.__getitem__, buckets)))
        found = []
        for percent in percents:
            rank = nearest_rank(percent, not_greater[-1])
            at = bisect_left(not_greater, rank)
            took = buckets[at] << _BUCKET_BITS
            rank -= not_greater[at - 1] if at else 0
            while (rank := rank - self._counts.get(took, 0)) > 0:
                took += 1
            found.append(took)
        return found
