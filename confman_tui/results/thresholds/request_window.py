"""The statistics of a run's latest requests, or of all so far, on which thresholds are checked during the run.

`live` adds each second's sample to its windows. Once our load generator has stood still, `observed` keeps copies of
them, and tells the copies which samples the standstill has *disturbed*.
"""

from bisect import bisect_left
from collections import Counter, deque
from collections.abc import Iterable, Mapping, Sequence
from itertools import accumulate
from operator import mul
from typing import NamedTuple

from confman_tui.core.percentiles import nearest_rank
from confman_tui.measurement.histogram import LatencyCounts
from confman_tui.measurement.sample import MIN_RATE_SAMPLE_S, OperationSample, SecondSample
from confman_tui.results.standstills import StandstillEffect
from confman_tui.results.thresholds.grammar import Threshold
from confman_tui.results.thresholds.metrics import NamedRequests, Selection, operation_kinds_of

WINDOW_TOLERANCE_S = 0.5
"""How far a window's length may deviate, since samples can end late. A shorter sample does not move a window."""
_BUCKET_BITS = 9
"""Latencies in µs are shifted right by this many bits to get their bucket, so a bucket is 512 µs wide."""


class _Second(NamedTuple):
    """The selected requests of one sample."""

    start: float
    own: OperationSample
    """The requests that ended in the sample, without those that the warm-up sent."""
    served: int
    """All successes that ended while the load went on."""
    disturbed_s: float | None = None
    """The sample's length, if it is left out because of a standstill of the load."""
    cut_off: int = 0
    """In a disturbed sample that follows an undisturbed one: how many requests were in flight when it began."""


class RequestWindow:
    """Request statistics of the last ``window_s`` seconds, or of the whole run if None; shared between thresholds.

    A window has the requests that ended in it. Those that end after the load join the last window's latencies and
    failures, and leave its throughput as it is. Its latencies include those of the `unanswered` requests."""

    def __init__(self, selection: Selection, window_s: int | None, thresholds: Iterable[Threshold]) -> None:
        thresholds = tuple(thresholds)
        self.ok = 0
        self.failed = 0
        self.seconds = 0.0
        self.disturbed_samples = 0
        self.filled = window_s is None
        """Whether the samples span the whole window."""
        self.unanswered = Counter[int]()
        """The requests that timed out or got no response, by how many µs they waited."""
        self._selection = selection
        self._window_s = window_s
        self._wanted_percentiles = sorted(
            {threshold.as_percentile for threshold in thresholds if threshold.as_percentile is not None}
        )
        self._needs_mean = any(threshold.aggregation == "avg" for threshold in thresholds)
        self._whole_run_latencies = LatencyCounts()
        self._window_latencies = _SlidingLatencyCounts()
        self._seconds_in_window: deque[_Second] = deque()
        self._served = 0
        self._disturbed_s = 0.0
        self._cut_off = 0
        self._in_flight = 0
        self._latency_count = 0
        """May be less than `ok`: a locustfile may report requests without a latency."""
        self._latency_sum_us = 0
        self._percentiles: dict[float, int] = {}

    @property
    def rps(self) -> float | None:
        return self._served / self.seconds if self.seconds > 0 else None

    @property
    def observed_s(self) -> float:
        return self.seconds - self._disturbed_s

    def observed_rps_range(self) -> tuple[float, float] | None:
        """Return the lowest and the highest throughput that the undisturbed samples allow; None if they are too short.
        The highest also counts the requests that were in flight when a disturbance began, and one more."""
        if self.observed_s < MIN_RATE_SAMPLE_S:
            return None
        return self._served / self.observed_s, (self._served + self._cut_off + 1) / self.observed_s

    def add(self, sample: SecondSample, disturbance: StandstillEffect | None = None) -> None:
        """Add the next sample. With a ``disturbance``, its latencies and throughput are left out: only the number of
        its successes counts, and the failures that the standstill does not explain."""
        ended = self._selected(sample)
        own = ended if sample.without_warmup is None else self._selected(sample.without_warmup)
        if disturbance is None:
            second = _Second(sample.load_start, own, ended.ok - ended.ok_after_window)
            self._in_flight = sample.in_flight
        else:
            own = OperationSample(own.ok, max(0, own.failed - disturbance.failures), **OperationSample.no_percentiles())
            second = _Second(sample.load_start, own, 0, disturbed_s=sample.load_s, cut_off=self._in_flight)
            self._in_flight = 0
        self._accumulate(second, 1)
        self.seconds += sample.load_s
        if self._window_s is not None:
            self._seconds_in_window.append(second)
            if sample.load_s >= WINDOW_TOLERANCE_S:
                self._slide_to(sample.load_start + sample.load_s, self._window_s)
        self._percentiles = self._compute_percentiles()

    def add_unanswered(self, waits: Mapping[int, int]) -> None:
        """Add the requests that were still waiting when the run ended, by how many µs they had waited."""
        self.unanswered.update(waits)
        self._percentiles = self._compute_percentiles()

    def _selected(self, sample: SecondSample) -> OperationSample:
        if isinstance(self._selection, NamedRequests):
            return OperationSample.merged(self._selection.matching_rows(sample.named))
        return sample.combined(operation_kinds_of(self._selection))

    def _slide_to(self, end: float, window_s: int) -> None:
        seconds = self._seconds_in_window
        while seconds[0].start < end - window_s - WINDOW_TOLERANCE_S and len(seconds) > 1:
            self._accumulate(seconds.popleft(), -1)
        self.seconds = end - seconds[0].start
        self.filled = self.seconds >= window_s - WINDOW_TOLERANCE_S

    def _compute_percentiles(self) -> dict[float, int]:
        if not (self._wanted_percentiles and (self._latency_count or self.unanswered)):
            return {}
        found = self._percentiles_with(self.unanswered, self._wanted_percentiles)
        return dict(zip(self._wanted_percentiles, found, strict=True))

    def _percentiles_with(self, waits: Mapping[int, int], percents: Sequence[float]) -> list[int]:
        if self._window_s is None:
            counts = LatencyCounts.merged(self._whole_run_latencies) if waits else self._whole_run_latencies
            counts.add(waits)
            return counts.nearest_ranks(percents)
        self._window_latencies.add(waits)
        found = self._window_latencies.nearest_ranks(percents)
        self._window_latencies.add(waits, -1)
        return found

    def _accumulate(self, second: _Second, sign: int) -> None:
        """Add a second to the statistics if ``sign`` is 1, or remove it if ``sign`` is -1."""
        part = second.own
        latencies = part.latencies
        self._served += sign * second.served
        if second.disturbed_s is not None:
            self.disturbed_samples += sign
            self._disturbed_s += sign * second.disturbed_s
            self._cut_off += sign * second.cut_off
        self.unanswered += Counter({waited_us: sign * count for waited_us, count in part.timeouts.items()})
        self.ok += sign * part.ok
        self.failed += sign * part.failed
        if self._needs_mean or self._wanted_percentiles:
            self._latency_count += sign * sum(latencies.values())
        if self._needs_mean:
            self._latency_sum_us += sign * sum(map(mul, latencies.keys(), latencies.values(), strict=True))
        if self._wanted_percentiles:
            if self._window_s is None:
                self._whole_run_latencies.add(latencies)
            else:
                self._window_latencies.add(latencies, sign)

    def mean(self) -> float | None:
        """Return the mean latency in µs; None without latencies."""
        return self.latency_with(self.unanswered, None) if self._latency_count or self.unanswered else None

    def percentile(self, percent: float) -> float | None:
        """Return a latency percentile in µs; None without latencies, or if no threshold uses this percentile."""
        return self._percentiles.get(percent)

    def latency_with(self, waits: Mapping[int, int], percent: float | None) -> float:
        """Return a percentile in µs, or with None the mean, of the successes and of further requests, which ``waits``
        counts by their µs."""
        if percent is not None:
            return self._percentiles_with(waits, [percent])[0]
        waited_us = sum(map(mul, waits.keys(), waits.values(), strict=True))
        return (self._latency_sum_us + waited_us) / (self._latency_count + sum(waits.values()))


class _SlidingLatencyCounts:
    """Latency counts that support removal and exact percentiles. Coarse buckets narrow each percentile's search."""

    def __init__(self) -> None:
        self._counts: dict[int, int] = {}
        self._buckets: dict[int, int] = {}

    def add(self, latencies: Mapping[int, int], sign: int = 1) -> None:
        """Add these request counts, keyed by latency in µs, if ``sign`` is 1; remove them if ``sign`` is -1."""
        # inlined, since this loop delays the load of this process
        counts = self._counts
        buckets = self._buckets
        for latency_us, count in latencies.items():
            bucket = latency_us >> _BUCKET_BITS
            buckets[bucket] = buckets.get(bucket, 0) + sign * count
            if left := counts.get(latency_us, 0) + sign * count:
                counts[latency_us] = left
            else:
                del counts[latency_us]

    def nearest_ranks(self, percents: Sequence[float]) -> list[int]:
        """Return the latency in µs at each percentile, by the nearest-rank method."""
        buckets = sorted(self._buckets)
        cumulative_counts = list(accumulate(map(self._buckets.__getitem__, buckets)))
        found = []
        for percent in percents:
            rank = nearest_rank(percent, cumulative_counts[-1])
            # Find the bucket that holds this rank, and then walk through it microsecond by microsecond.
            position = bisect_left(cumulative_counts, rank)
            latency_us = buckets[position] << _BUCKET_BITS
            if position > 0:
                rank -= cumulative_counts[position - 1]
            while (rank := rank - self._counts.get(latency_us, 0)) > 0:
                latency_us += 1
            found.append(latency_us)
        return found
