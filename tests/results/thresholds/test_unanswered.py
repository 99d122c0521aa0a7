"""A limit on latency counts the requests that timed out, hung or were never sent."""

from dataclasses import replace

import pytest

from confman_tui.measurement.outcome import CutOffRequest, OperationOutcome
from confman_tui.results.model import ThresholdState
from confman_tui.results.thresholds.metrics import NamedRequests
from confman_tui.results.thresholds.unanswered import waits_at_end
from confman_tui.settings.workload import OperationKind
from tests.support import result_samples
from tests.support.live_thresholds import Run

PENDING, PASSED, FAILED, UNKNOWN, INCONCLUSIVE = ThresholdState
GET, PUT = OperationKind.GET, OperationKind.PUT


@pytest.mark.parametrize("window", ["", "[1s]"])
@pytest.mark.parametrize(
    ("metric", "limit", "state"),
    [
        pytest.param("write.p(95)", "<1s", FAILED, id="they waited beyond the limit"),
        pytest.param("write.avg", "<100ms", FAILED, id="they raise the mean"),
        pytest.param("write.max", "<1s", FAILED, id="they are the slowest"),
        pytest.param("write.p(95)", "<5s", INCONCLUSIVE, id="they were given up before the limit"),
        pytest.param("write.med", "<1s", PASSED, id="too few to decide"),
        pytest.param("write.min", "<50ms", PASSED, id="they are not the fastest"),
        pytest.param("write.p(95)", ">1ms", PASSED, id="a lower limit"),
    ],
)
def test_every_fifth_write_times_out_after_two_seconds(metric, limit, window, state):
    run = Run(metric + window + limit)
    run.second([10_000] * 80, timeouts=[2_000_000] * 20)
    (final,) = run.end(outcome=result_samples.run(80).outcome)
    assert (final.state, final.unanswered) == (state, 0 if state is PASSED else 20)


def test_quick_errors_and_the_timeouts_of_other_requests_stay_out():
    run = Run("write.max[1s]<50ms", "read.max[1s]<50ms")
    assert run.second([1000], reads=[1000], failed=50) == [PASSED, PASSED]
    assert run.second([1000], reads=[1000], timeouts=[2_000_000]) == [FAILED, PASSED]


def test_a_window_with_only_timeouts_fails_and_the_worst_one_is_reported():
    run = Run("write.max[1s]<50ms")
    run.second(timeouts=[3_000_000])
    run.second([1000], timeouts=[2_000_000])
    (final,) = run.end()
    assert (final.state, final.value, final.is_lower_bound) == (FAILED, 3_000_000, True)


def test_a_hung_request_counts_for_its_kind_and_its_name():
    result = result_samples.result(outcome=result_samples.outcome(hung=(CutOffRequest(PUT, "PUT order", 9.0),)))
    assert waits_at_end(result, PUT) == waits_at_end(result, NamedRequests("order")) == {9_000_000: 1}
    assert not waits_at_end(result, GET)
    assert not waits_at_end(result, NamedRequests("browse"))


def test_a_hung_request_fails_a_limit_that_the_others_meet():
    run = Run("write.max<5s")
    run.second([1000])
    (final,) = run.end(outcome=result_samples.outcome(hung=(CutOffRequest(PUT, "PUT order", 9.0),)))
    assert (final.state, final.unanswered) == (FAILED, 1)


@pytest.mark.parametrize(("never_sent", "counted"), [(50, 0), (300, 200)])
def test_a_request_that_was_never_sent_counts_once_it_is_a_second_late(never_sent, counted):
    outcome = result_samples.outcome(not_started=never_sent, schedule_lag_s=never_sent / 100)
    row = OperationOutcome(outcome.requests, 0, "", p50_us=1, p95_us=1, p99_us=1, p999_us=1, max_us=1)
    result = result_samples.result(outcome=replace(outcome, operations={PUT: row}), rate=100.0)
    assert waits_at_end(result, PUT).total() == pytest.approx(counted, abs=3)
