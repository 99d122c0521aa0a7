"""Which deletes explain a linearizable read that missed a key."""

import pytest

from confman_tui.checks.claim import without_accusations
from confman_tui.checks.missed_keys import check_missed_keys
from confman_tui.checks.run_history import RunHistory
from confman_tui.history.operation import NO_VALUE, Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome
from tests.support.operations import log_of

NODE = "http://a:1"
UNKNOWN, REFUSED = WriteOutcome.UNKNOWN, WriteOutcome.REFUSED
MISS = Operation(Kind.MISSED_READ, "space", "key", NO_VALUE, 5, 6, NODE, WriteOutcome.ACKNOWLEDGED)


def delete(start, end, outcome=WriteOutcome.ACKNOWLEDGED, key="key"):
    return Operation(Kind.DELETE, "space", key, NO_VALUE, start, end, NODE, outcome)


def overwrite(start, end, outcome=WriteOutcome.ACKNOWLEDGED):
    return Operation(Kind.OVERWRITE, "space", "key", 7, start, end, NODE, outcome)


def checked(writes, *, is_complete=True):
    return check_missed_keys(RunHistory(log_of(*writes, MISS), checks_values=is_complete))


@pytest.mark.parametrize(
    "writes",
    [
        pytest.param([], id="a seeded key"),
        pytest.param([delete(1, 2, key="other")], id="another key was deleted"),
        pytest.param([delete(1, 2, REFUSED)], id="the delete was refused"),
        pytest.param([delete(7, 8)], id="the delete came later"),
        pytest.param([delete(1, 2), overwrite(3, 4)], id="it was written again"),
    ],
)
def test_a_miss_without_a_delete_is_a_stale_read(writes):
    finding = checked(writes)
    assert (finding.exit_code, finding.metrics, finding.nodes) == (10, {"missed": 1}, (NODE,))
    assert finding.example.steps[-1].value is None


@pytest.mark.parametrize(
    "writes",
    [
        pytest.param([delete(1, 2)], id="deleted"),
        pytest.param([delete(5.5, 8)], id="deleted during the read"),
        pytest.param([delete(1, 3.5), overwrite(3, 4)], id="deleted during the overwrite"),
        pytest.param([delete(1, 2), overwrite(3, 5.5)], id="the overwrite was not acknowledged yet"),
        pytest.param([delete(1, 2), overwrite(3, 4, UNKNOWN)], id="nor ever"),
        pytest.param([delete(1, 2, UNKNOWN), overwrite(3, 4)], id="an indeterminate delete may come late"),
    ],
)
def test_a_delete_that_may_be_the_latest_write_explains_a_miss(writes):
    assert checked(writes) is None


def test_nothing_is_stale_if_a_delete_may_be_unreported_or_somebody_removed_the_keys():
    assert checked([], is_complete=False) is None
    assert [finding.exit_code for finding in without_accusations([checked([])])] == [11]
