"""The dialog of a saved suite, or of the comparison of two."""

from collections.abc import Callable
from typing import ClassVar

from textual.binding import Binding, BindingType

from confman_tui.presentation.page import ResultPage
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.keys.border import CLOSE, SCROLL, BorderKeys
from confman_tui.tui.screens.result_dialog import ResultDialog, head_block


class SuiteDialog(ResultDialog):
    BINDINGS: ClassVar[list[BindingType]] = [Binding("o", "report", "Report", show=False)]

    def __init__(self, title: str, page: ResultPage, renderer: ChartRenderer, write_report: Callable[[], None]) -> None:
        super().__init__(renderer, title)
        self._page = page
        self._write_report = write_report

    @property
    def border_keys(self) -> BorderKeys:
        return (("o", "report"), SCROLL, ("c", "copy"), CLOSE)

    def action_report(self) -> None:
        self._write_report()

    def update_content(self) -> None:
        page = self.as_shown(self._page)
        numbers = page.main_sections[:1]
        self.write("verdict", head_block(page, *numbers, with_tiles=False))
        self.write("rest", page.events, *(section for section in page.sections if section not in numbers))
