"""A limit on write downtime allows for what the measurement can have missed."""

import pytest

from confman_tui.results import lower_bounds
from confman_tui.results.disruptions import Outage
from confman_tui.results.model import ThresholdState
from confman_tui.results.thresholds.downtime_limits import check_downtime
from confman_tui.results.thresholds.grammar import parse
from tests.support import result_samples

PENDING, PASSED, FAILED, UNKNOWN, INCONCLUSIVE = ThresholdState
OUTAGE = Outage(result_samples.START + 5, 0.67, 0.19)
LASTING = Outage(result_samples.START + 12, 3.0, 0.1, lasting=True)
FEW_WRITES = {"elections": (result_samples.election(without_writes_s=None, write_uncertainty_s=0.5),)}


def checked(text, *outages, **changes):
    return check_downtime(parse(text), result_samples.result(**{"outages": outages, "elections": (), **changes}))


@pytest.mark.parametrize(
    ("text", "outages", "changes", "state"),
    [
        pytest.param("downtime.max<2s", [LASTING], {}, FAILED, id="already too long"),
        pytest.param("downtime.max<5s", [LASTING], {}, INCONCLUSIVE, id="had not ended"),
        pytest.param("downtime.max<3.05s", [LASTING], {}, INCONCLUSIVE, id="had not ended, near the limit"),
        pytest.param("downtime.max<1s", [OUTAGE], {"unobserved_writes_s": (4.0,)}, INCONCLUSIVE, id="a long gap"),
        pytest.param("downtime.total<1s", [OUTAGE], {"unobserved_writes_s": (0.5,)}, INCONCLUSIVE, id="a short gap"),
        pytest.param("downtime.max<0.8s", [OUTAGE], {}, UNKNOWN, id="within the margin"),
        pytest.param("downtime.max<0.8s", [OUTAGE], {"write_pauses_s": (4.0,)}, UNKNOWN, id="margin and a pause"),
        pytest.param("downtime.max==0s", [], FEW_WRITES, UNKNOWN, id="zero not proven"),
        pytest.param("downtime.max==0s", [], {}, PASSED, id="zero"),
        pytest.param("downtime.min>1.5s", [Outage(OUTAGE.start, 2.0, 0.1)], FEW_WRITES, PASSED, id="no upper limit"),
        pytest.param("downtime.max<1s", [], {"outcome": result_samples.run(0).outcome}, UNKNOWN, id="no request"),
        pytest.param("downtime.max<1s", [], {"outcome": result_samples.run(9).outcome}, INCONCLUSIVE, id="no write"),
    ],
)
def test_a_limit_passes_only_if_no_doubt_can_change_that(text, outages, changes, state):
    assert checked(text, *outages, **changes).state is state


def test_an_outage_that_had_not_ended_is_the_reason_even_beside_a_pause_of_the_writes():
    result = checked("downtime.max<5s", LASTING, write_pauses_s=(6.0,))
    assert result.why == lower_bounds.of_downtime(result_samples.result(outages=(LASTING,)))
    assert not result.lacks_writes  # which would let the run drop an optional limit


def test_the_reason_names_the_longest_pause_of_the_writes():
    result = checked("downtime.max<3s", write_pauses_s=(1.0, 4.0))
    assert result.lacks_writes
    assert "4" in result.why
