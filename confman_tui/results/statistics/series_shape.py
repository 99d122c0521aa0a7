"""Finds the knee of a series' throughput and the slope of its latencies."""

from __future__ import annotations

from confman_tui.results.model import RunSeries, ScenarioResult, SeriesKind, SeriesPoint
from confman_tui.results.statistics.curve import LinearFit, fit_line, knee_of_decline, knee_of_growth
from confman_tui.results.statistics.repeats import median_of


def usable_points(series: RunSeries) -> tuple[SeriesPoint, ...]:
    """Return the steps that were completed, had successful requests, and were not limited by the load generator."""
    return tuple(
        point
        for point in series.points
        if len(point.results) == len(series.scenarios) and all(map(_is_usable, point.results))
    )


def _is_usable(result: ScenarioResult) -> bool:
    return not result.outcome.stopped_early and result.outcome.rps > 0 and result.generator_bound is None


def knee_of(series: RunSeries) -> SeriesPoint | None:
    """Return the step at the throughput curve's knee; None without a knee, or unless users or payload size vary."""
    points = usable_points(series)
    if series.kind not in (SeriesKind.USERS, SeriesKind.PAYLOAD) or not points:
        return None
    values = [float(point.value) for point in points]
    rates = [median_rps(point) for point in points]
    rule = knee_of_growth if series.kind is SeriesKind.USERS else knee_of_decline
    found = rule(values, rates)
    return None if found is None else points[found]


def median_rps(point: SeriesPoint) -> float:
    return median_of(point.results[0], "rps") or 0.0


def slope_of(series: RunSeries, scenario: str, metric: str = "p50_us") -> LinearFit | None:
    """Fit a line to the latency in ms over the key count in thousands; None with fewer than two key counts."""
    pairs = [
        (result.entries_before / 1000, value / 1000)
        for point in usable_points(series)
        for result in point.results
        if result.name == scenario and (value := median_of(result, metric)) is not None
    ]
    return fit_line([x for x, _ in pairs], [y for _, y in pairs])
