"""The graphs that the table of a node's metrics (`NODE_METRICS`) declares, and the graph of the cluster's commits.

A metric's values come from one of three sources: scrapes of the node's Prometheus metrics, readings of its process,
or "assessments" of the cluster's health (`ClusterHealth`). Each value becomes a period of time, and each column shows
the highest value of the periods that cover it.
"""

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
        lines = []
        for place, node in enumerate(view.history.nodes):
            periods = self._periods(view.history, node, grid.start, grid.end)
            lines.append(Series(view.names(node), member_role(place), grid.peaks(periods)))
        return Plot(self.graph.title, lines=lines, min_top=self.graph.min_top)

    def _periods(self, history: History, node: str, start: float, end: float) -> Iterator[_Period]:
        if self.metric.is_scraped:
            for since, until, span in history.activity_periods(node, start, end):
                value = self._value(NodeReadings(activity=span))
                if value and self.metric.source is MetricSource.COUNTER:
                    value /= span.until - span.since
                yield since, until, value
        else:
            for since, until, usage in history.inside_nodes.usage(node, start, end):
                yield since, until, self._value(NodeReadings(usage=usage))

    def _plot_members(self, view: PlotView) -> Plot:
        """Plot the members by name, since some may have no endpoint that is polled."""
        assessments = _assessments(view)
        peaks_by_name = _assessed_peaks(view, assessments, self._member_values)
        lines = [Series(name, member_role(place), peaks) for place, (name, peaks) in enumerate(peaks_by_name.items())]

        observed = []
        for before, health in pairwise(assessments):
            if any(self._was_timed(member) for member in health.members):
                observed.append((before.at, health.at))
        gaps = gaps_while_idle(view, lines, observed)
        return Plot(self.graph.title, lines=lines, min_top=self.graph.min_top, gaps=gaps)

    def _member_values(self, health: ClusterHealth) -> Iterator[tuple[str, float | None]]:
        for member in health.members:
            is_left_out = self.graph.followers_only and member.role is Role.LEADER
            yield member.name, None if is_left_out else self._value(NodeReadings(member=member))

    def _value(self, readings: NodeReadings) -> float | None:
        value = readings.of(self.metric)
        if isinstance(value, Durations):
            return value.peak_ms if value.count else None
        return value and value / self.graph.divisor  # None stays None

    def _was_timed(self, member: MemberHealth | None) -> bool:
        """Return whether the member has counted any of the operations whose duration this graph shows, such as WAL
        fsyncs. If so, the member does report this metric, and a missing value means that it was idle."""
        return bool(self.graph.counted_by and member and getattr(member, self.graph.counted_by))


class CommitsPlot(TimePlot):
    def plot(self, view: PlotView) -> Plot:
        peaks = _assessed_peaks(view, _assessments(view), lambda health: [("", health.commits_per_s)])
        bars = [Series("", "ok", values) for values in peaks.values()]
        # A bar of no height would look like a gap, so zeros are drawn as a line.
        zeros = []
        for bar in bars:
            only_zeros = [value if value == 0 else None for value in bar.values]
            zeros.append(Series("", bar.role, only_zeros))
        return Plot("Raft commits/s", bars=bars, lines=zeros, gaps=gaps_while_idle(view, bars, ()))


def _assessments(view: PlotView) -> list[ClusterHealth]:
    grid = view.grid
    return view.history.health_store.between(grid.start - OLD_ASSESSMENT_INTERVAL_S, min(grid.end, view.axis.now))


def _assessed_peaks(
    view: PlotView,
    assessments: list[ClusterHealth],
    named_values: Callable[[ClusterHealth], Iterable[tuple[str, float | None]]],
) -> Mapping[str, ColumnValues]:
    """Return the columns for each name that ``named_values`` finds in the assessments. A value stands for the time
    since the previous assessment, or since polling resumed after a pause."""
    periods_by_name: dict[str, list[_Period]] = {}
    unpolled = unpolled_periods(view.history.timeline, view.grid.start, view.grid.end)
    # The first assessment has no previous one, and is paired with itself.
    for before, health in pairwise(assessments[:1] + assessments):
        since = before.at
        for pause_start, pause_end in unpolled:
            if pause_start < health.at:
                since = max(since, min(pause_end, health.at))
        for name, value in named_values(health):
            periods_by_name.setdefault(name, []).append((since, health.at, value))
    return {name: view.grid.peaks(periods) for name, periods in periods_by_name.items()}
