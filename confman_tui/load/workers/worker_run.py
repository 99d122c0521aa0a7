"""One run in a worker: Locust starts the users, and their raw results go to the master at once."""

import contextlib
from typing import Any, Protocol

import gevent
from gevent.event import Event
from locust.exception import RPCError

from confman_tui.core.clock import now
from confman_tui.history.operation import Operation
from confman_tui.load import context
from confman_tui.load.gil_tuning import tuned_gil_and_gc
from confman_tui.load.locust_support import locust_hacks
from confman_tui.load.metrics.cpu_wait import ThreadMoment, WorkerCpu
from confman_tui.load.metrics.stalls import oldest_s
from confman_tui.load.run import Run, user_class
from confman_tui.load.targets import TargetBoard
from confman_tui.load.user_numbers import UserNumbers
from confman_tui.load.workers.clock_offset import ClockOffset
from confman_tui.load.workers.protocol.messages import (
    FromWorker,
    PrepareRun,
    Pulse,
    RunBroken,
    SecondCounted,
    TroubleSeen,
    WorkerDrained,
    WriteBatch,
    sanitize_own_text,
    sanitize_text,
)
from confman_tui.measurement.plan import RunPlan

FLUSH_EVERY_S = 0.02
"""Writes are reported to the master at most this often."""
MIN_FLUSH_DELAY_S = 0.003
"""The delay before a lone write is reported. It is short because the program tests availability with extra writes
whenever no write of the load is reported for a while."""
STATUS_REPORT_EVERY_S = 0.25


class RunHost(Protocol):
    """What a run needs from its worker: Locust's `WorkerRunner` and a way to reach the master."""

    environment: Any
    offset: ClockOffset
    """The difference between the worker's clock and the master's."""
    run: WorkerRun | None

    @property
    def stats(self) -> Any: ...

    def send(self, message: FromWorker) -> None: ...

    def stop(self) -> None: ...


class WorkerRun(Run):
    """A worker's part of a distributed run. Locust's `MasterRunner` starts the users; the master adds up the totals."""

    def __init__(self, prepared: PrepareRun, plan: RunPlan, worker: RunHost) -> None:
        self.board = TargetBoard(prepared.targets)
        """Holds the nodes that requests currently go to, as chosen by the master."""
        self._batch = WriteBatch()
        self._write_activity = Event()
        super().__init__(plan, self.board, lambda sample: None, self if prepared.observed else None)
        share = prepared.share
        self._context.user_numbers = UserNumbers(plan.users, share.first_user, share.index, share.count)
        self._context.writes.set_key_token(share.token)
        self.number = prepared.run
        self._share = share
        self._worker = worker
        self._runner = worker
        self._second_number = 0
        self._offset_s = 0.0
        """The clock offset to the master, fixed for the whole run so that second boundaries don't move."""
        self._requests = 0
        self.warmup_over = plan.warmup_s <= 0
        self.requests_in_locust_stats = 0
        """The number of requests in the Locust statistics sent to the master, without the warm-up."""
        environment: Any = worker.environment
        environment.user_classes = [user_class(plan.write_share)]
        context.attach_context(environment, self._context)
        self.in_progress = False
        self.finished = Event()
        """Set when the run's last request has ended and was reported."""
        self._undo = contextlib.ExitStack()
        self._undo.enter_context(tuned_gil_and_gc())
        self._undo.callback(environment.events.user_error.remove_listener, self._fail)
        environment.events.user_error.add_listener(self._fail)
        self._count_requests_in(environment.stats)

    # -- the history of the users' writes

    def started(self, at: float) -> None:
        """Buffer the start time of a write for the master (`OperationSink`)."""
        self._batch.started(at)
        self._write_activity.set()

    def ended(self, operation: Operation) -> None:
        """Buffer a finished write for the master (`OperationSink`)."""
        self._batch.ended(operation)
        self._write_activity.set()

    def trouble(self, description: str) -> None:
        """Report a failed or stalled request to the master."""
        self._worker.send(TroubleSeen(self.number, sanitize_own_text(description)))

    # -- the run

    def begin(self, started_at: float) -> None:
        """Begin the run at ``started_at``, a time on the master's clock."""
        self._offset_s = self._worker.offset.seconds
        self._greenlets.append(gevent.spawn(self._run_and_clean_up, started_at - self._offset_s))

    def abort(self) -> None:
        self._context.stop()
        gevent.killall([greenlet for greenlet in self._greenlets if greenlet is not gevent.getcurrent()])
        self._clean_up()

    def _clean_up(self) -> None:
        if self._worker.run is self:
            self._worker.run = None
        if self._context.schedule is not None:
            self._context.schedule.close()
        self.in_progress = False
        self.finished.set()
        self._undo.close()

    def _run_and_clean_up(self, started: float) -> None:
        self.in_progress = True
        try:
            self._run_to_end(started)
        except RPCError:
            # the master is gone, which the worker's heartbeats notice as well
            self._fatal_error = None
        finally:
            self._clean_up()

    def _run_to_end(self, started: float) -> None:
        gevent.sleep(max(0.0, started - now()))
        environment: Any = self._worker.environment
        self._cpu = WorkerCpu(self._share.name)
        sampling = self._begin_load(started, self._share.index, self._share.count)
        reporting = [self._spawn(self._report_writes), self._spawn(self._report_status)]
        self._stop_requested.wait(self._window.seconds_left(now()))
        end = self._drain_and_stop(environment, sampling, self._worker.stop)
        gevent.killall(reporting)
        if self._fatal_error is not None:
            error = self._fatal_error
            self._worker.send(RunBroken(self.number, sanitize_text(f"{type(error).__name__}: {error}")))
            return
        if self._needs_last_sample(end):
            self._take_sample(end, last=True)
        self._flush_writes()
        locust_hacks.send_stats(self._worker)
        load_end = self._load_end(end.at)
        self._worker.send(
            WorkerDrained(self.number, end.at + self._offset_s, self._requests, self.requests_in_locust_stats, load_end)
        )

    def _take_sample(self, end: ThreadMoment, *, last: bool = False) -> None:
        second = self._close_second(end)
        self._cpu.measure(second)
        self._requests += second.requests
        started = self.began or 0.0
        self._second_number = (
            self._second_number + 1 if last else max(self._second_number + 1, int(end.at - started + 0.0005))
        )
        if not self.warmup_over and not self._window.is_warming_up_at(end.at):
            # no request can end between the cut and this line: neither yields to the hub
            self.warmup_over = True
            self._worker.stats.clear_all()
        second.shift_clock(self._offset_s)
        locust_hacks.send_stats(self._worker)  # so that the totals in this second's CSV row include it
        self._worker.send(SecondCounted(self.number, self._second_number, last, second))

    def _report_writes(self) -> None:
        last_flush = 0.0
        while True:
            self._write_activity.wait()
            gevent.sleep(max(MIN_FLUSH_DELAY_S, last_flush + FLUSH_EVERY_S - now()))
            last_flush = now()
            self._flush_writes()

    def _flush_writes(self) -> None:
        self._write_activity.clear()
        while not self._batch.empty:
            self._worker.send(self._batch.take(self.number, self._worker.offset.seconds))

    def _report_status(self) -> None:
        while True:
            in_flight = self._context.in_flight
            self._worker.send(Pulse(self.number, self._user_count, len(in_flight), oldest_s(in_flight, now())))
            gevent.sleep(STATUS_REPORT_EVERY_S)
