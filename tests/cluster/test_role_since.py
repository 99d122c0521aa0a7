"""The "since" beside a node's role survives the polls that show nothing of that role."""

from dataclasses import replace

import pytest

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.leader_loss import as_shown
from confman_tui.cluster.states import NodeState, NodeView
from confman_tui.cluster.view import ViewMachine
from tests.support.timelines import NODES, A, B, C, answer, failure


def round_of(at, leader=A, term=1, nodes=NODES):
    ordered = sorted(nodes, key=lambda node: node != leader)
    return [answer(node, at, "leader" if node == leader else "follower", leader, term) for node in ordered]


def shown_since(*polls):
    machine = ViewMachine(NODES)
    for poll in polls:
        machine.apply(poll)
    return [node.shown_since for node in as_shown(machine.view(99.0)).nodes]


@pytest.mark.parametrize("kind", [PollKind.TIMEOUT, PollKind.RESET, PollKind.SERVER_ERROR, PollKind.THROTTLED])
@pytest.mark.parametrize("node", [A, B], ids=["leader", "follower"])
def test_a_missed_poll_resets_nobody_s_since(node, kind):
    silence = [*round_of(1), failure(node, 10, kind), *round_of(11, nodes=set(NODES) - {node})]
    assert shown_since(*silence) == [10 if other == node else 1 for other in NODES]
    assert shown_since(*silence, *round_of(12)) == [1, 1, 1]


def test_followers_that_name_no_leader_keep_their_since_when_it_misses_a_poll():
    def role_only(*polls):
        return [replace(poll, has_only_role=True) for poll in polls]

    silence = [
        failure(A, 10, PollKind.TIMEOUT),
        *role_only(*(answer(node, 11, "follower", None, 1) for node in (B, C))),
    ]
    assert shown_since(*role_only(*round_of(1)), *silence, *role_only(*round_of(12))) == [1, 1, 1]


def test_a_restart_resets_since():
    assert shown_since(*round_of(1), failure(B, 10, PollKind.REFUSED), *round_of(12)) == [1, 12, 1]


def test_a_leader_that_is_elected_again_leads_since_then():
    assert (
        shown_since(*round_of(1), failure(A, 10, PollKind.TIMEOUT), *round_of(12, term=2), *round_of(13, term=2))[0]
        > 10
    )


def test_without_terms_another_leader_in_between_resets_since():
    polls = [*round_of(1), failure(A, 10, PollKind.TIMEOUT), *round_of(11, B, nodes=(B, C))]
    polls += [failure(B, 12, PollKind.REFUSED), answer(C, 13, "follower", A, 1), answer(A, 14, "leader", A, 1)]
    assert shown_since(*(replace(poll, term=None) for poll in polls))[0] == 14


def test_an_older_recording_shows_the_time_that_it_has():
    assert NodeView(A, NodeState.LEADER, since=5.0).shown_since == 5.0
