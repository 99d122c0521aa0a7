"""Simulates closed-loop users, and counts their requests with the real recorder and stall meter."""

from collections.abc import Callable, Iterator

from confman_tui.clients.failure_causes import Cause
from confman_tui.load.context import RunContext
from confman_tui.load.metrics.recorder import Recorder
from confman_tui.load.metrics.totals import RunTotals
from confman_tui.load.targets import TargetBoard
from confman_tui.load.transport.failures import RequestFailure
from confman_tui.measurement.sample import SecondSample
from tests.support.chart_history import NODES
from tests.support.load_runs import plan

Server = Callable[[float], tuple[float, Cause | None]]
"""Takes the seconds into the run at which a write is sent; returns how long it takes, and why it fails."""


def hanging(since: float, until: float, hangs_s: float = 7.0, cause: Cause | None = Cause.TIMEOUT) -> Server:
    """A server that responds in 5 ms, but lets the writes of this period hang."""
    return lambda at: (hangs_s, cause) if since <= at < until else (0.005, None)


def samples_of_users(start: float, seconds: int, server: Server, users=10, think_s=0.07) -> Iterator[SecondSample]:
    steps = [(float(second), -1, None) for second in range(1, seconds + 1)]
    for user in range(users):
        at = 0.001 + think_s * user / users
        while at < seconds:
            took_s, cause = server(at)
            steps += (at, user, None), (at + took_s, user, (took_s, cause))
            at += took_s + think_s
    now = start
    context, recorder, totals = RunContext(plan(), TargetBoard()), Recorder(start, lambda: now), RunTotals(start)
    for at, user, ended in sorted((step for step in steps if step[0] <= seconds), key=lambda step: step[:2]):
        now = start + at
        if user < 0:
            yield totals.add(recorder.close_second(now, context, users=users)).compacted()
        elif ended is None:
            context.in_flight[user] = now
            context.stalls.on_request_sent(user, now)
        else:
            took_s, cause = ended
            del context.in_flight[user]
            if cause is None:
                context.stalls.on_success(user, now, NODES[0])
            else:
                context.stalls.on_failure(user, now, cause)
                context.stalls.begin_think_time(user, now)
            recorder.on_request("PUT", took_s * 1000, cause and RequestFailure(cause), node=NODES[0])
