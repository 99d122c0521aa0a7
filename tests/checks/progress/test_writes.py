"""When a majority has failed to acknowledge writes."""

import pytest

from confman_tui.checks.progress.doubts import Attempt, Situation
from confman_tui.checks.progress.writes import WriteProgress
from tests.support.progress_situations import A, B, C, killed, view_at

WITHOUT_A = Situation(view_at(10.0), killed(A))


def begun(situation=WITHOUT_A):
    progress = WriteProgress()
    progress.advance(situation, 0.0)
    return progress


def test_a_majority_keeps_its_clock_when_another_node_returns():
    progress = begun()
    progress.advance(Situation(view_at(40.0)), 30.0)
    clocks = {majority: doubt.counted_s for majority, doubt in progress.doubts.items()}
    assert (clocks, progress.stalled_s) == ({(B, C): 30, (A, B): 0, (A, C): 0}, 30)


def test_a_fault_ends_the_doubts_of_the_majorities_that_need_its_node():
    progress = begun(Situation(view_at(5.0)))
    progress.advance(WITHOUT_A, 5.0)
    assert list(progress.doubts) == [(B, C)]


@pytest.mark.parametrize(("acknowledged_at", "stalled_s"), [([9.0], 5.0), ([11.0], 0.0), ([11.0, 9.0], 0.0)])
def test_only_a_write_that_is_acknowledged_during_a_doubt_ends_it(acknowledged_at, stalled_s):
    progress = begun()
    for at in acknowledged_at:
        progress.record_acknowledgement(at)
    progress.advance(Situation(view_at(15.0), killed(A)), 5.0)
    assert progress.stalled_s == stalled_s


REFUSALS = [Attempt(B, 11.0, "503"), Attempt(C, 11.0, "503")]


@pytest.mark.parametrize(
    ("elapsed_s", "attempts", "blamed"),
    [
        pytest.param(60.0, REFUSALS, (B, C), id="both have failed"),
        pytest.param(59.0, REFUSALS, None, id="time is left"),
        pytest.param(60.0, [REFUSALS[0]] * 2, None, id="C was not asked"),
        pytest.param(60.0, [*REFUSALS, Attempt(B, 12.0, "429", concerns_client=True)], None, id="throttled since"),
    ],
)
def test_a_majority_is_blamed_after_all_its_time_if_it_still_fails_writes(elapsed_s, attempts, blamed):
    progress = begun()
    for attempt in attempts:
        progress.record_failure(attempt)
    progress.advance(WITHOUT_A, elapsed_s)
    violation = progress.violation(WITHOUT_A, 60.0)
    assert (violation and violation.nodes) == blamed
