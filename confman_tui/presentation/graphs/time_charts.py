"""Builds a report's graphs over time: throughput, latency, failures and cluster lanes."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from confman_tui.cluster.states import STATE_TEXT
from confman_tui.core.text.numbers import clock_time, format_elapsed
from confman_tui.measurement.failure_causes import CAUSE_TEXT, Cause
from confman_tui.presentation.graphs.chart_data import TimeChartData
from confman_tui.presentation.graphs.graph import Axis, AxisUnit, Graph, Line, Mark, Point, Swimlanes, TimeGraphs
from confman_tui.presentation.graphs.over_time import (
    LEASE_GRAPH,
    WATCH_GRAPH,
    StreamGraphDefinition,
    failure_lines,
    latency_lines,
    sample_points,
)
from confman_tui.results.seconds_bucket import RequestStep
from confman_tui.results.timeline.incident_text import IncidentKind

_TICK_INTERVALS_S = (
    *(0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900),
    *(1800, 3600, 7200, 14_400, 21_600, 43_200, 86_400),
)
_OTHER_SPANS_LEGEND = {
    "no-leader": "no leader known",
    "no-writes": "write downtime",
    "stall": "client stall",
    "not-observed": "not observed",
}


def time_charts(data: TimeChartData) -> TimeGraphs:
    graphs = (
        [(throughput_graph(data), 170), (_latency_graph(data), 190), (_failures_graph(data), 90)] if data.rows else []
    )
    graphs += [(_watch_or_lease_graph(data, view), 170) for view in (WATCH_GRAPH, LEASE_GRAPH)]
    shown = [(graph, height) for graph, height in graphs if graph]
    return TimeGraphs(shown, _cluster_swimlanes(data), _hover_data(data))


def _time_axis(length_s: float) -> Axis:
    step = next((float(step) for step in _TICK_INTERVALS_S if length_s / step <= 10), 86_400.0)
    ticks = tuple((index * step, format_elapsed(index * step)) for index in range(int(length_s / step + 1e-9) + 1))
    return Axis(0.0, length_s, unit=AxisUnit.SECONDS, fixed_ticks=ticks)


def _event_marks(data: TimeChartData) -> tuple[Mark, ...]:
    warmup = [Mark(0.0, "warm-up, not measured", "warmup", data.warmup_s)] if data.warmup_s else []
    gaps = [Mark(gap.start_s, gap.tooltip, "gap", gap.end_s) for gap in data.downtime_spans]
    lines = [flag for flag in data.incident_marks if flag.role in (IncidentKind.FAULT, IncidentKind.ELECTION)]
    return (*warmup, *data.gap_marks, *gaps, *lines)


def throughput_graph(data: TimeChartData) -> Graph:
    rows = data.rows

    def rates(count: Callable[[RequestStep], float]) -> list[Point]:
        return list(filter(None, sample_points(data.steps, data.origin, lambda step: _rate(count(step), step))))

    lines: list[Line] = []
    if any(row.writes_ok for row in rows):
        lines.append(Line("writes", "writes", rates(lambda step: step.writes_ok), "area"))
    if any(row.reads_ok for row in rows):
        floor = [point for line in lines for point in line.points if point is not None]
        lines.append(Line("reads", "reads", rates(lambda step: step.reads_ok + step.writes_ok), "area", floor))
    highest = max((point[1] for line in lines for point in line.points if point is not None), default=1.0)
    if any(row.rate for row in rows):
        target = sample_points(rows, data.origin, lambda row: row.rate)
        lines.append(Line("asked", "target (--rate)", target))
        highest = max(highest, *(row.rate or 0.0 for row in rows))
    about = "Successful requests per second" + (", reads on top of writes." if len(lines) > 1 else ".")
    x = _time_axis(data.length_s)
    y = Axis.up_to(highest * 1.03, unit=AxisUnit.PER_SECOND)
    return Graph("Throughput", about + _point_span_text(data, "the mean of"), x, y, tuple(lines), _event_marks(data))


def _latency_graph(data: TimeChartData) -> Graph | None:
    lines = latency_lines(data.steps, data.origin)
    drawn = [point[1] for line in lines for point in line.points if point]
    waited = [point[1] for line in data.wait_lines for point in line.points if point]
    if not (drawn or waited):
        return None
    # a refusal within microseconds does not stretch the axis
    drawn += [value for value in waited if value > min(drawn, default=0.0)]
    lines += data.wait_lines
    about = "Milliseconds (logarithmic); the percentiles are of the requests that succeeded."
    if data.seconds_per_step < 1:
        about += f" Each step is {data.seconds_per_step:g} s, or longer where that has too few requests."
    else:
        about += _point_span_text(data, "the max of")
    return Graph(
        "Latency", about, _time_axis(data.length_s), Axis.log_covering(drawn), tuple(lines), _event_marks(data)
    )


def _watch_or_lease_graph(data: TimeChartData, view: StreamGraphDefinition) -> Graph | None:
    lines = view.lines(data.streams, data.origin, data.name_of, [f"member-{number}" for number in range(9)])
    values = [point[1] for line in lines for point in line.points if point]
    if not values:
        return None
    title = f"{view.title.capitalize()} latency"
    about = f"{view.caption} At the end: {view.status(data.streams[-1])}."
    return Graph(title, about, _time_axis(data.length_s), Axis.log_covering(values), tuple(lines), _event_marks(data))


def _failures_graph(data: TimeChartData) -> Graph | None:
    def rates(step: RequestStep) -> dict[Cause, float]:
        return {cause: _rate(count, step) for cause, count in step.failed.items()}

    lines = tuple(failure_lines(data.steps, data.origin, rates).values())
    if not lines:
        return None
    highest = max(point[1] for line in lines for point in line.points if point)
    about = "Failed requests per second, by cause." + _point_span_text(data, "the mean of")
    return Graph("Failures", about, _time_axis(data.length_s), Axis.up_to(highest, 3), lines, _event_marks(data))


def _rate(count: float, step: RequestStep) -> float:
    return count / max(step.end - step.start, 1e-3)


def _point_span_text(data: TimeChartData, aggregation: str) -> str:
    return f" Each step is {aggregation} {data.seconds_per_step:g} s."


def _cluster_swimlanes(data: TimeChartData) -> Swimlanes:
    about = "The leader, its term, and each node's state."
    states = {f"state-{state}": text for state, text in STATE_TEXT.items()}
    legend = {**states, **_OTHER_SPANS_LEGEND}
    flags = [
        (flag.x, flag.text, flag.role)
        for flag in data.incident_marks
        if flag.role in (IncidentKind.FAULT, IncidentKind.LOAD)
    ]
    return Swimlanes("Cluster", about, data.lanes, _time_axis(data.length_s), legend, flags, _event_marks(data))


def _hover_data(chart: TimeChartData) -> dict[str, Any]:
    """Return the tooltip data as one list per field, so that field names are not repeated for each sample."""
    rows = chart.rows
    leaders = list(dict.fromkeys(row.leader for row in rows if row.leader is not None))
    milliseconds = {
        name: [None if us is None else round(us / 1000, 3) for row in rows for us in (getattr(row, field),)]
        for name, field in (("p50", "p50_us"), ("p95", "p95_us"), ("p99", "p99_us"), ("max", "max_us"))
    }
    failed = [
        ", ".join(f"{count:,} {CAUSE_TEXT[cause]}" for cause, count in row.failed.items()) if row.failed else 0
        for row in rows
    ]
    marks = {index: tuple(map(chart.name_of.in_quoted_text, row.marks)) for index, row in enumerate(rows) if row.marks}
    return {
        "length": round(chart.length_s, 3),
        "t": [round(row.at - chart.origin, 3) for row in rows],
        "s": [round(row.seconds, 3) for row in rows],
        "clock": [clock_time(row.at) for row in rows],
        "ok": [row.ok for row in rows],
        "failed": failed,
        **milliseconds,
        "leaders": [chart.name_of(leader) for leader in leaders],
        "leader": [None if row.leader is None else leaders.index(row.leader) for row in rows],
        "term": [row.term for row in rows],
        "marks": marks,
    }
