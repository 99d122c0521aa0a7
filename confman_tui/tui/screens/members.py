"""The dialog with the cluster's health as the ``status`` command prints it, updated live."""

from collections.abc import Callable
from typing import ClassVar

from textual.binding import Binding, BindingType

from confman_tui.presentation.tables.health_tables import (
    health_findings_table,
    health_headline,
    health_tone,
    members_table,
)
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.keys.border import BorderKeys
from confman_tui.tui.screens.result_dialog import ResultDialog, text_block
from confman_tui.tui.state.ui_state import UiState

_COMPARE_HINT = "h compares data hashes (etcd; not during a run). Each member reads its whole database."


class MembersDialog(ResultDialog):
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("m", "dismiss_dialog", "Close", show=False, id="members"),
        Binding("h", "compare_data", "Compare data hashes", show=False),
    ]
    PLACES = ("health",)

    def __init__(self, state: UiState, renderer: ChartRenderer, compare_data: Callable[[], None]) -> None:
        super().__init__(renderer, "members and health")
        self._state = state
        self._compare_data = compare_data

    @property
    def border_keys(self) -> BorderKeys:
        return ("h", "compare data"), *super().border_keys

    def action_compare_data(self) -> None:
        self._compare_data()

    def content_version(self) -> object:
        return self._state.health

    def update_content(self) -> None:
        if (health := self._state.health) is not None:
            headline = text_block((health_headline(health), health_tone(health)))
            comparison = text_block((health.data_comparison or _COMPARE_HINT, "plain"))
            self.write("health", headline, members_table(health), comparison, health_findings_table(health))
