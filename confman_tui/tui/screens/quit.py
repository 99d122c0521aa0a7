"""The question before quitting a busy session."""

from textual.content import Content
from textual.widgets import Static

from confman_tui.tui.screens.confirm import ConfirmDialog
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import clean


class QuitDialog(ConfirmDialog):
    """Stays open when the run ends, or the user's answer would reach the dashboard as a command."""

    def __init__(self, state: UiState) -> None:
        super().__init__("Quit?", (_what_is_running(state),), "", "quit", q_is_yes=True)

    def show(self, state: UiState) -> None:
        text = _what_is_running(state)
        self._message_lines = (text,)  # for a dialog that is not composed yet
        for line in self.query(Static).exclude("Button"):
            line.update(Content.styled(clean(text, 600), self.theme_styles.text))


def _what_is_running(state: UiState) -> str:
    if not state.busy:
        return "Nothing is running any more."
    what = f"{state.running_name} is running" if state.running_scenario else f"{state.phase.value} goes on"
    return f"{what}. Quitting stops it, checks and saves its results so far, and cleans up the data."
