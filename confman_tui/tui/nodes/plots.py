"""The graphs of the node view."""

from __future__ import annotations

from collections.abc import Callable

from confman_tui.load.run_model import NodeSample
from confman_tui.presentation.graphs.over_time import OLDEST_REQUEST
from confman_tui.tui.charts.columns import ColumnValues
from confman_tui.tui.charts.graphs import Plot, PlotView, Series, TimePlot


class _NodePlot(TimePlot):
    def __init__(self, node: str) -> None:
        self._node = node

    def _seconds(self, view: PlotView) -> list[tuple[float, float, NodeSample]]:
        return view.history.inside_nodes.requests(self._node, view.grid.start, view.grid.end)


class NodeThroughputPlot(_NodePlot):
    def plot(self, view: PlotView) -> Plot:
        seconds = self._seconds(view)
        ok = view.grid.peaks((start, end, one.ok / (end - start)) for start, end, one in seconds)
        failed = view.grid.peaks((start, end, one.failed / (end - start)) for start, end, one in seconds if one.failed)
        bars = [Series("succeeded", "good", ok)]
        failures = [Series("failed", "alarm", failed, "×")]
        return Plot("throughput · requests/s", bars, failures, gaps=view.request_gaps, of_requests=True)


class NodeLatencyPlot(_NodePlot):
    def plot(self, view: PlotView) -> Plot:
        seconds = self._seconds(view)

        def milliseconds(microseconds: Callable[[NodeSample], float | None]) -> ColumnValues:
            return view.grid.peaks((start, end, us / 1000) for start, end, one in seconds if (us := microseconds(one)))

        p50 = Series("p50", "p50", milliseconds(lambda one: one.p50_us))
        p99 = Series("p99", "p99", milliseconds(lambda one: one.p99_us))
        waits = Series(
            OLDEST_REQUEST, "warn", milliseconds(lambda one: one.waiting_s * 1e6 if one.is_hanging else None)
        )
        return Plot("latency · ms, log", [p50], (), [p99, waits], log_ms=True, gaps=view.request_gaps, of_requests=True)


class NodePingPlot(_NodePlot):
    def plot(self, view: PlotView) -> Plot:
        polls = view.history.slowest_polls(self._node, view.grid.start, view.grid.end)
        values = view.grid.peaks((start, end, seconds * 1000) for start, end, seconds in polls)
        return Plot(
            "ping: health check latency · ms, log", lines=[Series("max per second", "p50", values)], log_ms=True
        )
