"""What counts as a change of one metric."""

import pytest

from confman_tui.results.comparison.metrics import CLIENT_STALL, compare_metrics
from confman_tui.results.comparison.model import ComparisonVerdict


@pytest.mark.parametrize(
    ("new_s", "verdict"), [(0.02, ComparisonVerdict.NO_DIFFERENCE), (7.0, ComparisonVerdict.WORSE)]
)
def test_a_stall_of_milliseconds_is_no_regression(new_s, verdict):
    old, new = ([{CLIENT_STALL.name: seconds + n / 1e4} for n in range(6)] for seconds in (0.01, new_s))
    assert [one.verdict for one in compare_metrics([CLIENT_STALL], old, new)] == [verdict]
