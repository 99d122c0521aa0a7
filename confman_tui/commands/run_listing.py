"""Formats the list of saved runs, and the details of one run, as text or JSON.

Some runs belong together. A *suite* is the scenarios that were started together. A *series* runs a load in several
*steps*, each of which is saved as a run. An *experiment* (``confman-tui ab``) and a *hunt* (``confman-tui hunt``)
consist of many runs on new clusters. They are the kinds with ``starts_own_clusters``, and have an answer, such as
"B is worse", besides their verdict.
"""

import json
import sys
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from itertools import chain
from typing import Any

from confman_tui.commands.run_table import RunCells, run_table_lines
from confman_tui.commands.saved_runners import open_history_run
from confman_tui.core.errors import ResultsError
from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.numbers import UNKNOWN_TEXT, count, counted, milliseconds, rate, seconds
from confman_tui.feature import feature_of_saved, features
from confman_tui.presentation.building.command_pages import led_by_verdict
from confman_tui.presentation.building.headline import TONE_BY_STATE
from confman_tui.presentation.building.saved import command_of, saved_page, suite_page
from confman_tui.presentation.page import ResultPage, Section
from confman_tui.presentation.renderers.plain_text import render_text, section_lines
from confman_tui.presentation.tables.table import Table
from confman_tui.presentation.tables.terminal import MAX_TABLE_WIDTH, PLAIN, terminal_of
from confman_tui.results.command import CommandResult
from confman_tui.results.comparison.code_change import build_text
from confman_tui.results.formatting import iso
from confman_tui.results.manifest import Manifest, manifest_document
from confman_tui.results.monitoring_text import polling_text
from confman_tui.results.number import duration, format_number
from confman_tui.results.related_runs import collapsed_steps, step_count_text, step_noun, step_setting_text
from confman_tui.results.run_kind import RunKind
from confman_tui.results.suites import Suite, suites_among
from confman_tui.results.verdict import State, label_of
from confman_tui.settings import Settings
from confman_tui.settings.options.demo import timing_text
from confman_tui.settings.setting import PROGRAM
from confman_tui.storage.files.election_files import election_document, outage_document
from confman_tui.storage.files.scenario_json import scenario_document
from confman_tui.storage.runs.loader import OpenedRun, open_run
from confman_tui.storage.runs.run_data import RunData, load_with_earlier_repeats, run_data_of
from confman_tui.storage.runs.run_store import RunStore, StoredRun, is_in_progress
from confman_tui.wording.finding_text import finding_text

P50_COLUMN = "p50 ms"
STALL_COLUMN = "stall"
"""It precedes the other numbers, and only if a run's client stall outlasts its write downtime."""
METRIC_COLUMNS: dict[str, tuple[str, Callable[[Any], str]]] = {
    "req/s": ("rps", rate),
    P50_COLUMN: ("p50_us", milliseconds),
    "p99 ms": ("p99_us", milliseconds),
    "failed": ("failed", count),
    "elections": ("elections", count),
    "downtime": ("longest_without_writes_s", seconds),
    "lost": ("lost", count),
}
"""The `ManifestMetrics` field and its formatter, by column title."""
_TONES = {state.value: tone for state, tone in TONE_BY_STATE.items()}


def list_runs(store: RunStore, settings: Settings) -> str:
    runs = store.runs(settings.scenario_names, settings.since, settings.label)
    if settings.json:
        document: dict[str, Any] = {"runs": [manifest_document(run) for run in runs]}
        if store.problems:
            document["problems"] = list(store.problems)
        return json.dumps(document, indent=2)
    if not runs:
        has_filter = settings.scenario_names or settings.label is not None or settings.since is not None
        lines = [f"no runs in {store.output_dir} fit" if has_filter else f"no runs are saved in {store.output_dir}"]
    else:
        lines = _run_list_lines(runs)
    return "\n".join([*lines, *(one_line(problem, 300) for problem in store.problems)])


def _run_list_lines(runs: Sequence[Manifest]) -> list[str]:
    """Tabulate the runs. A suite's runs are indented below it, and the steps of a series are only counted."""
    steps_by_series = collapsed_steps(runs)
    step_ids = {step.id for step in chain.from_iterable(steps_by_series.values())}
    suite_by_run: dict[str, Suite] = {}
    for suite in suites_among(runs):
        if len(suite.last_repeats) > 1:
            suite_by_run |= {run.id: suite for run in suite.runs}
    p50_legend = shared_p50_sources(suite_by_run.values())

    rows = []
    for run in runs:
        if run.id in suite_by_run:
            suite = suite_by_run[run.id]
            if run.id == suite.runs[-1].id:  # the whole suite is listed in the place of its latest run
                rows += _suite_rows(suite, short=bool(p50_legend))
        elif run.id not in step_ids:
            steps = step_count_text(run, len(steps_by_series[run.id])) if run.id in steps_by_series else ""
            rows.append(_row_of(run, _origin_cells(run), steps))
    lines = run_table_lines("run", rows)
    if p50_legend:
        lines.append(f"a suite's p50: {p50_legend}")
    if steps_by_series:
        lines.append(f"`{PROGRAM} runs show ID` lists the steps or trials of a row")
    return lines


def suite_p50_text(suite: Suite, *, short: bool = False) -> str:
    """Return ``write-1u 2.39, read-1u 0.59``, or in ``short`` ``w 2.39, r 0.59``."""
    texts = []
    for latency in suite.latencies:
        name = latency.requests[0] if short else one_line(latency.scenario, 40)
        texts.append(f"{name} {milliseconds(latency.p50_us)}")
    return ", ".join(texts) or UNKNOWN_TEXT


def shared_p50_sources(suites: Iterable[Suite]) -> str:
    """Return the legend of the short `suite_p50_text`, such as ``w is write-1u, r is read-1u``. Return nothing if the
    suites take their p50 from different scenarios: without the names they would look comparable."""
    scenario_by_requests: dict[str, str] = {}
    for suite in suites:
        for latency in suite.latencies:
            if scenario_by_requests.setdefault(latency.requests, latency.scenario) != latency.scenario:
                return ""
    return ", ".join(f"{requests[0]} is {one_line(name, 40)}" for requests, name in scenario_by_requests.items())


def _suite_rows(suite: Suite, *, short: bool) -> list[RunCells]:
    """Return the suite's own row, and those of its runs indented below it."""
    listed = suite.listed_as
    texts = _origin_cells(listed) | {"commit": listed.git_commit[:7]}
    heading = _row_of(listed, texts, counted(len(suite.last_repeats), "scenario"))
    heading = replace(heading, numbers=heading.numbers | {P50_COLUMN: suite_p50_text(suite, short=short)})
    rows = [_row_of(run, _origin_cells(run)) for run in suite.runs]
    return [heading, *(replace(row, id=f"  {row.id}") for row in rows)]


def steps_list_text(series: Manifest, steps: Sequence[Manifest]) -> str:
    """Format the steps of a series, or the trials of a capacity search, as a table with one row each."""
    rows = [_row_of(step, {"at": step_setting_text(step, series)}) for step in steps]
    return "\n".join(run_table_lines(step_noun(series), rows))


def _origin_cells(run: Manifest) -> dict[str, str]:
    cluster = run.cluster
    is_demo = cluster.demo and not cluster.launch
    return {
        "label": run.label,
        "commit": "",
        "system": f"demo {cluster.system}" if is_demo else cluster.system,
        "cluster": "" if is_demo else cluster.name,
    }


def metric_text(run: Manifest, title: str) -> str:
    """Return the run's value in this column of `METRIC_COLUMNS`."""
    field, formatter = METRIC_COLUMNS[title]
    value = getattr(run.metrics, field)
    is_lower_bound = value is not None and field in run.metrics.lower_bounds
    is_downtime = formatter is seconds
    if is_downtime and value:
        return format_number(duration(value, unfinished=is_lower_bound or run.metrics.downtime_unfinished))
    return f"≥ {formatter(value)}" if is_lower_bound else formatter(value)


def leading_stall_text(run: Manifest) -> str:
    stall = run.leading_stall
    return "" if stall is None else f"{stall.seconds_text} s"


def _row_of(run: Manifest, texts: dict[str, str], steps: str = "") -> RunCells:
    return RunCells(
        id=one_line(run.id, 200),
        texts=texts,
        numbers={STALL_COLUMN: leading_stall_text(run)} | {title: metric_text(run, title) for title in METRIC_COLUMNS},
        unremarkable=frozenset(
            title for title, (field, _) in METRIC_COLUMNS.items() if not getattr(run.metrics, field)
        ),
        verdict=run_state_text(run) + (f" ({steps})" if steps else ""),
        tone=_TONES.get(run.listed_metrics.state, "plain") if run.complete else "warn",
        short_verdict=_short_state_text(run),
    )


def _short_state_text(run: Manifest) -> str:
    state = run.listed_metrics.state
    if not (run.complete and state) or (run.kind.starts_own_clusters and state == State.PASSED):
        return run_state_text(run)
    return "warnings" if state == State.PASSED_WITH_WARNINGS else label_of(state)


def run_state_text(run: Manifest) -> str:
    """Return the run's verdict with its main reason or, for an experiment or a hunt that did not fail, its answer."""
    metrics = run.listed_metrics
    if metrics.state == State.OVER_LIMIT:
        return metrics.state
    if not run.complete:
        return "in progress" if is_in_progress(run) else "aborted"
    if run.kind.starts_own_clusters and metrics.state != State.FAILED:
        answer_and_reasons = dict.fromkeys((metrics.verdict, *metrics.reasons))
        return "; ".join(metrics.label(text) for text in answer_and_reasons)
    state_and_reason = [metrics.state, *metrics.reasons[:1]]
    return ": ".join(metrics.label(text) for text in state_and_reason) or metrics.label(metrics.verdict) or "-"


def run_details_text(run: StoredRun, *, verbose: bool = False) -> str:
    """Return the run's result, and below it how it was made. ``verbose`` adds proofs, notes and diagnostics."""
    terminal = terminal_of(sys.stdout)
    page = _page_of(run, verbose=verbose)
    if not verbose:
        page = page.without_diagnostics().folded("--verbose")
    screen = terminal or PLAIN
    origin = section_lines(Section(run_details_table(run)), min(screen.width, MAX_TABLE_WIDTH))
    return f"{render_text([replace(page, footer=())], terminal)}\n\n{screen.render(origin)}"


def page_of_suite(store: RunStore, suite: Suite) -> ResultPage:
    command = command_of(
        [load_with_earlier_repeats(run, with_graphs=False) for run in store.stored(suite.last_repeats.values())]
    )
    return led_by_verdict(command, [suite_page(suite.id, command)])[0]


def suite_details_text(store: RunStore, suite: Suite, *, verbose: bool = False) -> str:
    """Return the summary of the suite's scenarios, and below it the IDs of its runs."""
    page = page_of_suite(store, suite)
    page = page if verbose else page.brief("--verbose")
    runs = run_table_lines("run", [_row_of(run, _origin_cells(run)) for run in suite.runs])
    return "\n".join([render_text([replace(page, footer=())], terminal_of(sys.stdout)), "", *runs])


def suite_details_json(suite: Suite) -> str:
    return json.dumps({"suite": suite.id, "runs": list(map(manifest_document, suite.runs))}, indent=2)


def _page_of(run: StoredRun, *, verbose: bool) -> ResultPage:
    runners = feature_of_saved(run.manifest).saved_runners()
    if runners is None:
        return _page_of_run_data(load_with_earlier_repeats(run, with_graphs=False))
    opened = open_history_run(run)
    result = opened.of_runner
    if result is None:  # its file can't be read
        return _page_of_run_data(run_data_of(opened))
    return led_by_verdict(CommandResult((result,), run.command_findings), [runners.page(result, verbose=verbose)])[0]


def _page_of_run_data(data: RunData) -> ResultPage:
    return led_by_verdict(command_of([data]), [saved_page(data)])[0]


def run_details_json(run: StoredRun) -> str:
    document: dict[str, Any] = {"run": manifest_document(run.manifest), "folder": str(run.folder)}
    opened = OpenedRun(run)
    try:
        result = opened.read_result()
        document["result"] = None if result is None else scenario_document(result)
        document["series"] = None
        for kind in filter(None, (feature.run_kind for feature in features())):
            document[kind] = run.document(f"{kind}.json")
        if (found := run.parent_file()) and (parent := opened.read_parent()):
            files, path = found
            document[files.json_key] = files.shown_document(parent, path)
        if result is None and (run.manifest.kind is RunKind.WATCH or not run.manifest.complete):
            document |= _recorded_incidents_document(run)
    except ResultsError as error:
        document["problems"] = [str(error)]
    return json.dumps(document, indent=2)


def _recorded_incidents_document(run: StoredRun) -> dict[str, Any]:
    """Serialize the elections and outages of a watch, or of a run that was cut off: only their events have them."""
    opened = open_run(run)
    timeline = opened.run_timeline()
    names = timeline.node_names
    end = run.manifest.ended or (timeline.watched.view.at if timeline.watched.view else run.manifest.started)
    outages = timeline.outages(run.manifest.started, end)
    diagnosed = (opened.completion.with_diagnosis(outage, timeline.elections) for outage in outages)
    document: dict[str, Any] = {
        "elections": [election_document(election, names=names) for election in timeline.elections],
        "open_election": timeline.open_election and election_document(timeline.open_election, names),
        "outages": [outage_document(outage, names) for outage in diagnosed],
    }
    if opened.problems:
        document["problems"] = list(opened.problems)
    return document


def run_details_table(run: StoredRun) -> Table:
    """Tabulate how the run was made. A row whose value is false or empty is left out."""
    manifest = run.manifest
    watch = manifest.watch
    has_ended = manifest.duration_s is not None and manifest.ended is not None
    notes = []
    if manifest.has_newer_schema:
        notes.append("a newer version of confman-tui made this run: there may be more than is shown here")
    return Table.of_pairs(
        "Saved run",
        ("run", manifest.id),
        ("label", manifest.label),
        ("what", _load_text(manifest)),
        ("state", run_state_text(manifest)),
        ("command", "; ".join(map(finding_text, run.command_findings))),
        ("began", iso(manifest.started, "seconds")),
        ("lasted", has_ended and f"{manifest.duration_s:.1f} s"),
        ("count", manifest.count and f"{manifest.count:,}"),
        ("repeat", manifest.repeats > 1 and f"{manifest.repeat} of {manifest.repeats}"),
        ("part of", manifest.parent or manifest.suite),
        ("sample", manifest.sample),
        ("keys", manifest.entries_before is not None and f"{manifest.entries_before:,} at start"),
        ("payload", manifest.payload_bytes and f"{manifest.payload_bytes:,} bytes {manifest.payload_kind or ''}"),
        ("workers", manifest.workers),
        ("watch", watch and polling_text(watch.poll_s, watch.alert_s, watch.probe_s)),
        ("reads to", manifest.reads),
        ("writes to", manifest.writes),
        ("cluster", _cluster_text(manifest)),
        ("machine", _machine_text(manifest)),
        ("versions", ", ".join(f"{name} {version}" for name, version in manifest.versions.items())),
        ("build", build_text(manifest)),
        ("git", _commit_text(manifest)),
        ("files", str(run.folder)),
        notes=notes,
    )


def _load_text(run: Manifest) -> str:
    parts = [f"{run.kind}: {run.scenario}"]
    if run.tier:
        parts.append(f"tier {run.tier}")
    if run.rate is not None:
        parts.append(f"{run.rate:g} requests/s")
    elif run.users:
        parts.append(f"{run.users} users")
    return ", ".join(parts)


def _cluster_text(run: Manifest) -> str:
    cluster = run.cluster
    origin = "demo cluster" if cluster.demo else cluster.context
    parts = (
        f"launched from {cluster.launch}" if cluster.launch else origin,
        *cluster.launch_env,
        {None: "", True: "with fsync", False: "without fsync"}[cluster.fsync],
        "kills lose unsynced data" if cluster.lose_unsynced else "",
        timing_text(cluster.election_timeout_ms, cluster.heartbeat_ms, cluster.rtt_ms),
        f"{cluster.system} {cluster.server_version}".strip(),
        *cluster.nodes,
    )
    return ", ".join(filter(None, parts))


def _machine_text(run: Manifest) -> str:
    machine = run.machine
    cores = f"{machine.cores} cores" if machine.cores else ""
    memory = f"{machine.memory_bytes / 1024**3:.1f} GB" if machine.memory_bytes else ""
    return ", ".join(filter(None, (cores, machine.model, memory, machine.kernel)))


def _commit_text(run: Manifest) -> str:
    if not run.git_commit:
        return ""
    commit = " on ".join(filter(None, (run.git_commit[:12], run.git_branch)))
    return f"{commit}, edited" if run.git_edited else commit
