"""Kept runs as the program leaves them, made in milliseconds: folders with figures and events, and no load."""

from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from typing import Any

from hdrh.histogram import HdrHistogram

from confman_tui import __version__
from confman_tui.cluster.health.tracker import HealthTracker
from confman_tui.cluster.injected_fault import Fault
from confman_tui.core.paths import id_for
from confman_tui.features.drill.files import save_drill
from confman_tui.features.drill.result import DrillResult
from confman_tui.measurement.histogram import encode
from confman_tui.results.manifest import (
    ClusterInfo,
    Machine,
    Manifest,
    ManifestMetrics,
    MonitoringInfo,
    scenario_run_metrics,
)
from confman_tui.results.model import ScenarioResult
from confman_tui.results.run_kind import RunKind
from confman_tui.results.series import RunSeries
from confman_tui.session.event_log.event_file import EventsWriter
from confman_tui.session.events import ClusterChanged, Event
from confman_tui.session.monitors.health_monitor import HealthMonitor
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.storage.files.series_files import save_series
from confman_tui.storage.files.summary import save_result
from confman_tui.storage.runs.manifest_file import write_manifest
from confman_tui.storage.runs.run_folder import RunFolder
from confman_tui.systems.builtin.etcd_health import LIMITS
from tests.support import result_samples, screen_story
from tests.support.health import view_of
from tests.support.result_samples import outages_from_elections

START = screen_story.START


def manifest(name: str = "write-10u", started: float = START, **changes: Any) -> Manifest:
    """A complete run of the demo cluster."""
    fields: dict[str, Any] = {
        "kind": RunKind.SCENARIO,
        "started": started,
        "scenario": name,
        "of_scenario": name,
        "tier": "small",
        "complete": True,
        "ended": started + 15.0,
        "users": 10,
        "duration_s": 15.0,
        "payload_bytes": 1024,
        "entries_before": 100,
        "request_timeout_s": 2.0,
        "watch": MonitoringInfo(poll_s=0.25, alert_s=0.02, probe_s=None),
        "versions": {"confman-tui": __version__, "python": "3.11.9"},
        "machine": Machine(cores=2, model="a processor", memory_bytes=8 * 1024**3, kernel="Linux 6.1", python="3.11.9"),
        "cluster": ClusterInfo(nodes=screen_story.NODES, entry=screen_story.NODES[0], demo=True, fsync=False),
        "git_commit": "0123456789abcdef0123",
        "git_branch": "main",
    } | changes  # fmt: skip
    return Manifest(id=id_for(fields["started"], fields["scenario"], fields["tier"]), **fields)


def histogram(slower: float = 1.0) -> str:
    """Latencies from 15 ms on, those of some 95 ms the slowest, times a factor."""
    whole = HdrHistogram(1, 60_000_000, 3)
    for index in range(1, 800):
        whole.record_value(round((15_000 + index * index // 8) * slower))
    return encode(whole)


def result(
    name: str = "write-10u", started: float = START, *, slower: float = 1.0, election: bool = True
) -> ScenarioResult:
    """A run of 15 s in which the leader was killed, each request as many times slower."""
    made = screen_story.result(name, 10, started, started + 15, failures=12 if election else 0)
    outcome = made.outcome
    latencies: dict[str, Any] = {
        field: round(getattr(outcome, field) * slower)
        for field in ("p50_us", "p90_us", "p95_us", "p99_us", "p999_us", "p9999_us", "max_us")
    }
    requests = round(outcome.requests / slower)
    counts: dict[str, Any] = {"requests": requests, "writes_ok": requests - outcome.failures}
    outcome = replace(outcome, histogram=histogram(slower), write_histogram=histogram(slower), **latencies, **counts)
    fault = Fault(FaultKind.KILL, screen_story.NODES[0], started + 4.3)
    elections = (screen_story.election(fault, started - 46),) if election else ()
    return replace(made, outcome=outcome, elections=elections, outages=outages_from_elections(elections))


def keep(
    output_dir: Path, made: ScenarioResult | None = None, events: Iterable[tuple[float, Event]] = (), **changes: Any
) -> Manifest:
    """Keep a run as the program does; ``changes`` are those of its manifest."""
    if made is not None:
        changes = {
            "started": made.outcome.started,
            "metrics": scenario_run_metrics(made),
            "stopped_early": made.outcome.stopped_early,
            "name": made.name,
        } | changes
    folder = RunFolder(output_dir, manifest(**changes))
    if made is not None:
        save_result(made, result_samples.settings_for(folder.path), result_samples.CLUSTER)
    events = list(events)
    if events:
        writer = EventsWriter(folder.path / "events.ndjson.gz")
        for at, event in events:
            writer.write(at, event)
        writer.close()
    return folder.manifest


def keep_drill(output_dir: Path, ended: DrillResult, started: float = START) -> Manifest:
    """Keep a drill."""
    figures = ManifestMetrics(elections=len(ended.rounds), lost=0, verdict=ended.verdict)
    folder = RunFolder(output_dir, manifest("drill", started, kind=RunKind.DRILL, metrics=figures))
    save_drill(ended, folder.path, "small", result_samples.CLUSTER)
    return folder.manifest


def keep_series(output_dir: Path, series: RunSeries, started: float = START) -> Manifest:
    """Keep a series or sweep."""
    kind = "sweep" if series.kind == "entries" else "series"
    folder = RunFolder(output_dir, manifest("read-10u_users", started, kind=RunKind(kind), users=None))
    save_series(series, result_samples.settings_for(folder.path), result_samples.CLUSTER)
    return folder.manifest


def keep_watch(output_dir: Path) -> Manifest:
    """Keep a watch of 30 s in which the member n3 goes down after 10 s. Like the program, it records only changes."""
    events: list[tuple[float, Event]] = []
    for at, states in ((START, "Lff"), (START + 10, "Lfx")):
        found: list[Event] = [ClusterChanged(view_of(states, at), 0.0)]
        HealthMonitor(HealthTracker(LIMITS), found.append).refresh(view_of(states, at))
        events += [(at, event) for event in found]
    return keep(
        output_dir,
        None,
        events,
        name="watch",
        kind=RunKind.WATCH,
        ended=START + 30,
        metrics=ManifestMetrics(state="passed"),
    )


def keep_many(output_dir: Path, count: int) -> None:
    """Keep ``count`` runs, one a minute, without their files."""
    for number in range(count):
        made = manifest(
            started=START - 60.0 * number, metrics=ManifestMetrics(requests=1500, failed=0, rps=100.0 + number % 7)
        )
        folder = output_dir / "runs" / made.id
        folder.mkdir(parents=True)
        write_manifest(folder, made)
