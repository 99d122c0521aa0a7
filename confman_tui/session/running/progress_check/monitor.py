"""Feeds the progress check during a run and after its load, and ends the load once the check has a result."""

import asyncio
import contextlib
from collections.abc import AsyncIterator
from math import inf

from confman_tui.checks.progress.doubts import Doubt, ProgressLimits, Situation
from confman_tui.checks.progress.tracker import ProgressTracker
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.member_names import display_names
from confman_tui.core.event_loop import cancel_and_wait, start_task
from confman_tui.findings.finding import Finding
from confman_tui.history.log import OperationLog
from confman_tui.session.events import Level, NoticeGiven, Phase
from confman_tui.session.running.progress_check.load_pause import LoadPause
from confman_tui.session.running.progress_check.requests import ProgressRequests
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.session import Session

_TICK_S = 0.1
_ANNOUNCE_AFTER_S = 10.0
_WAIT_AFTER_STOP_S = 5.0
"""How long the check goes on if the user has stopped the run."""
_WAIT_AFTER_VIOLATION_S = 10.0
"""How long the nodes get to recover for the read-back, from the faults that were undone because of a violation."""
_POLLS_ARE_RECENT_S = 10.0


class ProgressMonitor:
    """Used on the session's loop."""

    def __init__(self, session: Session, run: ScenarioRun) -> None:
        # It imports gevent, which the engine has to prepare first.
        from confman_tui.load.operations.single_requests import SingleRequests

        cluster = session.cluster
        self._session = session
        self._run = run
        self._monitor = cluster.monitor
        self._log = cluster.incidents.fault_tracker.log
        limits = ProgressLimits(session.settings.wait_s)
        self.tracker = ProgressTracker(limits, self._log.log_positions, Situation(cluster.monitor.view))
        self._retries = SingleRequests(run.plan, cluster.client, session.clock)
        self._requests = ProgressRequests(
            self.tracker, cluster.client, self._retries, run.plan.request_timeout_s, session.clock
        )
        self._pause = LoadPause(session, run)
        self._announced: Doubt | None = None
        self._shown_as_phase: Doubt | None = None
        self._poll_count = 0
        self._polled_at = -inf
        self._task = start_task(self._follow(), name="progress check")

    async def conclude(self, history: OperationLog) -> Finding | None:
        """Wait after the load until every doubt is decided, and add the check's own writes to the ``history``."""
        session = self._session
        self._observe()
        self._observe()  # the first may still have had the faults that were undone at the load's end
        is_held = self.tracker.hold_for_all()
        give_up_at = session.clock() + _WAIT_AFTER_STOP_S
        while is_held() and not self._task.done():
            if session.stopping() and session.clock() >= give_up_at:
                self.tracker.stop()
            await asyncio.wait({self._task}, timeout=_TICK_S)
        await self.close()
        history.extend(self._retries.writes)
        self._monitor.recorder.on_writes(self._retries.writes)
        if self.tracker.violations:
            await self._end_recoveries()
        elif self.tracker.has_ended:  # what is undecided must not become a failure during the read-back
            for cycle in self._log.unrecovered():
                cycle.extend_recovery_limit(self.tracker.limits.recovery_s)
        return self.tracker.finding()

    async def close(self) -> None:
        await cancel_and_wait([self._task])
        await self._requests.close()
        await self._pause.set_paused(False)

    async def _follow(self) -> None:
        try:
            while not self.tracker.has_ended:
                self._requests.send_due()
                await self._pause.set_paused(self.tracker.nodes.needs_load_paused)
                self._announce_long_wait()
                await asyncio.sleep(_TICK_S)
                self._observe()
        finally:
            if self._run.outcome is None:  # after an error too, since a hold would never end
                self._session.engine.stop_run()

    def _observe(self) -> None:
        if self._session.stops.verification.is_set():
            self.tracker.stop()
        situation = self._situation()
        removed = {fault.node for fault in situation.faults if fault.kind.removes_node}
        for node, (_, acknowledged_at) in self._monitor.recorder.stream.latest_write_by_node.items():
            if node not in removed:
                self.tracker.writes.record_acknowledgement(acknowledged_at)
        self.tracker.observe(situation)
        # While this check times a node, its fault's own limit, which runs without a leader too, must not end first.
        for cycle in self._log.unrecovered() if situation.majorities else ():
            doubt = self.tracker.nodes.doubts.get(cycle.node)
            if doubt is not None and (doubt.follows_fault or self.tracker.has_suspects):
                cycle.restart_recovery_limit(situation.view.at)

    def _situation(self) -> Situation:
        view = self._monitor.view
        previous_at = self.tracker.situation.view.at
        faults = tuple(
            cycle.fault
            for cycle in self._log.cycles
            if not cycle.no_effect_reason
            if (cycle.ended_at or inf) > previous_at or (cycle.open and cycle.undo and not cycle.undo_applied)
        )
        if self._monitor.observer.polls != self._poll_count:
            self._poll_count = self._monitor.observer.polls
            self._polled_at = view.at
        local_cluster = self._session.cluster.local_cluster
        assert local_cluster is not None
        is_polled = view.at - self._polled_at < _POLLS_ARE_RECENT_S
        return Situation(view, faults, local_cluster.ended, self._pause.has_load, is_polled)

    def _announce_long_wait(self) -> None:
        if (longest := self.tracker.longest_wait()) is None:
            return
        doubt, awaited = longest
        if doubt.counted_s < self.tracker.limits.usual_s:
            return
        session = self._session
        text = awaited.sentence(NodeNames(display_names(self._monitor.nodes, self._monitor.health.current)))
        if self._run.outcome is not None and doubt is not self._shown_as_phase:
            self._shown_as_phase = doubt
            session.report_phase(Phase.VERIFYING, text)
        if doubt.counted_s >= _ANNOUNCE_AFTER_S and doubt is not self._announced:
            self._announced = doubt
            session.emit(NoticeGiven(Level.INFO, text, session.clock(), statement=awaited.saved()))

    async def _end_recoveries(self) -> None:
        """Keep the later checks from giving the nodes their time to recover once more."""
        stop = self._session.stops.verification
        faults = self._session.cluster.incidents.fault_tracker
        if self.tracker.situation.faults:
            await self._monitor.wait_for(
                lambda view: stop.is_set() or not faults.faults_in_progress(), _WAIT_AFTER_VIOLATION_S
            )
        for cycle in faults.faults_in_progress():
            cycle.overdue_reason = f"still {cycle.unrecovered_reason or 'recovering'} when the progress check failed"


@contextlib.asynccontextmanager
async def checking_progress(session: Session, run: ScenarioRun) -> AsyncIterator[ProgressMonitor | None]:
    """Check the store's progress within this context. Yields None without ``--as-trial``."""
    if not session.settings.as_trial or session.settings.read_only:
        yield None
        return
    monitor = ProgressMonitor(session, run)
    run.progress = monitor.tracker
    try:
        yield monitor
    finally:
        await monitor.close()
