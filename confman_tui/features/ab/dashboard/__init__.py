"""The experiment on the dashboard: its key, and the ways to its form, its follower and its dialog."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, cast, override

from confman_tui.core.errors import UsageError
from confman_tui.core.text.numbers import estimated_time
from confman_tui.feature import feature_named
from confman_tui.settings.command_table import AB
from confman_tui.tui.dashboard_feature import DashboardFeature
from confman_tui.tui.keys.feature_actions import OPEN_RESULT, FeatureAction, Obstacle
from confman_tui.tui.keys.table import shown_key

if TYPE_CHECKING:
    from confman_tui.commands.saved_runners import OpenedHistoryRun
    from confman_tui.features.ab import AbFeature
    from confman_tui.features.ab.copies.sides import CopiedSides
    from confman_tui.features.ab.plan import ExperimentPlan
    from confman_tui.results.comparison.model import RunComparison
    from confman_tui.session.cluster_access.local_start import MakeLocalCluster
    from confman_tui.tui.app import ConfmanApp
    from confman_tui.tui.base_app import BaseApp
    from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
    from confman_tui.tui.runners.follower import RunnerPresenter
    from confman_tui.tui.saved_runs.run_dialogs import SavedRunActions, SavedRunDialog
    from confman_tui.tui.start_options import UiOptions
    from confman_tui.tui.state.ui_state import UiState

_START = FeatureAction(
    "experiment",
    "X",
    "experiment",
    "Compare two builds or settings, on new local clusters",
    "Load",
    rank=99,
    changes_cluster=True,
    follows="overrides",
    short_help="Compare two builds or settings",
    search_words="ab a/b compare comparison diff regression versus",
)


@dataclass
class AbDashboard(DashboardFeature):
    actions = (_START, OPEN_RESULT)
    stylesheet = Path(__file__).with_name("styles.tcss")

    @override
    def obstacle(self, action: str, state: UiState) -> Obstacle | None:
        if action == OPEN_RESULT.id:  # with a result, the runner's dashboard takes this key
            return Obstacle("No experiment has been run yet.")
        if state.running_scenario is None:
            return None
        return Obstacle(
            f"An experiment needs the machine to itself; {shown_key('stop', state.keymap)} first stops the run."
        )

    @override
    def act(self, action: str, app: ConfmanApp) -> None:
        from confman_tui.features.ab.dashboard.copies_form import CopiesForm
        from confman_tui.features.ab.dashboard.form import ExperimentForm
        from confman_tui.tui.saved_runs.overview_dialog import ComparisonOverviewDialog

        screen = app.screen
        sides = _copied_sides(screen.comparisons, app.options) if isinstance(screen, ComparisonOverviewDialog) else None
        if sides is not None:
            app.ask(CopiesForm(sides), app.make_way_for)
        elif app.options.flags is not None:
            app.ask(ExperimentForm(app.options.flags, app.options.settings.launch or ""), app.make_way_for)

    @override
    def offer_after(self, comparisons: Sequence[RunComparison], app: BaseApp) -> str:
        sides = _copied_sides(comparisons, app.options)
        key = app.shown_key(_START.id)
        if sides is None or not key:
            return ""
        offer = f"press {key} to measure both in turns and find smaller changes"
        try:
            return f"{offer}: {estimated_time(sides.estimated_s({}))}"
        except UsageError:  # the form says what is wrong
            return offer

    @override
    def follower(self, plan: ExperimentPlan, make_local_cluster: MakeLocalCluster) -> RunnerPresenter:
        from confman_tui.features.ab.dashboard.follower import ExperimentFollower

        return ExperimentFollower(plan, make_local_cluster)

    @override
    def saved_dialog(
        self, run: OpenedHistoryRun, renderer: ChartRenderer, actions: SavedRunActions
    ) -> SavedRunDialog | None:
        from confman_tui.features.ab.dashboard.dialogs import SavedExperimentDialog
        from confman_tui.features.ab.result import ExperimentResult

        if not isinstance(run.of_runner, ExperimentResult):  # its file is damaged
            return None
        return SavedExperimentDialog(run, run.of_runner.experiment, renderer, actions)


def _copied_sides(comparisons: Sequence[RunComparison], options: UiOptions) -> CopiedSides | None:
    copies = cast("AbFeature", feature_named(AB)).copies
    if copies is None or options.flags is None:
        return None
    from confman_tui.features.ab.copies.sides import CopiedSides, copies_of

    found = copies_of(comparisons, copies)
    settings = options.cluster_settings or options.settings
    return None if found is None else CopiedSides(*found, options.flags, settings.api_key)
