"""Finds the throughput's shape and knee, and the latency's slope, in a series: runs that differ in one setting.

Each value of that setting is a *step*, a `SeriesPoint`, with a result for each scenario. Only a series over key counts
runs several scenarios, so the functions on throughput read a step's first result.

The knee is found with Kneedle. Scale the users and the throughput so that the largest of each is 1. Steady growth then
lies on the diagonal, and the knee is the step that lies furthest above it, if that is far enough.

Example: 10, 20 and 40 users get 500, 950 and 1,000 requests a second. Scaled, these are (0.25, 0.5), (0.5, 0.95) and
(1, 1), which lie 0.25, 0.45 and 0 above the diagonal. So the knee is at 20 users.
"""

import math
from collections.abc import Sequence
from enum import Enum, auto
from itertools import pairwise
from statistics import StatisticsError, linear_regression

import msgspec

from confman_tui.results.model import ScenarioResult, SeriesKind
from confman_tui.results.series import RunSeries, SeriesPoint
from confman_tui.results.statistics.repeats import median_of, values_of
from confman_tui.results.statistics.two_samples import t_quantile

MIN_KNEE_POINTS = 3
MIN_KNEE_DISTANCE = 0.15
"""A knee's minimum distance from the straight line, as a share of the curve's height; less is noise."""
MIN_REQUESTS_PER_USER = 10
_LEVEL_RATIO = 1.1
"""Throughputs that differ by less than this factor are level."""
_MIN_SHARE_OF_RATE = 0.97
_MAX_UNSERVED_SHARE = 0.01


class CurveShape(Enum):
    """What the throughput of a series did, in all repeats."""

    GREW = auto()
    """It rose at each step."""
    LEVELLED_OFF = auto()
    FELL = auto()
    """It fell from the best step to the last."""
    UNCLEAR = auto()


def knee_of_growth(users: Sequence[float], rates: Sequence[float]) -> int | None:
    """Return the index beyond which more users add little throughput; None if throughput grows steadily.

    This is offline Kneedle with S = 1 (Satopää et al., ICDCS Workshops 2011): the highest point of the normalized curve
    above the diagonal, if by at least 1 / (n - 1). Here the origin is a point too, so that the first step can be the
    knee, and `MIN_KNEE_DISTANCE` filters noise. ``users`` must be positive and ascending.
    """
    if len(users) < MIN_KNEE_POINTS or max(rates) <= 0:
        return None
    xs = [user / users[-1] for user in users]
    ys = [rate / max(rates) for rate in rates]
    return _knee_index([y - x for x, y in zip(xs, ys, strict=True)])


def knee_of_decline(sizes: Sequence[float], rates: Sequence[float]) -> int | None:
    """Return the index of the largest size before throughput falls; None if it never falls or falls from the start.
    This is `knee_of_growth` over log sizes, which must be positive and ascending."""
    if len(sizes) < MIN_KNEE_POINTS or max(rates) <= 0:
        return None
    span = math.log(sizes[-1] / sizes[0])
    xs = [math.log(size / sizes[0]) / span for size in sizes]
    top = max(rates)
    # here the diagonal falls from (0, 1) to (1, 0)
    above_diagonal = [rate / top + x - 1 for x, rate in zip(xs, rates, strict=True)]
    knee = _knee_index(above_diagonal)
    # a knee at the last size means that throughput has not fallen
    return None if knee == len(sizes) - 1 else knee


def _knee_index(distances: Sequence[float]) -> int | None:
    """Return the first index with the largest distance above the diagonal; None if that is too small to be a knee."""
    farthest = max(range(len(distances)), key=lambda index: (distances[index], -index))
    min_distance = max(1 / len(distances), MIN_KNEE_DISTANCE)
    return farthest if distances[farthest] >= min_distance * (1 - 1e-9) else None


class LinearFit(msgspec.Struct, frozen=True):
    slope: float
    intercept: float
    r_squared: float
    slope_margin: float | None
    """Half the width of the slope's 95 % confidence interval; None with only two points, which always fit exactly."""


def fit_line(xs: Sequence[float], ys: Sequence[float]) -> LinearFit | None:
    """Fit a least-squares line (slope interval: Draper & Smith, 1.4); None with fewer than two different xs."""
    try:
        slope, intercept = linear_regression(xs, ys)
    except StatisticsError:
        return None
    mean_y = sum(ys) / len(ys)
    total_squares = sum((y - mean_y) ** 2 for y in ys)
    residual_squares = sum((y - intercept - slope * x) ** 2 for x, y in zip(xs, ys, strict=True))
    r_squared = 1.0 if total_squares == 0 else max(0.0, 1 - residual_squares / total_squares)

    slope_margin = None
    degrees_of_freedom = len(xs) - 2
    if degrees_of_freedom > 0:
        mean_x = sum(xs) / len(xs)
        x_squares = sum((x - mean_x) ** 2 for x in xs)
        slope_margin = t_quantile(degrees_of_freedom) * math.sqrt(residual_squares / degrees_of_freedom / x_squares)
    return LinearFit(slope, intercept, r_squared, slope_margin)


def usable_points(series: RunSeries) -> tuple[SeriesPoint, ...]:
    """Return the steps that were completed and had successful requests, unless the load generator was at its limit or
    stood still, or the count was too small for the step's users."""
    return tuple(
        point
        for point in series.points
        if len(point.results) == len(series.scenarios)
        and all(map(_is_usable, point.results))
        and not has_too_small_count(series, point)
    )


def has_too_small_count(series: RunSeries, point: SeriesPoint) -> bool:
    """Return whether a step in a series of users had so few requests for each that its users were idle for much of it.

    Example: 95 users send 100 requests in two rounds, as 50 users do. So throughput levels off on any server."""
    count = point.results[0].count
    return series.kind is SeriesKind.USERS and count is not None and count < MIN_REQUESTS_PER_USER * point.value


def _is_usable(result: ScenarioResult) -> bool:
    return is_whole_step(result) and bool(median_of(result, "rps")) and result.generator_bound is None


def is_whole_step(result: ScenarioResult) -> bool:
    """Return whether the load ran from the step's start to its end."""
    return not (result.outcome.stopped_early or result.load_standstills)


def knee_of(series: RunSeries) -> SeriesPoint | None:
    """Return the step at the throughput's knee, or None. Only a series of user counts or payload sizes has a knee."""
    points = usable_points(series)
    if series.kind not in (SeriesKind.USERS, SeriesKind.PAYLOAD) or not points:
        return None
    values = [float(point.value) for point in points]
    rates = [median_rps(point) for point in points]
    find_knee = knee_of_growth if series.kind is SeriesKind.USERS else knee_of_decline
    index = find_knee(values, rates)
    return None if index is None else points[index]


def shape_of(points: Sequence[SeriesPoint]) -> CurveShape:
    """Return the shape of two or more usable steps."""
    best = _rates_of(max(points, key=median_rps))
    last = _rates_of(points[-1])
    if min(best) > _LEVEL_RATIO * max(last):
        return CurveShape.FELL
    if all(_grew(before, after) for before, after in pairwise(points)):
        return CurveShape.GREW
    at_end = [*best, *_rates_of(points[-2]), *last]
    is_level = max(at_end) <= _LEVEL_RATIO * min(at_end) and not _grew(*points[-2:])
    return CurveShape.LEVELLED_OFF if is_level else CurveShape.UNCLEAR


def _grew(before: SeriesPoint, after: SeriesPoint) -> bool:
    """Return whether throughput rose by `_LEVEL_RATIO`, or by half as much as the load if that is less.

    Example: from 10 to 11 users, the load rises by 10 %, so a rise of 5 % is enough.
    """
    needed_ratio = min(_LEVEL_RATIO, (1 + after.value / before.value) / 2)
    return min(_rates_of(after)) > needed_ratio * max(_rates_of(before))


def _rates_of(point: SeriesPoint) -> list[float]:
    return values_of(point.results[0], "rps")


def achieved_rate(result: ScenarioResult, offered: float) -> bool:
    """Return whether each repeat's throughput was the offered rate, and none ended with a backlog."""
    if any(run.outcome.unserved > _MAX_UNSERVED_SHARE * run.outcome.requests for run in result.parts or [result]):
        return False
    return min(values_of(result, "rps")) >= _MIN_SHARE_OF_RATE * offered


def median_rps(point: SeriesPoint) -> float:
    return median_of(point.results[0], "rps") or 0.0


def slope_of(series: RunSeries, scenario: str, metric: str = "p50_us") -> LinearFit | None:
    """Fit a line to the latency in ms over the key count in thousands; None with fewer than two key counts."""
    thousands_of_keys = []
    latencies_ms = []
    for point in usable_points(series):
        for result in point.results:
            if result.name != scenario:
                continue
            latency_us = median_of(result, metric)
            if latency_us is not None:
                thousands_of_keys.append(result.entries_before / 1000)
                latencies_ms.append(latency_us / 1000)
    return fit_line(thousands_of_keys, latencies_ms)
