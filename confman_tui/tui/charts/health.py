"""Graphs of the nodes' health: health check latency, heartbeats and WAL fsyncs."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import chain

from confman_tui.clients.metrics.activity import NodeActivity
from confman_tui.presentation.graphs.gap_reasons import GapReason
from confman_tui.tui.charts.columns import ColumnValues, Grid
from confman_tui.tui.charts.gaps import ColumnGaps, reading_gaps
from confman_tui.tui.charts.graphs import Plot, PlotView, Series, TimePlot
from confman_tui.tui.charts.palette import member_role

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
                ("★ " if node == leader else "") + view.names(node),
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
            Series(f"fsync{p99} {view.names(node)}", member_role(place), _peaks_ms(spans, "flushes", grid))
            for place, (node, spans) in enumerate(found.items())
        ]
        # the heartbeats last, so that no fsync line hides them
        lines.append(Series(f"heartbeat{p99}", "good", _peaks_ms(every, "heartbeats", grid)))
        gaps = gaps_while_idle(view, lines, ((span.since, span.until) for span in every))
        return Plot("slowest heartbeat and WAL fsync · ms, log", lines=lines, log_ms=True, gaps=gaps)


def gaps_while_idle(view: PlotView, series: Sequence[Series], observed: Iterable[tuple[float, float]]) -> ColumnGaps:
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
