"""The limits at which an endpoint's checks and metrics become evidence for or against its member."""

import pytest

from confman_tui.clients.metrics.activity import HealthMetrics
from confman_tui.cluster.health.commit_counter import CommitCounter
from confman_tui.cluster.health.log_progress import STALLED_S, LeadersLog
from confman_tui.cluster.health.model import MemberHealth, Role
from confman_tui.cluster.health.peer_links import with_links
from confman_tui.cluster.health.reports import EndpointReports, LocalReads
from confman_tui.cluster.states import MemberCheck
from confman_tui.core.silence import FAILURE_GRACE_S, MAX_EVIDENCE_AGE_S
from confman_tui.systems.vitals import Vitals
from tests.support.health import URLS, poll_of

NOW = 100.0
TOO_OLD = NOW - MAX_EVIDENCE_AGE_S - 1


@pytest.mark.parametrize(
    ("served_at", "failed_at", "leader_since", "serves"),
    [
        (95.0, (), 0.0, True),
        (TOO_OLD, (), 0.0, None),
        (95.0, (96.0,), 0.0, None),
        (95.0, (96.0, 97.0), 0.0, False),
        (95.0, (96.0, 97.0), 96.5, None),
        (95.0, (96.0, 97.0), 98.0, None),
        (98.0, (96.0, 97.0), 0.0, True),
    ],
)
def test_a_member_does_not_serve_once_two_reads_in_a_row_failed_under_this_leader(
    served_at, failed_at, leader_since, serves
):
    assert EndpointReports(served_at=served_at, failed_checks=failed_at).serves(NOW, leader_since) is serves


@pytest.mark.parametrize(
    ("checks", "serves"),
    [
        ([(95.0, True)], True),
        ([(TOO_OLD, True)], None),
        ([(95.0, True), (96.0, False), (96.0, False)], True),
        ([(95.0, True), (96.0, False), (97.0, False)], False),
        ([(95.0, False), (96.0, True), (97.0, False)], True),
    ],
    ids=["recent", "old", "one failure seen twice", "two failures", "not in a row"],
)
def test_ordinary_reads_count_against_a_member_once_two_failed_in_a_row(checks, serves):
    reads = LocalReads()
    for at, answers in checks:
        reads.add(MemberCheck(at, answers=answers))
    assert reads.serves(NOW, leader_since=0.0) is serves


@pytest.mark.parametrize(
    ("leader_ahead_for_s", "progresses"),
    [(None, True), (STALLED_S - 0.1, None), (STALLED_S + 0.1, False)],
    ids=["idle cluster", "briefly behind", "stalled"],
)
def test_a_stall_counts_from_when_there_was_something_to_apply(leader_ahead_for_s, progresses):
    commits = CommitCounter()
    commits.add(50.0, 10)
    if leader_ahead_for_s is not None:
        commits.add(NOW - leader_ahead_for_s, 11)
    reports = EndpointReports()
    for at in (50.0, NOW):
        reports.record_poll(poll_of(0, Vitals(applied_index=10), at))
    assert reports.progress.assess(LeadersLog(commits), NOW).progresses is progresses


@pytest.mark.parametrize(
    ("live_peers", "changes", "connected"),
    [
        (("a1",), {}, True),
        (("a1",), {"metrics_at": TOO_OLD}, None),
        (("a1",), {"metrics_at": NOW - 2, "poll_failed_at": NOW - 1}, None),
        ((), {"peer_missing_since": {"a1": NOW - FAILURE_GRACE_S + 0.1}}, None),
        ((), {"peer_missing_since": {"a1": NOW - FAILURE_GRACE_S - 0.1}}, False),
        ((), {"peer_missing_since": {"a1": 50.0}, "poll_failed_at": NOW - 1}, None),
    ],
    ids=["up", "old metrics", "metrics from before a failure", "briefly down", "down", "just restarted"],
)
def test_a_link_is_known_only_by_current_metrics_and_is_cut_only_after_a_while(live_peers, changes, connected):
    voters = [MemberHealth(f"n{place}", URLS[place], Role.FOLLOWER, True, f"a{place}") for place in range(2)]
    reports = EndpointReports(**{"metrics": HealthMetrics(live_peers=live_peers), "metrics_at": NOW, **changes})
    evidence = with_links(voters[0], voters, {URLS[0]: reports}, set(), NOW, are_reported=True).evidence
    assert evidence.connected is connected
    assert evidence.cut_from == (("n1",) if connected is False else ())
