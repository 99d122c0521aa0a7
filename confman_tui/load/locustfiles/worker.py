"""The process that runs a locustfile; its argument is the file descriptor of its socket to the main process. As under
``locust --headless``, the locustfile sees a `LocalRunner`, the global events and monkey patching."""

from __future__ import annotations

# isort: off
import locust  # patches the standard library, so it comes before everything that uses sockets

# isort: on
import logging
import os
import socket
import sys
import threading
import time
from collections.abc import Iterator
from typing import Any

import gevent
from gevent.event import Event
from locust.runners import STATE_SPAWNING, STATE_STOPPED, LocalRunner

from confman_tui.clients.node_names import short_names
from confman_tui.clients.tls import DEFAULT_TLS_OPTIONS, make_context
from confman_tui.core.child_process.inside import EXIT_ORPHANED, end_with_program
from confman_tui.core.clock import now
from confman_tui.core.errors import UsageError
from confman_tui.load.locustfiles import loader
from confman_tui.load.locustfiles.meter import Meter
from confman_tui.load.locustfiles.protocol import (
    LoadLocustfile,
    LocustfileFinished,
    LocustfileLoaded,
    SecondReport,
    TaskErrorsReport,
    incoming,
    send,
)
from confman_tui.load.metrics.cpu_wait import run_queue_wait_s
from confman_tui.load.targets import ROUTES, Targets
from confman_tui.load.workers.clock_offset import ClockOffset
from confman_tui.load.workers.protocol.messages import BeginRun, EndRun, TroubleSeen, UseTargets, sanitize_text

TICK_S = 0.05
"""The period of the timer that measures the event-loop lag and detects stalled requests."""
STALL_THRESHOLD_S = 1.0
"""A request that is in flight for longer is reported as stalled, which makes the program check the nodes more often."""
ON_STOP_GRACE_S = 1.0
"""Requests that a user's ``on_stop`` sends are counted if they end within this time."""


class LocustfileRunner(LocalRunner):
    """Starts this worker's share of the users, each on the node that ``--reads`` chooses."""

    def __init__(self, environment: Any, job: LoadLocustfile, meter: Meter) -> None:
        super().__init__(environment)
        self.worker_index, self.worker_count = job.index, job.plan.workers
        self._meter = meter
        self._route = ROUTES[job.plan.reads]
        self._tls = job.plan.tls
        self._targets = Targets()
        self._next_number = 0

    def set_targets(self, targets: Targets) -> None:
        """Point each user at its current node, unless the locustfile has changed the address of the user's client."""
        self._targets = targets
        self._meter.nodes = short_names(targets.nodes)
        for number, user in self._meter.users.values():
            node, client = self._route(targets, number) or user.host, getattr(user, "client", None)
            if isinstance(client, locust.clients.HttpSession | locust.contrib.fasthttp.FastHttpSession):
                client.base_url = node if client.base_url == user.host else client.base_url
            user.host = node

    def spawn_users(self, user_classes_spawn_count: dict[str, int], wait: bool = False) -> None:
        """Start users as Locust does, with their host set before their ``__init__`` reads it."""
        self.update_state(STATE_SPAWNING)
        for name in (name for name, count in user_classes_spawn_count.items() for _ in range(count)):
            number, self._next_number = self._next_number, self._next_number + 1
            if number % self.worker_count == self.worker_index:
                user = self._new_user(self.user_classes_by_name[name], number)
                self._meter.users[user.start(self.user_greenlets)] = number, user

    def _new_user(self, user_class: Any, user_number: int) -> Any:
        tls = self._tls
        if (
            tls != DEFAULT_TLS_OPTIONS
            and issubclass(user_class, locust.FastHttpUser)
            and user_class.ssl_context_factory is None
        ):
            context = make_context(tls)
            user_class.ssl_context_factory, user_class.insecure = staticmethod(lambda *_, **__: context), tls.insecure
        user_class.host = self._route(self._targets, user_number) or self.environment.host
        user = user_class(self.environment)
        user.host = user.host  # copies the class attribute to the instance
        if isinstance(user, locust.HttpUser | locust.FastHttpUser):
            client: Any = user.client
            if hasattr(client, "request"):
                client.request = self._meter.track_in_flight(client.request, user_number)
            if tls != DEFAULT_TLS_OPTIONS and isinstance(user, locust.HttpUser):
                client.verify = False if tls.insecure else tls.ca_file or True
                client.cert = (tls.cert_file, tls.key_file) if tls.key_file else tls.cert_file
        return user


class LocustfileWorker:
    """Runs the users and reports each second. Only the main greenlet writes to the socket, to keep messages whole."""

    def __init__(self, connection: Any, job: LoadLocustfile, environment: Any) -> None:
        self._connection = connection
        self._job = job
        self._environment = environment
        self._meter = meter = Meter(job.plan, environment.stats)
        self._runner = environment.runner = LocustfileRunner(environment, job, meter)
        self._clock_offset_s = ClockOffset(job.clock_anchor).seconds
        self._stop_requested = Event()
        self._second_number = self._errors_sent = 0
        self._last_cpu_times = self._read_clock_cpu_time_and_core_wait_s()
        environment.events.request.add_listener(meter.on_request)
        environment.events.user_error.add_listener(meter.on_exception)
        # Exceptions of listeners and of on_stop are only logged, and those that end a greenlet only printed.
        for logger in (logging.getLogger(), logging.getLogger("locust.user.task")):
            logger.addFilter(self._count_logged_exception)
        gevent.get_hub().print_exception = lambda context, kind, error, trace: meter.on_exception(error)

    def _count_logged_exception(self, record: logging.LogRecord) -> bool:
        """Count an exception that Locust logs, and drop the record: there may be thousands per second."""
        if record.levelno < logging.ERROR or not loader.is_library_file(record.pathname) or not sys.exception():
            return True
        self._meter.on_exception(sys.exception())
        return False

    def serve(self, messages: Iterator[Any]) -> None:
        """Handle the main process's messages: fire Locust's ``init`` event, do one run, and report its end."""
        environment, runner = self._environment, self._runner
        for message in messages:
            if isinstance(message, UseTargets):
                runner.set_targets(message.targets)
                environment.host = environment.parsed_options.host = message.targets.for_leader(0)
                environment.events.init.fire(environment=environment, runner=runner, web_ui=None)
                send(self._connection, LocustfileLoaded())
            elif isinstance(message, BeginRun):
                gevent.spawn(self._handle_messages_during_run, messages)
                self._run(message.started - self._clock_offset_s)
                environment.events.quitting.fire(environment=environment, reverse=True)
                environment.events.quit.fire(exit_code=environment.process_exit_code or 0)
                self._send_errors()
                send(self._connection, LocustfileFinished(int(environment.process_exit_code or 0)))
                return

    def _handle_messages_during_run(self, messages: Iterator[Any]) -> None:
        for message in messages:
            if isinstance(message, UseTargets):
                self._runner.set_targets(message.targets)
            elif isinstance(message, EndRun):
                self._stop_requested.set()
        os._exit(EXIT_ORPHANED)

    def _run(self, started: float) -> None:
        plan, meter, runner = self._job.plan, self._meter, self._runner
        ends = float("inf") if plan.duration_s is None else started + plan.warmup_s + plan.duration_s
        meter.close_second(started, 0, 0.0)  # drops the requests of init listeners
        self._last_cpu_times, lag_s = self._read_clock_cpu_time_and_core_wait_s(), 0.0
        runner.start(plan.users, spawn_rate=plan.users)
        while True:
            due = min(now() + TICK_S, started + self._second_number + 1, ends)
            self._stop_requested.wait(max(0.0, due - now()))
            at = now()
            lag_s = max(lag_s, at - due)
            if self._stop_requested.is_set() or at >= ends or runner.state == STATE_STOPPED:
                break
            meter.recorder.mark_reads(at)
            if trouble := meter.outage_text or "a request is stalled" * (meter.oldest_s(at) > STALL_THRESHOLD_S):
                meter.outage_text = ""
                send(self._connection, TroubleSeen(0, sanitize_text(trouble)))
            if at >= started + self._second_number + 1:
                self._second_number = int(at - started)
                self._report_second(at, runner.user_count, lag_s)
                lag_s = 0.0
        users, stopping = runner.user_count, gevent.spawn(runner.quit)
        stopping.join(ON_STOP_GRACE_S)
        self._second_number += 1
        self._report_second(at, users, lag_s, last=True)
        stopping.join()

    @staticmethod
    def _read_clock_cpu_time_and_core_wait_s() -> tuple[float, float, float]:
        return now(), time.process_time(), run_queue_wait_s(threading.get_native_id()) or 0.0

    def _report_second(self, at: float, users: int, lag_s: float, *, last: bool = False) -> None:
        second, stats = self._meter.close_second(at, users, lag_s)
        before, self._last_cpu_times = self._last_cpu_times, self._read_clock_cpu_time_and_core_wait_s()
        seconds, cpu, wait = (later - earlier for later, earlier in zip(self._last_cpu_times, before, strict=True))
        name, seconds = f"worker-{self._job.index + 1}", max(seconds, 1e-3)
        second.worker_cpu, second.worker_wait = {name: cpu / seconds}, {name: min(1.0, wait / seconds)}
        second.start, second.end = second.start + self._clock_offset_s, second.end + self._clock_offset_s
        self._send_errors()
        send(self._connection, SecondReport(self._second_number, last, second, stats))

    def _send_errors(self) -> None:
        errors = [(key[0], error) for key, error in self._meter.errors.items()]
        if (count := sum(error.count for _, error in errors)) > self._errors_sent:
            self._errors_sent = count
            send(self._connection, TaskErrorsReport(errors))


def main(socket_fd: int) -> None:
    os.set_inheritable(socket_fd, False)
    connection = socket.socket(fileno=socket_fd)
    messages = incoming(connection)
    sys.stdout.reconfigure(line_buffering=True, errors="backslashreplace")  # type: ignore[union-attr]
    job = next(messages)
    try:
        environment = loader.load(job)
    except UsageError as error:
        send(connection, LocustfileLoaded(error=str(error).encode(errors="replace").decode()))
        return
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(name)s: %(message)s")
    worker = LocustfileWorker(connection, job, environment)
    send(connection, LocustfileLoaded(loader.digest(job.plan.workload.locustfile)))
    worker.serve(messages)


if __name__ == "__main__":
    main(int(end_with_program()[0]))
