"""Graphs of the nodes' health: health check latency, heartbeats, WAL fsyncs, commits, lag and database size."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain, pairwise

from confman_tui.clients.metrics.activity import NodeActivity
from confman_tui.cluster.health.model import ClusterHealth, Role
from confman_tui.presentation.graphs.gap_reasons import GapReason, unpolled_periods
from confman_tui.tui.charts.columns import ColumnValues, Grid
from confman_tui.tui.charts.gaps import ColumnGaps, reading_gaps
from confman_tui.tui.charts.graphs import Plot, PlotView, Series, TimePlot
from confman_tui.tui.charts.palette import member_role
from confman_tui.tui.node_names import name_of
from confman_tui.tui.time_series.samples import OLD_ASSESSMENT_INTERVAL_S

_MIN_MS = 5.0
"""The upper bound of the metrics' smallest histogram bucket; shorter durations are drawn at this height."""


class HealthPlot(TimePlot):
    """A line per node: each second's slowest health check, in milliseconds on a logarithmic axis."""

    def plot(self, view: PlotView) -> Plot:
        history = view.history
        grid = view.grid
        leader = history.timeline.roles.leader.latest_value
        lines = [
            Series(
                ("★ " if node == leader else "") + name_of(node, view.names),
                member_role(place),
                grid.peaks(
                    (since, until, took * 1000)
                    for since, until, took in history.slowest_polls(node, grid.start, grid.end)
                ),
            )
            for place, node in enumerate(history.nodes)
        ]
        return Plot("ping: health check latency · ms, log", lines=lines, log_ms=True)


class HeartbeatPlot(TimePlot):
    """Plots the slowest heartbeat and WAL fsync of each metrics scrape, in ms on a logarithmic axis."""

    placeholders = ("no heartbeat round or WAL fsync reported",)

    def plot(self, view: PlotView) -> Plot:
        grid = view.grid
        found = {node: list(view.history.metrics.spans(node, grid.start, grid.end)) for node in view.history.nodes}
        every = list(chain(*found.values()))
        p99 = " p99" if any(span.flushes.p99_ms or span.heartbeats.p99_ms for span in every) else ""
        lines = [
            Series(f"fsync{p99} {name_of(node, view.names)}", member_role(place), _peaks_ms(spans, "flushes", grid))
            for place, (node, spans) in enumerate(found.items())
        ]
        # the heartbeats last, so that no fsync line hides them
        lines.append(Series(f"heartbeat{p99}", "good", _peaks_ms(every, "heartbeats", grid)))
        gaps = _gaps(view, lines, ((span.since, span.until) for span in every))
        return Plot("slowest heartbeat and WAL fsync · ms, log", lines=lines, log_ms=True, gaps=gaps)


def _gaps(view: PlotView, series: Sequence[Series], observed: Iterable[tuple[float, float]]) -> ColumnGaps:
    """Return the gaps of a graph that has no value in an ``observed`` period if the nodes had nothing to do."""
    known = [GapReason.NO_LOAD if seen else None for seen in view.grid.peaks((*period, 1.0) for period in observed)]
    return reading_gaps(view.grid, [one.values for one in series], view.axis.now, known)


def _peaks_ms(intervals: Iterable[NodeActivity], field: str, grid: Grid) -> ColumnValues:
    """Return each column's peak of ``field`` (heartbeats or WAL fsyncs), from the scrape intervals that cover it."""
    return grid.peaks(
        (span.since, span.until, max(found.peak_ms, _MIN_MS))
        for span in intervals
        if (found := getattr(span, field)).count
    )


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
    is_idle: Callable[[ClusterHealth], bool] = lambda health: False
    """Whether a missing value means that there was nothing to measure."""
    precedes_ping: bool = False
    """Whether ``watch`` shows it above the graph of the health checks."""


HEALTH_METRICS = (
    HealthMetric(
        "Raft commits/s",
        lambda health: {"": health.commits_per_s},
        lambda health: health.commits_per_s is not None or any(one.lag_entries is not None for one in health.members),
        precedes_ping=True,
    ),
    HealthMetric(
        "replication lag per follower · entries",
        lambda health: {one.name: None if one.role is Role.LEADER else one.lag_entries for one in health.members},
        lambda health: any(member.lag_entries is not None for member in health.members),
        min_axis_top=20,
        precedes_ping=True,
    ),
    HealthMetric(
        "WAL fsync p99 · ms",
        lambda health: {member.name: member.latest_fsync_p99_ms for member in health.members},
        lambda health: any(member.fsyncs for member in health.members),
        "no fsync in this period",
        is_idle=lambda health: any(member.fsyncs for member in health.members),
    ),
    HealthMetric(
        "database size · MB",
        lambda health: {member.name: member.db_bytes and member.db_bytes / 2**20 for member in health.members},
        lambda health: any(member.db_bytes for member in health.members),
    ),
)


class HealthMetricPlot(TimePlot):
    """A line per member, or bars for the cluster, on a linear axis. A value stands for the time since the previous
    assessment."""

    def __init__(self, metric: HealthMetric = HEALTH_METRICS[0]) -> None:
        self.metric = metric
        self.placeholders = (metric.empty_text,)

    def plot(self, view: PlotView) -> Plot:
        grid = view.grid
        periods = dict[str, list[tuple[float, float, float | None]]]()
        known = view.history.health_store.between(grid.start - OLD_ASSESSMENT_INTERVAL_S, min(grid.end, view.axis.now))
        unpolled = unpolled_periods(view.history.timeline, grid.start, grid.end)
        for before, health in pairwise([*known[:1], *known]):
            since = max([before.at, *(min(end, health.at) for start, end in unpolled if start < health.at)])
            for name, value in self.metric.values(health).items():
                periods.setdefault(name, []).append((since, health.at, value))
        series = [
            Series(name, member_role(place) if name else "ok", grid.peaks(found))
            for place, (name, found) in enumerate(periods.items())
        ]
        bars = [entry for entry in series if not entry.name]
        lines = [entry for entry in series if entry.name]
        # a bar of no height would look like a gap
        lines += [Series("", bar.role, [value if value == 0 else None for value in bar.values]) for bar in bars]
        idle = ((before.at, health.at) for before, health in pairwise(known) if self.metric.is_idle(health))
        gaps = _gaps(view, series, idle)
        return Plot(self.metric.title, bars=bars, lines=lines, min_top=self.metric.min_axis_top, gaps=gaps)
