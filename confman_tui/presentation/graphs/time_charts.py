"""Builds a report's graphs over time: throughput, latency, failures and cluster lanes.

`TimeChartData` has the run's requests twice. Its ``rows`` are the samples of a second or more, which the tooltip shows.
Its ``steps`` are what is drawn, and can be as short as a tenth of a second. A *lane* is a row of coloured periods, such
as one node's states. A `Mark` is a vertical line or a shaded period behind a graph's lines.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from confman_tui.clients.failure_causes import CAUSE_TEXT, Cause
from confman_tui.cluster.states import STATE_TEXT
from confman_tui.core.text.numbers import clock_time, format_elapsed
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
    0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14_400, 21_600, 43_200, 86_400,
)  # fmt: skip
_MAX_TICK_INTERVALS = 10
_OTHER_SPANS_LEGEND = {
    "no-leader": "no leader known",
    "no-writes": "write downtime",
    "stall": "client stall",
    "not-observed": "not observed",
}


def time_charts(data: TimeChartData) -> TimeGraphs:
    """Return the graphs that have something to show, each with its height, and the lanes below them."""
    graphs: list[tuple[Graph | None, int]] = []
    if data.rows:
        graphs.append((throughput_graph(data), 170))
        graphs.append((_latency_graph(data), 190))
        graphs.append((_failures_graph(data), 90))
    graphs.append((_watch_or_lease_graph(data, WATCH_GRAPH), 170))
    graphs.append((_watch_or_lease_graph(data, LEASE_GRAPH), 170))
    shown = [(graph, height) for graph, height in graphs if graph]
    return TimeGraphs(shown, _cluster_swimlanes(data), _hover_data(data))


def _time_axis(length_s: float) -> Axis:
    fitting = [interval_s for interval_s in _TICK_INTERVALS_S if length_s / interval_s <= _MAX_TICK_INTERVALS]
    interval_s = float(min(fitting, default=_TICK_INTERVALS_S[-1]))
    tick_count = int(length_s / interval_s + 1e-9) + 1
    ticks = tuple((index * interval_s, format_elapsed(index * interval_s)) for index in range(tick_count))
    return Axis(0.0, length_s, unit=AxisUnit.SECONDS, fixed_ticks=ticks)


def _event_marks(data: TimeChartData) -> tuple[Mark, ...]:
    """Return what every graph shows behind its lines: shaded periods, faults and elections."""
    marks = []
    if data.warmup_s:
        marks.append(Mark(0.0, "warm-up, not measured", "warmup", data.warmup_s))
    marks += data.gap_marks  # client stalls, and other times without a success that are not write downtime
    marks += [Mark(downtime.start_s, downtime.tooltip, "gap", downtime.end_s) for downtime in data.downtime_spans]
    marks += [mark for mark in data.incident_marks if mark.role in (IncidentKind.FAULT, IncidentKind.ELECTION)]
    return tuple(marks)


def _y_values(lines: Iterable[Line]) -> list[float]:
    values = []
    for line in lines:
        values += [point[1] for point in line.points if point is not None]
    return values


def throughput_graph(data: TimeChartData) -> Graph:
    """Plot the successful requests per second, with reads stacked on writes, and an open loop's target."""

    def rate_points(count: Callable[[RequestStep], float]) -> list[Point]:
        points = sample_points(data.steps, data.origin, lambda step: _rate(count(step), step))
        return [point for point in points if point is not None]

    rows = data.rows
    lines: list[Line] = []
    writes: list[Point] = []
    if any(row.writes_ok for row in rows):
        writes = rate_points(lambda step: step.writes_ok)
        lines.append(Line("writes", "writes", writes, "area"))
    if any(row.reads_ok for row in rows):
        reads_and_writes = rate_points(lambda step: step.reads_ok + step.writes_ok)
        lines.append(Line("reads", "reads", reads_and_writes, "area", floor=writes))
    highest = max(_y_values(lines), default=1.0)
    if any(row.rate for row in rows):
        target = sample_points(rows, data.origin, lambda row: row.rate)
        lines.append(Line("asked", "target (--rate)", target))
        highest = max(highest, *(row.rate or 0.0 for row in rows))

    about = "Successful requests per second"
    about += ", reads on top of writes." if len(lines) > 1 else "."
    about += _step_length_text(data, "the mean of")
    y = Axis.up_to(highest * 1.03, unit=AxisUnit.PER_SECOND)
    return Graph("Throughput", about, _time_axis(data.length_s), y, tuple(lines), _event_marks(data))


def _latency_graph(data: TimeChartData) -> Graph | None:
    percentile_lines = latency_lines(data.steps, data.origin)
    latencies_ms = _y_values(percentile_lines)
    waits_ms = _y_values(data.wait_lines)
    if not latencies_ms and not waits_ms:
        return None
    # a request that was refused within microseconds must not stretch the axis downwards
    fastest_ms = min(latencies_ms, default=0.0)
    y = Axis.log_covering(latencies_ms + [wait_ms for wait_ms in waits_ms if wait_ms > fastest_ms])

    about = "Milliseconds (logarithmic); the percentiles are of the requests that succeeded."
    if data.seconds_per_step < 1:
        about += f" Each step is {data.seconds_per_step:g} s, or longer where that has too few requests."
    else:
        about += _step_length_text(data, "the max of")
    lines = (*percentile_lines, *data.wait_lines)
    return Graph("Latency", about, _time_axis(data.length_s), y, lines, _event_marks(data))


def _watch_or_lease_graph(data: TimeChartData, view: StreamGraphDefinition) -> Graph | None:
    roles = [f"member-{number}" for number in range(9)]
    lines = view.lines(data.streams, data.origin, data.name_of, roles)
    values = _y_values(lines)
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
    highest = max(_y_values(lines))
    about = "Failed requests per second, by cause." + _step_length_text(data, "the mean of")
    return Graph("Failures", about, _time_axis(data.length_s), Axis.up_to(highest, 3), lines, _event_marks(data))


def _rate(count: float, step: RequestStep) -> float:
    return count / max(step.end - step.start, 1e-3)


def _step_length_text(data: TimeChartData, aggregation: str) -> str:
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
    """Return the tooltip data as one list per field, so that field names are not repeated for each sample. For the same
    reason, ``leader`` has indexes into ``leaders``, and ``marks`` has only the samples with any, by their index."""
    rows = chart.rows
    leaders = list(dict.fromkeys(row.leader for row in rows if row.leader is not None))
    marks = {}
    for index, row in enumerate(rows):
        if row.marks:
            marks[index] = tuple(chart.name_of.in_quoted_text(mark) for mark in row.marks)
    return {
        "length": round(chart.length_s, 3),
        "t": [round(row.at - chart.origin, 3) for row in rows],
        "s": [round(row.seconds, 3) for row in rows],
        "clock": [clock_time(row.at) for row in rows],
        "ok": [row.ok for row in rows],
        "failed": [_failures_text(row.failed) or 0 for row in rows],
        "p50": [_rounded_ms(row.p50_us) for row in rows],
        "p95": [_rounded_ms(row.p95_us) for row in rows],
        "p99": [_rounded_ms(row.p99_us) for row in rows],
        "max": [_rounded_ms(row.max_us) for row in rows],
        "leaders": [chart.name_of(leader) for leader in leaders],
        "leader": [None if row.leader is None else leaders.index(row.leader) for row in rows],
        "term": [row.term for row in rows],
        "marks": marks,
    }


def _failures_text(failed: Mapping[Cause, int]) -> str:
    return ", ".join(f"{count:,} {CAUSE_TEXT[cause]}" for cause, count in failed.items())


def _rounded_ms(us: int | None) -> float | None:
    return None if us is None else round(us / 1000, 3)
