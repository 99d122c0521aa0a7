"""The main loop of local and remote workers: joins a master and generates its load until the master ends."""

import argparse
import contextlib
import signal
import socket
from collections.abc import Callable
from typing import Any

import gevent
from gevent.event import Event
from locust.exception import RPCError
from locust.stats import RequestStats

from confman_tui.core.clock import now
from confman_tui.core.signals import is_new_request, schedule_forced_exit, unignored_exit_signals
from confman_tui.core.supervision import add_supervisor
from confman_tui.load.greenlets import supervise_hub
from confman_tui.load.locust_support import locust_hacks
from confman_tui.load.locust_support.batched_stats import BatchedStats
from confman_tui.load.run import LONGEST_REQUEST_S, STOP_GRACE_S, USER_CLASSES, new_environment
from confman_tui.load.workers.locust_worker import LocustWorker
from confman_tui.load.workers.plan import NoMasterError, WorkerConfig, WorkerInterruptedError
from confman_tui.settings.values import format_host_port

STATS_REPORT_EVERY_S = 1.0
_SOCKET_CLOSE_LINGER_MS = 300
_EXIT_TIMEOUT_S = LONGEST_REQUEST_S + STOP_GRACE_S + 1.0


def _make_locust_environment() -> Any:
    locust_hacks.report_to_master_every(STATS_REPORT_EVERY_S)
    environment = new_environment(USER_CLASSES)
    environment.stats = BatchedStats(use_response_times_cache=False)
    # otherwise Locust would read them from its own settings files
    environment.parsed_options = argparse.Namespace(web_base_path="")
    return environment


def serve_master(options: WorkerConfig, print_status: Callable[[str], None] = lambda text: None) -> str:
    """Join and generate load until the master ends or falls silent, or a signal arrives; return the reason. Call it on
    the main thread of a process that does nothing else. Raises NoMasterError if no master admits the worker in time,
    UsageError if the master targets a node outside the worker's ``--nodes`` or the CA file is unusable, ClusterError
    for an untrusted certificate, and WorkerInterruptedError after a second signal."""
    try:
        socket.getaddrinfo(options.host, options.port, proto=socket.IPPROTO_TCP)
    except OSError:
        raise NoMasterError(f"the master's host '{options.host}' is not known") from None
    supervise_hub()
    environment = _make_locust_environment()
    runner: LocustWorker | None = None
    signals: list[Any] = []
    interrupted, again = Event(), Event()

    def on_signal(number: signal.Signals) -> None:
        if not is_new_request() and interrupted.is_set():
            return
        if interrupted.is_set():
            again.set()
            schedule_forced_exit()  # even if it still waits for something
        interrupted.set()
        if runner is not None:
            runner.request_exit(f"{number.name} came")

    for number in unignored_exit_signals():
        signals.append(gevent.signal_handler(number, on_signal, number))

    def join() -> LocustWorker | NoMasterError:
        try:
            return LocustWorker(environment, options, print_status)
        except NoMasterError as error:
            return error  # if it were raised here, gevent would print it

    try:
        joining = gevent.spawn(join)
        gevent.wait([joining, interrupted], count=1)
        if not joining.ready():
            joining.kill()
            return "a signal came"
        joined = joining.get()
        if isinstance(joined, NoMasterError):
            raise joined
        environment.runner = runner = joined
        reason = _run_until_exit(environment, runner, options)
        if again.is_set():
            raise WorkerInterruptedError("left at once: second signal received")
        return reason
    finally:
        for watcher in signals:
            watcher.cancel()


def _run_until_exit(environment: Any, runner: LocustWorker, options: WorkerConfig) -> str:
    environment.events.report_to_master.add_listener(lambda client_id, data: _drop_warmup_stats(runner, data))
    environment.events.heartbeat_received.add_listener(
        lambda client_id, timestamp, **_: setattr(runner, "last_message_at", now())
    )
    runner.print_status(f"joined the master at {format_host_port(options.host, options.port)} as {options.name}")
    if options.anchor is None:  # a local worker's errors end the program instead
        add_supervisor(lambda: runner.request_exit("an internal error occurred"))
    runner.greenlet.spawn(runner.sync_clock)
    asked_to_quit = gevent.spawn(runner.greenlet.join)
    gevent.wait([asked_to_quit, runner.exit_requested], count=1)
    run = runner.run
    if run is not None and runner.exit_requested.is_set() and run.in_progress:
        # its requests so far still count, so finish properly unless the master is gone or a second signal comes
        runner.print_status("waiting for the requests in flight; repeat to quit immediately")
        runner.exit_requested.clear()
        run.stop()
        gevent.wait([run.finished, runner.exit_requested, asked_to_quit], timeout=_EXIT_TIMEOUT_S, count=1)
    environment.stop_timeout = 0.0
    if runner.run is not None:
        runner.run.abort()
    if not asked_to_quit.ready():
        with contextlib.suppress(RPCError):
            environment.events.quitting.fire(environment=environment)
        with gevent.Timeout(1.0, False):
            runner.quit()
        asked_to_quit.kill()
    client: Any = runner.client
    client.close(linger=_SOCKET_CLOSE_LINGER_MS)
    if runner.exit_error is not None:
        raise runner.exit_error
    return runner.exit_reason or "the master has ended"


def _drop_warmup_stats(runner: LocustWorker, data: dict[str, Any]) -> None:
    run = runner.run
    if run is not None and not run.warmup_over:
        nothing = RequestStats()
        data |= {"stats": [], "errors": {}, "stats_total": nothing.total.get_stripped_report()}
    elif run is not None:
        run.requests_in_locust_stats += int(data["stats_total"]["num_requests"])
