"""The graphs of the latencies of whole runs: by percentile, and as a histogram."""

from __future__ import annotations

import math
from collections.abc import Sequence
from itertools import accumulate

from confman_tui.core.percentiles import histogram_percentiles, percentile_is_max
from confman_tui.core.text.numbers import milliseconds, three_digits
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.presentation.graphs.graph import Axis, AxisUnit, Graph, Line, Mark, Point
from confman_tui.results.latencies import Latencies

PERCENTILES = {"p50": 50.0, "p90": 90.0, "p95": 95.0, "p99": 99.0, "p99.9": 99.9, "p99.99": 99.99, "p99.999": 99.999}
_ABOUT_HISTOGRAM = "Per cent of the successful requests, by latency in milliseconds (logarithmic)."
_ABOUT_PERCENTILES = "Milliseconds (logarithmic) that this share of the successful requests did not exceed."
_TICK_PERCENTS = (10.0, 25.0, 50.0, 75.0, 90.0, 99.0, 99.9)
_MIN_REQUESTS_FOR_LONG_TAIL = 20_000
_CURVE_STEPS = 40
_MIN_POINT_DISTANCE = 1 / 500
"""Points of a curve that are closer than this fraction of the graph's size are merged."""


def latency_graphs(outcome: RunOutcome) -> tuple[Graph, ...]:
    """Plot a run's reads and writes (or all its requests) by percentile and as a histogram; nothing without any."""
    texts = {"reads": outcome.read_histogram, "writes": outcome.write_histogram}
    runs = [Latencies.decode(text, name, name) for name, text in texts.items() if text]
    if len(runs) < 2:
        runs = [Latencies.decode(outcome.histogram, "all", "all requests")]
    actual = outcome.uncorrected
    uncorrected = [Latencies.decode(actual.histogram, "uncorrected", "uncorrected")] if actual is not None else []
    return tuple(filter(None, (percentile_graph([*runs, *uncorrected]), histogram_graph(runs))))


def percentile_graph(runs: Sequence[Latencies]) -> Graph | None:
    """Plot latency by percentile as HdrHistogram does, up to 1 - 1/n for n requests; None without requests."""
    runs = [run for run in runs if run.buckets]
    if not runs:
        return None
    end = max(1.0, math.log10(max(run.request_count for run in runs)))
    y = Axis.log_covering([us / 1000 for run in runs for us in (min(run.buckets), max(run.buckets))])
    # nothing lies beyond the last request, and 95 would be too close to 90
    places = {name: -math.log10(1 - percent / 100) for name, percent in PERCENTILES.items() if name != "p95"}
    x = Axis(0.0, end, fixed_ticks=tuple((place, name) for name, place in places.items() if place < end * 0.98))
    lines = []
    for run in runs:
        lines.append(Line(run.role, run.name, _percentile_step_curve(run, x, y), short_name=run.short_name))
        known = {
            name: percent for name, percent in PERCENTILES.items() if not percentile_is_max(percent, run.request_count)
        }
        found = dict(zip(known, histogram_percentiles(run.buckets, known.values()), strict=True))
        points = [(-math.log10(1 - known[name] / 100), us / 1000) for name, us in found.items()]
        tips = [f"{run.name} {name}: {milliseconds(us)} ms" for name, us in found.items()]
        lines.append(Line(run.role, "", points, "dots", tooltips=tips))
    return Graph("Latency by percentile", _ABOUT_PERCENTILES, x, y, tuple(lines))


def _percentile_step_curve(run: Latencies, x: Axis, y: Axis) -> list[Point]:
    points: list[Point] = []
    last = (-1.0, -1.0)
    start, total = 0, run.request_count
    for us, upto in zip(run.buckets, accumulate(run.buckets.values()), strict=True):
        for count in (start, upto):
            at = -math.log10(max(1 - count / total, 1 / total))
            place = (x.position(at), y.position(us / 1000))
            if abs(place[0] - last[0]) + abs(place[1] - last[1]) >= _MIN_POINT_DISTANCE or upto == total:
                points.append((at, us / 1000))
                last = place
        start = upto
    return points


def histogram_graph(runs: Sequence[Latencies], bins: int = 60) -> Graph | None:
    """Plot the share of requests in logarithmic bins, marking a single run's percentiles; None without requests."""
    runs = [run for run in runs if run.buckets]
    if not runs:
        return None
    x = _latency_axis(runs)
    edges = [x.low * (x.high / x.low) ** (index / bins) for index in range(bins + 1)]
    lines, highest = [], 0.0
    for place, run in enumerate(runs):
        shares = _percent_by_bin(run, x, bins)
        highest = max(highest, *shares)
        corners: list[Point] = []
        tips = []
        for low, high, share in zip(edges, edges[1:], shares, strict=False):
            if share:
                # the runs' bars are side by side within a bin
                left, right = (low * (high / low) ** ((place + side) / len(runs)) for side in (0, 1))
                corners += [(left, 0.0), (right, share)]
                tips.append(f"{run.name}: {three_digits(share)} % took {three_digits(low)} to {three_digits(high)} ms")
        lines.append(Line(run.role, run.name, corners, "bars", tooltips=tips))
    named = ("p50", "p95", "p99", "p99.9") if len(runs) == 1 else ()
    ranked = histogram_percentiles(runs[0].buckets, [PERCENTILES[name] for name in named]) if named else []
    marks = tuple(Mark(us / 1000, name, name) for name, us in zip(named, ranked, strict=True))
    y = Axis.up_to(highest, 3, AxisUnit.PER_CENT)
    return Graph("Latency histogram", _ABOUT_HISTOGRAM, x, y, tuple(lines), marks)


def compared_percentiles_graph(runs: Sequence[Latencies], title: str) -> Graph | None:
    """Plot latency by percentile from p10 on; None without requests. The horizontal axis is the logarithm of the odds,
    which gives the median as much room as the tail. Each line ends where its run has too few requests."""
    if not any(run.buckets for run in runs):
        return None
    is_long = max(run.request_count for run in runs) >= _MIN_REQUESTS_FOR_LONG_TAIL
    percents = _TICK_PERCENTS if is_long else _TICK_PERCENTS[:-1]
    ticks = tuple((_log_odds(percent), f"p{percent:g}") for percent in percents)
    x = Axis(ticks[0][0], ticks[-1][0], fixed_ticks=ticks)
    lines = []
    values_ms = []
    for run in runs:
        points = _percentile_points(run, x)
        values_ms += [ms for _, ms in points]
        lines.append(Line(run.role, run.name if points else f"{run.name}: no successes", points))
    # an axis over a factor of 4 has a round value to show
    y = Axis(min(values_ms), max(*values_ms, 4 * min(values_ms)), log=True, unit=AxisUnit.MILLISECONDS)
    return Graph(title, _ABOUT_PERCENTILES, x, y, tuple(lines))


def _log_odds(percent: float) -> float:
    return math.log10(percent / (100 - percent))


def _percentile_points(run: Latencies, x: Axis) -> list[Point]:
    if not run.buckets:
        return []
    end = min(x.high, math.log10(run.request_count))
    places = [x.low + (end - x.low) * step / _CURVE_STEPS for step in range(_CURVE_STEPS + 1)]
    percents = [100 / (1 + 10**-place) for place in places]
    latencies_us = histogram_percentiles(run.buckets, percents)
    return [(place, us / 1000) for place, us in zip(places, latencies_us, strict=True)]


def _latency_axis(runs: Sequence[Latencies]) -> Axis:
    fastest = min(min(run.buckets) for run in runs) / 1000
    slowest = max(max(run.buckets) for run in runs) / 1000
    return Axis(fastest / 1.05, max(slowest * 1.05, fastest * 2), log=True, unit=AxisUnit.MILLISECONDS)


def _percent_by_bin(run: Latencies, x: Axis, bins: int) -> list[float]:
    shares = [0.0] * bins
    total = run.request_count
    for us, count in run.buckets.items():
        shares[min(int(x.position(us / 1000) * bins), bins - 1)] += 100 * count / total
    return shares
