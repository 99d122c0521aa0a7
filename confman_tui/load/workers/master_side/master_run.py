"""One run that is spread over workers; the engine's thread uses it like a `confman_tui.load.run.Run`. The workers' raw
counts are merged before anything is computed, so samples and outcome mean the same as with one process."""

import time
from collections.abc import Callable
from dataclasses import replace
from operator import attrgetter
from typing import Any

import gevent

from confman_tui.core.clock import now
from confman_tui.history.operation import OperationSink
from confman_tui.load.base_run import TICK_S, BaseRun, ticks, wait_until
from confman_tui.load.gil_tuning import tuned_gil_and_gc
from confman_tui.load.metrics.load_end import LoadEnd
from confman_tui.load.metrics.totals import RunTotals
from confman_tui.load.operations.reads_and_writes import new_key_token
from confman_tui.load.request_quota import share_of_count
from confman_tui.load.run import STOP_GRACE_S, EngineDefect, longest_request_s, spawn_rate, user_class
from confman_tui.load.targets import TargetBoard, Targets
from confman_tui.load.workers.master_side.master import Master
from confman_tui.load.workers.master_side.merge import SampleEmitter
from confman_tui.load.workers.master_side.worker_record import WorkerRecord
from confman_tui.load.workers.plan import WorkerError, WorkerShare
from confman_tui.load.workers.protocol.envelope import Stats
from confman_tui.load.workers.protocol.messages import (
    BeginRun,
    EndRun,
    PlanTaken,
    PrepareRun,
    Pulse,
    RunBroken,
    RunMessage,
    SecondCounted,
    TroubleSeen,
    UseRate,
    UseTargets,
    UseUsers,
    WorkerDrained,
    WritesReported,
    sanitize_own_text,
)
from confman_tui.load.workers.protocol.plausibility import WorkerReportChecker
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.plan import RunPlan
from confman_tui.measurement.sample import EngineHealth, SecondSample

PREPARE_TIMEOUT_S = 10.0
_BEGIN_LEAD_S = 0.05
"""A run begins this long after the workers were told, so that the message's way is no request's latency."""
FINAL_REPORT_TIMEOUT_S = 2.0
STOP_USERS_TIMEOUT_S = 5.0
_MAX_RECORDED_PROBLEMS = 50


class DistributedRun(BaseRun):
    """A load run in workers. `execute` is called once, in a greenlet; other methods from greenlets of its thread."""

    def __init__(
        self,
        plan: RunPlan,
        target_board: TargetBoard,
        on_sample: Callable[[SecondSample], None],
        history: OperationSink | None,
        master: Master,
    ) -> None:
        super().__init__()
        self._plan = plan
        self._board = target_board
        self._on_sample = on_sample
        self._history = history
        self._report_trouble: Callable[[str], None] = getattr(history, "trouble", lambda what: None)
        self._master = master
        master.clear_wait_cancellation()
        self._workers: list[WorkerRecord] = []
        self._first_worker_bug = ""
        """The first error in a worker's own code; empty without any."""
        self._report_checkers: dict[str, WorkerReportChecker] = {}
        self._stopped_early = False
        self._end_message = EndRun()
        self._stopping = False
        self._problems: list[str] = []
        self._emitter: SampleEmitter | None = None

    @property
    def health(self) -> EngineHealth:
        """The run's current state; safe to read from any thread."""
        pulses = [worker.latest_status for worker in tuple(self._workers) if worker.latest_status is not None]
        users, in_flight = sum(pulse.users for pulse in pulses), sum(pulse.in_flight for pulse in pulses)
        return EngineHealth(self.began is not None, self._stopping, users, in_flight)

    # -- commands

    def stop(self, within_s: float | None = None) -> None:
        """End the run early. Requests in flight get ``within_s`` seconds to finish, or with None their timeout."""
        self._stopped_early = True
        self._end_message = EndRun(within_s)
        self._master.cancel_wait()
        self._stop_requested.set()
        if self._stopping:
            # workers that are already waiting for their last requests now wait no longer than this
            self._broadcast(self._end_message)

    def set_rate(self, rate: float) -> None:
        first_user = 0
        for worker, users in zip(self._workers, self._users_per_worker(self._workers), strict=True):
            self._master.send(worker, UseRate(self._share_of_rate(rate, first_user, users)))
            first_user += users

    def set_users(self, users: int) -> None:
        self._broadcast(UseUsers(users))

    def set_targets(self, targets: Targets) -> None:
        self._broadcast(UseTargets(targets))

    def _broadcast(self, message: EndRun | UseTargets | UseUsers) -> None:
        for worker in self._workers:
            self._master.send(worker, message)

    # -- RunListener

    def on_message(self, worker: WorkerRecord, message: RunMessage) -> None:
        checker, emitter, nodes = self._report_checkers.get(worker.id), self._emitter, self._board.current.nodes
        match message:
            case SecondCounted() if emitter is not None and checker is not None:
                checker.check_second(message, emitter.started, now(), nodes)
                emitter.add(worker.name, message.number, message.counts, last=message.last)
                emitter.emit_complete()
            case WritesReported() if self._history is not None and emitter is not None and checker is not None:
                checker.check_writes(message, emitter.started, now(), nodes)
                message.replay(self._history)
            case Pulse(oldest_s=oldest_s):
                worker.latest_status = message
                if self._emitter is not None and oldest_s > self._emitter.totals.stall_threshold_s:
                    self._report_trouble("a request is stalled")
            case TroubleSeen(what=what):
                self._report_trouble(sanitize_own_text(what, 80))
            case PlanTaken():
                worker.prepared = True
            case WorkerDrained() if worker.drained is None:
                worker.drained = message
                if self._emitter is not None:
                    self._emitter.leave(worker.name)
                    self._emitter.emit_complete()
                self._stop_if_no_worker_sends()
            case RunBroken(error=error, defect=defect):
                # this affects one worker only: the others may be all right
                sentence = f"{worker.name}: {sanitize_own_text(error)}"
                self._first_worker_bug = self._first_worker_bug or (sentence if defect else "")
                self._master.drop_worker(worker, sentence)

    def on_stats(self, worker: WorkerRecord, report: Stats) -> bool:
        """Check and sanitize a worker's Locust statistics, and return whether Locust should count them."""
        checker = self._report_checkers.get(worker.id)
        if checker is not None:
            checker.check_locust_stats(report, now() - self._emitter.started if self._emitter is not None else 0.0)
            for error in report["errors"].values():
                error["error"] = sanitize_own_text(error["error"])
        return checker is not None

    def on_worker_lost(self, worker: WorkerRecord) -> None:
        if worker in self._workers:
            self._workers.remove(worker)
        if self._emitter is not None:
            self._emitter.lose(worker.name)
        self._stop_if_no_worker_sends()

    def _stop_if_no_worker_sends(self) -> None:
        """Only the workers know when a run with a count is over: each ends after its own share."""
        if all(worker.drained is not None for worker in self._workers):
            self._stop_requested.set()

    def on_trouble(self, message: str) -> None:
        """Record a problem that makes the run's result invalid."""
        if len(self._problems) < _MAX_RECORDED_PROBLEMS:
            self._problems.append(message)

    # -- the run

    def execute(self) -> RunOutcome:
        """Run to the end. Raises WorkerError without workers; re-raises worker, greenlet and callback errors."""
        plan, master = self._plan, self._master
        environment, runner = master.environment, master.runner
        environment.user_classes = [user_class(plan.write_share)]
        environment.stop_timeout = longest_request_s(plan) + STOP_GRACE_S
        master.wait_for_workers(lambda waiting: None)
        self._workers = master.begin_run(self)
        runner.stats.clear_all()
        runner.exceptions = {}
        with tuned_gil_and_gc():
            try:
                return self._run_with_csv_files(environment, lambda: self._run_to_end(environment, runner))
            finally:
                for worker in self._workers:
                    if worker.drained is None:
                        master.send(worker, self._end_message)
                self._stop_users(runner)
                master.end_run()

    def _stop_users(self, runner: Any) -> None:
        """Stop the users, and drop workers that take too long: Locust would wait a minute for them."""
        stopping = gevent.spawn(runner.stop)
        stopping.join(STOP_USERS_TIMEOUT_S)
        if not stopping.ready():
            for worker in list(self._workers):
                node = runner.clients.get(worker.id)
                if node is not None and node.user_count:
                    self._master.drop_worker(
                        worker, f"{worker.name} did not end its users within {STOP_USERS_TIMEOUT_S:g} s"
                    )
            stopping.join()

    def _prepare_workers(self) -> None:
        plan, master, workers = self._plan, self._master, list(self._workers)
        first_user = 0
        for index, (worker, users) in enumerate(zip(workers, self._users_per_worker(workers), strict=True)):
            part = plan
            if plan.rate is not None:
                part = replace(part, rate=self._share_of_rate(plan.rate, first_user, users))
            if plan.count is not None:
                part = replace(part, count=share_of_count(plan.count, first_user, users, plan.users))
            share = WorkerShare(index, len(workers), first_user, new_key_token(plan.keys), worker.name)
            observed = self._history is not None
            self._report_checkers[worker.id] = WorkerReportChecker(share, plan)
            local = worker.local is not None
            master.send(
                worker, PrepareRun.of(master.run_number, part, share, self._board.current, observed, local=local)
            )
            first_user += users
        self._wait_for_workers("take the plan", attrgetter("prepared"))

    def _wait_for_workers(self, step: str, has_done: Callable[[WorkerRecord], bool]) -> None:
        """Drop the workers that don't finish this step of the preparation in time."""
        wait_until(PREPARE_TIMEOUT_S, lambda: self._fatal_error is not None or all(map(has_done, self._workers)))
        for worker in list(self._workers):
            if not has_done(worker):
                self._master.drop_worker(worker, f"{worker.name} did not {step} within {PREPARE_TIMEOUT_S:g} s")
        self._raise_fatal_error()
        if not self._workers:
            raise WorkerError("no worker is left to generate load: " + "; ".join(self._problems[:3]))

    def _raise_fatal_error(self) -> None:
        if self._fatal_error is not None:
            raise self._fatal_error
        if self._first_worker_bug and not self._workers:
            raise EngineDefect(self._first_worker_bug)

    def _users_per_worker(self, workers: list[WorkerRecord]) -> list[int]:
        users, count = self._plan.users, len(workers)
        return [users // count + (index < users % count) for index in range(count)]

    def _share_of_rate(self, rate: float, first_user: int, users: int) -> float:
        """Return a worker's rate: by its users or, so that all need the same time, by its share of the count."""
        plan = self._plan
        if plan.count:
            return rate * share_of_count(plan.count, first_user, users, plan.users) / plan.count
        return rate * users / max(plan.users, 1)

    def _begin_load(self, runner: Any) -> SampleEmitter:
        """Have the workers create their users, and then let all begin at the same moment."""
        plan = self._plan
        self._spawn(runner.start, plan.users, spawn_rate(plan.users))
        self._wait_for_workers("start its users", attrgetter("has_users"))
        # the targets may have changed while the workers got ready
        self.set_targets(self._board.current)
        started = now() + _BEGIN_LEAD_S
        has_count = plan.count is not None
        emitter = SampleEmitter(started, plan.warmup_s, self._publish_sample, self._fail, has_count=has_count)
        self._emitter = emitter
        for worker in self._workers:
            emitter.join(worker.name)
            self._master.send(worker, BeginRun(started))
        gevent.sleep(max(0.0, started - now()))
        self.began = started
        return emitter

    def _run_to_end(self, environment: Any, runner: Any) -> RunOutcome:
        plan, master = self._plan, self._master
        self._prepare_workers()
        emitter = self._begin_load(runner)
        window = plan.window_from(emitter.started)
        ticking = self._spawn(self._emit_samples_periodically, emitter)
        if self._workers:
            self._stop_requested.wait(window.seconds_left(now()))
        self._stopping = True
        # with a duration the workers end by themselves, all at the same moment
        if self._stop_requested.is_set():
            self._broadcast(self._end_message)
        drain_s = longest_request_s(plan) + STOP_GRACE_S + FINAL_REPORT_TIMEOUT_S
        wait_until(
            drain_s,
            lambda: self._fatal_error is not None or all(worker.drained is not None for worker in self._workers),
        )
        for worker in list(self._workers):
            if worker.drained is None and self._fatal_error is None:
                master.drop_worker(worker, f"{worker.name} did not report the end of its requests within {drain_s:g} s")
        gevent.sleep(0)
        gevent.kill(ticking)
        self._raise_fatal_error()
        drained = [worker.drained for worker in self._workers if worker.drained is not None]
        emitter.emit_remaining()
        ended = max(emitter.ended, *(report.ended for report in drained)) if drained else now()
        locust_total = environment.stats.total
        locust_total.start_time = time.time() - (now() - min(window.start, ended))  # its rates count from there
        if not self._problems:
            self._check_totals(emitter.totals, environment)
        load_end = LoadEnd.merged([report.load_end for report in drained])
        outcome = emitter.totals.outcome(ended, load_end, stopped_early=self._stopped_early)
        return replace(outcome, invalid=self._summarize_problems())

    def _check_totals(self, totals: RunTotals, environment: Any) -> None:
        """Check that everything the workers sent has arrived. Raises EngineDefect if the totals miss something."""
        for worker in self._workers:
            checker, drained = self._report_checkers[worker.id], worker.drained
            received = checker.requests, checker.locust_requests
            if drained is not None and (drained.requests, drained.reported) != received:
                self._master.report_worker_problem(
                    worker,
                    f"{worker.name} says that it sent {drained.requests} requests and reported {drained.reported} to "
                    f"Locust; {received[0]} and {received[1]} came in",
                )
        if self._problems:
            return
        sent = sum(checker.requests for checker in self._report_checkers.values())
        reported = sum(checker.locust_requests for checker in self._report_checkers.values())
        counted = environment.stats.total.num_requests
        if sent != totals.requests or reported != counted:
            raise EngineDefect(
                f"The workers sent {sent} requests and reported {reported} to Locust; {totals.requests} and {counted} "
                "were counted."
            )

    def _summarize_problems(self) -> str:
        if not self._problems:
            return ""
        more = len(self._problems) - 1
        return self._problems[0] + (f" (and {more} more)" if more else "")

    def _emit_samples_periodically(self, emitter: SampleEmitter) -> None:
        for _, lag in ticks():
            # this thread was held up: first read what the workers sent meanwhile
            if lag < TICK_S:
                emitter.emit_complete()
