"""The result dialog of an election drill: its rounds as a table and as small graphs, and the verdict."""

from __future__ import annotations

from functools import partial
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Container
from textual.widgets import Static

from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.presentation.graphs.of_rounds import round_graphs
from confman_tui.presentation.overview.building import drill_overview
from confman_tui.presentation.overview.member_names import overview_with_member_names
from confman_tui.presentation.overview.warning_lines import checks_table
from confman_tui.presentation.tables.drill_table import recovery_table, rounds_table
from confman_tui.presentation.tables.run_tables import thresholds_table, verification_table
from confman_tui.tui.charts.renderer_client import ChartRenderer
from confman_tui.tui.election_card import bars_on_common_scale
from confman_tui.tui.node_names import name_of
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.findings import evidence_blocks
from confman_tui.tui.screens.result_dialog import ResultDialog, overview_block, text_block
from confman_tui.tui.state.ui_state import UiState

MAX_ROUND_GRAPHS = 10
"""Only the latest rounds get a graph: more would be too small to read."""


class RoundsDialog(ResultDialog):
    BINDINGS: ClassVar[list[BindingType]] = [Binding("v", "dismiss_dialog", "Close", show=False, id="rounds")]

    def __init__(self, state: UiState, renderer: ChartRenderer) -> None:
        super().__init__(renderer)
        self._state = state

    def compose(self) -> ComposeResult:
        with Box("election drill", self.border_keys, wide=True, id="rounds-text"):
            yield Static(id="verdict", markup=False)
            yield Static(id="rounds", markup=False)
            yield Container(id="graphs")
            yield Static(id="rest", markup=False)

    def content_version(self) -> object:
        """Return a value that changes when a round or the drill ends, so that the dialog is filled again."""
        return len(self._state.drill_rounds), self._state.drill_ended

    def update_content(self) -> None:
        done, ended, name = self._state.drill_rounds, self._state.drill_ended, partial(name_of, names=self._state.names)
        if any(one.rolling for one in done):
            self.query_one(Box).border_title = "rolling restart"
        if ended is None:
            self.write("verdict", text_block((f"{len(done)} of {done[-1].total if done else 0} rounds done", "plain")))
        else:
            overview = overview_with_member_names(
                drill_overview(ended, self._state.drill_row.result), self._state.names
            )
            self.write("verdict", overview_block(overview))
            # the durability check has a table of its own
            others = [one for one in overview.findings if one.check != DURABILITY]
            self.write(
                "rest",
                thresholds_table([("", one) for one in ended.thresholds if not one.failed]),
                checks_table(others),
                *evidence_blocks(overview.findings),
                verification_table(ended.verification, name),
            )
        conclusive = [(str(one.number), one.election) for one in done if one.judged and one.election is not None]
        self.write(
            "rounds", rounds_table(done, name), recovery_table(done, name), partial(bars_on_common_scale, conclusive)
        )
        self.draw(round_graphs(done[-MAX_ROUND_GRAPHS:]))
