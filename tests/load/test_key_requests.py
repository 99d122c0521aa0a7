"""When a missing key is a failure."""

import json

import pytest

from confman_tui.core.tiers import workload_namespaces
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.load.context import RunContext
from confman_tui.load.operations.key_requests import KeyRequests
from confman_tui.load.targets import TargetBoard
from confman_tui.settings.workload import OperationKind, Workload
from confman_tui.systems.interface import Access, Meaning, ResponseOutcome
from confman_tui.workloads.keyspace import KeySpace
from tests.support.load_runs import plan, replace

KEYS = KeySpace(workload_namespaces("small"), "abcdef", count=10, listed_count=2)


def requests_of(*operations, system="confman"):
    without_keys = replace(plan(), access=Access(system))
    with_operations = replace(without_keys, workload=Workload(dict.fromkeys(operations, 1.0), keys=KEYS.count))
    return KeyRequests(with_operations, KEYS, RunContext(without_keys, TargetBoard()).writes)


def test_a_list_of_a_missing_namespace_succeeds_only_in_a_workload_that_deletes():
    missing = ResponseOutcome(Meaning.MISSING, False)
    assert not requests_of(OperationKind.LIST).list().expects(missing, b"")
    assert requests_of(OperationKind.LIST, OperationKind.DELETE).list().expects(missing, b"")


def test_no_other_error_of_a_list_is_a_success():
    no_leader = ResponseOutcome(Meaning.NO_LEADER, True)
    assert not requests_of(OperationKind.LIST, OperationKind.DELETE).list().expects(no_leader, b"")


def test_a_read_of_a_missing_key_succeeds_only_in_a_workload_that_deletes():
    assert not hasattr(requests_of(OperationKind.GET).get(), "expects")
    read = requests_of(OperationKind.GET, OperationKind.DELETE).get()
    assert read.expects(ResponseOutcome(Meaning.MISSING, False), b"")
    assert not read.expects(ResponseOutcome(Meaning.NO_LEADER, True), b"")


def test_the_delete_of_a_missing_key_succeeds_but_is_no_acknowledged_write():
    delete = requests_of(OperationKind.DELETE).delete()
    assert not delete.expects(ResponseOutcome(Meaning.NOT_REPLICATED, False), b"")
    assert delete.expects(ResponseOutcome(Meaning.MISSING, False), b"")
    assert delete.outcome is WriteOutcome.NOT_SENT


@pytest.mark.parametrize(
    ("own_keys", "deletes", "succeeds"),
    [(2, False, True), (1, False, False), (3, False, False), (1, True, True), (3, True, False)],
)
def test_a_list_has_all_keys_of_the_run_unless_the_workload_deletes(own_keys, deletes, succeeds):
    operations = [OperationKind.LIST, OperationKind.DELETE] if deletes else [OperationKind.LIST]
    names = [*map(KEYS.name, range(own_keys)), "item-of-another-run"]
    body = json.dumps([{"Key": f"{KEYS.namespaces.listed}/{name}", "Value": None} for name in names]).encode()
    assert requests_of(*operations, system="consul").list().accept_body(body) is succeeds
