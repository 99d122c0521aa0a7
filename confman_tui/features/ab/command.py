"""Plans ``confman-tui ab``, and runs it headless."""

import os
import sys
from collections.abc import Mapping
from typing import override

from confman_tui.core.paths import config_file
from confman_tui.core.text.numbers import estimated_time
from confman_tui.features.ab.page import experiment_page
from confman_tui.features.ab.plan import ExperimentPlan, command_line_of_form, plan_experiment
from confman_tui.features.ab.result import ExperimentResult
from confman_tui.features.ab.runner import ExperimentProgress, ExperimentRunner
from confman_tui.features.ab.words import sample_text
from confman_tui.printing.event_printer import Printer
from confman_tui.results.command import CommandResult
from confman_tui.runner_command import RunnerCommand, report_and_print, run_until_signal
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.settings import ResolvedSettings, resolve, themes
from confman_tui.settings.command_table import AB
from confman_tui.settings.resolution import Flags
from confman_tui.start_checks import check_settings, check_threads_for


class AbCommand(RunnerCommand[ExperimentPlan]):
    @override
    def plan(self, resolved: ResolvedSettings, flags: Flags, environ: Mapping[str, str]) -> ExperimentPlan:
        return checked(plan_experiment(resolved, flags, environ))

    def plan_of_form(self, dashboard_flags: Flags, texts: Mapping[str, str]) -> ExperimentPlan:
        """``texts`` are those of its form on the dashboard, by field name."""
        flags, specs = command_line_of_form(texts, dashboard_flags)
        resolved = resolve(AB, flags, os.environ, config_file(), themes.last_chosen_theme(), specs)
        return self.plan(resolved, flags, os.environ)

    @override
    def run_headless(
        self, plan: ExperimentPlan, make_local_cluster: MakeLocalCluster, printer: Printer | None = None
    ) -> int:
        return run_experiment(plan, make_local_cluster, printer)


def checked(plan: ExperimentPlan) -> ExperimentPlan:
    """Return the plan; raise UsageError if a side's samples can't run."""
    for side in plan.sides.values():
        check_settings(side)
        check_threads_for(side.settings)
    return plan


def run_experiment(plan: ExperimentPlan, make_local_cluster: MakeLocalCluster, printer: Printer | None = None) -> int:
    """Run ``confman-tui ab``, with a line for each sample. Raises UsageError or ClusterError if none can be taken."""
    output = printer or Printer(sys.stderr, verbose=plan.settings.verbose)
    printed_samples = 0

    def print_progress(progress: ExperimentProgress) -> None:
        nonlocal printed_samples
        if progress.notice:
            output.print_line(progress.notice)
        for sample in progress.result.experiment.samples[printed_samples:]:
            printed_samples += 1
            left = f"; {estimated_time(progress.left_s)} left" if progress.left_s and sample.finished else ""
            text = sample_text(progress.result.experiment, sample, names_local_limit=plan.settings.verbose)
            output.print_line(f"{progress.place}: {text}{left}")

    output.print_line(plan.announcement)
    runner = ExperimentRunner(plan, make_local_cluster, print_progress)
    return run_until_signal(
        runner, output, "the finished pairs", lambda result: report_experiment(plan, result, output)
    )


def report_experiment(plan: ExperimentPlan, result: ExperimentResult, printer: Printer) -> CommandResult:
    return report_and_print(plan, result, result.document(), experiment_page(result), printer)
