"""Graphs of the nodes' health: health check latency, heartbeats and WAL fsyncs."""

from collections.abc import Iterable, Sequence
from typing import Literal

from confman_tui.presentation.graphs.gap_reasons import GapReason
from confman_tui.tui.charts.columns import ColumnValues, Grid
from confman_tui.tui.charts.gaps import ColumnGaps, reading_gaps
from confman_tui.tui.charts.graphs import Plot, PlotView, Series, TimePlot
from confman_tui.tui.charts.palette import member_role
from confman_tui.tui.time_series.store import ActivityPeriod


class HealthPlot(TimePlot):
    """A line per node: each second's slowest health check, in milliseconds on a logarithmic axis."""

    def plot(self, view: PlotView) -> Plot:
        history = view.history
        grid = view.grid
        leader = history.timeline.roles.leader.latest_value
        lines = []
        for place, node in enumerate(history.nodes):
            name = view.names(node)
            if node == leader:
                name = f"★ {name}"
            polls = history.slowest_polls(node, grid.start, grid.end)
            peaks_ms = grid.peaks((since, until, took_s * 1000) for since, until, took_s in polls)
            lines.append(Series(name, member_role(place), peaks_ms))
        return Plot("ping: health check latency · ms, log", lines=lines, log_ms=True)


class HeartbeatPlot(TimePlot):
    """Plots the slowest heartbeat and WAL fsync of each metrics scrape, in ms on a logarithmic axis."""

    placeholders = ("no heartbeat round or WAL fsync reported",)

    def plot(self, view: PlotView) -> Plot:
        grid = view.grid
        history = view.history
        periods_by_node = {node: history.activity_periods(node, grid.start, grid.end) for node in history.nodes}
        all_periods: list[ActivityPeriod] = []
        for periods in periods_by_node.values():
            all_periods += periods
        has_p99 = any(activity.flushes.p99_ms or activity.heartbeats.p99_ms for _, _, activity in all_periods)
        suffix = " p99" if has_p99 else ""
        bound = "" if has_p99 else ", at most"  # a histogram tells only in which bucket the slowest lies

        lines = []
        for place, (node, periods) in enumerate(periods_by_node.items()):
            name = f"fsync{suffix} {view.names(node)}"
            lines.append(Series(name, member_role(place), _peaks_ms(periods, "flushes", grid)))
        # the heartbeats last, so that no fsync line hides them
        lines.append(Series(f"heartbeat{suffix}", "good", _peaks_ms(all_periods, "heartbeats", grid)))

        gaps = gaps_while_idle(view, lines, ((since, until) for since, until, _ in all_periods))
        return Plot(f"slowest heartbeat and WAL fsync{bound} · ms, log", lines=lines, log_ms=True, gaps=gaps)


def gaps_while_idle(view: PlotView, series: Sequence[Series], observed: Iterable[tuple[float, float]]) -> ColumnGaps:
    """Return the gaps of a graph that has values only while the nodes have work. An empty column within an
    ``observed`` period had no load, and any other was not observed."""
    grid = view.grid
    known: list[GapReason | None] = [None] * grid.cells
    for since, until in observed:
        for cell in grid.cells_of(since, until):
            known[cell] = GapReason.NO_LOAD
    return reading_gaps(grid, [line.values for line in series], view.axis.now, known)


def _peaks_ms(periods: Iterable[ActivityPeriod], field: Literal["flushes", "heartbeats"], grid: Grid) -> ColumnValues:
    """Return each column's slowest WAL fsync or heartbeat, from the periods that cover it."""
    peaks = []
    for since, until, activity in periods:
        durations = getattr(activity, field)
        if durations.count:
            peaks.append((since, until, durations.peak_ms))
    return grid.peaks(peaks)
