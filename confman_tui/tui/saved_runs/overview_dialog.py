"""A comparison on one screen: the answer, a row for each scenario, the selected row's latencies, and a few notes."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import ClassVar, cast

from textual.binding import Binding, BindingType
from textual.content import Content

from confman_tui.core.text.numbers import counted
from confman_tui.presentation.building.comparisons import comparison_page, overview_page
from confman_tui.presentation.graphs.of_comparison import overview_graph
from confman_tui.presentation.renderers.markdown import render_verdict_and_table
from confman_tui.presentation.tables.comparison_notes import MAX_BRIEF_NOTES, brief_notes, pointer_to_ab, sides_title
from confman_tui.presentation.tables.terminal import wrapped
from confman_tui.results.comparison.model import RunComparison
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.border import CLOSE, BorderKeys
from confman_tui.tui.screens.dialog import Dialog, DialogHost
from confman_tui.tui.screens.result_dialog import ResultDialog, head_block
from confman_tui.tui.text import clean, fit

_MIN_SHOWN_ROWS = 6
_LINES_BESIDE_ROWS = 18


class ComparisonOverviewDialog(ResultDialog):
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "select(-1)", "Previous row", show=False, priority=True),
        Binding("down", "select(1)", "Next row", show=False, priority=True),
        Binding("enter", "details", "All metrics and notes", show=False),
        Binding("o", "report", "Report", show=False),
    ]
    PLACES = ("answer", "rows", "graphs", "notes")

    def __init__(
        self,
        comparisons: Sequence[RunComparison],
        problems: Sequence[str],
        renderer: ChartRenderer,
        details: Callable[[], Dialog[None]],
        write_report: Callable[[], None],
    ) -> None:
        """``problems`` say which runs were left out, and ``details`` makes the dialog with all metrics."""
        super().__init__(renderer, sides_title(comparisons))
        self._comparisons = comparisons
        self._details = details
        self._write_report = write_report
        self._page = overview_page(comparisons, problems)
        self._table = self._page.sections[0].table
        reset_key = cast(DialogHost, self.app).shown_key("put_back")
        self._warnings = comparison_page(comparisons, problems, reset_key=reset_key, with_graphs=False).warnings
        changed = [row for tone in ("bad", "good") for row, own in enumerate(self._table.tones) if own == tone]
        self._selected = changed[0] if changed else 0

    @property
    def border_keys(self) -> BorderKeys:
        select = ("↑ ↓" if len(self._comparisons) > 1 else "", "select")
        copy = (cast(DialogHost, self.app).shown_key("copy"), "copy")
        return (select, ("enter", "details"), ("o", "report"), copy, CLOSE)

    def action_select(self, step: int) -> None:
        self._selected = min(max(self._selected + step, 0), len(self._comparisons) - 1)
        self.update_content()

    def action_details(self) -> None:
        self.app.push_screen(self._details())

    def action_report(self) -> None:
        self._write_report()

    def action_copy_text(self) -> None:
        text = render_verdict_and_table(self._page.head.badge, self._table)
        cast(DialogHost, self.app).copy(text, "the answer and the rows, as Markdown")

    def content_version(self) -> object:
        return self.size.height

    def update_content(self) -> None:
        self.write("answer", head_block(self._page))
        self.write("rows", self._row_lines)
        self.draw([overview_graph(self._comparisons[self._selected])])
        self.write("notes", self._note_lines)

    def _row_lines(self, width: int, theme: ThemeStyles) -> list[Content]:
        """Return the heading and the rows around the selected one, so that the graph stays in view."""
        heading, *rows = self._table.lines(width - 2)
        count = min(len(rows), max(_MIN_SHOWN_ROWS, self.size.height - _LINES_BESIDE_ROWS))
        first = min(max(self._selected - count // 2, 0), len(rows) - count)
        lines = [Content.styled(f"  {heading}", theme.dim)]
        for index in range(first, first + count):
            style = theme.tone(self._table.tones[index])
            if index == self._selected and len(rows) > 1:
                lines.append(Content.styled(f"▸ {rows[index]}", f"bold {style}"))
            else:
                lines.append(Content.styled(f"  {rows[index]}", style))
        if count < len(rows):
            lines.append(Content.styled(f"  rows {first + 1} to {first + count} of {len(rows)}", theme.dim))
        return lines

    def _note_lines(self, width: int, theme: ThemeStyles) -> list[Content]:
        notes = [(warning.glyph, warning.text, theme.warn) for warning in self._warnings]
        notes += [("·", text, theme.text) for text in brief_notes(self._comparisons)]
        lines = []
        for glyph, text, style in notes[:MAX_BRIEF_NOTES]:
            first, *rest = wrapped(clean(text, 400), width, f"{glyph} ", "  ")
            lines.append(Content.styled(first, style))
            if rest:
                lines.append(Content.styled(fit(f"  {' '.join(map(str.strip, rest))}", width), style))
        more = f"{counted(len(notes) - MAX_BRIEF_NOTES, 'more note')}: enter" if notes[MAX_BRIEF_NOTES:] else ""
        if last_line := " · ".join(filter(None, (more, pointer_to_ab(self._comparisons)))):
            lines.append(Content.styled(fit(last_line, width), theme.dim))
        return lines
