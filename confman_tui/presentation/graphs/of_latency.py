"""The graphs of the latencies of whole runs: by percentile, and as a histogram.

A graph by percentile stretches its horizontal axis, so that the tail can be seen:

- `percentile_graph` counts *nines*, as HdrHistogram's plots do: p90 is at 1, p99 at 2, and p99.9 at 3.
- `compared_percentiles_graph` uses the logarithm of the odds: p10 is at -0.95, p50 at 0, and p99 at about 2.

Latencies come in microseconds, and are drawn in milliseconds.
"""

import math
from collections.abc import Sequence
from itertools import accumulate, pairwise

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
    if outcome.read_histogram and outcome.write_histogram:
        measured = [
            Latencies.decode(outcome.read_histogram, "reads", "reads"),
            Latencies.decode(outcome.write_histogram, "writes", "writes"),
        ]
    else:
        measured = [Latencies.decode(outcome.histogram, "all", "all requests")]
    curves = list(measured)
    if outcome.uncorrected is not None:
        curves.append(Latencies.decode(outcome.uncorrected.histogram, "uncorrected", "uncorrected"))
    graphs = (percentile_graph(curves), histogram_graph(measured))
    return tuple(graph for graph in graphs if graph is not None)


def percentile_graph(runs: Sequence[Latencies]) -> Graph | None:
    """Plot latency by percentile as HdrHistogram does, up to 1 - 1/n for n requests; None without requests."""
    runs = [run for run in runs if run.buckets]
    if not runs:
        return None
    x = _nines_axis(max(run.request_count for run in runs))
    extremes_ms = []
    for run in runs:
        extremes_ms += [min(run.buckets) / 1000, max(run.buckets) / 1000]
    y = Axis.log_covering(extremes_ms)
    lines = []
    for run in runs:
        lines.append(Line(run.role, run.name, _percentile_step_curve(run, x, y), short_name=run.short_name))
        lines.append(_percentile_dots(run))
    return Graph("Latency by percentile", _ABOUT_PERCENTILES, x, y, tuple(lines))


def _nines(percent: float) -> float:
    return -math.log10(1 - percent / 100)


def _nines_axis(request_count: int) -> Axis:
    """Return an axis that ends at the slowest of so many requests, with a tick at each percentile before that."""
    end = max(1.0, math.log10(request_count))
    ticks = []
    for name, percent in PERCENTILES.items():
        if name != "p95" and _nines(percent) < end * 0.98:  # p95 would be too close to p90
            ticks.append((_nines(percent), name))
    return Axis(0.0, end, fixed_ticks=tuple(ticks))


def _percentile_dots(run: Latencies) -> Line:
    """Return a dot with a tooltip for each of the `PERCENTILES` that the run has enough requests for."""
    names = [name for name, percent in PERCENTILES.items() if not percentile_is_max(percent, run.request_count)]
    latencies_us = histogram_percentiles(run.buckets, [PERCENTILES[name] for name in names])
    points = []
    tooltips = []
    for name, us in zip(names, latencies_us, strict=True):
        points.append((_nines(PERCENTILES[name]), us / 1000))
        tooltips.append(f"{run.name} {name}: {milliseconds(us)} ms")
    return Line(run.role, "", points, "dots", tooltips=tooltips)


def _percentile_step_curve(run: Latencies, x: Axis, y: Axis) -> list[Point]:
    """Return a curve with a level step for each histogram bucket, from its first request to its last."""
    total = run.request_count
    points: list[Point] = []
    # the position of the last point, as a fraction of the graph's size
    last_x = -1.0
    last_y = -1.0
    count_before = 0
    for us, count_after in zip(run.buckets, accumulate(run.buckets.values()), strict=True):
        ms = us / 1000
        is_last_bucket = count_after == total
        for count in (count_before, count_after):
            share_slower = max(1 - count / total, 1 / total)
            nines = -math.log10(share_slower)
            distance = abs(x.position(nines) - last_x) + abs(y.position(ms) - last_y)
            if distance >= _MIN_POINT_DISTANCE or is_last_bucket:
                points.append((nines, ms))
                last_x = x.position(nines)
                last_y = y.position(ms)
        count_before = count_after
    return points


def histogram_graph(runs: Sequence[Latencies], bins: int = 60) -> Graph | None:
    """Plot the share of requests in logarithmic bins, marking a single run's percentiles; None without requests."""
    runs = [run for run in runs if run.buckets]
    if not runs:
        return None
    x = _latency_axis(runs)
    edges = [_log_between(x.low, x.high, index / bins) for index in range(bins + 1)]
    lines = []
    highest = 0.0
    for slot, run in enumerate(runs):
        percents = _percent_by_bin(run, x, bins)
        highest = max(highest, *percents)
        lines.append(_histogram_bars(run, percents, edges, slot, slot_count=len(runs)))
    marks = _percentile_marks(runs[0]) if len(runs) == 1 else ()
    y = Axis.up_to(highest, 3, AxisUnit.PER_CENT)
    return Graph("Latency histogram", _ABOUT_HISTOGRAM, x, y, tuple(lines), marks)


def _log_between(low: float, high: float, fraction: float) -> float:
    """Return the value at this fraction of the way from ``low`` to ``high`` on a logarithmic axis."""
    return float(low * (high / low) ** fraction)


def _histogram_bars(run: Latencies, percents: list[float], edges: list[float], slot: int, slot_count: int) -> Line:
    """Return a run's bars. Each bin is divided into slots, so that the bars of several runs stand side by side."""
    corners: list[Point] = []
    tooltips = []
    for (low, high), percent in zip(pairwise(edges), percents, strict=True):
        if not percent:
            continue
        left = _log_between(low, high, slot / slot_count)
        right = _log_between(low, high, (slot + 1) / slot_count)
        corners += [(left, 0.0), (right, percent)]
        tooltips.append(f"{run.name}: {three_digits(percent)} % took {three_digits(low)} to {three_digits(high)} ms")
    return Line(run.role, run.name, corners, "bars", tooltips=tooltips)


def _percentile_marks(run: Latencies) -> tuple[Mark, ...]:
    names = ("p50", "p95", "p99", "p99.9")
    latencies_us = histogram_percentiles(run.buckets, [PERCENTILES[name] for name in names])
    return tuple(Mark(us / 1000, text=name, role=name) for name, us in zip(names, latencies_us, strict=True))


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
        name = run.name if points else f"{run.name}: no successes"
        lines.append(Line(run.role, name, points))
    # an axis over a factor of 4 has a round value to show
    y = Axis(min(values_ms), max(*values_ms, 4 * min(values_ms)), log=True, unit=AxisUnit.MILLISECONDS)
    return Graph(title, _ABOUT_PERCENTILES, x, y, tuple(lines))


def _log_odds(percent: float) -> float:
    return math.log10(percent / (100 - percent))


def _percentile_points(run: Latencies, x: Axis) -> list[Point]:
    """Return evenly spaced points of (log odds, latency in ms), as far as the run has requests for them."""
    if not run.buckets:
        return []
    end = min(x.high, math.log10(run.request_count))
    places = [x.low + (end - x.low) * step / _CURVE_STEPS for step in range(_CURVE_STEPS + 1)]
    percents = [100 / (1 + 10**-place) for place in places]  # the inverse of _log_odds
    latencies_us = histogram_percentiles(run.buckets, percents)
    return [(place, us / 1000) for place, us in zip(places, latencies_us, strict=True)]


def _latency_axis(runs: Sequence[Latencies]) -> Axis:
    fastest = min(min(run.buckets) for run in runs) / 1000
    slowest = max(max(run.buckets) for run in runs) / 1000
    return Axis(fastest / 1.05, max(slowest * 1.05, fastest * 2), log=True, unit=AxisUnit.MILLISECONDS)


def _percent_by_bin(run: Latencies, x: Axis, bins: int) -> list[float]:
    percents = [0.0] * bins
    total = run.request_count
    for us, count in run.buckets.items():
        index = min(int(x.position(us / 1000) * bins), bins - 1)
        percents[index] += 100 * count / total
    return percents
