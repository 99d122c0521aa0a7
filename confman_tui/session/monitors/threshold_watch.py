"""Judges a run's thresholds every second, reports their state, and ends the run if one with ``abort`` is broken."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.cluster.elections import Election
from confman_tui.core.clock import Clock
from confman_tui.load.engine import Engine
from confman_tui.load.run_model import SecondSample
from confman_tui.results.model import ScenarioResult, ThresholdResult
from confman_tui.results.thresholds.grammar import Threshold
from confman_tui.results.thresholds.live import LiveThresholds, seconds_without_writes
from confman_tui.results.thresholds.words import failure_words
from confman_tui.session.events import Phase, PhaseChanged, Sink, ThresholdsChanged
from confman_tui.session.monitors.cluster_monitor import Monitor


class ThresholdWatch:
    """Watches one run, on the session's loop. Without thresholds it does nothing."""

    def __init__(
        self,
        thresholds: Sequence[Threshold],
        scenario: str,
        engine: Engine,
        monitor: Monitor,
        emit: Sink,
        clock: Clock,
    ) -> None:
        """
        Args:
            thresholds: the run's thresholds.
            scenario: the run's name in events.
            engine: runs the plan.
            monitor: has the periods without writes during the run.
            emit: takes the events.
            clock: stamps them.
        """
        self.aborted = ""
        """The threshold that ended the run, in words; empty if none did."""
        self._live = LiveThresholds(thresholds) if thresholds else None
        self._scenario = scenario
        self._engine = engine
        self._monitor = monitor
        self._emit = emit
        self._clock = clock
        self._reported: tuple[ThresholdResult, ...] = ()
        self._began: float | None = None
        """The start of the first second after the warm-up."""

    def begin(self) -> None:
        """Report the thresholds at the run's start."""
        if self._live is not None:
            self._report(self._live, ())

    def second(self, sample: SecondSample, elections: Sequence[Election], *, running: bool) -> None:
        """Judge a second. ``running``: whether the run can still be ended."""
        live = self._live
        if live is None or sample.warmup:
            return
        if self._began is None:
            self._began = sample.start
        broken = live.second(sample, self._without_writes(self._began, sample.end, sample.end), elections)
        if broken or live.standing != self._reported:
            self._report(live, broken)
        if running and (ends := live.abort()) is not None:
            self.aborted = failure_words(ends)
            self._emit(PhaseChanged(Phase.STOPPING, self._clock(), self.aborted))
            self._engine.stop_run()

    def final(self, result: ScenarioResult) -> tuple[ThresholdResult, ...]:
        """The thresholds' final states, by the run's result."""
        return self._live.final(result) if self._live is not None else ()

    def _without_writes(self, began: float, ended: float, now: float) -> list[float]:
        return seconds_without_writes(self._monitor.windows, self._monitor.open_window, began, ended, now)

    def _report(self, live: LiveThresholds, broken: tuple[ThresholdResult, ...]) -> None:
        self._reported = live.standing
        self._emit(ThresholdsChanged(self._scenario, self._clock(), self._reported, broken))
