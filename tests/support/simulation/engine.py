"""The load engine without Locust. Its users are tasks; requests, routing, schedule and counting are the real ones."""

import asyncio
import random
from concurrent.futures import Future
from math import inf
from typing import NamedTuple
from urllib.parse import urlsplit

from confman_tui.clients.failure_causes import Cause
from confman_tui.clients.policy import NextAction, RequestPolicy
from confman_tui.core.event_loop import cancel_and_wait, sleep_or_until_set
from confman_tui.load.context import RunContext
from confman_tui.load.engine import Engine
from confman_tui.load.metrics.recorder import Recorder
from confman_tui.load.metrics.stalls import oldest_s
from confman_tui.load.metrics.standstills import StandstillDetector
from confman_tui.load.metrics.totals import RunTotals
from confman_tui.load.operations.reads_and_writes import Mutation
from confman_tui.load.transport.failures import RequestFailure, failure_from_error
from confman_tui.measurement.plan import LOCUST_ROWS
from confman_tui.measurement.sample import EngineHealth
from confman_tui.systems.refusals import outcome_of
from tests.support.simulation.loop import simulated_now

REQUEST_S = 0.02
"""Added to each request, so that a user without think time sends about 50 a second."""
BACK_OFF_S = 0.1
TICK_S = 0.05
LAST_SECOND_EXTENSION_S = 0.25
"""The last requests count towards the run's last second."""
LONGEST_STOP_S = 3.5
"""How long a stopped run waits for its requests."""


class _Response(NamedTuple):
    status: int
    location: str
    body: bytes


class _User:
    """Sends one request at a time, over a connection to each node. Servers must send a Content-Length."""

    def __init__(self, number, context):
        self.number = number
        self.node = ""
        """The node that got the latest request last."""
        self.body = b""
        self._context = context
        self._connections = {}

    async def send(self, node, prepared):
        """Return the request's failure, or None."""
        self.node = node
        self.body = b""
        try:
            async with asyncio.timeout(self._context.plan.request_timeout_s):
                await asyncio.sleep(REQUEST_S)
                return await self._send_following_redirect(prepared)
        except (OSError, EOFError) as error:
            self.close()
            return RequestFailure(Cause.RESET) if isinstance(error, EOFError) else failure_from_error(error)

    async def _send_following_redirect(self, prepared):
        credentials = self._context.credentials
        policy = RequestPolicy(self.node, credentials, self._context.redirect_target)
        while True:
            status, location, body = await self._exchange(prepared.request, credentials.headers)
            self.body = body
            if status == 200:
                return None if prepared.accept_body(body) else RequestFailure(Cause.WRONG_ANSWER)
            action = policy.next_action(credentials.headers, status, location, body)
            if action is NextAction.REDIRECTED_AGAIN:
                return RequestFailure(Cause.REDIRECTED_AGAIN)
            if action is not NextAction.FOLLOW:
                break
            self.node = policy.node
        outcome = outcome_of(credentials.system, status, body)
        if hasattr(prepared, "expects") and prepared.expects(outcome, body):
            return None
        return self._context.failure_of_response(self.node, prepared.request, status, body, outcome)

    async def _exchange(self, request, headers):
        if self.node not in self._connections:
            address = urlsplit(self.node)
            self._connections[self.node] = await asyncio.open_connection(address.hostname, address.port)
        reader, writer = self._connections[self.node]
        body = request.body or b""
        fields = {**headers, **request.headers, "Content-Length": len(body)}
        lines = [f"{request.method} {request.path} HTTP/1.1", *(f"{name}: {value}" for name, value in fields.items())]
        writer.write("\r\n".join(lines).encode() + b"\r\n\r\n" + body)
        status_line, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
        fields = dict(line.split(": ", 1) for line in lines)
        body = await reader.readexactly(int(fields["Content-Length"]))
        return _Response(int(status_line.split()[1]), fields.get("Location", ""), body)

    def close(self):
        for _, writer in self._connections.values():
            writer.close()
        self._connections.clear()


class _Run:
    """Does what `confman_tui.load.run.Run` does."""

    def __init__(self, plan, board, on_sample, history):
        assert not plan.workers, "workers and locustfiles need processes"
        self.began = simulated_now()
        self._plan = plan
        self._users = plan.users
        self._on_sample = on_sample
        self._history = history
        self._context = RunContext(plan, board, history)
        self._recorder = Recorder(self.began, simulated_now, plan.warmup_s)
        self._totals = RunTotals(self.began, plan.warmup_s, has_count=plan.count is not None)
        self._seconds = None if plan.duration_s is None else plan.warmup_s + plan.duration_s
        self._standstills = StandstillDetector(self.began)
        self._random = random.Random(0)
        self._stop_requested = asyncio.Event()
        self._has_reached_count = False
        self._rate_changed = asyncio.Event()
        self._next_in_line = asyncio.Lock()
        self._stop_within_s = inf

    @property
    def health(self):
        return EngineHealth(True, self._context.stopping, self._users, len(self._context.in_flight))

    def stop(self, within_s=None):
        self._stop_within_s = min(self._stop_within_s, LONGEST_STOP_S if within_s is None else within_s)
        self._stop_requested.set()

    def set_rate(self, rate):
        self._context.schedule.set_rate(rate, simulated_now())
        self._rate_changed.set()

    def set_users(self, users):
        self._users = users
        if not self._context.stopping:
            self._start_users(self._context.user_numbers.resize(users))

    def _start_users(self, count):
        for _ in range(count):
            user = _User(self._context.user_numbers.allocate(), self._context)
            self._tasks.append(self._group.create_task(self._be_user(user)))

    async def execute(self):
        context = self._context
        context.begin(self._plan.window_from(self.began))
        async with asyncio.TaskGroup() as group:
            self._group = group
            self._tasks = [group.create_task(self._sample_each_second()), group.create_task(self._tick())]
            if context.quota is not None and context.schedule is not None:
                self._tasks.append(group.create_task(self._reach_count_on_time(context.quota)))
            self._start_users(self._plan.users)
            await sleep_or_until_set(self._seconds, self._stop_requested)
            stopped_at = simulated_now()
            await self._end_window(stopped_at)
            while context.in_flight and simulated_now() < stopped_at + self._stop_within_s:  # noqa: ASYNC110
                await asyncio.sleep(0.002)
            await cancel_and_wait(self._tasks)
        if self._recorder.pending_requests or simulated_now() - self._recorder.second_start >= 0.001:
            self._take_sample()
        load_end = self._recorder.load_end(simulated_now(), context)
        if context.quota is not None:
            load_end = context.quota.added_to(load_end)
        stopped_early = self._stop_requested.is_set() and not self._has_reached_count
        return self._totals.outcome(simulated_now(), load_end, stopped_early=stopped_early)

    def _reach_count(self, at):
        self._recorder.end_window(at)
        if not (self._stop_requested.is_set() or self._context.stopping):
            self._has_reached_count = True
            self._stop_requested.set()

    async def _reach_count_on_time(self, quota):
        while (left_s := quota.all_due_at - simulated_now()) > 1e-6:  # noqa: ASYNC110
            await asyncio.sleep(min(left_s, TICK_S))
        if not quota.is_used_up:
            await asyncio.sleep(TICK_S)
        if quota.is_used_up:
            self._reach_count(quota.all_due_at)
        else:
            quota.ends_with_last_response = True

    async def _end_window(self, at):
        context = self._context
        if context.schedule is not None:
            context.schedule.end_at(at)
        self._recorder.end_window(at)
        if context.schedule is not None and context.schedule.not_started(at):
            await asyncio.sleep(TICK_S)
        context.stopping = True

    async def _sample_each_second(self):
        number = 0
        while True:
            number = max(number + 1, int(simulated_now() - self.began) + 1)
            extension_s = LAST_SECOND_EXTENSION_S if number == self._seconds else 0.0
            await asyncio.sleep(self.began + number + extension_s - simulated_now())
            self._take_sample()

    def _take_sample(self):
        second = self._recorder.close_second(simulated_now(), self._context, users=self._users)
        second.standstills = self._standstills.take(second.end)
        self._on_sample(self._totals.add(second))

    async def _tick(self):
        while True:
            await asyncio.sleep(TICK_S)
            at = simulated_now()
            self._standstills.note_running(at)
            self._recorder.mark_reads(at)
            if self._history is not None:
                self._history.settle()
            if oldest_s(self._context.in_flight, at) > self._totals.stall_threshold_s:
                self._context.report_trouble(at, "a request is stalled")

    async def _be_user(self, user):
        context = self._context
        try:
            while user.number < context.user_numbers.limit:
                due = None if context.schedule is None else await self._wait_until_due()
                if context.stopping:
                    return
                if context.quota is not None and not context.quota.take(user.number, due or simulated_now()):
                    return
                failure = await self._send_next_request(user, due)
                if context.schedule is None:
                    think_s = self._random.uniform(*self._plan.wait_s)
                    if context.quota is not None:
                        context.quota.note_think_time(user.number, simulated_now(), think_s)
                    await asyncio.sleep(think_s if failure is None else max(think_s, BACK_OFF_S))
        finally:
            context.stalls.on_user_stopped(user.number, simulated_now())
            context.user_numbers.release(user.number)
            user.close()

    async def _wait_until_due(self):
        schedule = self._context.schedule
        async with self._next_in_line:
            while (due := schedule.take_due(simulated_now())) is None:
                next_due = schedule._next_due_time()
                self._rate_changed.clear()
                await sleep_or_until_set(next_due and next_due - simulated_now(), self._rate_changed)
        return due

    async def _send_next_request(self, user, due):
        context = self._context
        started = simulated_now()
        # The maker of writes compares this with the real clock.
        context.writes.warmup_ends = inf if started < self.began + self._plan.warmup_s else 0.0
        kind, prepared = context.next_request()
        is_write = isinstance(prepared, Mutation)
        node = (context.write_route if is_write else context.read_route)(context.board.current, user.number)
        late_us = None if due is None else int(context.schedule.record_start(due, started) * 1e6)
        context.in_flight[user.number] = started
        context.stalls.on_request_sent(user.number, started)
        is_recorded = is_write and self._history is not None
        if is_recorded:
            prepared.started = started
            self._history.started(started)
        failure = RequestFailure(Cause.OTHER, "cut off at the end of the run")
        try:
            failure = await user.send(node, prepared)
        finally:
            ended = simulated_now()
            del context.in_flight[user.number]
            if failure is None:
                context.stalls.on_success(user.number, ended, node)
            else:
                failure.node = user.node
                context.stalls.on_failure(user.number, ended, failure.cause)
                context.report_trouble(ended, f"a request failed: {failure}")
            if is_recorded:
                self._history.ended(prepared.as_operation(ended, user.node, failure, due, user.number))
            if context.value_check is not None:
                context.value_check.on_response(prepared, user.body, failure, user.node, started, ended)
            if context.key_check is not None and (failure is not None or context.key_check.needs_successes):
                context.key_check.on_response(prepared, user.body, failure, user.node, started, ended)
            took_ms = (ended - started) * 1000
            self._recorder.on_request(LOCUST_ROWS[kind][0], took_ms, failure, late_us, node, began=due or started)
            if context.quota is not None and context.quota.end_request(due or started, ended):
                self._reach_count(ended)
        return failure


class SimulatedEngine(Engine):
    """Runs on the session's loop. It writes none of Locust's CSV files."""

    def start(self):
        """There is no thread."""

    def run(self, plan, *, on_sample, history=None):
        future = Future()

        def end(task):
            self._run = None
            if task.exception() is None:
                future.set_result(task.result())
            else:
                future.set_exception(task.exception())

        assert self._run is None, "a run is already in progress"
        self._run = _Run(plan, self._target_board, on_sample, history)
        self._task = asyncio.create_task(self._run.execute())
        self._task.add_done_callback(end)
        return future

    def _post_command(self, command, future=None):
        asyncio.get_running_loop().call_soon(command)
