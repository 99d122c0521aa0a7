"""Records one scenario's run: turns the engine's samples into events and file rows.

The session calls `ScenarioRun.record_sample` once a second, and `ScenarioRun.record_event` for each of its events. Each
sample becomes a row of ``timeline.csv``, with notes on the events since the previous row.

Afterwards, ``run_result.py`` builds the result from this record, and ``result_saver.py`` saves it."""

import asyncio
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from functools import partial
from math import inf

from confman_tui.checks.observed import ProcessGaps
from confman_tui.checks.progress.tracker import ProgressTracker
from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.checks.reads.availability import ReadAvailability
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.polling_mode import MonitoringLoad
from confman_tui.cluster.states import ClusterView
from confman_tui.cluster.unobserved import Blindness, Unobserved
from confman_tui.core.clock import Clock
from confman_tui.core.errors import Reason
from confman_tui.core.event_loop import start_task, threadsafe
from confman_tui.core.periods import Period
from confman_tui.core.silence import MIN_UNOBSERVED_S
from confman_tui.findings.finding import Finding
from confman_tui.load.engine import Engine
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.plan import RunPlan
from confman_tui.measurement.sample import SecondSample
from confman_tui.measurement.saturation import GeneratorSample
from confman_tui.results.disruptions import Outage
from confman_tui.results.snapshots import SnapshotLog
from confman_tui.results.standstills import with_observed_stall
from confman_tui.results.statistics.trend import TrendDetector
from confman_tui.results.thresholds.grammar import Threshold
from confman_tui.results.timeline.excused_failures import Excuses
from confman_tui.results.timeline.incident_text import fault_text, rate_change_text, user_change_text
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.results.waiting_users import WaitingUsers
from confman_tui.results.warmth import Warmth
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.events import (
    Event,
    FaultCaused,
    Level,
    NodesSampled,
    NoticeGiven,
    RateChanged,
    RequestsCounted,
    SampleRecorded,
    Sink,
    UsersChanged,
)
from confman_tui.session.monitors.threshold_monitor import ThresholdMonitor
from confman_tui.session.run_part import RunPart
from confman_tui.session.run_purpose import MEASURING_LOAD, RunPurpose
from confman_tui.session.saving.quota_guard import CHECK_INTERVAL_S, QuotaGuard
from confman_tui.session.saving.result_saver import ResultSaver
from confman_tui.session.saving.run_activity import RunActivity
from confman_tui.session.saving.run_failures import RunFailures
from confman_tui.session.saving.run_faults import RunFaults
from confman_tui.session.saving.run_files import RunFiles
from confman_tui.session.saving.run_generator import RunGenerator
from confman_tui.session.saving.run_identity import name_of_run
from confman_tui.session.saving.run_load import RunLoad
from confman_tui.session.saving.run_nodes import RunNodes
from confman_tui.session.saving.run_standstills import RunStandstills
from confman_tui.session.saving.timeline_row import NextTimelineRow
from confman_tui.session.saving.write_errors import WriteErrors
from confman_tui.settings import Settings
from confman_tui.settings.faults.schedule import Schedule
from confman_tui.storage.runs.run_folder import RunFolder
from confman_tui.storage.runs.writer import ResultWriter
from confman_tui.workloads.data.space import UNCONFIRMED_SHARE, QuotaSpace

_SECONDS_WITH_RESETS_FOR_WARNING = 3


def _warn(emit: Sink, clock: Clock, text: str) -> None:
    emit(NoticeGiven(Level.WARNING, text, clock()))


class ScenarioRun:
    """Holds all that is recorded of one run. Each topic has a recorder, to which `record_sample` and `record_event`
    pass what concerns it. Used on the session's loop, except for `post_sample`."""

    outcome: RunOutcome | None = None
    """Set by the caller within `recording` when the engine's run has ended."""
    outages: tuple[Outage, ...] = ()
    """The write downtime, set by `record_downtime` when every write has ended."""
    progress: ProgressTracker | None = None
    """Checks that the cluster, each node and each operation keep making progress; only with ``--as-trial``."""
    parts: Sequence[RunPart] = ()
    """What goes on beside the load. Set by whoever creates the run, since a part is made for its run."""
    reads_verdict: ReadsVerdict | None = None
    """Set after the load, if the run has checked its reads."""
    monitoring_overhead: MonitoringLoad | None = None
    """The polls and probe writes that were sent during the run, set at the end of `recording`."""
    quota_stop_reason = ""
    """Why the run was stopped for the sake of the storage quota, if it was."""
    name: str
    """The scenario's name, with its number of users."""
    stem: str
    """The base name of the run's files, without the tier prefix."""

    def __init__(
        self,
        plan: RunPlan,
        settings: Settings,
        entries_before: int,
        engine: Engine,
        cluster: ClusterConnection,
        emit: Sink,
        clock: Clock,
        *,
        report_finding: Callable[[Finding], None],
        stem: str = "",
        thresholds: Sequence[Threshold] = (),
        schedule: Schedule = (),
        free_quota: QuotaSpace | None = None,
        search: Settings | None = None,
        may_overload: bool = False,
        warmth: Warmth = Warmth.UNKNOWN,
        purpose: RunPurpose = MEASURING_LOAD,
    ) -> None:
        """``entries_before`` is the cluster's key count and ``free_quota`` its free storage quota, both before the run.
        ``stem`` is given only for a step of a series. A trial has the settings of its capacity ``search``."""
        self.plan = plan
        self.purpose = purpose
        self.warmth = warmth
        self.settings = settings
        self.cluster = cluster
        self.clock = clock
        self.entries_before = entries_before
        self.thresholds = tuple(thresholds)
        self.search = search
        self.is_trial = search is not None
        """Whether the run is a step of a capacity search. ``--as-trial`` is unrelated to this."""
        self.may_overload = may_overload
        """See `SeriesStep.may_overload`."""
        self.is_series_step = bool(stem)
        self.name = plan.scenario if self.is_series_step else name_of_run(plan)
        self.stem = stem or self.name
        self.step_stem = stem
        self._engine = engine
        self._monitor = cluster.monitor
        self._emit = emit

        # what happens to the cluster
        self.timeline = RunTimeline()
        self.findings: list[Finding] = []
        self.availability = ReadAvailability(cluster.monitor.view.readable, plan.request_timeout_s, settings.poll_s)
        self.faults = RunFaults(cluster.incidents.injector, schedule)
        self.nodes = RunNodes(clock(), NodeNames(cluster.monitor.health.tracker.chosen_names))
        self.snapshots = SnapshotLog()
        self.activity = RunActivity(cluster.monitor.metrics)

        # how the load goes
        self.post_sample = threadsafe(self.record_sample)
        """Hands a second's sample to the session's loop. Called on the engine's thread; returns at once."""
        self.load = RunLoad(plan, engine, emit, clock)
        self.failures = RunFailures()
        self.waiting = WaitingUsers()
        self.trend = TrendDetector()
        self.standstills = RunStandstills(plan, cluster.monitor.recorder.stream.record, emit)
        has_remote_workers = bool(settings.expect_workers)
        self.generator = RunGenerator(plan, self.standstills, emit, clock, has_remote_workers=has_remote_workers)

        # what can stop the run
        self.threshold_monitor = ThresholdMonitor(
            thresholds, plan.scenario, engine, cluster.monitor, emit, clock, is_trial=self.is_trial
        )
        free_quota = free_quota or QuotaSpace()
        self._quota_guard = QuotaGuard(free_quota, cluster.dataset.quota.allowed_bytes(free_quota), plan.value_bytes)

        # its files
        write_errors = WriteErrors(report_finding)
        self.report_write_error = write_errors.report
        self.writer = ResultWriter(settings, cluster.summary, self.report_write_error, partial(_warn, emit, clock))
        """The check for late writes keeps the writer after the run, so the writer must not keep the run in memory."""
        self.save = ResultSaver(self.writer, write_errors, stem, self._notify).save
        self._next_row = NextTimelineRow(cluster.monitor, clock())
        self._files: RunFiles | None = None

    @property
    def folder(self) -> RunFolder | None:
        """The run's own folder; None if it could not be created."""
        return self.writer.folder

    @property
    def has_made_no_progress(self) -> bool:
        """Whether the progress check has found a violation, which ends the run."""
        return self.progress is not None and bool(self.progress.violations)

    @property
    def abort_reason(self) -> str:
        """Why a threshold or the storage quota has stopped the run; empty if neither has."""
        return self.threshold_monitor.abort_reason or self.quota_stop_reason

    async def prepare_parts(self) -> bool:
        """Return False if the user has stopped the run meanwhile. Raises ClusterError. In both cases, all is closed."""
        with ExitStack() as unless_ready:
            unless_ready.callback(self.close_parts)
            for part in self.parts:
                if not await part.prepare():
                    return False
            unless_ready.pop_all()
        return True

    def close_parts(self) -> None:
        for part in reversed(self.parts):
            part.close()

    def gaps_of_parts(self, start: float, end: float) -> list[ProcessGaps]:
        """Return when the processes of the run's parts were dead or stood still."""
        return [gaps for part in self.parts for gaps in part.gaps_between(start, end)]

    def _notify(self, level: Level, text: str) -> None:
        self._emit(NoticeGiven(level, text, self.clock()))

    def record_event(self, event: Event) -> None:
        self.timeline.add_event(event)
        match event:
            case FaultCaused(fault):
                self.record_load_start()
                self._next_row.add_mark(fault.at, fault_text(fault))
            case RateChanged(at=at, rate=rate):
                self._next_row.add_mark(at, rate_change_text(rate))
            case UsersChanged(at=at, users=users):
                self._next_row.add_mark(at, user_change_text(users))
            case NodesSampled():
                self.nodes.record(event)

    def record_load_start(self) -> None:
        """Store the time at which the first users started, once the engine knows it."""
        if self.faults.began is None:
            self.faults.began = self._engine.run_began

    async def record_downtime(self, stop: asyncio.Event) -> None:
        """Compute `outages` after the load, once the writes that hang in them have ended or ``stop`` is set, and
        complete the timeline's file."""
        assert self.outcome is not None
        began = self.outcome.first_request_at(self.plan.warmup_s)
        self.standstills.conclude()
        windows = await self._monitor.final_downtime(began, stop)
        windows_under_load = [window for window in windows if window.began_under_load(self.outcome.stopped_at)]
        self.outages = self.timeline.outages_of(windows_under_load, began, self.outcome.ended, self.outcome.ended)
        if self._files is not None:
            await self._files.add_incidents(
                self.outages, self.timeline.elections, self.outcome.ended, self.writer.notify
            )

    def unobserved_between(self, start: float, end: float) -> list[Unobserved]:
        """Return the times in which the cluster was not observed. A time in which our own faults had taken every node
        away does not count, since we know what the cluster did then."""
        gaps = []
        for gap in self.timeline.unobserved(start, end):
            is_unreachable = gap.cause is Blindness.UNREACHABLE
            if not (is_unreachable and self.faults.took_all_nodes_by(gap.start + MIN_UNOBSERVED_S)):
                gaps.append(gap)
        return gaps

    def record_sample(self, sample: SecondSample) -> None:
        """Give a second's sample to the run's files and checks, and emit it as `SampleRecorded`."""
        view = self._monitor.view
        cpu_sample = self.cluster.generator_monitor.latest
        self.cluster.generator_monitor.align_with_samples(sample.end)
        # None unless this program stood still in that second, whose numbers then say nothing about the cluster
        disturbance = self.standstills.record(sample)

        reached_limit = self.generator.add_second(sample, cpu_sample)
        if reached_limit is not None:
            self._next_row.add_mark(sample.start, f"{Reason.GENERATOR_BOUND}: {reached_limit.reason}")
        if self._files is not None:
            self._files.write_latencies(sample)
        is_running = self.outcome is None
        self.threshold_monitor.check_second(sample, self.timeline.elections, disturbance, running=is_running)
        if disturbance is None:
            self.trend.add(sample)
        self.snapshots.add_second(sample)
        if not self._quota_guard.add_second(sample.writes_ok):
            self._stop_for_quota()
        self.failures.record(sample, disturbance)
        self.waiting.record(sample, is_disturbed=disturbance is not None)
        for part in self.parts:
            part.record_sample(sample, disturbance)
        self._record_progress(sample)
        self._warn_of_connection_limit()
        self.cluster.incidents.on_sample(with_observed_stall(sample, disturbance))

        self._emit(RequestsCounted(sample))
        sample = sample.compacted()
        self.timeline.waits.add(sample)
        generator_limit = self.generator.limit.ongoing
        self._emit(SampleRecorded(self.plan.scenario, sample, view.leader, view.term, cpu_sample, generator_limit))
        self._write_timeline_row(sample, view, cpu_sample)
        self.activity.add_second(sample.start)

    def _record_progress(self, sample: SecondSample) -> None:
        # The progress check repeats the kinds of request that fail, so it must know what they are.
        if self.progress is None or not self.plan.workload.has_known_requests:
            return
        for kind, counts in sample.operations.items():
            self.progress.operations.record_second(kind, sample.start, counts.ok, counts.failed)

    async def _guard_quota(self) -> None:
        """Stop the run before the database grows beyond what is allowed."""
        while self._quota_guard.has_limit:
            await asyncio.sleep(CHECK_INTERVAL_S)
            now = self.clock()
            self.record_load_start()
            ends_at = (self.faults.began or now) + self.plan.warmup_s + (self.plan.duration_s or inf)
            # The last writes show in the size only a moment after the run's end.
            seconds_left = max(0.0, ends_at - now) + 2 * self.settings.poll_s
            if not self._quota_guard.add_reading(now, self.cluster.dataset.quota.estimate, seconds_left):
                self._stop_for_quota()

    def _stop_for_quota(self) -> None:
        if self.quota_stop_reason or self.outcome is not None:
            return
        quota = self.cluster.dataset.quota
        quota.has_stopped_a_run = True
        self.quota_stop_reason = "its writes were about to use up the cluster's quota"
        if not quota.is_confirmed:
            limit = f"{100 * UNCONFIRMED_SHARE:.0f} % of the cluster's quota"
            self.quota_stop_reason = f"its writes were about to leave the database above {limit}"
        self._notify(Level.WARNING, f"{self.name} is stopped: {self.quota_stop_reason}")
        self._engine.stop_run()

    def excuses(self, load: Period) -> Excuses:
        """Return what excuses the failed requests that were sent during ``load``."""
        monitor = self._monitor
        return Excuses(
            self.faults.effective_cycles,
            self.timeline.elections_with_unfinished,
            self.timeline.roles,
            monitor.membership,
            monitor.health.tracker.balancers(monitor.membership),
            load,
            monitor.facts.usual_election_s,
        )

    def _warn_of_connection_limit(self) -> None:
        """Warn of repeated resets: a node that dies resets connections once, but one at its limit keeps doing so."""
        setting = self.cluster.system.facts.connection_limit_setting
        if setting and self.failures.consecutive_seconds_with_resets == _SECONDS_WITH_RESETS_FOR_WARNING:
            text = f"a node keeps resetting connections: this address has probably reached its {setting}"
            self._notify(Level.WARNING, text)

    def _write_timeline_row(self, sample: SecondSample, view: ClusterView, cpu_sample: GeneratorSample | None) -> None:
        marks = self._next_row.take_marks(sample)
        if self._files is not None:
            is_down = self._monitor.ongoing_downtime is not None  # until `record_downtime` knows better
            scrapes = self._next_row.take_scrapes()
            self._files.timeline.append_row(sample, view, marks, is_down, cpu_sample, scrapes, self.nodes.latest)
            self._files.report_write_errors()

    @contextmanager
    def recording(self) -> Iterator[RunPlan]:
        """Record samples within this context, and yield the plan with ``csv_prefix`` set for Locust's CSV files. The
        caller sets `outcome` inside; the files get their final names at the end. File errors don't stop the run."""
        at = self.clock()
        files = RunFiles(
            self.plan,
            self.settings,
            self.folder,
            self.name,
            self.stem,
            self._monitor.nodes,
            at,
            self.report_write_error,
        )
        self._files = files
        self.cluster.generator_monitor.begin_run()
        self.cluster.node_reader.request_reading()
        overhead_before = self._monitor.monitoring_overhead()
        self.threshold_monitor.emit_initial_state()
        quota_guard = start_task(self._guard_quota(), name="quota")
        try:
            try:
                yield replace(self.plan, csv_prefix=files.locust_csv_prefix)
            finally:
                quota_guard.cancel()
                files.close()
                self.cluster.node_reader.request_reading()
                self.monitoring_overhead = self._monitor.monitoring_overhead().since(overhead_before)
            if self.outcome is not None:
                self.outcome = files.publish(self.outcome, self.writer.notify)
        finally:
            files.remove_scratch()
