"""Builds the graphs of a comparison, with the old and the new runs on common scales."""

from confman_tui.core.text.cell_width import one_line
from confman_tui.measurement.sample import merged_latencies
from confman_tui.presentation.graphs.graph import Axis, Graph, Line
from confman_tui.presentation.graphs.of_latency import compared_percentiles_graph, histogram_graph, percentile_graph
from confman_tui.results.comparison.metrics import CLIENT_STALL, OVERALL_LATENCIES
from confman_tui.results.comparison.model import MetricComparison, RunComparison, Side, SignificanceTest
from confman_tui.results.comparison.text import DISPLAY_DIVISORS, DISPLAY_UNITS, format_value
from confman_tui.results.latencies import Latencies

_BAR_GRAPH_METRICS = ("without_writes_s", CLIENT_STALL.name, "capacity_rps")
"""The metrics that get a bar graph, with a bar for each run or drill round, in display order."""
_BAR_GRAPH_METRICS_IF_REPEATED = ("rps", "p99_us", "reads_p99_us", "writes_p99_us")


def comparison_graphs(comparison: RunComparison, bins: int = 60) -> list[Graph]:
    """Return bar graphs of the main metrics, followed by latency graphs unless the runs are drills."""
    sides = list(zip(("before", "after"), comparison.side_names, (comparison.old, comparison.new), strict=True))
    sides = [(role, one_line(f"{word}: {side.label}" if side.label else word, 40), side) for role, word, side in sides]
    is_of_rounds = comparison.old.sample_kind == "round"
    names = list(_BAR_GRAPH_METRICS)
    if max(comparison.old.runs, comparison.new.runs) > 1:
        names += _BAR_GRAPH_METRICS_IF_REPEATED
    bars = [
        _bar_graph(compared, sides)
        for compared in filter(None, map(comparison.metric, names))
        if is_of_rounds or max(*compared.old_values, *compared.new_values, 0.0) > compared.metric.floor
    ]
    last_words = [one_line(side.label, 35).rpartition(" ")[2] for _, _, side in sides]
    short_names = last_words if len(set(last_words)) > 1 else comparison.side_names
    latencies = [
        Latencies(_merged_histogram(side), role, name, short)
        for (role, name, side), short in zip(sides, short_names, strict=True)
    ]
    return [*bars, *filter(None, (percentile_graph(latencies), histogram_graph(latencies, bins)))]


def overview_graph(comparison: RunComparison) -> Graph | None:
    """Plot both sides' latency by percentile; of drills and capacity searches, which have none, the main metric."""
    old = Latencies(_merged_histogram(comparison.old), "before", "old")
    new = Latencies(_merged_histogram(comparison.new), "after", "new")
    graph = compared_percentiles_graph([old, new], f"Latency of {comparison.title} by percentile")
    return graph or next(iter(comparison_graphs(comparison)), None)


def _bar_graph(comparison: MetricComparison, sides: list[tuple[str, str, Side]]) -> Graph:
    """Plot one metric with a bar per run. ``sides`` is a (colour key, legend name, runs) each for old and new runs."""
    metric = comparison.metric
    unit = DISPLAY_UNITS[comparison.metric.unit]
    counted = sides[0][2].sample_kind
    scale = DISPLAY_DIVISORS.get(metric.unit, 1)
    average = "median" if metric.method is SignificanceTest.MANN_WHITNEY else "mean"
    lines = []
    ticks = []
    left = 0.5
    each = zip(sides, (comparison.old_values, comparison.new_values), (comparison.old, comparison.new), strict=True)
    for (role, name, _), values, middle in each:
        corners = [
            corner
            for at, value in enumerate(values)
            for corner in ((left + at + 0.1, 0.0), (left + at + 0.9, value / scale))
        ]
        lines.append(
            Line(
                role,
                name,
                corners,
                "bars",
                tooltips=[f"{format_value(sample, metric.unit)} {unit}" for sample in values],
            )
        )
        ticks.append((left + len(values) / 2, f"{average} {format_value(middle, metric.unit)} {unit}"))
        left += len(values) + 1
    y = Axis.up_to(max(*comparison.old_values, *comparison.new_values, 0.0) / scale, 3)
    title = f"{metric.label if metric in OVERALL_LATENCIES else metric.label.capitalize()} by {counted} ({unit})"
    about = f"{'Higher' if metric.more_is_better else 'Lower'} is better."
    return Graph(title, about, Axis(0.0, left - 0.5, fixed_ticks=tuple(ticks)), y, tuple(lines))


def _merged_histogram(side: Side) -> dict[int, int]:
    """Merge the histograms of all old or all new runs into request counts keyed by latency in µs."""
    return dict(sorted(merged_latencies(Latencies.decode(text).buckets for text in side.histograms).items()))
