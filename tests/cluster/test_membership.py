"""Quorum, leadership and discovery when the endpoints are not simply three voters."""

from dataclasses import replace
from itertools import count

import pytest

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.caught_up import LaggingNode, nodes_to_wait_for
from confman_tui.cluster.discovery import discoverable
from confman_tui.cluster.member_changes import limitations, membership_changes
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import FactKind, NodeState, Poll
from confman_tui.cluster.view import ViewMachine
from confman_tui.systems.members import MemberList, RaftMember

QUORUMS = [(2, 2), (3, 2), (4, 3), (5, 3)]
CLOCK = count(1)


def url(number):
    return f"http://host{number}:2379"


def listed(voters, learners=()):
    return MemberList(
        tuple(RaftMember(f"{n}", f"n{n}", f"{n}", n in voters, (url(n),)) for n in (*voters, *learners)), "c"
    )


def membership(voters, learners=(), given=None):
    return Membership.assumed([url(n) for n in given or (*voters, *learners)]).updated(listed(voters, learners), {})


def poll(machine, number, leader, term=2, at=None, **more):
    """Member ``number`` names ``leader``, at its own endpoint or that of ``at``; returns the facts' kinds."""
    sent, role, named = (
        next(CLOCK),
        "leader" if number == leader else "follower",
        None if leader is None else str(leader),
    )
    node = url(number if at is None else at)
    result = Poll(node, sent, sent, PollKind.ANSWER, bool(named), role, named, term, own_name=str(number), **more)
    return [fact.kind for fact in machine.apply(result)]


@pytest.mark.parametrize(("voters", "quorum"), QUORUMS)
def test_a_leader_needs_a_quorum_of_voters_and_learners_do_not_help(voters, quorum):
    machine = ViewMachine(membership(range(voters), learners=[8, 9]))
    assert machine.membership.quorum == quorum
    for number in (*range(voters), 8, 9):
        poll(machine, number, 0)
    for left in range(voters - 1, 0, -1):
        poll(machine, left, None)
        assert machine.view(0).leader == (url(0) if left >= quorum else None)


@pytest.mark.parametrize(("voters", "quorum"), QUORUMS)
def test_a_lagging_node_is_awaited_only_while_a_quorum_is_possible(voters, quorum):
    for up in range(1, voters + 1):
        down = [url(number) for number in range(up, voters)]
        behind = [LaggingNode(url(0), "not ready", 99, True), *(LaggingNode(node, "down", 99, False) for node in down)]
        assert bool(nodes_to_wait_for(behind, membership(range(voters), [9]), down, 100, 30)) == (up >= quorum)


def test_one_cut_off_follower_does_not_depose_a_leader_with_unlisted_voters():
    machine = ViewMachine(membership(range(3), given=[0, 1]))
    poll(machine, 0, 0)
    poll(machine, 1, None, term=3)
    assert machine.view(0).leader == url(0)


def test_an_unlisted_leader_leads_and_is_reached_through_a_voter():
    machine = ViewMachine(membership(range(3), [9], given=[9, 0]))
    for _ in range(2):
        poll(machine, 9, 1, learner=True)
        poll(machine, 0, 1)
    view = machine.view(0)
    assert (view.leader, view.write_endpoint, view.ready) == ("n1@host1:2379", url(0), (url(0),))


def test_a_new_unlisted_leader_named_with_the_old_term_is_one_election():
    machine = ViewMachine(membership(range(3), given=[0]))
    poll(machine, 0, 1)
    poll(machine, 0, 1)
    kinds = [kind for term in (2, 3, 3, 3) for kind in poll(machine, 0, 2, term)]
    assert (kinds.count(FactKind.LEADER_LOST), kinds.count(FactKind.LEADER_SERVING)) == (1, 1)
    assert (machine.view(0).leader, machine.leader_term) == ("n2@host2:2379", 3)


def test_a_dead_listed_leader_does_not_become_an_unlisted_one():
    machine = ViewMachine(membership(range(3), given=[0, 1]))
    poll(machine, 0, 0)
    machine.apply(Poll(url(0), next(CLOCK), next(CLOCK), PollKind.REFUSED))
    poll(machine, 1, 0)
    poll(machine, 1, 0)
    assert machine.view(0).leader is None


def test_a_load_balancer_that_switches_members_is_no_election():
    machine = ViewMachine(membership(range(3), given=[7]))
    poll(machine, 0, 0, at=7)
    for number in (1, 0, 2, 1):
        assert FactKind.LEADER_LOST not in poll(machine, number, 0, at=7)
        assert machine.view(0).write_endpoint == url(7)


def test_each_step_of_a_replacement_is_one_change():
    before, seen = membership([1, 2, 3]), []
    machine = ViewMachine(before)
    for step in (listed([1, 2, 3], [4]), listed([1, 2, 3, 4]), listed([4, 3, 2, 1]), listed([2, 3, 4])):
        after = before.updated(step, {})
        seen += [fact.detail for fact in membership_changes(before, after, 0)]
        before = machine.membership = after
    assert seen == [
        "member n4 added as a learner; 3 voters, quorum 2",
        "member n4 promoted to voter; 4 voters, quorum 3",
        "member n1 removed; 3 voters, quorum 2",
    ]
    assert before.serving == (url(2), url(3))
    assert machine.apply(Poll(url(1), 1, 1, PollKind.REFUSED)) == ()
    assert machine.view(0).node(url(1)).state is NodeState.REMOVED


def test_a_server_that_consul_removed_is_still_expected_back():
    after = membership([1, 2, 3]).updated(listed([2, 3]), {}, rejoin=True)
    assert (after.removed, after.quorum, after.member(url(1))) == ((), 2, None)


def test_what_an_endpoint_calls_itself_outranks_advertised_urls():
    crossed = Membership.assumed([url(1), url(2)]).updated(listed([1, 2]), {url(1): "2", url(2): "1"})
    assert [(member.name, member.endpoint) for member in crossed.members] == [("n2", url(1)), ("n1", url(2))]


@pytest.mark.parametrize(
    ("given", "advertised", "found"),
    [
        ("https://a:1", ["http://b:1"], []),
        ("https://a:1", ["http://b:1", "https://b:2"], ["https://b:2"]),
        ("http://a:1", ["https://b:1"], ["https://b:1"]),
        ("http://a:1", ["http://localhost:1", "http://0.0.0.0:1", "unix://b:0", "http://u:p@b:1"], []),
        ("http://127.0.0.1:1", ["http://127.0.0.1:2"], ["http://127.0.0.1:2"]),
    ],
)
def test_only_safe_urls_are_discovered(given, advertised, found):
    members = (RaftMember("2", "n2", "2", client_urls=tuple(advertised)),)
    assert list(discoverable(replace(Membership.assumed([given]), members=members))) == found


def test_limitations_are_named_and_a_complete_cluster_has_none():
    assert list(limitations(membership(range(3)))) == []
    (text,) = limitations(Membership.assumed([url(1)], "403"))
    assert "membership can't be read" in text


def test_the_example_in_the_modules_docstring():
    first = membership(voters="abc", learners="l", given="abl")
    assert (first.quorum, first.serving, first.spare_votes(first.endpoints)) == (2, (url("a"), url("b")), 0)
    assert [member.id for member in first.unlisted] == ["c"]
    second = first.updated(listed(voters="ac", learners="l"), {})
    assert (second.endpoints, second.removed, second.serving) == (first.endpoints, (url("b"),), (url("a"),))
