"""The result dialog of a series: runs with rising users, rates, value sizes or key counts, or a capacity search."""

from collections.abc import Sequence
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.content import Content

from confman_tui.presentation.building.result_kinds import page_of
from confman_tui.presentation.page import Tone
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.result_dialog import ResultDialog, closing_blocks, head_block, remarks_block, text_block
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import clean


class SeriesDialog(ResultDialog):
    """Shows the running or last series, updating while it runs."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("g", "dismiss_dialog", "Close", show=False, id="series"),
        Binding("s", "stop_search", "Stop", show=False, id="stop"),
    ]
    PLACES = ("verdict", "graphs", "rest")

    def __init__(self, state: UiState, renderer: ChartRenderer) -> None:
        super().__init__(renderer)
        self._state = state

    def content_version(self) -> object:
        return self._state.series, self._search_progress()

    async def action_stop_search(self) -> None:
        if self._state.is_searching:
            await self.app.run_action("stop")

    def _search_progress(self) -> Sequence[tuple[str, Tone]]:
        series = self._state.series
        return () if series is None else self._state.feature(series.feature_name).search_progress(self._state)

    def update_content(self) -> None:
        """Show the series' progress while it runs, and its verdict only after its end. A search words its progress
        itself, and any other series counts its steps."""
        series = self._state.series
        if series is None:
            return
        self.query_one(Box).border_title = Content(clean(series.title))
        page = self.as_shown(page_of(series))
        done = len(series.points)
        wanted = len(series.wanted)
        of_steps = remarks_block([warning for warning in page.warnings if warning.where])
        rest = page.sections
        if sentences := self._search_progress():
            self.write("verdict", text_block(*sentences), of_steps)
        elif series.answer is None and done < wanted and not series.stopped_early:
            progress = text_block((page.head.subject, "plain"), (f"{done} of {wanted} steps done", "warn"))
            self.write("verdict", progress, of_steps)
        else:
            self.write("verdict", head_block(page, *page.main_sections, with_tiles=False))
            rest = tuple(page.further_sections)
        self.draw(page.graphs)
        self.write("rest", *rest, *closing_blocks(page))
