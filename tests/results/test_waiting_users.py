"""When a run has measured nothing, because all its users waited."""

import pytest

from confman_tui.clients.failure_causes import Cause
from confman_tui.measurement.sample import Slice
from confman_tui.results.waiting_users import WaitingUsers
from tests.support.result_samples import START, sample

LOAD = (START, START + 10)


def second(number, *, ok=0, failed=None, **changes):
    """Its requests end in the middle of the second."""
    failed = failed or {}
    ended = Slice(int((START + number + 0.55) * 10), ok, 0, failed, **Slice.no_percentiles())
    fields = {"in_flight": 10, "slices": (ended,) if ok or failed else (), **changes}
    return sample(number, reads_ok=ok, writes_ok=0, failed=failed, **fields)


def finding_of(served_s, faults=(), *, is_disturbed=False, **later):
    waiting = WaitingUsers()
    for number in range(10):
        if number < served_s:
            waiting.record(second(number, ok=100), is_disturbed=False)
        else:
            waiting.record(second(number, **later), is_disturbed=is_disturbed)
    waiting.record(second(10, ok=10, in_flight=0, stopped_at=START + 10), is_disturbed=False)
    return waiting.finding(LOAD, faults)


@pytest.mark.parametrize(
    ("served_s", "later"),
    [
        pytest.param(1, {}, id="from the first second"),
        pytest.param(5, {}, id="from just before the middle"),
        pytest.param(1, {"failed": {Cause.TIMEOUT: 5}, "in_flight": 8, "still_stalled": 10}, id="between timeouts"),
        pytest.param(1, {"rate": 1.0, "in_flight": 2}, id="an open loop has users to spare"),
    ],
)
def test_users_that_all_wait_throughout_the_second_half_make_the_run_inconclusive(served_s, later):
    finding = finding_of(served_s, **later)
    assert finding.exit_code == 11
    assert finding.statements[0].values["seconds"] == pytest.approx(10 - served_s + 0.4, abs=0.11)


@pytest.mark.parametrize(
    ("served_s", "later"),
    [
        pytest.param(6, {}, id="a response after the middle"),
        pytest.param(1, {"in_flight": 9}, id="one user thinks"),
        pytest.param(1, {"ok": 1}, id="one user is served"),
        pytest.param(1, {"failed": {Cause.ERROR_STATUS: 1}}, id="an error is a response"),
        pytest.param(1, {"in_flight": 0, "users": 0}, id="no users"),
        pytest.param(1, {"is_disturbed": True}, id="the load stood still"),
        pytest.param(1, {"faults": [(START + 1, START + 3)]}, id="a fault of ours"),
    ],
)
def test_any_other_run_has_measured_something(served_s, later):
    assert finding_of(served_s, **later) is None
