"""Whether the log moves, by counters and by indexes: each standstill, and what only looks like one."""

import pytest

from confman_tui.clients.metrics.activity import HealthMetrics, NodeScrape
from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.health.findings.health_finding import Problem
from confman_tui.cluster.health.tracker import HealthTracker
from confman_tui.cluster.states import MemberCheck, Poll
from confman_tui.cluster.view import ViewMachine
from confman_tui.presentation.tables.health_tables import health_headline
from confman_tui.systems.vitals import HealthLimits, Vitals
from tests.support.health import URLS, view_of


def counters(count, **more):
    return HealthMetrics(**{"commits": count, "applies": count, **more})


def indexes(count, **more):
    return Vitals(**{"commit_index": count, "applied_index": count, **more})


any_system = pytest.mark.parametrize("report", [counters, indexes])


class Cluster:
    """Members that are read each second. ``report`` turns a member's count of entries into what it tells."""

    def __init__(self, report, letters="Lff", *, still=()):
        self.report = report
        self.machine = ViewMachine(view_of(letters).membership)
        self.tracker = HealthTracker(HealthLimits(), checks=True)
        self.now = 100.0
        self.leader = 0
        self.counts = [50] * len(letters)
        self.kinds = set()
        self.run(3, still=still)

    def run(self, seconds, writes=5, *, still=(), down=(), unread=(), not_serving=(), tells=None):
        """``tells`` maps a member to a function of the time, which returns further fields of its report."""
        for _ in range(seconds):
            self.now += 1
            for place in range(len(self.counts)):
                if place not in (*still, *down):
                    self.counts[place] += writes
                more = tells[place](int(self.now)) if place in (tells or {}) else {}
                told = None if place in unread else self.report(self.counts[place], **more)
                self._read(place, told, is_down=place in down, serves=place not in not_serving)
            health = self.tracker.assess(self.machine.view(self.now))
            self.kinds |= {finding.problem for finding in health.findings}
        return health

    def _read(self, place, told, *, is_down, serves):
        poll = Poll(URLS[place], self.now, self.now, PollKind.REFUSED)
        if not is_down:
            poll = Poll(
                URLS[place],
                self.now,
                self.now,
                PollKind.ANSWER,
                ready=True,
                role="leader" if place == self.leader else "follower",
                term=2 + self.leader,
                leader=str(self.leader),
                own_name=str(place),
                vitals=told if isinstance(told, Vitals) else None,
                check=MemberCheck(self.now, self.now, serves),
            )
        self.machine.apply(poll)
        self.tracker.record_poll(poll)
        if not (is_down or isinstance(told, Vitals)):
            self.tracker.record_scrape(NodeScrape(URLS[place], self.now, health=told))

    def catch_up(self):
        self.counts = [max(self.counts)] * len(self.counts)
        return self.run(2)


@any_system
def test_a_follower_that_stands_still_is_stalled_until_it_moves(report):
    cluster = Cluster(report)
    assert cluster.run(3, still=[2]).state == "healthy"
    health = cluster.run(3, still=[2])
    assert (health.state, health.tolerates_at_most, cluster.kinds) == ("degraded", 0, {Problem.MEMBER_STALLED})
    assert health.findings[0].began_at == 104
    assert cluster.run(40, writes=0).state == "degraded"
    assert health_headline(cluster.catch_up()) == "healthy: 3 of 3 voters up, tolerates 1 more failure"


def test_followers_that_store_the_log_without_applying_it_are_no_outage():
    assert Cluster(counters).run(8, still=[1, 2]).state == "degraded"


@any_system
def test_a_stalled_learner_is_only_a_warning(report):
    health = Cluster(report, "Lffl").run(8, still=[3])
    assert [(finding.problem, finding.severity) for finding in health.findings] == [("member_stalled", "warning")]
    assert (health.state, health.tolerates) == ("healthy", 1)


@any_system
def test_a_returned_follower_catches_up_for_30_s_whatever_its_first_entries(report):
    cluster = Cluster(report)
    cluster.run(3, down=[2])
    cluster.run(2)
    cluster.kinds.clear()
    health = cluster.run(29, still=[2], not_serving=[2])
    assert health_headline(health) == "n3 catching up: 2 of 3 voters up, tolerates 0 more failures"
    assert not cluster.kinds
    assert cluster.run(2, still=[2]).findings[0].problem is Problem.MEMBER_STALLED


@any_system
def test_a_follower_that_has_caught_up_gets_no_further_grace(report):
    cluster = Cluster(report)
    cluster.run(3, down=[2])
    cluster.catch_up()
    cluster.run(12)
    assert cluster.run(6, still=[2]).state == "degraded"


def test_a_single_entry_proves_nothing():
    cluster = Cluster(counters)
    cluster.run(1, writes=1, still=[2])
    assert (cluster.run(10, writes=0).settled, cluster.kinds) == (True, set())


@pytest.mark.parametrize("unread", [0, 2])
def test_failed_scrapes_prove_nothing(unread):
    cluster = Cluster(counters)
    cluster.run(10, still=[2], unread=[unread])
    assert not cluster.kinds


def test_a_counter_that_fell_proves_nothing():
    cluster = Cluster(counters)
    cluster.counts[2] = 0
    cluster.run(10, writes=0)
    assert (cluster.run(5).tolerates, cluster.kinds) == (1, set())


def test_what_an_earlier_leader_committed_proves_nothing():
    cluster = Cluster(counters)
    cluster.run(2, still=[2])
    cluster.run(6, writes=0, down=[0])
    cluster.leader = 1
    cluster.run(6, writes=0, down=[0])
    assert Problem.MEMBER_STALLED not in cluster.kinds


def test_a_slow_scrape_of_the_leader_may_be_older_than_the_followers():
    cluster = Cluster(counters)
    cluster.run(1, tells={0: lambda _: {"commits": cluster.counts[0] - 3, "scrape_s": 0.5}})
    cluster.run(10, writes=0)
    assert not cluster.kinds


@pytest.mark.parametrize(("still", "state"), [([2], "degraded"), ([1, 2], "healthy")])
def test_a_series_of_applies_counts_only_if_some_follower_has_it(still, state):
    cluster = Cluster(lambda count: HealthMetrics(applies=count), still=still)
    assert cluster.run(8, still=still).state == state


def pending_and_failing(second):
    return {"pending": 2, "failed_proposals": second}


WAITING = {
    "a longer log": (indexes, {0: lambda _: {"last_log_index": 10_000}}),
    "a commit index that is the log's end": (indexes, {0: lambda second: {"commit_index": 66} if second < 111 else {}}),
    "appended entries": (counters, {0: lambda second: {"appends": second}}),
    "one appended entry": (counters, {0: lambda second: {"appends": min(second, 105)}}),
    "a pending proposal": (counters, {0: lambda _: {"pending": 1}}),
    "proposals through a follower": (counters, {1: pending_and_failing}),
}


@pytest.mark.parametrize(("report", "tells"), WAITING.values(), ids=WAITING)
def test_writes_that_wait_are_an_outage_only_while_nothing_commits(report, tells):
    cluster = Cluster(report)
    assert cluster.run(3, writes=0, tells=tells).state == "healthy"
    health = cluster.run(4, writes=0, tells=tells)
    assert (health.state, health.tolerates, cluster.kinds) == ("unavailable", 0, {Problem.NO_COMMITS})
    assert 104 <= health.findings[0].began_at <= 105
    for _ in range(8):
        health = cluster.run(1, tells=tells)
        assert (health.state, health.settled) == ("healthy", True)


NOT_WAITING = {
    "a follower's longer log": (indexes, {2: lambda _: {"last_log_index": 10_000}}),
    "a follower that appends old entries": (counters, {2: lambda second: {"appends": second}}),
    "counters that have always differed": (counters, {0: lambda _: {"appends": 10_000}}),
    "a follower's lost proposal": (counters, {2: lambda _: {"pending": 1}}),
}


@pytest.mark.parametrize(("report", "tells"), NOT_WAITING.values(), ids=NOT_WAITING)
def test_an_idle_cluster_is_no_outage(report, tells):
    cluster = Cluster(report)
    cluster.run(2, tells=tells)
    cluster.run(10, writes=0, tells=tells)
    assert not cluster.kinds


def test_proposals_that_wait_for_one_followers_disk_are_no_outage():
    cluster = Cluster(counters)
    cluster.run(10, writes=0, not_serving=[2], tells={2: pending_and_failing})
    assert cluster.kinds == {Problem.MEMBER_STALLED}
