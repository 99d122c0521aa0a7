"""The dialog of a hunt."""

from __future__ import annotations

from collections.abc import Callable

from confman_tui.presentation.page import ResultPage
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.screens.result_dialog import ResultDialog, closing_blocks, head_block, other_violation_block


class HuntDialog(ResultDialog):
    def __init__(self, latest: Callable[[], ResultPage], title: str, renderer: ChartRenderer) -> None:
        super().__init__(renderer, title)
        self._latest = latest

    def content_version(self) -> object:
        return self._latest()

    def update_content(self) -> None:
        page = self.as_shown(self._latest())
        self.write("verdict", head_block(page))
        others = map(other_violation_block, page.other_violations)
        self.write("rest", *others, page.events, *page.sections, *closing_blocks(page))
