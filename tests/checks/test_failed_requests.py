"""How many failed requests without an excuse fail a run, and what is said of them."""

import pytest

from confman_tui.checks.failed_requests import failed_requests_finding
from confman_tui.clients.failure_causes import Cause
from confman_tui.settings.workload import OperationKind
from confman_tui.wording.verdicts import saved_reason_of
from tests.support.failures import failed

GET, LIST, PUT, DELETE = OperationKind.GET, OperationKind.LIST, OperationKind.PUT, OperationKind.DELETE


def test_the_warning_counts_the_failures_and_names_the_usual_error():
    failures = [failed(0, 1, count=40, text="timeout"), failed(1, 2, count=60, text="500 from :1")]
    reason = saved_reason_of(failed_requests_finding(failures, {PUT: 205}, ()))
    assert (reason.code, reason.word) == (0, "requests failed")
    assert reason.text == "100 of 205 requests failed outside any fault or election (most often 500 from :1)"
    assert failed_requests_finding([], {PUT: 205}, [PUT]) is None


def test_failures_during_a_fault_are_not_said_to_be_outside_it():
    finding = failed_requests_finding([failed(3, 4, count=9)], {PUT: 10}, [PUT], [(1.0, 8.0)])
    assert saved_reason_of(finding).text == "9 of 10 writes failed beyond what a fault or election excuses (500)"


@pytest.mark.parametrize(
    ("counts", "sent", "said"),
    [
        pytest.param({PUT: 10}, {PUT: 100}, None, id="a tenth"),
        pytest.param({PUT: 11}, {PUT: 100}, "11 of 100 writes", id="over a tenth"),
        pytest.param({PUT: 4}, {PUT: 5}, None, id="fewer than five"),
        pytest.param({PUT: 5}, {PUT: 6}, "5 of 6 writes", id="five"),
        pytest.param({GET: 20, PUT: 1}, {GET: 100, PUT: 10_000}, "20 of 100 reads", id="many writes hide no reads"),
        pytest.param({LIST: 60}, {GET: 10_000, LIST: 60}, "60 of 60 list requests", id="many gets hide no lists"),
        pytest.param({GET: 20, PUT: 20}, {GET: 100, PUT: 100}, "40 of 200 requests", id="all operations"),
        pytest.param({GET: 5, PUT: 5}, {GET: 9, PUT: 9, DELETE: 9}, "10 of 18 get and put requests", id="two of three"),
        pytest.param({PUT: 3, DELETE: 3}, {PUT: 20, DELETE: 20}, None, id="operations are not added up"),
    ],
)
def test_over_a_tenth_of_one_operation_fails_a_run(counts, sent, said):
    failures = [failed(0, 1, kind=kind, count=count) for kind, count in counts.items()]
    reason = saved_reason_of(failed_requests_finding(failures, sent, sent))
    assert reason.code == (1 if said else 0)
    assert reason.text.startswith(said or f"{sum(counts.values())} of {sum(sent.values())} requests")


def test_an_operation_that_a_threshold_covers_does_not_fail_the_run():
    assert failed_requests_finding([failed(0, 1, count=90)], {GET: 100, PUT: 100}, [GET]).exit_code == 0


@pytest.mark.parametrize(
    ("cause", "count", "exit_code"),
    [
        (Cause.DENIED, 90, 1),
        (Cause.DENIED, 2, None),
        (Cause.THROTTLED, 90, None),
        (Cause.PLUGIN_ERROR, 90, None),
        (Cause.THIS_MACHINE, 90, 0),
        (Cause.OUT_OF_FILES, 90, 0),
    ],
)
def test_of_the_failures_that_concern_only_this_client_denials_count(cause, count, exit_code):
    finding = failed_requests_finding([failed(0, 1, cause=cause, count=count)], {PUT: 100}, [PUT])
    assert (finding and finding.exit_code) == exit_code
