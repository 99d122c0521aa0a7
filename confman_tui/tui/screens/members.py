"""The cluster's health as `status` prints it, kept up to date."""

from __future__ import annotations

from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.widgets import Static

from confman_tui.results.tables.health_tables import HEALTH_TONES, findings_table, health_headline, members_table
from confman_tui.tui.charts.renderer_client import ChartRenderer
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.sheet import Sheet, said
from confman_tui.tui.state import UiState


class MembersDialog(Sheet):
    """The headline, the member table, and each finding with what to do."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("m", "dismiss_dialog", "Close", show=False, id="members")]

    def __init__(self, state: UiState, renderer: ChartRenderer) -> None:
        super().__init__(renderer)
        self._state = state

    def compose(self) -> ComposeResult:
        with Box("members and health", self.reading_keys, wide=True):
            yield Static(id="health", markup=False)

    def stamp(self) -> object:
        return self._state.health

    def show(self) -> None:
        if (health := self._state.health) is not None:
            headline = said((health_headline(health), HEALTH_TONES[health.state]))
            self.write("health", headline, members_table(health), findings_table(health))
