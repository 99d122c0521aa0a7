"""Who leads in a store whose nodes tell only their role."""

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.states import FactKind, NodeState, Poll
from confman_tui.cluster.view import ViewMachine
from confman_tui.observer.role_only import RoleOnlyPolls

NODES = A, B, C = ("http://a:1", "http://b:1", "http://c:1")


def poll_of(node, letter, at):
    """L: leader, f: follower, n: a follower that names A, -: no response."""
    if letter == "-":
        return Poll(node, at, at, PollKind.TIMEOUT)
    leader = {"L": node, "n": A}.get(letter)
    role = "leader" if letter == "L" else "follower"
    return Poll(node, at, at, PollKind.ANSWER, leader is not None, role, leader, has_only_role=letter != "n")


def states_and_facts_after(*rounds):
    polls = RoleOnlyPolls()
    machine = ViewMachine(NODES)
    facts = []
    for at, letters in enumerate(rounds):
        for node, letter in zip(NODES, letters, strict=True):
            facts += machine.apply(polls.complete(poll_of(node, letter, at)))
    return [node.state for node in machine.view(len(rounds)).nodes], facts


def test_a_leader_that_wakes_up_is_stale_and_its_successor_never_is():
    states, facts = states_and_facts_after("Lff", "-ff", "Lff", "LLf", "-Lf", "LLf")
    assert states == [NodeState.STALE_LEADER, NodeState.LEADER, NodeState.FOLLOWER]
    assert {fact.node for fact in facts if fact.kind is FactKind.STALE_LEADER} == {A}
    assert FactKind.FOLLOWS_DEAD_LEADER not in {fact.kind for fact in facts}


def test_no_node_is_ready_without_a_leader():
    states, _ = states_and_facts_after("Lff", "fff")
    assert set(states) == {NodeState.NOT_READY}


def test_where_others_name_the_leader_a_follower_that_names_none_is_not_ready():
    states, _ = states_and_facts_after("Lnf", "Lnf")
    assert states == [NodeState.LEADER, NodeState.FOLLOWER, NodeState.NOT_READY]
