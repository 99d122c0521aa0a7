"""The dialog that offers a short list to choose from."""

from __future__ import annotations

from typing import ClassVar, Generic, TypeVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.widgets import OptionList, Static
from textual.widgets.option_list import Option

from confman_tui.tui.screens.dialog import Box, Dialog
from confman_tui.tui.text import clean

Choice = TypeVar("Choice")


class ChoiceDialog(Dialog[Choice], Generic[Choice]):
    """Offers (label, value) choices, and returns the chosen value or None."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("q", "dismiss_dialog", "Close", show=False)]

    def __init__(
        self, title: str, description: str, choices: tuple[tuple[str, Choice], ...], initial_index: int = 0
    ) -> None:
        super().__init__()
        self._title = title
        self._description = description
        self._choices = choices
        self._initial_index = initial_index

    def compose(self) -> ComposeResult:
        with Box(self._title, "↑ ↓ enter · esc"):
            if self._description:
                yield Static(Content(clean(self._description, 400)), markup=False)
            yield OptionList(*(Option(Content(label)) for label, _ in self._choices))

    def on_mount(self) -> None:
        options = self.query_one(OptionList)
        options.highlighted = self._initial_index
        options.focus()

    def on_option_list_option_selected(self, event: OptionList.OptionSelected) -> None:
        self.dismiss(self._choices[event.option_index][1])
