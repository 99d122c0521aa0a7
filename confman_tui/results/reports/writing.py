"""Writes report files for named runs and for the runs that this process has just finished."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from confman_tui.core.errors import UsageError
from confman_tui.results.comparison.commands import compare_all
from confman_tui.results.comparison.model import RunComparison
from confman_tui.results.files.output_folder import ResultsError, os_error_text, replacing
from confman_tui.results.formatting import one_line
from confman_tui.results.reports.building import build_report
from confman_tui.results.reports.comparison import ComparisonReport, comparison_report
from confman_tui.results.reports.model import RunReport
from confman_tui.results.reports.sources import load_run_data
from confman_tui.results.store.manifest import Manifest
from confman_tui.results.store.run_store import RunStore, StoredRun

HTML, MARKDOWN, JUNIT = "html", "markdown", "junit"
FILE_NAMES = {HTML: "report.html", MARKDOWN: "report.md", JUNIT: "report.xml"}
STEP_SUMMARY_VARIABLE = "GITHUB_STEP_SUMMARY"


def report_text(store: RunStore, runs: Sequence[StoredRun], format: str, *, anyway: bool = False) -> str:
    """Render a report on the runs; several runs are also compared, with ``anyway`` even if their settings differ.
    Raises ResultsError if a compared run is unreadable."""
    data = [
        load_run_data(run, [one for one in store.repeats(run) if one.manifest.repeat < run.manifest.repeat])
        for run in runs
    ]
    if format == JUNIT:
        from confman_tui.results.reports.junit import render_junit

        return render_junit(data)
    return _render_html_or_markdown(
        [build_report(one) for one in data], comparison_of(store, runs, anyway=anyway), format
    )


def render_comparison(comparisons: Sequence[RunComparison], problems: Sequence[str] = (), format: str = HTML) -> str:
    return _render_html_or_markdown([], comparison_report(comparisons, problems), format)


def _render_html_or_markdown(reports: Sequence[RunReport], comparison: ComparisonReport | None, format: str) -> str:
    if format == MARKDOWN:
        from confman_tui.results.reports.markdown import render_markdown

        return render_markdown(reports, comparison)
    from confman_tui.results.reports.html import render_html

    return render_html(reports, comparison)


def comparison_of(store: RunStore, runs: Sequence[StoredRun], *, anyway: bool = False) -> ComparisonReport | None:
    """Group the runs by label (if labels differ) or else by ``--repeat`` invocation, and compare the first group with
    each other group, with ``anyway`` even if their settings differ. Return None if there is only one group."""
    by_label = len({run.manifest.label for run in runs}) > 1
    sides: dict[str, list[StoredRun]] = {}
    for run in runs:
        sides.setdefault(run.manifest.label * by_label or run.manifest.group or run.id, []).append(run)
    (name, first), *others = sides.items()
    comparisons, problems = [], []
    for other_name, other in others:
        try:
            compared, left_out = compare_all(store, first, other, anyway=anyway)
        except UsageError as error:
            compared, left_out = [], [f"{name} and {other_name} are not compared: {error}"]
        comparisons += compared
        problems += left_out
    return comparison_report(comparisons, problems) if others else None


def write_report(store: RunStore, runs: Sequence[StoredRun], format: str) -> Path:
    """Write a report to the only run's folder, else to the output folder. Raises ResultsError."""
    return save_report_text(report_text(store, runs, format), store, runs, format, None)


def save_report_text(text: str, store: RunStore, runs: Sequence[StoredRun], format: str, path: Path | None) -> Path:
    """Save a rendered report to ``path`` or, if None, where `write_report` would; return the file's path."""
    if path is None:
        folder = runs[0].folder if len(runs) == 1 else store.output_dir
        with contextlib.suppress(OSError):  # missing if all runs were named by their directories
            folder.mkdir(parents=True, exist_ok=True)
        path = folder / FILE_NAMES[format]
    with replacing(path) as stream:
        stream.write(text)
    return path


def append_github_summary(text: str, environ: Mapping[str, str]) -> Path | None:
    """Append Markdown to GitHub's job summary and return its path; None outside GitHub. Raises ResultsError."""
    name = environ.get(STEP_SUMMARY_VARIABLE)
    if not name:
        return None
    path = Path(name)
    try:
        with path.open("a", encoding="utf-8") as stream:
            stream.write(text + "\n")
    except (OSError, ValueError) as error:
        why = os_error_text(error) if isinstance(error, OSError) else str(error)
        raise ResultsError(f"{STEP_SUMMARY_VARIABLE}: {one_line(name)} can't be written: {why}") from error
    return path


def write_reports_for_own_runs(
    output_dir: Path, formats: Sequence[str], began: float, environ: Mapping[str, str]
) -> Iterator[str]:
    """Report on this process's runs since ``began`` (epoch time), yielding messages. Raises ResultsError."""
    store = RunStore(output_dir)
    for manifest in _runs_of_this_process(store.runs(since=began)):
        run = StoredRun(manifest, store.folder / manifest.id)
        for format in dict.fromkeys(formats):
            text = report_text(store, [run], format)
            yield f"report: {save_report_text(text, store, [run], format, None)}"
            if format == MARKDOWN and append_github_summary(text, environ):
                yield f"report: appended to {STEP_SUMMARY_VARIABLE}"


def _runs_of_this_process(runs: Sequence[Manifest]) -> list[Manifest]:
    """Return this process's runs in order, except series steps and earlier repeats, which other reports include."""
    mine = sorted((one for one in runs if one.writer_pid == os.getpid()), key=lambda one: (one.started, one.id))
    last = {one.group: one.id for one in mine if one.group}
    return [one for one in mine if not one.parent and last.get(one.group, one.id) == one.id]
