"""The graph widgets: while visible, they show the renderer's latest drawing and request the next."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from itertools import count
from typing import Any, ClassVar

from confman_tui.results.graphs import model
from confman_tui.results.graphs.of_latency import histogram_graph
from confman_tui.results.graphs.over_time import LEASE_GRAPH, WATCH_GRAPH, StreamGraphDefinition
from confman_tui.results.latencies import Latencies
from confman_tui.tui.charts.axis import TimeAxis, format_span
from confman_tui.tui.charts.graphs import LatencyPlot, ThroughputPlot, TimePlot
from confman_tui.tui.charts.health import HealthMetric, HealthMetricPlot, HealthPlot, HeartbeatPlot
from confman_tui.tui.charts.palette import member_role
from confman_tui.tui.charts.renderer_client import ChartRenderer
from confman_tui.tui.charts.sizing import LegendItem, legend_of, spec_of
from confman_tui.tui.charts.spec import GraphSpec
from confman_tui.tui.charts.strips import Row
from confman_tui.tui.history.history import History
from confman_tui.tui.node_names import name_of
from confman_tui.tui.state.latency_buckets import sum_buckets
from confman_tui.tui.state.rows import LIVE_HISTOGRAM_WINDOW_S
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.widgets.graphs.base import ChartWidget, TitlePart

SpecBuilder = Callable[[int, int], GraphSpec | None]
"""Takes (width, height) in cells and returns the graph's spec; None when there is nothing to draw."""

_graph_id_counter = count(1)
_MEMBER_COLOR_ROLES = tuple(map(member_role, range(5)))


class GraphWidget(ChartWidget):
    """One graph, drawn by the renderer process: Textual has no plots, and drawing here would delay the load."""

    TITLE: ClassVar[str] = ""

    def __init__(
        self, renderer: ChartRenderer, *, empty_text: str = "", long_text: str = "", id: str | None = None
    ) -> None:
        """Without data, the graph shows ``long_text`` if all of it fits, else ``empty_text``."""
        super().__init__(id=id)
        self._long_text = long_text
        self._renderer = renderer
        self._empty_text = empty_text
        self._key = f"graph-{next(_graph_id_counter)}"
        self._build: SpecBuilder | None = None
        self._requested_spec: GraphSpec | None = None

    @property
    def legend(self) -> tuple[LegendItem, ...]:
        return ()

    @property
    def title(self) -> str:
        return self.TITLE

    def on_mount(self) -> None:
        self.show(self._build)

    def on_resize(self) -> None:
        self.show(self._build)

    def on_show(self) -> None:
        self.show(self._build)

    def on_unmount(self) -> None:
        self._renderer.cancel(self._key)

    def show(self, build: SpecBuilder | None) -> None:
        """Request the drawing that ``build`` describes, unless the widget is hidden or nothing changed."""
        self._build = build
        if not self.is_drawable:
            return
        width, height = self.size
        spec = build(width, height) if build is not None else None
        if spec is None or spec == self._requested_spec or self._titles is None:
            self._set_legend()
        if spec is None:
            if self._requested_spec is not None or not self._rows or len(self._rows) != height:
                self._renderer.cancel(self._key)
            self._requested_spec = None
            self._paint_placeholder(width, height)
        elif spec != self._requested_spec:
            self._requested_spec = spec
            on_drawn = partial(
                self.paint, roles=[_bold_if_term_or_p99(role) for role in spec.colour_roles()], size=self.size
            )
            self._renderer.request(self._key, spec, on_drawn)

    def on_painted(self) -> None:
        """Show the legend along with its graph: separate changes would make Textual compose the screen twice."""
        self._set_legend()

    def _paint_placeholder(self, width: int, height: int) -> None:
        lines = self._long_text.split("\n")
        if not self._long_text or len(lines) > height or max(map(len, lines)) > width:
            lines = [line for line in self._empty_text.split("\n") if len(line) <= width][:height]
        above = (height - len(lines)) // 2
        style = self.role_number("dim")
        rows: list[Row] = [[" " * width, style] for _ in range(height)]
        for y, line in enumerate(lines, above):
            rows[y] = [line.center(width), style]
        self.paint(rows)

    def _set_legend(self) -> None:
        room = self.outer_size.width - 6
        subtitle: list[TitlePart] = []
        for glyph, word, role in self.legend:
            text = f"{'  ' if subtitle else ''}{glyph} {word}"
            if len(text) > room:
                break
            room -= len(text)
            subtitle.append((text, role))
        self.set_border_titles([(self.title, "")], subtitle)


def _bold_if_term_or_p99(role: str) -> str:
    return f"{role} bold" if role.startswith("term") or role == "p99" else role


class TimeGraph(GraphWidget):
    """A graph on the dashboard's time axis. Pass the result of `spec_builder` to `show`."""

    PLOT: ClassVar[type[TimePlot]]
    AGGREGATE: ClassVar[str]
    """How the seconds behind one point are combined, for the title: mean, worst or max."""

    def __init__(self, renderer: ChartRenderer, **options: Any) -> None:
        super().__init__(renderer, **options)
        self.plot = self.PLOT()

    def spec_builder(self, axis: TimeAxis, history: History, names: dict[str, str]) -> SpecBuilder:
        """Return the function that builds this graph's spec. ``names`` maps base URLs to the nodes' short names."""
        self.plot.names = names
        return partial(self.plot.spec, axis, history)

    @property
    def legend(self) -> tuple[LegendItem, ...]:
        return self.plot.legend

    @property
    def title(self) -> str:
        seconds = self.plot.seconds_per_point
        return self.TITLE if seconds <= 1 else f"{self.TITLE}, {self.AGGREGATE} of {format_span(seconds)}"


class ThroughputGraph(TimeGraph):
    """Requests per second: successful ones as an area, failed ones as columns of their cause's glyph."""

    TITLE = "throughput · requests/s"
    PLOT = ThroughputPlot
    AGGREGATE = "mean"

    def __init__(self, renderer: ChartRenderer, **options: Any) -> None:
        super().__init__(renderer, **options)
        self.idle_texts = self._empty_text, self._long_text
        """The (short, long) placeholder texts that are shown while nothing runs."""

    def spec_builder(self, axis: TimeAxis, history: History, names: dict[str, str]) -> SpecBuilder:
        """Return the spec builder. During a run, "no request yet" replaces `idle_texts`, so they can't flash up."""
        self._empty_text, self._long_text = self.idle_texts if axis.origin is None else ("no request yet", "")
        return super().spec_builder(axis, history, names)


class LatencyGraph(TimeGraph):
    """Latency percentiles of successful requests, in milliseconds on a logarithmic axis."""

    TITLE = "latency · ms, log"
    PLOT = LatencyPlot
    AGGREGATE = "worst"
    plot: LatencyPlot
    percentiles_key = ""
    """The keyboard key that adds p95 and max to the graph, shown as a hint in the legend; empty for no hint."""

    def __init__(self, renderer: ChartRenderer, **options: Any) -> None:
        super().__init__(renderer, **options)
        self._health_check_plot = HealthPlot()
        self._shows_health_checks = False

    @property
    def legend(self) -> tuple[LegendItem, ...]:
        if self._shows_health_checks:
            return self._health_check_plot.legend
        offers = self.percentiles_key and self.plot.legend and not self.plot.all_percentiles
        return (*self.plot.legend, (self.percentiles_key, "adds p95, max", "dim")) if offers else self.plot.legend

    @property
    def title(self) -> str:
        return self._health_check_plot.TITLE if self._shows_health_checks else super().title

    def spec_builder(self, axis: TimeAxis, history: History, names: dict[str, str]) -> SpecBuilder:
        """Return the spec builder, which falls back to health check latency in a period without requests."""
        self._health_check_plot.names = names

        def spec(width: int, height: int) -> GraphSpec | None:
            drawn = self.plot.spec(axis, history, width, height)
            falls_back = drawn is None and not axis.origin
            health = self._health_check_plot.spec(axis, history, width, height) if falls_back else None
            self._shows_health_checks = health is not None
            return drawn if health is None else health

        return spec


class HeartbeatGraph(TimeGraph):
    """The leader's slowest heartbeat rounds and each node's slowest WAL fsyncs, where nodes have metrics."""

    TITLE = "slowest heartbeat and WAL fsync · ms, log"
    PLOT = HeartbeatPlot
    AGGREGATE = "worst"


class HealthMetricGraph(TimeGraph):
    """Graphs one cluster health metric (a `HealthMetric`), for the ``watch`` command."""

    PLOT = HealthMetricPlot
    AGGREGATE = "max"

    def __init__(self, renderer: ChartRenderer, metric: HealthMetric) -> None:
        super().__init__(renderer, empty_text=metric.empty_text)
        self.metric = metric
        self.plot = HealthMetricPlot(metric)

    @property
    def title(self) -> str:
        return self.metric.title + super().title


class ResultGraph(GraphWidget):
    """Shows a `model.Graph` of a run's results, the same graph that reports draw."""

    _graph: model.Graph | None = None

    @property
    def legend(self) -> tuple[LegendItem, ...]:
        return legend_of(self._graph) if self._graph else ()

    @property
    def title(self) -> str:
        return self._graph.heading if self._graph else self.TITLE

    def show_graph(self, graph: model.Graph | None) -> None:
        self._graph = graph
        self.show(partial(spec_of, graph) if graph else None)


class LiveHistogram(ResultGraph):
    TITLE = "latency histogram"
    _last_drawn_inputs: object = None

    def show_latest_run(self, state: UiState) -> None:
        """Show the current or last run; redraw only after a new one-second sample or the end of a run."""
        row, ended = state.running_row, state.last_ended_row
        last = ended.result if ended else None
        stamp = (row and row.last_sample and row.last_sample.end, last and last.outcome.ended)
        if not self.is_drawable or stamp == self._last_drawn_inputs:
            return
        self._last_drawn_inputs = stamp
        if row and row.last_sample:
            runs = [Latencies(dict(sum_buckets(row.recent_latencies)), "bar", f"last {LIVE_HISTOGRAM_WINDOW_S} s")]
        else:
            runs = [Latencies.decode(last.outcome.histogram, "bar", last.name)] if last else []
        self.show_graph(histogram_graph(runs))


class _WatchDelayPlot(TimePlot):
    DEFINITION: ClassVar[StreamGraphDefinition] = WATCH_GRAPH
    status = ""
    """The title's status text, as of the end of the visible period."""

    def spec(self, axis: TimeAxis, history: History, width: int, height: int) -> GraphSpec | None:
        samples = [one for one in history.timeline.streams if axis.start <= (one.start + one.end) / 2 <= axis.end]
        self.status = next(filter(None, map(self.DEFINITION.status, reversed(samples))), "")
        lines = self.DEFINITION.lines(samples, axis.start, lambda node: name_of(node, self.names), _MEMBER_COLOR_ROLES)
        return self._log_ms_spec(lines, axis, history, width, height)


class _LeaseRenewalPlot(_WatchDelayPlot):
    DEFINITION = LEASE_GRAPH


class WatchGraph(TimeGraph):
    """The delay from a write to its watch event, per member. The title shows the longest time without an event."""

    PLOT = _WatchDelayPlot
    plot: _WatchDelayPlot

    @property
    def title(self) -> str:
        return " · ".join(filter(None, (f"{self.plot.DEFINITION.title} (max, ms)", self.plot.status)))


class LeaseGraph(WatchGraph):
    """Graphs lease renewal latency per member, with the numbers of live and lost leases in the title."""

    PLOT = _LeaseRenewalPlot
