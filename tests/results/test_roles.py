"""Who led in which term."""

from confman_tui.cluster.states import ClusterView, Fact, FactKind
from confman_tui.results.timeline.roles import LeadershipStart, Roles


def roles_after(*serving):
    roles = Roles()
    for at, (node, term) in enumerate(serving):
        roles.update(Fact(FactKind.LEADER_SERVING, float(at), node, term))
    return roles


def leaders_of_terms(roles):
    return [term_and_leader for _, _, term_and_leader in roles.term_leaders.between(0, 9)]


def test_a_transfer_first_reported_with_the_old_term_is_one_change():
    roles = roles_after(("a", 2), ("b", 2), ("b", 3))
    assert roles.leader_changes(0, 9) == (LeadershipStart(1.0, "b", 3),)
    assert leaders_of_terms(roles) == [(2, "a"), (3, "b")]


def test_another_leader_that_keeps_the_old_term_gets_its_own_mark():
    roles = roles_after(("a", 1), ("b", 1))
    roles.update(ClusterView(5.0, (), "b", 1, leader_since=1.0))
    assert leaders_of_terms(roles) == [(1, "a"), (1, "b")]


def test_a_leader_that_wins_again_is_another_change():
    roles = roles_after(("a", 2), ("b", 3), ("b", 4), ("b", 4))
    assert roles.leader_changes(0, 9) == (LeadershipStart(1.0, "b", 3), LeadershipStart(2.0, "b", 4))
    assert leaders_of_terms(roles) == [(2, "a"), (3, "b"), (4, "b")]
