"""One run of Locust, from its first user to its last request; lives on the engine's thread.

Locust starts the users, and the run begins once they exist. Each reports its finished requests to the `Recorder`. Two
greenlets run beside them: `_sample_each_second` closes the recorder's second, which `RunTotals` turns into a
`SecondSample`, and `_tick` watches for lag and stalled requests. When the time is up, the count is reached or the run
is stopped, the measured window ends, the requests in flight are waited for, and a last sample is taken.

The users share a `RunContext`. It has a ``schedule`` only in an open loop, where requests are due at a fixed rate, and
a ``quota`` only if the run ends after a count of requests."""

from collections.abc import Callable, Iterable
from contextlib import suppress
from math import inf
from typing import Any

import gevent
from locust.env import Environment
from locust.event import Events
from locust.runners import STATE_RUNNING

from confman_tui.cluster.polling_mode import late_write_s
from confman_tui.core.clock import now
from confman_tui.core.errors import UsageError
from confman_tui.history.operation import OperationSink
from confman_tui.load import context, users
from confman_tui.load.base_run import LAST_SECOND_EXTENSION_S, TICK_S, BaseRun, ticks, wait_until
from confman_tui.load.gil_tuning import tuned_gil_and_gc
from confman_tui.load.locust_support.batched_stats import BatchedStats
from confman_tui.load.metrics.cpu_wait import ThreadMoment
from confman_tui.load.metrics.load_end import LoadEnd
from confman_tui.load.metrics.recorder import Recorder
from confman_tui.load.metrics.second_counts import SecondCounts
from confman_tui.load.metrics.stalls import oldest_s
from confman_tui.load.metrics.standstills import StandstillDetector
from confman_tui.load.metrics.totals import RunTotals
from confman_tui.load.open_files import raise_open_file_limit
from confman_tui.load.request_quota import RequestQuota
from confman_tui.load.targets import TargetBoard
from confman_tui.load.transport.failures import RequestFailure
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.plan import LOCUST_ROWS, RunPlan
from confman_tui.measurement.sample import EngineHealth, SecondSample
from confman_tui.measurement.window import MeasuredWindow
from confman_tui.settings.workload import OperationKind

STOP_GRACE_S = 0.5
LONGEST_REQUEST_S = 3.0
"""A run that is stopped early waits at most this long for its requests, plus `STOP_GRACE_S`."""
SHORTEST_SAMPLE_S = 0.001
"""A run's last sample is left out if it is shorter than this and has no requests."""
LAST_SENDS_S = TICK_S
"""An open loop may still send for this long after its window, so that a late timer leaves no request unsent."""
_LATE_TIMEOUT_S = 1.0
"""Thousands of requests that time out together need a moment to be counted."""
_DRAIN_CHECK_INTERVAL_S = 0.002
_MAX_SPAWN_RATE = 5000
"""The most users that are started per second: creating one takes some 30 µs on gevent's event loop."""


def longest_request_s(plan: RunPlan) -> float:
    """Return how long the run's end waits for a request, besides `STOP_GRACE_S`."""
    return plan.request_timeout_s + _LATE_TIMEOUT_S


class EngineDefect(RuntimeError):
    """A bug in the engine itself: the run's metrics can't be trusted."""


class Run(BaseRun):
    """A load run in this process. Call `execute` once, in a greenlet, and other methods on the same thread."""

    _recorder: Recorder
    _standstills: StandstillDetector
    _totals: RunTotals
    _window: MeasuredWindow

    def __init__(
        self,
        plan: RunPlan,
        target_board: TargetBoard,
        on_sample: Callable[[SecondSample], None],
        history: OperationSink | None,
    ) -> None:
        super().__init__()
        self._plan = plan
        self._on_sample = on_sample
        self._context = context.RunContext(plan, target_board, history)
        self._settle_write_log: Callable[[], None] = getattr(history, "settle", lambda: None)
        """The history's optional ``settle``, which processes its pending writes; called several times a second."""
        self._stopped_early = False
        self._drain_limit_s = inf
        """The longest wait for requests in flight after a stop, even if their own timeouts are longer."""
        self._runner: Any = None
        self._lag_s = 0.0
        """The event loop's longest lag in the current second."""
        self._stall_threshold_s = late_write_s(None)
        self._user_count = plan.users
        self._max_user_count = plan.users
        """The upper limit of `_user_count`: Locust still counts a removed user until its think time is over."""
        self._requested_users: int | None = None
        self._requests_before_reset = 0
        """The requests that Locust's statistics forgot at the end of the warm-up."""
        self._second_began = ThreadMoment.now()

    @property
    def health(self) -> EngineHealth:
        """The run's current state; safe to read from any thread."""
        return EngineHealth(
            running=self.began is not None,
            stopping=self._context.stopping,
            users=self._user_count,
            in_flight=len(self._context.in_flight),
        )

    def stop(self, within_s: float | None = None) -> None:
        """Begin no more requests, and wait at most ``within_s`` seconds for those in flight."""
        self._stopped_early = True
        if within_s is not None:
            self._drain_limit_s = min(self._drain_limit_s, within_s)
        if self._context.schedule is None:  # an open loop still sends what is due: see `_end_window`
            self._context.stop()
        self._stop_requested.set()

    def set_rate(self, rate: float) -> None:
        self._context.set_rate(rate)

    def set_users(self, users: int) -> None:
        """Change the whole run's number of users at the next tick, once Locust has started the first ones."""
        self._requested_users = users

    def _apply_requested_users(self) -> None:
        wanted = self._requested_users
        numbers = self._context.user_numbers
        if wanted is None or self._runner.state != STATE_RUNNING or not numbers.have_all_started:
            return
        self._requested_users = None
        self._max_user_count = len(numbers.share_of(wanted))
        with suppress(UsageError):  # only on a remote worker, whose requests then fail with this cause
            raise_open_file_limit(self._max_user_count, len(self._context.board.current.nodes))
        missing_users = numbers.resize(wanted)  # surplus users end by themselves
        class_name = user_class(self._plan.write_share).__name__
        self._runner.spawn_users({class_name: missing_users})

    def execute(self) -> RunOutcome:
        """Run to the end. Re-raises an error from a greenlet of the run, from ``on_sample`` or from the history."""
        plan = self._plan
        environment = new_environment([user_class(plan.write_share)], longest_request_s(plan))
        environment.stats = BatchedStats()
        context.attach_context(environment, self._context)
        environment.events.user_error.add_listener(self._fail)
        self._runner = environment.create_local_runner()
        self._count_requests_in(environment.stats)
        with tuned_gil_and_gc():
            try:
                return self._run_with_csv_files(environment, lambda: self._run_users(environment))
            finally:
                self._runner.quit()
                self._runner = None
                if self._context.schedule is not None:
                    self._context.schedule.close()

    def _count_requests_in(self, stats: Any) -> None:
        """Have the users report each request to Locust's statistics and to the recorder."""

        def count(
            kind: OperationKind,
            took_ms: float,
            body_bytes: int,
            failure: RequestFailure | None,
            node: str,
            member: str | None,
            late_us: int | None,
            redirect_us: int | None,
            began: float,
        ) -> None:
            request_type, name = LOCUST_ROWS[kind]
            stats.log_request(request_type, name, took_ms, body_bytes)
            if failure is not None:
                stats.log_error(request_type, name, failure)
            self._recorder.on_request(request_type, took_ms, failure, late_us, node, redirect_us, member, None, began)

        quota = self._context.quota
        if quota is None:
            self._context.count_request = count
            return

        def count_until_last(
            kind: OperationKind,
            took_ms: float,
            body_bytes: int,
            failure: RequestFailure | None,
            node: str,
            member: str | None,
            late_us: int | None,
            redirect_us: int | None,
            began: float,
        ) -> None:
            ended = now()
            count(kind, took_ms, body_bytes, failure, node, member, late_us, redirect_us, began)
            if quota.end_request(began, ended):
                self._reach_count(ended)

        self._context.count_request = count_until_last

    def _reach_count(self, at: float) -> None:
        self._recorder.end_window(at)
        self._stop_requested.set()

    def _reach_count_on_time(self, quota: RequestQuota) -> None:
        """End the window when the time for an open loop's requests is over, unless some still wait for a user. A worker
        that has no share of a small count ends here too, once it has done its part of the warm-up."""
        while (left_s := quota.all_due_at - now()) > 0:
            gevent.sleep(min(left_s, TICK_S))
        if wait_until(LAST_SENDS_S, lambda: quota.is_used_up):
            self._reach_count(quota.all_due_at)
        else:
            quota.ends_with_last_response = True

    def _run_users(self, environment: Any) -> RunOutcome:
        """Start the users and, at the run's end, wait for their requests, take the last sample, and return totals."""
        plan = self._plan
        self._runner.start(plan.users, spawn_rate=spawn_rate(plan.users))
        self._runner.spawning_greenlet.link_exception(lambda dead: self._fail(dead.exception))
        # The first user's signal arrives after all that were created with it have started.
        gevent.wait([self._context.users_exist, self._stop_requested], count=1)
        environment.stats.reset_all()  # Locust's rates count from here
        started = now()
        self._totals = RunTotals(started, plan.warmup_s, has_count=plan.count is not None)
        sampling = self._begin_load(started)

        self._stop_requested.wait(self._window.seconds_left(now()))

        end = self._drain_and_stop(environment, sampling, self._runner.quit)
        if self._fatal_error is not None:
            raise self._fatal_error
        if self._needs_last_sample(end):
            self._take_sample(end)
        self._check_against_locust(environment.stats)
        return self._totals.outcome(end.at, self._load_end(end.at), stopped_early=self._stopped_early)

    def _check_against_locust(self, stats: Any) -> None:
        counted = stats.total.num_requests
        expected = self._totals.requests - self._requests_before_reset
        if counted != expected:
            raise EngineDefect(f"Locust counted {counted} requests and the recorder {expected}.")

    def _load_end(self, at: float) -> LoadEnd:
        load_end = self._recorder.load_end(at, self._context)
        quota = self._context.quota
        return load_end if quota is None else quota.added_to(load_end)

    def _begin_load(self, started: float, process: int = 0, processes: int = 1) -> list[Any]:
        """Let the users send, and return the greenlets that take the samples."""
        self._window = self._plan.window_from(started)
        self._recorder = Recorder(started, warmup_s=self._plan.warmup_s)
        self._standstills = StandstillDetector(started)
        self._context.begin(self._window, process, processes)
        quota = self._context.quota
        if quota is not None and (quota.is_used_up or not quota.ends_with_last_response):
            self._spawn(self._reach_count_on_time, quota)
        self._user_count = self._runner.user_count
        self.began = started
        self._second_began = ThreadMoment.now()
        return [self._spawn(self._tick), self._spawn(self._sample_each_second, started)]

    def _needs_last_sample(self, end: ThreadMoment) -> bool:
        return self._recorder.pending_requests > 0 or end.at - self._recorder.second_start >= SHORTEST_SAMPLE_S

    def _end_window(self) -> None:
        """Stop the load. However late this is called, no request of an open loop was due after the planned end."""
        schedule = self._context.schedule
        if schedule is None:
            self._recorder.end_window(now())
        else:
            stopped_at = self._window.planned_end
            if self._stop_requested.is_set():
                stopped_at = min(now(), stopped_at)
            schedule.end_at(stopped_at)
            self._recorder.end_window(stopped_at)
            wait_until(LAST_SENDS_S, lambda: not schedule.not_started(stopped_at))
        self._context.stop()

    def _drain_and_stop(
        self, environment: Any, sampling_greenlets: list[Any], stop_users: Callable[[], None]
    ) -> ThreadMoment:
        """Wait for requests in flight and stop the users. Return the moment at which the run has ended."""
        self._end_window()
        have_all_ended = self._wait_for_requests()
        gevent.killall(sampling_greenlets)
        after_wait = ThreadMoment.now()
        # only sleeping users and requests over their limit are left: cut them off
        environment.stop_timeout = 0.0
        stop_users()
        if have_all_ended:
            return after_wait
        return ThreadMoment.now()  # the requests that were cut off have ended only now

    def _wait_for_requests(self) -> bool:
        """Wait for the requests in flight; return False on a timeout. This precedes Locust's ``stop``, which inspects
        the stack and so blocks the event loop for about 25 ms, longer than most runs' max latency."""
        begun = now()
        while self._context.in_flight and now() < begun + self._longest_wait_s():
            gevent.sleep(_DRAIN_CHECK_INTERVAL_S)
        return not self._context.in_flight

    def _longest_wait_s(self) -> float:
        """Return how long to wait for the requests in flight. A stop during that wait shortens it."""
        request_s = longest_request_s(self._plan)
        if self._stopped_early:
            request_s = min(request_s, LONGEST_REQUEST_S)
        return min(request_s + STOP_GRACE_S, self._drain_limit_s)

    def _sample_each_second(self, started: float) -> None:
        plan = self._plan
        last_number = None if plan.duration_s is None else plan.warmup_s + plan.duration_s
        number = 0
        while True:
            # on a grid from the run's start; a second that was missed entirely is counted in the next sample
            number = max(number + 1, int(now() - started) + 1)
            gevent.sleep(max(0.0, started + number - now()))
            if number == last_number:
                # The last requests usually end within milliseconds. Wait, so that they need no sample of their own.
                gevent.sleep(LAST_SECOND_EXTENSION_S)
            self._take_sample(ThreadMoment.now())

    def _close_second(self, end: ThreadMoment) -> SecondCounts:
        """End the current second, and return its request counts, CPU use and lag."""
        counts = self._recorder.close_second(end.at, self._context, users=self._user_count, hub_lag_s=self._lag_s)
        end.measure(counts, since=self._second_began)
        standstills = self._standstills.take(end.at)  # the periods in which this process did not run
        if self._user_count:  # a process without users holds up no load
            counts.standstills = standstills
        self._second_began = end
        self._lag_s = 0.0
        return counts

    def _take_sample(self, end: ThreadMoment) -> None:
        totals = self._totals
        was_in_warmup = not totals.warmup_over
        sample = totals.add(self._close_second(end))
        self._stall_threshold_s = totals.stall_threshold_s
        if was_in_warmup and totals.warmup_over:
            # Nothing has yielded to the hub since the second was closed, so no request can have ended meanwhile.
            self._runner.stats.reset_all()
            self._requests_before_reset = totals.requests
        self._publish_sample(sample)

    def _tick(self) -> None:
        """At each tick, note the event-loop lag, flush the history's write queue, and report stalled requests."""
        for at, lag_s in ticks():
            self._lag_s = max(self._lag_s, lag_s)
            self._standstills.note_running(at)
            if not self._context.stopping:
                self._apply_requested_users()
                self._user_count = min(self._runner.user_count, self._max_user_count)
            self._recorder.mark_reads(at)
            self._settle_write_log()
            if oldest_s(self._context.in_flight, at) > self._stall_threshold_s:
                self._context.report_trouble(at, "a request is stalled")

    def _fail(self, exception: BaseException, **_: Any) -> None:
        self._context.stop()
        super()._fail(exception)


def new_environment(user_classes: Iterable[type[users.ConfmanUser]], request_limit_s: float = LONGEST_REQUEST_S) -> Any:
    """Return a Locust environment with events of its own, whose runner waits for requests in flight when it stops."""
    return Environment(
        user_classes=list(user_classes),
        host="http://confman.invalid",
        events=Events(),  # type: ignore[no-untyped-call]
        stop_timeout=request_limit_s + STOP_GRACE_S,
    )


def spawn_rate(user_count: int) -> int:
    return min(max(user_count, 1), _MAX_SPAWN_RATE)


USER_CLASSES = (users.WriteUser, users.MixedUser, users.ReadUser)


def user_class(write_share: float) -> type[users.ConfmanUser]:
    if write_share >= 1.0:
        return users.WriteUser
    if write_share > 0.0:
        return users.MixedUser
    return users.ReadUser
