"""A comparison on one screen: the answer, each scenario's bars, the selected row's latencies, and a few notes."""

from collections.abc import Callable, Sequence
from typing import ClassVar, cast

from textual.binding import Binding, BindingType
from textual.content import Content
from textual.events import Click
from textual.widgets import Static

from confman_tui.core.text.numbers import counted
from confman_tui.presentation.building.comparison_bars import overview_bars
from confman_tui.presentation.building.comparisons import comparison_page, intro_lines, overview_page
from confman_tui.presentation.graphs.of_comparison import overview_graph
from confman_tui.presentation.renderers.markdown import render_verdict_and_table
from confman_tui.presentation.renderers.plain_text import head_lines
from confman_tui.presentation.renderers.text_bars import TextBars
from confman_tui.presentation.tables.comparison_notes import MAX_BRIEF_NOTES, sides_title
from confman_tui.presentation.tables.terminal import StyledLine, wrapped
from confman_tui.results.comparison.model import RunComparison
from confman_tui.tui.base_app import BaseApp
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.keys.border import CLOSE, BorderKeys, border_line
from confman_tui.tui.screens.dialog import Box, Dialog, DialogHost
from confman_tui.tui.screens.result_dialog import ResultDialog, styled_contents
from confman_tui.tui.text import clean, fit

_MIN_SHOWN_ROWS = 7
"""With the line that says which rows these are, they take as much room as the default suite's six rows and those of
its downtime and snapshots."""
_GRAPH_LINES = 9
"""What rows and notes leave for the graph, as far as they can."""
_MIN_GRAPH_LINES = 5
_MAX_GRAPH_LINES = 22
_MIN_LINES_BESIDE_SPACED_ROWS = 28
_BORDER_LINES = 2
_CURSOR = "▸ "
_NO_CURSOR = "  "


class ComparisonOverviewDialog(ResultDialog):
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "select(-1)", "Previous row", show=False, priority=True),
        Binding("down", "select(1)", "Next row", show=False, priority=True),
        Binding("enter", "details", "All metrics and notes", show=False),
        Binding("o", "report", "Report", show=False),
        Binding("X", "app.feature('experiment')", "Measure smaller changes", show=False, id="experiment"),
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
        self.comparisons = comparisons
        self._details = details
        self._write_report = write_report
        self._page = overview_page(comparisons, problems)
        self._picture = overview_bars(comparisons, problems)
        host = cast(DialogHost, self.app)
        app = cast(BaseApp, self.app)
        offers = (feature.offer_after(comparisons, app) for feature in app.state.features.values())
        self._intro = intro_lines(comparisons, host.shown_key("experiment"), offer=next(filter(None, offers), ""))
        reset_key = host.shown_key("put_back")
        warnings = comparison_page(comparisons, problems, reset_key=reset_key, with_graphs=False).warnings
        self._notes = [(warning.glyph, warning.text, True) for warning in warnings]
        self._notes += [("·", text, False) for text in self._picture.numbers.notes]
        self._hidden_notes = 0
        self._selected = 0 if len(comparisons) == 1 else None
        """The row whose scenario the graph shows. If none of several stands out, there is no graph at first."""
        if self._picture.leading_row is not None:
            self._selected = self._picture.leading_row
        self._row_by_line: dict[int, int] = {}

    @property
    def border_keys(self) -> BorderKeys:
        select = ("↑ ↓" if len(self._picture.bars) > 1 else "", "graph" if self._selected is None else "select")
        copy = (cast(DialogHost, self.app).shown_key("copy"), "copy")
        details = counted(self._hidden_notes, "more note") if self._hidden_notes else "details"
        return (select, ("enter", details), ("o", "report"), copy, CLOSE)

    def action_select(self, step: int) -> None:
        row = 0 if self._selected is None else self._selected + step
        self._selected = min(max(row, 0), len(self._picture.bars) - 1)
        self.update_content()

    def on_click(self, event: Click) -> None:
        line = event.screen_y - self.query_one("#rows").region.y
        self._selected = self._row_by_line.get(line, self._selected)
        self.update_content()

    def action_details(self) -> None:
        self.app.push_screen(self._details())

    def action_report(self) -> None:
        self._write_report()

    def action_copy_text(self) -> None:
        text = render_verdict_and_table(self._page.head.badge, self._page.sections[0].table, self._page.intro)
        cast(DialogHost, self.app).copy(text, "the answer and the rows, as Markdown")

    def content_version(self) -> object:
        return self.size.height

    def update_content(self) -> None:
        """Share the height out: rows come before notes, and the graph gets the rest. No part's height depends on which
        row is selected, so nothing jumps."""
        width = self.query_one(Box).scrollable_content_region.width or 60
        theme = self.theme_styles
        answer = styled_contents(head_lines(self._page.head, width), theme)
        for text in self._intro:
            answer += [Content.styled(line, theme.text) for line in _cut_lines(text, width)]
        answer.append(Content())
        room = self.size.height - _BORDER_LINES - len(answer)
        room_beside_graph = room if self._selected is None else room - _GRAPH_LINES
        first_note_lines = sum(map(len, self._shown_notes(width, room=0)))
        rows = self._row_lines(width, room_beside_graph - first_note_lines)
        shown_notes = self._shown_notes(width, room_beside_graph - len(rows))
        notes = [line for lines in shown_notes for line in lines]
        self._hidden_notes = len(self._notes) - len(shown_notes)
        self.query_one(Box).border_subtitle = border_line(self.border_keys)
        for place, lines in (("answer", answer), ("rows", rows), ("notes", notes)):
            widget = self.query_one(f"#{place}", Static)
            widget.styles.height = len(lines)
            widget.update(Content("\n").join(lines))
        self._draw_graph(room - len(rows) - len(notes))

    def _draw_graph(self, room: int) -> None:
        graphs = self.query_one("#graphs")
        graphs.display = self._selected is not None
        graphs.styles.height = min(max(room, _MIN_GRAPH_LINES), _MAX_GRAPH_LINES)
        scenario = None if self._selected is None else self._picture.bars[self._selected].scenario
        graph = None if scenario is None else overview_graph(self.comparisons[scenario])
        graphs.visible = graph is not None
        self.draw([graph])

    def _row_lines(self, width: int, room: int) -> list[Content]:
        """Return the lines of the bars, with their heading and legend, for ``room`` lines.

        A high terminal gets a line of space between the rows. If the rows do not fit, only those around the selected
        row are shown, with a line such as ``rows 3 to 7 of 12``. At least seven rows are shown even if ``room`` is
        smaller. Eight are never cut, since that line would take the place of the eighth.
        """
        bars = TextBars(self._picture, width - len(_CURSOR))
        rows = bars.rows
        below = bars.legend
        if not self.has_class("low"):
            below.append([])
        room -= 1 + len(below)
        shown = range(len(rows))
        if len(rows) > max(room, _MIN_SHOWN_ROWS + 1):
            count = max(room - 1, _MIN_SHOWN_ROWS)
            first = min(max((self._selected or 0) - count // 2, 0), len(rows) - count)
            shown = range(first, first + count)
            below.insert(0, [(f"rows {first + 1} to {first + count} of {len(rows)}", "dim")])
        is_spaced = self.size.height - 2 * len(rows) >= _MIN_LINES_BESIDE_SPACED_ROWS
        lines = [bars.heading]
        self._row_by_line = {}
        for index in shown:
            if is_spaced and index:
                lines.append(bars.spacer)
            self._row_by_line[len(lines)] = index
            lines.append(rows[index])
        styled: list[StyledLine] = []
        for number, line in enumerate([*lines, *below]):
            if len(rows) > 1 and number in self._row_by_line and self._row_by_line[number] == self._selected:
                (numbers, _), *rest = line
                styled.append([(_CURSOR + numbers, "strong"), *rest])
            else:
                styled.append([(_NO_CURSOR, "plain"), *line])
        return styled_contents(styled, self.theme_styles)

    def _shown_notes(self, width: int, room: int) -> list[list[Content]]:
        """Return the lines of the first warning or note, and of each further one that fits in ``room`` lines."""
        theme = self.theme_styles
        shown: list[list[Content]] = []
        for glyph, text, is_warning in self._notes[:MAX_BRIEF_NOTES]:
            style = theme.warn if is_warning else theme.dim
            lines = [Content.styled(line, style) for line in _cut_lines(text, width, f"{glyph} ")]
            room -= len(lines)
            if shown and room < 0:
                break
            shown.append(lines)
        return shown


def _cut_lines(text: str, width: int, first: str = "") -> list[str]:
    """Wrap the text, and cut it at the end of its second line."""
    lines = wrapped(clean(text, 400), width, first, "  ")
    if len(lines) <= 1:
        return lines or [""]
    return [lines[0], fit(f"  {' '.join(map(str.strip, lines[1:]))}", width)]
