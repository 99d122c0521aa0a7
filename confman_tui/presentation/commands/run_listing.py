"""Formats the list of saved runs, and the details of one run, as text or JSON."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

import msgspec

from confman_tui.presentation.building.command_pages import led_by_verdict
from confman_tui.presentation.building.comparisons import experiment_page
from confman_tui.presentation.building.headline import TONE_BY_STATE
from confman_tui.presentation.building.hunt_page import hunt_page
from confman_tui.presentation.building.saved import command_of, saved_page
from confman_tui.presentation.commands.run_table import RunCells, run_table_lines
from confman_tui.presentation.renderers.plain_text import render_text
from confman_tui.presentation.tables.table import Table
from confman_tui.presentation.tables.terminal import terminal_of
from confman_tui.results.command import CommandResult
from confman_tui.results.comparison.experiment import ExperimentResult
from confman_tui.results.formatting import count, iso, milliseconds, one_line, rate, seconds
from confman_tui.results.hunt.result import HuntResult
from confman_tui.results.manifest import Manifest
from confman_tui.results.monitoring_text import polling_text
from confman_tui.results.number import duration, format_number
from confman_tui.results.related_runs import (
    EXPERIMENT,
    HUNT,
    collapsed_steps,
    step_count_text,
    step_noun,
    step_setting_text,
)
from confman_tui.results.verdict import State, label_of
from confman_tui.settings import Settings
from confman_tui.settings.options.demo import timing_text
from confman_tui.settings.setting import PROGRAM
from confman_tui.storage.files.output_folder import ResultsError
from confman_tui.storage.files.scenario_json import scenario_document
from confman_tui.storage.files.series_files import series_document
from confman_tui.storage.runs.loader import open_run
from confman_tui.storage.runs.run_data import load_with_earlier_repeats
from confman_tui.storage.runs.run_store import RunStore, StoredRun, is_in_progress
from confman_tui.wording.finding_text import finding_text

METRIC_COLUMNS: dict[str, tuple[str, Callable[[Any], str]]] = {
    "req/s": ("rps", rate),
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
        document: dict[str, Any] = {"runs": [msgspec.to_builtins(one) for one in runs]}
        if store.problems:
            document["problems"] = list(store.problems)
        return json.dumps(document, indent=2)
    if not runs:
        chosen = settings.scenario_names or settings.label is not None or settings.since is not None
        lines = [f"no runs in {store.output_dir} fit" if chosen else f"no runs are saved in {store.output_dir}"]
    else:
        lines = _run_list_lines(runs)
    return "\n".join([*lines, *(one_line(problem, 300) for problem in store.problems)])


def _run_list_lines(runs: Sequence[Manifest]) -> list[str]:
    folded = collapsed_steps(runs)
    hidden = {step.id for steps in folded.values() for step in steps}
    rows = [
        _row_of(run, _origin_cells(run), step_count_text(run, len(folded[run.id])) if run.id in folded else "")
        for run in runs
        if run.id not in hidden
    ]
    hint = [f"`{PROGRAM} runs show ID` lists the steps or trials of a row"] * bool(folded)
    return [*run_table_lines("run", rows), *hint]


def steps_list_text(series: Manifest, steps: Sequence[Manifest]) -> str:
    """Format the steps of a series, or the trials of a capacity search, as a table with one row each."""
    rows = [_row_of(one, {"at": step_setting_text(one, series)}) for one in steps]
    return "\n".join(run_table_lines(step_noun(series), rows))


def _origin_cells(run: Manifest) -> dict[str, str]:
    cluster = run.cluster
    is_demo = cluster.demo and not cluster.launch
    return {
        "label": one_line(run.label, 20),
        "system": one_line(f"demo {cluster.system}" if is_demo else cluster.system, 20),
        "cluster": "" if is_demo else one_line(cluster.name, 40),
    }


def metric_text(run: Manifest, title: str) -> str:
    """Return the run's value in this column of `METRIC_COLUMNS`."""
    field, written = METRIC_COLUMNS[title]
    value = getattr(run.metrics, field)
    if written is seconds and value:
        return format_number(duration(value, unfinished=run.metrics.downtime_unfinished))
    return written(value)


def _row_of(run: Manifest, texts: dict[str, str], steps: str = "") -> RunCells:
    return RunCells(
        id=one_line(run.id, 200),
        texts=texts,
        numbers={title: metric_text(run, title) for title in METRIC_COLUMNS},
        unremarkable=frozenset(
            title for title, (field, _) in METRIC_COLUMNS.items() if not getattr(run.metrics, field)
        ),
        verdict=one_line(run_state_text(run), 60) + (f" ({steps})" if steps else ""),
        tone=_TONES.get(run.listed_metrics.state, "plain") if run.complete else "warn",
    )


def run_state_text(run: Manifest) -> str:
    metrics = run.listed_metrics
    if metrics.state == State.OVER_LIMIT:
        return metrics.state
    if run.complete and run.kind in (EXPERIMENT, HUNT) and metrics.state != State.FAILED:
        return "; ".join(map(label_of, dict.fromkeys((metrics.verdict, *metrics.reasons))))
    if run.complete:
        return ": ".join(map(label_of, [metrics.state, *metrics.reasons[:1]])) or label_of(metrics.verdict) or "-"
    return "in progress" if is_in_progress(run) else "aborted"


def run_details_text(run: StoredRun) -> str:
    if (experiment := open_run(run).experiment if run.manifest.kind == EXPERIMENT else None) is not None:
        result = ExperimentResult(experiment)
        (page,) = led_by_verdict(CommandResult((result,), run.command_findings), [experiment_page(result).brief("")])
    elif (hunt := open_run(run).hunt if run.manifest.kind == HUNT else None) is not None:
        (page,) = led_by_verdict(
            CommandResult((HuntResult(hunt),), run.command_findings), [hunt_page(HuntResult(hunt))]
        )
    else:
        data = load_with_earlier_repeats(run)
        (page,) = led_by_verdict(command_of([data]), [saved_page(data)])
    return f"{run_details_table(run).text()}\n\n{render_text([replace(page, footer=())], terminal_of(sys.stdout))}"


def run_details_json(run: StoredRun) -> str:
    document: dict[str, Any] = {"run": msgspec.to_builtins(run.manifest), "folder": str(run.folder)}
    try:
        result, series = run.result(), run.series()
        document["result"] = None if result is None else scenario_document(result)
        document["series"] = None if series is None else series_document(series)
        document["drill"] = run.document("drill.json")
        document["experiment"] = run.document("experiment.json")
        document["hunt"] = run.document("hunt.json")
    except ResultsError as error:
        document["problems"] = [str(error)]
    return json.dumps(document, indent=2)


def run_details_table(run: StoredRun) -> Table:
    one = run.manifest
    load = f"{one.rate:g} requests/s" if one.rate is not None else f"{one.users} users" if one.users else ""
    machine, cluster = one.machine, one.cluster
    memory = f"{machine.memory_bytes / 1024**3:.1f} GB" if machine.memory_bytes else ""
    made_on = [f"{machine.cores} cores" if machine.cores else "", machine.model, memory, machine.kernel]
    fsync = {None: "", True: "with fsync", False: "without fsync"}[cluster.fsync]
    what = [
        f"launched from {cluster.launch}" if cluster.launch else "demo cluster" if cluster.demo else cluster.context,
        *cluster.launch_env,
        fsync,
        "kills lose unsynced data" if cluster.lose_unsynced else "",
        timing_text(cluster.election_timeout_ms, cluster.heartbeat_ms, cluster.rtt_ms),
        f"{cluster.system} {cluster.server_version}".strip(),
        *cluster.nodes,
    ]
    commit = one.git_commit[:12] + (f" on {one.git_branch}" if one.git_branch else "") if one.git_commit else ""
    return Table.of_pairs(
        "Saved run",
        ("run", one.id),
        ("label", one.label),
        ("what", ", ".join(filter(None, (f"{one.kind}: {one.scenario}", one.tier and f"tier {one.tier}", load)))),
        ("state", run_state_text(one)),
        ("command", "; ".join(map(finding_text, run.command_findings))),
        ("began", iso(one.started, "seconds")),
        ("lasted", f"{one.duration_s:.1f} s" if one.duration_s is not None and one.ended is not None else ""),
        ("repeat", f"{one.repeat} of {one.repeats}" if one.repeats > 1 else ""),
        ("part of", one.parent),
        ("sample", one.sample),
        ("keys", f"{one.entries_before:,} at start" if one.entries_before is not None else ""),
        ("payload", one.payload_bytes and f"{one.payload_bytes:,} bytes {one.payload_kind or ''}"),
        ("workers", one.workers),
        ("watch", one.watch and polling_text(one.watch.poll_s, one.watch.alert_s, one.watch.probe_s)),
        ("reads to", one.reads or ""),
        ("writes to", one.writes or ""),
        ("cluster", ", ".join(filter(None, what))),
        ("machine", ", ".join(filter(None, made_on))),
        ("versions", ", ".join(f"{name} {version}" for name, version in one.versions.items())),
        ("git", commit),
        ("files", str(run.folder)),
        notes=["a newer version of confman-tui made this run: there may be more than is shown here"]
        * one.has_newer_schema,
    )
