"""The limits of the window's adjustments. Whole runs with a count are in `tests/session/test_count.py`."""

import pytest

from confman_tui.load.metrics.adjusted_window import counted_window, window_without_cut_off
from confman_tui.load.metrics.load_end import LoadEnd
from confman_tui.load.metrics.request_sums import RequestSums
from confman_tui.load.metrics.second_counts import OperationCounts
from confman_tui.measurement.window import WindowTimes
from confman_tui.settings.workload import OperationKind


def successes(count, after_window=0):
    return {"node": {OperationKind.PUT: OperationCounts(latencies={500_000: count}, ok_after_window=after_window)}}


@pytest.mark.parametrize(
    ("ok", "after_window", "from_warmup", "cut_off", "length_s"),
    [
        (150, 0, 50, 50, 1.5),
        (170, 20, 50, 30, 1.7),
        (200, 50, 50, 0, 2),
        (200, 0, 0, 50, 2),
        (150, 0, 50, 0, 2),
        (10_000, 0, 50, 50, 2),
        (0, 0, 50, 50, 2),
    ],
    ids=["cut off", "some waited for", "all waited for", "no warm-up", "none cut off", "negligible", "no success"],
)
def test_the_window_loses_what_the_warm_up_took_and_the_end_did_not_add(
    ok, after_window, from_warmup, cut_off, length_s
):
    sums = RequestSums()
    sums.add(successes(ok, after_window))
    sums.add_from_warmup(successes(from_warmup))
    recorded = WindowTimes(first_user_s=0.0, start_s=1.0, length_s=2.0, is_open_loop=False)
    window = window_without_cut_off(recorded, LoadEnd(cut_off_requests=cut_off), sums)
    assert (window.start_s + window.length_s, window.length_s) == pytest.approx((3, length_s))


@pytest.mark.parametrize(("is_open_loop", "length_s"), [(True, 3.0), (False, 0.5)])
def test_only_an_open_loop_that_is_short_and_falls_behind_lasts_until_its_last_response(is_open_loop, length_s):
    sums = RequestSums()
    sums.add(successes(10))
    recorded = WindowTimes(first_user_s=0.0, start_s=0.0, length_s=0.5, is_open_loop=is_open_loop)
    window = counted_window(recorded, LoadEnd(last_response_s=3.0), 0.0, sums, RequestSums())
    assert window.length_s == length_s
