"""A threshold that fails only because our load generator stood still is inconclusive."""

import pytest

from confman_tui.history.write_verdict import Verification
from confman_tui.results.model import ThresholdState
from confman_tui.results.standstills import StandstillEffect
from tests.support import result_samples
from tests.support.live_thresholds import Run
from tests.support.result_samples import START

PENDING, PASSED, FAILED, UNKNOWN, INCONCLUSIVE = ThresholdState
STANDSTILL = StandstillEffect(failures=4, client_stall_s=0.0)


def suspended_run(*texts):
    """Two seconds with 100 writes of 100 ms each and 9 in flight. Then the load stands still until second 8: one write
    seems to take 6.1 s, and four fail."""
    run = Run(*texts)
    run.second([100_000] * 100, in_flight=9, client_stall_s=0.5, schedule_lag_s=0.25)
    run.second([100_000] * 100, in_flight=9, client_stall_s=0.1, schedule_lag_s=0.1, not_started=2)
    run.second(
        [6_100_000],
        failed=4,
        end=START + 8,
        client_stall_s=6.1,
        schedule_lag_s=6.0,
        not_started=600,
        standstills=((START + 2, START + 8),),
        disturbance=STANDSTILL,
    )
    return run


@pytest.mark.parametrize(
    ("text", "state", "value"),
    [
        pytest.param("write.max<10s", PASSED, 6_100_000, id="passed even so"),
        pytest.param("write.max<1s", INCONCLUSIVE, 6_100_000, id="only the standstill was slow"),
        pytest.param("write.max<50ms", FAILED, 100_000, id="the cluster was slow too"),
        pytest.param("failures.count==0", INCONCLUSIVE, 4, id="the standstill explains the failures"),
        pytest.param("failures.count<10", PASSED, 4, id="few failures"),
        pytest.param("write.rps>90", INCONCLUSIVE, 25.125, id="enough throughput while observed"),
        pytest.param("write.rps>103", INCONCLUSIVE, 25.125, id="the requests in flight may be enough"),
        pytest.param("write.rps==103", INCONCLUSIVE, 25.125, id="the limit is within the range"),
        pytest.param("write.rps>110", FAILED, 100, id="too little throughput while observed"),
        pytest.param("stall.max<1s", INCONCLUSIVE, 6.1, id="only the standstill stalled users"),
        pytest.param("stall.max<300ms", FAILED, 0.5, id="users stalled before"),
        pytest.param("late.max<1s", INCONCLUSIVE, 6.0, id="only the standstill delayed requests"),
        pytest.param("late.max<200ms", FAILED, 0.25, id="requests were late before"),
        pytest.param("not_started.count<5", INCONCLUSIVE, 600, id="only the standstill left a backlog"),
        pytest.param("not_started.count==0", FAILED, 2, id="there was a backlog before"),
    ],
)
def test_a_failure_stands_only_if_the_observed_seconds_fail_too(text, state, value):
    # The second threshold gives the run statistics of all requests, which a threshold on stalls must ignore.
    result, _ = suspended_run(text, "requests.max<10s").live.current_results
    assert (result.state, result.value) == (state, value)


@pytest.mark.parametrize(("limit", "state"), [(700, INCONCLUSIVE), (900, FAILED)])
def test_a_count_is_inconclusive_if_the_observed_throughput_would_have_reached_it(limit, state):
    (final,) = suspended_run(f"write.count>{limit}").end(outcome=result_samples.outcome(writes_ok=201))
    assert (final.state, final.value) == (state, 201)


def test_a_value_that_the_standstill_has_not_changed_stays_that_of_the_result():
    (final,) = suspended_run("write.med<50ms").end(outcome=result_samples.outcome(p50_us=100_100))
    assert (final.state, final.value, final.why) == (FAILED, 100_100, "")


def test_failures_that_the_standstill_does_not_explain_count():
    run = Run("failures.count<3")
    assert run.second(failed=7, disturbance=STANDSTILL) == [FAILED]
    assert run.live.current_results[0].value == 3


def test_a_stall_beyond_the_standstill_counts():
    run = Run("stall.max<1s")
    assert run.second(client_stall_s=8.0, disturbance=StandstillEffect(0, 2.0)) == [FAILED]
    assert run.live.current_results[0].value == 2.0


def test_without_a_standstill_the_result_alone_decides():
    run = Run("stall.max<1s")
    run.second([1000], client_stall_s=0.5)
    (final,) = run.end(outcome=result_samples.outcome(client_stall_s=4.0))
    assert (final.state, final.value) == (FAILED, 4.0)


def test_a_standstill_aborts_nothing():
    assert suspended_run("write.max<1s abort").live.take_aborting_result() is None


@pytest.mark.parametrize(
    ("text", "changes", "state"),
    [
        pytest.param("read.max<1s", {}, UNKNOWN, id="no read in two observed seconds"),
        pytest.param("elections.first_write.max<1s", {"elections": ()}, UNKNOWN, id="no election"),
        pytest.param("lost.count==0", {"verification": Verification(acknowledged=9, lost=1)}, FAILED, id="lost write"),
        pytest.param("elections.serving.max<1s", {}, FAILED, id="a step that the polls time"),
        pytest.param("elections.first_write.max<1s", {}, INCONCLUSIVE, id="a step that writes time"),
        pytest.param(
            "elections.first_write.max<1s",
            {"elections": (result_samples.election(origin=START + 10),)},
            FAILED,
            id="an election after the standstill",
        ),
    ],
)
def test_a_standstill_excuses_only_what_it_can_distort(text, changes, state):
    (final,) = suspended_run(text).end(**changes)
    assert final.state is state


def test_a_window_that_fails_only_in_a_standstill_leaves_the_threshold_inconclusive():
    run = Run("write.max[1s]<1s", "write.rps[1s]>1")
    run.second([1000] * 2)
    assert run.second([6_000_000], disturbance=STANDSTILL) == [INCONCLUSIVE, INCONCLUSIVE]
    assert run.second([7_000_000], disturbance=STANDSTILL) == [INCONCLUSIVE, INCONCLUSIVE]
    assert run.second([1000] * 2) == [PASSED, PASSED]
    latency, throughput = run.end()
    assert (latency.state, latency.value, throughput.state) == (INCONCLUSIVE, 6_000_000, INCONCLUSIVE)


@pytest.mark.parametrize(
    ("text", "writes", "state"),
    [
        pytest.param("write.max[1s]<1s", None, INCONCLUSIVE, id="no later window"),
        pytest.param("write.max[1s]<1s", [], UNKNOWN, id="a later window is empty"),
        pytest.param("write.max[1s]<1s", [2_000_000], FAILED, id="a later window is slow"),
        pytest.param("write.rps[1s]>2", [1000] * 2, FAILED, id="a later window is one write short"),
    ],
)
def test_a_window_after_the_standstill_is_checked_as_usual(text, writes, state):
    run = Run(text)
    run.second(disturbance=STANDSTILL)
    if writes is not None:
        run.second(writes)
    assert run.end()[0].state is state
