"""Injects and undoes faults for key presses, schedules and drills, and reports each step of their life cycle."""

import asyncio
from collections.abc import Collection, Sequence
from contextlib import suppress

from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.cluster.downtime.error_responses import reason_shown_by
from confman_tui.cluster.downtime.part_lists import latest_parts
from confman_tui.cluster.downtime.write_stream import WriteStream
from confman_tui.cluster.downtime.write_window import DowntimeReason
from confman_tui.cluster.injected_fault import SAME_ONSET_S, Fault
from confman_tui.cluster.node_logs import LoggedError
from confman_tui.cluster.states import ClusterView
from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_OK, EXIT_UNAVAILABLE
from confman_tui.faults import report
from confman_tui.faults.control import EndedNode, FaultRefusedError
from confman_tui.faults.deadlines import UndoDeadlines
from confman_tui.faults.fault_log import external_undo
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.lifecycle import FaultCycle, FaultDuration, FaultTransition
from confman_tui.faults.own_processes.permit import FaultPermit
from confman_tui.faults.power_cut import cut_power
from confman_tui.faults.recovery_timer import RecoveryTimer
from confman_tui.faults.statements import FaultCommandStarted, NodeStartedAgain
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.session.events import FaultCaused, Level, NoticeGiven, Sink
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.settings.faults.kinds import ALL_FAULTS, UNDONE_BY, FaultKind

COMMAND_LIMIT_S = 60.0
"""The max time to wait for a fault or undo command to finish and take effect."""
_RENEW_FAST_POLLING_EVERY_S = 1.0
"""How often fast polling is renewed; it would end while a slow fault command has no visible effect yet."""
_SIMULTANEOUS_S = 0.5
"""Faults that are injected within this time reach their limit together."""
_RECENT_WRITE_S = 0.3
"""A write that was acknowledged within this time shows that the cluster works, whatever the polls say."""


class FaultTracker:
    """Injects faults and emits `FaultCaused` when they are observed. ``by`` arguments name who requested a fault: the
    user, a schedule or a drill. Used on the session's loop."""

    def __init__(self, monitor: Monitor, injector: FaultInjector, recovery_timer: RecoveryTimer, emit: Sink) -> None:
        self.injector = injector
        self.log = injector.log
        self._monitor = monitor
        self._recovery_timer = recovery_timer
        self.log.catch_up_of = recovery_timer.catch_up_of
        recovery_timer.is_awaited = self.log.has_time_to_recover
        self._emit = emit
        self._fast_polling_renewed_at = 0.0
        self._leaderless_since: dict[FaultCycle, float] = {}
        """When the current outage was first seen under each fault, including those that have ended since."""
        external = injector.external_nodes
        self._deadlines = None if external is None else UndoDeadlines(injector, external)

    @property
    def writes(self) -> WriteStream:
        return self._monitor.recorder.stream

    async def start_guard(self) -> None:
        """Have the guard ready, if faults need one, so that its start delays no fault and takes no CPU from a load."""
        if (external := self.injector.external_nodes) is not None:
            await asyncio.to_thread(external.start_guard)

    async def prepare(self, kind: FaultKind, target: str, nodes: Sequence[str], *, by: str) -> None:
        """Poll the cluster faster, and prepare a fault on ``nodes``. ``target`` names them, such as "the leader"."""
        listed = [node for node in nodes if node in self.log.view.membership.endpoints]
        await asyncio.gather(
            self._monitor.start_fast_polling(f"{kind.noun} of {target}, by {by}"),
            asyncio.to_thread(self.injector.prepare, listed),
        )

    def inject(
        self,
        kind: FaultKind,
        node: str,
        by: str,
        amount: float | None = None,
        *,
        keep_quorum: bool = True,
        peer: str = "",
        time_limit: FaultDuration | None = None,
        by_key: bool = False,
        permit: FaultPermit | None = None,
    ) -> Fault:
        """Request a fault or an undo. ``amount`` is a delay in seconds or a loss fraction, and ``peer`` the other end
        of a partition. With ``keep_quorum``, a fault that would cost the quorum is refused."""
        request = self.injector.inject(
            kind,
            node,
            by,
            amount,
            keep_quorum=keep_quorum,
            peer=peer,
            time_limit=time_limit,
            by_key=by_key,
            permit=permit,
        )
        if self._deadlines is not None and time_limit is not None and self.injector.is_guarded(kind):
            self._deadlines.add(self.log.cycles[-1])
            self._deadlines.update()
        self._on_fault_requested(request)
        return request

    def cut_power(self, kind: FaultKind, by: str, time_limit: FaultDuration | None = None) -> list[FaultCycle]:
        """Kill, stop or pause all nodes at once, and return their faults."""
        cycles = cut_power(self.injector, kind, by, time_limit)
        for cycle in cycles:
            self._on_fault_requested(cycle.fault)
        return cycles

    def undo_all(self, *, by: str, if_any: bool = False, confirmed: Collection[str] = ()) -> None:
        """Undo all faults that can be undone. Raises FaultRefusedError if an undo fails or, without ``if_any``, if
        there is none."""
        done, failed = self.injector.undo_all(by, confirmed)
        for request in done:
            self._on_fault_requested(request)
        if failed:
            raise FaultRefusedError("; ".join(failed))
        if not (done or if_any):
            raise FaultRefusedError("no node is down, paused or isolated by this program")

    def on_crash(self, crash: EndedNode) -> None:
        for cycle in self.log.unrecovered():
            if cycle.node == crash.node:
                cycle.record_crash()

    def keep_deadlines(self) -> None:
        """Record the faults that the guard has undone because this program was late, and tell it the deadlines of the
        others. Call this before deciding to undo a fault."""
        if self._deadlines is None:
            return
        undone = self._deadlines.take_undone()
        for cycle in undone:
            cycle.was_undone_by_guard = True
            self._emit_statement(report.undone_by_guard(cycle), at=cycle.ended_at)
        for undo in dict.fromkeys(cycle.undo for cycle in undone if cycle.undo is not None and not cycle.undo_error):
            self._on_fault_requested(undo)
        self._deadlines.update()

    def on_view(self, view: ClusterView) -> None:
        self.keep_deadlines()
        self.injector.check_paused_processes()
        self.log.observe(view)
        if (external := self.injector.external_nodes) is not None:
            for process in external.restarter.take_started():
                self._emit_statement(NodeStartedAgain(nodes=(process.node,), pid=process.pid))
        self._report_fault_transitions()
        self._undo_if_leaderless(view)
        if view.at - self._fast_polling_renewed_at > _RENEW_FAST_POLLING_EVERY_S and self.faults_in_progress():
            self._fast_polling_renewed_at = view.at
            self._monitor.observer.poll_faster("a fault or a recovery is in progress", is_incident=True)

    def _undo_if_leaderless(self, view: ClusterView) -> None:
        """Undo the active faults if they unintentionally leave no leader, or a leader that completes no writes.

        Each fault has the whole limit from its own injection. To spare a user's cluster, faults on it are all undone
        once the outage has lasted that long under any of them."""
        active = [cycle for cycle in self.log.awaiting_undo() if cycle.ended_at is None]
        was_acknowledged = view.at - (self._monitor.recorder.stream.last_ack or 0.0) < _RECENT_WRITE_S
        working = was_acknowledged or (view.leader is not None and self._monitor.ongoing_downtime is None)
        if working or not active or any(cycle.may_lose_quorum for cycle in active):
            self._leaderless_since.clear()
            return
        for cycle in active:
            self._leaderless_since.setdefault(cycle, view.at)
        limit_s = active[0].limits.leaderless_s
        if view.at - min(self._leaderless_since.values()) < limit_s:
            return
        for cycle in active:
            is_overdue = view.at - self._leaderless_since[cycle] >= limit_s - _SIMULTANEOUS_S
            is_on_own_cluster = self.injector.fault_methods.is_local_cluster and cycle.fault.command is None
            if is_on_own_cluster and not is_overdue:
                continue
            if cycle.leaderless_s is None:
                self._record_cut_short(cycle, view, is_overdue=is_overdue)
            if cycle.ended_at is None:
                with suppress(FaultRefusedError):  # its command is still running, or there is no way to undo it
                    self.inject(UNDONE_BY[cycle.fault.kind], cycle.node, cycle.fault.by)

    def _record_cut_short(self, cycle: FaultCycle, view: ClusterView, *, is_overdue: bool) -> None:
        cycle.leaderless_s = view.at - self._leaderless_since[cycle]
        cycle.was_undone_as_precaution = not is_overdue
        cycle.downtime_reason = self._downtime_reason(view)
        earlier_s = self._leaderless_since[cycle] - min(self._leaderless_since.values())
        if (downtime := self._monitor.ongoing_downtime) is not None:
            cycle.downtime_parts = latest_parts(downtime.parts, cycle.leaderless_s)
            earlier_s = max(earlier_s, cycle.fault.at - downtime.start - downtime.uncertainty_s)
        if earlier_s > SAME_ONSET_S or not is_overdue:
            cycle.earlier_outage_s = earlier_s
        self._emit_statement(report.cut_short(cycle), Level.ERROR if is_overdue else Level.WARNING)

    def _downtime_reason(self, view: ClusterView) -> DowntimeReason | None:
        if (downtime := self._monitor.ongoing_downtime) is not None and downtime.reason is not None:
            return downtime.reason
        return reason_shown_by(view)

    def extend_time_limits(self, unpolled_s: float) -> None:
        """Leave a time without polls out of what the nodes are given to elect a leader and to recover."""
        for cycle in self._leaderless_since:
            self._leaderless_since[cycle] += unpolled_s
        for cycle in self.log.unrecovered():
            cycle.extend_recovery_limit(unpolled_s)

    def record_logged_errors(self, errors: Sequence[LoggedError], may_quote: bool) -> None:
        """Add each error to its node's latest fault, if that has ended with a restart."""
        latest_by_node = {cycle.node: cycle for cycle in self.log.cycles}
        for error in errors:
            cycle = latest_by_node.get(error.node)
            if cycle is None or cycle.undo is None or not cycle.fault.kind.ends_process:
                continue
            if error.last_at >= cycle.undo.at:
                cycle.errors_after_restart.add(error, may_quote=may_quote)
                cycle.quotes_errors = not self.injector.fault_methods.is_local_cluster

    def faults_in_progress(self) -> list[FaultCycle]:
        """Return the faults whose effect or recovery is still expected."""
        return [cycle for cycle in self.log.unrecovered() if cycle.effect_pending or cycle.recovering]

    def cut_short_findings(self) -> list[Finding]:
        """Return a finding for each fault that was cut short outside any run, as after a key press."""
        return [
            Finding.of_statement(
                EXIT_INCONCLUSIVE if cycle.was_undone_as_precaution else EXIT_UNAVAILABLE, report.cut_short(cycle)
            )
            for cycle in self.log.cycles
            if cycle.leaderless_s is not None and not cycle.is_cut_short_in_verdict
        ]

    def left_down_findings(self) -> list[Finding]:
        """Return a finding for each node whose process this program ended and that is not running again. A node
        that the guard is about to start for a confirmed drill is left out: the guard reports how that goes."""
        return [
            Finding.of_statement(
                EXIT_UNAVAILABLE if report.failed_to_recover(cycle) else EXIT_OK,
                report.left_down(cycle, self.injector.recovery_advice),
            )
            for cycle in self.log.unrecovered()
            if cycle.fault.kind.ends_process and not cycle.in_verdict
            if cycle.needs_undo or cycle.node not in self.log.view.responding
            if not self.injector.is_restart_permitted(cycle.node)
        ]

    def left_running_findings(self) -> list[Finding]:
        """Return a note for each process that this program has started for the user, and that outlives it."""
        external = self.injector.external_nodes
        return [
            Finding.of_check(
                report.RECOVERY_CHECK_NAME,
                FindingStatus.WARNING,
                NodeStartedAgain(nodes=(process.node,), pid=process.pid),
            )
            for process in (() if external is None else external.restarter.started.values())
            if not process.has_ended()
        ]

    def _on_fault_requested(self, request: Fault) -> None:
        self._report_fault_transitions()
        if request.command is None:
            if not any(cycle.fault is request and cycle.is_signalled_pause for cycle in self.log.unrecovered()):
                self._on_fault_took_effect(request)
            return
        name = self.injector.short_name(request.node)
        running = FaultCommandStarted(
            nodes=(request.node,), subject=name, action=str(request.kind), line=request.command.line
        )
        self._emit_statement(running, Level.INFO, request.at)
        if any(cycle.undo is request for cycle in self.log.unrecovered()):
            self._start_recovery_timer(request)

    def _on_fault_took_effect(self, fault: Fault) -> None:
        self._start_recovery_timer(fault)
        self._announce(fault)

    def _announce(self, fault: Fault) -> None:
        self._monitor.recorder.record_fault(fault)
        self._emit(FaultCaused(fault, self.injector.why_no_restart_by_key(fault)))

    def _start_recovery_timer(self, fault: Fault) -> None:
        self._recovery_timer.on_fault(fault, self._monitor.recovery_reads)
        if fault.kind not in ALL_FAULTS:
            self._monitor.observer.track_recovery(fault.node)

    def _report_fault_transitions(self) -> None:
        for cycle, change in self.log.take_transitions():
            fault = cycle.fault
            name = self.injector.short_name(cycle.node)
            match change:
                case FaultTransition.FINISHED if fault.command is not None and cycle.finished_at is not None:
                    how = fault.command.problem or f"returned after {cycle.finished_at - fault.at:.2f} s"
                    self._emit_notice(
                        f"{fault.kind} {name}: the command {how}",
                        warn=bool(fault.command.problem),
                        at=cycle.finished_at,
                    )
                case FaultTransition.CONFIRMED:
                    self._on_fault_took_effect(cycle.observed_fault)
                case FaultTransition.NO_EFFECT:
                    self._emit_statement(report.without_effect(cycle))
                    self.injector.undo_unconfirmed(cycle)
                case FaultTransition.UNDONE if cycle.undo is not None:
                    self._announce(cycle.undo)
                case FaultTransition.UNDO_FAILED if cycle.undo is not None:
                    self._emit_notice(f"{cycle.undo.kind} {name}: {cycle.undo_error}", warn=True)
                case FaultTransition.RETURNED_EARLY if (undo := external_undo(cycle)) is not None:
                    self._on_fault_took_effect(undo)
                    self._emit_statement(report.returned_early(cycle), at=undo.at)
                case FaultTransition.OVERDUE:
                    self._emit_statement(report.left_down(cycle, self.injector.recovery_advice))

    def _emit_statement(self, statement: Statement, level: Level = Level.WARNING, at: float | None = None) -> None:
        self._emit(
            NoticeGiven(level, statement.sentence(NO_NAMES), at or self.injector.clock(), statement=statement.saved())
        )

    def _emit_notice(self, text: str, *, warn: bool = False, at: float | None = None) -> None:
        self._emit(NoticeGiven(Level.WARNING if warn else Level.INFO, text, at or self.injector.clock()))
