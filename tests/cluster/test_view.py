"""The view of the cluster, precise for hand-made moments that mislead a naive reader."""

from dataclasses import replace

import pytest

from confman_tui.clients.poll_kind import PollKind
from confman_tui.clients.redirects import target_of
from confman_tui.cluster.polling_mode import all_follow_leader
from confman_tui.cluster.states import FactKind, NodeState
from confman_tui.cluster.view import ViewMachine
from tests.support.timelines import NODES, A, B, C, answer, failure, rows_of


def feed(machine, *polls):
    return [fact for poll in polls for fact in machine.apply(poll)]


def kinds(facts):
    return [fact.kind for fact in facts]


def states(machine):
    return [view.state for view in machine.view(0).nodes]


def round_of(sent, leader, term):
    """Each node asked once, ``leader`` leading."""
    return [
        answer(node, sent + place / 1000, "leader" if node == leader else "follower", leader, term)
        for place, node in enumerate(NODES)
    ]


@pytest.fixture
def settled():
    """A leads term 3, all agree, as of second 10."""
    machine = ViewMachine(NODES)
    facts = feed(machine, *round_of(10.0, A, 3))
    assert rows_of(facts) == [("leader_serving", "6100", 3), ("all_agree", "6100", 3)]
    return machine


def test_nothing_is_known_before_the_first_poll():
    view = ViewMachine(NODES).view(5.0)
    assert (view.at, view.leader, view.term, view.ready) == (5.0, None, None, ())
    assert {node.state for node in view.nodes} == {NodeState.UNKNOWN}


def test_nothing_is_reported_for_a_fresh_cluster_until_a_leader_serves():
    machine = ViewMachine(NODES)
    assert feed(machine, *(answer(node, 1.0, "follower", None, 0) for node in NODES)) == []
    assert states(machine) == [NodeState.NOT_READY] * 3
    assert machine.view(1.0).term == 0
    facts = feed(machine, *round_of(2.0, B, 1))
    assert kinds(facts) == [
        FactKind.TERM_ADVANCED,
        FactKind.ELECTED,
        FactKind.LEADER_SERVING,
        FactKind.ALL_AGREE,
    ]


def test_a_node_view_reflects_its_last_poll(settled):
    feed(settled, answer(B, 11.0, "follower", A, 3, took=0.25))
    view = settled.view(11.5).node(B)
    assert (view.latency_s, view.last_answer, view.term, view.names_leader) == (0.25, 11.0, 3, A)
    feed(settled, failure(B, 11.3, PollKind.TIMEOUT, "timed out"))
    view = settled.view(12.0).node(B)
    assert (view.state, view.ready, view.last_answer, view.since) == (NodeState.SILENT, False, 11.0, 11.3)
    assert (view.term, view.detail) == (3, "timed out")
    feed(settled, answer(B, 12.0, "follower", A, 3))
    assert settled.view(12.1).node(B).detail == ""


def test_a_fact_says_when_it_was_asked_seen_and_how_sure_that_is(settled):
    facts = feed(settled, failure(A, 10.1, PollKind.TIMEOUT, "timed out"))[:2]
    assert [(fact.kind, fact.node, fact.term, fact.at) for fact in facts] == [
        (FactKind.NOT_ANSWERING, A, 3, 10.1),
        (FactKind.LEADER_LOST, A, 3, 10.1),
    ]
    for fact in facts:
        assert fact.detail == "timed out"
        assert fact.uncertainty_s == pytest.approx(0.1)
        assert fact.seen == pytest.approx(10.49)


@pytest.mark.parametrize(
    ("poll", "changed"),
    [
        (answer(B, 11.0, "follower", A, 3, took=0.25), False),
        (failure(A, 11.0, PollKind.TIMEOUT), True),
        (failure(B, 11.0, PollKind.REFUSED), True),
        (answer(B, 11.0, "follower", A, 4), True),
        (answer(B, 9.0, "follower", A, 4), False),
    ],
)
def test_latencies_are_no_change_but_states_and_terms_are(settled, poll, changed):
    settled.apply(poll)
    assert settled.changed is changed
    settled.apply(answer(C, 8.0, "follower", A, 3))
    assert not settled.changed


def test_a_late_answer_does_not_bring_an_old_leader_back(settled):
    feed(settled, failure(A, 11.0, PollKind.TIMEOUT), *round_of(12.0, B, 4)[1:], failure(A, 12.0, PollKind.TIMEOUT))
    before = settled.view(0)
    assert settled.apply(answer(A, 10.9, "leader", A, 3, took=2.0)) == ()
    assert settled.view(0) == before
    # Asked before the new term was known, it shows that the node lives, not that it claims to lead against B.
    machine = ViewMachine(NODES)
    feed(machine, *round_of(10.0, A, 3), failure(A, 10.1, PollKind.REFUSED), *round_of(12.0, B, 4)[1:])
    facts = machine.apply(answer(A, 11.9, "leader", A, 3, took=0.3))
    assert kinds(facts) == [FactKind.NODE_BACK]
    assert machine.view(0).leader == B
    facts = machine.apply(answer(A, 12.2, "leader", A, 3))
    assert rows_of(facts) == [("stale_leader", "6100", 3)]
    assert machine.apply(answer(A, 12.3, "leader", A, 3)) == ()
    assert states(machine) == [NodeState.STALE_LEADER, NodeState.LEADER, NodeState.FOLLOWER]


def test_a_resumed_leader_with_the_new_term_does_not_take_the_lead(settled):
    feed(settled, failure(A, 11.0, PollKind.TIMEOUT), *round_of(12.0, B, 4)[1:])
    facts = feed(settled, answer(A, 12.5, "leader", A, 4))
    assert rows_of(facts) == [("node_back", "6100", 4), ("split_claim", "6100", 4)]
    assert settled.view(0).leader == B
    assert states(settled)[0] is NodeState.STALE_LEADER
    facts = feed(settled, answer(A, 12.6, "leader", A, 4), answer(A, 12.7, "follower", B, 4))
    assert kinds(facts) == [FactKind.ALL_AGREE]


def test_a_resumed_leader_with_a_new_term_is_not_believed_before_the_elected_node_serves(settled):
    elected = [answer(B, 12.0, "follower", B, 4), answer(C, 12.001, "follower", B, 4)]
    feed(settled, failure(A, 11.0, PollKind.TIMEOUT), *elected)
    feed(settled, answer(A, 12.5, "leader", A, 4), answer(A, 12.6, "leader", A, 4))
    assert settled.view(0).leader is None
    assert states(settled) == [NodeState.STALE_LEADER, NodeState.ELECTED, NodeState.FOLLOWER]
    facts = feed(settled, answer(B, 12.7, "leader", B, 4))
    assert kinds(facts)[0] is FactKind.LEADER_SERVING
    assert settled.view(0).leader == B


def test_a_leader_that_is_really_re_elected_is_believed_on_its_second_word(settled):
    feed(settled, failure(A, 11.0, PollKind.TIMEOUT), answer(B, 11.5, "follower", None, 4))
    feed(settled, answer(A, 12.0, "leader", A, 4))
    assert settled.view(0).leader is None
    facts = feed(settled, answer(A, 12.1, "leader", A, 4))
    assert kinds(facts) == [FactKind.LEADER_SERVING]


def test_a_restarted_leader_is_believed_at_once(settled):
    feed(settled, failure(A, 11.0, PollKind.REFUSED))
    facts = feed(settled, answer(A, 12.0, "leader", A, 4))
    assert FactKind.LEADER_SERVING in kinds(facts)


def test_an_elected_node_is_no_leader_until_it_claims_to_be(settled):
    feed(settled, failure(A, 11.0, PollKind.REFUSED), answer(C, 11.0, "follower", None, 4))
    facts = feed(settled, answer(B, 12.0, "follower", B, 4), answer(B, 12.1, "follower", B, 4))
    assert rows_of(facts) == [("elected", "6200", 4)]
    assert (settled.view(0).leader, states(settled)[1]) == (None, NodeState.ELECTED)
    feed(settled, answer(C, 12.1, "follower", B, 4))
    assert (settled.agreed_leader, settled.agreed_since) == (B, 12.1)
    facts = feed(settled, answer(B, 12.3, "leader", B, 4))
    assert rows_of(facts) == [("leader_serving", "6200", 4), ("all_agree", "6200", 4)]


def test_an_election_is_reported_when_a_follower_first_names_the_leader(settled):
    feed(settled, failure(A, 11.0, PollKind.REFUSED), answer(B, 11.0, "follower", None, 4))
    facts = feed(settled, answer(C, 12.0, "follower", B, 4), answer(B, 12.01, "follower", B, 4))
    assert [(fact.kind, fact.node, fact.at) for fact in facts] == [(FactKind.ELECTED, B, 12.0)]
    assert facts[0].detail == "named by :6300"


def test_the_old_releases_leader_that_knows_no_leader_does_not_serve(settled):
    """DotNext 5.26 says leader first, with ``leader: null`` for a moment."""
    feed(settled, failure(A, 11.0, PollKind.REFUSED))
    feed(settled, answer(B, 12.0, "leader", None, 4))
    assert (settled.view(0).leader, states(settled)[1]) == (None, NodeState.ELECTED)
    assert FactKind.LEADER_SERVING in kinds(feed(settled, answer(B, 12.1, "leader", B, 4)))


def test_a_leader_that_steps_down_and_still_names_itself_is_lost(settled):
    facts = feed(settled, answer(A, 11.0, "follower", A, 3))
    assert [(fact.kind, fact.detail) for fact in facts] == [(FactKind.LEADER_LOST, "stepped down, still names itself")]
    facts = feed(settled, answer(B, 11.1, "follower", A, 3))
    assert rows_of(facts) == [("follows_dead_leader", "6200", 3)]


def test_a_returned_leader_that_names_itself_is_a_former_leader_and_no_follower_yet(settled):
    """It is no follower of a dead leader: the name it gives is its own."""
    feed(settled, failure(A, 11.0, PollKind.TIMEOUT), *round_of(12.0, B, 4)[1:])
    facts = feed(settled, answer(A, 12.5, "follower", A, 3))
    assert rows_of(facts) == [("node_back", "6100", 3), ("former_leader", "6100", 3)]
    assert facts[1].detail == "names itself"
    assert (states(settled)[0], settled.view(0).leader) == (NodeState.FORMER_LEADER, B)
    assert kinds(feed(settled, answer(A, 12.6, "follower", A, 4))) == [], "reported once, in the new term, too"
    assert kinds(feed(settled, answer(A, 12.7, "follower", B, 4))) == [FactKind.ALL_AGREE]
    assert states(settled)[0] is NodeState.FOLLOWER


def test_followers_of_a_dead_leader_are_ready_and_reported_once(settled):
    facts = feed(
        settled,
        failure(A, 11.0, PollKind.REFUSED),
        answer(B, 11.1, "follower", A, 3),
        answer(B, 11.2, "follower", A, 3),
        answer(C, 11.1, "follower", A, 3),
    )
    assert rows_of(facts) == [
        ("node_down", "6100", 3),
        ("leader_lost", "6100", 3),
        ("follows_dead_leader", "6200", 3),
        ("follows_dead_leader", "6300", 3),
    ]
    assert settled.view(0).ready == (B, C)


def test_an_answer_asked_before_the_leader_died_names_no_dead_leader(settled):
    feed(settled, failure(A, 11.0, PollKind.REFUSED), answer(B, 10.9, "follower", A, 3, took=0.2))
    assert states(settled)[1] is NodeState.FOLLOWER


def test_a_lone_candidates_higher_term_does_not_depose_a_leader_that_a_majority_names(settled):
    """A node cut off from the others, without pre-vote: its term rises, the leader serves on."""
    facts = feed(settled, answer(C, 11.0, "follower", None, 9), *round_of(11.1, A, 3)[:2])
    assert rows_of(facts) == [("term_advanced", "6300", 9)]
    view = settled.view(0)
    assert (view.leader, view.term, settled.leader_term) == (A, 9, 3)
    # The other follower has moved on too: a majority knows the higher term, so nothing can be committed in the old.
    facts = feed(settled, answer(B, 11.2, "follower", None, 9))
    assert rows_of(facts) == [("leader_lost", "6100", 3)]
    assert states(settled)[0] is NodeState.STALE_LEADER


def test_a_new_leader_is_seen_although_the_isolated_old_one_has_a_higher_term(settled):
    feed(settled, answer(A, 11.0, "follower", None, 8))
    feed(settled, answer(B, 12.0, "leader", B, 4), answer(C, 12.0, "follower", B, 4))
    assert (settled.view(0).leader, settled.leader_term) == (B, 4)


def test_a_leader_that_no_majority_follows_is_lost_although_it_says_otherwise(settled):
    """Cut off from both others, it goes on: role leader, ready, the highest term seen."""
    facts = feed(settled, answer(B, 11.0, "follower", None, 3), answer(A, 11.1, "leader", A, 3))
    assert facts == []
    facts = feed(settled, answer(C, 11.2, "follower", None, 3), answer(A, 11.3, "leader", A, 3))
    assert [(fact.kind, fact.node, fact.detail) for fact in facts] == [
        (FactKind.LEADER_LOST, A, "no majority follows it"),
        (FactKind.STALE_LEADER, A, "no majority follows it"),
    ]
    assert settled.view(0).leader is None
    # One of them learns of it again.
    facts = feed(settled, answer(C, 11.4, "follower", A, 3), answer(A, 11.5, "leader", A, 3))
    assert kinds(facts) == [FactKind.LEADER_SERVING]


def test_followers_that_do_not_know_a_new_leader_yet_do_not_count_against_it(settled):
    feed(settled, failure(A, 11.0, PollKind.REFUSED), *(answer(node, 11.0, "follower", None, 4) for node in (B, C)))
    feed(
        settled,
        answer(B, 12.0, "leader", B, 4),
        answer(C, 12.1, "follower", None, 4),
        answer(A, 12.2, "follower", None, 3),
    )
    assert settled.view(0).leader == B
    feed(settled, answer(C, 12.6, "follower", None, 4), answer(A, 12.6, "follower", None, 3))
    assert settled.view(0).leader is None


def test_an_older_leader_never_replaces_a_newer_one(settled):
    feed(settled, *round_of(11.0, B, 5))
    feed(
        settled, answer(A, 12.0, "leader", A, 4), answer(C, 12.0, "follower", A, 4), failure(B, 12.0, PollKind.REFUSED)
    )
    feed(settled, answer(A, 12.1, "leader", A, 4), answer(C, 12.1, "follower", A, 4))
    assert settled.view(0).leader is None
    assert states(settled)[0] is NodeState.STALE_LEADER


def test_leadership_that_moves_between_two_polls_is_lost_and_won_once(settled):
    facts = feed(settled, *round_of(11.0, B, 4)[1:], round_of(11.0, B, 4)[0])
    assert rows_of(facts) == [
        ("term_advanced", "6200", 4),
        ("leader_lost", "6100", 3),
        ("leader_serving", "6200", 4),
        ("all_agree", "6200", 4),
    ]


@pytest.mark.parametrize(
    ("kind", "state", "fact"),
    [
        (PollKind.REFUSED, NodeState.REFUSED, FactKind.NODE_DOWN),
        (PollKind.RESET, NodeState.REFUSED, FactKind.NODE_DOWN),
        (PollKind.TIMEOUT, NodeState.SILENT, FactKind.NOT_ANSWERING),
        (PollKind.UNKNOWN_SYSTEM, NodeState.UNKNOWN_SYSTEM, FactKind.NODE_WRONG),
        (PollKind.WRONG, NodeState.WRONG, FactKind.NODE_WRONG),
        (PollKind.ERROR, NodeState.WRONG, FactKind.NODE_WRONG),
    ],
)
def test_each_failure_is_a_state_and_reported_once(settled, kind, state, fact):
    facts = feed(settled, *(failure(C, 11.0 + step, kind, "[red]x") for step in range(3)))
    assert kinds(facts) == [fact]
    assert facts[0].detail == "[red]x"
    assert states(settled)[2] is state
    assert kinds(feed(settled, answer(C, 15.0, "follower", A, 3))) == [FactKind.NODE_BACK]


def test_a_paused_node_that_is_killed_is_reported_again(settled):
    facts = feed(settled, failure(C, 11.0, PollKind.TIMEOUT), failure(C, 12.0, PollKind.REFUSED))
    assert kinds(facts) == [FactKind.NOT_ANSWERING, FactKind.NODE_DOWN]


def test_agreement_is_reported_again_after_a_disagreement(settled):
    facts = feed(
        settled,
        failure(C, 11.0, PollKind.REFUSED),
        answer(C, 12.0, "follower", None, 3),
        answer(C, 12.1, "follower", A, 3),
    )
    assert kinds(facts) == [FactKind.NODE_DOWN, FactKind.NODE_BACK, FactKind.ALL_AGREE]


def test_nodes_do_not_agree_on_a_leader_before_it_claims_to_lead():
    """A poll that was asked before the leader's own may be answered after it."""
    machine = ViewMachine(NODES)
    slow = answer(C, 10.0, "follower", A, 3, took=0.2)
    facts = feed(machine, answer(B, 10.05, "follower", A, 3), answer(A, 10.1, "leader", A, 3), slow)
    assert [(fact.kind, fact.at) for fact in facts if fact.kind is not FactKind.TERM_ADVANCED] == [
        (FactKind.LEADER_SERVING, 10.1),
        (FactKind.ALL_AGREE, 10.1),
    ]


def test_polls_of_foreign_nodes_change_nothing(settled):
    before = settled.view(0)
    assert settled.apply(answer("http://127.0.0.1:7000", 20.0, "leader", A, 99)) == ()
    assert settled.view(0) == before


def test_a_clock_that_steps_back_blinds_for_three_polls_only(settled):
    steps = [answer(A, 2.0 + step / 10, "follower", None, 4) for step in range(3)]
    assert feed(settled, *steps[:2]) == []
    assert FactKind.LEADER_LOST in kinds(feed(settled, steps[2]))
    feed(settled, *(poll for step in range(6) for poll in round_of(3.0 + step / 10, B, 5)))
    assert settled.view(0).leader == B


def test_nodes_that_call_themselves_otherwise_are_understood():
    inside = {A: "http://one.internal:8080", B: "http://two.internal:8080", C: "http://three.internal:8080"}
    machine = ViewMachine(NODES)
    facts = feed(
        machine,
        answer(A, 1.0, "leader", inside[A], 1),
        answer(B, 1.0, "follower", inside[A], 1),
        answer(C, 1.0, "follower", inside[A], 1),
    )
    assert rows_of(facts) == [("leader_serving", "6100", 1), ("all_agree", "6100", 1)]
    assert machine.view(0).node(B).names_leader == A


def test_one_node_is_a_cluster():
    machine = ViewMachine((A,))
    facts = feed(machine, answer(A, 1.0, "leader", A, 1), failure(A, 2.0, PollKind.REFUSED))
    assert kinds(facts) == [
        FactKind.LEADER_SERVING,
        FactKind.ALL_AGREE,
        FactKind.NODE_DOWN,
        FactKind.LEADER_LOST,
    ]
    facts = feed(machine, answer(A, 3.0, "follower", None, 1), answer(A, 4.0, "leader", A, 2))
    assert FactKind.LEADER_SERVING in kinds(facts)


def test_a_cluster_that_was_down_as_a_whole_may_start_again_at_a_lower_term(settled):
    feed(settled, *(failure(node, 11.0, PollKind.REFUSED) for node in NODES))
    facts = feed(settled, *round_of(12.0, C, 1), *round_of(12.1, C, 1))
    assert FactKind.LEADER_SERVING in kinds(facts)
    assert FactKind.TERM_ADVANCED not in kinds(facts)
    view = settled.view(0)
    assert (view.leader, view.term) == (C, 1)


@pytest.mark.parametrize("nodes", [NODES[:1], NODES])
@pytest.mark.parametrize("term", [3, 4])
def test_a_cluster_that_was_down_as_a_whole_may_first_respond_in_its_old_term_or_a_later_one(nodes, term):
    machine = ViewMachine(nodes)
    feed(machine, *round_of(10.0, A, 3)[: len(nodes)], *(failure(node, 11.0, PollKind.REFUSED) for node in nodes))
    feed(machine, *round_of(12.0, A, term)[: len(nodes)], *round_of(12.1, A, term)[: len(nodes)])
    view = machine.view(0)
    assert (view.leader, view.term, machine.agreed_leader) == (A, term, A)
    assert all_follow_leader(view), "or polling and the probe would stay fast"


def test_terms_after_a_reset_are_not_compared_with_earlier_terms(settled):
    """A restore behind tunnels: connections are never refused, and the terms are those of the backup."""
    feed(settled, *(failure(node, 11.0, PollKind.RESET) for node in NODES))
    facts = feed(settled, *(answer(node, 12.0, "follower", None, 0) for node in NODES), *round_of(13.0, B, 1))
    assert FactKind.STALE_LEADER not in kinds(facts)
    view = settled.view(0)
    assert (view.leader, view.term, settled.leader_term) == (B, 1, 1)
    assert settled.agreed_leader == B
    facts = feed(settled, answer(A, 14.0, "follower", None, 2))
    assert rows_of(facts) == [("term_advanced", "6100", 2)]


def test_a_node_that_a_restore_forgot_stays_behind(settled):
    """Two of three are restored; the third still claims to lead in its old, higher term."""
    rounds = [round_of(11.0 + step / 2, B, 1)[1:] for step in range(4)]
    facts = feed(settled, *(poll for polls in rounds for poll in (*polls, answer(A, polls[0].sent, "leader", A, 3))))
    assert (settled.view(0).leader, states(settled)[0]) == (B, NodeState.STALE_LEADER)
    assert [kind for kind in kinds(facts) if kind is FactKind.LEADER_SERVING] == [FactKind.LEADER_SERVING]
    feed(settled, *round_of(14.0, C, 4))
    assert settled.view(0).leader == C, "the old node has joined them, and brought its term"


def test_a_leader_that_is_no_configured_node_is_reported_once(settled):
    elsewhere = "http://127.0.0.1:7000"
    feed(settled, failure(A, 11.0, PollKind.REFUSED))
    facts = feed(
        settled, *(answer(node, 12.0 + step, "follower", elsewhere, 4) for step in range(8) for node in (B, C))
    )
    told = [fact for fact in facts if fact.kind is FactKind.LEADER_ELSEWHERE]
    assert [fact.detail for fact in told] == [elsewhere]
    assert settled.view(0).unconfigured_leader == elsewhere
    assert elsewhere in settled.view(0).why_no_leader


def test_a_node_with_the_port_of_a_leader_elsewhere_is_not_taken_for_it():
    machine = ViewMachine((A, B))
    elsewhere = "http://other-machine:6100"
    feed(machine, *(answer(node, 1.0 + step, "follower", elsewhere, 4) for step in range(9) for node in (A, B)))
    assert machine.view(0).unconfigured_leader == elsewhere
    assert states(machine) == [NodeState.FOLLOWER] * 2


def test_members_that_are_named_by_id_are_understood_from_their_own_answers():
    machine = ViewMachine(NODES)
    ids = {A: "8e9e05c5", B: "91bc3c39", C: "fd422379"}
    feed(machine, *(replace(poll, leader=ids[B], own_name=ids[poll.node]) for poll in round_of(1.0, B, 2)))
    assert states(machine) == [NodeState.FOLLOWER, NodeState.LEADER, NodeState.FOLLOWER]
    assert (machine.view(0).leader, machine.agreed_leader) == (B, B)
    assert machine.names.aliases == {name: node for node, name in ids.items()}


@pytest.mark.parametrize("host", ["127.0.0.1", "localhost"])
def test_tunnels_whose_ports_are_crossed(host):
    """Each node calls itself by the address at which the user reaches the next one."""
    machine = ViewMachine(NODES)
    for since, polls, leader, own, term in ((1, 16, A, B, 3), (10, 6, B, C, 4), (20, 6, A, B, 5)):
        name = own.replace("127.0.0.1", host)
        for step in range(polls):
            roles = {node: "leader" if node == leader else "follower" for node in NODES}
            feed(machine, *(answer(node, since + step / 4, role, name, term) for node, role in roles.items()))
        assert (machine.view(0).leader, states(machine).count(NodeState.FOLLOWER)) == (leader, 2)
        assert target_of(f"{name}/x", C, NODES, machine.names.aliases) == leader


def by_id(node, sent, leader, term):
    """An answer of etcd, whose nodes name each other by ID."""
    said = answer(node, sent, "leader" if node == leader else "follower", leader, term)
    return replace(said, own_name=node[-4:], leader=leader[-4:])


@pytest.fixture
def etcd():
    """A leads term 3."""
    machine = ViewMachine(NODES)
    feed(machine, *(by_id(node, 10.0, A, 3) for node in NODES))
    assert machine.view(10.0).leader == A
    return machine


def test_a_new_leader_that_is_named_before_its_term_is_no_split_brain(etcd):
    facts = feed(etcd, by_id(C, 11.0, B, 3), by_id(B, 11.01, B, 3))
    facts += feed(etcd, *(by_id(node, 11.05, B, 4) for node in (B, A, C)))
    assert rows_of(facts) == [
        ("term_advanced", "6200", 4),
        ("leader_lost", "6100", 3),
        ("leader_serving", "6200", 4),
        ("all_agree", "6200", 4),
    ]


def test_two_nodes_that_keep_claiming_one_term_are_reported(etcd):
    polls = [by_id(node, 11.0 + tenth / 10, B if node == B else A, 3) for tenth in range(7) for node in NODES]
    assert kinds(feed(etcd, *polls)) == [FactKind.SPLIT_CLAIM]


def test_without_terms_the_leader_is_the_one_that_the_others_name():
    machine = ViewMachine(NODES)
    feed(machine, *round_of(1, A, None), *round_of(2, A, None))
    assert (machine.view(2).leader, machine.view(2).term) == (A, None)
    facts = feed(machine, failure(A, 3, PollKind.TIMEOUT), *round_of(4, B, None)[1:], *round_of(5, B, None)[1:])
    facts += feed(machine, answer(A, 6, "leader", A, None))  # resumed, and not yet aware of its successor
    assert (machine.view(6).leader, states(machine)[0]) == (B, NodeState.STALE_LEADER)
    assert [fact.node for fact in facts if fact.kind is FactKind.LEADER_SERVING] == [B]
    assert FactKind.SPLIT_CLAIM not in kinds(facts)
    assert {fact.term for fact in facts} == {None}


def test_without_terms_a_cluster_is_followed_after_all_its_nodes_were_down():
    machine = ViewMachine(NODES)
    feed(machine, *round_of(1, A, None), *(failure(node, 2, PollKind.REFUSED) for node in NODES))
    feed(machine, *round_of(3, C, None), *round_of(4, C, None))
    assert states(machine) == [NodeState.FOLLOWER, NodeState.FOLLOWER, NodeState.LEADER]


def test_a_follower_that_responds_before_the_leader_has_told_its_name_follows_no_dead_leader():
    machine, name = ViewMachine(NODES), "http://node-0:80"
    facts = feed(machine, answer(B, 10.001, "follower", name, 3), answer(A, 10.0, "leader", name, 3))
    assert FactKind.FOLLOWS_DEAD_LEADER not in kinds(facts)
    assert states(machine)[:2] == [NodeState.LEADER, NodeState.FOLLOWER]
