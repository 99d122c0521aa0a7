"""The dialog of a series: graphs, verdict, and figures as a table."""

from __future__ import annotations

from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Container
from textual.content import Content
from textual.widgets import Static

from confman_tui.results.graphs.of_series import series_graphs
from confman_tui.results.tables.model import Table
from confman_tui.results.tables.series_table import noise_lines, steps_table, stop_words, verdict_of
from confman_tui.tui.charts.renderer_client import ChartRenderer
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.sheet import Sheet, said
from confman_tui.tui.state import UiState
from confman_tui.tui.text import clean
from confman_tui.tui.verdict import sentence


class SeriesDialog(Sheet):
    """Follows a running series; afterwards shows the last one."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("g", "dismiss_dialog", "Close", show=False, id="series")]

    def __init__(self, state: UiState, renderer: ChartRenderer) -> None:
        super().__init__(renderer)
        self._state = state

    def compose(self) -> ComposeResult:
        with Box("", self.reading_keys, wide=True, id="series-text"):
            yield Static(id="verdict", markup=False)
            yield Container(id="graphs")
            yield Static(id="rest", markup=False)

    def stamp(self) -> object:
        return self._state.series

    def show(self) -> None:
        series = self._state.series
        if series is None:
            return
        self.query_one(Box).border_title = Content(clean(f"{', '.join(series.scenarios)} against {series.kind}"))
        done, wanted = len(series.points), len(series.wanted)
        if done < wanted and not series.stopped_early:
            so_far = "; ".join(verdict_of(series))
            self.write("verdict", said((so_far, "plain"), (f"{done} of {wanted} steps done", "warn")))
        else:
            self.write("verdict", said(sentence(series), (stop_words(series) * series.stopped_early, "warn")))
        self.draw(series_graphs(series))
        notes = Table("", (), (), (*noise_lines(series), *series.files))
        self.write("rest", *(steps_table(series, name) for name in series.scenarios), notes)
