"""When a kind of operation is in doubt, and when it counts as failing."""

import pytest

from confman_tui.checks.progress.doubts import Attempt, Situation
from confman_tui.checks.progress.operations import OperationProgress
from confman_tui.settings.workload import OperationKind
from tests.support.progress_situations import A, C, killed, view_at

DELETE, CAS = OperationKind.DELETE, OperationKind.CAS


def worked_at_first(kind):
    progress = OperationProgress()
    progress.record_second(kind, 1.0, ok=10, failed=0)
    return progress


@pytest.mark.parametrize(
    ("kind", "seconds", "is_in_doubt"),
    [
        pytest.param(DELETE, [(10, 0)], False, id="keeps working"),
        pytest.param(DELETE, [(0, 0)], False, id="is not sent"),
        pytest.param(DELETE, [(1, 9)], False, id="works sometimes"),
        pytest.param(DELETE, [(0, 10)], True, id="only fails"),
        pytest.param(DELETE, [(0, 10), (10, 0)], False, id="works again"),
        pytest.param(CAS, [(0, 10), (10, 0)], True, id="the swaps that worked again may all be conflicts"),
    ],
)
def test_a_second_of_failures_opens_a_doubt(kind, seconds, is_in_doubt):
    progress = worked_at_first(kind)
    for start, (ok, failed) in enumerate(seconds, 2):
        progress.record_second(kind, start, ok, failed)
    progress.advance(Situation(view_at(5.0)), 1.0)
    assert (kind in progress.doubts) is is_in_doubt


def test_a_doubt_begins_when_the_fault_is_undone_and_a_successful_retry_ends_it():
    progress = worked_at_first(DELETE)
    progress.advance(Situation(view_at(5.0), killed(C)), 1.0)
    assert not progress.doubts
    progress.advance(Situation(view_at(6.0)), 1.0)
    doubt = progress.doubts[DELETE]
    assert doubt.follows_fault
    progress.record_retry(DELETE, Attempt(A, 6.5))
    progress.record_second(DELETE, 4.0, ok=10, failed=0)  # reported late
    progress.advance(Situation(view_at(7.0)), 1.0)
    assert not doubt.is_open


@pytest.mark.parametrize(("serving_s", "failed_retries", "failing"), [(60, 2, ["delete"]), (59, 2, []), (60, 1, [])])
def test_an_operation_fails_only_after_all_its_time_and_repeated_retries(serving_s, failed_retries, failing):
    progress = worked_at_first(DELETE)
    progress.record_second(DELETE, 2.0, ok=0, failed=10)
    progress.advance(Situation(view_at(3.0)), serving_s)
    for _ in range(failed_retries):
        progress.record_retry(DELETE, Attempt(A, 4.0, "500"))
    assert [violation.subject for violation in progress.violations(60.0)] == failing
