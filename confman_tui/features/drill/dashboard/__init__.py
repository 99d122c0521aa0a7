"""The drill on the dashboard: its keys, and what it remembers of its rounds."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING, Self, override

from confman_tui.cluster.states import HEALTHY_STATES, NO_RESPONSE_STATES, STATE_TEXT, NodeState
from confman_tui.faults.obstacles import node_in_the_way
from confman_tui.results.tree import with_run
from confman_tui.results.verdict import verdict_of
from confman_tui.session.events import Event, FeatureEvent, Phase, PhaseChanged, RunAmended, ScenarioStarted
from confman_tui.settings.command_table import DRILL
from confman_tui.settings.faults.kinds import ALL_FAULTS
from confman_tui.settings.scenarios import DRILL_NAME
from confman_tui.tui.dashboard_feature import DashboardFeature
from confman_tui.tui.keys.feature_actions import OPEN_RESULT, FeatureAction, Needs, Obstacle
from confman_tui.tui.keys.table import FAULTS_NOT_ALLOWED_TEXT, shown_key

if TYPE_CHECKING:
    from confman_tui.commands.saved_runners import OpenedHistoryRun
    from confman_tui.features.drill.model import DrillRound
    from confman_tui.features.drill.result import DrillResult
    from confman_tui.tui.app import ConfmanApp
    from confman_tui.tui.base_app import BaseApp
    from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
    from confman_tui.tui.colours import ThemeStyles
    from confman_tui.tui.saved_runs.run_dialogs import SavedRunActions, SavedRunDialog
    from confman_tui.tui.state.event_titles import Titles
    from confman_tui.tui.state.rows import Row
    from confman_tui.tui.state.steps import ListedStep, Steps
    from confman_tui.tui.state.ui_state import UiState
    from confman_tui.tui.text import Part

MIN_VOTERS = 3
"""With fewer voters, no majority is left once the leader is gone."""
_START = FeatureAction(
    "drill",
    "e",
    "election drill",
    "Measure failover or a rolling restart under load, in rounds",
    "Elections",
    rank=5,
    changes_cluster=True,
    follows="leftovers",
    short_help="Measure elections in a drill",
    search_words="failover chaos upgrade downtime",
    needs=Needs.IDLE_CLUSTER,
    first_step_after="election",
    menu_text="measures failover in several rounds",
    main_label="drill",
)


def _row_of_load() -> Row:
    from confman_tui.tui.state.rows import STAND_IN_SCENARIO, Row  # it imports Textual

    return Row(replace(STAND_IN_SCENARIO, key=_START.key, name=DRILL_NAME))


@dataclass
class DrillDashboard(DashboardFeature):
    actions = (_START, OPEN_RESULT)
    stylesheet = Path(__file__).with_name("styles.tcss")

    row: Row = field(default_factory=_row_of_load)
    rounds: tuple[DrillRound, ...] = ()
    result: DrillResult | None = None
    why_waiting: str = ""
    max_unavailable_s: float | None = None
    last_choice: tuple[str, int] | None = None
    """The fault and the number of rounds that its form last gave."""

    def downtime_limit_s(self, state: UiState) -> float | None:
        """Return the write downtime that a round may have. A recording does not have that limit."""
        return None if state.is_replay else self.max_unavailable_s

    @override
    def obstacle(self, action: str, state: UiState) -> Obstacle | None:
        if action == _START.id:
            return _obstacle_to_drill(state)
        if state.is_replay and not self.rounds:
            return Obstacle("No round of a drill has ended yet.")
        return None if self.rounds or self.result is not None else Obstacle("No drill has been run yet.")

    @override
    def act(self, action: str, app: ConfmanApp) -> None:
        if action == _START.id:
            from confman_tui.features.drill.dashboard.form import ask_for_drill

            ask_for_drill(self, app)
        elif app.screen is app.dashboard:
            from confman_tui.features.drill.dashboard.dialogs import RoundsDialog, SessionDrillDialog

            dialog = RoundsDialog if app.state.is_replay else SessionDrillDialog
            app.push_screen(dialog(self, app.state, app.renderer))

    @override
    def prepare(self, app: BaseApp) -> None:
        self.row.scenario = replace(self.row.scenario, key=app.shown_key(_START.id))
        self.max_unavailable_s = app.options.settings.max_unavailable_s

    @override
    def apply(self, event: Event) -> None:
        match event:
            case PhaseChanged(phase=Phase.ROUNDS):
                self._forget_ended_drill()
            case RunAmended(run) if self.result is not None:
                self.end(with_run(self.result, run))
            case FeatureEvent() if event.feature_name == DRILL:
                self._apply_own(event)

    def _apply_own(self, event: FeatureEvent) -> None:
        from confman_tui.features.drill.events import DrillRoundEnded, DrillRoundWaits
        from confman_tui.features.drill.result import DrillResult

        match event:
            case DrillRoundWaits(why):
                self.why_waiting = why
            case DrillRoundEnded(ended):
                self._forget_ended_drill()
                self.rounds = (*self.rounds, ended)
            case DrillResult():
                self.end(replace(event, load=event.load or self.row.result))

    def end(self, result: DrillResult) -> None:
        self.rounds = result.rounds
        self.result = result
        self.row.verdict = verdict_of(result)

    def _forget_ended_drill(self) -> None:
        if self.result is not None:
            self.rounds = ()
            self.result = None

    @override
    def carry_over(self, before: Self) -> None:
        self.last_choice = before.last_choice
        if before.result is not None:
            self.end(before.result)

    @override
    def event_titles(self, event: FeatureEvent) -> Titles:
        from confman_tui.features.drill.dashboard.titles import drill_titles

        return drill_titles(event)

    @override
    def announce(self, event: FeatureEvent, app: ConfmanApp) -> None:
        from confman_tui.features.drill.result import DrillResult

        # `confman-tui drill` closes the dashboard and prints its result, and nobody reads a dialog while quitting.
        if isinstance(event, DrillResult) and not app.state.command and app.quit_started_at is None:
            app.action_feature(OPEN_RESULT.id)

    @override
    def first_steps(self, started: ScenarioStarted, state: UiState) -> Steps | None:
        if started.name != DRILL_NAME:
            return None
        from confman_tui.features.drill.dashboard.steps import first_steps

        return first_steps(started)

    @override
    def steps_after(self, event: Event, steps: Steps, state: UiState, now: float) -> Steps:
        from confman_tui.features.drill.dashboard.steps import steps_after

        return steps_after(event, steps, state.names, self.downtime_limit_s(state), now)

    @override
    def open_step(self, step: ListedStep, app: BaseApp) -> None:
        from confman_tui.features.drill.dashboard.dialogs import RoundDetailsDialog

        app.push_screen(RoundDetailsDialog(step, app.state.known_names, app.renderer))

    @override
    def progress_text(self) -> str:
        if not self.rounds:
            return ""
        last = self.rounds[-1]
        return f"round {last.number if last.is_last else last.number + 1} of {last.total}"

    @override
    def verdict_parts(self, state: UiState, theme: ThemeStyles) -> list[Part]:
        from confman_tui.features.drill.dashboard.verdict import drill_progress_parts, ended_drill_parts

        if self.result is None:
            return drill_progress_parts(self, state, theme)
        return ended_drill_parts(self.result, theme)

    @override
    def saved_dialog(
        self, run: OpenedHistoryRun, renderer: ChartRenderer, actions: SavedRunActions
    ) -> SavedRunDialog | None:
        from confman_tui.features.drill.dashboard.dialogs import SavedDrillDialog
        from confman_tui.features.drill.result import DrillResult

        return SavedDrillDialog(run, run.parent, renderer, actions) if isinstance(run.parent, DrillResult) else None


def _obstacle_to_drill(state: UiState) -> Obstacle | None:
    """Return why no drill can start now, or None.

    A drill takes the leader away, so it needs three voters, and every node must work. If a node is missing, the text
    names the key that brings it back only where this program can do that: the node has one of our faults, or is a node
    of the demo or launched cluster that has ended by itself.
    """
    config = state.config
    if config is not None and not config.faults:
        return Obstacle(f"A drill injects faults. {FAULTS_NOT_ALLOWED_TEXT}", "needs --fault-cmd")
    voters = state.view.membership.voter_count if state.view is not None else MIN_VOTERS
    if voters < MIN_VOTERS:
        return Obstacle(
            f"A drill needs at least three voters, not {voters}: losing the leader would lose quorum.",
            "needs at least three voters",
        )
    faulty = state.nodes_with_fault(*ALL_FAULTS)
    for node in state.view.present if state.view is not None else ():
        if node.state in NO_RESPONSE_STATES or (node.node in faulty and node.state not in HEALTHY_STATES):
            ours = node.node in faulty or (config is not None and config.demo and node.state is NodeState.REFUSED)
            can_undo = ours and not state.why_no_restart.get(node.node)
            way = f"; {shown_key('revive', state.keymap)} brings it back" if can_undo else ""
            absent = f"{state.names(node.node)} is {STATE_TEXT[node.state]}"
            return Obstacle(f"A drill needs every node: {absent}{way}.", f"needs every node: {absent}")
    if state.view is not None and (problem := node_in_the_way(state.view, state.health, state.names)):
        return Obstacle(f"A drill needs every node: {problem}.", f"needs every node: {problem}")
    return None
