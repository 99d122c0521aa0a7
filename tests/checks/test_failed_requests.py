"""Which failed requests a fault or an election explains, and how many others fail a run."""

from math import inf

import pytest

from confman_tui.checks.failed_requests import (
    FailedRequests,
    NodeLeftDown,
    election_periods,
    failed_requests_finding,
    unexplained_failures,
    without_nodes_left_down,
)
from confman_tui.settings.workload import OperationKind
from confman_tui.wording.verdicts import saved_reason_of
from tests.support.result_samples import election


@pytest.mark.parametrize(
    ("since", "until", "explained"),
    [(8.0, 9.0, False), (9.5, 10.5, True), (12.5, 13.5, True), (13.5, 14.5, False), (11.0, 19.0, True)],
    ids=["before", "at the start", "just after", "long after", "sent during it"],
)
def test_a_disturbance_explains_only_the_requests_that_overlap_it(since, until, explained):
    failures = [FailedRequests(since, until, 3)]
    assert unexplained_failures(failures, [(10.0, 12.0)]) == ([] if explained else failures)


def test_an_election_lasts_until_its_last_step_and_a_stall_is_none():
    won = election(origin=10.0)
    undecided = election(origin=20.0, new_leader=None, serving_s=None, agree_s=None, first_write_s=None)
    stall = election(origin=30.0, new_leader=won.old_leader, term_after=won.term_before)
    assert election_periods([won, undecided, stall]) == [(10.0, 11.6), (20.0, inf)]


def test_an_election_that_is_still_open_explains_all_later_failures():
    won = election(origin=10.0)
    assert election_periods([won], last_begun_at=10.0) == [(10.0, 11.6)]
    assert election_periods([won], last_begun_at=20.0) == [(10.0, 11.6), (20.0, inf)]


def test_the_warning_counts_the_failures_and_names_the_usual_error():
    failures = [FailedRequests(0, 1, 60, {"500 from :1": 60}), FailedRequests(1, 2, 40, {"timeout": 40})]
    reason = saved_reason_of(failed_requests_finding(failures, 205))
    assert (reason.code, reason.word) == (0, "requests failed")
    assert reason.text == "100 of 205 requests failed outside any fault or election (most often 500 from :1)"
    assert failed_requests_finding([], 205) is None


GET, PUT, DELETE = OperationKind.GET, OperationKind.PUT, OperationKind.DELETE


@pytest.mark.parametrize(
    ("failed", "sent", "group"),
    [
        pytest.param({PUT: 10}, {PUT: 100}, None, id="a tenth"),
        pytest.param({PUT: 11}, {PUT: 100}, "writes", id="over a tenth"),
        pytest.param({PUT: 4}, {PUT: 5}, None, id="fewer than five"),
        pytest.param({PUT: 5}, {PUT: 6}, "writes", id="five"),
        pytest.param({PUT: 20}, {GET: 10_000, PUT: 100}, "writes", id="many reads don't hide the writes"),
        pytest.param({GET: 20}, {GET: 100, PUT: 10_000}, "reads", id="nor the other way round"),
        pytest.param({GET: 20, PUT: 20}, {GET: 100, PUT: 100}, "requests", id="both"),
        pytest.param({PUT: 3, DELETE: 3}, {PUT: 20, DELETE: 20}, "writes", id="all kinds of writes together"),
        pytest.param({PUT: 90}, {GET: 100}, None, id="a threshold covers the writes"),
    ],
)
def test_over_a_tenth_of_the_reads_or_of_the_writes_fails_a_run(failed, sent, group):
    finding = failed_requests_finding([FailedRequests(0, 1, sum(failed.values()), by_kind=failed)], 20_000, sent)
    assert (finding.exit_code, finding.statements[0].values.get("group")) == (1 if group else 0, group)


def test_a_node_that_we_left_down_excuses_only_its_own_later_requests():
    by_node = {("a", GET): 7, ("b", GET): 3}
    before, after = (FailedRequests(at, at + 1, 10, {}, {GET: 10}, by_node) for at in (0, 5))
    remaining = without_nodes_left_down([before, after], [NodeLeftDown("a", 3.0)])
    assert [(failed.count, failed.by_kind[GET]) for failed in remaining] == [(10, 10), (3, 3)]
