"""Checks thresholds every second during a run. A windowed threshold fails if any full window fails.

The session's `ThresholdMonitor` passes each second's sample to `LiveThresholds.add_sample`, ends the run if
`take_aborting_result` returns a result, and calls `final_results` with the finished run. A *standstill* is a time in
which our own load generator did not run; `observed` keeps it from failing a threshold.
"""

from collections.abc import Sequence
from dataclasses import replace

import msgspec

from confman_tui.cluster.downtime.write_stream import least_duration_s
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.elections.election import Election
from confman_tui.measurement.sample import SecondSample
from confman_tui.results.model import ScenarioResult, ThresholdOutcome, ThresholdState
from confman_tui.results.standstills import StandstillEffect
from confman_tui.results.thresholds.bounds import check_value, threshold_result
from confman_tui.results.thresholds.evaluation import check_against_result, threshold_value, why_no_requests
from confman_tui.results.thresholds.grammar import Threshold
from confman_tui.results.thresholds.metrics import ELECTION_CAUSES, MetricFamily, Selection
from confman_tui.results.thresholds.observed import ObservedSeconds, as_inconclusive
from confman_tui.results.thresholds.request_window import WINDOW_TOLERANCE_S, RequestWindow
from confman_tui.results.thresholds.text import format_threshold_value
from confman_tui.results.thresholds.unanswered import check_latency, has_unanswered, unanswered_text, waits_at_end

SETTLING_TIME_S = 2.0
"""Whole-run averages, percentiles and rates are only checked after this time, once all users have connected."""
_MONOTONIC_AGGREGATIONS = frozenset({"count", "total", "max", *ELECTION_CAUSES})
"""Aggregations that only grow during a run, so a required minimum may still be reached later."""


class _WindowTally(msgspec.Struct):
    """Counts the complete sliding windows of one threshold that were checked, had no data, or failed."""

    checked: int = 0
    without_data: int = 0
    failed: int = 0
    first_failure_s: float = 0.0
    """The end of the first failed window, in seconds from the run's start."""
    worst: ThresholdOutcome | None = None
    """The result of the window that was furthest in the failing direction."""
    inconclusive: ThresholdOutcome | None = None
    """The result of the first window that failed only because the load stood still, or that its unanswered requests
    left open. Such windows are in no count."""

    def add(self, threshold: Threshold, checked: ThresholdOutcome, at_s: float) -> None:
        self.checked += 1
        if checked.value is None:
            self.without_data += 1
            return
        if checked.failed:
            self.failed += 1
            if self.failed == 1:
                self.first_failure_s = at_s
        if self.worst is None or self.worst.value is None:
            is_worst = True
        elif threshold.operator in ("<", "<="):
            is_worst = checked.value > self.worst.value
        elif threshold.operator in (">", ">="):
            is_worst = checked.value < self.worst.value
        else:  # == and != have no direction, so keep the first failure
            is_worst = checked.failed and self.failed == 1
        if is_worst:
            self.worst = checked

    def failure(self, now_text: str = "") -> ThresholdOutcome:
        """Return the result of a threshold of which a window has failed. ``now_text`` is about the latest window."""
        assert self.worst is not None
        windows = "window" if self.checked == 1 else "windows"
        reasons = [
            unanswered_text(self.worst.unanswered) if self.worst.unanswered else "",
            now_text,
            f"in {self.failed} of {self.checked} {windows}, first after {self.first_failure_s:.0f} s",
        ]
        return replace(self.worst, why=", ".join(filter(None, reasons)))


class _ThresholdTracker(msgspec.Struct):
    threshold: Threshold
    requests: RequestWindow | None
    """The statistics of the selected requests. A threshold that is not about requests has None, or ignores them."""
    latest_result: ThresholdOutcome
    windows: _WindowTally = msgspec.field(default_factory=_WindowTally)
    aborted: ThresholdOutcome | None = None
    """The result at the moment when the threshold aborted the run."""
    has_failed: bool = False


class LiveThresholds:
    """The states of one run's thresholds. The package's docstring has the model."""

    def __init__(self, thresholds: Sequence[Threshold]) -> None:
        self._seconds = 0.0
        """Seconds of the measured window so far."""
        self._is_last_window_unchecked = False
        self._lacks_writes = False
        self._max_send_delay_s = 0.0
        self._longest_client_stall_s = 0.0
        by_window: dict[tuple[Selection, int | None], list[Threshold]] = {}
        for threshold in thresholds:
            if threshold.definition.supports_windows:
                by_window.setdefault((threshold.definition.selection, threshold.window_s), []).append(threshold)
        self._request_windows = {key: RequestWindow(*key, sharing) for key, sharing in by_window.items()}
        self._observed = ObservedSeconds(self._request_windows.values())
        self._trackers: list[_ThresholdTracker] = []
        for threshold in thresholds:
            requests = self._request_windows.get((threshold.definition.selection, threshold.window_s))
            pending = threshold_result(threshold, ThresholdState.PENDING)
            self._trackers.append(_ThresholdTracker(threshold, requests, pending))

    @property
    def current_results(self) -> tuple[ThresholdOutcome, ...]:
        return tuple(
            tracker.latest_result
            for tracker in self._trackers
            if not (tracker.threshold.is_optional and tracker.latest_result.state is ThresholdState.PENDING)
        )

    def add_sample(
        self,
        sample: SecondSample,
        outages: Sequence[float],
        elections: Sequence[Election],
        lacks_writes: bool = False,
        disturbance: StandstillEffect | None = None,
    ) -> tuple[ThresholdOutcome, ...]:
        """Add a sample and return the thresholds that newly fail; warm-up samples are ignored. ``outages`` are the
        durations of write downtime so far in seconds, including an ongoing one. ``lacks_writes`` means that there was
        a time without writes, so a limit on downtime can fail now, but pass only at the end. ``disturbance`` is set
        if a standstill has disturbed this sample."""
        if sample.warmup or sample.is_before_load:
            return ()
        self._seconds += sample.load_s
        self._lacks_writes = lacks_writes
        self._max_send_delay_s = max(self._max_send_delay_s, sample.schedule_lag_s)
        self._longest_client_stall_s = max(self._longest_client_stall_s, sample.client_stall_s or 0.0)
        self._observed.add(sample, disturbance)
        for window in self._request_windows.values():
            window.add(sample)
        # A run's last samples may be a fraction of a second, or only the wait for the last responses. Their requests
        # join the last window, which `final_results` then checks.
        moves_windows = sample.load_s >= WINDOW_TOLERANCE_S
        is_complete = moves_windows and sample.stopped_at is None  # the last window waits for all of its requests
        if moves_windows or sample.ok or sample.failures:
            self._is_last_window_unchecked = not is_complete
        newly_failed = []
        for tracker in self._trackers:
            threshold = tracker.threshold
            if threshold.window_s is None:
                tracker.latest_result = self._check_whole_run(tracker, sample, outages, elections)
            elif is_complete:
                tracker.latest_result = self._check_window(tracker)
            if tracker.latest_result.state is ThresholdState.FAILED and not tracker.has_failed:
                tracker.has_failed = True
                newly_failed.append(tracker.latest_result)
        return tuple(newly_failed)

    def take_aborting_result(self) -> ThresholdOutcome | None:
        """Return the first failed threshold that aborts the run; None if none failed, and on later calls."""
        if any(tracker.aborted for tracker in self._trackers):
            return None
        for tracker in self._trackers:
            if tracker.threshold.abort and tracker.latest_result.state is ThresholdState.FAILED:
                tracker.aborted = replace(tracker.latest_result, aborted=True)
                return tracker.aborted
        return None

    def final_results(self, result: ScenarioResult) -> tuple[ThresholdOutcome, ...]:
        for (selection, _window_s), window in self._request_windows.items():
            if waits := waits_at_end(result, selection):
                window.add_unanswered(waits)
                self._is_last_window_unchecked = True
        if self._is_last_window_unchecked:
            for tracker in self._trackers:
                if tracker.threshold.window_s is not None:
                    tracker.latest_result = self._check_window(tracker)
            self.take_aborting_result()  # the run is over, but an abort also ends its repeats and its series
        self._is_last_window_unchecked = False
        finals = ((tracker.threshold, self._final_result(tracker, result)) for tracker in self._trackers)
        return tuple(final for threshold, final in finals if not (threshold.is_optional and final.lacks_writes))

    # -- one threshold

    def _final_result(self, tracker: _ThresholdTracker, result: ScenarioResult) -> ThresholdOutcome:
        threshold = tracker.threshold
        if why := why_no_requests(threshold, result):
            final = check_value(threshold, None, why)
        elif threshold.window_s is None:
            final = check_against_result(threshold, result)
        else:
            final = self._final_windowed_result(tracker)
        if threshold.window_s is None:
            final = self._recheck(tracker, final, result.elections)
        # If the load stood still for the whole run, the lack of requests says nothing about the cluster.
        if final.failed and not result.outcome.requests and result.was_load_unobserved:
            final = as_inconclusive(final)
        if tracker.aborted is None:
            return final
        if final.state is ThresholdState.FAILED:
            return replace(final, aborted=True)
        # A threshold that ended the run stays failed, whatever the last requests do to its value.
        return tracker.aborted

    def _recheck(
        self, tracker: _ThresholdTracker, checked: ThresholdOutcome, elections: Sequence[Election] = ()
    ) -> ThresholdOutcome:
        """Return the result ``checked`` with what unanswered requests and a standstill of the load make of it."""
        threshold = tracker.threshold
        requests = tracker.requests
        if requests is not None and has_unanswered(threshold, requests):
            checked = check_latency(threshold, requests)
        return self._observed.recheck(threshold, checked, requests, elections)

    def _check_window(self, tracker: _ThresholdTracker) -> ThresholdOutcome:
        threshold = tracker.threshold
        window = tracker.requests
        assert window is not None
        if not window.filled:
            return threshold_result(threshold, ThresholdState.PENDING)
        checked = self._recheck(tracker, check_value(threshold, threshold_value(threshold, window)))
        if checked.state is ThresholdState.INCONCLUSIVE:
            tracker.windows.inconclusive = tracker.windows.inconclusive or checked
            return tracker.latest_result if tracker.windows.failed else checked
        tracker.windows.add(threshold, checked, self._seconds)
        if checked.value is None:
            pending = threshold_result(threshold, ThresholdState.PENDING)
            return tracker.windows.failure() if tracker.windows.failed else pending
        if tracker.windows.failed:
            value_text = format_threshold_value(checked.value, threshold.measured_in, threshold.limit)
            return tracker.windows.failure(f"now {value_text}")
        return checked

    def _final_windowed_result(self, tracker: _ThresholdTracker) -> ThresholdOutcome:
        threshold = tracker.threshold
        windows = tracker.windows
        if windows.failed:
            return windows.failure()
        if windows.inconclusive is not None and not windows.without_data:
            return windows.inconclusive
        if not windows.checked:
            return check_value(threshold, None, f"no window was full, the run lasted {self._seconds:.1f} s")
        if windows.without_data:
            why = f"nothing to check in {windows.without_data} of {windows.checked} windows"
            return check_value(threshold, None, why)
        assert windows.worst is not None
        return windows.worst

    def _check_whole_run(
        self, tracker: _ThresholdTracker, sample: SecondSample, outages: Sequence[float], elections: Sequence[Election]
    ) -> ThresholdOutcome:
        threshold = tracker.threshold
        value = threshold_value(
            threshold, tracker.requests, outages, elections, sample.not_started, self._max_send_delay_s
        )
        if threshold.definition.family is MetricFamily.CLIENT_STALL:
            value = self._longest_client_stall_s
        may_miss_downtime = threshold.definition.family is MetricFamily.WRITE_DOWNTIME and self._lacks_writes
        if may_miss_downtime and (not outages or threshold.passes(value or 0.0)):
            return threshold_result(threshold, ThresholdState.PENDING)
        # ``outages`` may still include a standstill that this sample is the first to report, so keep the last result.
        if threshold.definition.family is MetricFamily.WRITE_DOWNTIME and (sample.standstills or sample.lacks_worker):
            return tracker.latest_result
        if value is None or not self._is_result_meaningful_yet(threshold, value):
            return threshold_result(threshold, ThresholdState.PENDING, value)
        return self._recheck(tracker, check_value(threshold, value), elections)

    def _is_result_meaningful_yet(self, threshold: Threshold, value: float) -> bool:
        """Return whether a whole-run threshold can pass or fail on its value so far; if not, it stays pending.

        A failure can abort the run, so it must not come from the run being young. After 2 writes, ``write.count>=3``
        is pending, but ``write.count<2`` has failed for good. A percentile, mean or rate of requests can move either
        way, and counts after `SETTLING_TIME_S`.
        """
        if threshold.aggregation in _MONOTONIC_AGGREGATIONS:
            may_pass_later = threshold.operator in (">", ">=", "!=")
            may_pass_later = may_pass_later or (threshold.operator == "==" and value < threshold.limit)
            return threshold.passes(value) or not may_pass_later
        if threshold.definition.family not in (MetricFamily.LATENCY, MetricFamily.FAILURES):
            return True
        if threshold.aggregation == "min":
            # A minimum only falls, so a failed ``>`` is final, while a failed ``<`` may still pass.
            return threshold.passes(value) or threshold.operator in (">", ">=")
        return self._seconds >= SETTLING_TIME_S - 0.05  # a sample may be slightly shorter than a second


def downtime_durations(
    closed: Sequence[WriteWindow], open_window: WriteWindow | None, began: float, ended: float, now: float
) -> list[float]:
    """Return the length in seconds of each write downtime that overlaps the load, which lasts from ``began`` to
    ``ended``. ``closed`` are the finished downtimes; ``open_window`` lasted until ``now`` or nearly so."""
    lengths = [
        downtime.seconds
        for downtime in closed
        if downtime.end is not None
        and downtime.end > began
        and downtime.began_under_load(ended)
        and downtime.seconds is not None
    ]
    if open_window is not None and open_window.began_under_load(ended):
        lengths.append(least_duration_s(open_window, now))
    return lengths
