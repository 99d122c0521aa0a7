"""Graphs of the nodes' health: health check latency, heartbeats, WAL fsyncs, commits, lag and database size."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from itertools import chain, groupby

from confman_tui.clients.metrics.activity import NodeActivity
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.results.graphs.model import Axis, Line, Point
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.charts.graphs import TimePlot, seconds_per_point_for
from confman_tui.tui.charts.palette import member_role
from confman_tui.tui.charts.spec import GraphSpec
from confman_tui.tui.charts.ticks import LinearScale
from confman_tui.tui.history.history import History
from confman_tui.tui.node_names import name_of

_MAX_NODES = 5
"""The maximum number of nodes drawn; more lines would be unreadable."""
_MIN_MS = 5.0
"""The upper bound of the metrics' smallest histogram bucket; shorter durations are drawn at this height."""


class HealthPlot(TimePlot):
    """A line per node: each second's slowest health check, in milliseconds on a logarithmic axis."""

    TITLE = "health check latency · ms, log"

    def spec(self, axis: TimeAxis, history: History, width: int, height: int) -> GraphSpec | None:
        """Describe the graph for the renderer, at a size of ``width`` by ``height`` cells."""
        leader = history.timeline.roles.leader.latest_value
        lines = []
        for place, node in enumerate(history.nodes[:_MAX_NODES]):
            points: list[Point | None] = []
            for at, seconds in history.slowest_polls(node, axis.start, axis.end):
                x = at + 0.5 - axis.start
                points += [None] if points and points[-1] and x - points[-1][0] > 1.6 else []
                points.append((x, seconds * 1000))
            name, sign = name_of(node, self.names), "★ " * (node == leader)
            lines.append(Line(member_role(place), sign + name, points, short_name=name))
        return self._log_ms_spec(lines, axis, history, width, height)


class HeartbeatPlot(TimePlot):
    """Plots the slowest heartbeat and WAL fsync of each metrics scrape, in ms on a logarithmic axis."""

    def spec(self, axis: TimeAxis, history: History, width: int, height: int) -> GraphSpec | None:
        found = {
            node: sorted(history.metrics.spans(node, axis.start, axis.end), key=lambda span: span.since)
            for node in history.nodes
        }
        beats = [point for spans in found.values() for point in _peak_segments(spans, "heartbeats", axis)]
        p99 = " p99" if any(span.flushes.p99_ms or span.heartbeats.p99_ms for span in chain(*found.values())) else ""
        lines = []
        for place, (node, spans) in enumerate(found.items()):
            name, points = name_of(node, self.names), _peak_segments(spans, "flushes", axis)
            lines.append(Line(member_role(place), f"fsync{p99} {name}", points, short_name=name))
        # the heartbeats last, so that no fsync line hides them
        lines.append(Line("good", f"heartbeat{p99}", beats, short_name="p99" if p99 else ""))
        return self._log_ms_spec(lines, axis, history, width, height)


def _peak_segments(intervals: Iterable[NodeActivity], field: str, axis: TimeAxis) -> list[Point | None]:
    """Return a horizontal segment per scrape interval, at the peak in ms of ``field`` (heartbeats or WAL fsyncs)."""
    points: list[Point | None] = []
    for span in intervals:
        if (found := getattr(span, field)).count:
            height = max(found.peak_ms, _MIN_MS)
            points += [(span.since - axis.start, height), (span.until - axis.start, height), None]
    return points


@dataclass(frozen=True, slots=True)
class HealthMetric:
    """One cluster health metric that has a graph. Not every cluster reports every metric."""

    title: str
    values: Callable[[ClusterHealth], Mapping[str, float | None]]
    """Returns the values keyed by member name; a cluster-wide value has the empty string as its key."""
    is_reported: Callable[[ClusterHealth], bool]
    empty_text: str = "no data in this period"
    min_axis_top: float = 1.0
    """The axis reaches at least this value, so that noise stays flat."""


HEALTH_METRICS = (
    HealthMetric("Raft commits/s", lambda health: {"": health.commits_per_s}, lambda health: True),
    HealthMetric(
        "replication lag · entries",
        lambda health: {member.name: member.lag_entries for member in health.members},
        lambda health: any(member.lag_entries is not None for member in health.members),
        min_axis_top=20,
    ),
    HealthMetric(
        "WAL fsync p99 · ms",
        lambda health: {member.name: member.latest_fsync_p99_ms for member in health.members},
        lambda health: any(member.fsyncs for member in health.members),
        "no fsync in this period",
    ),
    HealthMetric(
        "database size · MB",
        lambda health: {member.name: member.db_bytes and member.db_bytes / 2**20 for member in health.members},
        lambda health: any(member.db_bytes for member in health.members),
    ),
)


class HealthMetricPlot(TimePlot):
    """A line per member, or an area for the cluster, on a linear axis; each point is the maximum of its period."""

    def __init__(self, metric: HealthMetric = HEALTH_METRICS[0]) -> None:
        super().__init__()
        self.metric = metric
        self._scale = LinearScale()

    def spec(self, axis: TimeAxis, history: History, width: int, height: int) -> GraphSpec | None:
        self.seconds_per_point = seconds_per_point_for(axis.span)
        series: dict[str, list[Point | None]] = {}
        samples = history.health_store.between(axis.start, min(axis.end, axis.now))
        for _, group in groupby(samples, lambda health: health.at // self.seconds_per_point):
            period = list(group)
            values = [self.metric.values(health) for health in period]
            for name in values[-1]:
                peak = max((value for one in values if (value := one.get(name)) is not None), default=None)
                series.setdefault(name, []).append(None if peak is None else (period[-1].at - axis.start, peak))
        lines = [
            Line(member_role(place), name, points) if name else Line("ok", "", points, "area")
            for place, (name, points) in enumerate(series.items())
            if any(points)
        ]
        if not lines:
            self.legend = ()
            return None
        if self._view_changed(axis):
            self._scale.reset()
        highest = max(point[1] for line in lines for point in line.points if point)
        top = self._scale.fit(max(highest, self.metric.min_axis_top), min(max((height - 2) // 2, 2), 6), axis.now)
        return self._annotated_spec(lines, Axis(0.0, top), axis, history, (width, height))
