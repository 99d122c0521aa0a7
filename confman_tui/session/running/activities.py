"""Runs one activity of the session at a time, and queues requested scenarios. Used on the session's loop.

An *activity* is whatever takes long: finding the cluster, a run, a drill. While one is in progress, another is refused,
with two exceptions: scenarios wait in a queue, and starting a local cluster replaces the search for one. A *short
command*, such as a change of the rate or a fault, runs beside the activity.
"""

import asyncio
from collections.abc import Callable, Coroutine
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

import msgspec

from confman_tui.clients.leader_requests import StoppedError
from confman_tui.cluster.injected_fault import BY_USER
from confman_tui.core.errors import EXIT_USAGE, ConfmanTuiError, Reason, UsageError
from confman_tui.core.event_loop import start_task
from confman_tui.faults.control import FaultRefusedError
from confman_tui.findings.finding import Finding
from confman_tui.session.cluster_access.connect_errors import SearchStoppedError
from confman_tui.session.events import ConfirmationNeeded, DeferredRunDropped, Level, Phase, RunDeferred
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.session.session import Session
from confman_tui.session.shutdown_deadline import CHECK_INTERVAL_S
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.faults.schedule import ALL
from confman_tui.settings.volume import SeedVolume, UnconfirmedVolumeError


class Activity(msgspec.Struct, frozen=True):
    """A long-running task of the session, such as a run or a drill. ``name`` is shown in messages. ``prepares_data``
    marks connecting, seeding and resetting, on which queued scenarios depend."""

    name: str
    coroutine_function: Callable[[Session], Coroutine[Any, Any, object]]
    prepares_data: bool = False
    allowed_in_watch: bool = False
    """Whether it only reads, so that a read-only session may run it."""


@dataclass(frozen=True, slots=True)
class _RequestedScenarios:
    """Scenarios that will run in turn, each once."""

    names: tuple[str, ...] = ()
    suite: tuple[str, ...] = ()
    """The scenarios among ``names`` that were requested together. They run one after another, in this order."""

    def plus(self, names: tuple[str, ...]) -> _RequestedScenarios:
        """Add a request. A single scenario that is already waiting keeps its place. Several at once are a suite, which
        goes to the end as a whole: (a, c) plus (a, b) gives (c, a, b)."""
        if len(names) > 1:
            others = tuple(name for name in self.names if name not in names)
            return _RequestedScenarios(others + names, suite=names)
        without_duplicates = tuple(dict.fromkeys(self.names + names))
        return replace(self, names=without_duplicates)

    def as_activity(self) -> Activity:
        # A scenario that is "fresh" starts from the seeded data alone. In a suite, only the first does: the others run
        # on what it has written.
        fresh = [name for name in self.names if name not in self.suite[1:]]
        title = self.names[0] if len(self.names) == 1 else "the running scenarios"
        return Activity(title, partial(run_scenarios_in_turn, names=self.names, fresh=fresh, suite=self.suite))


class ActivityRunner:
    """Runs one activity at a time, and short commands concurrently. Expected errors are shown as notices."""

    def __init__(self, session: Session, first: Activity) -> None:
        self.connect_error: ConfmanTuiError | None = None
        """Why the session is offline; None while it connects, and once it has."""
        self._session = session
        self._task: asyncio.Task[object] | None = None
        self._queued = _RequestedScenarios()
        self._replacement: Activity | None = None
        """The activity that begins once the present one, which was stopped for it, has ended."""
        self._latest_activity = first
        self.begin(first)

    @property
    def busy(self) -> bool:
        return self._task is not None and not self._task.done()

    def _may_change_cluster(self) -> bool:
        """Return whether the session may write or inject faults; if not, tell the user why."""
        try:
            self._session.require_writable()
        except UsageError as error:
            self._session.notice(self._session.error_text(error), Level.WARNING)
            return False
        return True

    def begin(self, activity: Activity) -> None:
        """Start the activity, or tell the user why that is not possible now."""
        if not (activity.allowed_in_watch or self._may_change_cluster()):
            return
        if self.busy:
            self._session.notice(f"{self._latest_activity.name} is still in progress: stop it first", Level.WARNING)
            return
        self._latest_activity = activity
        self.connect_error = None
        self._task = start_task(
            activity.coroutine_function(self._session),
            name=activity.name,
            caller_handles=(ConfmanTuiError, StoppedError),
        )
        self._task.add_done_callback(self._on_activity_done)

    def run_or_queue_scenarios(self, names: tuple[str, ...]) -> None:
        """Run the named scenarios in turn, or queue them (without duplicates) while an activity is in progress.
        A suite, or a writing scenario by itself, starts from the seeded data, so that its runs can be compared."""
        if not self._may_change_cluster():
            return
        if not self.busy:
            self.begin(_RequestedScenarios().plus(names).as_activity())
            return
        self._queued = self._queued.plus(names)
        awaited_activity = "" if self._latest_activity.prepares_data else self._latest_activity.name
        self._session.emit(RunDeferred(self._queued.names, self._session.clock(), awaited_activity))

    def _take_queued(self) -> _RequestedScenarios:
        waiting = self._queued
        self._queued = _RequestedScenarios()
        return waiting

    def cancel_connect_and_begin(self, activity: Activity) -> None:
        """Start an activity, first stopping the search for a cluster if one is in progress."""
        if not self.busy or self._session.is_open:
            self.begin(activity)
            return
        self._replacement = activity
        self._session.stop()

    def _on_activity_done(self, task: asyncio.Task[object]) -> None:
        """Begin the replacement, if there is one. Otherwise report the activity's error, and run or drop the queue.

        The *replacement* is the start of a local cluster, for which the search for a cluster was stopped. The error of
        that search is expected, and is not reported. If the search has connected after all, or the program is ending,
        the replacement is dropped.

        Queued scenarios run only after an activity that succeeded. If the user requests write-10u while the data is
        being seeded, and the seeding fails, write-10u is dropped with the reason "the data is not seeded".
        """
        error = None if task.cancelled() else task.exception()
        replacement = self._replacement
        self._replacement = None
        still_needs_cluster = not self._session.stops.exiting.is_set() and not self._session.is_open
        if replacement is not None and still_needs_cluster:
            self.begin(replacement)
            return

        if error is not None:
            self._report_error(error)
        if not self._queued.names:
            return
        has_succeeded = error is None and not task.cancelled()
        if has_succeeded:
            self.begin(self._take_queued().as_activity())
        elif self._latest_activity.prepares_data:
            self._drop_queued_scenarios("the data is not seeded")
        else:
            self._drop_queued_scenarios(f"{self._latest_activity.name} failed")

    def stop(self) -> None:
        """Drop the queued scenarios, and stop the current activity unless it is preparing data for them."""
        if not self.busy:
            self._session.notice("there is nothing to stop")
            return
        is_preparing_for_queue = bool(self._queued.names) and self._latest_activity.prepares_data
        if not is_preparing_for_queue:
            self._session.stop()
        if self._queued.names:
            self._drop_queued_scenarios("stopped")

    def _drop_queued_scenarios(self, why: str) -> None:
        self._session.emit(DeferredRunDropped(self._take_queued().names, self._session.clock(), why))

    def confirm_seeding(self, volume: SeedVolume) -> None:
        """Accept this amount of data, and restart the activity that needed the confirmation."""
        if volume.quota_share:
            self._session.cluster.dataset.quota.confirm()
        self._session.confirmed_bytes = max(self._session.confirmed_bytes, volume.total_bytes)
        self.begin(self._latest_activity)

    def quit(self, finish_checks: bool) -> None:
        """Drop what is queued, and stop the current activity because the program ends."""
        self._queued = _RequestedScenarios()
        self._replacement = None
        if finish_checks:
            self._session.quit()
        else:
            self._session.interrupt()

    async def shut_down(self, within_s: float | None) -> None:
        """Wait for the activity that `quit` has stopped. With ``within_s``, cancel it after that many seconds, which
        only count from when it is no longer finishing its checks."""
        if self._task is None:
            return
        session = self._session
        waiting_since = session.clock()
        while self.busy and (within_s is None or session.clock() - waiting_since < within_s):
            await asyncio.wait({self._task}, timeout=CHECK_INTERVAL_S)
            if session.is_finishing_checks:
                waiting_since = session.clock()
        self._task.cancel()

    # -- short commands

    def run_short_command(self, command: Callable[[Session], object]) -> None:
        """Call ``command`` at once, even during an activity, and show an expected error as a warning."""
        try:
            command(self._session)
        except (FaultRefusedError, ConfmanTuiError) as error:
            self._session.notice(self._session.error_text(error), Level.WARNING)

    def cause_fault(self, kind: FaultKind, node: str, keep_quorum: bool, peer: str = "") -> None:
        """Inject a fault in a separate task, which first waits until the nodes are polled at the fast rate."""
        start_task(self._cause_fault(kind, node, keep_quorum, peer), name=f"{kind} {node}")

    async def _cause_fault(self, kind: FaultKind, node: str, keep_quorum: bool, peer: str) -> None:
        try:
            self._session.require_writable()
            tracker = self._session.cluster.incidents.fault_tracker
            await tracker.prepare(kind, node, [node], by=BY_USER)
            if self._session.stops.exiting.is_set():
                return
            if node == ALL:
                tracker.cut_power(kind, BY_USER)
            else:
                tracker.inject(kind, node, BY_USER, keep_quorum=keep_quorum, peer=peer, by_key=True)
        except (FaultRefusedError, ConfmanTuiError) as error:
            self._session.notice(self._session.error_text(error), Level.WARNING)

    # -- what went wrong

    def _report_error(self, error: BaseException) -> None:
        """Turn an activity's expected error into a question, the offline phase, a notice or a finding."""
        session = self._session
        if isinstance(error, StoppedError):
            error = SearchStoppedError()
        if isinstance(error, UnconfirmedVolumeError):
            session.emit(ConfirmationNeeded(error.volume, session.clock()))
        elif isinstance(error, ConfmanTuiError):
            if not session.is_open:
                self.connect_error = error
                session.report_phase(Phase.OFFLINE, session.error_text(error))
                return
            # A failed preparation can be requested again, and wrong usage was reported: neither affects the exit code.
            if self._latest_activity.prepares_data or error.exit_code == EXIT_USAGE:
                session.notice(session.error_text(error), Level.ERROR)
            else:
                session.report_finding(Finding.of_reason(error.exit_code, Reason.ERROR, str(error)))
        session.report_idle()
