"""Checks thresholds every second during a run. A windowed threshold fails if any full window fails."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from confman_tui.cluster.elections import Election, WriteWindow
from confman_tui.load.run_model import SecondSample
from confman_tui.results.model import ScenarioResult, ThresholdResult, ThresholdState
from confman_tui.results.thresholds.evaluation import figure, final, judged, stands
from confman_tui.results.thresholds.grammar import Threshold
from confman_tui.results.thresholds.metrics import CAUSES, Family, Named, Selection
from confman_tui.results.thresholds.stretch import Stretch
from confman_tui.results.thresholds.words import value_words

SETTLES_S = 2.0
"""Whole-run averages, percentiles and rates are not checked earlier, while connections open and users start."""
_GROWING = frozenset({"count", "total", "max", *CAUSES})
"""Aggregations that only grow during a run, so they may still reach a lower bound."""


@dataclass(slots=True)
class _Windows:
    """The results of one threshold's full windows."""

    full: int = 0
    empty: int = 0
    """The number of windows without data."""
    broken: int = 0
    first_s: float = 0.0
    """The end of the first failed window, in seconds from the run's start."""
    worst: float | None = None

    def add(self, threshold: Threshold, value: float | None, at_s: float) -> None:
        self.full += 1
        if value is None:
            self.empty += 1
            return
        holds = threshold.holds(value)
        if not holds:
            self.broken += 1
            if self.broken == 1:
                self.first_s = at_s
        if self.worst is None or threshold.operator in ("<", "<="):
            self.worst = value if self.worst is None else max(self.worst, value)
        elif threshold.operator in (">", ">="):
            self.worst = min(self.worst, value)
        elif not holds and self.broken == 1:
            self.worst = value

    @property
    def broken_words(self) -> str:
        return f"in {self.broken} of {self.full} window{'s' * (self.full != 1)}, first after {self.first_s:.0f} s"


@dataclass(slots=True)
class _Watched:
    """The state of one threshold during the run."""

    threshold: Threshold
    stretch: Stretch | None
    """None if the threshold is not about requests."""
    windows: _Windows = field(default_factory=_Windows)
    standing: ThresholdResult | None = None
    aborted: ThresholdResult | None = None
    """The result at the moment when the threshold aborted the run."""
    was_broken: bool = False


class LiveThresholds:
    """Tracks the state of a run's thresholds from its per-second samples."""

    def __init__(self, thresholds: Sequence[Threshold]) -> None:
        self._seconds = 0.0
        """Seconds of the run so far, without the warm-up."""
        self._late_s = self._stall_s = 0.0
        wanted: dict[tuple[Selection, int | None], list[Threshold]] = {}
        for one in thresholds:
            if one.of.windows:
                wanted.setdefault((one.of.of, one.window_s), []).append(one)
        self._stretches = {key: Stretch(*key, those) for key, those in wanted.items()}
        self._watched = [_Watched(one, self._stretches.get((one.of.of, one.window_s))) for one in thresholds]

    @property
    def standing(self) -> tuple[ThresholdResult, ...]:
        return tuple(one.standing or stands(one.threshold, ThresholdState.OPEN) for one in self._watched)

    def second(
        self, sample: SecondSample, outages: Sequence[float], elections: Sequence[Election]
    ) -> tuple[ThresholdResult, ...]:
        """Return the thresholds that fail for the first time with this sample. Warm-up samples are ignored.

        ``outages`` are the write downtimes so far in seconds, including an open one.
        """
        if sample.warmup:
            return ()
        self._seconds += sample.end - sample.start
        self._late_s = max(self._late_s, sample.schedule_lag_s)
        self._stall_s = max(self._stall_s, sample.client_stall_s or 0.0)
        whole = {key: stretch.add(sample) for key, stretch in self._stretches.items()}
        news = []
        for one in self._watched:
            threshold = one.threshold
            if threshold.window_s is not None:
                if whole[threshold.of.of, threshold.window_s]:
                    one.standing = self._over_window(one)
            else:
                one.standing = self._over_run(one, sample, outages, elections)
            if one.standing is not None and one.standing.state is ThresholdState.BROKEN and not one.was_broken:
                one.was_broken = True
                news.append(one.standing)
        return tuple(news)

    def abort(self) -> ThresholdResult | None:
        """Return the first failed ``abort`` threshold, which ends the run; None if there is none, and on later
        calls."""
        if any(one.aborted for one in self._watched):
            return None
        for one in self._watched:
            if one.threshold.abort and one.standing is not None and one.standing.state is ThresholdState.BROKEN:
                one.aborted = replace(one.standing, aborted=True)
                return one.aborted
        return None

    def final(self, result: ScenarioResult) -> tuple[ThresholdResult, ...]:
        ended = []
        for one in self._watched:
            last = final(one.threshold, result) if one.threshold.window_s is None else self._windows_ended(one)
            named = one.threshold.of.of
            if isinstance(named, Named) and not named.among(result.outcome.named):
                last = judged(one.threshold, None, f"there was no request named {named}")
            if one.aborted is not None:
                # a threshold that ended the run stays failed, whatever the last requests do to its value
                broken = last if last.state is ThresholdState.BROKEN else one.aborted
                last = replace(broken, aborted=True)
            ended.append(last)
        return tuple(ended)

    # -- one threshold

    def _over_window(self, one: _Watched) -> ThresholdResult:
        threshold, stretch = one.threshold, one.stretch
        assert stretch is not None
        if not stretch.filled:
            return stands(threshold, ThresholdState.OPEN)
        value = figure(threshold, stretch)
        one.windows.add(threshold, value, self._seconds)
        if one.windows.broken:
            worst = one.windows.worst
            now_words = "" if value is None else f"now {value_words(value, threshold.measured_in, threshold.limit)}, "
            return stands(threshold, ThresholdState.BROKEN, worst, now_words + one.windows.broken_words)
        if value is None:
            return stands(threshold, ThresholdState.OPEN)
        return judged(threshold, value)

    def _windows_ended(self, one: _Watched) -> ThresholdResult:
        threshold, windows = one.threshold, one.windows
        if windows.broken:
            return stands(threshold, ThresholdState.BROKEN, windows.worst, windows.broken_words)
        why = ""
        if not windows.full:
            why = f"no window was full, the run lasted {self._seconds:.1f} s"
        elif windows.empty:
            why = f"nothing to check in {windows.empty} of {windows.full} windows"
        return judged(threshold, windows.worst if not why else None, why)

    def _over_run(
        self, one: _Watched, sample: SecondSample, outages: Sequence[float], elections: Sequence[Election]
    ) -> ThresholdResult:
        threshold = one.threshold
        value = figure(threshold, one.stretch, outages, elections, sample.not_started, self._late_s)
        if threshold.of.family is Family.STALL:
            value = self._stall_s
        if value is None or not self._may_judge(threshold, value):
            return stands(threshold, ThresholdState.OPEN, value)
        return judged(threshold, value)

    def _may_judge(self, threshold: Threshold, value: float) -> bool:
        if threshold.aggregation in _GROWING:
            may_come = threshold.operator in (">", ">=", "!=")
            may_come = may_come or (threshold.operator == "==" and value < threshold.limit)
            return threshold.holds(value) or not may_come
        if threshold.of.family not in (Family.LATENCY, Family.FAILURES):
            return True
        if threshold.aggregation == "min":
            # it can only decrease
            return threshold.holds(value) or threshold.operator in (">", ">=")
        return self._seconds >= SETTLES_S - 0.05


def seconds_without_writes(
    closed: Sequence[WriteWindow], open_window: WriteWindow | None, began: float, ended: float, now: float
) -> list[float]:
    """Return the seconds of each write downtime that overlaps [began, ended]; an open one counts until ``now``."""
    lengths = [
        one.seconds
        for one in closed
        if one.end is not None and one.end > began and one.start < ended and one.seconds is not None
    ]
    if open_window is not None and open_window.start < ended:
        lengths.append(max(0.0, now - open_window.start - open_window.uncertainty_s))
    return lengths
