"""Graphs of commit rate, replication lag, WAL fsync time and database size."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from itertools import groupby

from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.results.graphs.model import Axis, Line, Point
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.charts.graphs import TimePlot, seconds_per_point_for
from confman_tui.tui.charts.palette import member_role
from confman_tui.tui.charts.spec import GraphSpec
from confman_tui.tui.charts.ticks import LinearScale
from confman_tui.tui.history.history import History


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

    def __init__(self, vital: HealthMetric = HEALTH_METRICS[0]) -> None:
        super().__init__()
        self.vital = vital
        self._scale = LinearScale()

    def spec(self, axis: TimeAxis, history: History, width: int, height: int) -> GraphSpec | None:
        self.seconds_per_point = seconds_per_point_for(axis.span)
        series: dict[str, list[Point | None]] = {}
        samples = history.health_store.between(axis.start, min(axis.end, axis.now))
        for _, group in groupby(samples, lambda health: health.at // self.seconds_per_point):
            period = list(group)
            values = [self.vital.values(health) for health in period]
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
        top = self._scale.fit(max(highest, self.vital.min_axis_top), min(max((height - 2) // 2, 2), 6), axis.now)
        return self._annotated_spec(lines, Axis(0.0, top), axis, history, (width, height))
