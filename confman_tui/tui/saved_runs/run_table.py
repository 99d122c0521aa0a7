"""The widget that lists saved runs."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from typing import ClassVar

from rich.cells import cell_len
from rich.text import Text
from textual.binding import Binding, BindingType
from textual.events import Resize
from textual.message import Message
from textual.widgets import DataTable

from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.saved_runs.listing import MARKER_COLUMN_WIDTH, RunColumn, RunMarker, RunRow, SortOrder, columns_for

CHUNK_ROWS = 60
"""Rows added at a time: Textual measures every cell of a new row, which takes a second for two thousand rows."""
_PRELOAD_ROWS = 20
"""How many rows are added in advance below the cursor or the visible area."""
_CHUNK_PAUSE_S = 0.002
"""The pause between two chunks, so that Textual can measure one before the next."""
_MAX_GAP = 3
MARKED_GLYPH = "●"
_SORT_ARROW_BY_REVERSE = {True: "▼", False: "▲"}


class RunTable(DataTable[Text]):
    """The table of saved runs. Rows are added lazily, as the cursor or the visible area approaches them."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("home", "scroll_top", "First", show=False),
        Binding("end", "last", "Last", show=False),
        Binding("right", "screen.steps(True)", "Show steps", show=False),
        Binding("left", "screen.steps(False)", "Hide steps", show=False),
    ]

    @dataclass
    class SortAsked(Message):
        """The user clicked on a column's title."""

        title: str

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id, cursor_type="row", cell_padding=0, zebra_stripes=False)
        self.listed_rows: Sequence[RunRow] = ()
        self._marked: Sequence[str] = ()
        self._order = SortOrder()
        self._columns: list[tuple[RunColumn, int]] = []
        self._gap = 1
        self._clearing = False
        """Set while the table is rebuilt: Textual scrolls and moves the cursor then."""

    @property
    def run_at_cursor(self) -> RunRow | None:
        rows = self.listed_rows
        return rows[self.cursor_row] if 0 <= self.cursor_row < min(self.row_count, len(rows)) else None

    def show(
        self,
        rows: Sequence[RunRow],
        marked_ids: Sequence[str],
        order: SortOrder,
        cursor_id: str | None,
        *,
        load_to_cursor: bool = False,
    ) -> None:
        """Show these rows, with the cursor on the run ``cursor_id``. If that run is beyond the first `CHUNK_ROWS` rows,
        the cursor moves there only with ``load_to_cursor``."""
        self.listed_rows = rows
        self._marked = marked_ids
        self._order = order
        self._rebuild(cursor_id, load_to_cursor=load_to_cursor)

    def set_marked(self, marked_ids: Sequence[str]) -> None:
        """Show `MARKED_GLYPH` on exactly these runs, which the user has selected."""
        before = set(self._marked)
        self._marked = marked_ids
        changed = before ^ set(marked_ids)
        theme = self._theme_styles
        for row in self.listed_rows[: self.row_count]:
            if row.id in changed:
                self.update_cell(row.id, "mark", self._selection_and_verdict_cell(row, theme))

    def on_mount(self) -> None:
        self.app.theme_changed_signal.subscribe(self, lambda _: self._rebuild(self.cursor_run_id()))

    def on_resize(self, event: Resize) -> None:
        columns = columns_for(self._row_width, self.listed_rows)
        if columns != self._columns or self._gap_between(columns) != self._gap:
            self._rebuild(self.cursor_run_id())

    def on_data_table_header_selected(self, event: DataTable.HeaderSelected) -> None:
        event.stop()
        if event.column_key.value not in (None, "mark"):
            self.post_message(self.SortAsked(event.column_key.value))

    def on_data_table_row_highlighted(self, event: DataTable.RowHighlighted) -> None:
        self._preload_near(event.cursor_row)

    def watch_scroll_y(self, old_value: float, new_value: float) -> None:
        super().watch_scroll_y(old_value, new_value)
        self._preload_near(int(new_value) + self.size.height)

    async def action_last(self) -> None:
        await self._load_and_move_to(len(self.listed_rows) - 1)

    async def _load_and_move_to(self, index: int) -> None:
        """Add the rows up to ``index`` and move the cursor there, unless the rows are replaced meanwhile."""
        rows = self.listed_rows
        while self.listed_rows is rows and self.row_count <= index < len(rows):
            self._add_chunk()
            await asyncio.sleep(_CHUNK_PAUSE_S)
        if self.listed_rows is rows:
            self.move_cursor(row=index)

    @property
    def _row_width(self) -> int:
        return max(self.size.width - self.styles.scrollbar_size_vertical, 1)

    def _gap_between(self, columns: Sequence[tuple[RunColumn, int]]) -> int:
        spare = self._row_width - MARKER_COLUMN_WIDTH - sum(width for _, width in columns)
        return min(max(spare // len(columns), 1), _MAX_GAP)

    @property
    def _theme_styles(self) -> ThemeStyles:
        return ThemeStyles(self.app.current_theme.dark)

    def cursor_run_id(self) -> str | None:
        row = self.run_at_cursor
        return row.id if row is not None else None

    def _rebuild(self, cursor_id: str | None, *, load_to_cursor: bool = True) -> None:
        if not self.is_attached or not self.size.width:
            return
        self._columns = columns_for(self._row_width, self.listed_rows)
        self._gap = self._gap_between(self._columns)
        self._clearing = True
        self.clear(columns=True)
        self._clearing = False
        self.add_column(Text(""), width=MARKER_COLUMN_WIDTH, key="mark")
        for column, width in self._columns:
            self.add_column(self._header_text(column, width), width=width + self._gap, key=column.title)
        self._add_chunk()
        place = next((at for at, row in enumerate(self.listed_rows) if row.id == cursor_id), 0)
        if place < self.row_count:
            self.move_cursor(row=place)
        elif load_to_cursor:
            self.run_worker(self._load_and_move_to(place), group="place", exclusive=True)

    def _header_text(self, column: RunColumn, width: int) -> Text:
        title = column.title
        if column.title == self._order.column_title:
            title += _SORT_ARROW_BY_REVERSE[self._order.descending]  # in the gap, if the title fills the column
        return Text(title.ljust(width) if column.left_aligned else title.rjust(width))

    def _preload_near(self, row: int) -> None:
        if not self._clearing and self.row_count < len(self.listed_rows) and row + _PRELOAD_ROWS >= self.row_count:
            self._add_chunk()

    def _add_chunk(self) -> None:
        theme = self._theme_styles
        for row in self.listed_rows[self.row_count : self.row_count + CHUNK_ROWS]:
            self.add_row(self._selection_and_verdict_cell(row, theme), *self._row_cells(row, theme), key=row.id)

    def _selection_and_verdict_cell(self, row: RunRow, theme: ThemeStyles) -> Text:
        marked = row.id in self._marked
        mark = (MARKED_GLYPH if marked else " ", f"bold {theme.accent}")
        return Text.assemble(mark, (row.marker.value, marker_style(row.marker, theme)), end="")

    def _row_cells(self, row: RunRow, theme: ThemeStyles) -> list[Text]:
        plain = theme.text if row.manifest is not None and row.marker is not RunMarker.INCOMPLETE else theme.dim
        cells = []
        for column, width in self._columns:
            text = column.cell_text(row, width)
            pad = " " * max(width - cell_len(text), 0)
            style = _cell_style(column.title, row, theme) or plain
            cells.append(Text(text + pad if column.left_aligned else pad + text, style, end=""))
        return cells


def marker_style(marker: RunMarker, theme: ThemeStyles) -> str:
    colours = {
        RunMarker.PASSED: theme.good,
        RunMarker.FAILED: f"bold {theme.alarm}",
        RunMarker.WARNING: f"bold {theme.warn}",
        RunMarker.STOPPED: theme.warn,
        RunMarker.OVER_LIMIT: theme.dim,
        RunMarker.INCOMPLETE: theme.dim,
        RunMarker.DAMAGED: f"bold {theme.alarm}",
        RunMarker.NEWER_VERSION: f"bold {theme.warn}",
    }
    return colours[marker]


def _cell_style(column: str, row: RunRow, theme: ThemeStyles) -> str:
    if column == "verdict" and row.marker is not RunMarker.PASSED:
        return marker_style(row.marker, theme)
    metrics = row.manifest.metrics if row.manifest is not None else None
    if metrics is not None and ((column == "failed" and metrics.failed) or (column == "lost" and metrics.lost)):
        return f"bold {theme.alarm}"
    return theme.accent if column == "label" else ""
