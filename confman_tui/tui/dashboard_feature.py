"""`DashboardFeature`: what a feature brings to the dashboard, and what it remembers there."""

from __future__ import annotations

import copy
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, ClassVar, Self

from confman_tui.feature import Feature, features

if TYPE_CHECKING:
    from pathlib import Path

    from confman_tui.commands.saved_runners import OpenedHistoryRun
    from confman_tui.presentation.graphs.graph import Graph
    from confman_tui.presentation.page import Tone
    from confman_tui.results.comparison.model import RunComparison
    from confman_tui.results.parent import ParentResult
    from confman_tui.session.cluster_access.local_start import MakeLocalCluster
    from confman_tui.session.events import Event, FeatureEvent, ScenarioStarted
    from confman_tui.tui.app import ConfmanApp
    from confman_tui.tui.base_app import BaseApp
    from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
    from confman_tui.tui.colours import ThemeStyles
    from confman_tui.tui.keys.feature_actions import FeatureAction, Obstacle
    from confman_tui.tui.runners.follower import RunnerPresenter
    from confman_tui.tui.saved_runs.run_dialogs import SavedRunActions, SavedRunDialog
    from confman_tui.tui.state.event_titles import Titles
    from confman_tui.tui.state.rows import Row
    from confman_tui.tui.state.steps import ListedStep, Steps
    from confman_tui.tui.state.ui_state import UiState
    from confman_tui.tui.text import Part


class DashboardFeature:
    """A feature's part of one `UiState`. It overrides what it has to offer.

    Every dashboard makes one of each feature, so its module is light: a method imports forms, results and pages only
    once they are needed, and ``--help-keys`` reads `actions` without Textual. Apart from `row`, its attributes hold
    immutable values, which snapshots can share.
    """

    actions: ClassVar[Sequence[FeatureAction]] = ()
    stylesheet: ClassVar[Path | None] = None
    """The styles of its dialogs, which follow the dashboard's."""

    # -- its keys

    def obstacle(self, action: str, state: UiState) -> Obstacle | None:
        """Return what rules out one of its actions now, apart from `FeatureAction.needs`."""
        return None

    def act(self, action: str, app: ConfmanApp) -> None:
        """Do what the key of one of its actions does."""

    def offer_after(self, comparisons: Sequence[RunComparison], app: BaseApp) -> str:
        """Return the line that ends the answer of this comparison, if one of its keys can take that further."""
        return ""

    # -- its state

    def prepare(self, app: BaseApp) -> None:
        """Take what it needs of the app's options, before the first event."""

    def apply(self, event: Event) -> None:
        """Follow an event that may get a line in the log, which the rest of the state has followed already."""

    def carry_over(self, before: Self) -> None:
        """Take what outlasts a session from the dashboard before a runner. `row` is carried over with the others."""

    def copy(self) -> Self:
        copied = copy.copy(self)
        copied.row = self.row and self.row.copy()
        return copied

    # -- its events

    def event_titles(self, event: FeatureEvent) -> Titles:
        """Return the few words by which the event log lists one of its events."""
        return ()

    def announce(self, event: FeatureEvent, app: ConfmanApp) -> None:
        """Show the toast or the dialog that one of its events calls for."""

    # -- its steps in the table

    def first_steps(self, started: ScenarioStarted, state: UiState) -> Steps | None:
        """Return new steps with its name as their ``feature_name``, if this run begins its activity."""
        return None

    def steps_after(self, event: Event, steps: Steps, state: UiState, now: float) -> Steps:
        """Return its steps with what only it can tell of this event. Their runs have been filled in."""
        return steps

    def open_step(self, step: ListedStep, app: BaseApp) -> None:
        """Show a finished step that is no run of its own."""

    # -- a load that is only a part of its result, as that beneath rounds of faults

    row: Row | None = None
    """The load's row, which follows those of the scenarios. Its verdict is that of `result`."""
    result: ParentResult | None = None
    """None while it runs, even if the load has ended."""
    why_waiting: str = ""
    """What keeps its next step from beginning; empty if nothing does."""

    def progress_text(self) -> str:
        """Return what the header says of it while it runs, such as ``round 2 of 5``."""
        return ""

    def verdict_parts(self, state: UiState, theme: ThemeStyles) -> list[Part]:
        """Return what the verdict line says of `row`: the verdict of `result`, or else that so far."""
        return []

    # -- a search, which is `UiState.series`

    def search_graph(self, state: UiState) -> Graph | None:
        """Return the graph that takes the place of those over time while it searches."""
        return None

    def search_progress(self, state: UiState) -> Sequence[tuple[str, Tone]]:
        """Return the sentences that the series' dialog shows as long as there is no verdict."""
        return ()

    # -- its results

    def follower(self, plan: Any, make_local_cluster: MakeLocalCluster) -> RunnerPresenter:
        """Return what runs a plan of its `RunnerCommand`, and tells the dashboard of each step."""
        raise NotImplementedError

    def saved_dialog(
        self, run: OpenedHistoryRun, renderer: ChartRenderer, actions: SavedRunActions
    ) -> SavedRunDialog | None:
        """Return the dialog of one of its saved runs; None if that is shown like a series or a scenario."""
        return None


NO_FEATURE = DashboardFeature()


def dashboard_features() -> dict[str, DashboardFeature]:
    """Return a new one of each feature that has any, by the feature's name."""
    return {feature.name: found() for feature in features() if (found := feature.dashboard()) is not None}


def dashboard_of(feature: Feature) -> DashboardFeature:
    """Return a new one, for what does not depend on a state. It has nothing to offer if the feature has none."""
    return (feature.dashboard() or DashboardFeature)()
