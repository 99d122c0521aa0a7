"""Finds the knee and the slope of a series of measurements. Pure arithmetic."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from statistics import StatisticsError, linear_regression

from confman_tui.results.statistics.two_samples import t_quantile

MIN_KNEE_POINTS = 3
MIN_KNEE_DISTANCE = 0.15
"""A knee's minimum distance from the straight line, as a share of the curve's height; less is noise."""


def knee_of_growth(users: Sequence[float], rates: Sequence[float]) -> int | None:
    """Return the index beyond which more users add little throughput; None if it grows steadily.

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
    above = [rate / top + x - 1 for x, rate in zip(xs, rates, strict=True)]
    found = _knee_index(above)
    # the curve does not end lower than it began
    return None if found == len(sizes) - 1 else found


def _knee_index(distances: Sequence[float]) -> int | None:
    """Return the index of the largest distance above the diagonal; None if it is too small to be a knee."""
    best = max(range(len(distances)), key=lambda index: (distances[index], -index))
    enough = max(1 / len(distances), MIN_KNEE_DISTANCE)
    return best if distances[best] >= enough * (1 - 1e-9) else None


@dataclass(frozen=True, slots=True)
class LinearFit:
    slope: float
    intercept: float
    r_squared: float
    slope_margin: float | None
    """Half the width of the slope's 95 % confidence interval; None with only two points, which always fit exactly."""


def fit_line(xs: Sequence[float], ys: Sequence[float]) -> LinearFit | None:
    """Fit a least-squares line (slope interval: Draper & Smith, 1.4); None with fewer than two different xs."""
    try:
        slope, start = linear_regression(xs, ys)
    except StatisticsError:
        return None
    mean = sum(ys) / len(ys)
    whole = sum((y - mean) ** 2 for y in ys)
    left = sum((y - start - slope * x) ** 2 for x, y in zip(xs, ys, strict=True))
    within = None
    if len(xs) > 2:
        middle = sum(xs) / len(xs)
        spread = sum((x - middle) ** 2 for x in xs)
        within = t_quantile(len(xs) - 2) * math.sqrt(left / (len(xs) - 2) / spread)
    return LinearFit(slope, start, 1.0 if whole == 0 else max(0.0, 1 - left / whole), within)
