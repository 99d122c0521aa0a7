"""Follows faults, measures elections and node recoveries, and reports them to the front end and the run.

An election is identified by its ``origin``, the time at which it began. It is reported when it has ended, and again
whenever more becomes known:

- how many writes it left stalled, which hang long after other writes succeed again (`StalledWriteCounter`);
- its *client stall*, the longest time that a user of the load waited because of it (`StallLog`);
- a correction of its write downtime;
- further evidence from polls, logs and metrics (`ElectionRecords`).

While all nodes are away or have only just returned, it is *undecided* whether the whole cluster was restarted. An
election in progress is neither reported nor ended until that is known.
"""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace

from confman_tui.checks.reads.availability import ReadAvailability
from confman_tui.checks.stalled_writes import StalledWriteCounter
from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.cluster.downtime.write_stream import WriteActivity
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.logged_errors import ErrorTally
from confman_tui.cluster.node_logs import LoggedError, LogState
from confman_tui.cluster.states import ClusterView, Fact, Poll
from confman_tui.cluster.unobserved import Blindness, Unobserved, own_stalls_among
from confman_tui.core.clock import Clock
from confman_tui.core.periods import covered_s
from confman_tui.elections.election import Election, as_shown_by_logs
from confman_tui.elections.evidence.recorded import EVIDENCE_DEADLINE_S
from confman_tui.elections.record.limits import with_event_limit
from confman_tui.elections.record.sources import ElectionSources
from confman_tui.elections.text.of_logs import unread_logs_text
from confman_tui.elections.tracking.claims import LeaderClaims
from confman_tui.elections.tracking.meter import ElectionMeter
from confman_tui.elections.write_downtime import with_current_downtime
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.faults.recovery_timer import RecoveryTimer
from confman_tui.faults.report import graceful_kill
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.register import OWN_COPY_READER
from confman_tui.measurement.sample import SecondSample
from confman_tui.results.snapshots import SnapshotLog
from confman_tui.results.timeline.roles import MAX_RECORDS
from confman_tui.results.timeline.run_timeline import elected_at
from confman_tui.results.trail_sizes import TrailSizes
from confman_tui.session.events import (
    CpuUseSampled,
    ElectionAdvanced,
    ElectionEventsAdded,
    ElectionMeasured,
    Event,
    FaultCaused,
    Level,
    LogSourcesChanged,
    NoticeGiven,
    RaftEventsLogged,
    ReturnMeasured,
    Sink,
)
from confman_tui.session.monitors.change_listener import ChangeListener
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.session.monitors.election_records import ElectionRecords
from confman_tui.session.monitors.fault_tracker import FaultTracker
from confman_tui.session.monitors.restart_monitor import RestartMonitor
from confman_tui.session.monitors.stall_log import StallLog


class IncidentTracker(ChangeListener):
    """Receives the monitor's observations and measures the faults, elections and recoveries in them. Used on the
    session's loop, except for the thread-safe ``injector``."""

    def __init__(
        self,
        monitor: Monitor,
        injector: FaultInjector,
        emit: Sink,
        clock: Clock,
        election_timeout_ms: tuple[int, int] | None = None,
        *,
        is_watch: bool = False,
        owns_nodes: bool = False,
    ) -> None:
        """``election_timeout_ms`` is the range that this program has given the nodes, if it has. ``owns_nodes``:
        whether it runs them, so that nobody else can restart them."""
        self.snapshots: SnapshotLog | None = None
        """Collects the Raft snapshots of the current run; None outside a run."""
        self.trail_sizes = TrailSizes()
        self.errors_by_node: defaultdict[str, ErrorTally] | None = None
        """Collects the errors that the nodes log in the current run; None outside a run."""
        self._owns_nodes = owns_nodes
        self._monitor = monitor
        self.injector = injector
        self._emit = emit
        self._clock = clock
        self._availability: ReadAvailability | None = None
        """Tracks when each node could serve reads in the current run; None outside a run."""
        facts = monitor.facts
        self._election_meter = ElectionMeter(
            injector.log,
            monitor.recorder.stream,
            facts.longest_election_timeout_s,
            transfers=facts.transfers_leadership,
            resigns=facts.is_plugin,
            usual_election_s=facts.usual_election_s,
        )
        self._records = ElectionRecords(
            ElectionSources(facts.title, facts.longest_election_timeout_s, election_timeout_ms)
        )
        self._stalled_write_counter = StalledWriteCounter(monitor.recorder.slow_writes)
        self.stalls = StallLog()
        """How long the load's users were blocked, second by second."""
        self._elections_awaiting_stall: dict[float, Election] = {}
        """The elections, by start time, for which it is not yet known how long they blocked clients."""
        self.elections: list[Election] = []
        self.leader_claims = LeaderClaims()
        self.restarts = RestartMonitor(emit, clock, self._accounts_for_absent_nodes, is_measuring=is_watch)
        self._recovery_timer = RecoveryTimer(monitor.recorder.stream)
        monitor.listener = self
        monitor.register_listeners.append(self._on_register_operation)
        self.fault_tracker = FaultTracker(monitor, injector, self._recovery_timer, self.record_and_emit)
        self.recoveries: list[NodeRecovery] = []
        self._has_warned_of_silent_logs = False

    @property
    def faults(self) -> list[Fault]:
        """The faults that took effect and the actions that undid them, in order."""
        return self.fault_tracker.log.observed_faults()

    def set_run(self, availability: ReadAvailability | None) -> None:
        """Pass the observations on to a run's ``availability``; None when the run has ended."""
        self._availability = availability
        self.restarts.is_measuring = availability is not None

    def _accounts_for_absent_nodes(self) -> bool:
        """Return whether it is this program's doing if all nodes are down, and so no restart by somebody else."""
        voters = self._monitor.membership.voters
        return self._owns_nodes or all(self.injector.log.unrecovered(voter.endpoint) for voter in voters)

    # -- observations

    def record_and_emit(self, event: Event) -> None:
        """Pass on an event of another monitor, and keep what it may show of an election."""
        match event:
            case RaftEventsLogged(events, messages):
                self._records.sources.add_new_messages(messages)
                self._records.sources.add_logged(events)
                self.trail_sizes.add_logged(events)
                if self.snapshots is not None:
                    self.snapshots.add_logged(events, self._monitor.view.leader)
                return  # the front ends get them as part of an election
            case LogSourcesChanged(sources, at):
                self._records.sources.set_log_sources(sources, at)
            case FaultCaused(fault):
                self._records.sources.add_fault(fault)
            case CpuUseSampled(sample):
                self._records.sources.add_cpu(sample.at, sample.seconds, sample.node_cpu, sample.machine_cpu)
        self._emit(event)

    def on_logged_errors(self, errors: Sequence[LoggedError], may_quote: bool) -> None:
        self._monitor.health.record_logged_errors(errors, may_quote)
        self.fault_tracker.record_logged_errors(errors, may_quote)
        if self.errors_by_node is not None:
            for error in errors:
                self.errors_by_node[error.node].add(error, may_quote=may_quote)

    def on_scrape(self, scrape: NodeScrape) -> None:
        self._records.sources.add_scrape(scrape)
        self.restarts.detector.record_scrape(scrape)

    def on_poll(self, poll: Poll) -> None:
        self.fault_tracker.log.record_poll(poll)
        self._election_meter.record_poll(poll)
        self.leader_claims.record_poll(poll)
        self.restarts.detector.record_poll(poll)
        self._recovery_timer.record_poll(poll, self._monitor.view)
        if self._availability is not None:
            self._availability.record_poll(poll)

    def _on_register_operation(self, operation: Operation) -> None:
        """Use a read or write of a test key (register) to time node recoveries and measure read availability."""
        self._recovery_timer.on_operation(operation)
        is_ordinary_read = operation.kind is Kind.REGISTER_READ and operation.client != OWN_COPY_READER
        if self._availability is not None and is_ordinary_read:
            self._availability.record_read(operation)

    def on_view(self, view: ClusterView) -> None:
        self._records.sources.add_view(view)
        self.fault_tracker.on_view(view)
        if (restart := self.restarts.on_view(view)) is not None:
            self._records.sources.add_restart(restart)
        self._election_meter.on_agreement(
            self._monitor.view_machine.agreed_leader, self._monitor.view_machine.agreed_since
        )
        self._election_meter.on_view(view)

    def on_unobserved(self, interval: Unobserved) -> None:
        self._records.sources.add_unobserved(interval)
        if interval.cause is Blindness.NOT_POLLED:
            self.fault_tracker.extend_time_limits(interval.seconds - interval.asleep_s)

    def on_fact(self, fact: Fact) -> None:
        """Pass a single observed change of the cluster, such as a lost leader, to the election measurement."""
        self._report_elections(self._election_meter.on_fact(fact))
        if (election := self._unfinished_election()) is not None:
            self._recovery_timer.on_election(election, finished=False)
            if not self.restarts.is_undecided:
                self._emit(ElectionAdvanced(self._records.of_unfinished(election, self._clock())))

    def on_writes(self, drained: WriteActivity) -> None:
        """Advance the election and recovery measurements to the time of ``drained``, the latest batch of writes."""
        self._report_elections(self._election_meter.tick(drained.at, may_end=not self.restarts.is_undecided))
        self._revise_elections((*drained.closed, *drained.revised, *drained.disproved))
        if self.stalls.idle and not self._monitor.recording_writes:
            self._report_elections_with_client_stalls(final=True)
        self._report_elections(self._stalled_write_counter.updated_elections(drained.at), stalled_writes_added=True)
        for recovery in self._recovery_timer.tick(drained.at):
            self._report_recovery(self._with_own_stall(recovery))
        if self._records.is_update_due(drained.at):
            self._update_records(is_concluding=False)

    def on_conclusion(self) -> None:
        if self.restarts.is_undecided:
            self._report_elections(self._election_meter.tick(self._clock()))
        self._report_elections(self._election_meter.conclude(self._clock()))

    def update_election_events(self) -> None:
        """Report all that is known of the recent elections and downtime, because a result is about to be built."""
        self._update_records(is_concluding=True)

    def _update_records(self, *, is_concluding: bool) -> None:
        """Report the recent elections and downtime to which polls, logs or metrics have added something."""
        now = self._clock()
        unfinished = None if self.restarts.is_undecided else self.current_election()
        windows = self._monitor.downtime.since((now if unfinished is None else unfinished.origin) - EVIDENCE_DEADLINE_S)
        for update in self._records.updates(self.elections, unfinished, windows, now, is_concluding=is_concluding):
            if isinstance(update, ElectionEventsAdded):
                self._replace_election(update.election)
            self._emit(update)
        if self.elections and not self._has_warned_of_silent_logs:
            self._warn_of_silent_logs(self.elections[-1])

    def _warn_of_silent_logs(self, election: Election) -> None:
        if silent := [source for source in election.context.unread_logs if source.state is LogState.COMMAND_SILENT]:
            self._has_warned_of_silent_logs = True
            self._emit(NoticeGiven(Level.WARNING, unread_logs_text(silent, self._monitor.node_names), self._clock()))

    def _replace_election(self, election: Election) -> None:
        self.elections = [election if known.origin == election.origin else known for known in self.elections]
        if election.origin in self._elections_awaiting_stall:
            self._elections_awaiting_stall[election.origin] = election

    def _revise_elections(self, windows: Sequence[WriteWindow]) -> None:
        """Report the elections again whose write downtime has changed with one of these periods."""
        for known in self.elections if windows else ():
            if not any(known.origin < (window.end or 0.0) and window.start <= elected_at(known) for window in windows):
                continue
            election = with_current_downtime(known, self._monitor.recorder.stream)
            if election.without_writes_s != known.without_writes_s:
                self._replace_election(election)
                self._emit(ElectionMeasured(election, downtime_revised=True))

    def on_sample(self, sample: SecondSample) -> None:
        for start, end, ok, failed in sample.reads_within:
            self._election_meter.add_reads(start, end, ok, failed)
        self._election_meter.set_load_stop(sample.stopped_at)
        if sample.named:  # a locustfile's writes are only counted, and not reported one by one
            writes_by_slice = {part.number: part.writes_ok for part in sample.slices}
            self._monitor.recorder.stream.history.add_counts(writes_by_slice, sample.end)
        self.stalls.add(sample)
        self._report_elections_with_client_stalls(final=False)

    def _report_elections_with_client_stalls(self, *, final: bool) -> None:
        """Report each election again whose client stall has ended. With ``final``, stop waiting for the others too."""
        for waiting in tuple(self._elections_awaiting_stall.values()):
            election = self.stalls.with_client_stall(waiting, final=final)
            was_stall_added = election is not waiting
            if was_stall_added or final:
                del self._elections_awaiting_stall[election.origin]
            if was_stall_added:
                self.elections = [election if other is waiting else other for other in self.elections]
                self._emit(ElectionMeasured(election, stall_ended=True))

    def load_changed(self) -> None:
        """Note that writers started or stopped, so that throughput before and after is not compared."""
        at = self._clock()
        self._report_elections(self._election_meter.load_changed(at))
        self._stalled_write_counter.load_ended = True
        self.stalls.mark_load_ended()
        self._report_elections_with_client_stalls(final=True)
        self._recovery_timer.load_changed(at)

    def current_election(self) -> Election | None:
        """Return the election in progress, with the events that were last reported for it."""
        election = self._unfinished_election()
        return None if election is None else self._records.with_reported_events(election)

    def _unfinished_election(self) -> Election | None:
        election = self._election_meter.unfinished_election()
        return None if election is None else self.restarts.with_restart(election)

    def _report_elections(self, elections: Sequence[Election], *, stalled_writes_added: bool = False) -> None:
        """Complete each election with what else is known of it, store it in place of its earlier state, and emit it.
        ``stalled_writes_added`` means that they were reported before, and now have their count of stalled writes."""
        if not stalled_writes_added:
            elections = [self.restarts.with_restart(election) for election in elections]
        for reported in elections:
            measured = self._election_meter.as_observed(reported, self._monitor.observation.unobserved)
            if stalled_writes_added:
                measured = with_current_downtime(measured, self._monitor.recorder.stream)
            election = self._stalled_write_counter.with_stalled_writes(measured)
            election = as_shown_by_logs(self._records.of_finished(election, self.elections))
            warning = graceful_kill(election)  # the killed leader had a successor as quickly as after a graceful stop
            if warning and all(known.origin != election.origin for known in self.elections):
                self._emit(
                    NoticeGiven(Level.WARNING, warning.sentence(NO_NAMES), self._clock(), statement=warning.saved())
                )
            had_client_stall = any(known.origin == election.origin and known.client_stall_s for known in self.elections)
            if had_client_stall:
                election = self.stalls.with_client_stall(election, final=True)
            else:
                self._elections_awaiting_stall[election.origin] = election
            self.elections = [other for other in self.elections if other.origin != election.origin]
            self.elections.append(election)
            if len(self.elections) > MAX_RECORDS:  # an election that old loses its list of events
                self.elections[-MAX_RECORDS - 1] = with_event_limit(self.elections[-MAX_RECORDS - 1], 0)
            self._recovery_timer.on_election(election, finished=True)
            self._emit(ElectionMeasured(election, freed=stalled_writes_added))

    def recovery_after(self, undo: Fault) -> NodeRecovery | None:
        """Return the node's recovery measured so far since ``undo``; None if that action undid no fault."""
        other = next((other for other in self.recoveries if (other.node, other.at) == (undo.node, undo.at)), None)
        recovery = other or self._recovery_timer.partial_recovery(undo)
        return recovery and self._with_own_stall(recovery)

    def _with_own_stall(self, recovery: NodeRecovery) -> NodeRecovery:
        """Add for how much of the recovery this program itself was suspended or stalled, and so observed nothing."""
        stalls = own_stalls_among(self._monitor.observation.unobserved.of_cluster(recovery.at))
        return replace(recovery, unobserved_s=covered_s(stalls, recovery.at, recovery.at + (recovery.total_s or 0.0)))

    def _report_recovery(self, recovery: NodeRecovery) -> None:
        self._monitor.observer.end_recovery_tracking(recovery.node)
        key = (recovery.node, recovery.at)
        self.recoveries = [other for other in self.recoveries if (other.node, other.at) != key]
        self.recoveries.append(recovery)
        self._emit(ReturnMeasured(recovery))
