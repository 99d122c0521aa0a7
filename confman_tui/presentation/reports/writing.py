"""Reads saved runs and writes their report files: for named runs, and for those that this process has just finished."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import reduce
from pathlib import Path
from typing import Any

from confman_tui.core.errors import ExitReason, Reason, UsageError
from confman_tui.presentation.commands.compare import compare_all
from confman_tui.presentation.reports.building import build_report
from confman_tui.presentation.reports.comparison import ComparisonReport, comparison_report
from confman_tui.presentation.reports.experiment import experiment_report
from confman_tui.presentation.reports.model import RunData, RunReport
from confman_tui.results.comparison.experiment import ExperimentResult
from confman_tui.results.comparison.experiment_model import Experiment
from confman_tui.results.comparison.model import RunComparison
from confman_tui.results.formatting import one_line
from confman_tui.results.manifest import Manifest
from confman_tui.results.monitoring_text import monitoring_headline_text
from confman_tui.results.statistics.repeats import merge_repeats
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.results.verdict import ABORTED, Verdict, label_of
from confman_tui.settings.options.results import format_of_file
from confman_tui.storage.files.output_folder import ResultsError, os_error_text, replacing
from confman_tui.storage.files.series_files import SERIES_SUFFIXES
from confman_tui.storage.runs.loader import open_run
from confman_tui.storage.runs.run_store import RunStore, StoredRun, is_in_progress

HTML, MARKDOWN, JUNIT = "html", "markdown", "junit"
FILE_NAMES = {HTML: "report.html", MARKDOWN: "report.md", JUNIT: "report.xml"}
STEP_SUMMARY_VARIABLE = "GITHUB_STEP_SUMMARY"
_SERIES_FILE_ENDINGS = tuple(ending[1:] for ending in SERIES_SUFFIXES)


def report_text(
    store: RunStore, runs: Sequence[StoredRun], format: str, *, anyway: bool = False, compares: bool = True
) -> str:
    """Render a report on the runs, with a comparison if there are several and it ``compares``. ``anyway`` allows
    comparing runs whose settings differ. Raises ResultsError if a compared run is unreadable."""
    if (experiment := _only_experiment(runs)) is not None:
        return _experiment_report_text(ExperimentResult(experiment), runs[0].folder.parent, format)
    data = [
        load_run_data(run, [one for one in store.repeats(run) if one.manifest.repeat < run.manifest.repeat])
        for run in runs
    ]
    if format == JUNIT:
        from confman_tui.presentation.reports.junit import render_junit

        return render_junit(data)
    return _render_html_or_markdown(
        [build_report(one) for one in data], comparison_of(store, runs, anyway=anyway) if compares else None, format
    )


def _only_experiment(runs: Sequence[StoredRun]) -> Experiment | None:
    """Return the experiment if that is what ``runs`` holds; raise UsageError if there are other runs beside one."""
    for run in runs:
        if (experiment := run.experiment()) is not None:
            if len(runs) > 1:
                raise UsageError(f"{run.id} is an experiment, which gets a report of its own: name it alone")
            return experiment
    return None


def _experiment_report_text(result: ExperimentResult, runs_folder: Path, format: str) -> str:
    if format == JUNIT:
        from confman_tui.presentation.reports.junit import render_experiment_junit

        return render_experiment_junit(result)
    return _render_html_or_markdown([], experiment_report(result, runs_folder), format)


def render_comparison(comparisons: Sequence[RunComparison], problems: Sequence[str] = (), format: str = HTML) -> str:
    return _render_html_or_markdown([], comparison_report(comparisons, problems), format)


def _render_html_or_markdown(reports: Sequence[RunReport], comparison: ComparisonReport | None, format: str) -> str:
    if format == MARKDOWN:
        from confman_tui.presentation.reports.markdown import render_markdown

        return render_markdown(reports, comparison)
    from confman_tui.presentation.html.rendering import render_html

    return render_html(reports, comparison)


def comparison_of(store: RunStore, runs: Sequence[StoredRun], *, anyway: bool = False) -> ComparisonReport | None:
    """Group the runs by label (if labels differ) or else by ``--repeat`` invocation, and compare the first group with
    each other group; None with only one group. ``anyway`` allows comparing runs whose settings differ."""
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
    """Write a report to the run's folder or, for several runs, to the output folder. Raises ResultsError."""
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
    """Write reports on this process's runs since the epoch time ``began``: one per run for each of ``formats``, or one
    of all runs where that is a file's name. Yield status lines. Raises ResultsError."""
    store = RunStore(output_dir)
    own = [StoredRun(one, store.folder / one.id) for one in _runs_of_this_process(store.runs(since=began))]
    wanted = dict.fromkeys(formats)
    reports: list[tuple[list[StoredRun], str, Path | None]] = [
        ([run], format, None) for run in own for format in wanted if format in FILE_NAMES
    ]
    reports += [(own, format, path) for path in map(Path, wanted) if own and (format := format_of_file(path))]
    for runs, format, path in reports:
        if path is not None:
            with contextlib.suppress(OSError):  # saving names the cause
                path.parent.mkdir(parents=True, exist_ok=True)
        text = report_text(store, runs, format, compares=False)
        yield f"report: {save_report_text(text, store, runs, format, path)}"
        is_new_markdown = format == MARKDOWN and (path is None or MARKDOWN not in wanted)
        if is_new_markdown and append_github_summary(text, environ):
            yield f"report: appended to {STEP_SUMMARY_VARIABLE}"


def _runs_of_this_process(runs: Sequence[Manifest]) -> list[Manifest]:
    """Return this process's runs in order, except series steps and earlier repeats, which other reports include."""
    mine = sorted((one for one in runs if one.writer_pid == os.getpid()), key=lambda one: (one.started, one.id))
    last = {one.group: one.id for one in mine if one.group}
    return [one for one in mine if not one.parent and last.get(one.group, one.id) == one.id]


def _problems_of(manifest: Manifest, read_errors: Iterable[str], *, has_results: bool) -> Iterator[str]:
    if manifest.has_newer_schema:
        yield "A newer version of confman-tui saved this run: what it adds is not shown."
    if is_in_progress(manifest):
        yield "The run is still in progress: these are its results so far."
    yield from (one_line(problem, 300) for problem in read_errors)
    if manifest.complete and not has_results:
        yield "The run's folder holds no results."


def _saved_verdict(manifest: Manifest) -> Verdict:
    """Return the verdict for a run without a result: a watch's own, and otherwise that the run was aborted."""
    if manifest.kind != "watch" or not (manifest.complete or is_in_progress(manifest)):
        return ABORTED
    code = manifest.figures.exit_code or 0
    return Verdict(tuple(ExitReason(code, label_of(word), Reason(word)) for word in manifest.figures.reasons))


def load_run_data(run: StoredRun, earlier: Sequence[StoredRun] = ()) -> RunData:
    """Read a saved run, merging in the results of its ``earlier`` repeats (``--repeat``)."""
    manifest, opened = run.manifest, open_run(run)
    result, drill, series, timeline = opened.result, opened.drill, opened.series, opened.per_second_timeline()
    is_watch = manifest.kind == "watch"
    events = opened.run_timeline() if timeline.rows or is_watch else RunTimeline()
    if result is not None and events.roles.nodes and "outages" not in (run.document("summary.json") or {}):
        began = result.outcome.started - result.warmup_s
        result = replace(result, outages=events.outages(began, result.outcome.ended))
    repeated = [one for other in earlier if (one := opened.read_or_default(other.result, None)) is not None]
    result = reduce(merge_repeats, [*repeated, result]) if result is not None else None
    document = opened.read_or_default(lambda: _read_run_environment(run), _environment_from_manifest(manifest))
    problems = _problems_of(manifest, opened.problems, has_results=bool(result or drill or series or is_watch))
    seen = events.watched.view
    if is_watch and manifest.ended:
        events.extend_to(manifest.ended)
    return RunData(
        id=run.id,
        kind=manifest.kind,
        label=manifest.label,
        system=manifest.cluster.system,
        complete=manifest.complete or is_in_progress(manifest),
        result=result,
        drill=drill,
        series=series,
        timeline=timeline,
        run_timeline=events,
        environment=document,
        started=manifest.started,
        problems=tuple(problems),
        monitoring_headline=monitoring_headline_text(events.watched, manifest.ended or seen.at)
        if is_watch and seen
        else "",
        saved_verdict=_saved_verdict(manifest),
    )


def _read_run_environment(run: StoredRun) -> dict[str, Any]:
    known = _environment_from_manifest(run.manifest)
    for kind in ("summary.json", *_SERIES_FILE_ENDINGS):
        document = run.document(kind)
        if isinstance(document, dict):
            parts = {name: document[name] for name in known if isinstance(document.get(name), dict)}
            return {**known, **parts}
    return known


def _environment_from_manifest(manifest: Manifest) -> dict[str, Any]:
    machine, cluster = manifest.machine, manifest.cluster
    return {
        "settings": {"demo": cluster.demo, "launch": cluster.launch, "workers": manifest.workers},
        "versions": {**manifest.versions, "python": machine.python},
        "machine": {
            "cpu_model": machine.model,
            "cpu_count": machine.cores,
            "memory_bytes": machine.memory_bytes,
            "system": machine.kernel,
        },
        "cluster": {"nodes": list(cluster.nodes), "system": f"{cluster.system} {cluster.server_version}".strip()},
        "git": {"commit": manifest.git_commit, "branch": manifest.git_branch},
    }
