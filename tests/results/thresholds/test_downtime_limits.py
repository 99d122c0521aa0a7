"""A limit on write downtime allows for what the measurement can have missed."""

from itertools import combinations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.results import lower_bounds
from confman_tui.results.disruptions import Outage
from confman_tui.results.model import ThresholdState
from confman_tui.results.thresholds.downtime_limits import check_downtime, downtime_value
from confman_tui.results.thresholds.grammar import parse
from tests.support import result_samples

PENDING, PASSED, FAILED, UNKNOWN, INCONCLUSIVE = ThresholdState
OUTAGE = Outage(result_samples.START + 5, 0.67, 0.19)
LASTING = Outage(result_samples.START + 12, 3.0, 0.1, lasting=True)
FEW_WRITES = {"elections": (result_samples.election(without_writes_s=None, write_uncertainty_s=0.5),)}
PAUSES = {"write_pauses_s": (0.4, 5.0, 0.4)}
GAPS = {"unobserved_writes_s": (0.4, 1.5, 0.4)}
LENGTHS = st.lists(st.sampled_from([0.5, 1.5, 2.5, 4.5, 8.5]), max_size=4)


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
        pytest.param("downtime.count==0", [], FEW_WRITES, UNKNOWN, id="none not proven"),
        pytest.param("downtime.count<2", [], FEW_WRITES, PASSED, id="at most one"),
        pytest.param("downtime.count==1", [OUTAGE], {}, PASSED, id="a count has no margin"),
        pytest.param("downtime.avg<2.5s", [OUTAGE], PAUSES, INCONCLUSIVE, id="a mean with only the long pause"),
        pytest.param("downtime.avg<3s", [OUTAGE], PAUSES, PASSED, id="a mean that no pause can break"),
        pytest.param("downtime.med<1s", [], PAUSES, INCONCLUSIVE, id="a median with only the long pause"),
        pytest.param("downtime.avg<1s", [], GAPS, INCONCLUSIVE, id="a mean with only the long gap"),
        pytest.param("downtime.total<6s", [OUTAGE], PAUSES, INCONCLUSIVE, id="a total with all pauses"),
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


@given(st.sampled_from(["avg", "min", "med", "p(90)", "max"]), LENGTHS, LENGTHS.filter(bool), st.integers(1, 9))
def test_a_limit_passes_only_if_it_holds_whichever_pauses_were_outages(aggregation, outages_s, pauses_s, limit_s):
    text = f"downtime.{aggregation}<{limit_s}s"
    outages = [Outage(OUTAGE.start, length_s, 0.0) for length_s in outages_s]
    subsets = [subset for count in range(len(pauses_s) + 1) for subset in combinations(pauses_s, count)]
    always_holds = all(downtime_value(parse(text), [*outages_s, *subset]) < limit_s for subset in subsets)
    assert (checked(text, *outages, write_pauses_s=tuple(pauses_s)).state is PASSED) == always_holds
