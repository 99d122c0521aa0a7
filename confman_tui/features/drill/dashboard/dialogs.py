"""The result dialogs of a drill, and that of one of its rounds."""

from dataclasses import replace
from threading import Event as Stop
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.content import Content

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.event_loop import in_daemon_thread
from confman_tui.features.drill.dashboard import DrillDashboard
from confman_tui.features.drill.dashboard.verdict import drill_progress_parts
from confman_tui.features.drill.model import DrillRound
from confman_tui.features.drill.page.building import drill_page
from confman_tui.features.drill.page.graphs import round_bars, round_graphs
from confman_tui.features.drill.page.sections import rounds_section
from confman_tui.features.drill.page.tables import recovery_table, rounds_table
from confman_tui.features.drill.result import DrillResult
from confman_tui.presentation.page import Section
from confman_tui.storage.runs.loader import OpenedRun
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.run_details.session_dialogs import SessionRunDialog
from confman_tui.tui.saved_runs.reading import load_graph_data
from confman_tui.tui.saved_runs.run_dialogs import SavedRunActions, SavedRunDialog, initial_ui_state
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.result_dialog import closing_blocks, head_block, sections_in, text_block
from confman_tui.tui.screens.result_with_elections import ResultWithElections
from confman_tui.tui.state.steps import ListedStep
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import Part, PartRank, fit_line
from confman_tui.tui.time_series.store import History

MAX_ROUND_GRAPHS = 10
"""Only the latest rounds get a graph: more would be too small to read."""


class RoundsDialog(ResultWithElections):
    """Shows the verdict, a bar for each round, and then the details."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("v", "dismiss_dialog", "Close", show=False, id="rounds")]
    PLACES = ("verdict", "graphs", "rest")

    def __init__(self, drill: DrillDashboard, state: UiState, renderer: ChartRenderer) -> None:
        super().__init__(renderer, "election drill")
        self._drill = drill
        self._state = state

    def content_version(self) -> object:
        return (
            len(self._drill.rounds),
            self._drill.result,
            drill_progress_parts(self._drill, self._state, self.theme_styles),
        )

    def _verdict_so_far(self, width: int, theme: ThemeStyles) -> list[Content]:
        pending = Part(
            "lost writes: not checked yet",
            theme.dim,
            rank=PartRank.PRIMARY,
            short="lost: not checked yet",
            short_rank=PartRank.DETAIL,
        )
        return [fit_line(width, [*drill_progress_parts(self._drill, self._state, theme), pending], gap=" · ")]

    def update_content(self) -> None:
        state = self._state
        done = self._drill.rounds
        names = state.known_names
        if any(round_.rolling for round_ in done):
            self.query_one(Box).border_title = "rolling restart"
        elif faults := dict.fromkeys(round_.fault.name for round_ in done if round_.fault):
            # the table of rounds has no column of faults
            self.query_one(Box).border_title = f"election drill · {', '.join(faults)}"
        self.offer_elections([round_.election for round_ in done if round_.election])
        if self._drill.result is None:
            rounds = rounds_section(done, names, explained=False)
            self.write("verdict", self._verdict_so_far, rounds, recovery_table(done, names))
            self.write("rest")
        else:
            load = self._drill.result.load
            named_load = load and replace(load, node_names=load.node_names or state.known_names.by_url)
            page = self.as_shown(drill_page(replace(self._drill.result, load=named_load)))
            wide = sections_in(page, "wide")
            tables = [section for section in wide if section.round_bars is None]
            self.write("verdict", head_block(page, *(section for section in wide if section not in tables)))
            self.write("rest", *tables, *sections_in(page, "column"), *closing_blocks(page))
        self.draw(round_graphs(done[-MAX_ROUND_GRAPHS:]))


class RoundDetailsDialog(ResultWithElections):
    PLACES = ("verdict", "rounds", "graphs")

    def __init__(self, step: ListedStep, names: NodeNames, renderer: ChartRenderer) -> None:
        round_ = step.result
        assert isinstance(round_, DrillRound)
        super().__init__(renderer, f"drill · {step.name} of {round_.total}")
        self._step = step
        self._round = round_
        self._names = names

    def update_content(self) -> None:
        round_ = self._round
        elections = [] if round_.election is None else [round_.election]
        self.offer_elections(elections)
        table = rounds_table([round_], self._names)
        without_total = replace(table, title="", rows=table.rows[:1], tones=table.tones[:1])
        self.write("verdict", text_block((self._step.summary, self._step.tone)))
        with_bar = Section(without_total, round_bars=round_bars([round_]))
        self.write("rounds", with_bar, recovery_table([round_], self._names))
        self.draw(round_graphs([round_]))


class SessionDrillDialog(RoundsDialog, SessionRunDialog):
    @property
    def run_id(self) -> str | None:
        drill = self._drill.result
        return None if drill is None or drill.load is None else drill.load.run_id


class SavedDrillDialog(RoundsDialog, SavedRunDialog):
    def __init__(self, run: OpenedRun, result: DrillResult, renderer: ChartRenderer, actions: SavedRunActions) -> None:
        super().__init__(DrillDashboard(rounds=result.rounds, result=result), initial_ui_state(run), renderer)
        self.saved_run = run
        self.run_actions = actions
        self._history: History | None = None
        self._stop = Stop()

    def on_mount(self) -> None:
        self.run_worker(self._load_history(), group="course", exclusive=True)

    def on_unmount(self) -> None:
        self._stop.set()

    async def _load_history(self) -> None:
        run = self.saved_run
        found = await in_daemon_thread(lambda: load_graph_data(run.stored, run.result, self._stop), "saved run")
        self._history = found.history

    def saved_history(self) -> History | None:
        return self._history

    def saved_elections(self) -> UiState:
        load = self.saved_run.result
        chosen_names = {} if load is None else load.node_names
        return UiState({}, names=self._state.names | NodeNames(chosen_names), elections=list(self.elections))
