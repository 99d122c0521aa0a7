"""The dialog that searches the whole manual as the user types."""

from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.widgets import Input, OptionList
from textual.widgets.option_list import Option

from confman_tui.docs.search import ManualSection, search
from confman_tui.tui.keys.border import ENTER_OR_ESCAPE
from confman_tui.tui.screens.dialog import Box, Dialog

_MAX_RESULTS = 30


class SearchDialog(Dialog[ManualSection]):
    """Returns the chosen section, or None."""

    AUTO_FOCUS = "Input"
    DEFAULT_CSS = """
    SearchDialog Input, SearchDialog Input:focus { height: 1; border: none; margin-top: 1; }
    SearchDialog > .box OptionList { min-height: 14; text-wrap: nowrap; text-overflow: ellipsis; }
    """
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("down", "move(1)", show=False, priority=True),
        Binding("up", "move(-1)", show=False, priority=True),
    ]

    def __init__(self) -> None:
        super().__init__()
        self._found: list[ManualSection] = []

    def compose(self) -> ComposeResult:
        with Box("search the manual", (("↑ ↓", ""), *ENTER_OR_ESCAPE)):
            yield Input(placeholder="a command, flag, heading or warning", max_length=80)
            yield OptionList()

    def on_input_changed(self, event: Input.Changed) -> None:
        self._found = search(event.value)[:_MAX_RESULTS]
        options = [
            Option(Content.assemble((one.title, "bold"), (f"  {one.explanation or one.matching_line}", "dim")))
            for one in self._found
        ]
        if event.value.strip() and not options:
            options = [Option("nothing found", disabled=True)]
        self.query_one(OptionList).set_options(options).highlighted = 0 if self._found else None

    def action_move(self, step: int) -> None:
        options = self.query_one(OptionList)
        if options.highlighted is not None:
            options.highlighted = (options.highlighted + step) % len(self._found)

    def on_input_submitted(self) -> None:
        self.query_one(OptionList).action_select()

    def on_option_list_option_selected(self, event: OptionList.OptionSelected) -> None:
        self.dismiss(self._found[event.option_index])
