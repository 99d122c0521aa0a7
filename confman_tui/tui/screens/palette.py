"""Textual's command palette, changed to close and to run its command only once."""

from textual import on
from textual.command import CommandPalette
from textual.message import Message
from textual.widgets import Button, Input, OptionList

from confman_tui.tui.textual_hacks import ClosableScreen


class Palette(CommandPalette, ClosableScreen[None]):
    @on(Input.Submitted)
    @on(Button.Pressed)
    @on(OptionList.OptionSelected)
    def ignore_choice_once_closed(self, message: Message) -> None:
        if not self.is_active:
            message.prevent_default()
            message.stop()
