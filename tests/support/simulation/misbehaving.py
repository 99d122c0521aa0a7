"""Runs on a simulated cluster that misbehaves as it is told to, and the exit code that each must have.

A `Case` is drawn from a seed. The cluster notes how it treated each request of the load, and `expected_exit_code`
applies the manual's rule to those notes and to the case. It knows nothing of the program's own periods.
"""

import asyncio
import random
from collections import Counter
from dataclasses import dataclass, replace
from math import inf
from pathlib import Path
from typing import NamedTuple

from confman_tui.session.events import Phase, PhaseChanged
from confman_tui.settings.faults.kinds import ALL_FAULTS, FaultKind
from tests.support.session_events import RecordedEvents
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.model import NODES

MISBEHAVIOURS = ("errors", "denial", "hangs", "wrong answers", "outage", "elections")
FAULTS = [(kind, target) for kind in ALL_FAULTS for target in ("leader", "follower")]
LOADS = {
    "closed loop": "--scenario mixed-10u --users 1",
    "open loop": "--scenario mixed-10u --rate 15",
    "workload": "--workload light.toml",
    "reader": "--scenario read-1u",
}
OPERATIONS_BY_LOAD = {
    "closed loop": ("get", "put"),
    "open loop": ("get", "put"),
    "workload": ("get", "list", "put", "overwrite"),
    "reader": ("get",),
}
WORKLOAD = """
users = 3
think_time = "200ms"
keys = 6
list_size = 2
value_size = "16B"
operations = { get = 4, list = 2, put = 2, overwrite = 2 }
"""
USUAL_ELECTION_S = 9.0
"""Confman's, which is longer than a tenth of these runs."""
REQUEST_TIMEOUT_S = 2.0
FAULT_AT_S = 1.0
FAILOVER_S = 1.0
RETURN_S = 0.5
EDGE_S = 0.5
EDGE_SHARE = 0.015
"""A case is too near the rule's edges if moving each excuse's ends, or the tenth, by so much changes its exit code."""


@dataclass(frozen=True)
class Case:
    misbehaviour: str
    nodes: tuple[int, ...] = (0, 1, 2)
    operations: tuple[str, ...] = ("get", "list", "put", "overwrite")
    every: int = 1
    """Of the requests that the misbehaviour may hit, it hits one in so many."""
    seconds: tuple[float, float] = (0.0, inf)
    fault: tuple[FaultKind, str] | None = None
    fault_s: float = 7.0
    load: str = "closed loop"
    routing: str = "healthy"
    run_s: int = 12

    def __str__(self):
        fault = " ".join(self.fault or ["no fault"])
        return f"{self.misbehaviour}, {fault}, {self.load}"

    @property
    def command(self):
        Path("light.toml").write_text(WORKLOAD)
        command = f"{LOADS[self.load]} --routing {self.routing} --duration {self.run_s} --late 0"
        if self.fault is None:
            return command
        kind, target = self.fault
        node = "leader" if target == "leader" else "node:3"
        step = {
            FaultKind.SLOW: f"slow {node} by 200ms",
            FaultKind.LOSE: f"lose 20% to {node}",
            FaultKind.PARTITION: f"partition {node} from node:2",
        }.get(kind, f"{kind} {node}")
        return f"{command} --faults '{step} @{FAULT_AT_S}s for {self.fault_s}s'"


def case_of(seed):
    """Return a case. Consecutive seeds take turns with the misbehaviours, and one in three has no fault."""
    draw = random.Random(seed)
    misbehaviour = MISBEHAVIOURS[seed % len(MISBEHAVIOURS)]
    fault = draw.choice(FAULTS) if draw.random() > 1 / 3 else None
    load = draw.choice(list(OPERATIONS_BY_LOAD))
    case = Case(misbehaviour, fault=fault, load=load, routing=draw.choice(("healthy", "round-robin")))
    if misbehaviour in ("outage", "elections"):  # these begin once the fault is over, and fail only writes
        start = 5.0 if fault else 1.0
        end = start + draw.choice((3.0, 15.0))
        load = "closed loop" if load == "reader" else load
        return replace(case, seconds=(start, end), fault_s=2.0, load=load, run_s=int(end) + 2)

    operations = ("get",) if misbehaviour == "wrong answers" else OPERATIONS_BY_LOAD[load]
    to_the_end = [(4.0, inf)] * 2 if load == "reader" else []  # writes that don't resume have their own exit code
    return replace(
        case,
        nodes=draw.choice([(0, 1, 2), (0, 1, 2), (0,), (1,), (2,)]),
        operations=draw.choice([operations, (draw.choice(operations),)]),
        every=draw.choice((1, 1, 1, 25)),
        seconds=draw.choice([(1.2, 2.4), (4.0, 8.0), (0.5, 11.0), *to_the_end]),
    )


class Request(NamedTuple):
    operation: str
    node: int
    sent_s: float
    ended_s: float
    result: str
    """``ok``, ``failed`` or ``wrong``."""


class _Events(RecordedEvents):
    def __init__(self, on_load):
        super().__init__()
        self._on_load = on_load

    def __call__(self, event):
        if isinstance(event, PhaseChanged) and event.phase is Phase.RUNNING:
            self._on_load()
        super().__call__(event)


class MisbehavingCluster(SimulatedCluster):
    """The session must tell its events to `events`, from which the cluster takes only the start of the load."""

    def __init__(self, case):
        super().__init__(FAILOVER_S, RETURN_S)
        self.case = case
        self.events = _Events(self._begin)
        self.requests = []
        self.leaderless = []
        """The (start, end) of each election that it was told to hold, in seconds of the run."""
        self._began = inf
        self._turns = Counter()
        self._sound_answer = self.servers._answer
        self.servers._answer = self._answer

    def _begin(self):
        if self._began < inf:
            return
        self._began = self.now()
        start, end = self.case.seconds
        if self.case.misbehaviour == "outage":
            self.leaderless = [(start, end)]
        elif self.case.misbehaviour == "elections":
            self.leaderless = [(at, at + 2.6) for at in range(int(start), int(end), 3)]
        for since, until in self.leaderless:
            self.later(since, lambda length_s=until - since: self.lose_leader(length_s))

    def _operation_of(self, node, method, path):
        """Return the operation of a request of the load; None for any other. Only simulated users send no Host."""
        if "\r\nhost:" in node.latest_head.lower():
            return None
        if method == "GET":
            return "get" if "/config/" in path else "list"
        return "overwrite" if "/item-" in path else "put"

    def _hits(self, operation, number, at_s):
        case = self.case
        start, end = case.seconds
        is_aimed_at = operation in case.operations and number in case.nodes and start <= at_s < end
        is_redirected = operation in ("put", "overwrite") and NODES[number] != self.leader
        if not is_aimed_at or is_redirected or self.leaderless:
            return False
        self._turns[operation] += 1
        return self._turns[operation] % case.every == 0

    async def _answer(self, node, method, path, body):
        operation = self._operation_of(node, method, path)
        if operation is None:
            return await self._sound_answer(node, method, path, body)
        number = NODES.index(node.url)
        sent_s = self.now() - self._began
        misbehaviour = self.case.misbehaviour if self._hits(operation, number, sent_s) else ""
        if misbehaviour == "hangs":
            self.requests.append(Request(operation, number, sent_s, sent_s + REQUEST_TIMEOUT_S, "failed"))
            await asyncio.sleep(2 * REQUEST_TIMEOUT_S)
            return None
        if misbehaviour in ("errors", "denial"):
            answer = (500 if misbehaviour == "errors" else 403), None, None
        else:
            answer = await self._sound_answer(node, method, path, body)

        status, entry, _ = answer
        ended_s = min(self.now() - self._began, sent_s + REQUEST_TIMEOUT_S)
        result = "ok" if status == 200 and ended_s < sent_s + REQUEST_TIMEOUT_S else "failed"
        if misbehaviour == "wrong answers" and operation == "get" and result == "ok":
            entry["key"] = "another"
            result = "wrong"
        if status != 307:
            self.requests.append(Request(operation, number, sent_s, ended_s, result))
        return answer


def _excused_periods(cluster, node):
    """Return when something was taken away from a request to this node, in seconds of the run."""
    periods = []
    allowance_s = USUAL_ELECTION_S
    for since, until in cluster.leaderless:
        if allowance_s > 0:
            periods.append((since, min(until, since + allowance_s)))
        allowance_s -= until - since

    case = cluster.case
    if case.fault is None:
        return periods
    kind, target = case.fault
    touched = {0 if target == "leader" else 2, *([1] if kind is FaultKind.PARTITION else [])}
    until_recovered = (FAULT_AT_S, FAULT_AT_S + case.fault_s + RETURN_S + 1)
    # The simulated leader stays if its links are only worse. After a partition, its successor is the other end.
    still_leads = target == "leader" and kind.is_partial
    if node in touched or still_leads:
        periods.append(until_recovered)
    elif target == "leader":
        periods.append((FAULT_AT_S, FAULT_AT_S + FAILOVER_S + 1))
    return periods


def _has_too_many_failures(cluster, sent, *, margin_s, share):
    unexcused = Counter()
    for request in cluster.requests:
        periods = _excused_periods(cluster, request.node)
        is_excused = any(
            since - margin_s <= request.ended_s and request.sent_s <= until + margin_s for since, until in periods
        )
        if request.result != "ok" and not is_excused:
            unexcused[request.operation] += 1
    return any(count >= 5 and count > share * sent[operation] for operation, count in unexcused.items())


def _has_left_all_waiting(cluster):
    second_half = [request for request in cluster.requests if request.ended_s > cluster.case.run_s / 2]
    return cluster.case.misbehaviour == "hangs" and all(request.result == "failed" for request in second_half)


def expected_exit_code(cluster, sent):
    """Return the exit code that the run must have; None if it is too near the rule's edges to say. ``sent`` counts
    the requests of each operation, with those that a killed node never saw."""
    if any(request.result == "wrong" for request in cluster.requests):
        return 5
    surely_fails = _has_too_many_failures(cluster, sent, margin_s=EDGE_S, share=0.1 + EDGE_SHARE)
    may_fail = _has_too_many_failures(cluster, sent, margin_s=-EDGE_S, share=0.1 - EDGE_SHARE)
    if surely_fails:
        return 1
    if may_fail:
        return None
    return 11 if cluster.case.fault is None and _has_left_all_waiting(cluster) else 0
