"""The graphs of a capacity search: on the dashboard while it runs, and on its page.

The search runs *trials* at fixed rates to find the highest rate at which a latency, such as p99, stays within a limit.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from itertools import chain

from confman_tui.features.capacity.objective import requirement_name
from confman_tui.features.capacity.trials import Capacity, TrialOutcome
from confman_tui.presentation.graphs.graph import Axis, AxisUnit, Graph, Line, Mark, Point
from confman_tui.presentation.graphs.of_series import y_values
from confman_tui.results.model import ScenarioResult
from confman_tui.results.series import RunSeries
from confman_tui.results.thresholds.grammar import ThresholdError, parse_saved

_ROOM_FOR_LABEL = 1.2
"""The axis reaches this far beyond the highest rate, for the running trial's label."""
_MAX_LINEAR_LIMITS = 3
"""In a few rows, only a linear axis tells the points near the limit apart. An overload needs a logarithmic one."""
_Trial = tuple[float, ScenarioResult]
"""The rate that a trial of a capacity search offered, and its result."""


def search_graph(series: RunSeries, capacity: Capacity, limit_us: float) -> Graph:
    """Return a graph of each finished trial's latency against its rate, with the limit and the running trial's rate.

    The latency is the one that the limit applies to, which is a trial's first threshold. A trial that failed while the
    load generator or this machine was saturated is drawn as inconclusive, since the cluster may not have been the
    limit. A void trial (stopped, or with an injected fault) says nothing about its rate, and is left out.
    """
    sustained: list[Point] = []
    failed: list[Point] = []
    inconclusive: list[Point] = []
    marks: list[Mark] = []
    for point, trial in zip(series.points, capacity.trials, strict=False):
        thresholds = point.results[0].thresholds
        if trial.outcome is TrialOutcome.VOID or not thresholds:
            continue
        latency_us = thresholds[0].value
        if latency_us is None:
            marks.append(Mark(trial.rate, "no latency", "alarm"))
        elif trial.outcome is TrialOutcome.SUSTAINED:
            sustained.append((trial.rate, latency_us / 1000))
        elif trial.local_limits:
            inconclusive.append((trial.rate, latency_us / 1000))
        else:
            failed.append((trial.rate, latency_us / 1000))
    if capacity.next_rate is not None:
        name = f"trial {len(capacity.trials) + 1}"
        marks.append(Mark(capacity.next_rate, f"{name}: {capacity.next_rate:,}", "text", short_labels=(name,)))

    rates = [trial.rate for trial in capacity.trials] + [capacity.next_rate or 0]
    x = Axis(0.0, max(*rates, 1) * _ROOM_FOR_LABEL, unit=AxisUnit.PER_SECOND)
    limit_ms = limit_us / 1000
    latencies_ms = [limit_ms, *(latency_ms for _, latency_ms in sustained + failed + inconclusive)]
    if max(latencies_ms) > _MAX_LINEAR_LIMITS * limit_ms:
        y = Axis.log_covering(latencies_ms)
    else:
        y = Axis.up_to(max(latencies_ms), unit=AxisUnit.MILLISECONDS)
    limit = Line("warn", f"limit: {capacity.objective}", [(0.0, limit_ms), (x.high, limit_ms)], short_name="limit")
    trials = (
        Line("ok", "sustained", sorted(sustained), "dots"),
        Line("alarm", "not sustained", sorted(failed), "crosses"),
        Line("text", "inconclusive", sorted(inconclusive), "crosses"),
    )
    lines = (limit, *(line for line in trials if line.points))
    return Graph(f"Latency by offered {capacity.unit}", "Milliseconds.", x, y, lines, tuple(marks))


def capacity_graphs(series: RunSeries, capacity: Capacity) -> list[Graph]:
    """Plot latency and throughput by offered rate, with a point for each trial. The list is empty without trials."""
    # a void trial was stopped or had a fault, so it says nothing about its rate
    trials: list[_Trial] = [
        (float(trial.rate), point.results[0])
        for point, trial in zip(series.points, capacity.trials, strict=False)
        if trial.outcome is not TrialOutcome.VOID and point.results[0].thresholds
    ]
    if not trials:
        return []

    def line(role: str, name: str, value_of: Callable[[ScenarioResult], float | None], unit: AxisUnit) -> Line:
        divisor = 1000 if unit is AxisUnit.MILLISECONDS else 1
        points = []
        for offered, result in trials:
            value = value_of(result)
            if value is not None:
                points.append((offered, value / divisor))
        points.sort()
        tooltips = [f"{x:,.0f} {capacity.unit}: {name} {y:,.1f} {unit}" for x, y in points]
        return Line(role, name, points, tooltips=tooltips)

    x = Axis.up_to(max(offered for offered, _ in trials), unit=AxisUnit.PER_SECOND)
    # a run's first threshold is the search's objective: the latency that a rate must keep
    _, first_result = trials[0]
    objective = first_result.thresholds[0]
    limit_ms = objective.limit / 1000
    name, short_name = _objective_names(objective.expression, trials)
    objective_line = line("p99", name, lambda result: result.thresholds[0].value, AxisUnit.MILLISECONDS)
    latencies = (
        Line("asked", "threshold", [(0.0, limit_ms), (x.high, limit_ms)]),
        line("p50", "p50", lambda result: result.outcome.p50_us, AxisUnit.MILLISECONDS),
        replace(objective_line, short_name=short_name),
    )
    rates = (
        Line("asked", "offered", [(0.0, 0.0), (x.high, x.high)]),
        line("ok", "achieved", lambda result: result.outcome.rps, AxisUnit.PER_SECOND),
    )
    at_least = "≥ " if capacity.is_lower_bound else ""
    marks = () if capacity.rps is None else (Mark(capacity.rps, f"{at_least}{capacity.rps:,}", "knee"),)
    y = Axis.log_covering(y_values(latencies, "line"))
    return [
        Graph(f"Latency by offered {capacity.unit}", "Milliseconds (logarithmic).", x, y, latencies, marks),
        Graph(f"Throughput by offered {capacity.unit}", "Successful requests per second.", x, x, rates, marks),
    ]


def _objective_names(expression: str, trials: Sequence[_Trial]) -> tuple[str, str]:
    """Return the name and the short name of the metric that the objective limits."""
    try:
        threshold = parse_saved(expression)
    except ThresholdError:  # from a file of another version
        return expression, ""
    operations = set(chain.from_iterable(result.outcome.operations for _, result in trials))
    return requirement_name(threshold, operations), requirement_name(threshold, ())
