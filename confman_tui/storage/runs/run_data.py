"""`RunData`: all that is saved of one run, read for showing it."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_SAVE_FAILED, ExitReason, Reason
from confman_tui.core.text.cell_width import one_line
from confman_tui.findings.finding import Finding
from confman_tui.results.manifest import Manifest
from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import ParentResult
from confman_tui.results.run_kind import RunKind
from confman_tui.results.statistics.repeats import repeated
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.results.tree import AnyResult, with_run
from confman_tui.results.verdict import ABORTED, Verdict, verdict_from_reasons, verdict_of, verdict_of_watch
from confman_tui.storage.files.series_files import SERIES_SUFFIXES
from confman_tui.storage.files.timeline_rows import Timeline
from confman_tui.storage.migrations.from_events.timeline import with_outages_and_node_names
from confman_tui.storage.runs.loader import OpenedRun, open_run
from confman_tui.storage.runs.run_store import RunStore, StoredRun, is_in_progress

_SERIES_FILE_ENDINGS = tuple(ending[1:] for ending in SERIES_SUFFIXES)


@dataclass(frozen=True, slots=True)
class RunData:
    """The saved data of one run, as far as it could be read."""

    id: str
    kind: RunKind = RunKind.SCENARIO
    label: str = ""
    complete: bool = True
    """False if the run was killed before its end."""
    result: ScenarioResult | None = None
    parent: ParentResult | None = None
    """What holds ``result``, or the runs of other folders."""
    timeline: Timeline = field(default_factory=Timeline)
    """The per-second samples of throughput, latency and failures."""
    run_timeline: RunTimeline = field(default_factory=RunTimeline)
    """The run's elections, faults and node states, built from its recorded events; empty if they can't be read."""
    environment: Mapping[str, Any] = field(default_factory=dict)
    """How the run was measured: ``settings``, ``machine``, ``versions``, ``cluster``."""
    started: float | None = None
    ended: float | None = None
    """Seconds since the epoch, as is ``started``; used for runs without a result."""
    problems: tuple[str, ...] = ()
    """What is wrong with the saved data, such as files that could not be read."""
    saved_verdict: Verdict = ABORTED
    """The verdict to show if the run has no result."""
    system: str = "Confman"
    """The name of the system under test, without its version."""
    command_findings: tuple[Finding, ...] = ()
    """What the command that ended with this run has found outside its runs."""

    @property
    def run_id(self) -> str:
        return self.id

    @property
    def final_result(self) -> AnyResult | None:
        """None if the run was aborted."""
        return self.parent or self.result

    @property
    def verdict(self) -> Verdict:
        return self.saved_verdict if self.final_result is None else verdict_of(self.final_result)


def load_run_data(run: StoredRun, earlier: Sequence[StoredRun] = (), *, with_graphs: bool = True) -> RunData:
    """Read a saved run, merging in the results of its ``earlier`` repeats (``--repeat``)."""
    return run_data_of(open_run(run), earlier, with_graphs=with_graphs)


def run_data_of(opened: OpenedRun, earlier: Sequence[StoredRun] = (), *, with_graphs: bool = True) -> RunData:
    """Read the rest of an opened run, as `load_run_data` does. Without graphs, a result needs no per-second rows.

    A run is shown as far as it can be read: a damaged file gives a default, and a line in ``problems``.

    A watch has no load, and so no per-second rows, but its events are read nevertheless. They end with the last thing
    that happened, so its timeline is extended to the end of the watch.
    """
    run = opened.stored
    manifest = run.manifest
    result = opened.result
    if with_graphs or result is None:
        timeline = opened.per_second_timeline()
        has_load = bool(timeline.rows)
    else:
        timeline = Timeline()
        has_load = run.path_or_none("timeline.csv") is not None
    events = opened.run_timeline() if has_load or manifest.kind is RunKind.WATCH else RunTimeline()
    if result is not None:
        result = with_outages_and_node_names(result, manifest, events)
    repeats = filter(None, (opened.read_or_default(OpenedRun(other).read_result, None) for other in earlier))
    environment = opened.read_or_default(lambda: _read_run_environment(run), _environment_from_manifest(manifest))
    if manifest.kind is RunKind.WATCH and manifest.ended:
        events.extend_to(manifest.ended)
    return RunData(
        id=run.id,
        kind=manifest.kind,
        label=manifest.label,
        system=manifest.cluster.system,
        complete=manifest.complete or is_in_progress(manifest),
        result=repeated([*repeats, result]) if result is not None else None,
        parent=with_run(opened.parent, result) if opened.parent and result else opened.parent,
        timeline=timeline,
        run_timeline=events,
        environment=environment,
        started=manifest.started,
        ended=manifest.ended,
        problems=tuple(_problems_of(opened)),
        saved_verdict=saved_verdict(manifest),
        command_findings=run.command_findings,
    )


def load_with_earlier_repeats(run: StoredRun, *, with_graphs: bool = True) -> RunData:
    repeats = RunStore(run.folder.parents[1]).repeats(run)
    earlier = [other for other in repeats if other.manifest.repeat < run.manifest.repeat]
    return load_run_data(run, earlier, with_graphs=with_graphs)


def _problems_of(run: OpenedRun) -> Iterator[str]:
    manifest = run.stored.manifest
    if manifest.has_newer_schema:
        yield "A newer version of confman-tui saved this run: what it adds is not shown."
    if is_in_progress(manifest):
        yield "The run is still in progress: these are its results so far."
    yield from (one_line(problem, 300) for problem in run.problems)
    if manifest.complete and not (run.result or run.parent or manifest.kind is RunKind.WATCH):
        yield "The run's folder holds no results."


def saved_verdict(manifest: Manifest) -> Verdict:
    """Return the verdict for a run without a result: a watch's own, and otherwise why there is none."""
    if not (manifest.complete or is_in_progress(manifest)):
        return ABORTED
    if manifest.kind is not RunKind.WATCH and Reason.FILES_NOT_WRITTEN in manifest.metrics.reasons:
        text = "the run's results could not be written"
        return verdict_from_reasons([ExitReason(EXIT_SAVE_FAILED, text, Reason.FILES_NOT_WRITTEN)])
    if manifest.kind is not RunKind.WATCH:
        why = "its files can't be read" if manifest.complete else "it is still in progress"
        return verdict_from_reasons(
            [ExitReason(EXIT_INCONCLUSIVE, f"the run has no results: {why}", Reason("no results"))]
        )
    if manifest.watch_findings:
        return verdict_of_watch(manifest.watch_findings)
    return verdict_from_reasons(manifest.watch_reasons)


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
