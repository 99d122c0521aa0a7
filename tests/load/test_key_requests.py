"""When a missing key is a failure."""

from confman_tui.core.tiers import workload_namespaces
from confman_tui.load.context import RunContext
from confman_tui.load.operations.key_requests import KeyRequests
from confman_tui.load.targets import TargetBoard
from confman_tui.settings.workload import OperationKind, Workload
from confman_tui.systems.interface import Meaning, ResponseOutcome
from confman_tui.workloads.keyspace import KeySpace
from tests.support.load_runs import plan, replace

KEYS = KeySpace(workload_namespaces("small"), "abcdef", count=10, listed_count=2)


def requests_of(*operations):
    without_keys = plan()
    with_operations = replace(without_keys, workload=Workload(dict.fromkeys(operations, 1.0), keys=KEYS.count))
    return KeyRequests(with_operations, KEYS, RunContext(without_keys, TargetBoard()).writes)


def test_a_list_of_a_missing_namespace_succeeds_only_in_a_workload_that_deletes():
    missing = ResponseOutcome(Meaning.MISSING, False)
    assert not requests_of(OperationKind.LIST).list().expects(missing, b"")
    assert requests_of(OperationKind.LIST, OperationKind.DELETE).list().expects(missing, b"")


def test_no_other_error_of_a_list_is_a_success():
    no_leader = ResponseOutcome(Meaning.NO_LEADER, True)
    assert not requests_of(OperationKind.LIST, OperationKind.DELETE).list().expects(no_leader, b"")
