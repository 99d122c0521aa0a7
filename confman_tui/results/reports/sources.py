"""Reads the data of a report from a kept run's folder. An unreadable file only costs its own part."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import reduce
from typing import Any, TypeVar, get_args

from confman_tui.core.errors import ExitReason
from confman_tui.results.account import Account
from confman_tui.results.cluster_events import ClusterEvent
from confman_tui.results.files.event_lines import EventLines, LineDecoder
from confman_tui.results.files.output_folder import ResultsError
from confman_tui.results.files.series_files import ENDINGS
from confman_tui.results.files.timeline_rows import Timeline, read_timeline
from confman_tui.results.formatting import one_line
from confman_tui.results.model import ScenarioResult
from confman_tui.results.reports.model import RunData
from confman_tui.results.statistics.repeats import combined
from confman_tui.results.store.manifest import Manifest
from confman_tui.results.store.run_store import StoredRun, is_under_way
from confman_tui.results.verdict import CUT_OFF, Verdict
from confman_tui.results.watch_words import watch_headline

_T = TypeVar("_T")
_SERIES_FILES = tuple(ending[1:] for ending in ENDINGS)


def data_of(run: StoredRun, earlier: Sequence[StoredRun] = ()) -> RunData:
    """Read everything that is kept of the run. ``earlier``: those that it repeats, whose results are part of its own
    (``--repeat``)."""
    manifest = run.manifest
    problems: list[str] = []
    if manifest.newer:
        problems.append("A newer version of confman-tui saved this run: what it adds is not shown.")
    if is_under_way(manifest):
        problems.append("The run is still in progress: these are its results so far.")

    def read(part: Callable[[], _T], instead: _T) -> _T:
        try:
            return part()
        except ResultsError as error:
            problems.append(one_line(str(error), 300))
            return instead

    result = read(run.result, None)
    drill = read(run.drill, None)
    series = read(run.series, None)
    timeline = read(lambda: _timeline(run, result), Timeline())
    if result is not None and (missing := _missing_from(timeline, result)):
        problems.append(missing)
    is_watch, figures = manifest.kind == "watch", manifest.figures
    account = read(lambda: _account(run, problems), Account()) if timeline.rows or is_watch else Account()
    if result is not None and account.roles.nodes and "outages" not in (run.document("summary.json") or {}):
        began = result.outcome.started - result.warmup_s
        result = replace(result, outages=account.outages(began, result.outcome.ended))
    repeated = [one for other in earlier if (one := read(other.result, None)) is not None]
    result = reduce(combined, [*repeated, result]) if result is not None else None
    if not (result or drill or series or is_watch) and manifest.complete:
        problems.append("The run's folder holds no results.")
    kept = Verdict(tuple(ExitReason(figures.exit_code or 0, word, word) for word in figures.reasons))
    seen = account.watched.view
    if is_watch and manifest.ended:
        account.extend_to(manifest.ended)
    return RunData(
        id=run.id,
        kind=manifest.kind,
        label=manifest.label,
        complete=manifest.complete or is_under_way(manifest),
        result=result,
        drill=drill,
        series=series,
        timeline=timeline,
        account=account,
        document=read(lambda: _circumstances(run), _from_manifest(manifest)),
        started=manifest.started,
        problems=tuple(problems),
        watched=watch_headline(account.watched, manifest.ended or seen.at) if is_watch and seen else "",
        kept_verdict=kept if is_watch and (manifest.complete or is_under_way(manifest)) else CUT_OFF,
    )


def _timeline(run: StoredRun, result: ScenarioResult | None) -> Timeline:
    """The run's seconds; empty if it has no such file (in a series, each step has its own)."""
    try:
        path = run.path("timeline.csv")
    except ResultsError:
        return Timeline()
    return read_timeline(path, None if result is None else result.outcome.ended)


def _missing_from(timeline: Timeline, result: ScenarioResult) -> str:
    """A warning if the timeline has lost rows. Fewer rows than seconds prove nothing alone: one row covers a stall."""
    rows, outcome = [row for row in timeline.rows if not row.warmup], result.outcome
    requests = sum(row.ok + row.failures for row in rows)
    if requests >= outcome.requests or len(rows) + timeline.skipped >= outcome.ended - outcome.started:
        return ""
    return (
        f"The timeline file is incomplete: the graphs show {requests:,} of {outcome.requests:,} requests, "
        "and the rest is missing."
    )


def _account(run: StoredRun, problems: list[str]) -> Account:
    """What happened in the run, by its recorded events. Adds to ``problems`` if some are missing."""
    account = Account()
    lines = EventLines(run.path("events.ndjson.gz"), LineDecoder(get_args(ClusterEvent)))
    for _, event in lines:
        account.take(event)
    if run.manifest.complete and (lines.truncated or lines.damaged or lines.cut):
        problems.append(f"{lines.path.name} is truncated or damaged: faults and elections may be missing.")
    return account


def _circumstances(run: StoredRun) -> Mapping[str, Any]:
    """Settings, versions, machine and cluster from the summary or, without one, from the manifest."""
    known = _from_manifest(run.manifest)
    for kind in ("summary.json", *_SERIES_FILES):
        document = run.document(kind)
        if isinstance(document, dict):
            parts = {name: document[name] for name in known if isinstance(document.get(name), dict)}
            return {**known, **parts}
    return known


def _from_manifest(manifest: Manifest) -> dict[str, Any]:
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
