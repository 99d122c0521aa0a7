"""Throughput is what a server delivered. Requests are played to the recorder, in a time that is only a value."""

import heapq
import random
from typing import NamedTuple

import pytest

from confman_tui.load.context import RunContext
from confman_tui.load.metrics.load_end import LoadEnd
from confman_tui.load.metrics.recorder import Recorder
from confman_tui.load.metrics.second_counts import SecondCounts
from confman_tui.load.metrics.totals import RunTotals
from confman_tui.load.targets import TargetBoard
from tests.support.load_runs import plan
from tests.support.timed_cluster import all_hang, constant, every, queue

BEGAN = 1000.03


class Request(NamedTuple):
    sent_s: float
    ended_s: float
    method: str = "GET"
    node: str = "a"
    late_us: int | None = None


def open_loop(takes, rate, until_s, **where):
    sent = [number / rate for number in range(round(rate * until_s))]
    requests = [Request(at_s, at_s + takes(at_s, number), late_us=0, **where) for number, at_s in enumerate(sent, 1)]
    return [request for request in requests if request.ended_s > request.sent_s]


def closed_loop(takes, users, until_s, from_s=0.0, **where):
    free_at_s = [from_s] * users
    requests = []
    while (at_s := heapq.heappop(free_at_s)) < until_s:
        requests.append(Request(at_s, at_s + takes(at_s, len(requests) + 1), **where))
        heapq.heappush(free_at_s, requests[-1].ended_s)
    return requests


def seconds_of(requests, stops_s, warmup_s, restarts_s, last_s):
    at_s = 0.0
    recorder = Recorder(BEGAN, lambda: BEGAN + at_s, warmup_s)
    context = RunContext(plan(), TargetBoard())
    events = [(request.ended_s, request) for request in requests]
    events += [(stop_s, "stop") for stop_s in stops_s] + [(restart_s, "restart") for restart_s in restarts_s]
    events += [(number, "second") for number in range(1, last_s + 1)]
    for at_s, event in sorted(events, key=lambda timed: timed[0]):
        if event == "second":
            yield recorder.close_second(BEGAN + at_s, context, users=1)
        elif event == "stop":
            recorder.end_window(BEGAN + at_s)
        elif event == "restart":
            recorder.reopen_window()
        else:
            took_ms = (event.ended_s - event.sent_s) * 1000
            names = {"node": event.node, "member": event.node, "label": event.method}
            recorder.on_request(event.method, took_ms, late_us=event.late_us, **names, began=BEGAN + event.sent_s)


def outcome_of(requests, *stops_s, warmup_s=0.0, restarts_s=(), workers=1, first_user_s=None):
    last_s = int(max(*stops_s, *(request.ended_s for request in requests))) + 1
    shares = [requests[worker::workers] for worker in range(workers)]
    totals = RunTotals(BEGAN, warmup_s)
    for parts in zip(*(seconds_of(share, stops_s, warmup_s, restarts_s, last_s) for share in shares), strict=True):
        totals.add(SecondCounts.merged(parts))
    return totals.outcome(BEGAN + last_s, LoadEnd(first_user_s), stopped_early=False)


def delayed(takes, seconds):
    return lambda at_s, number: takes(at_s, number) + seconds


@pytest.mark.parametrize("workers", [1, 3])
@pytest.mark.parametrize(
    ("requests", "stop_s", "true_rps"),
    [
        pytest.param(closed_loop(queue(50), 80, 2.37), 2.37, 50, id="interrupted"),
        pytest.param(closed_loop(queue(50), 6, 2), 2, 50, id="few users"),
        pytest.param(closed_loop(queue(50), 500, 1), 1, 50, id="a queue of ten times the run"),
        pytest.param(open_loop(delayed(queue(50), 1), 55, 4), 4, 50, id="far away"),
        pytest.param(open_loop(delayed(queue(50), 3), 100, 4), 4, 50, id="no response in the first half"),
        pytest.param(open_loop(all_hang(0, 7, otherwise=0.01), 50, 4), 4, 0, id="hangs throughout"),
    ],
)
def test_a_queue_at_the_end_is_no_throughput(requests, stop_s, true_rps, workers):
    outcome = outcome_of(requests, stop_s, workers=workers)
    parts = (*outcome.operations.values(), *outcome.by_node, *outcome.by_member, *outcome.named.values())
    assert [outcome.rps, *map(outcome.rps_of, parts)] == pytest.approx([true_rps] * 5, rel=0.021)


@pytest.mark.parametrize("warmup_s", [0, 1])
@pytest.mark.parametrize("seconds", [0.001, 0.099, 0.3, 1.5, 2.5, 6])
def test_a_server_without_a_queue_has_exactly_the_count_over_the_window(seconds, warmup_s):
    stop_s = warmup_s + 3
    loads = [open_loop(takes, 50, stop_s) for takes in (constant(seconds), every(2, min(seconds, 1), otherwise=0.005))]
    loads.append(closed_loop(constant(max(seconds, 0.051)), 10, stop_s))
    for requests in loads:
        outcome = outcome_of(requests, stop_s, warmup_s=warmup_s)
        assert (outcome.rps, outcome.unserved) == (outcome.requests / 3, 0)


@pytest.mark.parametrize("seed", range(10))
def test_scatter_of_latencies_and_operations_is_no_backlog(seed):
    chance = random.Random(seed)
    requests = open_loop(lambda at_s, number: 0.2 * chance.lognormvariate(0, 0.7), 50, 4)
    mixed = [one._replace(method=chance.choice(["GET", "PUT"]), node=chance.choice("abc")) for one in requests]
    outcome = outcome_of(mixed, 4)
    assert outcome.rps == 50
    assert [node.backlog for node in outcome.by_node] == [0, 0, 0]


def test_a_queue_of_few_writes_is_found_beside_many_reads():
    writes = open_loop(queue(3), 6, 4, method="PUT", node="b")
    outcome = outcome_of(open_loop(constant(0.05), 200, 4) + writes, 4)
    assert (outcome.read_rps, outcome.write_rps) == (200, pytest.approx(3, abs=0.25))
    assert [outcome.rps_of(node) for node in outcome.by_node] == [200, outcome.write_rps]


def test_a_queue_at_one_node_is_found_beside_a_busier_node():
    outcome = outcome_of(open_loop(constant(0.001), 200, 4) + open_loop(queue(3), 6, 4, node="b"), 4)
    assert [outcome.rps_of(node) for node in outcome.by_node] == [200, pytest.approx(3, abs=0.25)]


def test_requests_of_stopping_users_are_no_throughput():
    on_stop = closed_loop(constant(0.01), 10, 4.1, from_s=4.001, method="PUT")
    outcome = outcome_of(open_loop(constant(0.01), 50, 4) + on_stop, 4)
    by_name = {name: outcome.rps_of(part) for name, part in outcome.named.items()}
    assert by_name == pytest.approx({"GET": 50, "PUT": 0}, abs=1 / 4)
    assert (outcome.rps, outcome.requests) == (50, 300)


def test_the_first_requests_are_those_of_a_locustfiles_first_user():
    requests = closed_loop(constant(1.1), 20, 5.5, from_s=1.5)
    assert outcome_of(requests, 5.5, first_user_s=1.5).rps == len(requests) / 4


def test_what_ended_before_a_locustfile_started_its_users_again_is_throughput():
    requests = closed_loop(queue(50), 50, 1) + closed_loop(constant(0.02), 1, 4, from_s=2.5)
    assert outcome_of(requests, 1, 4, restarts_s=[2.5]).rps == len(requests) / 4


def test_an_overload_too_slight_to_correct_the_throughput_is_still_unserved():
    outcome = outcome_of(open_loop(queue(50), 51, 6), 6)
    assert (outcome.rps, outcome.unserved) == (51, pytest.approx(6, abs=1))
