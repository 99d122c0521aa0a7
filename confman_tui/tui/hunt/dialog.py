"""The dialog of a hunt."""

from __future__ import annotations

from textual.app import ComposeResult
from textual.widgets import Static

from confman_tui.presentation.page import ResultPage
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.result_dialog import ResultDialog, closing_blocks, head_block, other_violation_block


class HuntDialog(ResultDialog):
    def __init__(self, page: ResultPage, title: str, renderer: ChartRenderer) -> None:
        super().__init__(renderer)
        self.page = page
        self._title = title

    def compose(self) -> ComposeResult:
        with Box(self._title, self.border_keys, wide=True, id="hunt-text"):
            yield Static(id="verdict", markup=False)
            yield Static(id="rest", markup=False)

    def update_content(self) -> None:
        page = self.page
        self.write("verdict", head_block(page))
        others = map(other_violation_block, page.other_violations)
        self.write("rest", *others, page.events, *page.sections, *closing_blocks(page))
