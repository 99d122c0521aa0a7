"""Plans ``confman-tui hunt``, and runs it headless."""

import os
import sys
from collections.abc import Mapping
from typing import override

from confman_tui.checks.progress.progress_statements import ProgressAwaited
from confman_tui.core.paths import config_file
from confman_tui.features.hunt.files import hunt_document
from confman_tui.features.hunt.page import hunt_page
from confman_tui.features.hunt.result import HuntResult
from confman_tui.features.hunt.search.plan import HuntPlan, flags_of_form, plan_hunt
from confman_tui.features.hunt.search.runner import HuntProgress, HuntRunner
from confman_tui.features.hunt.words import trial_line
from confman_tui.printing.event_printer import Printer
from confman_tui.results.command import CommandResult
from confman_tui.runner_command import RunnerCommand, report_and_print, run_until_signal
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.session.events import Event, NoticeGiven
from confman_tui.settings import ResolvedSettings, resolve, themes
from confman_tui.settings.command_table import HUNT
from confman_tui.settings.resolution import Flags
from confman_tui.start_checks import check_threads_for


class HuntCommand(RunnerCommand[HuntPlan]):
    @override
    def plan(self, resolved: ResolvedSettings, flags: Flags, environ: Mapping[str, str]) -> HuntPlan:
        plan = plan_hunt(resolved)
        check_threads_for(resolved.settings)
        return plan

    def plan_of_form(self, dashboard_flags: Flags, texts: Mapping[str, str]) -> HuntPlan:
        """``texts`` are those of its form on the dashboard, by field name."""
        flags = flags_of_form(texts, dashboard_flags)
        return self.plan(resolve(HUNT, flags, os.environ, config_file(), themes.last_chosen_theme()), flags, os.environ)

    @override
    def run_headless(self, plan: HuntPlan, make_local_cluster: MakeLocalCluster, printer: Printer | None = None) -> int:
        return run_hunt(plan, make_local_cluster, printer)


def run_hunt(plan: HuntPlan, make_local_cluster: MakeLocalCluster, printer: Printer | None = None) -> int:
    """Run ``confman-tui hunt``, with a line for each trial. Raises UsageError or ClusterError if none can be run."""
    output = printer or Printer(sys.stderr, verbose=plan.settings.verbose)
    printed_trials = 0

    def print_progress(progress: HuntProgress) -> None:
        nonlocal printed_trials
        for trial in progress.result.hunt.trials[printed_trials:]:
            printed_trials += 1
            output.print_line(trial_line(trial))
        if progress.warning:
            output.print_line(f"▲ {progress.warning}")

    def print_long_wait(event: Event) -> None:
        if isinstance(event, NoticeGiven) and event.statement and event.statement.kind == ProgressAwaited.kind:
            output.print_line(f"  {event.text}")

    output.print_line(plan.announcement)
    runner = HuntRunner(plan, make_local_cluster, print_progress)
    runner.event_sink = print_long_wait
    return run_until_signal(runner, output, "the result so far", lambda result: report_hunt(plan, result, output))


def report_hunt(plan: HuntPlan, result: HuntResult, printer: Printer) -> CommandResult:
    return report_and_print(plan, result, hunt_document(result), hunt_page(result), printer)
