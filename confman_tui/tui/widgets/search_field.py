"""The line in which `/` takes the text to look for in a list."""

from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.widget import Widget
from textual.widgets import Input

from confman_tui.tui.text import clean


class SearchField(Input):
    """Hidden until `open`. The list narrows while the user types: its owner handles `Input.Changed` and asks `matches`.
    Enter keeps the search and returns to the list; escape ends it."""

    DEFAULT_CSS = "SearchField { display: none; width: 100%; }"
    BINDINGS: ClassVar[list[BindingType]] = [Binding("escape", "end_search", "End the search", show=False)]

    def __init__(self, *, opened: bool = False) -> None:
        super().__init__(placeholder="search for … (enter keeps the search, esc ends it)", compact=True, disabled=True)
        self.cursor_blink = False
        self._focused_before: Widget | None = None
        self._opens_at_once = opened

    def on_mount(self) -> None:
        if self._opens_at_once:
            self.open()

    def matches(self, text: str) -> bool:
        return has_all_words(text, self.value)

    @property
    def title_text(self) -> str:
        """What the list's title says of the search; empty if there is none."""
        return f"/{clean(self.value, 30)}" if self.value else ""

    def open(self) -> None:
        if not self.has_focus:
            self._focused_before = self.screen.focused
        self.disabled = False
        self.display = True
        self.screen.set_focus(self)

    async def action_submit(self) -> None:
        self._hide()

    def action_end_search(self) -> None:
        self.clear()
        self._hide()

    def _hide(self) -> None:
        if self.has_focus:
            self.screen.set_focus(self._focused_before or next(iter(self._other_fields()), None))
        self.display = False
        self.disabled = True

    def _other_fields(self) -> list[Widget]:
        return [widget for widget in self.screen.focus_chain if widget is not self]


def has_all_words(text: str, words: str) -> bool:
    """Return whether each of the words is part of the text, whatever their order and case."""
    folded = text.casefold()
    return all(word in folded for word in words.casefold().split())
