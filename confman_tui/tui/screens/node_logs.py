"""The view of the nodes' merged logs. It leaves the timeline above it visible, and follows its cursor."""

from __future__ import annotations

from bisect import bisect_right, insort
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import ClassVar, cast

from rich.cells import cell_len
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.text.log_lines import LogLevel, level_of, message_of
from confman_tui.tui import numbers
from confman_tui.tui.charts.inside_nodes import mark_glyph
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.node_names import name_of
from confman_tui.tui.screens.dialog import Dialog, DialogHost
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import clean, fit
from confman_tui.tui.widgets.lines import Lines

REDRAW_INTERVAL_S = 0.25
_FILTERS = (("", 0), ("without debug lines", 1), ("warnings, marks and errors", 2), ("marks and errors", 3))
"""Each filter's name, and the lowest `NodeLogLine.rank` that it shows."""
_MAX_CHOSEN_ROWS = 3
_SAME_LINE_S = 1.0
"""A line with an event's text is that event's line only if their times are at most this far apart."""


class _LogLines(Lines):
    """Shows the lines around the chosen one, which is also shown in full in the last rows."""

    def __init__(self) -> None:
        super().__init__(id="node-logs")
        self.lines: Sequence[NodeLogLine] = ()
        self.chosen: int | None = None
        """An index in ``lines``; None shows the latest lines."""
        self.names: Mapping[str, str] = {}
        self.visible_lines: Sequence[NodeLogLine] = ()

    def build_lines(self, width: int, height: int, look: ThemeStyles) -> Sequence[Content]:
        if not self.lines:
            self.visible_lines = ()
            return [Content.assemble(("no such lines yet", look.dim))]
        chosen_text = "" if self.chosen is None else self.lines[self.chosen].text_with_repeats
        whole = clean(chosen_text, width * _MAX_CHOSEN_ROWS)
        full_text = [Content.assemble((whole[at : at + width], look.dim)) for at in range(0, len(whole), width)]
        rows = max(1, height - (0 if self.chosen is None else _MAX_CHOSEN_ROWS))
        end = len(self.lines) if self.chosen is None else min(len(self.lines), max(rows, self.chosen + rows // 2 + 1))
        first = max(0, end - rows)
        self.visible_lines = self.lines[first:end]
        shown = [self._row(line, at == self.chosen, width, look) for at, line in enumerate(self.visible_lines, first)]
        return [*shown, *[Content("")] * (rows - len(shown)), *full_text]

    def _row(self, line: NodeLogLine, chosen: bool, width: int, look: ThemeStyles) -> Content:
        by_level = {LogLevel.DEBUG: look.dim, LogLevel.INFO: look.text, LogLevel.WARNING: look.warn}
        style = by_level.get(line.level, look.alarm)
        start = f"{'›' if chosen else ' '}{numbers.time_of_day(line.at, 2)} {name_of(line.node, self.names)} "
        text = f"{mark_glyph(line) if line.marked else ' '} {line.level.name.lower():<7} "
        return Content.assemble(
            (start, f"bold {look.accent}" if chosen else look.dim),
            (
                text + fit(clean(message_of(line.text), width), width - cell_len(start + text)),
                f"bold {style}" if chosen or line.marked else style,
            ),
        )


class NodeLogsDialog(Dialog[None]):
    """``moment`` returns the time that the dashboard points at, or None while that is the present. ``move`` moves the
    timeline's cursor by a number of columns."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("q,enter", "dismiss_dialog", "Close", show=False),
        Binding("L", "dismiss_dialog", "Close", show=False, id="logs"),
        Binding("l", "next_filter", "Filter", show=False, id="filter"),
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
    MOVE_KEYS = "← → cursor · ↑ ↓ line"

    def __init__(
        self, state: Callable[[], UiState], moment: Callable[[], float | None], move: Callable[[int], None]
    ) -> None:
        super().__init__()
        self._state = state
        self._moment = moment
        self._move = move
        self._pane = _LogLines()
        self._filter = 1
        self._listed: tuple[int, int] | None = None
        self._followed_moment: float | None = None
        self._chosen_line: NodeLogLine | None = None

    def compose(self) -> ComposeResult:
        yield self._pane

    def on_mount(self) -> None:
        key = cast(DialogHost, self.app).shown_key
        hints = f"{self.MOVE_KEYS} · {key('filter')} filter · {key('copy')} copy · esc close"
        self._pane.border_subtitle = Content(hints)
        self.set_interval(REDRAW_INTERVAL_S, self.follow)
        self.follow()

    def follow(self) -> None:
        """Take in new lines, and choose the line at the dashboard's moment if that has moved."""
        state = self._state()
        pane = self._pane
        moment = self._moment()
        relisted = self._listed != (state.node_log.added, self._filter)
        if relisted:
            self._listed = (state.node_log.added, self._filter)
            pane.lines = self._filtered_lines()
            pane.names = state.names
        if moment != self._followed_moment or (moment is not None and self._chosen_line is None):
            self._followed_moment = moment
            self._choose(None if moment is None else self._index_at(moment))
        elif relisted and (line := self._chosen_line) is not None:
            last = self._index_at(line.at)
            self._choose(
                next((at for at in range(min(last, len(pane.lines) - 1), -1, -1) if pane.lines[at] is line), last)
            )
        elif not relisted:
            return
        self._draw()

    def _filtered_lines(self) -> list[NodeLogLine]:
        return self._state().node_log.lines(_FILTERS[self._filter][1])

    def _index_at(self, moment: float) -> int:
        """Return the index of the last line up to this time, or 0."""
        return max(0, bisect_right(self._pane.lines, moment, key=lambda line: line.at) - 1)

    def _choose(self, index: int | None) -> None:
        lines = self._pane.lines
        self._pane.chosen = index if index is not None and index < len(lines) else None
        self._chosen_line = None if self._pane.chosen is None else lines[self._pane.chosen]

    def _draw(self) -> None:
        if (title := self._title()) != self._pane.border_title:
            self._pane.border_title = title
        self._pane.redraw()

    def _title(self) -> str:
        moment = self._followed_moment
        dropped = self._state().node_log.dropped
        where = "" if moment is None else f"at {numbers.time_of_day(moment, 2)}"
        lacking = f"{dropped:,} less important lines dropped" if dropped else ""
        return " · ".join(filter(None, ("node logs", where, _FILTERS[self._filter][0], lacking)))

    def action_move(self, columns: int) -> None:
        self._move(columns)
        self.follow()

    def action_scroll(self, lines: int) -> None:
        count = len(self._pane.lines)
        chosen = self._pane.chosen
        index = max(0, (count if chosen is None else chosen) + lines)
        self._choose(index if self._followed_moment is None else min(index, max(0, count - 1)))
        self._draw()

    def action_next_filter(self) -> None:
        self._filter = (self._filter + 1) % len(_FILTERS)
        self.follow()

    def action_copy_text(self) -> None:
        lines = self._pane.visible_lines
        names = self._pane.names
        text = "\n".join(f"{name_of(line.node, names)} {line.text_with_repeats}" for line in lines)
        cast(DialogHost, self.app).copy(text, "1 line" if len(lines) == 1 else f"{len(lines)} lines")


class EventLineDialog(NodeLogsDialog):
    """The logs at the line of an election's event. ``quoted`` has the start of that line, which the event's node or
    its ``peer`` logged. If the logs lack the line, the quotation takes its place."""

    MOVE_KEYS = "↑ ↓ line"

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
        lines = super()._filtered_lines()
        if not any(line is self.line for line in lines):
            insort(lines, self.line, key=lambda line: line.at)
        return lines

    def _title(self) -> str:
        if self.line is self._stand_in:
            return "node logs · this line was kept with its event; others may be missing"
        return super()._title()
