"""Which plans a worker carries out, and which of a worker's reports the master believes."""

import pytest

from confman_tui.clients.failure_causes import Cause
from confman_tui.core.tiers import workload_namespaces
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.load.workers.plan import WorkerShare
from confman_tui.load.workers.protocol.messages import SecondCounted, WritesReported
from confman_tui.load.workers.protocol.plausibility import Implausible, WorkerReportChecker, check_plan
from confman_tui.settings.workload import OperationKind, Workload
from confman_tui.workloads.keyspace import KeySpace
from tests.support.failures import failed
from tests.support.load_runs import NAMESPACES, plan, replace, second_of

SHARE = WorkerShare(index=0, count=2, first_user=0, token="abcde", name="w1")
KEYS = KeySpace(workload_namespaces("small"), "abcdef", count=10)
OWN_KEY = "key-abcde0000001"
NODE = "http://127.0.0.1:1"
STARTED_AT = 1000.0
RECEIVED_AT = 1002.0
PLAN = replace(
    plan(workload=Workload({OperationKind.PUT: 1.0, OperationKind.OVERWRITE: 1.0}, keys=KEYS.count)),
    key_space=KEYS,
    warmup_keys=((NAMESPACES[0], "key-000000000001"),),
)


@pytest.mark.parametrize(
    "changes",
    [
        {"key_space": replace(KEYS, namespaces=KEYS.namespaces._replace(items="production"))},
        {"key_space": None},
        {"warmup_keys": (("production", "key-000000000001"),)},
        {"warmup_keys": ((NAMESPACES[0], "settings"),)},
        {"workload": replace(PLAN.workload, locustfile="tasks.py")},
        {"csv_prefix": "somewhere"},
        {"users": 0},
    ],
    ids=lambda changes: next(iter(changes)),
)
def test_a_worker_refuses_a_plan_that_reaches_beyond_the_benchmark(changes):
    check_plan(PLAN, SHARE)
    with pytest.raises(Implausible):
        check_plan(replace(PLAN, **changes), SHARE)


def check_write(kind, namespace, key, *, start=1001.0, end=1001.5, node=NODE):
    write = Operation(kind, namespace, key, 1, start, end, node, WriteOutcome.ACKNOWLEDGED)
    WorkerReportChecker(SHARE, PLAN).check_writes(WritesReported(1, [], [write]), STARTED_AT, RECEIVED_AT, [NODE])


@pytest.mark.parametrize(
    ("own", "other"),
    [
        ((Kind.PUT, NAMESPACES[0], OWN_KEY), (Kind.PUT, NAMESPACES[0], "key-fffff0000001")),
        ((Kind.PUT, NAMESPACES[0], OWN_KEY), (Kind.PUT, "production", OWN_KEY)),
        ((Kind.OVERWRITE, *KEYS.key(9)), (Kind.OVERWRITE, *KEYS.key(10))),
        ((Kind.OVERWRITE, *KEYS.key(9)), (Kind.DELETE, *KEYS.key(9))),
        ((Kind.OVERWRITE, *PLAN.warmup_keys[0]), (Kind.OVERWRITE, NAMESPACES[0], OWN_KEY)),
    ],
    ids=["another worker's", "another namespace", "beyond the keys", "not in the mix", "not of the warm-up"],
)
def test_a_worker_reports_only_the_writes_that_its_plan_gives_it(own, other):
    check_write(*own)
    with pytest.raises(Implausible, match="not its own"):
        check_write(*other)


@pytest.mark.parametrize("wrong", [{"start": 994.0}, {"end": 1008.0}, {"end": 1000.5}, {"node": "http://127.0.0.1:2"}])
def test_a_write_is_of_the_runs_time_and_nodes_within_the_error_of_a_clock(wrong):
    check_write(Kind.PUT, NAMESPACES[0], OWN_KEY, start=996.0, end=1006.0, node="")
    with pytest.raises(Implausible):
        check_write(Kind.PUT, NAMESPACES[0], OWN_KEY, **wrong)


@pytest.mark.parametrize(
    ("number", "changes", "why"),
    [
        (1, {}, "out of turn"),
        (8, {}, "out of turn"),
        (2, {"node": "http://127.0.0.1:2"}, "not the run's"),
        (2, {"worker_cpu": {"w2": 0.5}}, "another worker"),
        (2, {"failures": {(OperationKind.PUT, Cause.TIMEOUT, "timed out"): 1}}, "do not add up"),
        (2, {"redirected": 3}, "do not add up"),
        (2, {"failed_requests": (failed(1001.0, 1001.5, NODE),)}, "do not add up"),
        (2, {"failed_requests": (failed(1001.0, 1001.5, NODE, last_node="http://127.0.0.1:2"),)}, "not the run's"),
        (2, {"failed_requests": (failed(900.0, 901.0, NODE),)}, "another time"),
    ],
)
def test_a_second_counts_only_if_it_is_new_and_adds_up(number, changes, why):
    checker = WorkerReportChecker(SHARE, PLAN)
    first = second_of(1000.0, 1001.0, reads=[700], writes=[900], redirected=2, worker_cpu={"w1": 0.5})
    checker.check_second(SecondCounted(1, 1, False, first), STARTED_AT, RECEIVED_AT, [NODE])

    second = second_of(1001.0, 1002.0, writes=[900, 900], **changes)
    with pytest.raises(Implausible, match=why):
        checker.check_second(SecondCounted(1, number, False, second), STARTED_AT, RECEIVED_AT, [NODE])
    assert checker.requests == 2
