"""The presenter of an experiment: lists its samples for the dashboard, and keeps its answer so far.

A *sample* measures one side, A or B, on a new cluster. A *pair* is one sample of each side. If a sample is disturbed,
as when the machine sleeps, its pair is taken again. The dropped samples stay in the table, marked "does not count".
"""

from dataclasses import replace

from confman_tui.core.clock import now
from confman_tui.features.ab.command import report_experiment
from confman_tui.features.ab.dashboard.dialogs import LiveExperiment, ShownExperiment
from confman_tui.features.ab.model import Experiment, MeasuredLoad
from confman_tui.features.ab.page import experiment_page
from confman_tui.features.ab.plan import ExperimentPlan
from confman_tui.features.ab.result import ExperimentResult
from confman_tui.features.ab.runner import ExperimentProgress, ExperimentRunner
from confman_tui.features.ab.words import sample_text
from confman_tui.presentation.page import Badge, Headline, ResultPage, Tone
from confman_tui.printing.event_printer import Printer
from confman_tui.results.command import CommandResult
from confman_tui.results.metrics import BY_NAME
from confman_tui.results.verdict import label_of
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.runners.follower import RunnerPresenter
from confman_tui.tui.screens.result_dialog import ResultDialog
from confman_tui.tui.start_options import UiOptions, runs_check_reads
from confman_tui.tui.state.runner_status import RunnerStatus
from confman_tui.tui.state.steps import StepColumn, Steps

_NAME = "experiment"
_NOT_COUNTED = "does not count"


class ExperimentFollower(RunnerPresenter):
    compares_sides = True

    def __init__(self, plan: ExperimentPlan, make_local_cluster: MakeLocalCluster) -> None:
        self._plan = plan
        self._experiment_runner = ExperimentRunner(plan, make_local_cluster, self.take)
        self._shown = _shown_so_far(self._experiment_runner.result)
        self._counted_steps: dict[int, int] = {}
        """For each sample that still counts: its index in the table's steps, by its index in `Experiment.samples`."""
        experiment = plan.experiment
        columns = (
            StepColumn("pair", 1),
            StepColumn("side"),
            *(StepColumn(_column_title(experiment, load), 2 * rank) for rank, load in enumerate(experiment.loads)),
            StepColumn("verdict", left_aligned=True),
        )
        steps = Steps(_NAME, "sample", columns, now(), step_s=plan.estimated_sample_s)
        super().__init__(plan.announcement, self._experiment_runner, RunnerStatus(_NAME, self._shown.page.head), steps)

    def take(self, progress: ExperimentProgress) -> None:
        """Take a report of the runner, on the runner's thread: a warning, a sample's start, or a sample's end."""
        if progress.notice:
            self.note(progress.notice, "warn")
            return
        experiment = progress.result.experiment
        if progress.ended_runs is None:
            self._mark_dropped_samples(experiment)
            # A sample that does not count has a row too, in addition to the two rows of each planned pair.
            uncounted = len(self.steps.entries) - len(self._counted_steps)
            self.steps = replace(self.steps, planned=2 * experiment.planned_pairs + uncounted)
            cells = {"pair": str(progress.pair), "side": progress.side}
            self.begin_step(progress.place, experiment.title_of(progress.side), cells)
        else:
            self._end_sample(progress, progress.ended_runs)
        if progress.result is not self._shown.result:
            self._shown = _shown_so_far(progress.result)
            self.status = replace(self.status, answer=self._shown.page.head)
        self.publish()

    def _end_sample(self, progress: ExperimentProgress, runs: CommandResult) -> None:
        experiment = progress.result.experiment
        place = f"pair {progress.pair}, {progress.side}"
        # The runner has added no sample if the step ended before its load.
        if len(experiment.samples) == len(self._shown.result.experiment.samples):
            self.end_step(runs, f"{place} · {_NOT_COUNTED}", "warn", {"verdict": _NOT_COUNTED})
            return
        sample = experiment.samples[-1]
        verdict = sample.verdict
        cells = {"verdict": str(verdict)}
        for load in experiment.loads:
            if (value := sample.values_of(load.name).get(load.main_metric)) is not None:
                cells[_column_title(experiment, load)] = BY_NAME[load.main_metric].format(value)
        tone: Tone = "warn" if verdict.reasons else "plain"
        if verdict.exit_code:
            tone = "bad"
        elif verdict.only_local_limit:  # such as a busy machine, which the table's border names once for all rows
            tone = "plain"
            cells["verdict"] = label_of(verdict.state)
        self._counted_steps[len(experiment.samples) - 1] = len(self.steps.finished)
        self.end_step(runs, f"{place} · {sample_text(experiment, sample)}", tone, cells)
        last = len(self.steps.entries) - 1
        self.replace_step(last, replace(self.steps.entries[last], local_limit=verdict.only_local_limit))
        self._mark_dropped_samples(experiment)

    def _mark_dropped_samples(self, experiment: Experiment) -> None:
        """Mark the samples that were cut short, or whose pair is taken again. A failed sample keeps its verdict."""
        dropped = [index for index in self._counted_steps if not experiment.samples[index].finished]
        for index in map(self._counted_steps.pop, dropped):
            step = self.steps.entries[index]
            if step.tone != "bad":
                cells = {**step.cells, "verdict": _NOT_COUNTED}
                summary = f"{step.summary} · {_NOT_COUNTED}"
                self.replace_step(index, replace(step, cells=cells, tone="warn", summary=summary))

    def adapted(self, options: UiOptions) -> UiOptions:
        side = self._plan.sides["A"].settings
        return replace(options, checks_reads=runs_check_reads(side), thresholds=side.thresholds)

    def final_page(self) -> ResultPage:
        return experiment_page(self._experiment_runner.result)

    def report(self, printer: Printer) -> CommandResult:
        return report_experiment(self._plan, self._experiment_runner.result, printer)

    def result_dialog(self, renderer: ChartRenderer) -> ResultDialog:
        if self.status.has_ended:
            self._shown = ShownExperiment.of(self._experiment_runner.result)
        return LiveExperiment(lambda: self._shown, self._shown.page.title, renderer)


def _column_title(experiment: Experiment, load: MeasuredLoad) -> str:
    label = BY_NAME[load.main_metric].label
    return label if len(experiment.loads) == 1 else f"{load.name} {label}"


def _shown_so_far(result: ExperimentResult) -> ShownExperiment:
    """Return the result with an answer that does not look final. Only a failure keeps its glyph and colour."""
    shown = ShownExperiment.of(result)
    head = shown.page.head
    answer = f"so far: {head.badge.state}"
    if any(reason.code for reason in result.sample_reasons):
        head = replace(head, badge=replace(head.badge, state=answer))
    elif result.experiment.pairs:
        head = replace(head, badge=Badge("…", answer, "plain"))
    else:
        head = Headline(Badge("…", "no pair has ended yet", "plain"))
    return replace(shown, page=replace(shown.page, head=head))
