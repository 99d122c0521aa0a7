"""The dashboard's graphs over time, grouped into the pages that the user cycles through.

`GraphPages.plots` lists the graphs that have something to show, and `GraphPages.pages` cuts that list into pages of
as many graphs as fit. With room for two, the pages are (throughput, latency), (throughput, heartbeats) and so on.

Two kinds of graphs have "health" in their names. The `HealthPlot`, also called the ping graph, shows how long the
nodes take to respond to health checks. The graphs of `MetricSource.HEALTH` show values that the members report about
themselves, and are offered only in read-only monitoring.
"""

from confman_tui.clients.metrics.node_metrics import NODE_METRICS, MetricSource
from confman_tui.cluster.metrics.readings import NodeReadings
from confman_tui.tui.charts.graphs import LatencyPlot, ThroughputPlot, TimePlot, stream_plots
from confman_tui.tui.charts.health import HealthPlot, HeartbeatPlot
from confman_tui.tui.charts.node_metrics import CommitsPlot, NodeMetricPlot
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.rows import Row
from confman_tui.tui.widgets.row_fields import row_fields

GraphPage = tuple[TimePlot, ...]
"""The graphs that are shown together."""
_NO_GRAPHS: GraphPage = ()
"""The page that stands for the table of scenarios, or for their menu."""


class GraphPages:
    def __init__(self, *, read_only: bool) -> None:
        """``read_only`` means monitoring without any load: there are then only graphs of the nodes."""
        self._read_only = read_only
        self._ping = HealthPlot()
        self.throughput = ThroughputPlot()
        self.latency = LatencyPlot(self._ping)
        self.heartbeats = HeartbeatPlot()
        self._stream_plots = stream_plots()
        self._commits = CommitsPlot()
        self._metric_plots = [NodeMetricPlot(metric, metric.graph) for metric in NODE_METRICS if metric.graph]
        self._reported: set[TimePlot] = set()
        """The graphs of commits and metrics that have had a value."""
        self._has_node_metrics = False
        self._active_stream_plots: tuple[TimePlot, ...] = ()
        """The graphs of watches and leases, if a run has those."""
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
        """Find out which graphs have something to show.

        ``frame`` is the data on the screen, and ``live`` is the newest data. They are the same unless the user has
        frozen the view. The graphs of the nodes' processes and Prometheus metrics are offered according to ``live``.
        """
        self._find_reported_metrics(frame, live)
        streams = tuple(self._stream_plots[graph] for graph in frame.history.stream_graphs)
        if streams != self._active_stream_plots:
            self._active_stream_plots = streams
            self.chosen = None  # show their graph without a key press
        self._has_node_metrics = live.history.metrics.has_metrics

    def _find_reported_metrics(self, frame: Frame, live: Frame) -> None:
        usage = live.history.inside_nodes.latest_usage
        latest = [NodeReadings(usage=used) for used in usage]
        latest += [NodeReadings(activity=activity) for activity in live.history.metrics.totals.values()]
        health = frame.state.health
        if self._read_only and health is not None:
            latest += [NodeReadings(member=member) for member in health.members]
            if health.commits_per_s is not None or any(member.lag_entries is not None for member in health.members):
                self._reported.add(self._commits)
        for plot in self._metric_plots:
            if plot.metric.source is MetricSource.PROCESS and not usage:
                # No node is measured on this machine. A measured node that is down would still be in `usage`.
                self._reported.discard(plot)
            elif plot.has_value(latest) or plot.metric.name == "memory_bytes":
                # If the nodes are measured, the memory graph is offered even while all are down and have no value.
                self._reported.add(plot)

    @property
    def plots(self) -> tuple[TimePlot, ...]:
        """All graphs that have something to show, the most important first.

        The first graphs depend on the session. Read-only monitoring sends no load, so it has the commits, the members'
        own values and the ping. A session in which no load has run yet has only the ping. Any other begins with the
        load's throughput and latency. The graphs of the nodes' metrics and processes follow in all three.
        """
        reported = [plot for plot in self._metric_plots if plot in self._reported]
        of_members = [plot for plot in reported if plot.metric.source is MetricSource.HEALTH]

        plots: list[TimePlot] = []
        if self._read_only:
            if self._commits in self._reported:
                plots.append(self._commits)
            plots += [plot for plot in of_members if plot.graph.precedes_ping]
            plots.append(self._ping)
            plots += [plot for plot in of_members if not plot.graph.precedes_ping]
        elif self.has_menu_page:
            plots.append(self._ping)
        else:
            plots.append(self.throughput)
            plots += self._active_stream_plots
            plots.append(self.latency)

        if self._has_node_metrics:
            plots.append(self.heartbeats)
        plots += [plot for plot in reported if plot not in of_members]
        return tuple(plots)

    @property
    def pages(self) -> tuple[GraphPage, ...]:
        """All pages; the throughput is on each if there is room for two graphs."""
        plots = self.plots
        # The graphs of a run's watches and leases add pages, but don't change how many graphs a page has.
        page_size = min(self.graphs_per_page, len(plots) - len(self._active_stream_plots))
        on_every_page: GraphPage = ()
        if page_size > 1 and self.throughput in plots:
            on_every_page = plots[:1]
        others = plots[len(on_every_page) :]
        others_per_page = page_size - len(on_every_page)

        pages = []
        for first in range(0, len(others), others_per_page):
            pages.append(on_every_page + others[first : first + others_per_page])
        if self.has_menu_page:
            pages.insert(0, _NO_GRAPHS)
        elif self.has_table_page:
            pages.append(_NO_GRAPHS)
        return tuple(pages)

    @property
    def current(self) -> GraphPage:
        """The page that contains the last graph of the user's chosen page, else the first."""
        pages = self.pages
        if self.chosen is None:
            return pages[0]
        if self.chosen == _NO_GRAPHS:
            return _NO_GRAPHS if _NO_GRAPHS in pages else pages[0]
        last_graph = self.chosen[-1]
        return next((page for page in pages if last_graph in page), pages[0])

    def turn(self) -> None:
        pages = self.pages
        self.chosen = pages[(pages.index(self.current) + 1) % len(pages)]
