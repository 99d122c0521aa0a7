"""Runs a locustfile with Locust's own ``main``, as ``locust --headless`` does, and takes part through its events.
With several workers, one more such process is their master."""

# isort: off
import locust  # patches the standard library, so it comes before everything that uses sockets

# isort: on
import logging
import os
import sys
from collections.abc import Callable
from math import inf
from typing import Any

import gevent
import gevent.socket
from gevent.event import Event
from gevent.lock import Semaphore
from locust.runners import STATE_CLEANUP

from confman_tui.core.child_process.error_pipe import pass_errors_to_program
from confman_tui.core.child_process.inside import EXIT_ORPHANED
from confman_tui.core.clock import now
from confman_tui.core.errors import UsageError
from confman_tui.core.secret import hide, hide_in_own_text, remember
from confman_tui.core.text.secret_forms import remember_inherited, secrets_in_command
from confman_tui.features.locustfiles.load import listeners, loader, protocol
from confman_tui.features.locustfiles.load.argv import LocustArgv
from confman_tui.features.locustfiles.load.greenlets import spawn_beside_locustfile
from confman_tui.features.locustfiles.load.links import MasterLinks, WorkerLink
from confman_tui.features.locustfiles.load.meter import Meter
from confman_tui.features.locustfiles.load.options import LocustOptions, command_line
from confman_tui.features.locustfiles.load.placement import UserPlacement
from confman_tui.features.locustfiles.load.protocol import (
    LoadLocustfile,
    LocustfileFinished,
    LocustfileLoaded,
    RemarkReport,
    StartUsers,
)
from confman_tui.features.locustfiles.load.reporter import Reporter
from confman_tui.features.locustfiles.load.resizing import UserResizer
from confman_tui.features.locustfiles.load.task_errors import TaskErrorCounter
from confman_tui.load.locust_support import locust_hacks
from confman_tui.load.workers.clock_offset import ClockOffset
from confman_tui.load.workers.protocol.messages import EndRun, UseTargets, UseUsers
from confman_tui.systems import SYSTEMS
from confman_tui.systems.request_kinds import read_test_of

_INTERRUPTED_QUIT_TICKS = 10
"""A task that calls ``runner.quit()`` is killed within that call, and Locust would idle until the run's end. The quit
is repeated once Locust has been cleaning up for this many ticks without any user; a time could pass in one stall."""


class LocustfileWorker:
    """Listens to one run of Locust. Its ``init`` listeners hold Locust back until the main process is ready."""

    _argv: LocustArgv
    _environment: Any
    _placement: UserPlacement
    _reporter: Reporter
    _resets: listeners.ResetListener

    def __init__(self, connection: Any) -> None:
        self._connection = connection
        self._send_lock = Semaphore()
        self._messages = protocol.incoming(connection)
        self._job: LoadLocustfile = self._receive()
        job = self._job
        self._to_workers = MasterLinks(job.links) if job.is_master else None
        self._to_master = WorkerLink(*job.links) if job.links and not job.is_master else None
        self._options = LocustOptions(job.plan, "master" if job.is_master else "worker" if job.links else None)
        self._last_listeners: list[tuple[Any, Callable[..., None]]] = []
        self._initialized = self._to_master.initialized if self._to_master else Event()
        self._stop_requested = Event()
        self._logged_error = ""
        self._began = self._locust_shut_down = False

    def run(self) -> None:
        """Run Locust to its end, and report its exit code or why it could not begin."""
        path = ",".join(self._job.plan.workload.locustfiles)
        try:
            self._run_locust(path)
        except BaseException as error:
            if not self._began:
                self._refuse(error, path)
                return
            if not isinstance(error, SystemExit):
                raise
            self._finish(error.code if isinstance(error.code, int) else int(error.code is not None))

    def _run_locust(self, path: str) -> None:
        self._system = SYSTEMS[self._job.plan.access.system]
        self._argv = LocustArgv(self._job.plan, self._job.node, command_line(path, self._job.arguments))
        sys.argv = self._argv.for_locustfile()
        loader.prepare_import(self._job)
        events: Any = locust.events
        events.init_command_line_parser.add_listener(self._on_parser)
        locust_hacks.raise_listener_errors(events.init_command_line_parser)
        events.init.add_listener(self._before_init)
        listeners.hold_periodic_events(events, self._initialized)
        # Locust's closing table has a line for each name, and would push the file's own output out of the log.
        table_log = logging.getLogger("locust.stats_logger")
        events.quitting.add_listener(lambda **_: setattr(table_log, "disabled", True))  # this event fires in reverse
        events.quit.add_listener(lambda **_: setattr(table_log, "disabled", False))
        logging.getLogger("locust.main").addFilter(self._note_logged_error)
        locust_hacks.ignore_missed_heartbeats()
        with locust_hacks.replaced_sockets(server=lambda *_: self._to_workers, client=self._connect_to_master):
            locust_hacks.run_main(self._job.plan.workload.locustfiles)

    def _connect_to_master(self, *_: Any) -> WorkerLink:
        assert self._to_master is not None
        self._to_master.wait_for_master()
        return self._to_master

    def _remember_secrets(self) -> None:
        remember_inherited(os.environ)
        remember(secrets_in_command(self._job.arguments))
        remember([self._job.plan.api_key, *self._options.secrets])

    def _refuse(self, error: BaseException, path: str) -> None:
        self._remember_secrets()
        if isinstance(error, UsageError):
            text = str(error)
        elif not isinstance(error, SystemExit):
            text = loader.import_error_text(error, path)
        elif self._logged_error:
            text = f"Locust can't run {path}: {hide(self._logged_error)}"
        else:
            raise error  # the main process quotes the last line of the output
        self._send(LocustfileLoaded(error=hide_in_own_text(text).encode(errors="replace").decode()))

    def _note_logged_error(self, record: logging.LogRecord) -> bool:
        if record.levelno >= logging.ERROR:
            self._logged_error = record.getMessage().strip()
        return True

    def _on_parser(self, parser: Any, **_: Any) -> None:
        """Track the options, and listen after the locustfile's listeners, which have all been added by now."""
        self._options.track(parser, self._argv)
        for event, listener in self._last_listeners:  # a file may make a parser of its own while it is imported
            event.remove_listener(listener)
        self._last_listeners = [(locust.events.init, self._after_init), (locust.events.quitting, self._on_quitting)]
        for event, listener in self._last_listeners:
            event.add_listener(listener)

    def _before_init(self, environment: Any, **_: Any) -> None:
        """Report the imported file, wait for the nodes, and begin to count."""
        job, options, self._environment = self._job, self._options, environment
        self._send(self._description())
        targets = self._receive().targets
        self._remember_secrets()
        meter = Meter(read_test_of(self._system), self._system)
        self._user_numbers = meter.user_numbers
        errors = TaskErrorCounter(meter.sanitize)
        self._reporter = Reporter(job.name, environment.runner, meter, errors, self._send)
        self._placement = UserPlacement(environment, job, meter, options.host, self._system.facts.ports)
        self._placement.attach(targets)
        errors.listen(environment.events)
        environment.events.request.add_listener(meter.on_request)
        environment.events.test_stopping.add_listener(meter.end_window)
        environment.events.spawning_complete.add_listener(self._on_spawning_complete)
        self._resets = listeners.ResetListener(environment, self._on_stats_reset)
        if self._to_master is not None:
            self._to_master.init_began.set()

    def _description(self) -> LocustfileLoaded:
        plan, environment, shape = self._job.plan, self._environment, self._environment.shape_class
        name, error = type(shape).__name__ if shape else "", ""
        if shape and plan.workers > 1:
            error = f"{plan.workload.locustfile}: a load shape ({name}) runs in one worker; leave out --workers"
        elif shape and environment.reset_stats:
            error = f"Locust's option --reset-stats is not supported with a load shape ({name}); use --warmup"
        return LocustfileLoaded(
            loader.digest(plan.workload.locustfiles, self._options.affecting_load),
            error,
            shape=name,
            shape_reads_users=bool(shape and shape.use_common_options),
            has_fixed_users=all(user_class.fixed_count for user_class in environment.user_classes),
            overridden=tuple(self._options.overridden),
            stop_timeout_s=float(environment.stop_timeout or 0),
            secrets=tuple(self._options.secrets),
        )

    def _after_init(self, **_: Any) -> None:
        """Wait for the run's beginning; Locust starts the users when this returns."""
        self._initialized.set()
        remarks = self._placement.record_class_hosts()
        self._options.restore(self._environment.parsed_options)
        if self._to_workers is not None:
            self._to_workers.admit_workers()
        locust_hacks.prepare_quick_stop()
        self._send(self._description())
        start: StartUsers = self._receive()
        offset_s = ClockOffset(self._job.clock_anchor).seconds
        self._reporter.begin(start.started - offset_s, self._job.plan.warmup_s, offset_s)
        self._began = True
        if self._to_master is not None:
            self._to_master.run_began.set()
        for text in remarks:
            self._send(RemarkReport(text))
        spawn_beside_locustfile(self._handle_messages)
        self._ticker = spawn_beside_locustfile(self._tick_to_end, start.ends - offset_s)

    def _on_spawning_complete(self, **_: Any) -> None:
        if self._environment.reset_stats:  # Locust has just reset its statistics, and we follow
            self._reporter.drop_unreported()
            self._reporter.has_ignored_reset = False

    def _on_stats_reset(self) -> None:
        if self._began:
            self._reporter.has_ignored_reset = True

    def _handle_messages(self) -> None:
        resizer: UserResizer | None = None
        while True:
            match self._receive():
                case UseUsers(users):
                    resizer = resizer or UserResizer(self._environment, self._user_numbers)
                    resizer.set_users(users)
                case UseTargets(targets=targets):
                    self._placement.set_targets(targets)
                case EndRun():
                    self._stop_requested.set()

    def _tick_to_end(self, ends: float) -> None:
        reporter, runner, idle_ticks = self._reporter, self._environment.runner, 0
        while True:
            idle_ticks = idle_ticks + 1 if runner.state == STATE_CLEANUP and not runner.user_count else 0
            if idle_ticks == _INTERRUPTED_QUIT_TICKS:
                self._stop_requested.set()
            due = min(reporter.next_tick_at(), ends)
            if self._stop_requested.wait(max(0.0, due - now())) or now() >= ends:
                reporter.stop()
                self._stop_users(by_request=now() < ends)
                self._stop_requested, ends = Event(), inf
            reporter.tick(due)

    def _stop_users(self, *, by_request: bool) -> None:
        """Make Locust quit, unless it does so by itself. A second stop would interrupt the users' ``on_stop``."""
        runner = self._environment.runner
        if runner.state == STATE_CLEANUP and runner.user_count:
            return
        if self._to_master is not None and runner.state != STATE_CLEANUP:
            # The master's order may come late, after its listeners. The worker stays to get it.
            self._to_master.stopping = self._to_master.stopping or gevent.spawn(runner.stop)
        elif runner.shape_greenlet is not None:
            runner.shape_greenlet.kill(block=False)  # Locust quits when its shape has ended
        elif by_request:  # at the run's end, Locust's own timer does this
            gevent.spawn(runner.quit)

    def _on_quitting(self, **_: Any) -> None:
        self._locust_shut_down = True
        self._reporter.stop()
        # Locust gives its workers half a second, but the file's listeners should see all of their statistics.
        for message in self._to_workers.last_messages() if self._to_workers is not None else ():
            self._environment.runner.handle_message(message.node_id, message)

    def _finish(self, exit_code: int) -> None:
        with self._send_lock:  # not in the middle of a message
            self._ticker.kill()
        self._reporter.stop()
        self._resets.finish()
        self._reporter.report_since_stop()
        load_end = self._reporter.load_end()
        environment = self._environment
        if self._to_master is not None and self._locust_shut_down:
            if environment.process_exit_code:
                self._send(RemarkReport("a worker set process_exit_code, but as under Locust only the master's counts"))
            self._send(LocustfileFinished(0, set_by_file=True, load_end=load_end))
            return
        set_by_file = environment.process_exit_code is not None or not environment.parsed_options.exit_code_on_error
        self._send(LocustfileFinished(exit_code, set_by_file or not self._locust_shut_down, load_end))

    def _receive(self) -> Any:
        message = next(self._messages, None)
        if message is None:
            os._exit(EXIT_ORPHANED)
        return message

    def _send(self, message: protocol.Message) -> None:
        with self._send_lock:
            protocol.send(self._connection, message)


def main(socket_fd: int) -> None:
    os.set_inheritable(socket_fd, False)
    pass_errors_to_program(of_main_thread=False)  # that also runs the user's code
    sys.stdout.reconfigure(line_buffering=True, errors="backslashreplace")  # type: ignore[union-attr]
    LocustfileWorker(gevent.socket.socket(fileno=socket_fd)).run()
