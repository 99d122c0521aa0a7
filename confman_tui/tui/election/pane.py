"""The pane that shows an election's picture, with a cursor in its list of events."""

from collections.abc import Sequence

from textual.content import Content
from textual.events import Click, MouseScrollDown, MouseScrollUp
from textual.message import Message

from confman_tui.core.text.numbers import counted
from confman_tui.elections.events import ElectionEvent
from confman_tui.presentation.graphs.of_election import ElectionPicture
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.election.load_graphs import ElectionLoad
from confman_tui.tui.election.page import ElectionPage, ListLine, election_page, event_lines, most_important_lines
from confman_tui.tui.text import wrap
from confman_tui.tui.widgets.lines import Lines

_UNLIMITED_HEIGHT = 1_000_000


class ElectionPane(Lines):
    class EventClicked(Message):
        """The user clicked on the event that is now selected."""

    def __init__(self) -> None:
        super().__init__(id="election")
        self.picture: ElectionPicture | None = None
        self.load: ElectionLoad | None = None
        self.list_rows = 1
        self._placeholder = ""
        self._cursor = 0
        self._last_entry = 0
        self._first_visible = 0
        self._entry_by_row: dict[int, int] = {}
        self._event_lines: list[ListLine] = []
        self._event_lines_inputs: object = None

    @property
    def selected_event(self) -> ElectionEvent | None:
        if self.picture is None or self._cursor >= len(self.picture.rows):
            return None
        return self.picture.rows[self._cursor].event

    def show_placeholder(self, text: str) -> None:
        self.picture = None
        self._placeholder = text
        self.redraw()

    def show(self, picture: ElectionPicture, *, is_update: bool) -> None:
        """Show the picture. In an update of the same election, the cursor stays on its event."""
        selected = self.selected_event
        self.picture = picture
        if not is_update:
            self._cursor = 0
        elif self._cursor:
            self._cursor = next((at for at, row in enumerate(picture.rows) if row.event == selected), self._cursor)
        self.redraw()

    def show_load(self, load: ElectionLoad | None) -> None:
        if load != self.load:
            self.load = load
            self.redraw()

    def move_cursor(self, entries: int) -> None:
        self._cursor = max(0, min(self._last_entry, self._cursor + entries))
        self.redraw()

    def on_mouse_scroll_down(self, event: MouseScrollDown) -> None:
        event.stop()
        self.move_cursor(3)

    def on_mouse_scroll_up(self, event: MouseScrollUp) -> None:
        event.stop()
        self.move_cursor(-3)

    def on_click(self, event: Click) -> None:
        spot = event.get_content_offset(self)
        if spot is not None and spot.y in self._entry_by_row:
            self.move_cursor(self._entry_by_row[spot.y] - self._cursor)
            self.post_message(self.EventClicked())

    def whole_text(self) -> str:
        """Return all that the pane has, including what is scrolled out of view, but without the graphs."""
        if self.picture is None:
            return self._placeholder
        page = self._page(self.picture, self.content_size.width, _UNLIMITED_HEIGHT, self.theme_styles, load=None)
        lines = [*page.above, *(line.content for line in page.listed), *page.below]
        return "\n".join(line.plain.rstrip() for line in lines).strip()

    def _page(
        self, picture: ElectionPicture, width: int, height: int, theme: ThemeStyles, load: ElectionLoad | None
    ) -> ElectionPage:
        # An ongoing election is drawn several times a second, mostly with the same events.
        inputs = (picture.rows, width, theme.dark)
        if inputs != self._event_lines_inputs:
            self._event_lines_inputs = inputs
            self._event_lines = event_lines(picture, width, theme)
        return election_page(picture, self._event_lines, self._cursor, width, height, theme, load)

    def build_lines(self, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        if self.picture is None:
            self._entry_by_row = {}
            return [Content.assemble((line, theme.text)) for line in ("", *wrap(self._placeholder, width, height))]
        page = self._page(self.picture, width, height, theme, self.load)
        visible = self._scroll_to_cursor(page)
        if self._cursor == 0:
            visible = most_important_lines(page, self.picture)
        self._entry_by_row = {row: line.entry for row, line in enumerate(visible, len(page.above) + 1)}
        lines = [*page.above, self._list_heading(page, self.picture, width, theme)]
        for line in visible:
            content = line.content
            if line.entry == self._cursor:
                content = Content.assemble((content.plain, f"{theme.text} reverse"))
            lines.append(content)
        return [*lines, *page.below]

    def _scroll_to_cursor(self, page: ElectionPage) -> list[ListLine]:
        """Return the visible lines of the list."""
        self.list_rows = page.list_rows
        self._last_entry = page.listed[-1].entry
        self._cursor = min(self._cursor, self._last_entry)
        selected = [at for at, line in enumerate(page.listed) if line.entry == self._cursor]
        first = max(self._first_visible, selected[-1] + 1 - page.list_rows)
        self._first_visible = max(0, min(first, selected[0], len(page.listed) - page.list_rows))
        return page.listed[self._first_visible : self._first_visible + page.list_rows]

    def _list_heading(self, page: ElectionPage, picture: ElectionPicture, width: int, theme: ThemeStyles) -> Content:
        parts = [counted(len(picture.rows), "event", grouped=False)]
        if self._first_visible:
            parts.append(f"↑ {counted(self._first_visible, 'more row', grouped=False)}")
        if (below := len(page.listed) - self._first_visible - page.list_rows) > 0:
            parts.append(f"↓ {counted(below, 'more row', grouped=False)}")
        origin = f", timed from {picture.origin}"
        if len(" · ".join(parts) + origin) + len("─  ") <= width:
            parts[0] += origin
        text = f" {' · '.join(parts)} "
        return Content.assemble(
            ("─", theme.disabled), (text, theme.text), ("─" * (width - len(text) - 1), theme.disabled)
        )
