"""The yes-or-no dialog. No is the default, so Escape or Enter alone declines."""

from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Container
from textual.content import Content
from textual.widgets import Button, Static

from confman_tui.tui.screens.dialog import Box, Dialog
from confman_tui.tui.text import clean


class ConfirmDialog(Dialog[bool]):
    """Prompts for confirmation before something harmful. With ``q_is_yes``, q and ^C confirm too."""

    IGNORES_EARLY_INPUT = True
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("y", "answer(True)", "Yes", show=False),
        Binding("n", "answer(False)", "No", show=False),
        Binding("q", "answer_q", "Yes when quitting", show=False),
    ]

    def __init__(
        self, title: str, lines: tuple[str, ...], warning: str, yes_label: str, *, q_is_yes: bool = False
    ) -> None:
        super().__init__()
        self._title = title
        self._message_lines = lines
        self._warning = warning
        self._confirm_label = yes_label
        self._q_is_yes = q_is_yes

    def compose(self) -> ComposeResult:
        theme = self.theme_styles
        with Box(self._title, (("y", ""), ("n", ""), ("esc", ""))):
            for fact in self._message_lines:
                yield Static(Content.assemble((clean(fact, 600), theme.text)), markup=False)
            if self._warning:
                yield Static(Content.assemble((f"▲ {clean(self._warning, 600)}", f"bold {theme.warn}")), markup=False)
            with Container(classes="buttons"):
                yield Button(f"y  {self._confirm_label}", id="yes", variant="warning", compact=True)
                yield Button("n  no", id="no", compact=True)

    def on_mount(self) -> None:
        self.query_one("#no").focus()

    def interrupt(self) -> None:
        self.dismiss(True if self._q_is_yes else None)

    def on_button_pressed(self, event: Button.Pressed) -> None:
        self.dismiss(event.button.id == "yes")

    def action_answer(self, yes: bool) -> None:
        self.dismiss(yes)

    def action_answer_q(self) -> None:
        if self._q_is_yes:
            self.dismiss(True)
