"""The session: owns the cluster connection, its data and the load engine, and closes them at the end.

`opening` connects it, and the modules in `running` seed and measure; all of them report through `Session.emit`. The
headless front end runs it in its own event loop, the TUI on a separate thread (`session_thread`). Front ends never
measure anything themselves."""

import asyncio
import contextlib
from collections.abc import Iterator
from dataclasses import replace

from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.cluster.health.member_names import names_in
from confman_tui.cluster.injected_fault import BY_EXIT
from confman_tui.core.clock import Clock, now
from confman_tui.core.errors import EXIT_CRASH, ClusterError
from confman_tui.core.event_loop import threadsafe
from confman_tui.core.machine.local_limits import exit_reason_of
from confman_tui.core.text.numbers import plural_s
from confman_tui.faults.control import FaultRefusedError
from confman_tui.feature import features
from confman_tui.findings.finding import Finding
from confman_tui.history.write_verdict import StopCause
from confman_tui.load.engine import Engine
from confman_tui.load.workers.plan import WorkerError
from confman_tui.results.command import CommandResult
from confman_tui.results.thresholds.selection import planned_scenarios, runnable_scenario_names, workload_of
from confman_tui.session.cleanup import clean_up, impaired_nodes_text
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.session.events import (
    ClusterRestarted,
    Event,
    HealthChanged,
    Level,
    NoticeGiven,
    Phase,
    PhaseChanged,
    ProgressMade,
    Sink,
)
from confman_tui.session.final_checks import FinalChecks
from confman_tui.session.restart_check import RestartCheck
from confman_tui.session.result_tree import ResultTree
from confman_tui.session.saving.late_writes import LateWriteCheck
from confman_tui.session.saving.run_saver import RunSaver
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.shutdown_deadline import ShutdownDeadline
from confman_tui.session.stops import Stops
from confman_tui.session.workers import WorkerWaiter, worker_plan
from confman_tui.settings import Settings
from confman_tui.settings.workload import Workload
from confman_tui.wording.finding_text import notice_text, statements_text

STOP_WITHIN_S = 3.5
"""How long to wait for requests in flight when a run is stopped: slightly longer than their timeouts."""
STOP_ON_QUIT_WITHIN_S = 0.7
"""Replaces `STOP_WITHIN_S` when the program ends without checks, so that the outcome of requests does not matter."""
CLEANUP_TIMEOUT_S = 60.0
PROBE_STOP_TIMEOUT_ON_QUIT_S = 0.7
"""How long to wait for the probe's writes in flight when the user quits."""


class Session:
    """Owns the cluster connection, the data and the load engine, and runs one activity at a time on one event loop.
    `stop` ends the current activity, `quit` also prevents new ones, `interrupt` also ends the checks, and `close`
    cleans up at any time."""

    def __init__(
        self,
        settings: Settings,
        emit: Sink,
        make_local_cluster: MakeLocalCluster,
        *,
        interactive: bool = False,
        clock: Clock = now,
        engine: Engine | None = None,
        connection_class: type[ClusterConnection] = ClusterConnection,
    ) -> None:
        """``interactive``: whether there is a user who can try again after an error. Tests give a simulated ``clock``,
        ``engine`` and ``connection_class``, which need no process and no real time."""
        self.settings = settings
        self._sink = emit
        self.tree = ResultTree(clock)
        self.clock = clock
        self.interactive = interactive
        self.engine = engine or Engine()
        self.starts_engine = True
        """False if the front end starts it later, since only the main thread can import Locust."""
        self.connection: ClusterConnection | None = None
        """None until a cluster is found."""
        self.chosen_names = NO_NAMES
        """The names of the nodes whose ports this program chose."""
        self.node_names = NO_NAMES
        """The names by which all nodes are shown, which stay known after `close`."""
        self.run: ScenarioRun | None = None
        self.stops = Stops()
        self.unexpected_error: BaseException | None = None
        """What has made the session `fail`."""
        self.failure_notice: NoticeGiven | None = None
        self.is_open = False
        """Whether a cluster was found, and its credentials accepted."""
        self.final_checks = FinalChecks(clock)
        self.late_check: LateWriteCheck | None = None
        """Re-reads rejected writes to find any that were applied later; None before connecting."""
        self.restart_check: RestartCheck | None = None
        """Reads our keys back after a restart of the cluster; None before connecting."""
        self.restart_settled = asyncio.Event()
        """Set when the nodes have started after a restart; whoever waits for it clears it."""
        self.saver = RunSaver(self)
        self.uses_local_cluster = False
        """Whether the latest cluster was a demo or launched one; the dashboard can start one without ``--demo``."""
        self.is_sample = False
        """Whether the runs are an experiment's sample, which leaves the latest results in the output folder alone."""
        self.what_stays_text = ""
        """After `close`: a sentence on the nodes' disk space that stays used for good, if any does."""
        self.confirmed_bytes = 0
        """How many bytes the user has agreed to seed into each node."""
        self.make_local_cluster = make_local_cluster
        self.connection_class = connection_class
        self._worker_wait = WorkerWaiter(self.engine, self.emit, clock)
        self._closed = False
        self._closing_connection: ClusterConnection | None = None
        self._last_cluster_summary: dict[str, object] = {"nodes": [], "leader": None, "term": None}
        self._shutdown_deadline = ShutdownDeadline(clock)
        self._sinks_of_features = [sink for feature in features() if (sink := feature.sink_for(self)) is not None]

    # -- used by everything that works on the session

    def emit(self, event: Event) -> None:
        """Send an event to the front end, and record it."""
        if isinstance(event, HealthChanged):
            self.node_names |= names_in(event.health)
        event = self._with_node_names(event)
        if isinstance(event, ProgressMade | PhaseChanged):
            self.final_checks.note_progress()
        # The cleanup's wait for a leader reports each second, which must not put off its own time limit.
        if isinstance(event, ProgressMade) and event.activity is not Phase.WAITING:
            self._shutdown_deadline.note_progress()
        if isinstance(event, ClusterRestarted) and event.restart.settled_at is not None:
            self.restart_settled.set()
        self._record_for_result(event)
        if self.run is not None:
            self.run.record_event(event)
        self._sink(event)
        for sink in self._sinks_of_features:
            sink(event)
        self.saver.record_event(event)

    def _with_node_names(self, event: Event) -> Event:
        """Word a notice's statement with `node_names`, which the code that found it need not know."""
        if isinstance(event, NoticeGiven) and event.statement is not None and self.node_names.by_url:
            return replace(event, text=statements_text([event.statement], self.node_names) or event.text)
        return event

    def error_text(self, error: BaseException | str) -> str:
        """Return an error's message with `chosen_names`, since clients and workers know only addresses."""
        return self.chosen_names.in_quoted_text(str(error))

    @contextlib.contextmanager
    def naming_nodes_in_errors(self) -> Iterator[None]:
        """Give a ClusterError of the block its `error_text`."""
        try:
            yield
        except ClusterError as error:
            if self.chosen_names.by_url:
                error.args = (self.error_text(error),)
            raise

    def _record_for_result(self, event: Event) -> None:
        self.tree.record_event(event, is_in_run=self.run is not None)

    @property
    def result(self) -> CommandResult:
        """All that the session has run and found so far. Its verdict gives the exit code."""
        return self.tree.result

    @property
    def cluster(self) -> ClusterConnection:
        """The cluster in use; raises ClusterError before one is found."""
        if self.connection is None:
            raise ClusterError("no cluster is open yet")
        return self.connection

    @property
    def chosen_workloads(self) -> tuple[Workload, ...]:
        """The workloads of the scenarios that may run; in the TUI, the user can start any."""
        names = runnable_scenario_names(self.settings) if self.interactive else planned_scenarios(self.settings)
        return tuple(workload_of(self.settings, name) for name in names)

    def stopping(self) -> bool:
        """Return whether the current activity was asked to end, by a stop or because the program is exiting."""
        return self.stops.activity.is_set()

    def set_run(self, run: ScenarioRun | None) -> None:
        """Set the current run, to which stop requests, rate changes, faults and elections apply."""
        self.run = run
        self.cluster.incidents.set_run(None if run is None else run.availability)
        if run is not None and self.final_checks.stop_cause is None:
            self.stops.verification.clear()

    def report_phase(self, phase: Phase, detail: str = "") -> None:
        self.emit(PhaseChanged(phase, self.clock(), detail))

    def notice(self, text: str, level: Level = Level.INFO, *, title: str = "") -> None:
        self.emit(NoticeGiven(level, text, self.clock(), title=title))

    def report_finding(self, finding: Finding) -> None:
        """Tell the user of a finding, which is the command's own until one of its parts has it."""
        self.tree.add_finding(finding)
        self.emit(self._notice_of(finding))

    def _notice_of(self, finding: Finding) -> NoticeGiven:
        level = Level.ERROR if finding.exit_code else Level.WARNING
        statement = finding.statements[0] if len(finding.statements) == 1 else None
        text = notice_text(finding, self.node_names)
        return NoticeGiven(level, text, self.clock(), finding.exit_code, statement=statement)

    def report_idle(self) -> None:
        if not self.stops.exiting.is_set():
            if self.interactive and self.connection is not None:
                self.connection.idle_writes.begin()
            self.report_phase(Phase.IDLE)

    def announce_configuration(self) -> None:
        self.emit(self.cluster.configuration_event(self.settings))

    def cluster_summary(self) -> dict[str, object]:
        """Describe the cluster for JSON; once the session is closed, as it was before."""
        return self._last_cluster_summary if self.connection is None else self.connection.summary()

    def require_writable(self) -> None:
        """Raise UsageError if this session may not write to the cluster or inject faults; only a watch may not."""

    @property
    def is_restart_unchecked(self) -> bool:
        """Whether the cluster was restarted, or is away, and our keys have not been read back since."""
        return self.restart_check is not None and self.restart_check.is_due

    async def check_after_restart(self) -> bool:
        """Read our keys back if a restart calls for it; see `RestartCheck.run_if_due`."""
        return self.restart_check is not None and await self.restart_check.run_if_due()

    def start_engine(self) -> None:
        self.engine.on_trouble = threadsafe(lambda message: self.notice(self.error_text(message), Level.WARNING))
        if self.starts_engine:
            self.engine.start()

    async def wait_for_workers(self) -> None:
        """Wait for the workers, or until a stop. Raises WorkerError if one can't be started or too few join."""
        try:
            await self._worker_wait.wait_for_workers(worker_plan(self.settings), self.stops.activity)
        except WorkerError:
            if not self.stopping():
                raise

    # -- the end

    def stop(self) -> None:
        """Stop the current activity; a stopped run is still verified, unless it is stopped again."""
        self.stops.activity.set()
        if self._has_load():
            self._stop_load()
        else:
            self.stops.verification.set()

    def _has_load(self) -> bool:
        return self.run is not None and self.run.outcome is None

    def _stop_load(self) -> None:
        in_flight = self.engine.health().in_flight
        self.engine.stop_run(within_s=None if self.final_checks.stop_cause is None else STOP_ON_QUIT_WITHIN_S)
        self.report_phase(Phase.STOPPING, f"{in_flight} request{plural_s(in_flight)} in flight")

    def quit(self) -> None:
        """Stop all work except the checks and the cleanup, which continue as long as they make progress."""
        if not self.stops.exiting.is_set():
            self.final_checks.begin(self._has_load, lambda: self.stop_checks(StopCause.STALLED))
        self._begin_exit()
        if self._has_load():
            self._stop_load()

    def interrupt(self) -> None:
        """Stop all work, as after a signal. Only the cleanup continues, as long as it makes progress."""
        self._begin_exit()
        self.stop_checks(StopCause.INTERRUPTED)
        self.final_checks.end()

    def fail(self, error: BaseException) -> None:
        """End as after a signal, because our own work has raised ``error``. No check can be trusted after that."""
        finding = Finding.of_saved_reason(exit_reason_of(error, self.settings.output_dir))
        # the signal that ends this program may have reached its children too
        if self.unexpected_error is not None or (self.was_ended_by_user and finding.exit_code != EXIT_CRASH):
            return
        self.unexpected_error = error
        self.tree.add_finding(finding)
        if self.run is not None:
            self.run.findings.append(finding)
        self.interrupt()
        self.failure_notice = self._notice_of(finding)
        self.emit(self.failure_notice)
        if self.connection is not None and self.interactive and not self._closed:  # a schedule undoes its own faults
            with contextlib.suppress(FaultRefusedError):  # `close` names the nodes that stay impaired
                self.connection.incidents.fault_tracker.undo_all(by=BY_EXIT, if_any=True)

    @property
    def was_ended_by_user(self) -> bool:
        return self.stops.user_quit.is_set() and self.unexpected_error is None

    def _begin_exit(self) -> None:
        self.stops.begin_exit(by_user=True)
        if self._closed:
            self._shutdown_deadline.shorten_stall_timeout()

    def stop_checks(self, cause: StopCause) -> None:
        """End the checks of a session that is exiting. Their results say what was left unchecked, and why."""
        self.final_checks.stop(cause)
        self.stops.verification.set()
        self.stop()

    @property
    def is_finishing_checks(self) -> bool:
        """Whether the user has quit, and a check is still being completed or saved. Thread-safe."""
        checks = (self.late_check, self.restart_check)
        is_checking = self.run is not None or any(check is not None and check.is_running for check in checks)
        return is_checking and self.final_checks.are_advancing

    @property
    def is_awaiting_election(self) -> bool:
        """Whether the cleanup waits for an election, which has its own time limit. Thread-safe."""
        return self._shutdown_deadline.is_awaiting_election

    async def close(self, *, within_s: float = CLEANUP_TIMEOUT_S) -> None:
        """Remove the data (reporting any left after ``within_s``); close the demo cluster, engine and connections."""
        if self._closed:
            return
        self._closed = True
        interrupted = self.stops.exiting.is_set()
        self.stops.begin_exit(by_user=False)
        try:
            if self.connection is not None:
                self.connection.incidents.injector.resume_all()
                await self.connection.idle_writes.close()
                if self.restart_check is not None:
                    await self.restart_check.run_at_shutdown()
                with contextlib.suppress(StoppedError):
                    await unless_stopped(self.check_late_writes(), self.final_checks.stopped)
                self.final_checks.end()
                with contextlib.suppress(StoppedError):
                    await unless_stopped(
                        self.connection.monitor.observer.stop_probe(
                            PROBE_STOP_TIMEOUT_ON_QUIT_S if interrupted else None
                        ),
                        self._shutdown_deadline.quit_during_shutdown,
                        0.0,
                    )
                self.what_stays_text = self.connection.dataset.permanent_space.what_stays_text
                deadline = self._shutdown_deadline
                keep = self.settings.no_cleanup
                left_behind = await clean_up(
                    self.connection, self.emit, self.clock, deadline, within_s, keep=keep, interrupted=interrupted
                )
                if left_behind is not None:
                    self.report_finding(left_behind)
        finally:
            self.final_checks.end()
            await self.close_connection()
            await asyncio.to_thread(self.engine.close, STOP_WITHIN_S)
            self.saver.close()
            self.tree.update_incidents()
            self.is_open = False

    async def check_late_writes(self) -> None:
        """Re-read all rejected writes before the cleanup, and add any that were applied to the results and files."""
        if self.late_check is not None:
            await self.late_check.check_at_shutdown(self.settings.late_s)

    async def close_connection(self) -> None:
        connection = self.connection
        self.connection = None
        if connection is not None:
            self._last_cluster_summary = connection.summary()
            for finding in connection.incidents.fault_tracker.cut_short_findings():
                self.tree.add_finding(finding)
            self._closing_connection = connection
            await connection.close(self.report_finding)
            self._closing_connection = None

    def impaired_nodes_text(self) -> str:
        """Return a sentence on the user's nodes that a fault still impairs, or "". Thread-safe."""
        connection = self.connection or self._closing_connection
        return "" if connection is None else impaired_nodes_text(connection.incidents.injector)

    def abandon(self) -> None:
        """Resume paused nodes and end the demo cluster at once, without cleanup. Thread-safe."""
        connection = self.connection
        if connection is not None:
            connection.abandon()
