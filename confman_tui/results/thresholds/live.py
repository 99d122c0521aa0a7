"""Checks thresholds every second during a run. A windowed threshold fails if any full window fails."""

from __future__ import annotations

from bisect import bisect_left
from collections import deque
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import accumulate
from operator import mul

from confman_tui.cluster.elections import Election, WriteWindow
from confman_tui.core.percentiles import nearest_rank
from confman_tui.load.metrics.histogram import LatencyCounts
from confman_tui.load.run_model import OperationSample, SecondSample
from confman_tui.results.model import ScenarioResult, ThresholdOutcome, ThresholdState
from confman_tui.results.thresholds.evaluation import (
    check_against_result,
    check_value,
    threshold_result,
    threshold_value,
)
from confman_tui.results.thresholds.grammar import Threshold
from confman_tui.results.thresholds.metrics import (
    ELECTION_CAUSES,
    MetricFamily,
    NamedRequests,
    Selection,
    operation_kinds_of,
)
from confman_tui.results.thresholds.text import format_threshold_value

WINDOW_TOLERANCE_S = 0.5
"""How far a window's length may deviate, since samples can end late. Windows ignore samples shorter than this."""
_BUCKET_BITS = 9
"""Latencies in µs are shifted right by this many bits to get their bucket, so a bucket is 512 µs wide."""
SETTLING_TIME_S = 2.0
"""Whole-run averages, percentiles and rates are only checked after this time, once all users have connected."""
_MONOTONIC_AGGREGATIONS = frozenset({"count", "total", "max", *ELECTION_CAUSES})
"""Aggregations that only grow during a run, so a required minimum may still be reached later."""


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
        self._whole_run_latencies, self._window_latencies = LatencyCounts(), _SlidingLatencyCounts()
        self._samples: deque[SecondSample] = deque()
        self._timed = self._latency_sum_us = 0
        """The number and the sum of latencies; a locustfile may report requests without one."""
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
        found = counts.nearest_ranks(self._wanted_percentiles) if self._timed and self._wanted_percentiles else []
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
        if self._needs_mean or self._wanted_percentiles:
            self._timed += sign * sum(latencies.values())
        if self._needs_mean:
            self._latency_sum_us += sign * sum(map(mul, latencies.keys(), latencies.values()))
        if self._wanted_percentiles:
            if self._window_s is None:
                self._whole_run_latencies.add(latencies)
            else:
                self._window_latencies.add(latencies, sign)

    def mean(self) -> float | None:
        """Return the mean latency in µs; None without latencies."""
        return self._latency_sum_us / self._timed if self._timed else None

    def percentile(self, percent: float) -> float | None:
        """Return a latency percentile in µs; None without successes, or if no threshold uses this percentile."""
        return self._percentiles.get(percent)


class _SlidingLatencyCounts:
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
        """Return the latency in µs at each percentile, by the nearest-rank method."""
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


@dataclass(slots=True)
class _WindowTally:
    """Counts the complete sliding windows of one threshold that were checked, had no data, or failed."""

    checked: int = 0
    without_data: int = 0
    failed: int = 0
    first_failure_s: float = 0.0
    """The end of the first failed window, in seconds from the run's start."""
    worst: float | None = None
    """The value of the window that was furthest in the failing direction."""

    def add(self, threshold: Threshold, value: float | None, at_s: float) -> None:
        self.checked += 1
        if value is None:
            self.without_data += 1
            return
        passes = threshold.passes(value)
        if not passes:
            self.failed += 1
            if self.failed == 1:
                self.first_failure_s = at_s
        if self.worst is None or threshold.operator in ("<", "<="):
            self.worst = value if self.worst is None else max(self.worst, value)
        elif threshold.operator in (">", ">="):
            self.worst = min(self.worst, value)
        elif not passes and self.failed == 1:
            self.worst = value

    @property
    def failure_text(self) -> str:
        windows = "window" if self.checked == 1 else "windows"
        return f"in {self.failed} of {self.checked} {windows}, first after {self.first_failure_s:.0f} s"


@dataclass(slots=True)
class _ThresholdTracker:
    threshold: Threshold
    requests: RequestWindow | None
    """The statistics of the selected requests; None if the threshold is not about requests."""
    latest_result: ThresholdOutcome
    windows: _WindowTally = field(default_factory=_WindowTally)
    aborted: ThresholdOutcome | None = None
    """The result at the moment when the threshold aborted the run."""
    has_failed: bool = False


class LiveThresholds:
    def __init__(self, thresholds: Sequence[Threshold]) -> None:
        self._seconds = 0.0
        """Seconds of the run so far, without the warm-up."""
        self._max_send_delay_s = self._longest_client_stall_s = 0.0
        wanted: dict[tuple[Selection, int | None], list[Threshold]] = {}
        for one in thresholds:
            if one.definition.supports_windows:
                wanted.setdefault((one.definition.selection, one.window_s), []).append(one)
        self._request_windows = {key: RequestWindow(*key, those) for key, those in wanted.items()}
        self._trackers: list[_ThresholdTracker] = []
        for one in thresholds:
            requests = self._request_windows.get((one.definition.selection, one.window_s))
            self._trackers.append(_ThresholdTracker(one, requests, threshold_result(one, ThresholdState.PENDING)))

    @property
    def current_results(self) -> tuple[ThresholdOutcome, ...]:
        return tuple(one.latest_result for one in self._trackers)

    def add_sample(
        self, sample: SecondSample, outages: Sequence[float], elections: Sequence[Election]
    ) -> tuple[ThresholdOutcome, ...]:
        """Add a sample and return the thresholds that newly fail; warm-up samples are ignored. ``outages`` are the
        durations of write downtime so far in seconds, including an ongoing one."""
        if sample.warmup:
            return ()
        self._seconds += sample.end - sample.start
        self._max_send_delay_s = max(self._max_send_delay_s, sample.schedule_lag_s)
        self._longest_client_stall_s = max(self._longest_client_stall_s, sample.client_stall_s or 0.0)
        whole = {key: stretch.add(sample) for key, stretch in self._request_windows.items()}
        news = []
        for one in self._trackers:
            threshold = one.threshold
            if threshold.window_s is not None:
                if whole[threshold.definition.selection, threshold.window_s]:
                    one.latest_result = self._check_window(one)
            else:
                one.latest_result = self._check_whole_run(one, sample, outages, elections)
            if one.latest_result.state is ThresholdState.FAILED and not one.has_failed:
                one.has_failed = True
                news.append(one.latest_result)
        return tuple(news)

    def take_aborting_result(self) -> ThresholdOutcome | None:
        """Return the first failed threshold that aborts the run; None if none failed, and on later calls."""
        if any(one.aborted for one in self._trackers):
            return None
        for one in self._trackers:
            if one.threshold.abort and one.latest_result.state is ThresholdState.FAILED:
                one.aborted = replace(one.latest_result, aborted=True)
                return one.aborted
        return None

    def final_results(self, result: ScenarioResult) -> tuple[ThresholdOutcome, ...]:
        ended = []
        for one in self._trackers:
            last = (
                check_against_result(one.threshold, result)
                if one.threshold.window_s is None
                else self._final_windowed_result(one)
            )
            named = one.threshold.definition.selection
            if isinstance(named, NamedRequests) and not named.matching_rows(result.outcome.named):
                last = check_value(one.threshold, None, f"there was no request named {named}")
            if one.aborted is not None:
                # a threshold that ended the run stays failed, whatever the last requests do to its value
                broken = last if last.state is ThresholdState.FAILED else one.aborted
                last = replace(broken, aborted=True)
            ended.append(last)
        return tuple(ended)

    # -- one threshold

    def _check_window(self, tracker: _ThresholdTracker) -> ThresholdOutcome:
        threshold, stretch = tracker.threshold, tracker.requests
        assert stretch is not None
        if not stretch.filled:
            return threshold_result(threshold, ThresholdState.PENDING)
        value = threshold_value(threshold, stretch)
        tracker.windows.add(threshold, value, self._seconds)
        if tracker.windows.failed:
            worst = tracker.windows.worst
            now_text = (
                ""
                if value is None
                else f"now {format_threshold_value(value, threshold.measured_in, threshold.limit)}, "
            )
            return threshold_result(threshold, ThresholdState.FAILED, worst, now_text + tracker.windows.failure_text)
        if value is None:
            return threshold_result(threshold, ThresholdState.PENDING)
        return check_value(threshold, value)

    def _final_windowed_result(self, tracker: _ThresholdTracker) -> ThresholdOutcome:
        threshold, windows = tracker.threshold, tracker.windows
        if windows.failed:
            return threshold_result(threshold, ThresholdState.FAILED, windows.worst, windows.failure_text)
        why = ""
        if not windows.checked:
            why = f"no window was full, the run lasted {self._seconds:.1f} s"
        elif windows.without_data:
            why = f"nothing to check in {windows.without_data} of {windows.checked} windows"
        return check_value(threshold, windows.worst if not why else None, why)

    def _check_whole_run(
        self, tracker: _ThresholdTracker, sample: SecondSample, outages: Sequence[float], elections: Sequence[Election]
    ) -> ThresholdOutcome:
        threshold = tracker.threshold
        value = threshold_value(
            threshold, tracker.requests, outages, elections, sample.not_started, self._max_send_delay_s
        )
        if threshold.definition.family is MetricFamily.CLIENT_STALL:
            value = self._longest_client_stall_s
        if value is None or not self._is_result_meaningful_yet(threshold, value):
            return threshold_result(threshold, ThresholdState.PENDING, value)
        return check_value(threshold, value)

    def _is_result_meaningful_yet(self, threshold: Threshold, value: float) -> bool:
        if threshold.aggregation in _MONOTONIC_AGGREGATIONS:
            may_come = threshold.operator in (">", ">=", "!=")
            may_come = may_come or (threshold.operator == "==" and value < threshold.limit)
            return threshold.passes(value) or not may_come
        if threshold.definition.family not in (MetricFamily.LATENCY, MetricFamily.FAILURES):
            return True
        if threshold.aggregation == "min":
            # it can only decrease
            return threshold.passes(value) or threshold.operator in (">", ">=")
        return self._seconds >= SETTLING_TIME_S - 0.05


def downtime_durations(
    closed: Sequence[WriteWindow], open_window: WriteWindow | None, began: float, ended: float, now: float
) -> list[float]:
    """Return the length in seconds of each write downtime that overlaps the run, which lasted from ``began`` to
    ``ended``. ``closed`` are the finished downtimes; ``open_window`` is an ongoing downtime, counted until ``now``."""
    lengths = [
        one.seconds
        for one in closed
        if one.end is not None and one.end > began and one.start < ended and one.seconds is not None
    ]
    if open_window is not None and open_window.start < ended:
        lengths.append(max(0.0, now - open_window.start - open_window.uncertainty_s))
    return lengths
