"""Thresholds at the edges of a run: its first seconds, its last window, and times without writes."""

from dataclasses import replace

import pytest

from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.measurement.outcome import OperationOutcome
from confman_tui.measurement.sample import OperationSample
from confman_tui.results.model import ThresholdState
from confman_tui.results.standstills import unobserved_load
from confman_tui.results.thresholds.grammar import parse
from confman_tui.results.thresholds.live import LiveThresholds, downtime_durations
from tests.support import result_samples
from tests.support.live_thresholds import Run
from tests.support.result_samples import START

PENDING, PASSED, FAILED, UNKNOWN, INCONCLUSIVE = ThresholdState
NO_REQUESTS = result_samples.run(0, p99_us=None).outcome


@pytest.mark.parametrize(
    ("text", "state"),
    [
        pytest.param("write.count>=3", PENDING, id="a count may still be reached"),
        pytest.param("write.count!=2", PENDING, id="a count may still move on"),
        pytest.param("write.count<2", FAILED, id="a count never falls"),
        pytest.param("write.min<5ms", PENDING, id="a minimum may still fall"),
        pytest.param("write.min<50ms", PASSED, id="a minimum is low enough"),
        pytest.param("write.min>50ms", FAILED, id="a minimum never rises"),
        pytest.param("write.avg<5ms", PENDING, id="a mean has not settled"),
        pytest.param("elections.serving.avg<1s", FAILED, id="an election needs no settling"),
    ],
)
def test_the_first_second_fails_only_what_is_not_due_to_the_start(text, state):
    assert Run(text).second([10_000] * 2, elections=[result_samples.election()]) == [state]


@pytest.mark.parametrize("changes", [{"warmup": True}, {"start_up_share": 1.0}], ids=["warm-up", "start-up"])
def test_a_second_before_the_measurement_is_ignored(changes):
    assert Run("write.max<50ms").second([90_000], **changes) == [PENDING]


def test_the_longest_stall_and_send_delay_stay_after_a_good_second():
    run = Run("stall.max<1s", "late.max<1s")
    run.second([1], client_stall_s=2.0, schedule_lag_s=3.0)
    assert run.second([1], client_stall_s=0.1, schedule_lag_s=0.1) == [FAILED, FAILED]
    assert [result.value for result in run.live.current_results] == [2.0, 3.0]


def test_a_window_on_equality_keeps_its_first_failure():
    run = Run("write.count[1s]==2")
    for writes in (2, 3, 2, 4):
        run.second([1] * writes)
    (final,) = run.end()
    assert (final.state, final.value) == (FAILED, 3)


def test_a_window_without_requests_has_no_failures():
    assert Run("failures.count[1s]==0").second() == [PASSED]


@pytest.mark.parametrize(
    ("text", "last_sample"),
    [
        pytest.param("write.max[1s]<50ms", {"writes": [90_000], "stopped_at": START + 1}, id="late slow write"),
        pytest.param("failures.count[1s]==0", {"failed": 1, "stopped_at": START + 1}, id="late failure"),
        pytest.param("write.max[1s]<50ms", {"writes": [90_000], "end": START + 1.2}, id="fraction of a second"),
        pytest.param("write.rps[1s]>0", {"stopped_at": START + 1.9}, id="last second without a response"),
    ],
)
def test_the_last_window_is_checked_at_the_end_and_can_abort(text, last_sample):
    run = Run(f"{text} abort")
    run.second([10_000])
    assert run.second(**last_sample) == [PASSED]
    (final,) = run.end()
    assert (final.state, final.aborted) == (FAILED, True)


def test_a_threshold_that_aborted_the_run_ends_with_the_runs_value():
    run = Run("write.max<50ms abort")
    run.second([90_000])
    assert run.live.take_aborting_result() is not None
    (final,) = run.end()
    assert (final.state, final.aborted, final.value) == (FAILED, True, 1_630_123)


@pytest.mark.parametrize(
    ("text", "outages", "lacks_writes", "state"),
    [
        pytest.param("downtime.max<1s", [], False, PASSED, id="writes all along"),
        pytest.param("downtime.max<1s", [0.5], True, PENDING, id="a short outage, and maybe a hidden one"),
        pytest.param("downtime.max<1s", [2.5], True, FAILED, id="a long outage"),
        pytest.param("downtime.avg>1s", [], True, PENDING, id="nothing was measured"),
        pytest.param("elections.count==0", [], True, PASSED, id="not about downtime"),
    ],
)
def test_without_writes_only_a_measured_outage_decides_a_limit_on_downtime(text, outages, lacks_writes, state):
    assert Run(text).second(reads=[1], outages=outages, lacks_writes=lacks_writes) == [state]


@pytest.mark.parametrize(
    "changes", [{"standstills": ((START - 5, START + 1),)}, {"lacks_worker": True}], ids=["standstill", "late worker"]
)
def test_downtime_waits_for_the_second_after_a_standstill(changes):
    run = Run("downtime.max<1s", "elections.count==0")
    assert run.second(outages=[6.0], **changes) == [PENDING, PASSED]
    assert run.second(outages=[6.0]) == [FAILED, PASSED]


@pytest.mark.parametrize(
    ("is_optional", "result", "states"),
    [
        pytest.param(True, result_samples.run(100), [], id="optional, only reads"),
        pytest.param(False, result_samples.run(100), [INCONCLUSIVE], id="required, only reads"),
        pytest.param(True, result_samples.result(), [FAILED], id="optional, with an outage"),
    ],
)
def test_a_limit_on_downtime_is_dropped_only_if_optional_and_not_measured(is_optional, result, states):
    live = LiveThresholds([replace(parse("downtime.max<1s"), is_optional=is_optional)])
    assert [final.state for final in live.final_results(result)] == states


@pytest.mark.parametrize(
    ("text", "outcome", "still_s", "state"),
    [
        pytest.param("write.max<1s", NO_REQUESTS, 15, INCONCLUSIVE, id="no request in a standstill"),
        pytest.param("write.max<1s", NO_REQUESTS, 5, UNKNOWN, id="no request in ten observed seconds"),
        pytest.param("elections.count==1", NO_REQUESTS, 15, PASSED, id="passed anyway"),
        pytest.param("elections.count==0", result_samples.outcome(), 15, FAILED, id="there were requests"),
    ],
)
def test_a_run_that_only_stood_still_fails_no_threshold(text, outcome, still_s, state):
    (final,) = Run(text).end(outcome=outcome, unobserved=(unobserved_load((START, START + still_s)),))
    assert final.state is state


def test_windows_without_any_request_of_the_runs_kind_or_name_do_not_pass():
    run = Run("read.failures.count[1s]==0", "requests{name:lgoin}.count[1s]<5", "failures{name:login}.count[1s]==0")
    run.second([1], named={"POST login": OperationSample(1, 0, p50_us=None, p99_us=None)})
    login = OperationOutcome(1, 0, "", p50_us=1, p95_us=1, p99_us=1, p999_us=1, max_us=1)
    finals = run.end(outcome=result_samples.outcome(named={"POST login": login}))
    assert [final.state for final in finals] == [UNKNOWN, UNKNOWN, PASSED]


def test_a_count_of_reads_is_zero_in_a_run_of_writes():
    (final,) = Run("read.count==0").end()
    assert (final.state, final.value) == (PASSED, 0)


def test_downtime_that_ended_before_the_load_is_left_out():
    assert downtime_durations([WriteWindow(90.0, 99.0, 0.1)], None, 100.0, 115.0, 120.0) == []
