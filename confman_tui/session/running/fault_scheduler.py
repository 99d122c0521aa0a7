"""Carries out a fault schedule (``--faults``) during a run, and undoes its faults at the end. The steps run in turn,
each at its offset from the run's first request or after its events. A fault's duration counts from its observed effect.
The schedule halts if an event does not happen, or if a step would remove the quorum by accident.
`confman_tui.session.running.schedule.waiting` explains how events are awaited."""

import asyncio
import contextlib
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from math import inf

from confman_tui.checks.progress.tracker import ProgressTracker
from confman_tui.core.clock import Clock
from confman_tui.core.errors import ConfmanTuiError
from confman_tui.core.event_loop import start_task
from confman_tui.core.text.numbers import name_list
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.lifecycle import MAX_HOLD_UP_S, FaultCycle, FaultDuration
from confman_tui.session.events import Level, Phase
from confman_tui.session.monitors.fault_tracker import COMMAND_LIMIT_S, FaultTracker
from confman_tui.session.running.schedule.progress import ActiveFault, ScheduleProgress
from confman_tui.session.running.schedule.quorum_guard import QuorumGuard
from confman_tui.session.running.schedule.targets import target_not_up_text
from confman_tui.session.running.schedule.waiting import MissedEvent, Waiting
from confman_tui.session.saving.run_faults import BY_SCHEDULE, RunFaults
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.settings.faults.kinds import UNDONE_BY, FaultKind
from confman_tui.settings.faults.schedule import ALL, END, REVIVE, FaultStep, ends_the_run, waits_for_events
from confman_tui.settings.faults.waits import Waits

FAST_POLLING_LEAD_S = 1.0
"""Fast polling starts this many seconds before a fault, so that the fault itself is not delayed."""
_CHECK_EVERY_S = 0.02
_HALTED_FOR_QUORUM = "the schedule was halted to keep the quorum"
_LOAD_ENDS_WITHIN_S = 5.0
"""How long after its duration and the timeout of its last requests a run has certainly reached its end."""


class FaultScheduler:
    """Injects and undoes the faults of one run's schedule, at their planned times or events."""

    def __init__(
        self,
        tracker: FaultTracker,
        faults: RunFaults,
        warn: Callable[[str], None],
        clock: Clock,
        sleep: Callable[[float], Awaitable[None]] = asyncio.sleep,
        run_ends_s: float = inf,
        progress_check: ProgressTracker | None = None,
    ) -> None:
        """``faults`` holds the schedule, and records which steps were carried out or missed. ``run_ends_s`` is the
        latest offset at which the run is over. A ``progress_check`` may hold back the steps that wait for events."""
        self._run_ends_s = run_ends_s
        self._progress_check = progress_check
        self._tracker = tracker
        self._log = tracker.log
        self._faults = faults
        self._warn = warn
        self._now = clock
        self._sleep = sleep
        self._steps = deque(faults.schedule)
        self._progress = ScheduleProgress(self._log.view)
        self._guard = QuorumGuard(tracker.injector, self._progress)
        self._endings: dict[int, Waiting] = {}
        """The waits of ``until``, by the number of their step."""
        self._prepared_at = -inf
        self._wait_reason = ""
        self._halt_reason = ""

    @property
    def _number(self) -> int:
        """The place of the present step in the schedule, from 1."""
        return len(self._faults.schedule) - len(self._steps) + 1

    @property
    def _offset_s(self) -> float:
        return self._now() - (self._faults.began or self._now())

    @property
    def _has_violation(self) -> bool:
        return self._progress_check is not None and bool(self._progress_check.violations)

    async def run_schedule(self, get_load_start: Callable[[], float | None]) -> None:
        """Carry out each step when it is due, and return after the last undo or at ``end``. ``get_load_start`` returns
        when the first users started, or None until then.

        A step is due at its offset from that start, or once the events of its ``after`` have happened. A fault is
        prepared `FAST_POLLING_LEAD_S` ahead, so a first step at 0.5 s is prepared before the load has started.

        The schedule returns early at ``end``, and when the progress check has found a violation. `finish` then undoes
        the faults that are still in effect. It also undoes the faults that have no planned end, for which this method
        does not wait.
        """
        if self._steps and not self._steps[0].after and self._steps[0].at_s < FAST_POLLING_LEAD_S:
            await self._prepare_fault_ahead_of_step(self._steps[0])
        while (origin := get_load_start()) is None:
            await self._sleep(_CHECK_EVERY_S)
        while self._steps:
            step = self._steps[0]
            if step.after:
                await self._wait_for_events(step)
            else:
                await self._wait_for_time(step, origin + step.at_s)
            if self._has_violation:
                return
            if step.verb == END:
                self._faults.note_end_of_run()
                self._progress.cycles_by_step[self._number] = ()
                self._undo_expired_faults()
                return
            await self._carry_out(step, self._offset_s if step.after else step.at_s)
            self._steps.popleft()
        while self._endings or any(active.planned_end_s < inf for active in self._progress.active):
            await self._wait_until(self._now() + FAST_POLLING_LEAD_S)

    async def finish(self, *, completed: bool) -> None:
        """Undo all faults, each once its command has taken effect; ``completed``: the run lasted as long as planned."""
        ended = self._now()
        self._faults.ended = ended
        if not self._has_violation:  # a violation ends the schedule on purpose
            for step in self._steps:
                if step.kind is not None and (completed or self._wait_reason):
                    self._report_missed_step(step.kind, "", step, step.at_s, self._wait_reason or "the run ended first")
                self._wait_reason = ""  # only the first of these steps was waiting
        self._steps.clear()
        if completed:
            for number, ending in self._endings.items():
                missed = MissedEvent(f"the run ended while it waited for {ending.awaited_text}")
                self._report_missed_event(number, missed)
        self._end_all_faults()
        while self._progress.in_effect and self._now() < ended + COMMAND_LIMIT_S:
            await self._wait_until(self._now() + _CHECK_EVERY_S)

    # -- waiting

    async def _wait_for_time(self, step: FaultStep, at: float) -> None:
        await self._wait_until(at - FAST_POLLING_LEAD_S)
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(max(0.0, min(at, self._next_undo_at()) - self._now())):
                await self._prepare_fault_ahead_of_step(step)
        await self._wait_until(at)

    async def _wait_for_events(self, step: FaultStep) -> None:
        """Wait for the events of ``after``. If one does not happen, halt the schedule and undo its faults."""
        self._undo_expired_faults()
        if self._halt_reason:
            return
        waiting = self._waiting_for(step.after, ends_the_load=step.verb == END)
        while not waiting.is_over(self._now()):
            await self._wait_until(self._now() + _CHECK_EVERY_S)
        if waiting.missed is not None:
            self._halt_reason = waiting.missed.why
            # A fault is reported as skipped later, with this reason.
            if step.kind is None or waiting.missed.without_writes_s is not None:
                self._report_missed_event(self._number, waiting.missed)
            self._end_all_faults()
            return
        if step.kind is not None and self._progress_check is not None:
            is_held = self._progress_check.hold_before_fault()
            while is_held():
                await self._wait_until(self._now() + _CHECK_EVERY_S)
        if self._now() - self._prepared_at > FAST_POLLING_LEAD_S:
            await self._prepare_fault_ahead_of_step(step)

    def _waiting_for(self, waits: Waits, *, ends_the_load: bool = False) -> Waiting:
        return Waiting(
            waits,
            self._number,
            self._progress,
            self._log,
            self._tracker.writes,
            self._now(),
            self._progress_check,
            ends_the_load=ends_the_load,
        )

    async def _prepare_fault_ahead_of_step(self, step: FaultStep) -> None:
        if step.kind is not None and not self._halt_reason:
            await self._tracker.prepare(step.kind, step.target, self._guard.nodes_of(step), by=BY_SCHEDULE)
            self._prepared_at = self._now()

    async def _wait_until(self, at: float) -> None:
        """Sleep until the time ``at``, and meanwhile undo the faults that expire."""
        self._undo_expired_faults()
        while (now := self._now()) < at:
            may_undo_any_time = self._endings or any(not active.cycle.can_undo for active in self._progress.in_effect)
            look_again_at = now + (_CHECK_EVERY_S if may_undo_any_time else FAST_POLLING_LEAD_S)
            await self._sleep(min(at, self._next_undo_at(), look_again_at) - now)
            self._undo_expired_faults()

    async def _wait_until_possible(self, step: FaultStep, kind: FaultKind) -> None:
        """Wait while the step's node, or the quorum for its fault, is missing but may come soon."""
        due = self._now()
        # Only a schedule with times is sure to be cut off by the run's end.
        is_timed = self._run_ends_s < inf or not ends_the_run(self._faults.schedule)
        give_up_at = inf if is_timed else due + 2 * self._log.limits.recovery_s
        while self._now() < give_up_at:
            obstacle = self._guard.reason_to_delay(step, self._number, kind, due, self._now())
            if not obstacle:
                break
            if not (self._wait_reason or step.after):
                self._warn_of(step, "is waiting", obstacle)
            self._wait_reason = obstacle
            await self._wait_until(self._now() + _CHECK_EVERY_S)
        self._wait_reason = ""

    # -- injecting

    async def _carry_out(self, step: FaultStep, planned_s: float) -> None:
        cycles: Sequence[FaultCycle] = ()
        if step.kind is None:
            self._run_revive_step(step, planned_s)
        else:
            cycles = await self._inject(step, step.kind, planned_s)
        self._progress.cycles_by_step[self._number] = cycles
        if cycles and step.until:
            self._endings[self._number] = self._waiting_for(step.until)

    async def _inject(self, step: FaultStep, kind: FaultKind, planned_s: float) -> list[FaultCycle]:
        if any(cycle.leaderless_s is not None for cycle in self._faults.cycles):
            self._halt_reason = _HALTED_FOR_QUORUM
        if self._halt_reason:
            self._report_missed_step(kind, "", step, planned_s, self._halt_reason)
            return []
        await self._wait_until_possible(step, kind)
        self._progress.view_at_latest_step = self._log.view
        if step.target == ALL:
            return self._cut_power(step, kind, planned_s)
        nodes = self._guard.nodes_of(step)
        if not nodes:
            self._report_missed_step(kind, "", step, planned_s, target_not_up_text(step, self._log.view))
        cycles = []
        for node in nodes:
            if risk := self._guard.unintended_risk(step, self._number, kind, node):
                self._halt_reason = _HALTED_FOR_QUORUM
                self._report_missed_step(kind, node, step, planned_s, risk)
            elif self._request_fault(kind, node, step, planned_s):
                cycles.append(self._log.cycles[-1])
                self._add_active_fault(cycles[-1], step, planned_s)
        return cycles

    def _cut_power(self, step: FaultStep, kind: FaultKind, planned_s: float) -> list[FaultCycle]:
        try:
            cycles = self._tracker.cut_power(kind, BY_SCHEDULE, self._time_limit(step, ""))
        except FaultRefusedError as error:
            self._report_missed_step(kind, "", step, planned_s, str(error))
            return []
        for cycle in cycles:
            self._faults.record_scheduled_request(cycle.fault, step, planned_s)
            self._add_active_fault(cycle, step, planned_s, together_with=cycles)
        return cycles

    def _add_active_fault(
        self, cycle: FaultCycle, step: FaultStep, planned_s: float, together_with: Sequence[FaultCycle] = ()
    ) -> None:
        planned_end_s = inf if step.for_s is None else planned_s + step.for_s
        self._progress.active.append(ActiveFault(cycle, step, self._number, planned_end_s, together_with=together_with))

    def _request_fault(self, kind: FaultKind, node: str, step: FaultStep, planned_s: float) -> bool:
        """Request the step's fault on ``node``. If that is refused, report a missed step and return False."""
        try:
            request = self._tracker.inject(
                kind,
                node,
                BY_SCHEDULE,
                step.amount,
                keep_quorum=not self._guard.may_lose_quorum(step, self._number, node),
                peer=self._guard.peer_of(step),
                time_limit=self._time_limit(step, node),
            )
        except FaultRefusedError as error:
            self._report_missed_step(kind, node, step, planned_s, str(error))
            return False
        self._faults.record_scheduled_request(request, step, planned_s)
        return True

    def _time_limit(self, step: FaultStep, node: str) -> FaultDuration:
        """Return how long the step's fault lasts at most: its ``for``, until a ``revive``, or to the run's end."""
        if waits_for_events(self._faults.schedule):
            ends_s = inf
        else:
            revivals = (later for later in self._steps if later.verb == REVIVE and node in self._guard.nodes_of(later))
            ends_s = min([self._run_ends_s, *(later.at_s for later in revivals)])
        seconds = min(step.for_s or inf, max(0.0, ends_s - self._offset_s))
        if seconds == inf:
            return FaultDuration(MAX_HOLD_UP_S, is_renewed=True)
        return FaultDuration(seconds, step.for_s)

    def _report_missed_step(self, kind: FaultKind, node: str, step: FaultStep, planned_s: float, why: str) -> None:
        self._faults.record_missed_step(self._now(), kind, node, step, planned_s, why)
        self._warn_of(step, "was skipped" if kind is step.kind else "was not undone", why)

    def _warn_of(self, step: FaultStep, what_happened: str, why: str) -> None:
        """``why`` is a refusal's message, which the run saves with addresses."""
        names = self._log.health.node_names(self._log.view)
        self._warn(f"--faults: '{step}' {what_happened}: {names.in_quoted_text(why)}")

    def _report_missed_event(self, number: int, missed: MissedEvent) -> None:
        step = self._faults.schedule[number - 1]
        self._faults.record_missed_event(f"'{step}' gave up waiting: {missed.why}", missed.without_writes_s)
        self._warn_of(step, "gave up waiting", missed.why)

    # -- undoing

    def _run_revive_step(self, step: FaultStep, planned_s: float) -> None:
        nodes = set(self._guard.nodes_of(step))
        cycles = [cycle for cycle in self._log.awaiting_undo() if step.target == ALL or nodes & {*cycle.fault.nodes}]
        kept = [active for active in self._progress.active if active.cycle not in cycles]
        revived = [ActiveFault(cycle, step, self._number, planned_s, undo_immediately=True) for cycle in cycles]
        self._progress.active = kept + revived
        self._undo_expired_faults()

    def _end_all_faults(self) -> None:
        self._endings.clear()
        for active in self._progress.active:
            active.end_at(self._offset_s)
        self._undo_expired_faults()

    def _next_undo_at(self) -> float:
        return min((active.undo_at for active in self._progress.active), default=inf)

    def _end_faults_at_their_events(self) -> None:
        for number, ending in tuple(self._endings.items()):
            faults = [active for active in self._progress.in_effect if active.number == number]
            if faults and not ending.is_over(self._now()):
                continue
            del self._endings[number]
            if ending.missed is not None:
                self._report_missed_event(number, ending.missed)
            for active in faults:
                active.end_at(self._offset_s)

    def _undo_expired_faults(self) -> None:
        self._tracker.keep_deadlines()
        self._end_faults_at_their_events()
        for active in tuple(self._progress.active):
            cycle = active.cycle
            if cycle.was_undone_by_guard and cycle.undo is not None and not cycle.needs_undo:
                self._progress.active.remove(active)
                planned_s = min(active.planned_end_s, cycle.undo.at - (self._faults.began or 0.0))
                self._faults.record_scheduled_request(cycle.undo, active.step, planned_s)
            elif active.undo_at <= self._now():
                self._progress.active.remove(active)
                self._request_undo(active)

    def _request_undo(self, active: ActiveFault) -> None:
        kind = UNDONE_BY[active.cycle.fault.kind]
        node = active.cycle.node
        try:
            request = self._tracker.inject(kind, node, BY_SCHEDULE)
        except FaultRefusedError as error:
            self._report_missed_step(kind, node, active.step, active.planned_end_s, str(error))
        else:
            self._faults.record_scheduled_request(request, active.step, active.planned_end_s)


@contextlib.asynccontextmanager
async def running_fault_schedule(session: Session, run: ScenarioRun) -> AsyncIterator[None]:
    """Carry out the run's fault schedule within this context, and undo its faults at the end in any case."""
    if not run.faults.schedule:
        yield
        return

    def began() -> float | None:
        run.record_load_start()
        return run.faults.began

    incidents = session.cluster.incidents
    plan = run.plan
    run_ends_s = plan.warmup_s + (plan.duration_s or inf) + plan.request_timeout_s + _LOAD_ENDS_WITHIN_S
    scheduler = FaultScheduler(
        incidents.fault_tracker,
        run.faults,
        lambda text: session.notice(text, Level.WARNING),
        session.clock,
        run_ends_s=run_ends_s,
        progress_check=run.progress,
    )

    def end_run(task: asyncio.Task[None]) -> None:
        if not task.cancelled() and ends_the_run(run.faults.schedule):  # after an error too, since nothing else would
            session.engine.stop_run()

    task = start_task(scheduler.run_schedule(began), name="fault schedule", caller_handles=(ConfmanTuiError,))
    task.add_done_callback(end_run)
    try:
        yield
    finally:
        task.cancel()
        try:
            await asyncio.wait({task})
        finally:
            incidents.load_changed()
            has_lasted = run.outcome is not None and not run.outcome.stopped_early
            await scheduler.finish(completed=has_lasted or run.faults.has_ended_the_run)
        if not task.cancelled() and isinstance(error := task.exception(), ConfmanTuiError):
            raise error


async def wait_for_recovery(session: Session) -> None:
    """Wait until the nodes have recovered from all faults, the wait times out, or the user stops the verification."""
    tracker = session.cluster.incidents.fault_tracker
    stop = session.stops.verification
    if (unsettled := tracker.faults_in_progress()) and not stop.is_set():
        names = name_list(dict.fromkeys(tracker.injector.short_name(cycle.node) for cycle in unsettled))
        session.report_phase(Phase.VERIFYING, f"waiting for {names} to recover")
        limit_s = COMMAND_LIMIT_S + 2 * session.settings.wait_s
        await session.cluster.monitor.wait_for(lambda view: stop.is_set() or not tracker.faults_in_progress(), limit_s)
