"""A server that has never responded is counted once, and is named only if that is certain."""

from dataclasses import replace

import pytest

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.cluster.health.tracker import HealthTracker
from confman_tui.cluster.member_changes import limitations
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import Poll
from confman_tui.cluster.view import ViewMachine
from confman_tui.faults.quorum import quorum_risk_without, why_never_safe
from confman_tui.systems.members import MemberList, RaftMember
from confman_tui.systems.vitals import HealthLimits


def url(number):
    return f"http://127.0.0.1:{2370 + number}"


def member_list(numbers, learners=()):
    """Return members that advertise addresses from which nothing follows about their endpoints."""
    members = (RaftMember(f"{n}", f"n{n}", f"{n}", n not in learners, (f"http://pod-{n}:2379",)) for n in numbers)
    return MemberList(tuple(members), "c")


class Cluster:
    """Members 1 to ``size``, of which the first leads. Some ``given`` endpoints are ``silent``."""

    def __init__(self, size, given, silent, learners=()):
        self.listed = member_list(range(1, size + 1), learners)
        self.given = given
        self.silent = set(silent)
        self.machine = ViewMachine(replace(Membership.assumed([*map(url, given)]), silent=tuple(map(url, silent))))
        self.tracker = HealthTracker(HealthLimits())
        self.now = 100.0
        self.read_members()

    def read_members(self):
        raft_ids = {url(number): str(number) for number in self.given if number not in self.silent}
        self.machine.membership = self.machine.membership.updated(self.listed, raft_ids)

    def health(self, alive=None):
        """Poll all endpoints. ``alive`` has the members that the leader is connected to, if it tells."""
        self.now += 1
        for number in self.given:
            poll = Poll(url(number), self.now, self.now, PollKind.REFUSED)
            if number not in self.silent:
                role = "leader" if number == 1 else "follower"
                poll = Poll(url(number), self.now, self.now, PollKind.ANSWER, True, role, "1", 2, own_name=str(number))
            self.machine.apply(poll)
            self.tracker.record_poll(poll)
        if alive is not None:
            self.tracker.record_live_peers(url(1), tuple(map(str, alive)), self.now)
        return self.tracker.assess(self.machine.view(self.now))


def names_of_down(health):
    return [member.name for member in health.members if member.role == "down"]


@pytest.mark.parametrize(
    ("size", "silent", "down", "tolerates"),
    [(3, [3], ["n3"], 0), (5, [2], ["n2"], 1), (5, [4, 5], [":2374", ":2375"], 0)],
)
def test_as_many_silent_endpoints_as_unmatched_members_are_the_same_servers(size, silent, down, tolerates):
    cluster = Cluster(size, range(1, size + 1), silent)
    health = cluster.health()
    assert (len(health.members), health.voter_count, names_of_down(health)) == (size, size, down)
    assert (health.tolerates, health.tolerates_at_most) == (tolerates, tolerates)
    assert {finding.problem for finding in health.findings} == {"member_down"}
    membership = cluster.machine.membership
    assert (list(limitations(membership)), why_never_safe(membership, "a drill")) == ([], "")
    assert bool(quorum_risk_without(health, url(1), {})) == (tolerates == 0)


def test_no_name_or_vote_is_guessed_among_several_silent_endpoints():
    cluster = Cluster(5, range(1, 6), silent=[4, 5], learners=[4])
    health = cluster.health()
    assert (health.voter_count, [health.has_vote(member) for member in health.members[3:]]) == (4, [None, None])
    membership = cluster.machine.membership
    assert [membership.name_of_member(url(number)) for number in (4, 5)] == ["", ""]
    assert (membership.votes([url(4)]), membership.votes([url(4), url(5)]), membership.may_vote(url(4))) == (0, 1, True)


@pytest.mark.parametrize(
    ("size", "given", "silent", "alive", "rows", "down"),
    [
        (5, [1, 2, 3, 4], [4], None, 6, [":2374"]),
        (5, [1, 2, 3, 4], [4], [1, 2, 3, 5], 5, [":2374"]),
        (5, [1, 2, 3, 4], [4], [1, 2, 3], 5, [":2374", "member-5"]),
        (3, [1, 2, 3, 9], [3, 9], [1, 2, 3], 5, [":2373", ":2379"]),
        (3, [1, 2, 3, 9], [3, 9], [1, 2], 4, [":2373", ":2379"]),
    ],
    ids=["nothing known", "one of two is dead", "both are dead", "a live member", "a dead member and an old address"],
)
def test_with_unequal_counts_only_dead_members_are_taken_for_silent_endpoints(size, given, silent, alive, rows, down):
    cluster = Cluster(size, given, silent)
    health = cluster.health(alive)
    assert (len(health.members), health.voter_count, names_of_down(health), health.tolerates) == (rows, size, down, 0)
    assert "add them" not in cluster.machine.membership.advice_on_unlisted


def test_a_member_that_dies_later_is_not_hidden_by_a_silent_endpoint():
    cluster = Cluster(5, [1, 2, 3, 9], silent=[9])
    cluster.health(alive=[1, 2, 3, 4, 5])
    assert names_of_down(cluster.health(alive=[1, 2, 3, 4])) == [":2379", "n5"]


def test_a_server_that_returns_counts_once_it_is_matched_and_the_other_stays_down():
    cluster = Cluster(5, range(1, 6), silent=[4, 5])
    record = HealthRecord()
    record.add(cluster.health())
    cluster.silent.remove(5)
    record.add(cluster.health())
    assert (record.latest.voter_count, record.latest.tolerates) == (5, 0)
    cluster.read_members()
    record.add(cluster.health())
    assert (names_of_down(record.latest), record.latest.tolerates) == (["n4"], 1)
    periods = {seen.finding.member: (seen.seconds, seen.times, seen.cleared) for seen in record.seen}
    assert periods == {"n4": (2, 1, False), "n5": (1, 1, True)}


def test_the_endpoint_of_a_replaced_member_does_not_get_its_successor():
    membership = Cluster(3, [1, 2, 3], silent=[3]).machine.membership
    raft_ids = {url(1): "1", url(2): "2"}
    membership = membership.updated(member_list([1, 2, 3, 4]), raft_ids)
    assert membership.name_of_member(url(3)) == "n3"
    membership = membership.updated(member_list([1, 2, 4]), raft_ids)
    assert (membership.removed, [member.name for member in membership.unlisted]) == ((url(3),), ["n4"])


@pytest.mark.parametrize(
    ("endpoint", "raft_id", "advertised", "names"),
    [
        ("http://127.0.0.1:237{}", "{}", "http://localhost:237{}", ["n2", "n1"]),
        ("http://10.0.0.{}:8500", "10.0.0.{}:8300", "", ["n2", "n1"]),
        ("http://127.0.0.1:850{}", "127.0.0.1:830{}", "", ["", ""]),
        ("http://127.0.0.1:237{}", "{}", "http://localhost:2371", ["", ""]),
    ],
    ids=["another name for this machine", "the host of the Raft address", "one host for all", "one URL for all"],
)
def test_a_similar_address_names_a_silent_endpoint_unless_it_has_a_rival(endpoint, raft_id, advertised, names):
    endpoints = (endpoint.format(2), endpoint.format(1))
    members = tuple(
        RaftMember(f"{n}", f"n{n}", raft_id.format(n), client_urls=(advertised.format(n),) if advertised else ())
        for n in (1, 2)
    )
    membership = replace(Membership.assumed(endpoints), silent=endpoints).updated(MemberList(members), {})
    assert [membership.name_of_member(node) for node in endpoints] == names
