"""The widgets for graphs of results."""

from typing import ClassVar

from confman_tui.presentation.graphs import graph as model
from confman_tui.presentation.graphs.of_latency import histogram_graph
from confman_tui.results.latencies import Latencies
from confman_tui.tui.charts.picture import Picture
from confman_tui.tui.charts.plot_rows import placeholder_rows
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.charts.rendering.spec import GraphSpec
from confman_tui.tui.charts.sizing import legend_of, picture_of
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.latency_buckets import sum_buckets
from confman_tui.tui.state.rows import LIVE_HISTOGRAM_WINDOW_S
from confman_tui.tui.widgets.graphs.base import ChartWidget


class ResultGraph(ChartWidget):
    """Shows a `model.Graph` of a run's results, the same graph that reports draw."""

    TITLE: ClassVar[str] = ""

    def __init__(self, renderer: ChartRenderer, *, empty_text: str = "", id: str | None = None) -> None:
        super().__init__(renderer, id=id)
        self._empty_text = empty_text
        self._graph: model.Graph | None = None

    def on_mount(self) -> None:
        self.show_graph(self._graph)

    def on_resize(self) -> None:
        self.show_graph(self._graph)

    def on_show(self) -> None:
        self.show_graph(self._graph)

    def show_graph(self, graph: model.Graph | None) -> None:
        """Show the graph, or the text for none; a hidden widget draws it when it is shown."""
        self._graph = graph
        if not self.is_drawable:
            return
        if graph is None:
            empty = Picture(placeholder_rows([self._empty_text], *self.size), GraphSpec(*self.size))
            self.show_picture(empty, [(self.TITLE, "")], [])
            return
        legend = [(f"{glyph} {word}", role) for glyph, word, role in legend_of(graph)]
        below = self.parts_that_fit(legend, "  ")
        # the upper border takes what the lower one has no room for
        heading = (graph.heading, "")
        above = self.parts_that_fit([heading, *(entry for entry in legend if entry not in below)], "  ")
        self.show_picture(picture_of(graph, *self.size), above or [heading], below)


class LiveSearchGraph(ResultGraph):
    TITLE = "latency by offered rate"

    def show_search(self, frame: Frame) -> None:
        series = frame.state.series
        if series is not None:
            self.show_graph(frame.state.feature(series.feature_name).search_graph(frame.state))


class LiveHistogram(ResultGraph):
    TITLE = "latency histogram"
    _last_drawn_inputs: object = None

    def show_run(self, frame: Frame) -> None:
        """Show the latencies of the selected run, else of the running one, else of the last.

        A running scenario has only its last seconds in the graph, and a finished run all its requests. Until a new run
        has its first one-second sample, the last run stays. The graph is redrawn only after a new sample or for another
        run.
        """
        row = frame.state.running_row
        ended = frame.state.last_ended_row
        last = ended.result if ended else None
        self._empty_text = "no request yet"
        if frame.selected is not None:
            row = None
            last = frame.selected_result
            self._empty_text = f"none for {frame.selected.name}"
        stamp = (row and row.last_sample and row.last_sample.end, last and last.outcome.ended, self._empty_text)
        if not self.is_drawable or stamp == self._last_drawn_inputs:
            return
        self._last_drawn_inputs = stamp
        if row and row.last_sample:
            runs = [Latencies(dict(sum_buckets(row.recent_latencies)), "bar", f"last {LIVE_HISTOGRAM_WINDOW_S} s")]
        else:
            runs = [Latencies.decode(last.outcome.histogram, "bar", last.shown_name)] if last else []
        self.show_graph(histogram_graph(runs))
