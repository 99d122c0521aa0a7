"""The dashboard's graphs over time, grouped into the pages that the user cycles through."""

from __future__ import annotations

from confman_tui.tui.charts.graphs import LatencyPlot, ThroughputPlot, TimePlot, stream_plots
from confman_tui.tui.charts.health import HEALTH_METRICS, HealthMetricPlot, HealthPlot, HeartbeatPlot
from confman_tui.tui.charts.inside_nodes import usage_plots
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.rows import Row
from confman_tui.tui.widgets.row_fields import row_fields

GraphPage = tuple[TimePlot, ...]
"""The graphs that are shown together. An empty page stands for the scenario table, or for their menu."""


class GraphPages:
    def __init__(self, *, read_only: bool) -> None:
        self._read_only = read_only
        self._ping = HealthPlot()
        self.throughput = ThroughputPlot()
        self.latency = LatencyPlot(self._ping)
        self.heartbeats = HeartbeatPlot()
        self._stream_plots = stream_plots()
        self._memory_plot, self._disk_plot = usage_plots()
        self._usage_plots: tuple[TimePlot, ...] = ()
        self._health_plots = tuple(map(HealthMetricPlot, HEALTH_METRICS))
        self._reported_health_plots: tuple[HealthMetricPlot, ...] = ()
        self._has_node_metrics = False
        self._active_stream_plots: tuple[TimePlot, ...] = ()
        self.graphs_per_page = 1
        self.has_table_page = False
        self.has_menu_page = False
        """Whether no load has run: the first page is then the menu, and the graphs of the load are left out."""
        self.chosen: GraphPage | None = None
        """The page that the user chose; None for the first page."""

    def show_run(self, frame: Frame, row: Row | None) -> None:
        """Put the rate and the p99 of the run in view into the titles: the numbers of its row in the table."""
        fields = {} if row is None else row_fields(frame, row)
        has_numbers = "req/s" in fields
        self.throughput.rate = f"{fields['req/s']} req/s" if has_numbers else ""
        self.latency.p99 = f"p99 {fields['p99']} ms" if has_numbers else ""

    def find_data(self, frame: Frame, live: Frame) -> None:
        """Find out which graphs have something to show."""
        if self._read_only and (health := frame.state.health) is not None:
            known = self._reported_health_plots
            self._reported_health_plots = tuple(
                plot for plot in self._health_plots if plot in known or plot.metric.is_reported(health)
            )
        streams = tuple(self._stream_plots[graph] for graph in frame.history.stream_graphs)
        if streams != self._active_stream_plots:
            self._active_stream_plots = streams
            self.chosen = None  # show their graph without a key press
        if usage := live.history.inside_nodes.latest_usage:
            has_disk = self._disk_plot in self._usage_plots or any(node.disk_bytes is not None for node in usage)
            self._usage_plots = (self._memory_plot, self._disk_plot) if has_disk else (self._memory_plot,)
        else:
            self._usage_plots = ()
        self._has_node_metrics = live.history.metrics.has_metrics

    @property
    def plots(self) -> tuple[TimePlot, ...]:
        """All graphs that have something to show, the most important first."""
        others = (*([self.heartbeats] if self._has_node_metrics else []), *self._usage_plots)
        if self._read_only:
            reported = self._reported_health_plots
            first = [plot for plot in reported if plot.metric.precedes_ping]
            return (*first, self._ping, *(plot for plot in reported if plot not in first), *others)
        if self.has_menu_page:
            return (self._ping, *others)
        return (self.throughput, *self._active_stream_plots, self.latency, *others)

    @property
    def pages(self) -> tuple[GraphPage, ...]:
        """All pages; the throughput is on each if there is room for two graphs."""
        plots = self.plots
        count = min(self.graphs_per_page, len(plots) - len(self._active_stream_plots))  # a run adds pages, but no pane
        pinned = plots[:1] if count > 1 and self.throughput in plots else ()
        size = count - len(pinned)
        pages = [(*pinned, *plots[first : first + size]) for first in range(len(pinned), len(plots), size)]
        if self.has_menu_page:
            return ((), *pages)
        return (*pages, ()) if self.has_table_page else tuple(pages)

    @property
    def current(self) -> GraphPage:
        """The page that contains the last graph of the user's chosen page, else the first."""
        pages = self.pages
        wanted = self.chosen
        if wanted is None:
            return pages[0]
        return next((page for page in pages if (wanted[-1] in page if wanted else not page)), pages[0])

    def turn(self) -> None:
        pages = self.pages
        self.chosen = pages[(pages.index(self.current) + 1) % len(pages)]
