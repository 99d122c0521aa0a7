"""The result dialogs of an experiment: its answer, one metric's samples and intervals, and the tables."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from typing import ClassVar, Self

from textual.binding import Binding, BindingType

from confman_tui.features.ab.dashboard.strips import narrowing_intervals, sample_dots
from confman_tui.features.ab.model import Experiment
from confman_tui.features.ab.page import experiment_page
from confman_tui.features.ab.paired import earlier_comparisons
from confman_tui.features.ab.result import ExperimentResult
from confman_tui.presentation.page import ResultPage
from confman_tui.results.comparison.metrics import METRICS
from confman_tui.results.comparison.model import RunComparison
from confman_tui.storage.runs.loader import OpenedRun
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.keys.border import CLOSE, BorderKeys
from confman_tui.tui.runners.dialogs import RunnerDialog
from confman_tui.tui.saved_runs.run_dialogs import SavedRunActions, SavedRunDialog, dialog_title
from confman_tui.tui.screens.result_dialog import ResultDialog, caveats_block, head_block, remarks_block

_INTERVAL_ROWS = 6
_METRIC_BY_NAME = {metric.name: metric for metric in METRICS}


@dataclass(frozen=True, slots=True)
class ShownExperiment:
    result: ExperimentResult
    page: ResultPage
    history: list[list[RunComparison]]
    """The comparisons after some of the pairs, oldest first."""

    @classmethod
    def of(cls, result: ExperimentResult) -> Self:
        """Do all the computing, which takes a second for hundreds of pairs: call it on another thread."""
        return cls(result, experiment_page(result), earlier_comparisons(result.experiment, _INTERVAL_ROWS))


class ExperimentDialog(ResultDialog):
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("right", "choose_metric(1)", "Next metric", show=False, priority=True),
        Binding("left", "choose_metric(-1)", "Previous metric", show=False, priority=True),
    ]

    def __init__(self, latest: Callable[[], ShownExperiment], title: str, renderer: ChartRenderer) -> None:
        super().__init__(renderer, title)
        self._latest = latest
        self.shown = latest()
        self._chosen: tuple[str, str] | None = None

    def content_version(self) -> object:
        return self._latest()

    def update_content(self) -> None:
        self.shown = self._latest()
        page = self.as_shown(self.shown.page)
        load, name = self._chosen_metric()
        self.write("verdict", head_block(replace(page, notes=())))
        steps = [
            comparison.metric(name)
            for comparisons in self.shown.history
            for comparison in comparisons
            if comparison.name == load
        ]
        self.write(
            "rest",
            partial(sample_dots, self.shown.result.experiment, load, _METRIC_BY_NAME[name]),
            partial(narrowing_intervals, list(filter(None, steps))),
            remarks_block(page.notes),
            *page.brief("").sections,
            caveats_block(page),
        )

    def action_choose_metric(self, step: int) -> None:
        choices = [
            (comparison.name, row.metric.name)
            for comparison in self.shown.result.comparisons
            for row in comparison.metrics
        ]
        if choices:
            chosen = self._chosen_metric()
            self._chosen = choices[((choices.index(chosen) if chosen in choices else 0) + step) % len(choices)]
            self.update_content()

    def _chosen_metric(self) -> tuple[str, str]:
        """Return (load, metric) that the user chose, or else the first load's main metric."""
        load = self.shown.result.experiment.loads[0]
        main = self.shown.result.main_metric(load)
        return self._chosen or (load.name, load.main_metric if main is None else main.metric.name)


class SavedExperimentDialog(ExperimentDialog, SavedRunDialog):
    def __init__(
        self, run: OpenedRun, experiment: Experiment, renderer: ChartRenderer, actions: SavedRunActions
    ) -> None:
        shown = ShownExperiment.of(ExperimentResult(experiment))
        super().__init__(lambda: shown, dialog_title(run.stored.manifest), renderer)
        self.saved_run = run
        self.run_actions = actions

    @property
    def border_keys(self) -> BorderKeys:
        return (("← →", "metric"), ("o", "report"), ("↑ ↓", ""), ("c", "copy"), CLOSE)


class LiveExperiment(ExperimentDialog, RunnerDialog):
    """An experiment's result, from which the experiment can be stopped."""

    @property
    def border_keys(self) -> BorderKeys:
        return ("← →", "metric"), *super().border_keys
