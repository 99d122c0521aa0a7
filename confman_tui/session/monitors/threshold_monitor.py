"""Checks a run's thresholds every second, reports their state, and ends the run if one with ``abort`` fails."""

from collections.abc import Sequence

from confman_tui.core.clock import Clock
from confman_tui.elections.election import Election
from confman_tui.load.engine import Engine
from confman_tui.measurement.sample import SecondSample
from confman_tui.results.model import ScenarioResult, ThresholdOutcome
from confman_tui.results.standstills import StandstillEffect
from confman_tui.results.thresholds.grammar import Threshold
from confman_tui.results.thresholds.live import LiveThresholds, downtime_durations
from confman_tui.results.thresholds.text import threshold_failure_text
from confman_tui.session.events import Phase, PhaseChanged, Sink, ThresholdsChanged
from confman_tui.session.monitors.cluster_monitor import Monitor


class ThresholdMonitor:
    """Checks the thresholds of one run, if it has any. Used on the session's loop."""

    def __init__(
        self,
        thresholds: Sequence[Threshold],
        scenario: str,
        engine: Engine,
        monitor: Monitor,
        emit: Sink,
        clock: Clock,
        *,
        is_trial: bool,
    ) -> None:
        self.abort_reason = ""
        """The text of the failed threshold that ended the run; empty if none did."""
        self._live_thresholds = LiveThresholds(thresholds) if thresholds else None
        self._scenario = scenario
        self._is_trial = is_trial
        self._engine = engine
        self._monitor = monitor
        self._emit = emit
        self._clock = clock
        self._last_reported_results: tuple[ThresholdOutcome, ...] = ()
        self._warmup_ended_at: float | None = None

    def emit_initial_state(self) -> None:
        if self._live_thresholds is not None:
            self._emit_state(self._live_thresholds, ())

    def check_second(
        self,
        sample: SecondSample,
        elections: Sequence[Election],
        disturbance: StandstillEffect | None,
        *,
        running: bool,
    ) -> None:
        """Check one second's sample. ``running``: whether the run can still be aborted."""
        live = self._live_thresholds
        if live is None or sample.warmup:
            return
        if self._warmup_ended_at is None:
            self._warmup_ended_at = sample.start
        downtime = self._monitor.downtime
        ended = downtime.ended_since(self._warmup_ended_at)
        load_until = sample.stopped_at or sample.end
        known_until = min(sample.end, downtime.drained_at)
        downtimes_s = downtime_durations(ended, downtime.ongoing, self._warmup_ended_at, load_until, known_until)
        lacks_writes = self._lacks_writes(self._warmup_ended_at, load_until)
        broken = live.add_sample(sample, downtimes_s, elections, lacks_writes, disturbance)
        if broken or live.current_results != self._last_reported_results:
            # only the capacity search can tell what a failed threshold means for its trial
            self._emit_state(live, () if self._is_trial else broken)
        if running and (ends := live.take_aborting_result()) is not None:
            self.abort_reason = threshold_failure_text(ends)
            self._emit(PhaseChanged(Phase.STOPPING, self._clock(), self.abort_reason))
            self._engine.stop_run()

    def _lacks_writes(self, since: float, until: float) -> bool:
        stream = self._monitor.recorder.stream
        return (stream.last_started or 0.0) < since or bool(stream.record.pauses_between(since, until))

    def final_results(self, result: ScenarioResult) -> tuple[ThresholdOutcome, ...]:
        return self._live_thresholds.final_results(result) if self._live_thresholds is not None else ()

    def _emit_state(self, thresholds: LiveThresholds, newly_failed: tuple[ThresholdOutcome, ...]) -> None:
        self._last_reported_results = thresholds.current_results
        self._emit(ThresholdsChanged(self._scenario, self._clock(), self._last_reported_results, newly_failed))
