"""The dashboard's table of scenarios, with their live metrics or results."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache
from itertools import accumulate
from typing import ClassVar

from rich.cells import cell_len
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.events import Click
from textual.message import Message

from confman_tui.presentation.building.headline import badge_of
from confman_tui.results.verdict import label_of
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.rows import Row, RowStatus
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import GAP, Part, fit_line
from confman_tui.tui.verdict import verdict_style
from confman_tui.tui.widgets.lines import FrameLines
from confman_tui.tui.widgets.row_fields import change_style, pace_text, row_fields, throughput_change_of


@dataclass(frozen=True, slots=True)
class ScenarioColumn:
    """One column of the table. When the table is too narrow, the column with the highest ``rank`` is dropped first."""

    title: str
    width: int
    rank: int
    left_aligned: bool = False


COLUMNS = (
    ScenarioColumn("scenario", 18, 0, left_aligned=True),
    ScenarioColumn("users", 5, 7),
    ScenarioColumn("time", 11, 1, left_aligned=True),
    ScenarioColumn("keys", 7, 8),
    ScenarioColumn("req/s", 7, 0),
    ScenarioColumn("p50", 6, 4),
    ScenarioColumn("p95", 6, 6),
    ScenarioColumn("p99", 6, 2),
    ScenarioColumn("p99.9", 6, 10),
    ScenarioColumn("max", 6, 5),
    ScenarioColumn("requests", 8, 9),
    ScenarioColumn("failed", 7, 3),
    ScenarioColumn("lost", 4, 11),
)
OPEN_LOOP_COLUMNS = {"keys": ScenarioColumn("rate", 7, 2), "p99": ScenarioColumn("reply", 6, 3)}
"""Columns for fixed-rate runs (target rate, uncorrected p99), by the title of the column that they follow."""
CHANGE_COLUMN = {"req/s": ScenarioColumn("change", 8, 3)}
"""The column of the throughput change since an earlier run, by the title of the column that it follows."""
_HOTKEY_COLUMN_WIDTH = 3
_RUNNING_MARKER = "▸ "
CURSOR = "›"
MORE = ""
"""In place of a scenario's name: the entry that opens the list of all scenarios."""


def columns_for(
    width: int, *, open_loop: bool = False, with_change: bool = False, names: Iterable[str] = ()
) -> tuple[ScenarioColumn, ...]:
    """Return the columns that fit in ``width`` cells beside the whole ``names``. ``with_change`` adds
    `CHANGE_COLUMN`."""
    name_column, *others = COLUMNS
    name_width = max([name_column.width, *(cell_len(_RUNNING_MARKER + name) for name in names)])
    chosen = [replace(name_column, width=name_width), *others]
    for wanted, columns in ((open_loop, OPEN_LOOP_COLUMNS), (with_change, CHANGE_COLUMN)):
        for before, column in columns.items() if wanted else ():
            chosen.insert(next(place for place, other in enumerate(chosen, 1) if other.title == before), column)
    while len(chosen) > 1 and _HOTKEY_COLUMN_WIDTH + sum(column.width + 1 for column in chosen) > width:
        chosen.remove(max(chosen[1:], key=lambda column: column.rank))
    return tuple(chosen)


class ScenarioTable(FrameLines, can_focus=True):
    """A row per scenario that has run or is queued (the last second's metrics while it runs, the whole run's
    afterwards), and a line with the keys of the others. Textual's `DataTable` repaints everything at each update, has
    no cells that start a run, and can't drop columns."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "move(-1)", "Row up", show=False),
        Binding("down", "move(1)", "Row down", show=False),
    ]

    @dataclass
    class RowOpened(Message):
        scenario: str

    @dataclass
    class RowStarted(Message):
        """The user clicked on a hotkey to run ``scenario``, which is None for all default scenarios, or `MORE`."""

        scenario: str | None

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self._first_visible = 0
        self.cursor = 0
        self._last_auto_selected: str | None = None
        """The running scenario to which the cursor last moved by itself."""
        self._scenario_by_line: list[str] = []
        self._key_areas: list[tuple[int, int, str | None]] = []
        """(line, end column, scenario) of each entry in the line of keys; None stands for the default scenarios."""
        self._gap = " "
        self._selected_name: str | None = None

    def show(self, frame: Frame) -> None:
        selected = self._selected_name
        self._frame = frame
        # rows come and go above the cursor
        names = self._scenario_names
        self.cursor = names.index(selected) if selected in names else min(self.cursor, max(len(names) - 1, 0))
        running = frame.state.running_scenario
        if frame.state.is_replay:  # a replay's jump may skip a whole run
            began = [
                (row.start_event.at, row.scenario.name) for row in frame.state.shown_rows if row.start_event is not None
            ]
            running = max(began)[1] if began else None
        # a row chosen by the user stays chosen
        if (
            running is not None
            and running != self._last_auto_selected
            and running in self._scenario_names
            and not self.has_focus
        ):
            self.cursor = self._scenario_names.index(running)
        self._last_auto_selected = running
        self.redraw()

    def _update_hint(self, state: UiState, width: int) -> None:
        """Put the first warning into the lower border, and what limits the selected row's throughput."""
        verdicts = (row.verdict for row in state.rows.values() if row.verdict)
        reasons = [label_of(verdict.main_reason) for verdict in verdicts if verdict.main_reason]
        parts = [
            Part(f"▲ {reason}: {shown_key('details', state.keymap)} for details", short=f"▲ {reason}", short_rank=2)
            for reason in reasons[:1]
        ]
        if (row := self.selected_row) is not None and row.is_paced_by_think_time:
            parts.append(Part(f"req/s: {pace_text(state, row)}", rank=1, short="req/s: think time"))
        hint = fit_line(width - 2, parts, gap=" · ").plain
        if hint != (self.border_subtitle or ""):
            self.border_subtitle = hint

    @property
    def _scenario_names(self) -> list[str]:
        return [row.scenario.name for row in self._frame.state.shown_rows] if self._frame else []

    @property
    def selected_row(self) -> Row | None:
        rows = self._frame.state.shown_rows if self._frame else ()
        return rows[self.cursor] if self.cursor < len(rows) else None

    def action_move(self, rows: int) -> None:
        self.cursor = max(0, min(len(self._scenario_names) - 1, self.cursor + rows))
        self.redraw()

    def watch_has_focus(self, focused: bool) -> None:
        """Redraw the cursor. (A handler of the focus event would run before ``has_focus`` is set.)"""
        super().watch_has_focus(focused)
        self.redraw()

    def on_click(self, event: Click) -> None:
        spot = event.get_content_offset(self)
        if spot is None or spot.y < 1:
            return
        if spot.y <= len(self._scenario_by_line):
            name = self._scenario_by_line[spot.y - 1]
            self.cursor = self._scenario_names.index(name)
            self.post_message(self.RowStarted(name) if spot.x < _HOTKEY_COLUMN_WIDTH else self.RowOpened(name))
            self.redraw()
        elif clicked := [name for line, end, name in self._key_areas if line == spot.y and spot.x < end]:
            self.post_message(self.RowStarted(clicked[0]))

    def build_frame_lines(self, frame: Frame, width: int, height: int, look: ThemeStyles) -> Sequence[Content]:
        self._update_hint(frame.state, width)
        columns = columns_for(
            width,
            open_loop=any(row.rate is not None for row in frame.state.rows.values()),
            with_change=any(throughput_change_of(row.result) is not None for row in frame.state.rows.values()),
            names=self._scenario_names,
        )
        self._gap = "  " if _HOTKEY_COLUMN_WIDTH + sum(column.width + 2 for column in columns) <= width else " "
        titles = ("key", *(column.title for column in columns))
        lines = [_table_line(titles, columns, look.dim, look.dim, self._gap)]
        self._scenario_by_line = self._scenario_names
        self._key_areas = []
        self._selected_name = self.selected_row.scenario.name if self.selected_row else None
        for index, row in enumerate(frame.state.shown_rows):
            lines.append(self._row_line(frame, row, columns, look, width, at_cursor=index == self.cursor))
        if not frame.state.shown_rows:
            lines = [Content.assemble(("no scenario has run yet", look.dim))]
        if (
            frame.state.is_replay or frame.state.command or len(lines) >= height
        ):  # results matter more than the line of keys
            return self._visible_lines(lines, height)
        lines = self._visible_lines(lines, height - 1)
        return [*lines, self._line_of_keys(frame.state, len(lines), width, look)]

    def _line_of_keys(self, state: UiState, line: int, width: int, look: ThemeStyles) -> Content:
        """Return the keys and names of the scenarios without a row, as many as fit, and of the default scenarios."""
        others = [row.scenario for row in state.supported_rows if row.scenario.name not in self._scenario_names]
        entries = [(scenario.key, scenario.name, scenario.name) for scenario in others]
        last: list[tuple[str, str, str | None]] = [(shown_key("suite", state.keymap), "all defaults", None)]

        def ends() -> list[int]:
            return list(accumulate(cell_len(f"{key} {name}{GAP}") for key, name, _ in (*entries, *last)))

        if ends()[-1] > width + 1:
            last.append(("…", "more", MORE))
        while entries and ends()[-1] > width + 1:
            entries.pop()
        shown = (*entries, *last)
        self._key_areas = [(line, end, name) for end, (_, _, name) in zip(ends(), shown, strict=True)]
        return Content.assemble(
            *(span for key, name, _ in shown for span in ((f" {key}", f"bold {look.accent}"), (f" {name} ", look.dim)))
        )

    def _visible_lines(self, lines: list[Content], height: int) -> list[Content]:
        rows = len(lines) - 1
        room = max(height - 1, 1)
        self._first_visible = max(0, self.cursor - room + 1, min(self._first_visible, self.cursor, rows - room))
        title = "scenarios · latency in ms"
        title += f" · {self._first_visible + 1}–{self._first_visible + room} of {rows} ↑ ↓" if rows > room else ""
        if title != self.border_title:
            self.border_title = title
        self._scenario_by_line = self._scenario_by_line[self._first_visible :][:room]
        return [lines[0], *lines[1 + self._first_visible :][:room]]

    def on_mouse_scroll_up(self) -> None:
        self.action_move(-1)

    def on_mouse_scroll_down(self) -> None:
        self.action_move(1)

    def _row_line(
        self,
        frame: Frame,
        row: Row,
        columns: tuple[ScenarioColumn, ...],
        look: ThemeStyles,
        width: int,
        *,
        at_cursor: bool,
    ) -> Content:
        fields = row_fields(frame, row)
        running = row.status is RowStatus.RUNNING
        marker = _RUNNING_MARKER if running else "  "
        fields["scenario"] = marker + row.scenario.name
        values = (
            f"{CURSOR if at_cursor else ' '}{row.scenario.key}",
            *(fields.get(column.title, "") for column in columns),
        )
        base = f"bold {look.accent}" if running else (look.text if row.status is not RowStatus.NOT_RUN else look.dim)
        styles = {"failed": f"bold {look.alarm}"} if row.failures else {}
        if (change := throughput_change_of(row.result)) is not None:
            styles["change"] = change_style(change, look)
        if row.verdict is not None and row.verdict.reasons:
            styles["time"] = verdict_style(badge_of(row.verdict), look)
        content = _table_line(values, columns, f"bold {look.accent}", base, self._gap, tuple(styles.items()))
        if at_cursor and self.has_focus:
            content = content.pad_right(max(0, width - content.cell_length)).stylize("reverse")
        return content


@lru_cache(maxsize=64)
def _table_line(
    values: tuple[str, ...],
    columns: tuple[ScenarioColumn, ...],
    key_style: str,
    style: str,
    gap: str,
    style_by_column: tuple[tuple[str, str], ...] = (),
) -> Content:
    """Return one line of the table; cached, because most lines stay the same from second to second."""
    styles = dict(style_by_column)
    spans: list[tuple[str, str]] = [(values[0].ljust(_HOTKEY_COLUMN_WIDTH), key_style)]
    for column, value in zip(columns, values[1:], strict=True):
        pad = " " * max(0, column.width - cell_len(value))
        text = value + pad if column.left_aligned else pad + value
        spans.append((gap + text, styles.get(column.title, style)))
    return Content.assemble(*spans)
