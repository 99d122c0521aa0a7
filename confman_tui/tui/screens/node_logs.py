"""The view of the nodes' merged logs. It leaves the timeline above it visible, and follows its cursor."""

from bisect import bisect_right, insort
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import ClassVar, cast

from rich.cells import cell_len
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.events import Click

from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.node_log import LogLevel
from confman_tui.core.text import numbers
from confman_tui.core.text.log_lines import level_of
from confman_tui.tui.charts.inside_nodes import mark_glyph
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.border import CLOSE, BorderKeys, border_line
from confman_tui.tui.screens.dialog import Dialog, DialogHost
from confman_tui.tui.screens.log_message import LogMessageDialog
from confman_tui.tui.state.log_messages import message_with
from confman_tui.tui.state.log_rows import LogRow, folded_rows, unfolded_rows
from confman_tui.tui.state.poll_warnings import poll_warnings_text, without_poll_warnings
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import clean, wrap
from confman_tui.tui.widgets.lines import Lines
from confman_tui.tui.widgets.log_row_text import row_text
from confman_tui.tui.widgets.search_field import SearchField

REDRAW_INTERVAL_S = 0.25
_FILTERS = (("", 0), ("without debug lines", 1), ("warnings, marks and errors", 2), ("marks and errors", 3))
"""Each filter's name, and the lowest `NodeLogLine.rank` that it shows. The first shows the log as it is, with stack
frames, each repeat, and the warnings that our own polls cause."""
_MAX_CHOSEN_ROWS = 3
_MAX_NOTE_ROWS = 3
_SAME_LINE_S = 1.0
"""A line with an event's text is that event's line only if their times are at most this far apart."""


class _LogLines(Lines):
    """Shows the lines around the chosen one, which is also shown in full in the last rows."""

    def __init__(self) -> None:
        super().__init__(id="node-logs")
        self.rows: Sequence[LogRow] = ()
        self.chosen: int | None = None
        """An index in ``rows``; None shows the latest rows."""
        self.names = NO_NAMES
        self.visible_rows: Sequence[LogRow] = ()
        self.first_visible = 0
        self.why_missing = ""
        """Why some nodes' lines are not here."""
        self.poll_warnings_note = ""

    def build_lines(self, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        note = [Content.assemble((text, theme.warn)) for text in wrap(clean(self.why_missing), width, _MAX_NOTE_ROWS)]
        note = note if self.why_missing and height > len(note) + _MAX_CHOSEN_ROWS else []
        if self.poll_warnings_note:
            note.insert(0, Content.assemble((self.poll_warnings_note, theme.dim)))
        shown = self._log_rows(width, height - len(note), theme)
        return [*shown, *[Content("")] * (height - len(note) - len(shown)), *note] if note else shown

    def _log_rows(self, width: int, height: int, theme: ThemeStyles) -> list[Content]:
        if not self.rows:
            self.visible_rows = ()
            return [Content.assemble(("no such lines yet", theme.dim))]
        chosen_text = "" if self.chosen is None else _whole_text(self.rows[self.chosen])
        whole = clean(chosen_text, width * _MAX_CHOSEN_ROWS)
        full_text = [Content.assemble((whole[at : at + width], theme.dim)) for at in range(0, len(whole), width)]
        room = max(1, height - (0 if self.chosen is None else _MAX_CHOSEN_ROWS))
        end = len(self.rows) if self.chosen is None else min(len(self.rows), max(room, self.chosen + room // 2 + 1))
        first = max(0, end - room)
        self.first_visible = first
        self.visible_rows = self.rows[first:end]
        shown = [self._row(row, at == self.chosen, width, theme) for at, row in enumerate(self.visible_rows, first)]
        return [*shown, *[Content("")] * (room - len(shown)), *full_text]

    def _row(self, row: LogRow, chosen: bool, width: int, theme: ThemeStyles) -> Content:
        line = row.line
        by_level = {LogLevel.DEBUG: theme.dim, LogLevel.INFO: theme.text, LogLevel.WARNING: theme.warn}
        style = by_level.get(line.level, theme.alarm)
        start = f"{'›' if chosen else ' '}{numbers.time_of_day(line.at, 2)} {self.names(line.node)} "
        mark = f"{mark_glyph(line) if line.marked else ' '} "
        text = mark + row_text(row, width - cell_len(start + mark))
        until = f"  {row.until_text}" if row.count_text else ""
        return Content.assemble(
            (start, f"bold {theme.accent}" if chosen else theme.dim),
            (text, f"bold {style}" if chosen or line.marked else style),
            (until if cell_len(start + text + until) <= width else "", theme.dim),
        )


def _whole_text(row: LogRow) -> str:
    """Return the line as it was logged. Its repeats come first, since the end of a long line may be cut."""
    return f"[{row.repeats_text}] {row.text}" if row.repeats_text else row.text


class NodeLogsDialog(Dialog[None]):
    """``moment`` returns the time that the dashboard points at, or None while that is the present. ``move`` moves the
    timeline's cursor by a number of columns. ``node`` is the only node whose lines are shown at first."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("q", "dismiss_dialog", "Close", show=False),
        Binding("enter", "open_row", "Open", show=False),
        Binding("h", "toggle_poll_warnings", "Hidden warnings", show=False),
        Binding("L", "dismiss_dialog", "Close", show=False, id="logs"),
        Binding("l", "next_filter", "Filter", show=False, id="filter"),
        Binding("n", "next_node", "Node", show=False),
        Binding("slash", "search", "Search", show=False, id="search"),
        Binding("escape", "go_back", "Back", show=False),
        Binding("left", "move(-1)", "Earlier", show=False, id="back"),
        Binding("right", "move(1)", "Later", show=False, id="forward"),
        Binding("shift+left", "move(-10)", "Far earlier", show=False),
        Binding("shift+right", "move(10)", "Far later", show=False),
        *(
            Binding(key, f"scroll({lines})", "Scroll", show=False)
            for key, lines in (("up", -1), ("down", 1), ("pageup", -10), ("pagedown", 10), ("home", -(10**9)))
        ),
        Binding("end", "scroll(1000000000)", "Latest", show=False),
    ]
    MOVE_KEYS: ClassVar[BorderKeys] = (("← →", "cursor"),)

    def __init__(
        self,
        state: Callable[[], UiState],
        moment: Callable[[], float | None],
        move: Callable[[int], None],
        node: str | None = None,
        *,
        searching: bool = False,
    ) -> None:
        super().__init__()
        self._state = state
        self._moment = moment
        self._move = move
        self._pane = _LogLines()
        self._filter = 1
        self._hides_poll_warnings = True
        self._node = node
        self._search = SearchField(opened=searching)
        self._matches_at_lower_levels = 0
        self._searched_since: float | None = None
        self._kept_apart: NodeLogLine | None = None
        self._listed: object = None
        self._followed_moment: float | None = None
        self._chosen_line: NodeLogLine | None = None

    def compose(self) -> ComposeResult:
        yield self._pane
        yield self._search

    def on_mount(self) -> None:
        key = cast(DialogHost, self.app).shown_key
        filters = ((key("search"), "search"), ("n", "node"), (key("filter"), "level"))
        others = (("enter", "open"), (key("copy"), "copy"), CLOSE)
        self._pane.border_subtitle = border_line((*filters, *self.MOVE_KEYS, *others))
        self.set_interval(REDRAW_INTERVAL_S, self.follow)
        self.follow()

    def follow(self) -> None:
        """Take in new lines, and choose the line at the dashboard's moment if that has moved. A timer calls this.

        While the moment stays the same, the chosen line stays too, even one that the user has scrolled to. Its index is
        looked up again whenever the rows are rebuilt, because new lines or another filter shift them. If the dashboard
        points at a moment but no line is chosen yet, as with an empty log, each call tries again.
        """
        state = self._state()
        pane = self._pane
        moment = self._moment()
        pane.why_missing = state.why_no_log(self._node)
        filters = (self._filter, self._hides_poll_warnings, self._node, self._search.value)
        wanted = (state.node_log.added, filters, pane.why_missing)
        relisted = self._listed != wanted
        if relisted:
            self._listed = wanted
            pane.rows = self._filtered_rows()
            pane.names = state.names
        if moment != self._followed_moment or (moment is not None and self._chosen_line is None):
            self._followed_moment = moment
            self._choose(None if moment is None else self._index_at(moment))
        elif relisted and (line := self._chosen_line) is not None:
            self._pane.chosen = self._index_of(line)
        elif not relisted:
            return
        self._draw()

    def _filtered_rows(self) -> list[LogRow]:
        lines = self._filtered_lines()
        matches = self._search.matches if self._search.value else None
        if self._filter > 0:
            has_gaps = self._state().node_log.dropped > 0
            return folded_rows(lines, matches, kept_apart=self._kept_apart, has_gaps=has_gaps)
        return unfolded_rows([line for line in lines if matches is None or matches(line.text)])

    def _filtered_lines(self) -> list[NodeLogLine]:
        """Return the lines of the chosen node and level, and count what the search would find at lower levels."""
        lowest_rank = _FILTERS[self._filter][1]
        lines = self._state().node_log.lines(0 if self._search.value else lowest_rank)
        if self._node is not None:
            lines = [line for line in lines if line.node == self._node]
        self._pane.poll_warnings_note = ""
        if not self._search.value:
            return self._with_or_without_poll_warnings(lines) if self._filter > 0 else lines
        self._searched_since = lines[0].at if lines else None
        lower_lines = (line for line in lines if line.rank < lowest_rank)
        self._matches_at_lower_levels = sum(self._search.matches(line.text) for line in lower_lines)
        return [line for line in lines if line.rank >= lowest_rank]

    def _with_or_without_poll_warnings(self, lines: list[NodeLogLine]) -> list[NodeLogLine]:
        """Leave out the warnings that our own polls cause, unless the user wants them, and say so below the rows."""
        others, count = without_poll_warnings(lines)
        if count:
            note = " hidden: {}; h shows them" if self._hides_poll_warnings else " shown: {}; h hides them"
            self._pane.poll_warnings_note = note.format(poll_warnings_text(count))
        return others if self._hides_poll_warnings else lines

    def _index_at(self, moment: float) -> int:
        """Return the index of the last row that begins up to this time, or 0."""
        return max(0, bisect_right(self._pane.rows, moment, key=lambda row: row.line.at) - 1)

    def _index_of(self, line: NodeLogLine) -> int | None:
        """Return the index of the row that has the line, perhaps as a repeat. For a hidden stack frame, that is the row
        of its message, and for another line that is not listed, the row at its time."""
        rows = self._pane.rows
        if not rows:
            return None
        last = self._index_at(line.at)
        of_same_message = None
        for index in range(last, -1, -1):
            row = rows[index]
            if row.line.node != line.node or row.lines[-1].at < line.at:
                continue
            if line in row.lines:
                return index
            if any(other.at == line.at for other in row.lines):
                of_same_message = index
        return last if of_same_message is None else of_same_message

    def _choose(self, index: int | None) -> None:
        rows = self._pane.rows
        self._pane.chosen = index if index is not None and index < len(rows) else None
        self._chosen_line = None if self._pane.chosen is None else rows[self._pane.chosen].line

    def _draw(self) -> None:
        title = Content(self._title())
        if title.markup != self._pane.border_title:
            self._pane.border_title = title
        self._pane.redraw()

    def _title(self) -> str:
        moment = self._followed_moment
        dropped = self._state().node_log.dropped
        where = "" if moment is None else f"at {numbers.time_of_day(moment, 2)}"
        lacking = f"{dropped:,} less important lines dropped" if dropped else ""
        whose = "node logs" if self._node is None else f"log of {self._pane.names(self._node)}"
        return " · ".join(filter(None, (whose, self._search_text(), where, _FILTERS[self._filter][0], lacking)))

    def _search_text(self) -> str:
        if not self._search.value:
            return ""
        found = sum(len(row.lines) for row in self._pane.rows)
        text = f"{self._search.title_text}: {numbers.counted(found, 'line', grouped=False)}"
        if self._matches_at_lower_levels:
            text += f", {self._matches_at_lower_levels:,} more at lower levels"
        if self._searched_since is not None:  # a node's file may have older lines
            text += f", since {numbers.time_of_day(self._searched_since, 0)}"
        return text

    def action_search(self) -> None:
        self._search.open()

    def on_input_changed(self) -> None:
        self.follow()

    def action_go_back(self) -> None:
        """End the search, which shows the chosen line among its neighbours; without a search, close."""
        if self._search.value:
            self._search.action_end_search()
        else:
            self.action_dismiss_dialog()

    def action_next_node(self) -> None:
        state = self._state()
        logging = {line.node for line in state.node_log.lines()}
        nodes = {*state.node_usage, *logging, *(source.node for source in state.own_logs.sources)}
        choices = [None, *sorted(nodes, key=state.names)]
        place = choices.index(self._node) if self._node in choices else -1
        self._node = choices[(place + 1) % len(choices)]
        self.follow()

    def on_click(self, event: Click) -> None:
        row = event.screen_y - self._pane.content_region.y
        if 0 <= row < len(self._pane.visible_rows):
            self._choose(self._pane.first_visible + row)
            self._draw()

    def on_mouse_scroll_up(self) -> None:
        self.action_scroll(-3)

    def on_mouse_scroll_down(self) -> None:
        self.action_scroll(3)

    def action_move(self, columns: int) -> None:
        self._move(columns)
        self.follow()

    def action_scroll(self, lines: int) -> None:
        count = len(self._pane.rows)
        chosen = self._pane.chosen
        index = max(0, (count if chosen is None else chosen) + lines)
        self._choose(index if self._followed_moment is None else min(index, max(0, count - 1)))
        self._draw()

    def action_open_row(self) -> None:
        """Show the whole message of the chosen row, or else of the last one."""
        rows = self._pane.rows
        if not rows:
            return
        index = len(rows) - 1 if self._pane.chosen is None else self._pane.chosen
        while rows[index].continues:
            index -= 1
        row = rows[index]
        message = message_with(row.line, self._state().node_log.lines())
        self.app.push_screen(LogMessageDialog(row, message, self._pane.names(row.line.node)))

    def action_toggle_poll_warnings(self) -> None:
        self._hides_poll_warnings = not self._hides_poll_warnings
        self.follow()

    def action_next_filter(self) -> None:
        self._filter = (self._filter + 1) % len(_FILTERS)
        self.follow()

    def action_copy_text(self) -> None:
        rows = self._pane.visible_rows
        names = self._pane.names
        text = "\n".join(f"{names(row.line.node)} {_whole_text(row)}" for row in rows)
        cast(DialogHost, self.app).copy(text, "1 line" if len(rows) == 1 else f"{len(rows)} lines")


class EventLineDialog(NodeLogsDialog):
    """The logs at the line of an election's event. ``quoted`` has the start of that line, which the event's node or
    its ``peer`` logged. If the logs lack the line, the quotation takes its place."""

    MOVE_KEYS = (("↑ ↓", "line"),)

    def __init__(self, state: Callable[[], UiState], quoted: NodeLogLine, peer: str | None) -> None:
        super().__init__(state, lambda: quoted.at, lambda columns: None)
        self._quoted = quoted
        self._peer = peer
        level = level_of(quoted.text)
        node = quoted.node if peer is None else ""
        self._stand_in = replace(quoted, node=node, level=quoted.level if level is None else level)
        self.line = self._logged_line() or self._stand_in
        if self.line.level is LogLevel.DEBUG:
            self._filter = 0
        self._followed_moment = quoted.at
        self._chosen_line = self.line

    def _logged_line(self) -> NodeLogLine | None:
        quoted = self._quoted
        matches = (
            line
            for line in self._state().node_log.lines()
            if abs(line.at - quoted.at) <= _SAME_LINE_S
            and line.node in (quoted.node, self._peer)
            and line.text.startswith(quoted.text)
        )
        return min(matches, key=lambda line: (abs(line.at - quoted.at), line.node != quoted.node), default=None)

    def _filtered_lines(self) -> list[NodeLogLine]:
        # An event can arrive up to a second before its line.
        if self.line is self._stand_in and (logged := self._logged_line()) is not None:
            self.line = logged
            self._chosen_line = logged
        self._kept_apart = self.line
        lines = super()._filtered_lines()
        is_narrowed = bool(self._search.value) or self._node is not None
        if not is_narrowed and self.line not in lines:
            insort(lines, self.line, key=lambda line: line.at)
        return lines

    def _title(self) -> str:
        if self.line is self._stand_in and any(row.line is self.line for row in self._pane.rows):
            return "node logs · this line was kept with its event; others may be missing"
        return super()._title()
