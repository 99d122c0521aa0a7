"""One run of a locustfile, on the engine's thread: directs the workers and merges their per-second counts."""

import contextlib
import re
from collections.abc import Callable, Sequence
from dataclasses import replace
from itertools import chain
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from locust.env import Environment
from locust.stats import setup_distributed_stats_event_listeners

from confman_tui.core.clock import now
from confman_tui.core.text.cell_width import one_line
from confman_tui.features.locustfiles.load.process import WorkerProcess, start_processes
from confman_tui.features.locustfiles.load.protocol import (
    LocustfileFinished,
    LocustfileLoaded,
    RemarkReport,
    ResetIgnored,
    SecondReport,
    StartUsers,
    TaskErrorsReport,
    UsersStopping,
)
from confman_tui.history.operation import OperationSink
from confman_tui.load.base_run import BaseRun, wait_until
from confman_tui.load.metrics.load_end import LoadEnd
from confman_tui.load.targets import TargetBoard, Targets
from confman_tui.load.workers.master_side.merge import SampleEmitter
from confman_tui.load.workers.protocol.messages import EndRun, TroubleSeen, UseTargets, UseUsers
from confman_tui.measurement.outcome import RunOutcome, TaskError
from confman_tui.measurement.plan import RunPlan
from confman_tui.measurement.sample import EngineHealth, SecondSample

STOP_TIMEOUT_S = 4.0
"""A worker that has not begun to stop its users this long after the run's end is killed."""
TEARDOWN_TIMEOUT_S = 60.0
"""How long ``on_stop`` and the file's listeners may take, in addition to Locust's ``--stop-timeout``."""
_SHUTDOWN_TIMEOUT_S = 1.5
"""Replaces the stop and teardown timeouts when the program is exiting."""
_FINISHED_WORKER_EXIT_TIMEOUT_S = 1.0
_QUOTED_LINES = 3
_LOCUSTS_OWN_LINE = re.compile(r"\[.*?\] \S+/\w+/locust\b")
"""Matches the start of ``[2027-01-09 12:00:00,000] host/INFO/locust.main: Shutting down``."""


class LocustfileRun(BaseRun):
    """The `PreparedRun` that runs a locustfile in workers."""

    def __init__(
        self,
        plan: RunPlan,
        registry_file: str,
        arguments: Sequence[str],
        target_board: TargetBoard,
        on_notice: Callable[[str], None],
    ) -> None:
        """``registry_file`` is the path of the file that lists the seeded keys, and ``arguments`` are for Locust."""
        super().__init__()
        self._plan = plan
        self._registry_file = registry_file
        self._arguments = arguments
        self._board = target_board
        self._on_notice = on_notice
        self._workers: list[WorkerProcess] = []
        """The master, if there is one, and the workers."""
        self._latest_reports: dict[str, SecondReport] = {}
        self._errors: dict[str, list[tuple[str, TaskError]]] = {}
        self._loaded = LocustfileLoaded()
        self._stopping_workers: set[str] = set()
        self._exits: list[LocustfileFinished] = []
        self._remarks: set[str] = set()
        self._reset_ignored = False
        self._peak_users = 0
        self._problems: list[str] = []
        self._kill_at = float("inf")
        self._environment: Any = Environment()
        """Only holds Locust's statistics, for its CSV files."""
        runner: Any = SimpleNamespace(exceptions={}, user_count=0)
        self._environment.runner = runner
        setup_distributed_stats_event_listeners(self._environment.events, self._environment.stats)

    def prepare(self) -> LocustfileLoaded:
        """Start the workers, wait until they are ready, and describe the locustfile. Raises UsageError."""
        try:
            node = self._board.current.for_leader(0) or ""
            for worker in start_processes(self._plan, self._registry_file, self._arguments, node):
                self._workers.append(worker)
            first, *others = self._workers  # workers finish loading only once their master has
            first.wait_until_loaded()
            targets = UseTargets(self._board.current)
            first.send(targets)
            self._loaded = first.wait_until_loaded()  # after the init listeners
            for worker in others:
                worker.wait_until_loaded()
                worker.send(targets)
            for worker in others:
                worker.wait_until_loaded()
        except BaseException:
            self.close()
            raise
        return self._loaded

    def attach(self, plan: RunPlan, on_sample: Callable[[SecondSample], None], history: OperationSink | None) -> None:
        """Set the plan and the callbacks that `execute` will use."""
        self._plan = plan
        self._on_sample = on_sample
        self._report_trouble: Callable[[str], None] = getattr(history, "trouble", lambda what: None)

    @property
    def health(self) -> EngineHealth:
        """The run's current state; safe to read from any thread."""
        seconds = [report.counts for report in tuple(self._latest_reports.values())]
        users = sum(second.users for second in seconds)
        in_flight = sum(second.in_flight for second in seconds)
        return EngineHealth(self.began is not None, self._stop_requested.is_set(), users, in_flight)

    def stop(self, within_s: float | None = None) -> None:
        """Stop the users. With ``within_s`` (at program exit), kill the workers shortly after that many seconds."""
        self._stop_requested.set()
        if within_s is not None:
            self._kill_at = min(self._kill_at, now() + within_s + _SHUTDOWN_TIMEOUT_S)

    def abort(self) -> None:
        """Kill the workers, which makes a pending `prepare` fail at once."""
        for worker in self._workers:
            worker.kill()

    def set_rate(self, rate: float) -> None:
        """Do nothing: a locustfile sets its own pace."""

    def set_users(self, users: int) -> None:
        for worker in reversed(self._workers):  # the workers must know before their master acts
            worker.send(UseUsers(users))

    def set_targets(self, targets: Targets) -> None:
        if self.began is not None:
            self._broadcast(UseTargets(targets))

    def _broadcast(self, message: StartUsers | EndRun | UseTargets) -> None:
        for worker in self._workers:
            worker.send(message)

    def close(self) -> None:
        workers = self._workers
        self._workers = []
        for worker in workers:
            worker.close()

    def execute(self) -> RunOutcome:
        """Run the users to the end. Re-raises an error from a greenlet of the run, or from ``on_sample``."""
        workers = self._workers
        try:
            outcome = self._run_with_csv_files(self._environment, self._run_to_end)
        finally:
            self.close()
        if self._plan.csv_prefix is not None:
            log = Path(f"{self._plan.csv_prefix}_output.log")
            with contextlib.suppress(OSError):  # a full disk is reported for the CSV files
                log.write_text("".join(worker.output for worker in workers), encoding="utf-8")
                outcome = replace(outcome, files=(*outcome.files, log))
        return outcome

    def _run_to_end(self) -> RunOutcome:
        plan = self._plan
        self.began = started = now()
        ends = plan.window_from(started).planned_end
        emitter = SampleEmitter(started, plan.warmup_s, self._publish_sample, self._fail)
        self._broadcast(StartUsers(started, ends))
        self.set_targets(self._board.current)
        readers = [self._spawn(self._read_messages, worker, emitter) for worker in self._workers]
        while not self._stop_requested.wait(0.05) and now() < ends and len(self._stopping_workers) < len(readers):
            emitter.emit_complete()
        stopped_at = now()
        by_request = self._stop_requested.is_set()
        if stopped_at < ends:
            self._broadcast(EndRun())
        self._stop_requested.set()
        self._wait_for_workers_to_exit(readers, stopped_at)
        emitter.emit_remaining()
        if self._fatal_error is not None:
            raise self._fatal_error
        ended = stopped_at if self._problems else emitter.ended
        load_end = LoadEnd.merged([finished.load_end for finished in self._exits])
        stopped_early = min(stopped_at, ended) < ends - 0.01
        outcome = emitter.totals.outcome(max(ended, emitter.ended), load_end, stopped_early=stopped_early)
        self._give_task_errors_to_locust()
        return self._with_reports_of_workers(outcome, by_request=by_request)

    def _give_task_errors_to_locust(self) -> None:
        """Put the errors where Locust looks for them when it writes its CSV file of exceptions."""
        self._environment.runner.exceptions = {
            index: {
                "count": error.count,
                "msg": error.message,
                "traceback": "\n".join(error.frames),
                "nodes": ["local"],
            }
            for index, error in enumerate(self._merged_errors())
        }

    def _with_reports_of_workers(self, outcome: RunOutcome, *, by_request: bool) -> RunOutcome:
        """Add the workers' errors and exit codes. ``by_request``: the run was ended by `stop`.

        A run that ends before its planned time has "stopped early", with two exceptions. Neither applies if `stop`
        ended the run, or a worker was lost or killed.

        - The file has a load shape, which decides itself when the run is over.
        - Locust exited with an error code before any request. That run has failed, and must not pass for a stopped run.

        By default, Locust exits with 1 if a request failed. A file can choose the code instead, as with
        ``environment.process_exit_code = 0``. Only a chosen 0 means that the file accepts its failed requests.
        """
        exit_codes = [abs(finished.exit_code) for finished in self._exits]
        codes_set_by_file = [abs(finished.exit_code) for finished in self._exits if finished.set_by_file]
        all_set_by_file = bool(exit_codes) and len(codes_set_by_file) == len(exit_codes)
        failed_to_begin = not outcome.requests and any(exit_codes)
        is_complete = (self._loaded.shape or failed_to_begin) and not (by_request or self._problems)
        is_ended_by_file = outcome.stopped_early and not (is_complete or by_request or self._problems)
        return replace(
            outcome,
            last_output=self._last_output() if is_ended_by_file else None,
            stopped_early=outcome.stopped_early and not is_complete,
            invalid="; ".join(self._problems[:3]),
            task_errors=self._merged_errors(),
            locustfile_exit_code=max(codes_set_by_file, default=0),
            locust_exit_code=max(exit_codes, default=0),
            errors_accepted=all_set_by_file and not any(exit_codes),
            reset_ignored=self._reset_ignored,
            shape_users=self._peak_users if self._loaded.shape else None,
        )

    def _last_output(self) -> tuple[str, ...]:
        lines = (line for worker in self._workers for line in worker.output.splitlines())
        printed = [line for line in lines if line.strip() and not _LOCUSTS_OWN_LINE.match(line)]
        return tuple(one_line(line, 200) for line in list(dict.fromkeys(printed))[-_QUOTED_LINES:])

    def _wait_for_workers_to_exit(self, readers: list[Any], stopped_at: float) -> None:
        for worker, reader in reversed(list(zip(self._workers, readers, strict=True))):  # a master waits for the rest
            while not reader.ready():
                stopped = worker.name in self._stopping_workers
                limit_s = self._loaded.stop_timeout_s + TEARDOWN_TIMEOUT_S if stopped else STOP_TIMEOUT_S
                if now() > min(self._kill_at, stopped_at + limit_s):
                    reader.kill()
                    worker.kill()
                    why = (
                        "on_stop or a listener did not return"
                        if stopped
                        else "a task did not yield, or it was suspended"
                    )
                    self._problems.append(f"{worker.name} was killed because {why}")
                reader.join(0.05)

    def _read_messages(self, worker: WorkerProcess, emitter: SampleEmitter) -> None:
        emitter.join(worker.name)
        try:
            for message in worker.messages:
                self._on_message(worker.name, message, emitter)
                if isinstance(message, LocustfileFinished):
                    emitter.leave(worker.name)
                    wait_until(_FINISHED_WORKER_EXIT_TIMEOUT_S, lambda: worker.process.poll() is not None)
                    return
            self._problems.append(f"{worker.name} ended during the run: {worker.describe_exit()}")
            self._on_notice(self._problems[-1])
        except Exception as error:
            self._fail(error)
        finally:
            emitter.lose(worker.name)  # unless it has left
            self._stopping_workers.add(worker.name)

    def _on_message(self, worker: str, message: object, emitter: SampleEmitter) -> None:
        match message:
            case SecondReport(number, counts, stats):
                self._latest_reports[worker] = message
                self._environment.runner.user_count = self.health.users
                self._peak_users = max(self._peak_users, counts.users)
                window = emitter.totals.window
                if not window.is_warming_up_at(counts.start):
                    self._environment.events.worker_report.fire(client_id=worker, data=stats)
                    self._environment.stats.total.start_time = window.start  # Locust's rates count from there
                emitter.add(worker, number, counts)
                if len(self._stopping_workers) < len(self._workers):
                    emitter.emit_complete()
            case UsersStopping():
                self._stopping_workers.add(worker)
            case RemarkReport(text) if text not in self._remarks:
                self._remarks.add(text)
                self._on_notice(f"{self._plan.scenario}: {text}")
            case ResetIgnored():
                self._reset_ignored = True
            case TroubleSeen(what=what):
                self._report_trouble(what)
            case TaskErrorsReport(errors):
                known = {error.frames for error in self._merged_errors()}
                self._errors[worker] = errors
                for error in (error for _, error in errors if error.frames not in known):
                    self._on_notice(f"{self._plan.scenario} raised {' at '.join((error.message, *error.frames[:1]))}")
            case LocustfileFinished():
                self._exits.append(message)

    def _merged_errors(self) -> tuple[TaskError, ...]:
        merged: dict[object, TaskError] = {}
        for type_name, error in chain.from_iterable(self._errors.values()):
            key = type_name, error.frames
            merged[key] = replace(error, count=error.count + (merged[key].count if key in merged else 0))
        return tuple(sorted(merged.values(), key=lambda error: -error.count))
