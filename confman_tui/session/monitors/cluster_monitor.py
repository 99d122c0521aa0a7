"""Monitors one cluster: turns status polls and acknowledged writes into events. Used on one event loop.

The *observer* is a child process. It polls each node's status, and sends the *probe*: small writes that detect write
downtime. The *view* (`ClusterView`) is the state of all nodes that follows from the polls, and a `Fact` is one change
of it, such as a lost leader.

Two things come in:

- Polls. The observer's process delivers each to `Monitor._on_poll`. That updates the view, and then tells the load's
  engine, the session's `ChangeListener` (elections, faults), the front ends (`ClusterChanged`) and health, in this
  order.
- Writes, of the load and of the observer's probe. They gather in the `HistoryRecorder`, from which
  `Monitor.drain_writes` collects them several times a second, to report their counts and any write downtime.

The rest of the session asks the monitor what is known of the cluster, or waits until the view meets a condition.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING

from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.clients.errors import UnknownSystemError
from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.clients.poll_kind import PollKind
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.cluster.health.tracker import HealthTracker
from confman_tui.cluster.health.unlisted_leader import CommandWithNode
from confman_tui.cluster.member_changes import membership_changes
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.metrics.history import MetricsHistory
from confman_tui.cluster.observation import LeaderLossFilter, Observation
from confman_tui.cluster.polling_mode import MonitoringLoad
from confman_tui.cluster.state_text import cluster_state_text
from confman_tui.cluster.states import ClusterView, Fact, FactKind, NodeState, Poll
from confman_tui.cluster.unobserved import Blindness, Unobserved, own_stalls_among
from confman_tui.cluster.view import ViewMachine
from confman_tui.core.child_process.start import StartChild, start
from confman_tui.core.clock import Clock, now, suspended_s
from confman_tui.core.errors import Bottleneck, ClusterError
from confman_tui.core.event_loop import cancel_and_wait, sleep_or_until_set, start_task, threadsafe
from confman_tui.core.machine.core_wait import StarvationMeter, cause_of_starvation, run_queue_wait_s
from confman_tui.core.machine.cpu_use import CpuUse
from confman_tui.core.shared_times import SharedWriteTimes
from confman_tui.core.silence import MIN_UNOBSERVED_S
from confman_tui.faults.recovery_steps import RecoveryReads
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import Operation
from confman_tui.observer.client import Observer
from confman_tui.observer.messages import MembersRead, ObserverOptions
from confman_tui.results.timeline.observed_events import ClusterChanged, FactObserved, TimeNotObserved
from confman_tui.session.monitor_events import Level, MetricsScraped, NoticeGiven, PollingModeChanged
from confman_tui.session.monitors.change_listener import ChangeListener
from confman_tui.session.monitors.downtime_reporter import DowntimeReporter
from confman_tui.session.monitors.health_monitor import HealthMonitor
from confman_tui.session.monitors.loop_lag import LoopLagMeter
from confman_tui.systems import SYSTEMS
from confman_tui.systems.plugins.adapter import reads_own_copies, reports_contacts
from confman_tui.systems.signs import signs_of

if TYPE_CHECKING:
    from confman_tui.faults.fault_log import FaultLog
    from confman_tui.session.events import Sink


DRAIN_INTERVAL_S = 0.2
"""How often finished writes are collected (drained) during fast polling and outside runs."""
QUIET_RUN_DRAIN_INTERVAL_S = 0.5
"""The drain interval during an undisturbed run: longer, because each wake-up of the event loop delays a request."""
_MAX_FRESH_POLL_AGE_S = 0.25
"""An older poll does not show that the observer still runs."""
UNCHANGED_VIEW_EMIT_INTERVAL_S = 1.0
"""How often the front ends get the view while nothing but its latencies changes."""
FAST_POLLING_WAIT_S = 0.3
"""The max time that a fault is delayed for fast polling to start and record the state just before the fault."""
HEALTH_CONCLUSIVE_TIMEOUT_S = 8.0
"""How long health may stay undecided: enough for two checks to time out, or to detect a stuck applied index."""


class Monitor:
    """Polls the nodes and probes writes from `start` to `stop`, and emits what it observes."""

    listener: ChangeListener = ChangeListener()
    """Receives the observations; set it before `start`."""
    recording_writes = False
    """Whether each probe write (a small write that detects downtime) gets a unique key and is recorded."""
    register_listeners: list[Callable[[Operation], None]]
    """Callbacks for each finished read or write of a register (a key that tests for stale reads); must not block."""
    _view_emitted_at = 0.0
    _why_polls_not_sent = ""
    """The limit of this machine, such as no free port, that prevented the latest poll; empty if it was sent."""
    _refused_at = 0.0
    """When a poll was last throttled or denied."""

    def __init__(
        self,
        options: ObserverOptions,
        emit: Sink,
        on_view: Callable[[ClusterView], None],
        clock: Clock = now,
        start_child: StartChild = start,
        *,
        has_workers: bool = False,
        chosen_names: Mapping[str, str] | None = None,
        command_with_node: CommandWithNode | None = None,
    ) -> None:
        """Prepare to poll. ``on_view`` gets the view after each poll, before any other listener."""
        system = SYSTEMS[options.access.system]
        self.facts = system.facts
        """The fixed properties of the system under test, such as its title and election timeout."""
        self._reads_own_copies = reads_own_copies(system)
        self._emit = emit
        self._on_view = on_view
        self._clock = clock
        self.view_machine = ViewMachine(options.membership or options.nodes)
        """The state machine that derives the view of the cluster from the polls."""
        self.observation = Observation(options.pace, self._explain_stall)
        """Finds the times in which the cluster was not observed."""
        self._leader_loss_filter = LeaderLossFilter()
        write_times = SharedWriteTimes()
        self.recorder = HistoryRecorder(
            write_times, threadsafe(self._poll_faster), probe_timeout_s=options.probe_timeout_s, has_workers=has_workers
        )
        self.downtime = DowntimeReporter(self.recorder, emit, clock)
        self._loop_lag = LoopLagMeter(clock, self._is_undisturbed_run, on_freeze=self._on_loop_frozen)
        self.polling_intervals = options.pace
        self.metrics = MetricsHistory()
        tracker = HealthTracker(
            self.facts.limits,
            checks=signs_of(system) is not None,
            links=options.metrics and bool(system.metrics.health.peers),
            reports_contacts=reports_contacts(system),
            advice_on=self.facts.advice_on,
            chosen_names=chosen_names,
            command_with_node=command_with_node,
        )
        self.health = HealthMonitor(tracker, emit, self._scrape_early)
        self._starvation = StarvationMeter(self._observer_wait_s)
        self.machine: Callable[[], CpuUse | None] = lambda: None
        """Returns who has used this machine's CPU lately."""
        self.is_relay_stopped: Callable[[], bool] = lambda: False
        """Returns whether the relay is suspended: our process that carries local nodes' traffic, for link faults."""
        self.observer = Observer(
            options,
            self.recorder,
            write_times,
            self._on_poll,
            on_trouble=self._on_observer_ended,
            on_mode=self._on_polling_mode,
            clock=clock,
            on_register=self._on_register_operation,
            on_scrape=self._on_scrape,
            on_members=self._on_membership_read,
            start_child=start_child,
        )
        self.register_listeners = []
        self._certificate_errors_by_node: dict[str, str] = {}
        self._tasks: list[asyncio.Task[None]] = []
        self._poll_processed = asyncio.Event()
        self._fast_polling_began = asyncio.Event()

    def account_for_faults(self, log: FaultLog, *, owns_nodes: bool) -> None:
        """Explain what the polls show by this program's faults. Only its own nodes can be known to be powered off."""
        self.health.faults_in_effect = log.faults_in_effect
        if owns_nodes:
            self.view_machine.is_powered_off = log.has_all_processes_down

    # -- start and stop

    async def start(self) -> None:
        """Start polling, but not the write probe. Raises ClusterError if the polling process can't be started."""
        await self.observer.start()
        self._tasks = [
            start_task(self._drain_forever(), name="drain"),
            start_task(self._loop_lag.measure_forever(), name="lag"),
        ]

    async def stop(self) -> None:
        await cancel_and_wait(self._tasks)
        self._tasks = []
        await self.observer.stop()

    # -- polling speed

    async def start_fast_polling(self, reason: str) -> None:
        """Start fast polling before a fault; returns once each node was polled again, or after 0.3 s."""
        polls_before = self.observer.polls
        self.observer.poll_faster(reason, is_incident=True)

        def has_polled_each_node(view: ClusterView) -> bool:
            return self.fast_polling and self.observer.polls >= polls_before + len(self.nodes)

        await self.wait_for(has_polled_each_node, FAST_POLLING_WAIT_S)

    def _poll_faster(self, reason: str) -> None:
        self.observer.poll_faster(reason)

    def _scrape_early(self) -> None:
        if not self.fast_polling:  # fast polling scrapes the metrics each second anyway
            self.observer.scrape_all()

    def _emit_warning(self, text: str) -> None:
        self._emit(NoticeGiven(Level.WARNING, text, self._clock()))

    def _on_observer_ended(self, text: str) -> None:
        self.observation.record_observer_end()
        self._emit_warning(text)

    def _on_polling_mode(self, fast: bool, at: float, reason: str) -> None:
        if fast:
            self._fast_polling_began.set()
        self._emit(PollingModeChanged(fast, at, reason, self.polling_intervals))

    def _on_scrape(self, scrape: NodeScrape) -> None:
        self.metrics.add(scrape)
        self.health.tracker.record_scrape(scrape)
        self.listener.on_scrape(scrape)
        self._emit(MetricsScraped(scrape))

    def monitoring_overhead(self) -> MonitoringLoad:
        """Return the polling intervals, the counts of polls, probe writes and scrapes, and the time of fast polling."""
        observer = self.observer
        return MonitoringLoad(
            self.polling_intervals,
            observer.polls,
            observer.probe_writes,
            observer.fast_polling_seconds(),
            observer.scrapes,
        )

    # -- what is known

    @property
    def membership(self) -> Membership:
        return self.view_machine.membership

    @property
    def nodes(self) -> tuple[str, ...]:
        """All endpoints; ``--discover`` may add more."""
        return self.view_machine.membership.endpoints

    @property
    def view(self) -> ClusterView:
        return self.view_machine.view(self._clock())

    @property
    def node_names(self) -> NodeNames:
        return self.health.tracker.node_names(self.view)

    @property
    def recovery_reads(self) -> RecoveryReads:
        """The reads that a node gets whose fault is undone now."""
        if not self.observer.may_write:
            return RecoveryReads.NONE
        if self._reads_own_copies:
            return RecoveryReads.OWN_COPY
        return RecoveryReads.NONE if self.facts.leader_only else RecoveryReads.ORDINARY

    def write_endpoint(self) -> str | None:
        return self.view.write_endpoint

    def responding_or_all_nodes(self) -> tuple[str, ...]:
        """Return the responding nodes or, if there are none, all nodes, so that a recovery is noticed."""
        return self.responding_nodes() or self.nodes

    def responding_nodes(self) -> tuple[str, ...]:
        """Return the nodes whose last response was valid. Thread-safe."""
        return self.view.responding

    def describe_cluster_state(self) -> str:
        """Describe the cluster's state in one line, for a user who waits for a leader."""
        return cluster_state_text(self.view, self.node_names, self.facts.advice_on, self._why_polls_not_sent)

    def describe_unlisted_leader(self) -> str:
        """Say that the state is unknown without the leader's address, and how to give it; "" if that is not so."""
        finding = self.health.tracker.unlisted_leader(self.view)
        if finding is None:
            return ""
        return f"the cluster's state is unknown: {finding.text}. {finding.advice_with_command}"

    @property
    def why_no_leader(self) -> str:
        """`ClusterView.why_no_leader`, unless a member responds to other requests than the polls."""
        view = self.view
        members = self.health.tracker.assess(view).members
        if view.blindness is Blindness.UNREACHABLE and any(member.evidence.responds for member in members):
            return "the members that respond don't report their status"
        return view.why_no_leader

    def describe_missing_leader(self, waited_s: float) -> str:
        unlisted_leader_text = self.describe_unlisted_leader()
        if unlisted_leader_text:
            return unlisted_leader_text
        is_unreachable = self.view.blindness is Blindness.UNREACHABLE
        problem = f"{self.why_no_leader}, so no leader was seen" if is_unreachable else "no leader"
        return f"{problem} within {waited_s:g} s: {self.describe_cluster_state()}"

    async def wait_for(self, condition: Callable[[ClusterView], bool], timeout_s: float) -> bool:
        """Wait until the cluster view meets the condition; return False on timeout."""
        try:
            async with asyncio.timeout(timeout_s):
                while not condition(self.view):
                    self._poll_processed.clear()
                    await self._poll_processed.wait()
        except TimeoutError:
            return condition(self.view)
        return True

    @property
    def fast_polling(self) -> bool:
        return self.observer.polling_fast

    async def wait_for_normal_polling(self, timeout_s: float, stopped: Callable[[], bool]) -> bool:
        """Wait before a run until fast polling is over, which after a false alarm is at once; False on timeout."""
        self.observer.end_false_alarm()
        return await self.wait_for(lambda view: not self.fast_polling or stopped(), timeout_s)

    async def wait_all_polled(self, timeout_s: float) -> None:
        await self.wait_for(lambda view: all(node.state is not NodeState.UNKNOWN for node in view.nodes), timeout_s)

    async def wait_for_conclusive_health(self, stopped: Callable[[], bool] = bool) -> ClusterHealth:
        """Return the health once its checks are conclusive, ``stopped()`` is true, or some seconds have passed. If that
        takes long, poll faster, unless the polls are being throttled or denied."""
        began = self._clock()

        def is_settled(view: ClusterView) -> bool:
            settled = self.health.tracker.assess(view).settled
            has_waited_long = view.at - began > UNCHANGED_VIEW_EMIT_INTERVAL_S
            was_refused_meanwhile = self._refused_at >= began
            if not settled and has_waited_long and not was_refused_meanwhile:
                self.observer.poll_faster("evidence about a member is outstanding")
            return settled or stopped()

        await self.wait_for(is_settled, HEALTH_CONCLUSIVE_TIMEOUT_S + 3 * self.polling_intervals.poll_timeout_s)
        return self.health.refresh(self.view)

    def reject_wrong_nodes(self) -> None:
        """Raise ClusterError if a node's certificate is not accepted, or the node is not the expected system."""
        for url, why in self._certificate_errors_by_node.items():
            raise ClusterError(f"no connection to {url}: {why}")
        for node in self.view.nodes:
            if node.state is NodeState.UNKNOWN_SYSTEM:
                raise UnknownSystemError(f"{node.node} is not a {self.facts.title} node: it {node.detail}")

    def start_recording(self, probe_s: float = 0.0) -> None:
        """Start recording writes, including the probe's, for a run that will be verified. ``probe_s`` is the time
        between probe writes in a run that reports no writes itself."""
        self._set_recording(True, probe_s)
        self.observer.scrape_all()

    def stop_recording(self) -> OperationLog:
        """Stop recording and return the recorded writes. Probe writes continue, but now all go to the same key."""
        return self._set_recording(False)

    def _set_recording(self, recording: bool, probe_s: float = 0.0) -> OperationLog:
        self.recording_writes = recording
        self.observer.set_write_logging(recording, probe_s)
        return self.recorder.take_log()

    # -- what comes in

    def _on_register_operation(self, operation: Operation) -> None:
        for listener in self.register_listeners:
            listener(operation)

    def _on_membership_read(self, read: MembersRead) -> None:
        assert read.membership is not None
        before = self.membership
        self.view_machine.membership = read.membership
        for fact in membership_changes(before, self.membership, read.at, read.uncertainty_s):
            self._report_fact(fact)

    def _on_poll(self, poll: Poll) -> None:
        self._record_local_limit(poll)
        if self._why_polls_not_sent:
            return
        if poll.kind is PollKind.UNTRUSTED:
            self._certificate_errors_by_node[poll.node] = poll.detail
        elif self._certificate_errors_by_node:
            self._certificate_errors_by_node.pop(poll.node, None)

        facts = list(self.view_machine.apply(poll))
        if poll.kind.is_refusal:
            self._refused_at = poll.answered
        else:
            self.recorder.stream.evidence.record_poll(poll.sent, poll.answered, poll.node, poll.role == "leader")
        view = self.view
        # The engine's targets come first: writers must move before the change is shown.
        self._on_view(view)

        # A gap in the polls may be our own doing, so it is judged before the facts are passed on.
        self._report_unobserved(self.observation.record_poll(poll, view, suspended_s()))
        if self._clock() - poll.answered < _MAX_FRESH_POLL_AGE_S:
            self._starvation.note_running(poll.answered)
        in_doubt = self.observation.is_in_doubt
        facts = self._leader_loss_filter.filter(facts, poll, view, in_doubt=in_doubt)

        self.recorder.downtime_explainer.record_view(view)
        self.listener.on_view(view)
        for fact in facts:
            self._report_fact(fact)
        if not poll.kind.is_refusal:
            self.listener.on_poll(poll)

        has_view_changed = self.view_machine.changed
        if has_view_changed or view.at - self._view_emitted_at >= UNCHANGED_VIEW_EMIT_INTERVAL_S:
            self._view_emitted_at = view.at
            self._emit(ClusterChanged(view, self.loop_lag_s, news=has_view_changed))
        under_load = self._is_undisturbed_run()
        self.health.on_poll(poll, view, view_changed=has_view_changed, under_load=under_load, in_doubt=in_doubt)
        self._poll_processed.set()

    def _record_local_limit(self, poll: Poll) -> None:
        """Record whether this machine has prevented the poll, and warn when it begins to."""
        previous_reason = self._why_polls_not_sent
        self._why_polls_not_sent = poll.detail if poll.kind is PollKind.NOT_SENT else ""
        if self._why_polls_not_sent and self._why_polls_not_sent != previous_reason:
            self._emit_warning(f"the nodes can't be polled; {self._why_polls_not_sent}")

    def _report_fact(self, fact: Fact) -> None:
        self._emit(FactObserved(fact))
        self.listener.on_fact(fact)
        if fact.kind is FactKind.LEADER_ELSEWHERE:
            unlisted_leader_text = self.describe_unlisted_leader()
            if unlisted_leader_text:
                self._emit(NoticeGiven(Level.INFO, unlisted_leader_text, self._clock()))

    # -- time that was not observed

    def conclude_observation(self) -> None:
        """Report the time since the last poll if it was not observed, as when this program has only just woken up."""
        self._report_unobserved(self.observation.conclude(self._clock(), suspended_s()))
        self.listener.on_conclusion()

    def end_unobserved_time(self) -> None:
        """End the open intervals without evidence, because another monitor takes over that does not know of them."""
        self._report_unobserved(self.observation.end_lasting(self._clock()))

    def _observer_wait_s(self) -> dict[int, float | None]:
        """Return how long the observer's process has waited for a core, by its process ID."""
        pid = self.observer.pid
        return {} if pid is None else {pid: run_queue_wait_s(pid)}

    def _explain_stall(self, seconds: float) -> Bottleneck:
        """Return what kept the observer from a CPU core, if waiting for one explains this long a gap in the polls."""
        if self._starvation.was_starved(seconds):
            return cause_of_starvation(self.machine())
        return Bottleneck.NOT_RECORDED

    def _report_unobserved(self, intervals: list[Unobserved]) -> None:
        for period in own_stalls_among(intervals):
            self.recorder.stream.record.record_own_stall(period)
        for interval in intervals:
            self._emit(TimeNotObserved(interval))
            self.listener.on_unobserved(interval)

    # -- writes

    def drain_writes(self, *, everything: bool = False) -> None:
        """Collect the writes that finished since the last call, and emit their counts and any write downtime. With
        ``everything``, all downtime is computed again from the record."""
        drained = self.recorder.drain(self._clock(), everything=everything)
        sent_by_node = {node: sent for node, (sent, _) in self.recorder.stream.latest_write_by_node.items()}
        self.health.tracker.record_acknowledged_writes(sent_by_node)
        self.downtime.report(drained, tuple(sent_by_node))
        self.listener.on_writes(drained)

    async def final_downtime(self, since: float, stop: asyncio.Event) -> tuple[WriteWindow, ...]:
        """Return all write downtime since this time. Whether a gap between writes is downtime can depend on a write
        that is still in flight, so this first waits for such writes, unless ``stop`` is set."""
        stream = self.recorder.stream
        deadline = self._clock() + stream.record.longest_write_s
        self.drain_writes()
        while stream.has_undecided_gap(since) and not stop.is_set() and self._clock() < deadline:
            await sleep_or_until_set(DRAIN_INTERVAL_S, stop)
        self.drain_writes(everything=True)
        return self.downtime.since(since)

    @property
    def ongoing_downtime(self) -> WriteWindow | None:
        return self.downtime.ongoing

    def _is_undisturbed_run(self) -> bool:
        return self.recording_writes and not self.observer.polling_fast and self.ongoing_downtime is None

    async def _drain_forever(self) -> None:
        while True:
            wait_s = QUIET_RUN_DRAIN_INTERVAL_S if self._is_undisturbed_run() else DRAIN_INTERVAL_S
            waited_from = self._clock()
            await sleep_or_until_set(wait_s, self._fast_polling_began)
            if self._clock() - waited_from >= MIN_UNOBSERVED_S:
                # This program was suspended or stalled. Give the load time to report the writes that it made meanwhile,
                # or the gap would look like downtime.
                await asyncio.sleep(QUIET_RUN_DRAIN_INTERVAL_S)
            self._fast_polling_began.clear()
            self._report_unobserved(self.observation.record_relay(self._clock(), is_stopped=self.is_relay_stopped()))
            self.drain_writes()

    # -- the lag of this event loop

    @property
    def loop_lag_s(self) -> float:
        return self._loop_lag.latest_s

    def _on_loop_frozen(self, start: float, end: float) -> None:
        self.downtime.record_freeze(start, end)

    def pop_max_loop_lag_s(self) -> float:
        return self._loop_lag.pop_max_s()
