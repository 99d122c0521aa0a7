"""The event log's pane, newest line first, and a one-line replacement for small terminals."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.content import Content
from textual.events import Click, MouseScrollDown, MouseScrollUp
from textual.message import Message

from confman_tui.core.text import numbers
from confman_tui.printing.event_line import Topic
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.election_messages import ElectionChosen
from confman_tui.tui.keys.border import BorderKeys, border_line
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.state.event_log import LogLine, next_topic
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import clean, fit
from confman_tui.tui.widgets.lines import FrameLines, Lines
from confman_tui.tui.widgets.log_entries import entry_lines, title_line
from confman_tui.tui.widgets.search_field import has_all_words


@dataclass(frozen=True, slots=True)
class _PaneRow:
    """One line of the pane, with the index of its log entry."""

    entry: int
    content: Content


class EventLogPane(Lines, can_focus=True):
    """The event log, with a cursor that selects the line to copy and stays on it when new lines arrive. Textual's
    `RichLog` can only append; here late lines are inserted, and lines can be filtered and selected."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "move(-1)", "Newer line", show=False),
        Binding("down", "move(1)", "Older line", show=False),
        Binding("pageup", "move(-10)", "Newer lines", show=False),
        Binding("pagedown", "move(10)", "Older lines", show=False),
        Binding("home", "newest", "Newest line", show=False),
        Binding("end", "oldest", "Oldest line", show=False),
        Binding("enter", "open_selection", "Open the event", show=False),
        Binding("escape", "leave", "Follow the newest line", show=False),
    ]

    FOCUS_ON_CLICK = False
    """The focus changes the keys in the border, so it must not come before a click on one of them."""

    @dataclass
    class EventChosen(Message):
        """The user wants to see the whole of an event that is not an election."""

        line: LogLine
        topic: Topic | None

    def __init__(self, *, in_full: bool = False, id: str | None = None) -> None:
        """``in_full`` shows every entry, and each as a whole."""
        super().__init__(id=id)
        self._in_full = in_full
        self.is_maximised = False
        """Whether the pane has the room to show each entry as a whole."""
        self._last_conditions: object = None
        self.border_keys: BorderKeys = ()
        self.searched_words = ""
        self._state: UiState | None = None
        self.topic: Topic | None = None
        """The only category of events that is shown; None shows all events."""
        self.cursor = 0
        """The selected entry's index, counted from the newest."""
        self.entries: tuple[LogLine, ...] = ()
        self._last_revision_and_filters: tuple[int, Topic | None, str] = (-1, None, "")
        self._first_visible = 0
        self._selected_rows_hidden_above = 0
        self._selected_rows_hidden_below = 0
        self._entry_by_row: list[int] = []
        self._titles: object = None
        self._now = 0.0
        self._filter_key = ""

    def show(self, frame: Frame) -> None:
        """Take the entries from the frame's log, if the log or the filters have changed.

        With the same entries, the pane is redrawn only if a node's state or a health finding has changed, since a
        line's level can depend on those.

        New lines arrive at the top. A pane whose cursor is on the newest line follows them. If the user has moved down,
        as to the third entry, and two lines arrive, the cursor stays on that entry, which is then the fifth. A new
        filter or search starts at the newest line again.
        """
        self._filter_key = shown_key("filter", frame.state.keymap)
        log = frame.state.log
        stamp = (log.revision, self.topic, self.searched_words)
        self._state = frame.state
        self._now = frame.now
        conditions = _conditions(frame.state)
        have_conditions_changed = conditions != self._last_conditions
        self._last_conditions = conditions
        if stamp == self._last_revision_and_filters:
            if have_conditions_changed:
                self.redraw()
            return
        same_filters = stamp[1:] == self._last_revision_and_filters[1:]
        before = self.entries
        self._last_revision_and_filters = stamp
        self.entries = log.newest_first(self.topic)
        if self.topic is None and not (frame.state.verbose or self._in_full):
            self.entries = tuple(entry for entry in self.entries if not entry.is_routine)
        if self.searched_words:
            self.entries = tuple(one for one in self.entries if has_all_words(one.plain_text, self.searched_words))
        if not same_filters:
            self.cursor = self._first_visible = self._selected_rows_hidden_above = 0
        elif before and (self.cursor > 0 or self._first_visible > 0 or self._selected_rows_hidden_above > 0):
            top = self._index_of(before[self._first_visible], self._first_visible)
            self.cursor = self._index_of(before[self.cursor], self.cursor)
            self._first_visible = top
        self._clamp_cursor()
        self.redraw()

    def redraw(self) -> None:
        super().redraw()
        self._update_border_titles()

    def _index_of(self, line: LogLine, default: int) -> int:
        for at, entry in enumerate(self.entries):
            # an election gets a new line whenever more is known of it
            if entry is line or (entry.election and line.election and entry.election.origin == line.election.origin):
                return at
        return default

    def next_topic(self) -> None:
        self.topic = next_topic(self.topic)

    @property
    def selected_line(self) -> LogLine | None:
        return self.entries[self.cursor] if self.cursor < len(self.entries) else None

    @property
    def opens_selection(self) -> bool:
        """Whether enter has more to show of the selected entry."""
        line = self.selected_line
        return self.has_focus and line is not None and (line.election is not None or not self._in_full)

    def select(self, line: LogLine) -> None:
        self._select_entry(self._index_of(line, 0))

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        return action != "open_selection" or self.opens_selection

    def action_open_selection(self) -> None:
        line = self.selected_line
        if line is None or not self.opens_selection:
            return
        if line.election is None:
            self.post_message(self.EventChosen(line, self.topic))
        else:
            self.post_message(ElectionChosen(line.election.origin))

    def action_move(self, rows: int) -> None:
        if rows > 0 and self._selected_rows_hidden_below:
            self._selected_rows_hidden_above += min(rows, self._selected_rows_hidden_below)
        elif rows < 0 and self._selected_rows_hidden_above:
            self._selected_rows_hidden_above = max(0, self._selected_rows_hidden_above + rows)
        else:
            self._select_entry(self.cursor + rows)
            return
        self.redraw()

    def _select_entry(self, index: int) -> None:
        self.cursor = index
        self._selected_rows_hidden_above = 0
        self._clamp_cursor()
        self.redraw()

    def action_newest(self) -> None:
        self._select_entry(0)

    def action_oldest(self) -> None:
        self._select_entry(len(self.entries) - 1)

    def action_leave(self) -> None:
        """Give up the focus, so that the pane follows the newest line again."""
        self.screen.set_focus(None)

    def on_mouse_scroll_down(self, event: MouseScrollDown) -> None:
        event.stop()
        self.action_move(3)

    def on_mouse_scroll_up(self, event: MouseScrollUp) -> None:
        event.stop()
        self.action_move(-3)

    def on_click(self, event: Click) -> None:
        spot = event.get_content_offset(self)
        if spot is None:
            return
        if spot.y < len(self._entry_by_row):
            if self._entry_by_row[spot.y] == self.cursor:
                self.action_open_selection()
            else:
                self._select_entry(self._entry_by_row[spot.y])
        self.focus()

    def watch_has_focus(self, focused: bool) -> None:
        """Show or hide the cursor. (A handler of the focus event would run before ``has_focus`` is set.)"""
        super().watch_has_focus(focused)
        if not focused and self.screen.is_active:
            # without the focus, the pane shows the newest lines again
            self.cursor = self._first_visible = self._selected_rows_hidden_above = 0
        self.redraw()

    def _clamp_cursor(self) -> None:
        self.cursor = max(0, min(len(self.entries) - 1, self.cursor))
        self._first_visible = max(0, min(self._first_visible, self.cursor))

    def _update_border_titles(self) -> None:
        title = "events" if self.topic is None else f"events · {self.topic.value} only"
        if self.searched_words:
            title += (
                f" · /{clean(self.searched_words, 30)}: {numbers.counted(len(self.entries), 'event', grouped=False)}"
            )
        # The chosen line stays in place while new ones come. The title says so, or the log would seem to have stopped.
        place = f"{self.cursor + 1} of {len(self.entries)} · home newest" if self.cursor else ""
        if self._selected_rows_hidden_below:
            place = f"↓ {numbers.counted(self._selected_rows_hidden_below, 'more row', grouped=False)}"
        if (title, place, self.border_keys) != self._titles:
            self._titles = (title, place, self.border_keys)
            self.border_title = Content(title)
            self.border_subtitle = Content(" · ").join(filter(None, (Content(place), border_line(self.border_keys))))

    def offer_keys(self, keys: BorderKeys) -> None:
        self.border_keys = keys
        self._update_border_titles()

    def build_lines(self, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        if not self.entries:
            self._entry_by_row = []
            hint = f"{self._filter_key} shows other lines"
            text = "nothing yet" if self.topic is None else f"nothing about {self.topic.value}; {hint}"
            if self.searched_words:
                text = "no event has these words"
            return (Content.assemble((fit(text, width), theme.dim)),)
        shown = self._visible_rows(self._first_visible, width, height, theme)
        while shown and shown[-1].entry < self.cursor:
            self._first_visible += 1
            shown = self._visible_rows(self._first_visible, width, height, theme)
        self._entry_by_row = [row.entry for row in shown]
        return [row.content for row in shown]

    def _visible_rows(self, first_entry: int, width: int, height: int, theme: ThemeStyles) -> list[_PaneRow]:
        rows: list[_PaneRow] = []
        self._selected_rows_hidden_below = 0
        for index in range(first_entry, len(self.entries)):
            chosen = self.has_focus and index == self.cursor
            left = height - len(rows)
            if left <= 0:
                break
            lines = self._entry_rows(self.entries[index], width, theme)
            if rows and len(lines) > left:
                if chosen:
                    break
                lines = lines[:left]  # older entries are cut off at the pane's edge, so that no row stays empty
            if chosen:
                self._selected_rows_hidden_above = min(self._selected_rows_hidden_above, max(0, len(lines) - height))
                lines = lines[self._selected_rows_hidden_above :]
                self._selected_rows_hidden_below = max(0, len(lines) - height)
                lines = [content.pad_right(max(0, width - content.cell_length)).stylize("reverse") for content in lines]
            rows.extend(_PaneRow(index, content) for content in lines)
        return rows[:height]

    def _entry_rows(self, entry: LogLine, width: int, theme: ThemeStyles) -> list[Content]:
        assert self._state is not None
        if self._in_full or self.is_maximised:
            return entry_lines(entry, self._state, width, theme, self._now)
        return [title_line(entry, self._state, width, theme, self._now)]


def _conditions(state: UiState) -> object:
    """Return what `present_level` depends on besides the lines."""
    nodes = () if state.view is None else tuple(node.state for node in state.view.nodes)
    findings = () if state.health is None else tuple(finding.key for finding in state.health.findings)
    return nodes, findings


class LastEvent(FrameLines):
    """Shows the newest line of the event log; a click opens the whole log."""

    class Opened(Message):
        """The user clicked on the line."""

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self._line: LogLine | None = None
        self._log_revision = -1

    def show(self, frame: Frame) -> None:
        state = frame.state
        newest = self._line
        if state.log.revision != self._log_revision:
            self._log_revision = state.log.revision
            newest = next((line for line in state.log.newest_first(None) if state.verbose or not line.is_routine), None)
        if newest is not self._line:
            self._line = newest
            # the tooltip has the full text if it does not fit
            self.tooltip = None if newest is None else Content(newest.plain_text)
        super().show(frame)

    def on_click(self) -> None:
        self.post_message(self.Opened())

    def build_frame_lines(self, frame: Frame, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        if self._line is None:
            return (Content.assemble(("no event yet", theme.dim)),)
        return (title_line(self._line, frame.state, width, theme, frame.now),)
