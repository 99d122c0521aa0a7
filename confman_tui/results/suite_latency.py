"""The two numbers that stand for a suite: the p50 of writes, and that of reads.

Each is the p50 of one scenario, since a percentile of several would follow whichever sent the most requests. It is
the first in the catalogue that only writes, or only reads: ``write-1u`` and ``read-1u`` of the default scenarios.
Numbers of different scenarios can't be compared, so each comes with its scenario's name."""

from collections.abc import Collection, Sequence
from statistics import median

import msgspec

from confman_tui.core.text.numbers import format_target_rate
from confman_tui.results.manifest import Manifest
from confman_tui.results.model import ScenarioResult
from confman_tui.results.statistics.repeats import median_of
from confman_tui.settings.scenarios import CATALOGUE

_WRITE_SHARES = {"writes": 1.0, "reads": 0.0}


class SuiteLatency(msgspec.Struct, frozen=True):
    requests: str
    """``writes`` or ``reads``."""
    scenario: str
    """The scenario that it is taken from, with its actual users and any fixed rate."""
    p50_us: float | None
    """The median over the scenario's repeats; None if it was not measured."""


def latencies_of_results(results: Sequence[ScenarioResult]) -> list[SuiteLatency]:
    """Return the p50 of writes, then that of reads. One that no scenario sends alone is left out."""
    by_name = {result.catalogue_name: result for result in results}
    latencies = []
    for requests, name in _source_scenarios(by_name).items():
        result = by_name[name]
        scenario = _with_rate(result.shown_name, result.rate)
        latencies.append(SuiteLatency(requests, scenario, median_of(result, "p50_us")))
    return latencies


def latencies_of_saved_runs(runs: Sequence[Manifest]) -> list[SuiteLatency]:
    """Return the same as `latencies_of_results`, for a suite's saved runs with all their repeats."""
    latencies = []
    for requests, name in _source_scenarios({run.of_scenario for run in runs}).items():
        repeats = [run for run in runs if run.of_scenario == name]
        measured_us = [run.metrics.p50_us for run in repeats if run.metrics.p50_us is not None]
        scenario = _with_rate(repeats[-1].shown_name, repeats[-1].rate)
        latencies.append(SuiteLatency(requests, scenario, median(measured_us) if measured_us else None))
    return latencies


def _source_scenarios(catalogue_names: Collection[str]) -> dict[str, str]:
    """Return the name of the scenario that stands for ``writes``, and of that for ``reads``."""
    present = [scenario for scenario in CATALOGUE if scenario.name in catalogue_names]
    sources = {}
    for requests, write_share in _WRITE_SHARES.items():
        fitting = [scenario.name for scenario in present if scenario.write_share == write_share]
        if fitting:
            sources[requests] = fitting[0]
    return sources


def _with_rate(name: str, rate: float | None) -> str:
    return name if rate is None else f"{name} at {format_target_rate(rate)}"
