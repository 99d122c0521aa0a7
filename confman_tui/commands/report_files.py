"""Reads saved runs and writes their report files: for named runs, and for those that this process has just finished.

A report is a list of pages, usually one for each run. `led_by_verdict` puts the verdict on all of them at its top.
Several runs may get an overview too: a comparison, or the summary of a *suite* (scenarios that were started together).
An *experiment* (``confman-tui ab``) and a *hunt* (``confman-tui hunt``) each consist of many runs on new clusters,
called samples and trials, and get a report of their own.
"""

import contextlib
import os
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from confman_tui.commands.shared_report import save_shared_report
from confman_tui.core.errors import ConfmanTuiError, ResultsError, UsageError
from confman_tui.core.paths import ensure_output_folder
from confman_tui.core.secret import hide_in_output
from confman_tui.core.text.cell_width import one_line
from confman_tui.feature import feature_of_saved
from confman_tui.presentation.building.command_pages import led_by_verdict
from confman_tui.presentation.building.comparisons import comparison_page
from confman_tui.presentation.building.report_pages import (
    ReportedRun,
    compared_runs,
    is_one_suite,
    suite_report_pages,
    systems_text,
    title_of_report,
    without_earlier_repeats,
)
from confman_tui.presentation.building.saved import command_of
from confman_tui.presentation.page import ResultPage
from confman_tui.presentation.renderers.markdown import render_markdown
from confman_tui.presentation.without_commands import page_without_commands
from confman_tui.results.command import CommandResult, Part, saved_id_of_part
from confman_tui.results.comparison.model import RunComparison
from confman_tui.results.manifest import Manifest
from confman_tui.results.reasons.own_findings import unsaved_file_finding
from confman_tui.settings.options.results import format_of_file
from confman_tui.storage.files.output_folder import os_error_text, replacing
from confman_tui.storage.runs.paired_runs import compare_all
from confman_tui.storage.runs.run_data import load_with_earlier_repeats
from confman_tui.storage.runs.run_store import RunStore, StoredRun

HTML = "html"
MARKDOWN = "markdown"
JUNIT = "junit"
FILE_NAMES = {HTML: "report.html", MARKDOWN: "report.md", JUNIT: "report.xml"}
STEP_SUMMARY_VARIABLE = "GITHUB_STEP_SUMMARY"


def report_text(
    store: RunStore, runs: Sequence[StoredRun], format: str, *, anyway: bool = False, verbose: bool = False
) -> str:
    """Render a report on the runs, with a comparison if there are several. ``anyway`` allows comparing runs whose
    settings differ; ``verbose`` adds the diagnostics. Raises ResultsError if a compared run is unreadable."""
    report = _load_report(store, runs, format)
    if not report.has_suite_overview and format != JUNIT and (comparison := comparison_of(runs, anyway=anyway)):
        title = title_of_report([comparison], [run.manifest for run in runs])
        report = _Report(title, report.command, [comparison, *report.pages])
    return report.render(format, verbose=verbose)


@dataclass(frozen=True, slots=True)
class _Report:
    title: str
    command: CommandResult
    """The root over the runs, which has the verdict."""
    pages: Sequence[ResultPage]
    has_suite_overview: bool = False
    """Whether the first page sums up all others, so that the verdict needs no page of its own."""

    def render(self, format: str, absent: Sequence[Part] = (), *, verbose: bool) -> str:
        """Render the pages below the verdict. ``absent`` are the command's parts that they don't show."""
        if self.has_suite_overview:
            overview, *of_runs = self.pages
            pages = [*led_by_verdict(self.command, [overview], absent), *of_runs]
        else:
            pages = led_by_verdict(self.command, self.pages, absent)
        return render_pages(pages, format, title=self.title, verbose=verbose)


def _load_report(store: RunStore, runs: Sequence[StoredRun], format: str) -> _Report:
    """Load a page for each run, after an overview if they are a suite. JUnit has only the runs' own test cases."""
    manifests = [run.manifest for run in runs]
    if format == JUNIT or not is_one_suite(manifests):
        command, pages = _command_and_pages(store, runs)
        pages = [_naming_system(page, manifests) for page in pages]
        return _Report(title_of_report(pages, manifests), command, pages)
    loaded = _load_suite(runs)
    command = command_of([run.data for run in without_earlier_repeats(loaded)])
    pages = suite_report_pages(loaded)
    return _Report(title_of_report(pages[:1], manifests), command, pages, has_suite_overview=True)


def _naming_system(page: ResultPage, runs: Sequence[Manifest]) -> ResultPage:
    """Add the system to a page that does not describe a cluster: that of a comparison, an experiment or a hunt."""
    return page if page.about else replace(page, about=(systems_text(runs),))


def _load_run(run: StoredRun) -> ReportedRun:
    return ReportedRun(run.manifest, load_with_earlier_repeats(run))


def _load_suite(runs: Sequence[StoredRun]) -> list[ReportedRun]:
    """Load the runs in the order in which they ran. A repeat without results gets the previous one beside it, which has
    the scenario's results so far."""
    loaded = {run.id: _load_run(run) for run in runs}
    for run in runs:
        if loaded[run.id].data.result is None:
            repeats = RunStore(run.folder.parents[1]).repeats(run)
            for other in repeats:
                if other.manifest.repeat == run.manifest.repeat - 1 and other.id not in loaded:
                    loaded[other.id] = _load_run(other)
    return sorted(loaded.values(), key=lambda run: run.manifest.started)


def _command_and_pages(store: RunStore, runs: Sequence[StoredRun]) -> tuple[CommandResult, list[ResultPage]]:
    """Load the runs; return them as one command, which has the verdict, and a page for each."""
    for run in runs:
        if (runners := feature_of_saved(run.manifest).saved_runners()) is not None:
            result = runners.read(run)
            if len(runs) > 1:
                raise UsageError(f"{run.id} is {run.manifest.kind.noun}, which gets a report of its own: name it alone")
            return CommandResult((result,), run.command_findings), [runners.report_page(result, run, store)]
    loaded = [_load_run(run) for run in runs]
    return command_of([run.data for run in loaded]), [run.page() for run in loaded]


def render_pages(pages: Sequence[ResultPage], format: str, *, title: str = "", verbose: bool = False) -> str:
    if not verbose:
        pages = [page.without_diagnostics() for page in pages]
    pages = [page_without_commands(page) for page in pages]
    # imported here, so that only a report of that format waits for its library
    if format == JUNIT:
        from confman_tui.presentation.renderers.junit import render_junit

        return render_junit(pages)
    if format == MARKDOWN:
        return render_markdown(pages)
    from confman_tui.presentation.html.rendering import render_html

    return render_html(pages, title)


def render_comparison(comparisons: Sequence[RunComparison], problems: Sequence[str] = (), format: str = HTML) -> str:
    runs = compared_runs(comparisons)
    page = _naming_system(comparison_page(comparisons, problems), runs)
    return render_pages([page], format, title=title_of_report([page], runs))


def comparison_of(runs: Sequence[StoredRun], *, anyway: bool) -> ResultPage | None:
    """Group the runs by label (if labels differ) or else by suite or ``--repeat`` invocation, and compare the first
    group with each other group; None with only one group. ``anyway`` allows comparing runs whose settings differ."""
    by_label = len({run.manifest.label for run in runs}) > 1
    sides: dict[str, list[StoredRun]] = {}
    for run in runs:
        label = run.manifest.label if by_label else ""
        sides.setdefault(label or run.manifest.suite or run.manifest.group or run.id, []).append(run)
    if len(sides) < 2:
        return None
    (name, first), *others = sides.items()
    comparisons = []
    problems = []
    for other_name, other in others:
        try:
            compared, left_out = compare_all(first, other, anyway=anyway)
        except UsageError as error:
            problems.append(f"{name} and {other_name} are not compared: {error}")
            continue
        if len(others) > 1:
            compared = [replace(row, step=f"{row.step} ({other_name})".lstrip()) for row in compared]
        comparisons += compared
        problems += left_out
    return _naming_system(comparison_page(comparisons, problems), [run.manifest for run in runs])


def save_report_text(
    text: str,
    store: RunStore,
    runs: Sequence[StoredRun],
    format: str,
    path: Path | None,
    on_earlier_kept: Callable[[Path], None] | None = None,
) -> Path:
    """Save a rendered report, and return the file's path. Without ``path``, it goes to the run's folder or, for several
    runs, to the output folder. A report of other runs that has the default name is kept, and ``on_earlier_kept`` gets
    its new path."""
    if path is None and len(runs) == 1:
        path = runs[0].folder / FILE_NAMES[format]
    if path is not None:
        with replacing(path) as stream:
            stream.write(text)
        return path
    with contextlib.suppress(OSError):  # missing if all runs were named by their directories
        ensure_output_folder(store.output_dir)
    path = store.output_dir / FILE_NAMES[format]
    # runs from different output folders may have the same ID
    kept = save_shared_report(path, text, [f"{run.id} {run.manifest.started}" for run in runs])
    if kept is not None and on_earlier_kept is not None:
        on_earlier_kept(kept)
    return path


def append_github_summary(text: str, environ: Mapping[str, str]) -> Path | None:
    """Append Markdown to GitHub's job summary and return its path; None outside GitHub. Raises ResultsError."""
    name = environ.get(STEP_SUMMARY_VARIABLE)
    if not name:
        return None
    path = Path(name)
    try:
        with path.open("a", encoding="utf-8") as stream:
            stream.write(hide_in_output(text) + "\n")
    except (OSError, ValueError) as error:
        why = os_error_text(error) if isinstance(error, OSError) else str(error)
        raise ResultsError(f"{STEP_SUMMARY_VARIABLE}: {one_line(name)} can't be written: {why}") from error
    return path


def write_command_reports(
    output_dir: Path,
    formats: Sequence[str],
    began: float,
    environ: Mapping[str, str],
    command: CommandResult,
    *,
    verbose: bool = False,
) -> tuple[CommandResult, list[str]]:
    """Write the reports of a command that began at this epoch time: one per run for each of ``formats``, or one of all
    runs where that is a file's name. Return the command, with a finding for each report that could not be written, and
    status lines."""
    reports = _CommandReports(RunStore(output_dir), formats, began, command, verbose=verbose)
    reports.write_all()
    if reports.command is not command:
        # A report could not be written, which fails the command. So the others must no longer say that it passed.
        reports.write_all()
    lines = [f"report: {path}" for path in reports.written]
    try:
        appended = [text for text in reports.job_summaries if append_github_summary(text, environ)]
        lines += [f"report: appended to {STEP_SUMMARY_VARIABLE}"] * len(appended)
    except ResultsError as error:
        reports.command = reports.command.with_finding(unsaved_file_finding(str(error)))
        reports.write_all()
    return reports.command, lines


class _CommandReports:
    """Writes a command's reports. Each that fails adds a finding to ``command``."""

    def __init__(
        self, store: RunStore, formats: Sequence[str], began: float, command: CommandResult, *, verbose: bool
    ) -> None:
        self.command = command
        self.written: list[Path] = []
        self.job_summaries: list[str] = []
        """The Markdown texts for GitHub's job summary."""
        self._store = store
        self._verbose = verbose
        self._formats = dict.fromkeys(formats)
        """Each is either a format, for one report per run, or the name of a file for one report on all runs."""
        self._runs: Sequence[StoredRun] = ()
        with contextlib.suppress(ResultsError):  # without an output folder, the command has failed already
            self._runs = store.stored(_runs_of_this_process(store.runs(since=began)))

    def write_all(self) -> None:
        self.written = []
        self.job_summaries = []
        formats_for_each_run = [format for format in self._formats if format in FILE_NAMES]
        for run in self._runs:
            for format in formats_for_each_run:
                self._write([run], format, None)
        for path in map(Path, self._formats):
            file_format = format_of_file(path)
            if file_format:
                with contextlib.suppress(OSError):  # saving names the cause
                    ensure_output_folder(path.parent)
                self._write(self._runs, file_format, path)

    def _write(self, runs: Sequence[StoredRun], format: str, path: Path | None) -> None:
        command = self.command
        shown_ids = {run.id for run in runs}
        absent = [part for part in command.parts if saved_id_of_part(part) not in shown_ids]
        try:
            report = replace(_load_report(self._store, runs, format), command=command)
            text = report.render(format, absent, verbose=self._verbose)
            self.written.append(save_report_text(text, self._store, runs, format, path))
        except ConfmanTuiError as error:
            self.command = command.with_finding(unsaved_file_finding(str(error)))
            return
        # The job summary gets each run once: from its own Markdown report or, without those, from the file on all runs.
        if format == MARKDOWN and (path is None or MARKDOWN not in self._formats):
            self.job_summaries.append(text)


def _runs_of_this_process(runs: Sequence[Manifest]) -> list[Manifest]:
    """Return this process's runs in order, except series steps and earlier repeats, which other reports include."""
    own_runs = [run for run in runs if run.writer_pid == os.getpid()]
    own_runs.sort(key=lambda run: (run.started, run.id))
    last_repeat_by_group = {run.group: run.id for run in own_runs if run.group}
    return [run for run in own_runs if not run.parent and last_repeat_by_group.get(run.group, run.id) == run.id]
