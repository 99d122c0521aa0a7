"""Keeps a standstill of our own load generator from failing a threshold.

The load stands still after ^Z, or while the machine sleeps. The seconds in which that shows are *disturbed*
(`confman_tui.results.standstills` finds them), and the others are *observed*. `LiveThresholds` has each failed
threshold checked again on the observed seconds. If it fails there too, it stays failed; otherwise it is inconclusive.

Example: a store takes 100 ms for each write, and the program is suspended for 6 s. The slowest write then seems to have
taken 6.1 s. ``write.max<1s`` is inconclusive, and ``write.max<50ms`` fails at 100 ms.
"""

from collections.abc import Iterable, Sequence
from copy import deepcopy
from dataclasses import replace
from math import isclose

from confman_tui.core.periods import Period, covered_s
from confman_tui.core.silence import MIN_UNOBSERVED_S
from confman_tui.elections.election import Election
from confman_tui.measurement.sample import SecondSample
from confman_tui.results.model import ThresholdOutcome, ThresholdState
from confman_tui.results.standstills import StandstillEffect
from confman_tui.results.thresholds.evaluation import election_value, threshold_value
from confman_tui.results.thresholds.grammar import Threshold
from confman_tui.results.thresholds.metrics import MetricFamily
from confman_tui.results.thresholds.request_window import RequestWindow

LOAD_STOOD_STILL = "our load generator stood still"
_WHILE_OBSERVED = "in the time that was observed"
_SAME_VALUE = 0.002
"""Values within this relative difference count as equal. Live values and the result's round differently."""
_STEPS_TIMED_BY_WRITES = ("first_write_s", "recover90_s")


class ObservedSeconds:
    """The values of one run's thresholds in its undisturbed seconds."""

    def __init__(self, windows: Iterable[RequestWindow]) -> None:
        self._windows = tuple(windows)
        self._observed_windows: dict[RequestWindow, RequestWindow] = {}
        """A copy of each window that leaves out what was disturbed. The copies are made at the first disturbed second,
        so they cost an ordinary run nothing."""
        self._standstills: list[Period] = []
        self._was_disturbed = False
        self._client_stall_s = 0.0
        self._send_delay_s = 0.0
        self._not_started = 0

    def add(self, sample: SecondSample, disturbance: StandstillEffect | None) -> None:
        """Add the next measured second. Call this before adding it to the original windows, which may be copied."""
        if disturbance is None:
            self._client_stall_s = max(self._client_stall_s, sample.client_stall_s or 0.0)
            self._send_delay_s = max(self._send_delay_s, sample.schedule_lag_s)
            self._not_started = sample.not_started
        else:
            self._client_stall_s = max(self._client_stall_s, disturbance.client_stall_s)
            self._standstills += sample.standstills
            if not self._was_disturbed:
                self._was_disturbed = True
                self._observed_windows = {window: deepcopy(window) for window in self._windows}
        for window in self._observed_windows.values():
            window.add(sample, disturbance)

    def requests_of(self, window: RequestWindow) -> RequestWindow:
        """Return the window without what a standstill has disturbed."""
        return self._observed_windows.get(window, window)

    def recheck(
        self,
        threshold: Threshold,
        checked: ThresholdOutcome,
        window: RequestWindow | None,
        elections: Sequence[Election],
    ) -> ThresholdOutcome:
        """Return the result ``checked``, or what the observed seconds make of it if it is a failure.

        ``window`` has the threshold's requests, if it is about any. Only the metrics that a standstill distorts are
        checked again: those of requests, client stall, the open loop's schedule, and the steps of an election that are
        timed by writes. A lost write, for example, fails its threshold whether or not the load stood still.
        """
        if not (checked.failed and self._was_disturbed):
            return checked
        if window is not None and threshold.definition.supports_windows:
            return _recheck_requests(threshold, checked, self.requests_of(window))
        if checked.state is ThresholdState.UNKNOWN:
            return checked
        match threshold.definition.family:
            case MetricFamily.CLIENT_STALL:
                return _with_observed_value(threshold, checked, self._client_stall_s)
            case MetricFamily.SCHEDULE:
                value = threshold_value(threshold, None, not_started=self._not_started, late_s=self._send_delay_s)
                return _with_observed_value(threshold, checked, value)
            case MetricFamily.ELECTIONS if threshold.definition.field in _STEPS_TIMED_BY_WRITES:
                step = threshold.definition.field
                observed = [election for election in elections if not self._spans_standstill(election, step)]
                return _with_observed_value(threshold, checked, election_value(threshold, observed))
        return checked

    def _spans_standstill(self, election: Election, step: str) -> bool:
        step_s: float = getattr(election, step) or 0.0
        return covered_s(self._standstills, election.origin, election.origin + step_s) > 0


def _recheck_requests(threshold: Threshold, checked: ThresholdOutcome, observed: RequestWindow) -> ThresholdOutcome:
    """Recheck a failed threshold on requests against ``observed``, its window without the disturbed seconds.

    - The threshold had no data (unknown). That counts against the cluster only if at least a second was observed.
    - A latency or a measure of failures is computed again, without what the standstill explains.
    - A throughput is known only as a range, since the standstill cut off the requests in flight. With 200 successes in
      2 observed seconds and 9 requests in flight, the range is 100 to 105 a second: ``write.rps>103`` is inconclusive,
      and ``write.rps>110`` fails at 100. For a count of successes, the range is extended over the whole window.
    """
    if not observed.disturbed_samples:
        return checked
    if checked.state is ThresholdState.UNKNOWN:
        return checked if observed.observed_s >= MIN_UNOBSERVED_S else as_inconclusive(checked)
    is_throughput = threshold.definition.family is MetricFamily.LATENCY and threshold.aggregation in ("rps", "count")
    if not is_throughput:
        return _with_observed_value(threshold, checked, threshold_value(threshold, observed))
    if (rps_range := observed.observed_rps_range()) is None:
        return as_inconclusive(checked)
    seconds = observed.seconds if threshold.aggregation == "count" else 1.0
    lowest, highest = (rps * seconds for rps in rps_range)
    if lowest <= threshold.limit <= highest or threshold.passes(highest):
        return as_inconclusive(checked)
    return checked if threshold.aggregation == "count" else _with_observed_value(threshold, checked, lowest)


def _with_observed_value(threshold: Threshold, checked: ThresholdOutcome, value: float | None) -> ThresholdOutcome:
    """Return the failure with the observed ``value``; inconclusive if that value passes or does not exist."""
    if value is None or threshold.passes(value):
        return as_inconclusive(checked)
    if isclose(value, checked.value or 0.0, rel_tol=_SAME_VALUE):
        return checked
    return replace(checked, value=value, why=_WHILE_OBSERVED)


def as_inconclusive(checked: ThresholdOutcome) -> ThresholdOutcome:
    return replace(checked, state=ThresholdState.INCONCLUSIVE, why=LOAD_STOOD_STILL, is_lower_bound=False, unanswered=0)
