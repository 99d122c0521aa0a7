"""Builds the graphs of a series of runs: throughput and latency against the parameter that was varied."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace

from confman_tui.core.text.numbers import milliseconds, rate
from confman_tui.presentation.graphs.graph import Axis, AxisUnit, Graph, Line, Mark, Point
from confman_tui.results.capacity import Capacity, TrialOutcome
from confman_tui.results.model import RunSeries, ScenarioResult, SeriesKind
from confman_tui.results.series_text import slope_text, step_value_text
from confman_tui.results.statistics.curve import knee_of, slope_of
from confman_tui.results.statistics.noise import shown_interval
from confman_tui.results.statistics.repeats import median_of, spread_by_metric
from confman_tui.results.thresholds.grammar import ThresholdError, parse_saved
from confman_tui.results.thresholds.objective import requirement_name

_AXIS_END_MARGIN_FRACTION = 0.04
_LATENCY_LABELS_AND_FIELDS = (("p50", "p50_us"), ("p99", "p99_us"), ("max", "max_us"))


def series_graphs(series: RunSeries) -> list[Graph]:
    if not series.points:
        return []
    if series.capacity is not None:
        return capacity_graphs(series, series.capacity)
    if series.kind is SeriesKind.ENTRIES:
        return [graph for name in series.scenarios if (graph := _latency_by_key_count(series, name)) is not None]
    name = series.scenarios[0]
    rates = _metric_lines(series, name, (("ok", "rps"),))
    latencies = _metric_lines(series, name, _LATENCY_LABELS_AND_FIELDS)
    knee = knee_of(series)
    label = "" if knee is None else step_tick_label(series.kind, knee.value)
    marks = () if knee is None else (Mark(knee.value, f"knee {label}", "knee", short_labels=(label,)),)
    against = f"against {series.kind}"
    found = []
    if rates:
        axis = Axis.up_to(_y_limit(rates), unit=AxisUnit.PER_SECOND)
        found.append(
            Graph(f"Throughput {against}", "Successful requests per second.", _x_axis(series), axis, rates, marks)
        )
    if latencies:
        axis = Axis.log_covering(
            [point[1] for line in latencies for point in line.points if point and line.kind == "line"]
        )
        found.append(
            Graph(f"Latency {against}", "Milliseconds (logarithmic).", _x_axis(series), axis, latencies, marks)
        )
    return found


def _latency_by_key_count(series: RunSeries, scenario: str) -> Graph | None:
    lines = _metric_lines(series, scenario, _LATENCY_LABELS_AND_FIELDS[:2])
    if not lines:
        return None
    axis = _x_axis(series)
    fitted = slope_of(series, scenario)
    if fitted is not None:
        sizes = [size for size, _ in _step_results(series, scenario)]
        ends = [
            (float(size), max(fitted.intercept + fitted.slope * size / 1000, 0.0)) for size in (min(sizes), max(sizes))
        ]
        lines = (*lines, Line("fit", f"{slope_text(fitted)} ms per 1,000 keys", ends))
    about = "Milliseconds by number of keys in the cluster."
    return Graph(f"{scenario}: latency", about, axis, Axis.up_to(_y_limit(lines), unit=AxisUnit.MILLISECONDS), lines)


def step_tick_label(kind: SeriesKind, value: int) -> str:
    if kind is SeriesKind.PAYLOAD:
        return step_value_text(kind, value).replace(" ", "")
    return f"{value / 1000:.1f}".removesuffix(".0") + "k" if value >= 1000 else str(value)


def _step_results(series: RunSeries, scenario: str) -> list[tuple[int, ScenarioResult]]:
    """Return (x, result) of each step: x is the varied parameter or, in a key-count sweep, the counted keys."""
    return [
        (result.entries_before if series.kind is SeriesKind.ENTRIES else point.value, result)
        for point in series.points
        for result in point.results
        if scenario in (result.name, result.catalogue_name)
    ]


def _x_axis(series: RunSeries) -> Axis:
    values = [point.value for point in series.points]
    ticks = tuple((float(value), step_tick_label(series.kind, value)) for value in values)
    low = float(min(values))
    high = float(max(values))
    if series.kind is SeriesKind.PAYLOAD:
        by = max((high / max(low, 1.0)) ** _AXIS_END_MARGIN_FRACTION, 1.1)
        return Axis(max(low, 1.0) / by, high * by, log=True, fixed_ticks=ticks)
    return Axis(-high * _AXIS_END_MARGIN_FRACTION, high * (1 + _AXIS_END_MARGIN_FRACTION) or 1.0, fixed_ticks=ticks)


def _y_limit(lines: Sequence[Line]) -> float:
    """Return the top of the y axis, which clips confidence intervals at 1.4 times the highest point of any line."""
    line, ranges = (
        max((point[1] for one in lines if one.kind == kind for point in one.points if point), default=0.0)
        for kind in ("line", "ranges")
    )
    return max(line, min(ranges, 1.4 * line))


def _metric_lines(series: RunSeries, scenario: str, metrics: Sequence[tuple[str, str]]) -> tuple[Line, ...]:
    """Return a line of medians, and confidence intervals, for each (colour key, field name) in ``metrics``."""
    found: list[Line] = []
    for role, measure in metrics:
        points: list[Point] = []
        ranges: list[Point] = []
        tips = []
        scale = 1.0 if measure == "rps" else 1000.0
        for place, result in _step_results(series, scenario):
            value = median_of(result, measure)
            if value is None:
                continue
            points.append((place, value / scale))
            shown = f"{rate(value)} req/s" if measure == "rps" else f"{role} {milliseconds(value)} ms"
            tips.append(f"{step_value_text(series.kind, place)}: {shown}")
            if (spread := spread_by_metric(result).get(measure)) is not None:
                ranges += [(place, end / scale) for end in shown_interval(spread) or ()]
        if points:
            found.append(Line(role, "successful" if role == "ok" else role, points, tooltips=tips))
        if ranges:
            found.append(Line(role, "", ranges, "ranges"))
    return tuple(found)


def capacity_graphs(series: RunSeries, capacity: Capacity) -> list[Graph]:
    """Return graphs with a point for each row of the table of trials. The list is empty without trials."""
    trials = [
        (float(trial.rate), point.results[0])
        for point, trial in zip(series.points, capacity.trials, strict=False)
        if trial.outcome is not TrialOutcome.VOID and point.results[0].thresholds
    ]
    if not trials:
        return []

    def line(role: str, name: str, value: Callable[[ScenarioResult], float | None], unit: AxisUnit) -> Line:
        scale = 1000 if unit is AxisUnit.MILLISECONDS else 1
        points = sorted((offered, y / scale) for offered, result in trials if (y := value(result)) is not None)
        return Line(
            role, name, points, tooltips=[f"{x:,.0f} {capacity.unit}: {name} {y:,.1f} {unit}" for x, y in points]
        )

    x = Axis.up_to(max(offered for offered, _ in trials), unit=AxisUnit.PER_SECOND)
    objective = trials[0][1].thresholds[0]
    limit_ms = objective.limit / 1000
    limited = objective.expression
    short = ""
    with suppress(ThresholdError):  # from a file of another version
        threshold = parse_saved(limited)
        limited = requirement_name(threshold, {kind for _, trial in trials for kind in trial.outcome.operations})
        short = requirement_name(threshold, ())
    latencies = (
        Line("asked", "threshold", [(0.0, limit_ms), (x.high, limit_ms)]),
        line("p50", "p50", lambda result: result.outcome.p50_us, AxisUnit.MILLISECONDS),
        replace(line("p99", limited, lambda run: run.thresholds[0].value, AxisUnit.MILLISECONDS), short_name=short),
    )
    rates = (
        Line("asked", "offered", [(0.0, 0.0), (x.high, x.high)]),
        line("ok", "achieved", lambda result: result.outcome.rps, AxisUnit.PER_SECOND),
    )
    marks = () if capacity.rps is None else (Mark(capacity.rps, f"{capacity.rps:,}", "knee"),)
    y = Axis.log_covering([point[1] for line in latencies for point in line.points if point])
    return [
        Graph(f"Latency by offered {capacity.unit}", "Milliseconds (logarithmic).", x, y, latencies, marks),
        Graph(f"Throughput by offered {capacity.unit}", "Successful requests per second.", x, x, rates, marks),
    ]
