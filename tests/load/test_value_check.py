"""Which of the values that the load reads are logged for the check of values."""

import json
from base64 import b64encode

import pytest

from confman_tui.clients.failure_causes import Cause
from confman_tui.core.tiers import workload_namespaces
from confman_tui.history.operation import Kind
from confman_tui.history.write_outcome import bytes_digest
from confman_tui.load.context import RunContext
from confman_tui.load.operations.key_requests import KeyRequests
from confman_tui.load.operations.value_check import PAUSE_S, ValueCheck
from confman_tui.load.targets import TargetBoard
from confman_tui.load.transport.failures import RequestFailure
from confman_tui.systems.interface import Access
from confman_tui.workloads.data.seeded_values import seeded_value
from confman_tui.workloads.keyspace import KeySpace
from tests.support.load_runs import Book, plan, replace

KEYS = KeySpace(workload_namespaces("small"), "abcdef", count=1)
KEY = KEYS.key(0)
SEEDED = seeded_value(*KEY, 100)


def logged_of(mode, *reads):
    """Return the operations that are logged for reads of the one key, given as (value, end, failure)."""
    reading = replace(plan(payload=len(SEEDED)), access=Access("consul"), key_space=KEYS, check_values=mode)
    requests = KeyRequests(reading, KEYS, RunContext(plan(), TargetBoard()).writes)
    book = Book()
    check = ValueCheck(reading, book)
    for value, ended, failure in reads:
        body = json.dumps([{"Key": "/".join(KEY), "Value": b64encode(value.encode()).decode()}]).encode()
        check.on_response(requests.get(), body, failure, "node", ended - 0.001, ended)
    return book.operations


@pytest.mark.parametrize("value", [SEEDED[:-1] + "?", SEEDED[:-1]], ids=["changed", "cut"])
def test_a_value_other_than_the_seeded_one_is_logged_once(value):
    (logged,) = logged_of("all", (SEEDED, 1.0, None), (value, 2.0, None), (value, 3.0, None))
    assert (logged.kind, logged.namespace, logged.key) == (Kind.VALUE_READ, *KEY)
    assert (logged.value, logged.revision, logged.end) == (bytes_digest(value.encode()), len(value), 2.0)


@pytest.mark.parametrize(("mode", "lengths"), [("sample", [1, 3, 4]), ("all", [1, 2, 3, 4])])
def test_a_sample_skips_successes_for_a_while_but_no_wrong_value(mode, lengths):
    soon = 1.0 + PAUSE_S / 2
    wrong = RequestFailure(Cause.WRONG_ANSWER)
    logged = logged_of(mode, ("a", 1.0, None), ("bb", soon, None), ("ccc", soon, wrong), ("dddd", 2.0, None))
    assert [operation.revision for operation in logged] == lengths
