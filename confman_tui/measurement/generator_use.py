"""Summarizes the load generator's resource use over a run: mean and maximum of CPU, CPU wait and event-loop lag."""

from collections.abc import Mapping
from dataclasses import dataclass, field

import msgspec

from confman_tui.core.machine.cpu_use import CpuUse, MeanCpuUse
from confman_tui.measurement.bottleneck import GeneratorStrain
from confman_tui.measurement.sample import SecondSample
from confman_tui.measurement.saturation import GeneratorSample

_MIN_SAMPLE_S = 0.2
"""Shorter samples, at a run's end, are ignored: their CPU shares mostly reflect the clock's granularity."""


class MeanAndMax(msgspec.Struct, frozen=True):
    """A gauge's time-weighted mean and its maximum over a run, without the warm-up."""

    mean: float
    max: float


@dataclass(frozen=True, slots=True)
class GeneratorUse:
    """The resource use of the load generator and its machine over a run. A thread's or process's CPU is in cores."""

    gauges: Mapping[str, MeanAndMax]
    worker_cpu: Mapping[str, MeanAndMax] = field(default_factory=dict)
    node_cpu: Mapping[str, MeanAndMax] = field(default_factory=dict)
    others_cpu: float | None = None
    """The mean CPU use of all other programs on this machine; None if it is not known."""
    usable_cpu: CpuUse | None = None
    """None if not recorded."""

    @property
    def machine(self) -> CpuUse | None:
        nodes = sum(cpu.mean for cpu in self.node_cpu.values())
        return self.usable_cpu or CpuUse.of_all_cores(
            self._mean("machine_cpu"), self._mean("program_cpu"), nodes, self.others_cpu
        )

    @property
    def strains(self) -> list[GeneratorStrain]:
        """Of the load's thread, and of the busiest worker."""
        machine = self.machine
        has_computed = machine is not None and machine.program >= (self._mean("hub_lag_ms") or 0.0) / 1000
        lags_behind_dashboard = "screen_lag_ms" in self.gauges and not self.worker_cpu and has_computed
        return [
            GeneratorStrain(self._mean(cpu) or 0.0, self._mean(wait) or 0.0, machine, lags_behind_dashboard)
            for cpu, wait in (("engine_cpu", "engine_wait"), ("worker_cpu_max", "worker_wait_max"))
        ]

    def _mean(self, gauge: str) -> float | None:
        return self.gauges[gauge].mean if gauge in self.gauges else None


GAUGES = (
    "engine_cpu",
    "engine_wait",
    "worker_cpu_max",
    "worker_wait_max",
    "program_cpu",
    "machine_cpu",
    "hub_lag_ms",
    "conductor_lag_ms",
    "screen_lag_ms",
    "in_flight",
    "oldest_in_flight_s",
)
"""The gauges' names in result files. ``machine_cpu`` is a share of all cores, other CPU gauges are in cores, and waits
for a core are shares of time. The lags are event-loop delays: ``hub_lag_ms`` of the load, ``conductor_lag_ms`` of the
session, and ``screen_lag_ms`` of the TUI."""


def gauges_of(sample: SecondSample, generator: GeneratorSample | None) -> dict[str, float | None]:
    """Return one second's value for each name in `GAUGES`; None where it was not measured."""
    tui_lag_s = generator.screen_lag_s if generator is not None else None
    return {
        "engine_cpu": sample.engine_cpu,
        "engine_wait": sample.engine_wait,
        "worker_cpu_max": max(sample.worker_cpu.values(), default=None),
        "worker_wait_max": max(sample.worker_wait.values(), default=None),
        "program_cpu": generator.program_cpu if generator is not None else None,
        "machine_cpu": generator.machine_cpu if generator is not None else None,
        "hub_lag_ms": sample.hub_lag_s * 1000,
        "conductor_lag_ms": generator.conductor_lag_s * 1000 if generator is not None else None,
        "screen_lag_ms": tui_lag_s * 1000 if tui_lag_s is not None else None,
        "in_flight": sample.in_flight,
        "oldest_in_flight_s": sample.oldest_in_flight_s,
    }


class _WeightedMeans:
    def __init__(self) -> None:
        self._sums: dict[str, tuple[float, float, float]] = {}

    def add(self, values: Mapping[str, float | None], seconds: float) -> None:
        for name, value in values.items():
            if value is not None:
                weight, total, peak = self._sums.get(name, (0.0, 0.0, value))
                self._sums[name] = (weight + seconds, total + value * seconds, max(peak, value))

    def summaries(self) -> dict[str, MeanAndMax]:
        return {name: MeanAndMax(total / weight, peak) for name, (weight, total, peak) in self._sums.items()}


class GeneratorUseTotals:
    def __init__(self) -> None:
        self._gauges, self._workers, self._nodes = _WeightedMeans(), _WeightedMeans(), _WeightedMeans()
        self._machine = MeanCpuUse()
        self._empty = True

    def add(self, sample: SecondSample, generator: GeneratorSample | None) -> None:
        seconds = sample.end - sample.start
        if sample.warmup or seconds <= 0 or (seconds < _MIN_SAMPLE_S and not self._empty):
            return
        self._empty = False
        self._gauges.add(gauges_of(sample, generator), seconds)
        self._workers.add(sample.worker_cpu, seconds)
        if generator is not None:
            self._nodes.add(generator.node_cpu, seconds)
            self._machine.add(generator.usable_cpu, seconds)
            self._gauges.add({"others_cpu": generator.others_cpu}, seconds)

    def summary(self) -> GeneratorUse | None:
        """Return the generator's resource use so far, or None before the first sample."""
        if self._empty:
            return None
        gauges = self._gauges.summaries()
        others = gauges.pop("others_cpu", None)
        return GeneratorUse(
            gauges,
            self._workers.summaries(),
            self._nodes.summaries(),
            None if others is None else others.mean,
            self._machine.mean,
        )
