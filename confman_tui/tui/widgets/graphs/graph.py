"""The widgets for graphs of results: while visible, they show the renderer's latest drawing and request the next."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from itertools import count
from typing import ClassVar

from confman_tui.presentation.graphs import model
from confman_tui.presentation.graphs.of_latency import histogram_graph
from confman_tui.results.latencies import Latencies
from confman_tui.tui.charts.plot_rows import placeholder_rows
from confman_tui.tui.charts.renderer_client import ChartRenderer
from confman_tui.tui.charts.sizing import LegendItem, legend_of, spec_of
from confman_tui.tui.charts.spec import GraphSpec
from confman_tui.tui.charts.strips import row_of
from confman_tui.tui.state.latency_buckets import sum_buckets
from confman_tui.tui.state.rows import LIVE_HISTOGRAM_WINDOW_S
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.widgets.graphs.base import ChartWidget, TitlePart

SpecBuilder = Callable[[int, int], GraphSpec | None]
"""Takes (width, height) in cells and returns the graph's spec; None when there is nothing to draw."""

_graph_id_counter = count(1)


class GraphWidget(ChartWidget):
    """One graph, drawn by the renderer process: Textual has no plots, and drawing here would delay the load."""

    TITLE: ClassVar[str] = ""

    def __init__(self, renderer: ChartRenderer, *, empty_text: str = "", id: str | None = None) -> None:
        super().__init__(id=id)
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
            self.paint([row_of(row, self.role_number) for row in placeholder_rows([self._empty_text], width, height)])
        elif spec != self._requested_spec:
            self._requested_spec = spec
            on_drawn = partial(self.paint, roles=spec.colour_roles(), size=self.size)
            self._renderer.request(self._key, spec, on_drawn)

    def on_painted(self) -> None:
        """Show the legend along with its graph: separate changes would make Textual compose the screen twice."""
        self._set_legend()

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
