"""Builds the graphs of a series of runs: throughput and latency against the parameter that was varied.

A series has a *step*, a `SeriesPoint`, for each value of that parameter. In a capacity search, the steps are its
*trials*, each at one offered rate. A *role*, such as ``ok``, ``asked`` or ``knee``, is the key that selects a colour.
"""

from collections.abc import Sequence

from confman_tui.core.text.numbers import milliseconds, rate
from confman_tui.presentation.graphs.graph import Axis, AxisUnit, Graph, Line, Mark, Point
from confman_tui.results.curve import knee_of, slope_of
from confman_tui.results.model import ScenarioResult, SeriesKind
from confman_tui.results.series import RunSeries
from confman_tui.results.series_text import slope_text, step_value_text
from confman_tui.results.statistics.noise import shown_interval
from confman_tui.results.statistics.repeats import median_of, spread_by_metric

_AXIS_END_MARGIN_FRACTION = 0.04
_LATENCY_LABELS_AND_FIELDS = (("p50", "p50_us"), ("p99", "p99_us"), ("max", "max_us"))


def series_graphs(series: RunSeries) -> list[Graph]:
    if not series.points:
        return []
    if series.kind is SeriesKind.ENTRIES:
        by_scenario = [_latency_by_key_count(series, scenario) for scenario in series.scenarios]
        return [graph for graph in by_scenario if graph is not None]

    scenario = series.scenarios[0]
    rates = _metric_lines(series, scenario, (("ok", "rps"),))
    latencies = _metric_lines(series, scenario, _LATENCY_LABELS_AND_FIELDS)
    x = _x_axis(series)
    marks = _knee_marks(series)
    graphs = []
    if rates:
        y = Axis.up_to(_y_limit(rates), unit=AxisUnit.PER_SECOND)
        graphs.append(Graph(f"Throughput against {series.kind}", "Successful requests per second.", x, y, rates, marks))
    if latencies:
        y = Axis.log_covering(y_values(latencies, "line"))
        graphs.append(Graph(f"Latency against {series.kind}", "Milliseconds (logarithmic).", x, y, latencies, marks))
    return graphs


def _knee_marks(series: RunSeries) -> tuple[Mark, ...]:
    """Mark the step at which throughput levels off, if there is one."""
    knee = knee_of(series)
    if knee is None:
        return ()
    label = step_tick_label(series.kind, knee.value)
    return (Mark(knee.value, f"knee {label}", "knee", short_labels=(label,)),)


def y_values(lines: Sequence[Line], kind: str) -> list[float]:
    values = []
    for line in lines:
        if line.kind == kind:
            values += [point[1] for point in line.points if point]
    return values


def _latency_by_key_count(series: RunSeries, scenario: str) -> Graph | None:
    """Plot p50 and p99 of one scenario of a key-count sweep, and the straight line that was fitted to its latency."""
    lines = _metric_lines(series, scenario, _LATENCY_LABELS_AND_FIELDS[:2])
    if not lines:
        return None
    fit = slope_of(series, scenario)
    if fit is not None:
        key_counts = [keys for keys, _ in _step_results(series, scenario)]
        ends = []
        for keys in (min(key_counts), max(key_counts)):
            fitted_ms = fit.intercept + fit.slope * keys / 1000
            ends.append((float(keys), max(fitted_ms, 0.0)))
        lines = (*lines, Line("fit", f"{slope_text(fit)} ms per 1,000 keys", ends))
    about = "Milliseconds by number of keys in the cluster."
    y = Axis.up_to(_y_limit(lines), unit=AxisUnit.MILLISECONDS)
    return Graph(f"{scenario}: latency", about, _x_axis(series), y, lines)


def step_tick_label(kind: SeriesKind, value: int) -> str:
    if kind is SeriesKind.PAYLOAD:
        return step_value_text(kind, value).replace(" ", "")
    if value >= 1000:
        return f"{value / 1000:.1f}".removesuffix(".0") + "k"
    return str(value)


def _step_results(series: RunSeries, scenario: str) -> list[tuple[int, ScenarioResult]]:
    """Return (x, result) of each step: x is the varied parameter or, in a key-count sweep, the counted keys."""
    steps = []
    for point in series.points:
        for result in point.results:
            if scenario in (result.name, result.catalogue_name):
                x = result.entries_before if series.kind is SeriesKind.ENTRIES else point.value
                steps.append((x, result))
    return steps


def _x_axis(series: RunSeries) -> Axis:
    values = [point.value for point in series.points]
    ticks = tuple((float(value), step_tick_label(series.kind, value)) for value in values)
    low = float(min(values))
    high = float(max(values))
    if series.kind is SeriesKind.PAYLOAD:
        low = max(low, 1.0)
        margin_factor = max((high / low) ** _AXIS_END_MARGIN_FRACTION, 1.1)
        return Axis(low / margin_factor, high * margin_factor, log=True, fixed_ticks=ticks)
    return Axis(-high * _AXIS_END_MARGIN_FRACTION, high * (1 + _AXIS_END_MARGIN_FRACTION) or 1.0, fixed_ticks=ticks)


def _y_limit(lines: Sequence[Line]) -> float:
    """Return the top of the y axis, which clips confidence intervals at 1.4 times the highest point of any line."""
    highest_point = max(y_values(lines, "line"), default=0.0)
    highest_interval = max(y_values(lines, "ranges"), default=0.0)
    return max(highest_point, min(highest_interval, 1.4 * highest_point))


def _metric_lines(series: RunSeries, scenario: str, metrics: Sequence[tuple[str, str]]) -> tuple[Line, ...]:
    """Return a line of medians, and confidence intervals, for each (colour key, field name) in ``metrics``."""
    lines: list[Line] = []
    for role, metric in metrics:
        is_throughput = metric == "rps"
        divisor = 1.0 if is_throughput else 1000.0  # latencies are drawn in ms
        points: list[Point] = []
        interval_ends: list[Point] = []
        tooltips = []
        for x, result in _step_results(series, scenario):
            value = median_of(result, metric)
            if value is None:
                continue
            points.append((x, value / divisor))
            shown = f"{rate(value)} req/s" if is_throughput else f"{role} {milliseconds(value)} ms"
            tooltips.append(f"{step_value_text(series.kind, x)}: {shown}")
            spread = spread_by_metric(result).get(metric)
            if spread is not None:
                interval_ends += [(x, end / divisor) for end in shown_interval(spread) or ()]
        if points:
            lines.append(Line(role, "successful" if role == "ok" else role, points, tooltips=tooltips))
        if interval_ends:
            lines.append(Line(role, "", interval_ends, "ranges"))
    return tuple(lines)
