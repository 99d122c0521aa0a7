"""What counts as a change of one metric."""

import pytest

from confman_tui.results.comparison.judging import judged
from confman_tui.results.comparison.metrics import STALL
from confman_tui.results.comparison.model import Verdict


@pytest.mark.parametrize(("new_s", "verdict"), [(0.02, Verdict.NO_DIFFERENCE), (7.0, Verdict.WORSE)])
def test_a_stall_of_milliseconds_is_no_regression(new_s, verdict):
    old, new = ([{STALL.name: seconds + n / 1e4} for n in range(6)] for seconds in (0.01, new_s))
    assert [one.verdict for one in judged([STALL], old, new)] == [verdict]
