"""Saves a session's runs, each in a folder that is created before the run begins; a run goes on if that fails. Each
repeat (``--repeat``) has its own folder, because comparisons count runs; the manifests' ``group`` field links them. A
series has a folder too, the ``parent`` in its steps' manifests. A drill and its load share one folder. A suite has no
folder: its runs only share its ID."""

import asyncio
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from functools import partial
from typing import Any, Protocol

import msgspec

from confman_tui.core.clock import Clock
from confman_tui.core.errors import ResultsError
from confman_tui.core.event_loop import threadsafe
from confman_tui.core.paths import id_for
from confman_tui.core.secret import hide_in_own_text
from confman_tui.findings.finding import Finding
from confman_tui.measurement.plan import RunPlan
from confman_tui.results.formatting import to_json
from confman_tui.results.manifest import ClusterInfo, Manifest, ManifestMetrics, MonitoringInfo, verdict_fields
from confman_tui.results.parent import ParentResult
from confman_tui.results.reasons.own_findings import unsaved_file_finding
from confman_tui.results.run_kind import RunKind
from confman_tui.results.series import RunSeries
from confman_tui.results.suites import suite_id_for
from confman_tui.results.timeline.watch_summary import WatchSummary
from confman_tui.results.verdict import Verdict
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.event_log.recording import Recording, StateEvents
from confman_tui.session.events import Event, Level, NodesSampled, Phase, PhaseChanged, ScenarioEnded
from confman_tui.session.saving.node_data import NodeDataKeeper
from confman_tui.session.saving.run_code import CodeRecorder
from confman_tui.session.saving.run_identity import name_of_run, saved_parameters_of
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.settings import Settings
from confman_tui.settings.command_table import WATCH
from confman_tui.settings.faults.schedule import format_schedule
from confman_tui.storage.runs.process_info import RunEnvironment, collect_environment
from confman_tui.storage.runs.run_folder import RunFolder
from confman_tui.storage.runs.spare_space import SpareSpace
from confman_tui.storage.runs.writer import ResultWriter
from confman_tui.wording.finding_text import worded
from confman_tui.wording.verdicts import saved_reasons


class SavingSession(Protocol):
    """What this module needs from `confman_tui.session.session.Session`."""

    clock: Clock
    settings: Settings

    @property
    def cluster(self) -> ClusterConnection: ...

    def cluster_summary(self) -> dict[str, object]: ...

    def notice(self, text: str, level: Level) -> None: ...

    def report_finding(self, finding: Finding) -> None: ...


class RunSaver:
    """Manages the folders and event recordings of the runs in progress. Used on the session's loop."""

    def __init__(self, session: SavingSession) -> None:
        self._run_fields: dict[str, Any] = {}
        self.node_data = NodeDataKeeper()
        """Keeps the nodes' data after a failed run, unless its ``is_enabled`` is cleared."""
        self._session = session
        self._environment: RunEnvironment | None = None
        self._code = CodeRecorder(self._report_error)
        self._latest_state_events = StateEvents()
        self._run_recording: Recording | None = None
        self._series_recording: Recording | None = None
        self._watch_folder: RunFolder | None = None
        self._series_folders: dict[str, RunFolder] = {}
        self._first_repeat_series_id = self._first_repeat_run_id = ""
        self._writers_since_idle: list[ResultWriter] = []
        """Those of the runs that were started together, such as a suite's."""
        self._spare_space = SpareSpace()
        self._is_in_suite = False
        self._first_run_of_suite: Manifest | None = None

    def add_run_fields(self, **fields: object) -> None:
        """Add manifest fields to every later run of this session, such as the experiment that it is a sample of."""
        self._run_fields |= fields

    async def collect_environment(self) -> None:
        """Collect facts about the machine and the program before the first run; reads some files."""
        if self._environment is None:
            self._environment = await asyncio.to_thread(collect_environment)

    def record_event(self, event: Event) -> None:
        self._latest_state_events.update(event)
        if isinstance(event, PhaseChanged) and event.phase is Phase.IDLE:
            self._writers_since_idle = []
            self._code.end_activity()
        elif isinstance(event, PhaseChanged):
            self._code.begin_activity(self._session.settings.output_dir)
        elif isinstance(event, NodesSampled):
            self._code.add_new_builds()
        run, series = self._run_recording, self._series_recording
        if run is None and series is None:
            return
        at = self._session.clock()
        for recording in (run, series):
            if recording is not None:
                recording.write(at, event)
        if run is None:
            return
        if isinstance(event, ParentResult) or (isinstance(event, ScenarioEnded) and not event.result.is_load_of_rounds):
            run.schedule_end(at)
        elif run.is_past_scheduled_end(at):
            self._end_run()
        elif isinstance(event, PhaseChanged) and event.phase is Phase.IDLE:
            run.schedule_end(at)  # at the latest here, in case the run failed

    # -- runs

    def begin_run(self, run: ScenarioRun, *, number: int, runs: int) -> None:
        """Create the folder of repeat ``number`` (from 1) out of ``runs``, and start recording its events."""
        self._end_run()
        parent = self._series_recording.folder.id if self._series_recording is not None else ""
        if run.purpose.saved_as is not None:
            kind = run.purpose.saved_as
        elif run.is_series_step:
            kind = RunKind.STEP
        else:
            kind = RunKind.SCENARIO
        if number == 1:
            self._first_repeat_run_id = ""
        more = manifest_fields_of_plan(run.plan, run.entries_before) | {"faults": format_schedule(run.faults.schedule)}
        more |= {"parent": parent, "repeat": number, "repeats": runs, "group": self._first_repeat_run_id}
        name = name_of_run(run.plan)  # for a step of a series, run.name lacks the number of users
        folder = self._new_folder(kind, name, run.settings, {**more, **self._run_fields}, run.report_write_error)
        if folder is not None and runs > 1 and number == 1:
            self._first_repeat_run_id = folder.id
            self._update_manifest(folder, group=folder.id)
        if folder is not None and self._is_in_suite and kind is RunKind.SCENARIO:
            first = self._first_run_of_suite or folder.manifest
            self._first_run_of_suite = first
            self._update_manifest(
                folder,
                suite=suite_id_for(first),
                suite_entries_before=first.entries_before,
                suite_started=first.started,
            )
        if folder is not None:
            folder.on_restored = self._restore_earlier_results
        run.writer.folder = folder
        self._writers_since_idle.append(run.writer)
        self._run_recording = self._start_recording(folder)

    def _restore_earlier_results(self) -> None:
        """A run in progress was removed, as by ``git clean``, and so probably were those that it belongs with."""
        for writer in self._writers_since_idle:
            writer.save_again_if_removed()

    @contextmanager
    def saving_as_suite(self) -> Iterator[None]:
        """Give the runs that begin within this context the ID of one new suite."""
        self._is_in_suite = True
        self._first_run_of_suite = None
        try:
            yield
        finally:
            self._is_in_suite = False

    def _end_run(self) -> None:
        recording, self._run_recording = self._run_recording, None
        if recording is not None:
            self._close_recording(recording)

    def _close_recording(self, recording: Recording) -> None:
        if warning := recording.close():
            self._session.notice(warning, Level.WARNING)
        if not recording.folder.manifest.complete and recording.folder.manifest.ended is None:
            self._update_manifest(recording.folder, ended=self._session.clock())

    # -- series

    def begin_series(self, kind: RunKind, name: str, settings: Settings, fields: Mapping[str, Any]) -> str:
        """Create a series' folder, adding ``fields`` to its manifest; return its ID, or "" on failure. Later runs are
        the series' steps."""
        self._end_run()
        more = {"duration_s": None, "reads": settings.reads}
        folder = self._new_folder(kind, name, settings, {**more, **fields}, self._report_error)
        # With --repeat, each repeat of a series has its own folder. The first repeat's ID is the ``group`` of them all.
        if folder is not None and folder.manifest.repeats > 1:
            self._first_repeat_series_id = folder.id if folder.manifest.repeat == 1 else self._first_repeat_series_id
            self._update_manifest(folder, group=self._first_repeat_series_id)
        self._series_recording = self._start_recording(folder)
        if folder is None:
            return ""
        self._series_folders[folder.id] = folder
        return folder.id

    def end_series[Series: RunSeries](self, series: Series, settings: Settings) -> Series:
        """Save a series that is over or was stopped; returns it with the names of its files."""
        at, folder = self._session.clock(), self._series_folders.get(series.run_id)
        return self.save_series(series, settings, ended=at, duration_s=at - folder.manifest.started if folder else None)

    def save_series[Series: RunSeries](
        self, series: Series, settings: Settings, /, *, publishes: bool = True, **manifest_changes: Any
    ) -> Series:
        """Save a series, or save it again after its results were corrected; returns it with the names of its files."""
        folder = self._series_folders.get(series.run_id)
        warn = partial(self._session.notice, level=Level.WARNING)
        writer = ResultWriter(settings, self._session.cluster_summary, self._report_error, warn, folder, publishes)
        return writer.write_parent(series, **manifest_changes)

    def close_series_recording(self) -> None:
        """Stop recording the current series' events, and keep its folder."""
        recording, self._series_recording = self._series_recording, None
        if recording is not None:
            self._close_recording(recording)

    def discard_series(self) -> None:
        """Stop recording the current series' events, and delete its folder."""
        recording, self._series_recording = self._series_recording, None
        if recording is not None:
            recording.close()
            recording.folder.discard()

    # -- a watch

    def begin_watch(self, settings: Settings) -> None:
        """Create the folder of a ``confman-tui watch`` session (read-only monitoring), and record its events. If the
        watch has a folder already, only update the cluster in its manifest."""
        at = self._session.clock()
        if self._watch_folder is not None:
            present = manifest_for(RunKind.WATCH, WATCH, at, settings, self._session.cluster, collect_environment())
            self._update_manifest(self._watch_folder, cluster=present.cluster)
            return
        more = {"id": id_for(at, WATCH), "tier": "", "payload_bytes": None}
        self._watch_folder = self._new_folder(RunKind.WATCH, WATCH, settings, more, self._report_error)
        self._series_recording = self._start_recording(self._watch_folder, sparse=True)

    def discard_watch(self) -> None:
        if self._watch_folder is not None:
            self._watch_folder.discard()

    def end_watch(self, summary: WatchSummary, verdict: Verdict) -> str:
        """Save the watch's verdict, and return its ID; empty if it has no folder."""
        if self._series_recording is None:
            return ""
        at = self._session.clock()
        folder = self._series_recording.folder
        self._update_manifest(
            folder,
            complete=True,
            ended=at,
            duration_s=at - folder.manifest.started,
            metrics=ManifestMetrics(elections=sum(summary.election_counts.values()), **verdict_fields(verdict)),
            watch_reasons=saved_reasons(verdict),
            watch_findings=tuple(worded(reason.finding) for reason in verdict.reasons),
        )
        return folder.id

    # -- errors

    def _new_folder(
        self, kind: RunKind, name: str, settings: Settings, fields: dict[str, Any], report_error: Callable[[str], None]
    ) -> RunFolder | None:
        session = self._session
        here = self._environment or collect_environment()
        manifest = manifest_for(kind, name, session.clock(), settings, session.cluster, here, **fields)
        try:
            folder = RunFolder(settings.output_dir, manifest, self._spare_space)
        except ResultsError as error:
            report_error(str(error))
            return None
        cluster = session.cluster
        self._code.add_run(folder, settings.output_dir, cluster.monitor.view.responding, cluster.node_reader.builds)
        return folder

    def _start_recording(self, folder: RunFolder | None, *, sparse: bool = False) -> Recording | None:
        """Start recording events in the folder. With ``sparse``, unchanged periodic readings are mostly left out."""
        if folder is None:
            return None
        on_error = threadsafe(self._report_error)
        return Recording(folder, self._session.clock(), self._latest_state_events, on_error, sparse=sparse)

    def _update_manifest(self, folder: RunFolder, **changes: Any) -> None:
        try:
            folder.update(**changes)
        except ResultsError as error:
            self._report_error(error)

    def _report_error(self, error: ResultsError | str) -> None:
        self._session.report_finding(unsaved_file_finding(str(error)))

    def close(self) -> None:
        self._code.close()
        self._end_run()
        self.close_series_recording()
        self._spare_space.release()


def manifest_for(
    kind: RunKind,
    name: str,
    started: float,
    settings: Settings,
    cluster: ClusterConnection,
    environment: RunEnvironment,
    **overrides: Any,
) -> Manifest:
    """Return the manifest of a run that begins at ``started`` (epoch seconds). ``overrides`` replace its fields."""
    sets_timing = cluster.local_cluster is not None and settings.sets_raft_timing
    common = Manifest(
        id=id_for(started, name, settings.tier),
        kind=kind,
        started=started,
        scenario=name,
        tier=settings.tier,
        label=hide_in_own_text(settings.label or ""),
        payload_bytes=settings.payload_bytes,
        workers=settings.workers + settings.expect_workers,
        request_timeout_s=settings.request_timeout_s,
        poll_timeout_s=settings.poll_timeout_s,
        watch=MonitoringInfo(poll_s=settings.poll_s, alert_s=settings.poll_alert_s, probe_s=settings.probe_s),
        protocol=cluster.found.access.protocol,
        versions=environment.versions,
        machine=environment.machine,
        cluster=ClusterInfo(
            nodes=cluster.nodes,
            entry=cluster.first_endpoint,
            context=(settings.context or "") if cluster.local_cluster is None else "",
            demo=cluster.local_cluster is not None,
            fsync=cluster.fsync,
            heartbeat_ms=settings.demo_heartbeat_ms if sets_timing else None,
            rtt_ms=settings.demo_rtt_ms if cluster.local_cluster is not None else 0,
            relay=cluster.local_cluster is not None and settings.demo_relay,
            lose_unsynced=cluster.local_cluster is not None and settings.lose_unsynced,
            election_timeout_ms=settings.demo_election_timeout_ms if sets_timing else None,
            launch=settings.launch_name,
            launch_env=settings.redacted_launch_env,
            file_system=cluster.file_system.name,
            nodes_started=cluster.nodes_started_at,
            system=cluster.system.facts.title,
            server_version=cluster.found.version,
            consistency=settings.consistency or next(iter(cluster.system.facts.consistencies), ""),
        ),
        audit_trail=cluster.audit_trail.is_on,
        writer_pid=environment.pid,
        writer_started=environment.started,
        writer_identity=environment.identity,
    )
    return msgspec.structs.replace(common, **overrides)


def manifest_fields_of_plan(plan: RunPlan, keys_before_run: int) -> dict[str, Any]:
    return {
        **to_json(saved_parameters_of(plan)),
        "of_scenario": plan.scenario,
        "workload": plan.workload.description,
        "protocol": plan.access.protocol,
        "workers": plan.workers,
        "entries_before": keys_before_run,
        "request_timeout_s": plan.request_timeout_s,
    }
