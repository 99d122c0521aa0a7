"""The graphs of a capacity search: latency and throughput against the offered rate."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable
from contextlib import suppress
from statistics import median

from confman_tui.results.capacity import Capacity, TrialOutcome
from confman_tui.results.graphs.model import Axis, AxisUnit, Graph, Line, Mark
from confman_tui.results.model import RunSeries, ScenarioResult
from confman_tui.results.thresholds.grammar import ThresholdError, parse_saved
from confman_tui.results.thresholds.objective import requirement_name


def capacity_graphs(series: RunSeries, capacity: Capacity) -> list[Graph]:
    """Return graphs with one point per offered rate, the median of its trials. The list is empty without trials."""
    by_rate = defaultdict[int, list[ScenarioResult]](list)
    for point, trial in zip(series.points, capacity.trials, strict=False):
        if trial.outcome is not TrialOutcome.VOID:
            by_rate[trial.rate] += [result for result in point.results if result.thresholds]
    if not any(by_rate.values()):
        return []

    def line(role: str, name: str, value: Callable[[ScenarioResult], float | None], unit: AxisUnit) -> Line:
        scale = 1000 if unit is AxisUnit.MILLISECONDS else 1
        known = {rate: [one for one in map(value, results) if one is not None] for rate, results in by_rate.items()}
        points = [(float(rate), median(values) / scale) for rate, values in sorted(known.items()) if values]
        return Line(
            role, name, points, tooltips=[f"{x:,.0f} {capacity.unit}: {name} {y:,.1f} {unit}" for x, y in points]
        )

    x = Axis.up_to(max(by_rate), unit=AxisUnit.PER_SECOND)
    trials = [result for results in by_rate.values() for result in results]
    limit_ms, limited = trials[0].thresholds[0].limit / 1000, trials[0].thresholds[0].expression
    with suppress(ThresholdError):  # from a file of another version
        limited = requirement_name(parse_saved(limited), {kind for one in trials for kind in one.outcome.operations})
    latencies = (
        Line("asked", "threshold", [(0.0, limit_ms), (x.high, limit_ms)]),
        line("p50", "p50", lambda result: result.outcome.p50_us, AxisUnit.MILLISECONDS),
        line("p99", limited, lambda run: run.thresholds[0].value, AxisUnit.MILLISECONDS),
    )
    rates = (
        Line("asked", "offered", [(0.0, 0.0), (x.high, x.high)]),
        line("ok", "successful", lambda result: result.outcome.rps, AxisUnit.PER_SECOND),
    )
    marks = () if capacity.rps is None else (Mark(capacity.rps, f"{capacity.rps:,}", "knee"),)
    y = Axis.log_covering([point[1] for one in latencies for point in one.points if point])
    return [
        Graph(f"Latency by offered {capacity.unit}", "Milliseconds (logarithmic).", x, y, latencies, marks),
        Graph(f"Throughput by offered {capacity.unit}", "Successful requests per second.", x, x, rates, marks),
    ]
