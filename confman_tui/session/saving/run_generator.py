"""The load generator's CPU use during a run, and whether it limited the run."""

from confman_tui.core.clock import Clock
from confman_tui.measurement.generator_use import GeneratorUseTotals
from confman_tui.measurement.plan import RunPlan
from confman_tui.measurement.sample import SecondSample
from confman_tui.measurement.saturation import GeneratorBound, GeneratorBoundDetector, GeneratorSample
from confman_tui.session.events import GeneratorLimitReached, Sink
from confman_tui.session.saving.run_standstills import RunStandstills


class RunGenerator:
    def __init__(
        self, plan: RunPlan, standstills: RunStandstills, emit: Sink, clock: Clock, *, has_remote_workers: bool
    ) -> None:
        self.use = GeneratorUseTotals()
        self.limit = GeneratorBoundDetector(plan, has_remote_workers=has_remote_workers)
        self._scenario = plan.scenario
        self._standstills = standstills
        self._emit = emit
        self._clock = clock

    def add_second(self, sample: SecondSample, cpu_sample: GeneratorSample | None) -> GeneratorBound | None:
        """Return the limit if the generator has reached one with this second. Only a run's first one is an event."""
        is_first_limit = self.limit.verdict is None
        self.use.add(sample, cpu_sample)
        if self._standstills.is_only_limit(sample):
            return None
        has_reached_limit = self.limit.add(sample, cpu_sample)
        if not has_reached_limit:
            return None
        bound = self.limit.ongoing
        assert bound is not None
        if is_first_limit:
            self._emit(GeneratorLimitReached(self._scenario, self._clock(), bound))
        return bound
