"""Records one scenario's run: turns the engine's samples into events and file rows, and its outcome into a result."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from typing import Any

from confman_tui.checks.failed_requests import FailedRequests, election_periods, unexplained_failures
from confman_tui.checks.progress.tracker import ProgressTracker
from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.checks.reads.availability import Basis, NodeAvailability, ReadAvailability
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.member_names import display_names
from confman_tui.cluster.polling_mode import MonitoringLoad
from confman_tui.cluster.states import ClusterView
from confman_tui.cluster.unobserved import Blindness, Unobserved
from confman_tui.core.clock import Clock
from confman_tui.core.errors import Reason
from confman_tui.core.event_loop import threadsafe
from confman_tui.core.silence import MIN_UNOBSERVED_S
from confman_tui.elections.record.limits import with_run_limit
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.history.finding import Finding
from confman_tui.history.write_verdict import Verification
from confman_tui.load.engine import Engine
from confman_tui.measurement.generator_use import GeneratorUseTotals
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.plan import RunPlan
from confman_tui.measurement.sample import SecondSample
from confman_tui.measurement.saturation import GeneratorBoundDetector, GeneratorSample
from confman_tui.results.disruptions import Outage
from confman_tui.results.model import NodeMetrics, ReadRole, ScenarioResult, Trend, read_role_of
from confman_tui.results.reasons.own_findings import INTERRUPTION, unsaved_file_finding
from confman_tui.results.snapshots import SnapshotLog
from confman_tui.results.standstills import with_observed_stall
from confman_tui.results.statistics.repeats import repeated
from confman_tui.results.statistics.trend import TrendDetector
from confman_tui.results.thresholds.grammar import Threshold
from confman_tui.results.timeline.incident_text import fault_text, rate_change_text, user_change_text
from confman_tui.results.timeline.node_times import node_times
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.events import (
    ElectionAdvanced,
    ElectionMeasured,
    Event,
    FaultCaused,
    GeneratorLimitReached,
    Level,
    NodesSampled,
    NoticeGiven,
    RateChanged,
    SampleRecorded,
    Sink,
    UsersChanged,
    WritesAcknowledged,
)
from confman_tui.session.monitors.streams import StreamMonitor
from confman_tui.session.monitors.threshold_monitor import ThresholdMonitor
from confman_tui.session.saving.quota_guard import QuotaGuard
from confman_tui.session.saving.run_activity import RunActivity
from confman_tui.session.saving.run_failures import RunFailures
from confman_tui.session.saving.run_faults import RunFaults
from confman_tui.session.saving.run_files import RunFiles
from confman_tui.session.saving.run_gaps import with_what_gaps_can_hide
from confman_tui.session.saving.run_load import RunLoad
from confman_tui.session.saving.run_nodes import RunNodes
from confman_tui.session.saving.run_standstills import RunStandstills
from confman_tui.session.saving.timeline_row import NextTimelineRow
from confman_tui.session.saving.write_errors import WriteErrors
from confman_tui.settings import Settings
from confman_tui.settings.faults.kinds import ALL_FAULTS
from confman_tui.settings.faults.schedule import Schedule, format_schedule
from confman_tui.settings.options.run_parameters import SAVED_PARAMETERS, USED_PARAMETERS
from confman_tui.settings.scenarios import Routing, Target, name_with_users
from confman_tui.settings.workload import OperationKind
from confman_tui.storage.files.timeline_csv import election_mark
from confman_tui.storage.runs.run_folder import RunFolder
from confman_tui.storage.runs.writer import ResultWriter
from confman_tui.wording.verdicts import run_note
from confman_tui.workloads.data.space import QuotaSpace

_SECONDS_WITH_RESETS_FOR_WARNING = 3


class ScenarioRun:
    """Records one run of a scenario and saves its result. Used on the session's loop, except for `post_sample`."""

    outcome: RunOutcome | None = None
    """Set by the caller within `recording` when the engine's run has ended."""
    outages: tuple[Outage, ...] = ()
    """The write downtime, set by `record_downtime` when every write has ended."""
    progress: ProgressTracker | None = None
    """Only with ``--as-trial``."""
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
    ) -> None:
        """``entries_before`` is the cluster's key count and ``free_quota`` its free storage quota, both before the run.
        ``stem`` is given only for a step of a series. A trial has the settings of its capacity ``search``."""
        self.plan = plan
        self.entries_before = entries_before
        self.timeline = RunTimeline()
        self.findings: list[Finding] = []
        self.availability = ReadAvailability(cluster.monitor.view.readable, plan.request_timeout_s, settings.poll_s)
        self.is_series_step = bool(stem)
        self.standstills = RunStandstills(plan, cluster.monitor.recorder.stream.record, emit)
        self.search = search
        self.is_trial = search is not None
        self.name = plan.scenario if self.is_series_step else name_of_run(plan)
        self.stem = stem or self.name
        self.step_stem = stem
        self.faults = RunFaults(cluster.incidents.injector, schedule)
        self.nodes = RunNodes(clock(), NodeNames(cluster.monitor.health.tracker.chosen_names))
        self.snapshots = SnapshotLog()
        self.streams = StreamMonitor(plan, cluster.monitor, cluster.client, emit, clock)
        """Runs the workload's watchers and leases."""
        self.settings = settings
        self._write_errors = WriteErrors(report_finding)
        self.report_write_error = self._write_errors.report
        self.writer = ResultWriter(settings, cluster.summary, self.report_write_error)
        """Has no reference to the run, since the check for late writes keeps it."""
        self._engine = engine
        self._cluster = cluster
        self._monitor = cluster.monitor
        self._emit = emit
        self._clock = clock
        self.post_sample = threadsafe(self.record_sample)
        """Hands a second's sample to the session's loop. Called on the engine's thread; returns at once."""
        self._next_row = NextTimelineRow(cluster.monitor, clock())
        self._activity = RunActivity(cluster.monitor.metrics)
        self._generator_bound_rule = GeneratorBoundDetector(plan, has_remote_workers=bool(settings.expect_workers))
        self._generator_use = GeneratorUseTotals()
        self._trend = TrendDetector()
        self._monitoring_overhead: MonitoringLoad | None = None
        self._quota_guard = QuotaGuard(free_quota or QuotaSpace(), plan.value_bytes)
        self._quota_stop_reason = ""
        self.failures = RunFailures(plan)
        self.thresholds = tuple(thresholds)
        self._open_election_origin: float | None = None
        self.load = RunLoad(plan, engine, emit, clock)
        self._files: RunFiles | None = None
        self._thresholds = ThresholdMonitor(thresholds, plan.scenario, engine, cluster.monitor, emit, clock)

    @property
    def folder(self) -> RunFolder | None:
        """The run's own folder; None if it could not be created."""
        return self.writer.folder

    @property
    def has_made_no_progress(self) -> bool:
        """Whether the progress check has found a violation, which ends the run."""
        return self.progress is not None and bool(self.progress.violations)

    # -- events during the run

    def record_event(self, event: Event) -> None:
        elections = len(self.timeline.elections)
        self.timeline.add_event(event)
        match event:
            case FaultCaused(fault):
                self.record_load_start()
                self._next_row.notes.append(fault_text(fault))
            case ElectionMeasured(election) if len(self.timeline.elections) > elections:
                self._next_row.notes.append(election_mark(election))
            case ElectionAdvanced(election):
                self._open_election_origin = election.origin
            case RateChanged(rate=rate):
                self._next_row.notes.append(rate_change_text(rate))
            case UsersChanged(users=users):
                self._next_row.notes.append(user_change_text(users))
            case NodesSampled():
                self.nodes.record(event)
            case WritesAcknowledged(open_window=window) if window is not None:
                self._next_row.has_downtime = True

    def record_load_start(self) -> None:
        """Store the time at which the first users started, once the engine knows it."""
        if self.faults.began is None:
            self.faults.began = self._engine.run_began

    async def record_downtime(self, stop: asyncio.Event) -> None:
        """Compute `outages` after the load, once the writes that hang in them have ended or ``stop`` is set."""
        assert self.outcome is not None
        began = self.outcome.first_request_at(self.plan.warmup_s)
        self.standstills.conclude()
        windows = await self._monitor.final_downtime(began, stop)
        under_load = [window for window in windows if window.began_under_load(self.outcome.stopped_at)]
        self.outages = self.timeline.outages_of(under_load, began, self.outcome.ended, self.outcome.ended)

    def unobserved_between(self, start: float, end: float) -> list[Unobserved]:
        """Leave out the time in which our own faults took every node away: we know what the cluster did then."""
        return [
            gap
            for gap in self.timeline.unobserved(start, end)
            if gap.cause is not Blindness.UNREACHABLE or not self.faults.took_all_nodes_by(gap.start + MIN_UNOBSERVED_S)
        ]

    def _read_availability_by_node(self, outcome: RunOutcome, *, from_read_check: bool) -> tuple[NodeAvailability, ...]:
        failed = {totals.node: totals.reads_failed for totals in outcome.by_node}
        basis = Basis.READS if from_read_check else Basis.POLLS
        span = (outcome.started, outcome.ended)
        found = self.availability.between(*span, basis, self.timeline.unobserved(*span))
        return tuple(replace(node, reads_failed=failed.get(node.node, 0)) for node in found)

    def record_sample(self, sample: SecondSample) -> None:
        """Give a second's sample to the run's files and checks, and emit it as `SampleRecorded`."""
        view = self._monitor.view
        cpu_sample = self._cluster.generator_monitor.latest
        self._cluster.generator_monitor.align_with_samples(sample.end)
        disturbance = self.standstills.record(sample)
        self._track_generator_cpu_limit(sample, cpu_sample)
        if self._files is not None:
            self._files.write_latencies(sample)
        self._thresholds.check_second(sample, self.timeline.elections, disturbance, running=self.outcome is None)
        if disturbance is None:
            self._trend.add(sample)
        self.snapshots.add_second(sample)
        self._stop_before_quota_is_full(sample)
        self.failures.record(sample, disturbance)
        if self.progress is not None and not self.plan.workload.locustfile:  # whose requests only it can repeat
            for kind, counts in sample.operations.items():
                self.progress.operations.record_second(kind, sample.start, counts.ok, counts.failed)
        self._warn_of_connection_limit()
        self._cluster.incidents.on_sample(with_observed_stall(sample, disturbance))
        sample = sample.compacted()
        generator_limit = self._generator_bound_rule.ongoing
        self._emit(SampleRecorded(self.plan.scenario, sample, view.leader, view.term, cpu_sample, generator_limit))
        self._write_timeline_row(sample, view, cpu_sample)
        self._activity.add_second(sample.start)

    def unexplained_failures(self) -> list[FailedRequests]:
        """Return the requests that failed outside any fault or election, second by second, without the warm-up."""
        elections = election_periods(self.timeline.elections, self._open_election_origin)
        return unexplained_failures(self.failures.of_cluster, [*self.faults.periods(), *elections])

    def _stop_before_quota_is_full(self, sample: SecondSample) -> None:
        fits = self._quota_guard.add_second(sample.writes_ok, self._cluster.dataset.quota.estimate)
        if not (self._quota_stop_reason or self.outcome or fits):
            self._quota_stop_reason = "its writes were about to use up the cluster's quota"
            self._emit(NoticeGiven(Level.WARNING, f"{self.name} is stopped: {self._quota_stop_reason}", self._clock()))
            self._engine.stop_run()

    def _warn_of_connection_limit(self) -> None:
        """Warn of repeated resets: a node that dies resets connections once, but one at its limit keeps doing so."""
        setting = self._cluster.system.facts.connection_limit_setting
        if setting and self.failures.consecutive_seconds_with_resets == _SECONDS_WITH_RESETS_FOR_WARNING:
            text = f"a node keeps resetting connections: this address has probably reached its {setting}"
            self._emit(NoticeGiven(Level.WARNING, text, self._clock()))

    def _track_generator_cpu_limit(self, sample: SecondSample, cpu_sample: GeneratorSample | None) -> None:
        is_first_time = self._generator_bound_rule.verdict is None
        self._generator_use.add(sample, cpu_sample)
        if self.standstills.is_only_limit(sample, cpu_sample) or not self._generator_bound_rule.add(sample, cpu_sample):
            return
        bound = self._generator_bound_rule.ongoing
        assert bound is not None
        self._next_row.notes.append(f"{Reason.GENERATOR_BOUND}: {bound.reason}")
        if is_first_time:
            self._emit(GeneratorLimitReached(self.plan.scenario, self._clock(), bound))

    def _write_timeline_row(self, sample: SecondSample, view: ClusterView, cpu_sample: GeneratorSample | None) -> None:
        marks, had_downtime = self._next_row.take_marks(sample, self.timeline.windows)
        if self._files is not None:
            scrapes = self._next_row.take_scrapes()
            self._files.timeline.append_row(sample, view, marks, had_downtime, cpu_sample, scrapes, self.nodes.latest)
            self._files.report_write_errors()

    # -- the run and its end

    @contextmanager
    def recording(self) -> Iterator[RunPlan]:
        """Record samples within this context, and yield the plan with ``csv_prefix`` set for Locust's CSV files. The
        caller sets `outcome` inside; the files get their final names at the end. File errors don't stop the run."""
        at = self._clock()
        files = self._files = RunFiles(
            self.plan,
            self.settings,
            self.folder,
            self.name,
            self.stem,
            self._monitor.nodes,
            at,
            self.report_write_error,
        )
        self._cluster.generator_monitor.begin_run()
        self._cluster.node_reader.request_reading()
        used_before = self._monitor.monitoring_overhead()
        self._thresholds.emit_initial_state()
        try:
            try:
                yield replace(self.plan, csv_prefix=files.locust_csv_prefix)
            finally:
                files.close()
                self._cluster.node_reader.request_reading()
                self._monitoring_overhead = self._monitor.monitoring_overhead().since(used_before)
            if self.outcome is not None:
                self.outcome = files.publish(self.outcome)
        finally:
            files.remove_scratch()

    def build_result(
        self,
        verification: Verification | None,
        registry: tuple[str, ...],
        *,
        reads_verdict: ReadsVerdict | None = None,
        written_bytes: int | None = None,
        planned_stop: bool = False,
        interrupted: bool = False,
    ) -> ScenarioResult:
        """Build the run's result without saving it. ``registry`` holds the path of the file that lists the seeded keys,
        if there is one. ``planned_stop`` means that the run had no duration and was stopped as intended.
        ``interrupted`` means that the program was ended during the run."""
        assert self.outcome is not None
        aborted = self._thresholds.abort_reason or self._quota_stop_reason
        outcome = self.outcome
        if planned_stop and not aborted:
            outcome = replace(outcome, stopped_early=False)
        began = outcome.first_request_at(self.plan.warmup_s)
        trend = self._trend_unless_disturbed(outcome)
        saved = saved_parameters_of(self.plan)
        result = ScenarioResult(
            **{name: saved[name] for name in USED_PARAMETERS},
            name=self.name,
            scenario="" if self.name == self.plan.scenario else self.plan.scenario,
            tier=self.settings.tier,
            users=outcome.shape_users or self.plan.users,
            duration_s=outcome.ended - outcome.started,
            payload_bytes=self.plan.value_bytes,
            entries_before=self.entries_before,
            outcome=outcome,
            elections=with_run_limit(self.timeline.elections),
            membership_changes=self.timeline.watched.member_changes,
            returns=self._recoveries(),
            outages=tuple(map(self.timeline.with_diagnosis, self.outages)),
            unobserved=self.standstills.added_to(self.timeline.unobserved(began, outcome.ended), began, outcome.ended),
            availability=self._read_availability_by_node(outcome, from_read_check=reads_verdict is not None),
            verification=verification,
            findings=(*self.findings, INTERRUPTION) if interrupted and outcome.stopped_early else tuple(self.findings),
            reads_verdict=reads_verdict,
            files=(*(str(file) for file in outcome.files), *registry),
            workload=self.plan.workload.description,
            request_timeout_s=self.plan.request_timeout_s,
            rate_changes=self.load.rate_changes(outcome.started),
            user_changes=self.load.user_changes(outcome.started),
            generator=self._generator_use.summary(),
            watch=self._monitoring_overhead,
            generator_bound=self._generator_bound_rule.verdict,
            note=run_note(outcome, aborted, trend),
            faults=self.faults.as_results(began),
            fault_schedule=format_schedule(self.faults.schedule),
            written_bytes=written_bytes,
            strict=self.settings.strict,
            is_trial=self.is_trial,
            trend=trend,
            longest_failure_s=self.failures.longest_s or None,
            strict_reads=self.settings.check_reads == "strict",
            caveat=self._quota_stop_reason,
            write_pauses_s=self._write_pauses_s(outcome),
        )
        result = self._with_facts_of_cluster(result, began)
        result = with_what_gaps_can_hide(
            result,
            self.unobserved_between(began, outcome.ended),
            self.timeline,
            self._monitor.observation.missed_terms,
            self._cluster.incidents.current_election(),
        )
        return replace(result, thresholds=self._thresholds.final_results(result))

    def _write_pauses_s(self, outcome: RunOutcome) -> tuple[float, ...]:
        """Leave out the pauses within an outage, such as a user's back-off."""
        pauses = self._monitor.recorder.stream.record.pauses_between(outcome.started, outcome.stopped_at)
        return tuple(
            round(end - start, 3)
            for start, end in pauses
            if not any(outage.start <= start and end <= outage.latest_end for outage in self.outages)
        )

    def _trend_unless_disturbed(self, outcome: RunOutcome) -> Trend | None:
        if self.faults.cycles or any(outage.lasting for outage in self.outages):
            return None
        puts = None if self.plan.workload.locustfile else outcome.operations.get(OperationKind.PUT)
        return self._trend.trend(self.entries_before, puts.ok if puts else 0)

    def _with_facts_of_cluster(self, result: ScenarioResult, began: float) -> ScenarioResult:
        """Add what is known of the system and its nodes. ``began`` is the start of the warm-up."""
        outcome = result.outcome
        written_bytes = self.plan.payload_bytes if outcome.writes_ok else 0
        return replace(
            result,
            node_metrics=self._node_metrics(outcome),
            node_resources=self.nodes.resources(outcome, self._cluster.monitor.membership.endpoints_without_proxies),
            fsync=self._cluster.fsync,
            protocol=self.plan.access.protocol,
            remarks=self._cluster.system.facts.remarks_on(written_bytes, self.plan.access.protocol),
            node_names=display_names(self._monitor.nodes, self._monitor.health.current),
            node_times=node_times(self.timeline, began, self._clock()),
            read_role=self._read_role(result),
            snapshots=self.snapshots.between(outcome.started, outcome.ended),
        )

    def _read_role(self, result: ScenarioResult) -> ReadRole | None:
        nodes_read = {totals.node for totals in result.outcome.by_node if totals.reads}
        had_election = any(not election.stalled for election in result.elections)
        if had_election or not nodes_read.issubset(self._monitor.membership.endpoints_without_proxies):
            return None
        return read_role_of(nodes_read, self._monitor.view.leader)

    def _recoveries(self) -> tuple[NodeRecovery, ...]:
        """Return the nodes' recoveries, with the steps so far of those that are still being measured."""
        undos = (fault for fault in self.timeline.faults if fault.kind not in ALL_FAULTS)
        known = {(recovery.node, recovery.at): recovery for recovery in self.timeline.recoveries}
        for recovery in filter(None, map(self._cluster.incidents.recovery_after, undos)):
            known.setdefault((recovery.node, recovery.at), recovery)
        return tuple(sorted(known.values(), key=lambda recovery: recovery.at))

    def _node_metrics(self, outcome: RunOutcome) -> tuple[NodeMetrics, ...]:
        began = outcome.first_request_at(self.plan.warmup_s)
        found = {node: self._activity.of_node(node, began, outcome.ended) for node in self._monitor.nodes}
        return tuple(NodeMetrics(node, activity) for node, activity in found.items() if activity is not None)

    def save(
        self,
        result: ScenarioResult,
        earlier: Sequence[ScenarioResult] = (),
        compare: Callable[[ScenarioResult], ScenarioResult] = lambda result: result,
    ) -> ScenarioResult:
        """Save the run's result in its folder, and publish it together with its ``earlier`` repeats, as ``compare``
        returns them. Return what was published, with its file names. A file that can't be written is a finding."""
        result = replace(result, run_id=self.folder.id if self.folder is not None else "")
        for _ in range(2):  # after an error, the verdict in the other files must say that one is missing
            errors = tuple(self._write_errors.messages)
            own = replace(result, findings=(*result.findings, *map(unsaved_file_finding, errors)))
            whole = compare(repeated([*earlier, own]))
            self.writer.save_scenario(own if earlier else whole)
            whole = self.publish(whole)
            if len(self._write_errors.messages) == len(errors):
                break
        if result.outcome.invalid:
            text = f"{self.plan.scenario}: the results are invalid: {result.outcome.invalid}"
            self._emit(NoticeGiven(Level.ERROR, text, self._clock()))
        return whole

    def publish(self, result: ScenarioResult) -> ScenarioResult:
        return self.writer.publish_scenario(result, self.step_stem)


def name_of_run(plan: RunPlan) -> str:
    # the number of users of an open loop follows from its rate, so it is not part of the name
    return name_with_users(plan.scenario, plan.users) if plan.rate is None else plan.scenario


def saved_parameters_of(plan: RunPlan) -> dict[str, Any]:
    """Return a run's saved parameters by name, with None for those that have no effect on this run."""
    return {name: getattr(plan, name) for name in SAVED_PARAMETERS} | {
        "payload_bytes": plan.value_bytes or None,
        "payload_kind": plan.payload_kind if plan.write_share > 0 else None,
        "reads": plan.reads if plan.target is Target.ANY else None,
        "writes": plan.writes_to if plan.write_share > 0 else None,
        "keepalive_s": None if plan.routing is Routing.HEALTHY else plan.keepalive_s,
    }
