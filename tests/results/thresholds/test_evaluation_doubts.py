"""Thresholds on a run's result whose value is missing, rounded or only a lower bound, and the worst of two repeats."""

from dataclasses import replace

import pytest

from confman_tui.cluster.unobserved import Blindness, Unobserved
from confman_tui.history.write_verdict import Verification
from confman_tui.measurement.histogram import LatencyCounts, encode
from confman_tui.measurement.outcome import OperationOutcome
from confman_tui.results.model import ThresholdState
from confman_tui.results.standstills import unobserved_load
from confman_tui.results.thresholds.bounds import check_value
from confman_tui.results.thresholds.evaluation import check_against_result, check_elections, merge_worst_results
from confman_tui.results.thresholds.grammar import parse
from tests.support import result_samples
from tests.support.result_samples import START, election, outcome

PENDING, PASSED, FAILED, UNKNOWN, INCONCLUSIVE = ThresholdState
OWN_STALL = Unobserved(START + 2, START + 4, Blindness.NOT_POLLED)
NOT_BACK = election(recover90_s=None, recover90_at_least_s=3.0)


def checked(text, **changes):
    return check_against_result(parse(text), result_samples.result(**changes))


@pytest.mark.parametrize("aggregation", ["avg", "p(75)"])
@pytest.mark.parametrize(("max_us", "highest_us"), [(1_000_001, 1_000_001), (None, 1_001_000)])
def test_a_histograms_bucket_gives_no_latency_above_the_slowest_request(aggregation, max_us, highest_us):
    counts = LatencyCounts()
    counts.add({1_000_001: 1320})
    value = checked(
        f"write.{aggregation}<2s", outcome=outcome(histogram=encode(counts.histogram()), max_us=max_us)
    ).value
    assert 1_000_001 <= value <= highest_us


@pytest.mark.parametrize(
    ("text", "changes"),
    [
        pytest.param("write.avg<1s", {"histogram": ""}, id="no histogram for a mean"),
        pytest.param("write.p(75)<1s", {"histogram": ""}, id="no histogram for a percentile"),
        pytest.param("write.p(99)<1s", {"failures": 1332, "writes_ok": 0}, id="every request failed"),
        pytest.param("requests{name:lgoin}.count<5", {}, id="a mistyped name"),
    ],
)
def test_a_threshold_on_requests_without_data_is_unknown(text, changes):
    assert checked(text, outcome=outcome(**changes)).state is UNKNOWN


def test_a_request_name_selects_only_its_own_requests():
    login = OperationOutcome(30, 2, "", p50_us=1, p95_us=1, p99_us=1, p999_us=1, max_us=1)
    named = outcome(named={"POST login": login, "GET /config": replace(login, ok=1290)})
    assert checked("requests{name:login}.count>0", outcome=named).value == 30


@pytest.mark.parametrize(
    ("limit", "changes", "unobserved", "state"),
    [
        pytest.param("3s", {}, [], FAILED, id="too long"),
        pytest.param("5s", {}, [], PASSED, id="short enough"),
        pytest.param("3s", {}, [OWN_STALL], INCONCLUSIVE, id="our own stall explains the excess"),
        pytest.param("1s", {}, [OWN_STALL], FAILED, id="too long even without our own stall"),
        pytest.param("5s", {"stall_unfinished": True}, [], INCONCLUSIVE, id="had not ended"),
        pytest.param(
            "5s",
            {},
            [unobserved_load((START, START + 1)), unobserved_load((START + 2, START + 8))],
            INCONCLUSIVE,
            id="a standstill of 6 s can hide a longer stall",
        ),
    ],
)
def test_a_client_stall_of_four_seconds_decides_only_what_was_observed(limit, changes, unobserved, state):
    stalled = outcome(client_stall_s=4.0, stalled_users=1, **changes)
    result = checked(f"stall.max<{limit}", outcome=stalled, unobserved=tuple(unobserved))
    assert (result.state, result.value) == (state, 4.0)


@pytest.mark.parametrize(
    ("text", "elections", "missed", "state"),
    [
        pytest.param("elections.recovery.max<5s", [NOT_BACK], 0, INCONCLUSIVE, id="throughput was not back"),
        pytest.param("elections.recovery.max<2s", [NOT_BACK], 0, FAILED, id="not back, and already too late"),
        pytest.param("elections.serving.max<2s", [NOT_BACK], 0, PASSED, id="another step is exact"),
        pytest.param(
            "elections.recovery.max<5s", [election(), replace(NOT_BACK, term_after=6)], 0, PASSED, id="leader stayed"
        ),
        pytest.param("elections.count<=2", [election()], 1, PASSED, id="room for a missed election"),
        pytest.param("elections.count<=2", [election()], 2, INCONCLUSIVE, id="no room for two"),
        pytest.param("elections.count<=2", [election()], None, INCONCLUSIVE, id="any number may be missed"),
        pytest.param("elections.serving.max<9s", [election()], 1, INCONCLUSIVE, id="a missed one can take any time"),
    ],
)
def test_a_limit_on_elections_allows_for_what_was_not_seen(text, elections, missed, state):
    assert check_elections(parse(text), elections, missed).state is state


def test_indeterminate_writes_are_known_without_a_read_back():
    assert checked("writes.unknown.count==0", verification=Verification(acknowledged=9, asked=False)).state is PASSED


@pytest.mark.parametrize(
    ("text", "values", "worst"),
    [
        pytest.param("stall.max<3s", (None, 1), None, id="unknown beside passed"),
        pytest.param("stall.max<3s", (4, None), 4, id="failed beside unknown"),
        pytest.param("elections.count==1", (0, 1), 0, id="failed with the lower value"),
        pytest.param("stall.max<3s", (1, 2), 2, id="both below an upper limit"),
        pytest.param("write.count>3", (4, 5), 4, id="both above a lower limit"),
    ],
)
def test_of_two_repeats_the_worse_state_counts_and_then_the_worse_value(text, values, worst):
    first, second = (check_value(parse(text), value) for value in values)
    assert merge_worst_results([first], [second])[0].value == worst
    assert merge_worst_results([second], [first])[0].value == worst
