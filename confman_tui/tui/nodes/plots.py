"""The graphs of the node view."""

from __future__ import annotations

from collections.abc import Callable

from confman_tui.measurement.sample import NodeSample
from confman_tui.presentation.graphs.gap_reasons import GapReason
from confman_tui.presentation.graphs.over_time import OLDEST_REQUEST
from confman_tui.tui.charts.columns import ColumnValues
from confman_tui.tui.charts.graphs import Plot, PlotView, Series, TimePlot


def _is_outage(view: PlotView, column: int) -> bool:
    """Return whether the column is a gap in the whole cluster's throughput, which is known more exactly than a node's
    seconds are."""
    requests = view.requests[column]
    has_successes = requests is not None and requests.reads + requests.writes > 0
    return not has_successes and view.request_gaps[column] in (GapReason.DOWNTIME, GapReason.STALL)


def _where_requests_succeeded(view: PlotView, values: ColumnValues) -> ColumnValues:
    return [None if _is_outage(view, column) else value for column, value in enumerate(values)]


def _seconds_with_successes(view: PlotView, start: float, end: float) -> float:
    columns = view.grid.cells_of(start, end)
    served = sum(not _is_outage(view, column) for column in columns)
    return (end - start) * (served / len(columns) if served else 1)


class _NodePlot(TimePlot):
    def __init__(self, node: str) -> None:
        self._node = node

    def _seconds(self, view: PlotView) -> list[tuple[float, float, NodeSample]]:
        return view.history.inside_nodes.requests(self._node, view.grid.start, view.grid.end)


class NodeThroughputPlot(_NodePlot):
    def plot(self, view: PlotView) -> Plot:
        seconds = self._seconds(view)
        rates = ((start, end, one.ok / _seconds_with_successes(view, start, end)) for start, end, one in seconds)
        ok = _where_requests_succeeded(view, view.grid.peaks(rates))
        failed = view.grid.peaks((start, end, one.failed / (end - start)) for start, end, one in seconds if one.failed)
        bars = [Series("succeeded", "good", ok)]
        failures = [Series("failed", "alarm", failed, "×")]
        return Plot("throughput · requests/s", bars=bars, failures=failures, gaps=view.request_gaps, of_requests=True)


class NodeLatencyPlot(_NodePlot):
    def plot(self, view: PlotView) -> Plot:
        seconds = self._seconds(view)

        def milliseconds(microseconds: Callable[[NodeSample], float | None]) -> ColumnValues:
            return view.grid.peaks((start, end, us / 1000) for start, end, one in seconds if (us := microseconds(one)))

        p50 = Series("p50", "p50", _where_requests_succeeded(view, milliseconds(lambda one: one.p50_us)))
        p99 = Series("p99", "p99", _where_requests_succeeded(view, milliseconds(lambda one: one.p99_us)))
        waits = Series(
            OLDEST_REQUEST, "warn", milliseconds(lambda one: one.waiting_s * 1e6 if one.is_hanging else None)
        )
        return Plot(
            "latency · ms, log", bars=[p50], lines=[p99, waits], log_ms=True, gaps=view.request_gaps, of_requests=True
        )


class NodePingPlot(_NodePlot):
    def plot(self, view: PlotView) -> Plot:
        polls = view.history.slowest_polls(self._node, view.grid.start, view.grid.end)
        values = view.grid.peaks((start, end, seconds * 1000) for start, end, seconds in polls)
        return Plot(
            "ping: health check latency · ms, log", lines=[Series("max per second", "p50", values)], log_ms=True
        )
