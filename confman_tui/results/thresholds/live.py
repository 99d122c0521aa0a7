"""Judges thresholds during a run, second by second, and keeps the results of windows. Pure.

A threshold over windows is broken if any full window broke it.
"""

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
"""Averages, percentiles and rates over the whole run are not judged before this many seconds, while connections are
opened and users start."""
_GROWING = frozenset({"count", "total", "max", *CAUSES})
"""Figures of a whole run that only grow, so they may still reach a lower limit."""


@dataclass(slots=True)
class _Windows:
    """The results of one threshold's full windows."""

    full: int = 0
    empty: int = 0
    """Number of windows with nothing to judge."""
    broken: int = 0
    first_s: float = 0.0
    """End of the first window that broke it, in seconds from the run's start."""
    worst: float | None = None

    def add(self, threshold: Threshold, value: float | None, at_s: float) -> None:
        """Add the figure of the next full window."""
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
        """``in 3 of 6 windows, first after 12 s``."""
        return f"in {self.broken} of {self.full} window{'s' * (self.full != 1)}, first after {self.first_s:.0f} s"


@dataclass(slots=True)
class _Watched:
    """The state of one threshold during the run."""

    threshold: Threshold
    stretch: Stretch | None
    """The requests that it is about; None if it is not about requests."""
    windows: _Windows = field(default_factory=_Windows)
    standing: ThresholdResult | None = None
    aborted: ThresholdResult | None = None
    """Its state when it ended the run."""
    was_broken: bool = False


class LiveThresholds:
    """The thresholds of one run."""

    def __init__(self, thresholds: Sequence[Threshold]) -> None:
        self._seconds = 0.0
        """Seconds of the run so far, without the warm-up."""
        self._late_s = self._stall_s = 0.0
        wanted: dict[tuple[Selection, int | None], list[Threshold]] = {}
        for one in thresholds:
            if one.of.windows:
                wanted.setdefault((one.of.of, one.window_s), []).append(one)
        self._stretches = {key: Stretch(*key, those) for key, those in wanted.items()}
        """By kind of requests and window."""
        self._watched = [_Watched(one, self._stretches.get((one.of.of, one.window_s))) for one in thresholds]

    @property
    def standing(self) -> tuple[ThresholdResult, ...]:
        """The present state of each."""
        return tuple(one.standing or stands(one.threshold, ThresholdState.OPEN) for one in self._watched)

    def second(
        self, sample: SecondSample, outages: Sequence[float], elections: Sequence[Election]
    ) -> tuple[ThresholdResult, ...]:
        """Take the next second; returns the thresholds that have just been broken for the first time.

        Args:
            sample: the second; one of the warm-up does not count.
            outages: durations of the periods without writes so far, including the present one.
            elections: the elections measured so far.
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
        """The first broken threshold with ``abort``, which ends the run; None if the run continues. Further calls
        return the same one."""
        if any(one.aborted for one in self._watched):
            return None
        for one in self._watched:
            if one.threshold.abort and one.standing is not None and one.standing.state is ThresholdState.BROKEN:
                one.aborted = replace(one.standing, aborted=True)
                return one.aborted
        return None

    def final(self, result: ScenarioResult) -> tuple[ThresholdResult, ...]:
        """The final state of each, by the run's result."""
        ended = []
        for one in self._watched:
            last = final(one.threshold, result) if one.threshold.window_s is None else self._windows_ended(one)
            named = one.threshold.of.of
            if isinstance(named, Named) and not named.among(result.outcome.named):
                last = judged(one.threshold, None, f"there was no request named {named}")
            if one.aborted is not None:
                # a threshold that ended the run stays broken, whatever the last requests do to its figure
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
        """Whether a figure of the run so far can already be judged."""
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
    """The durations of the periods without writes within a run, in seconds.

    Args:
        closed: the periods that are over.
        open_window: the present period.
        began: the run's start, after its warm-up.
        ended: its end; during the run the present time.
        now: the time until which the present period counts.
    """
    lengths = [
        one.seconds
        for one in closed
        if one.end is not None and one.end > began and one.start < ended and one.seconds is not None
    ]
    if open_window is not None and open_window.start < ended:
        lengths.append(max(0.0, now - open_window.start - open_window.uncertainty_s))
    return lengths
