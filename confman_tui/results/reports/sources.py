"""Reads a report's data from a saved run's folder, skipping unreadable files."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import reduce
from typing import Any

from confman_tui.core.errors import ExitReason
from confman_tui.results.files.series_files import SERIES_SUFFIXES
from confman_tui.results.formatting import one_line
from confman_tui.results.monitoring_text import monitoring_headline_text
from confman_tui.results.reports.model import RunData
from confman_tui.results.statistics.repeats import merge_repeats
from confman_tui.results.store.loader import open_run
from confman_tui.results.store.manifest import Manifest
from confman_tui.results.store.run_store import StoredRun, is_in_progress
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.results.verdict import ABORTED, Verdict, label_of

_SERIES_FILES = tuple(ending[1:] for ending in SERIES_SUFFIXES)


def load_run_data(run: StoredRun, earlier: Sequence[StoredRun] = ()) -> RunData:
    """Read a saved run, merging in the results of its ``earlier`` repeats (``--repeat``)."""
    manifest, opened = run.manifest, open_run(run)
    result, drill, series, timeline = opened.result, opened.drill, opened.series, opened.timeline()
    is_watch, metrics = manifest.kind == "watch", manifest.figures
    events = opened.run_timeline() if timeline.rows or is_watch else RunTimeline()
    if result is not None and events.roles.nodes and "outages" not in (run.document("summary.json") or {}):
        began = result.outcome.started - result.warmup_s
        result = replace(result, outages=events.outages(began, result.outcome.ended))
    repeated = [one for other in earlier if (one := opened.read_or_default(other.result, None)) is not None]
    result = reduce(merge_repeats, [*repeated, result]) if result is not None else None
    document = opened.read_or_default(lambda: _read_run_environment(run), _environment_from_manifest(manifest))
    problems = ["A newer version of confman-tui saved this run: what it adds is not shown."] * manifest.has_newer_schema
    problems += ["The run is still in progress: these are its results so far."] * is_in_progress(manifest)
    problems += [one_line(problem, 300) for problem in opened.problems]
    if not (result or drill or series or is_watch) and manifest.complete:
        problems.append("The run's folder holds no results.")
    saved = Verdict(tuple(ExitReason(metrics.exit_code or 0, label_of(word), word) for word in metrics.reasons))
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
        saved_verdict=saved if is_watch and (manifest.complete or is_in_progress(manifest)) else ABORTED,
    )


def _read_run_environment(run: StoredRun) -> dict[str, Any]:
    known = _environment_from_manifest(run.manifest)
    for kind in ("summary.json", *_SERIES_FILES):
        document = run.document(kind)
        if isinstance(document, dict):
            parts = {name: document[name] for name in known if isinstance(document.get(name), dict)}
            return {**known, **parts}
    return known


def _environment_from_manifest(manifest: Manifest) -> dict[str, Any]:
    machine, cluster = manifest.machine, manifest.cluster
    return {
        "settings": {"demo": cluster.demo, "workers": manifest.workers},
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
