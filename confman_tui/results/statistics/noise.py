"""Computes the spread of repeated runs, and whether two sets of runs differ by more than their spread. Each run is one
sample, because its requests share cluster and machine state and are not independent."""

import math
from collections.abc import Sequence
from statistics import fmean, median, stdev

from confman_tui.results.model import Change, Measure, Spread
from confman_tui.results.statistics.two_samples import error_of_means, t_quantile


def spread(values: Sequence[float]) -> Spread:
    """Return summary statistics with Student's 95 % interval of the mean. Raises ValueError without values."""
    if not values:
        raise ValueError("no values")
    mean = fmean(values)
    middle = median(values)
    deviation = low = high = None
    if len(values) > 1:
        deviation = stdev(values)
        half = t_quantile(len(values) - 1) * deviation / math.sqrt(len(values))
        low = mean - half
        high = mean + half
    return Spread(
        runs=len(values),
        median=middle,
        min=min(values),
        max=max(values),
        mean=mean,
        stdev=deviation,
        mad=median(abs(value - middle) for value in values),
        ci95_low=low,
        ci95_high=high,
    )


def difference(before: Sequence[float], after: Sequence[float], measure: Measure = "rps") -> Change | None:
    """Compare means by Welch's t-test at 95 %; None if a side is empty or the earlier mean is not positive. ``measure``
    only labels the result with the metric that was compared."""
    if not before or not after or fmean(before) <= 0:
        return None
    old = fmean(before)
    new = fmean(after)
    known = error_of_means(before, after)
    noise = None if known is None else t_quantile(int(known.degrees_of_freedom + 1e-9)) * known.error / old
    return Change(measure, old, new, (new - old) / old, noise)


def shown_interval(of_runs: Spread) -> tuple[float, float] | None:
    """Return the 95 % interval without its part below zero, where no rate or latency can be; None with one run."""
    if of_runs.ci95_low is None or of_runs.ci95_high is None:
        return None
    return max(of_runs.ci95_low, 0.0), of_runs.ci95_high


def relative_margin_text(margin: float, *, sign: str = "± ") -> str:
    """Format the margin of a rate or latency, given as a share of its value: ``± 4.2 %``. Nothing falls by more than
    all of it, so a wider one is ``-100 … +250 %``."""
    if margin > 1:
        return f"-100 … +{margin * 100:.0f} %"
    return f"{sign}{margin * 100:.1f} %"
