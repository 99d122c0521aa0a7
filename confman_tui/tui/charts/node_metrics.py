"""The graphs that the table of a node's metrics declares, and the cluster's commits."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from itertools import pairwise

from confman_tui.clients.metrics.activity import Durations
from confman_tui.clients.metrics.node_metrics import MetricGraph, MetricSource, NodeMetric
from confman_tui.cluster.health.model import ClusterHealth, MemberHealth, Role
from confman_tui.cluster.metrics.readings import NodeReadings
from confman_tui.presentation.graphs.gap_reasons import unpolled_periods
from confman_tui.tui.charts.columns import ColumnValues
from confman_tui.tui.charts.graphs import Plot, PlotView, Series, TimePlot
from confman_tui.tui.charts.health import gaps_while_idle
from confman_tui.tui.charts.palette import member_role
from confman_tui.tui.time_series.samples import OLD_ASSESSMENT_INTERVAL_S
from confman_tui.tui.time_series.store import History

_Period = tuple[float, float, float | None]
"""(start, end, value)"""


class NodeMetricPlot(TimePlot):
    """A line per node, on a linear axis. A value stands for the time since the previous reading."""

    def __init__(self, metric: NodeMetric, graph: MetricGraph) -> None:
        self.metric = metric
        self.graph = graph
        self.placeholders = (graph.empty_text,)

    def has_value(self, latest: Iterable[NodeReadings]) -> bool:
        return any(self._was_timed(node.member) or node.of(self.metric) is not None for node in latest)

    def plot(self, view: PlotView) -> Plot:
        if self.metric.source is MetricSource.HEALTH:
            return self._plot_members(view)
        grid = view.grid
        lines = [
            Series(
                view.names(node),
                member_role(place),
                grid.peaks(self._periods(view.history, node, grid.start, grid.end)),
            )
            for place, node in enumerate(view.history.nodes)
        ]
        return Plot(self.graph.title, lines=lines, min_top=self.graph.min_top)

    def _periods(self, history: History, node: str, start: float, end: float) -> Iterator[_Period]:
        if self.metric.is_scraped:
            for span in history.metrics.spans(node, start, end):
                value = self._value(NodeReadings(activity=span))
                if value and self.metric.source is MetricSource.COUNTER:
                    value /= span.until - span.since
                yield span.since, span.until, value
        else:
            for since, until, usage in history.inside_nodes.usage(node, start, end):
                yield since, until, self._value(NodeReadings(usage=usage))

    def _plot_members(self, view: PlotView) -> Plot:
        """Plot the members by name, since some may have no endpoint that is polled."""
        known = _assessments(view)
        lines = [
            Series(name, member_role(place), values)
            for place, (name, values) in enumerate(_assessed_peaks(view, known, self._member_values).items())
        ]
        idle = (
            (before.at, health.at) for before, health in pairwise(known) if any(map(self._was_timed, health.members))
        )
        return Plot(self.graph.title, lines=lines, min_top=self.graph.min_top, gaps=gaps_while_idle(view, lines, idle))

    def _member_values(self, health: ClusterHealth) -> Iterator[tuple[str, float | None]]:
        for member in health.members:
            is_left_out = self.graph.followers_only and member.role is Role.LEADER
            yield member.name, None if is_left_out else self._value(NodeReadings(member=member))

    def _value(self, readings: NodeReadings) -> float | None:
        value = readings.of(self.metric)
        if isinstance(value, Durations):
            return value.peak_ms if value.count else None
        return value and value / self.graph.divisor

    def _was_timed(self, member: MemberHealth | None) -> bool:
        return bool(self.graph.counted_by and member and getattr(member, self.graph.counted_by))


class CommitsPlot(TimePlot):
    def plot(self, view: PlotView) -> Plot:
        peaks = _assessed_peaks(view, _assessments(view), lambda health: [("", health.commits_per_s)])
        bars = [Series("", "ok", values) for values in peaks.values()]
        # a bar of no height would look like a gap
        zeros = [Series("", bar.role, [value if value == 0 else None for value in bar.values]) for bar in bars]
        return Plot("Raft commits/s", bars=bars, lines=zeros, gaps=gaps_while_idle(view, bars, ()))


def _assessments(view: PlotView) -> list[ClusterHealth]:
    grid = view.grid
    return view.history.health_store.between(grid.start - OLD_ASSESSMENT_INTERVAL_S, min(grid.end, view.axis.now))


def _assessed_peaks(
    view: PlotView,
    known: list[ClusterHealth],
    named_values: Callable[[ClusterHealth], Iterable[tuple[str, float | None]]],
) -> Mapping[str, ColumnValues]:
    """Return each name's columns. A value stands for the time since the previous assessment, if that was polled."""
    periods = dict[str, list[_Period]]()
    unpolled = unpolled_periods(view.history.timeline, view.grid.start, view.grid.end)
    for before, health in pairwise([*known[:1], *known]):
        since = max([before.at, *(min(end, health.at) for start, end in unpolled if start < health.at)])
        for name, value in named_values(health):
            periods.setdefault(name, []).append((since, health.at, value))
    return {name: view.grid.peaks(found) for name, found in periods.items()}
