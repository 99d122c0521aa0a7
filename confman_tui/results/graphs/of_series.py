"""The graphs of a series: throughput and latency against what changed between its steps."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.results.formatting import milliseconds, rate
from confman_tui.results.graphs.model import Axis, Graph, Line, Mark, Point, Unit
from confman_tui.results.graphs.of_capacity import capacity_graphs
from confman_tui.results.model import ScenarioResult, Series, SeriesKind
from confman_tui.results.statistics.repeats import spreads, typical
from confman_tui.results.statistics.series_shape import knee_of, slope_of
from confman_tui.results.tables.series_table import slope_words, value_words

_EDGE = 0.04
"""The share of the axis that is left free at each end."""
_LATENCIES = (("p50", "p50_us"), ("p99", "p99_us"), ("max", "max_us"))


def series_graphs(series: Series) -> list[Graph]:
    if not series.points:
        return []
    if series.capacity is not None:
        return capacity_graphs(series, series.capacity)
    if series.kind is SeriesKind.ENTRIES:
        return [graph for name in series.scenarios if (graph := _cost(series, name)) is not None]
    name = series.scenarios[0]
    rates = _lines(series, name, (("ok", "rps"),))
    latencies = _lines(series, name, _LATENCIES)
    knee = knee_of(series)
    label = "" if knee is None else value_label(series.kind, knee.value)
    marks = () if knee is None else (Mark(knee.value, f"knee {label}", "knee", shorter=(label,)),)
    against = f"against {series.kind}"
    found = []
    if rates:
        axis = Axis.up_to(_highest(rates), unit=Unit.PER_SECOND)
        found.append(Graph(f"Throughput {against}", "Successful requests per second.", _x(series), axis, rates, marks))
    if latencies:
        axis = Axis.around([point[1] for line in latencies for point in line.points if point and line.kind == "line"])
        found.append(Graph(f"Latency {against}", "Milliseconds (logarithmic).", _x(series), axis, latencies, marks))
    return found


def _cost(series: Series, name: str) -> Graph | None:
    lines = _lines(series, name, _LATENCIES[:2])
    if not lines:
        return None
    axis, fitted = _x(series), slope_of(series, name)
    if fitted is not None:
        sizes = [size for size, _ in _steps(series, name)]
        ends = [(float(size), max(fitted.start + fitted.slope * size / 1000, 0.0)) for size in (min(sizes), max(sizes))]
        lines = (*lines, Line("fit", f"{slope_words(fitted)} ms per 1,000 keys", ends))
    about = "Milliseconds by number of keys in the cluster."
    return Graph(f"{name}: latency", about, axis, Axis.up_to(_highest(lines), unit=Unit.MILLISECONDS), lines)


def value_label(kind: SeriesKind, value: int) -> str:
    """Return a step's axis label, such as ``50``, ``10k`` or ``100KB``."""
    if kind is SeriesKind.PAYLOAD:
        return value_words(kind, value).replace(" ", "")
    return f"{value / 1000:.1f}".removesuffix(".0") + "k" if value >= 1000 else str(value)


def _steps(series: Series, name: str) -> list[tuple[int, ScenarioResult]]:
    """Return (x, result) of each step; in a sweep, x is the actual number of keys."""
    return [
        (result.entries_before if series.kind is SeriesKind.ENTRIES else point.value, result)
        for point in series.points
        for result in point.results
        if name in (result.name, result.of_scenario)
    ]


def _x(series: Series) -> Axis:
    values = [point.value for point in series.points]
    ticks = tuple((float(value), value_label(series.kind, value)) for value in values)
    low, high = float(min(values)), float(max(values))
    if series.kind is SeriesKind.PAYLOAD:
        by = max((high / max(low, 1.0)) ** _EDGE, 1.1)
        return Axis(max(low, 1.0) / by, high * by, log=True, named=ticks)
    return Axis(-high * _EDGE, high * (1 + _EDGE) or 1.0, named=ticks)


def _highest(lines: Sequence[Line]) -> float:
    """Return the top of the graph, cutting off the very wide confidence intervals of few runs."""
    line, ranges = (
        max((point[1] for one in lines if one.kind == kind for point in one.points if point), default=0.0)
        for kind in ("line", "ranges")
    )
    return max(line, min(ranges, 1.4 * line))


def _lines(series: Series, name: str, measures: Sequence[tuple[str, str]]) -> tuple[Line, ...]:
    """Return each metric's medians, and the confidence intervals of repeated steps."""
    found: list[Line] = []
    for role, measure in measures:
        points: list[Point] = []
        ranges: list[Point] = []
        tips, by = [], 1.0 if measure == "rps" else 1000.0
        for place, result in _steps(series, name):
            value, spread = typical(result, measure), spreads(result).get(measure)
            if value is None:
                continue
            points.append((place, value / by))
            shown = f"{rate(value)} req/s" if measure == "rps" else f"{role} {milliseconds(value)} ms"
            tips.append(f"{value_words(series.kind, place)}: {shown}")
            if spread is not None and spread.ci95_low is not None and spread.ci95_high is not None:
                ranges += [(place, max(spread.ci95_low, 0.0) / by), (place, spread.ci95_high / by)]
        if points:
            found.append(Line(role, "successful" if role == "ok" else role, points, tips=tips))
            found += [Line(role, "", ranges, "ranges")] if ranges else []
    return tuple(found)
