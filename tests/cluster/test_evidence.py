"""From polls, checks and scrapes to the evidence: each gray failure, and the hiccup that looks like it."""

from dataclasses import replace

import pytest

from confman_tui.clients.metrics.activity import HealthMetrics, NodeScrape
from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.health.tracker import HealthTracker
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import ListedVoters, MemberCheck, Poll
from confman_tui.cluster.view import ViewMachine
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.quorum import quorum_risk
from confman_tui.presentation.tables.health_tables import health_headline
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.systems.builtin.etcd_health import LIMITS
from confman_tui.systems.vitals import Vitals
from tests.support.health import URLS, view_of


class Cluster:
    """Three etcd members under load, led by the first. A test overrides what a member reports."""

    def __init__(self):
        self.machine = ViewMachine(view_of("Lff").membership)
        self.tracker = HealthTracker(LIMITS, checks=True, links=True)
        self.now, self.index = 100.0, 50
        self.log = FaultLog(self.machine.view(self.now), health=self.tracker)
        self.states = set()
        self.run(2)

    def run(self, seconds, writes=1, **overrides):
        for _ in range(round(seconds * 4)):
            self.now, self.index = self.now + 0.25, self.index + writes
            for place in range(3):
                self._report(place, **overrides.get(f"n{place + 1}", {}))
            self.log.observe(self.machine.view(self.now))
            health = self.tracker.assess(self.log.view)
            self.states.add(health.state)
        return health

    def _report(
        self, place, *, serves=True, silent=False, responds=True, leader="0", peers="012", lists="012", **vitals
    ):
        url, checked = URLS[place], self.now // 1 - 0.1
        check = MemberCheck(checked, checked * responds, serves)
        poll = Poll(url, self.now, self.now + 0.001, PollKind.TIMEOUT, detail="timed out", check=check)
        if not silent:
            index = self.index
            poll = replace(poll, kind=PollKind.ANSWER, ready=True, term=2, leader=leader, own_name=str(place))
            vitals = replace(Vitals(commit_index=index, applied_index=index, revision=index), **vitals)
            poll = replace(poll, role="leader" if leader == str(place) else "follower", vitals=vitals)
            poll = replace(poll, ready=bool(leader), listed=ListedVoters(checked, tuple(lists)))
            metrics = HealthMetrics(live_peers=tuple(f"a{peer}" for peer in peers))
            self.tracker.record_scrape(NodeScrape(url, self.now, health=metrics))
        self.machine.apply(poll)
        self.tracker.record_poll(poll)

    def risk(self, kind=FaultKind.KILL):
        return quorum_risk(self.log, kind, URLS[0])


FAILS, SILENT = {"serves": False}, {"silent": True, "serves": False, "responds": False}
STUCK = {"applied_index": 58, "commit_index": 58, "revision": 58}


@pytest.fixture
def cluster():
    return Cluster()


def test_a_working_cluster_has_all_its_evidence(cluster):
    health = cluster.run(10)
    assert (cluster.states, health.tolerates, health.not_checked, cluster.risk()) == ({"healthy"}, 1, (), "")


@pytest.mark.parametrize(
    ("overrides", "state", "kind", "risk"),
    [
        ({"n3": FAILS}, "degraded", "member_stalled", "n3 is not serving"),
        ({"n3": STUCK}, "degraded", "member_stalled", "n3 is not applying the log"),
        ({"n3": SILENT}, "degraded", "member_down", "n3 is unresponsive"),
        ({"n3": {"peers": "0"}}, "degraded", "link_down", "between n2 and n3 is down"),
        ({"n1": FAILS, "n2": FAILS, "n3": FAILS}, "unavailable", "not_serving", "n2 is not serving"),
        ({"n2": {"silent": True}, "n3": {"silent": True}}, "degraded", "member_not_ready", "unresponsive"),
    ],
)
def test_a_lasting_failure_is_found_and_a_brief_one_is_only_unknown(cluster, overrides, state, kind, risk):
    cluster.run(1, **overrides)
    cluster.run(3)
    assert cluster.states == {"healthy"}
    health = cluster.run(6, **overrides)
    assert (health.state, health.findings[0].problem, health.tolerates) == (state, kind, 0)
    kinds = (FaultKind.KILL, FaultKind.SLOW, FaultKind.LOSE)
    assert all(risk in cluster.risk(kind) for kind in kinds)
    assert (cluster.run(3).findings, {cluster.risk(kind) for kind in kinds}) == ((), {""})


@pytest.mark.parametrize(
    ("overrides", "kind"),
    [
        ({"n3": SILENT}, "member_down"),
        ({"n3": FAILS}, "member_stalled"),
        ({"n3": STUCK}, "member_stalled"),
        ({"n3": {"silent": True}}, "member_not_ready"),
        ({"n3": {"peers": "0"}}, "link_down"),
        ({"n1": FAILS, "n2": FAILS, "n3": FAILS}, "not_serving"),
        ({"n1": FAILS, "n2": SILENT, "n3": SILENT}, "no_quorum"),
        ({"n1": SILENT, "n2": FAILS, "n3": FAILS}, "no_leader"),
        ({"n1": SILENT, "n2": SILENT, "n3": SILENT}, "unreachable"),
        ({"n3": {"leader": "2"}}, "split_brain"),
        ({"n3": {"lists": "0123"}}, "members_disagree"),
        ({"n3": {"revision": 1}, "writes": 0}, "data_diverged"),
    ],
)
def test_a_finding_begins_with_its_first_evidence(cluster, overrides, kind):
    failed_at = cluster.now
    finding = cluster.run(8, **overrides).findings[0]
    assert finding.problem == kind
    assert failed_at <= finding.began_at <= failed_at + 1  # the checks come once a second


def test_a_lost_quorum_begins_with_the_failure_that_cost_it(cluster):
    cluster.run(5, n3=SILENT)
    failed_at = cluster.now
    finding = cluster.run(5, n1=FAILS, n2=SILENT, n3=SILENT).findings[0]
    assert (finding.problem, finding.began_at) == ("no_quorum", failed_at + 0.25)


def test_no_fault_is_safe_while_the_evidence_is_unknown(cluster):
    health = cluster.run(1, n3=FAILS)
    assert (health.settled, health.tolerates, health.not_checked) == (False, 0, ("serves (n3)",))
    assert "n3 is not observed to be serving" in cluster.risk()


def test_acknowledged_writes_outweigh_checks_that_time_out(cluster):
    for _ in range(6):
        cluster.run(1, n3=FAILS)
        cluster.tracker.record_acknowledged_writes({URLS[2]: cluster.now})
    assert (cluster.states, cluster.risk()) == ({"healthy"}, "")


def test_an_unreachable_leader_leads_while_its_followers_serve(cluster):
    health = cluster.run(6, n1=SILENT)
    assert (cluster.log.view.leader, cluster.log.view.write_endpoint) == URLS[:2]
    assert (health.state, health.members[0].role) == ("degraded", "leader")
    assert "unavailable" not in cluster.states
    health = cluster.run(3, n1=SILENT, n2=FAILS, n3=FAILS)
    assert (cluster.log.view.leader, health.state, health.findings[0].problem) == (None, "unavailable", "no_leader")


def test_diverged_data_is_remembered_under_load_until_the_members_agree(cluster):
    assert not cluster.run(1, writes=0, n3={"revision": 1}).contradictions
    (finding,) = cluster.run(2, writes=0, n3={"revision": 1}).contradictions
    assert finding.text.startswith("the data of n3 has diverged from n1, n2")
    assert cluster.run(3).state == "unavailable"
    assert cluster.run(1, writes=0).state == "healthy"


def test_two_leaders_are_a_split_brain_only_if_both_serve(cluster):
    assert not cluster.run(6, n3={"leader": "2", **FAILS}).contradictions
    health = cluster.run(2, n3={"leader": "2"})
    assert [finding.problem for finding in health.contradictions] == ["split_brain"]
    assert "split brain: (n1, n2) and (n3)" in cluster.risk()


LEADERLESS = {"leader": None, **FAILS, **STUCK}


@pytest.mark.parametrize(
    "overrides", [{"n1": {"lists": "0"}, "n2": SILENT, "n3": LEADERLESS}, {"n3": {"lists": "0123"}}]
)
def test_member_lists_that_keep_contradicting_each_other_are_critical(cluster, overrides):
    health = cluster.run(1, **overrides)
    assert (health.contradictions, health.settled) == ((), False)
    health = cluster.run(3, **overrides)
    assert (health.state, health.findings[0].problem) == ("unavailable", "members_disagree")
    assert "member lists disagree" in cluster.risk()
    assert cluster.run(3).state == "healthy"


@pytest.mark.parametrize("behind", [LEADERLESS, STUCK])
@pytest.mark.parametrize("changed", ["012", "01", "0123", "01234", "013", "234"])
def test_a_member_that_missed_membership_changes_contradicts_nobody(cluster, changed, behind):
    cluster.run(1, n3=behind)
    assert not cluster.run(8, n1={"lists": changed}, n2={"lists": changed}, n3=behind).contradictions


def test_voters_that_were_seen_to_leave_one_by_one_are_no_split(cluster):
    for count in (2, 1):
        membership = cluster.machine.membership
        cluster.machine.membership = replace(membership, members=membership.members[:count])
        assert not cluster.run(5, n1={"lists": "01"[:count]}, n2=SILENT, n3=LEADERLESS).contradictions


def test_our_own_partition_counts_before_the_members_report_it(cluster):
    cluster.log.record(Fault(FaultKind.PARTITION, URLS[1], cluster.now, "you", peer=URLS[2]))
    assert cluster.run(0.25).tolerates == 0
    assert "link between n2 and n3 is down" in cluster.risk()


@pytest.mark.parametrize("unreadable", ["", "permission denied"])
def test_two_endpoints_are_not_called_the_whole_cluster_without_a_member_list(unreadable):
    view = view_of("Lf")
    view = replace(view, known_membership=view.membership.assumed(URLS[:2], unreadable))
    assert "2 up, cluster size unknown" in health_headline(HealthTracker(LIMITS).assess(view))
