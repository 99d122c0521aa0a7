"""Runs the session on its own thread, so that a slow frame of the TUI never delays measurements. Threads still share
the GIL, so the load waits while the TUI computes; ``--workers 1`` moves it to another process.

The TUI calls the methods of `SessionThread` on its own thread. Most only `_post` a call of the `ActivityRunner` to the
session's event loop, and return at once. What comes of it returns as events, through the sink that `start` was given.

The thread runs `SessionThread._main`: it makes the `Session`, begins its first activity (finding the cluster, or the
command that was given), waits for `quit`, and cleans up. Its last event is always the phase CLOSED.
"""

import asyncio
import contextlib
import threading
from collections.abc import Callable, Coroutine, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

import msgspec

from confman_tui.cluster.injected_fault import BY_USER
from confman_tui.core import event_loop
from confman_tui.core.clock import now
from confman_tui.core.event_loop import start_task
from confman_tui.core.supervision import start_thread
from confman_tui.faults.confirmation import preview_undo_all
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.injector import FaultInjector, FaultPlan
from confman_tui.faults.power_cut import preview_power_cut
from confman_tui.findings.finding import Finding
from confman_tui.history.write_verdict import StopCause
from confman_tui.load.locust_support.locust_setup import prepare_locust
from confman_tui.results.command import CommandResult
from confman_tui.results.watch_outcome import WatchOutcome
from confman_tui.session.cleanup import leftover_data_text
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.cluster_access.data_hashes import compare_and_publish_result
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.session.commands import ActivityRequest
from confman_tui.session.events import Event, NoticeGiven, Phase, PhaseChanged, Sink
from confman_tui.session.opening import open_cluster
from confman_tui.session.running import changes
from confman_tui.session.running.activities import Activity, ActivityRunner
from confman_tui.session.running.after_restart import follow_restarts
from confman_tui.session.running.late_cluster import connect_when_cluster_appears
from confman_tui.session.session import STOP_WITHIN_S, Session
from confman_tui.session.watch.watching import WatchSession, session_for
from confman_tui.session.workers import worker_plan
from confman_tui.settings import Settings
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.faults.schedule import ALL
from confman_tui.settings.options.run_parameters import NextRuns
from confman_tui.settings.volume import SeedVolume
from confman_tui.storage.runs.command_findings import save_command_findings

CLOSE_WITHIN_S = 4.5
"""Time limit of the cleanup after the user quits the TUI, or after an election. Keys left on the cluster are reported
at the next start."""
JOIN_TIMEOUT_S = 8.0
"""Longest wait for the thread after `quit`; more than the session's own shutdown timeouts."""

_FIND_CLUSTER_ACTIVITY = Activity("finding the cluster", open_cluster, prepares_data=True, allowed_in_watch=True)
_START_DEMO_ACTIVITY = Activity(
    "starting the demo cluster", partial(open_cluster, start_local=True), prepares_data=True, allowed_in_watch=True
)


class SessionCommand(msgspec.Struct, frozen=True):
    """A command from the command line that the TUI only shows. The session runs it as if headless, and then closes."""

    run_and_close: Callable[[Session], Coroutine[Any, Any, object]]
    sink: Sink
    """Gets the events too."""


class SessionThread:
    """Implements `confman_tui.session.commands.SessionCommands`, which documents the commands, over a `Session`."""

    def __init__(
        self, settings: Settings, make_local_cluster: MakeLocalCluster, command: SessionCommand | None = None
    ) -> None:
        self._command = command
        self._settings = settings
        self._make_local_cluster = make_local_cluster
        self._thread: threading.Thread | None = None
        self._loop: asyncio.AbstractEventLoop | None = None
        self._session: Session | None = None
        self._fault_previewed_as_losing_quorum: tuple[FaultKind, str] | None = None
        """The (kind, node) of the latest preview, if that warned the user that the fault would remove the quorum."""
        self._activities: ActivityRunner | None = None
        self._quit_event_on_loop: asyncio.Event | None = None
        self._quit_requested = threading.Event()
        """Remembers a `quit` that was called before the loop could take commands."""
        self._is_interrupted = False
        self._events_before_start: list[Event] = []
        """The session may start before the TUI can take events; they wait here."""
        self._sink: Sink = self._events_before_start.append
        self._sink_lock = threading.Lock()
        self._defers_engine = False
        self._crash: BaseException | None = None
        self._first_activity = _FIND_CLUSTER_ACTIVITY
        self._confirmed_bytes = 0

    def successor(self) -> SessionThread:
        """Return a new session with the cluster and the settings that the user had in this one, which has ended."""
        ended = self._session
        assert ended is not None
        settings = ended.settings
        if ended.uses_local_cluster:  # it starts again, and may issue another key
            settings = replace(settings, api_key=self._settings.api_key)
        successor = SessionThread(settings, self._make_local_cluster)
        successor._confirmed_bytes = ended.confirmed_bytes
        if ended.uses_local_cluster:
            successor._first_activity = _START_DEMO_ACTIVITY
        return successor

    @property
    def crash(self) -> BaseException | None:
        """The exception that has kept the session from closing in order, if any."""
        return self._crash

    @property
    def failure_notice(self) -> NoticeGiven | None:
        """What the session has said of the unexpected error that made it close, if any."""
        return self._session.failure_notice if self._session is not None else None

    @property
    def result(self) -> CommandResult:
        return self._session.result if self._session is not None else CommandResult()

    @property
    def watch_outcome(self) -> WatchOutcome | None:
        """The result of a watch that has been closed; None in any other session."""
        return self._session.outcome if isinstance(self._session, WatchSession) else None

    def discard_empty_watch(self) -> bool:
        """Delete the saved run of an ended watch to which no node ever responded; return whether this was one."""
        session = self._session
        if not isinstance(session, WatchSession) or session.watched.node_ever_responded:
            return False
        session.saver.discard_watch()
        return True

    def conclude(self, findings: Sequence[Finding]) -> CommandResult:
        """Add the front end's findings, save the command's findings, and return the final result.

        Without a command, the front end's findings are not saved: how a dashboard was closed says nothing about the
        last run that was made in it.
        """
        result_to_save = self.result if self._command is None else self.result.with_finding(*findings)
        result = save_command_findings(self._settings.output_dir, result_to_save).with_finding(*findings)
        if self._session is not None:
            self._session.tree.conclude(result)
        return result

    # -- the life of the thread

    def start(self, sink: Sink) -> None:
        with self._sink_lock:
            self._sink = sink
            while self._events_before_start:
                sink(self._events_before_start.pop(0))
        if self._thread is None:
            self._start_thread()

    def start_before_locust(self) -> None:
        """Begin to find and poll the cluster before Locust is imported, and keep the events until `start` is called.

        No run may be requested before `start_engine`. Workers start together with the session and need Locust, so if
        there are any, Locust is imported here after all. Main thread only.
        """
        if worker_plan(self._settings).size:
            prepare_locust()
        else:
            self._defers_engine = True
        self._start_thread()

    def start_engine(self) -> None:
        """Import Locust, and start its thread. Main thread only; raises UsageError for an unusable Locust."""
        if self._session is not None:  # else its thread has crashed
            self._session.engine.start()

    def _emit(self, event: Event) -> None:
        if self._command is not None:
            self._command.sink(event)
        with self._sink_lock:
            self._sink(event)

    def _start_thread(self) -> None:
        """Start the thread, and wait until it takes commands or has crashed."""
        ready_for_commands = threading.Event()

        def run_session() -> None:
            try:
                event_loop.run(self._main(ready_for_commands))
            except BaseException as error:
                self._crash = self._crash or error
                self._emit(PhaseChanged(Phase.CLOSED, now()))
            finally:
                ready_for_commands.set()

        self._thread = start_thread(run_session, name="session")
        ready_for_commands.wait()

    async def _main(self, ready_for_commands: threading.Event) -> None:
        self._loop = asyncio.get_running_loop()
        self._quit_event_on_loop = asyncio.Event()
        command = self._command
        session = session_for(self._settings, self._emit, self._make_local_cluster, interactive=command is None)
        self._session = session
        session.confirmed_bytes = self._confirmed_bytes
        session.starts_engine = not self._defers_engine

        first_activity = self._first_activity
        if command is not None:
            first_activity = Activity(self._settings.command, partial(self._run_command, command))
        activities = ActivityRunner(session, first_activity)
        self._activities = activities
        restart_task = start_task(follow_restarts(session, activities), name="restarts")
        late_cluster_task = start_task(
            connect_when_cluster_appears(session, activities, _FIND_CLUSTER_ACTIVITY), name="late cluster"
        )
        ready_for_commands.set()
        if self._quit_requested.is_set():
            self._quit_on_loop(activities, finish_checks=False)

        try:
            with event_loop.supervising(partial(self._fail, session)):
                await self._quit_event_on_loop.wait()  # the session spends its life here
                await event_loop.cancel_and_wait([restart_task, late_cluster_task])  # before their connection is closed
                await activities.shut_down(STOP_WITHIN_S if command is None else None)
                with contextlib.suppress(TimeoutError):
                    await session.close(within_s=CLOSE_WITHIN_S)
        except Exception as error:
            self._crash = self._crash or error
        finally:
            session.abandon()
            self._emit(PhaseChanged(Phase.CLOSED, now()))

    def _fail(self, session: Session, error: BaseException) -> None:
        self.quit()
        session.fail(error)

    async def _run_command(self, command: SessionCommand, session: Session) -> None:
        try:
            await command.run_and_close(session)
        finally:
            self.quit()

    def join(self, timeout_s: float) -> bool:
        """Wait until the session has ended; False if it has not within the time."""
        if self._thread is None:
            return True
        self._thread.join(timeout_s)
        return not self._thread.is_alive()

    def _post[*Arguments](
        self, command: Callable[[ActivityRunner, *Arguments], object], *arguments: *Arguments
    ) -> None:
        """Schedule ``command``, an `ActivityRunner` method, on the session's loop if that loop is running."""
        loop = self._loop
        activities = self._activities
        if loop is None or activities is None:
            return
        with contextlib.suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(command, activities, *arguments)

    # -- commands: one activity at a time

    def run_scenarios(self, names: Sequence[str]) -> None:
        self._post(ActivityRunner.run_or_queue_scenarios, tuple(names))

    def begin(self, request: ActivityRequest) -> None:
        self._post(ActivityRunner.begin, Activity(request.name, request.run))

    def reset_data(self) -> None:
        self._post(ActivityRunner.begin, Activity("resetting the data", changes.reset_data, prepares_data=True))

    def choose_tier(self, tier: str) -> None:
        name = f"changing to tier {tier}"
        self._post(ActivityRunner.begin, Activity(name, partial(changes.choose_tier, tier=tier), prepares_data=True))

    def confirm_seeding(self, volume: SeedVolume) -> None:
        self._post(ActivityRunner.confirm_seeding, volume)

    def remove_leftovers(self) -> None:
        self._post(ActivityRunner.begin, Activity("removing leftovers", changes.remove_leftovers))

    def compare_data(self) -> None:
        comparison = Activity(
            "comparing the data", lambda session: compare_and_publish_result(session.cluster), allowed_in_watch=True
        )
        self._post(ActivityRunner.begin, comparison)

    def retry(self) -> None:
        self._post(ActivityRunner.begin, _FIND_CLUSTER_ACTIVITY)

    def start_local_cluster(self) -> None:
        self._post(ActivityRunner.cancel_connect_and_begin, _START_DEMO_ACTIVITY)

    def stop(self) -> None:
        self._post(ActivityRunner.stop)

    # -- commands: beside an activity

    def _post_beside_current_activity(self, command: Callable[[Session], object]) -> None:
        self._post(ActivityRunner.run_short_command, command)

    def configure(self, chosen: NextRuns) -> None:
        self._post_beside_current_activity(lambda session: changes.configure(session, chosen))

    def change_rate(self, factor: float) -> None:
        self._post_beside_current_activity(lambda session: changes.change_rate(session, factor))

    def change_users(self, factor: float) -> None:
        self._post_beside_current_activity(lambda session: changes.change_users(session, factor))

    def cause_fault(self, kind: FaultKind, node: str, peer: str = "") -> None:
        # The fault may remove the quorum only if the user was warned of that: another node may have failed while the
        # confirmation was open.
        keep_quorum = self._fault_previewed_as_losing_quorum != (kind, node)
        self._fault_previewed_as_losing_quorum = None
        self._post(ActivityRunner.cause_fault, kind, node, keep_quorum, peer)

    def revive(self, *, if_any: bool = False, confirmed: Sequence[str] = ()) -> None:
        def undo(session: Session) -> None:
            if session.connection is not None or not if_any:
                session.cluster.incidents.fault_tracker.undo_all(by=BY_USER, if_any=if_any, confirmed=confirmed)

        self._post_beside_current_activity(undo)

    # -- commands: on the caller's thread

    @property
    def _connection(self) -> ClusterConnection | None:
        return self._session.connection if self._session is not None else None

    def report_tui_lag(self, seconds: float) -> None:
        cluster = self._connection
        if cluster is not None:
            cluster.generator_monitor.report_tui_lag(seconds)

    def preview_fault(self, kind: FaultKind, node: str, peer: str = "") -> FaultPlan:
        injector = self._injector()
        is_power_cut = node == ALL
        plan = preview_power_cut(injector, kind) if is_power_cut else injector.preview(kind, node, peer, by_key=True)
        self._fault_previewed_as_losing_quorum = (kind, node) if plan.removes_quorum else None
        return plan

    def preview_revive(self) -> Sequence[FaultPlan]:
        return preview_undo_all(self._injector())

    def preview(self, question: Callable[[FaultInjector], FaultPlan]) -> FaultPlan:
        return question(self._injector())

    def _injector(self) -> FaultInjector:
        cluster = self._connection
        if cluster is None:
            raise FaultRefusedError("no cluster is open yet")
        return cluster.incidents.injector

    @property
    def what_stays_text(self) -> str:
        return self._session.what_stays_text if self._session is not None else ""

    def leftover_data_text(self) -> str:
        return leftover_data_text(self._connection)

    def impaired_nodes_text(self) -> str:
        return self._session.impaired_nodes_text() if self._session is not None else ""

    # -- commands: the end

    def quit(self, *, finish_checks: bool = False) -> None:
        if self._is_interrupted:  # a signal reaches the session both directly and through the TUI
            return
        self._is_interrupted = not finish_checks
        self._quit_requested.set()
        self._post(self._quit_on_loop, finish_checks)

    def _quit_on_loop(self, activities: ActivityRunner, finish_checks: bool) -> None:
        assert self._quit_event_on_loop is not None
        self._quit_event_on_loop.set()
        activities.quit(finish_checks)

    def skip_warming(self) -> None:
        self._post_beside_current_activity(lambda session: session.stops.warming.set())

    def skip_checks(self) -> None:
        self._post_beside_current_activity(lambda session: session.stop_checks(StopCause.SKIPPED))

    def is_finishing_checks(self) -> bool:
        return self._session is not None and self._session.is_finishing_checks

    def is_awaiting_election(self) -> bool:
        return self._session is not None and self._session.is_awaiting_election

    def abandon(self, within_s: float) -> None:
        """Resume paused nodes and end the demo cluster, waiting at most ``within_s``. If that is too short, a helper
        process resumes the nodes when this program exits, and demo nodes exit by themselves."""
        session = self._session
        if session is not None:
            # on another thread, because a search for processes may hold the fault injector's lock
            helper = start_thread(session.abandon, name="abandon")
            helper.join(within_s)
