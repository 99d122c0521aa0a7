"""A failure that was observed stays the cause, even if nothing was observed afterwards."""

from dataclasses import replace

import pytest

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.membership import Membership
from tests.support.replayed_watch import asleep, cut_off, watch_of
from tests.support.timelines import NODES, A, B, C, answer

LEARNER = "http://127.0.0.1:6400"


def replaced_at(at, nodes=NODES):
    """A leads until this time, and then B."""
    polls = []
    for step in range(round((at + 2) * 20)):
        leader, term = (A, 1) if step < at * 20 else (B, 2)
        for place, node in enumerate(nodes):
            polls.append(
                answer(node, step / 20 + place * 0.004, "leader" if node == leader else "follower", leader, term)
            )
    return polls


def stepped_down(polls, since, until):
    return [
        replace(poll, ready=False, role="follower", leader=None)
        if poll.node == A and since <= poll.sent < until
        else poll
        for poll in polls
    ]


def election_in(polls, membership=None):
    (election,) = watch_of(polls, membership=membership).elections
    return election


@pytest.mark.parametrize("kind", [PollKind.TIMEOUT, PollKind.REFUSED])
@pytest.mark.parametrize(
    ("others_fail_at", "cause"), [(3.0, "node_gone"), (1.9, "node_gone"), (1.3, "unknown"), (1.0, "unknown")]
)
def test_a_leader_is_gone_if_it_alone_failed_first(kind, others_fail_at, cause):
    polls = cut_off(cut_off(replaced_at(6), 1.0, 6.0, kind, {A}), others_fail_at, 6.0, kind, {B, C})
    election = election_in(polls)
    assert (election.cause, election.serving_s) == (cause, None)


def test_that_holds_without_terms_and_after_its_polls_are_forgotten():
    polls = cut_off(replaced_at(20), 1.0, 20.0, PollKind.TIMEOUT, {A})
    polls = cut_off(polls, 3.0, 20.0, PollKind.TIMEOUT, {B, C})
    assert election_in([replace(poll, term=None) for poll in polls]).cause == "node_gone"


@pytest.mark.parametrize(("suspended_at", "cause"), [(3.0, "node_gone"), (1.42, "unknown")])
def test_responses_after_this_program_was_suspended_do_not_show_that_the_leader_was_alone(suspended_at, cause):
    polls = cut_off(replaced_at(6), 1.0, 7.0, PollKind.TIMEOUT, {A})
    assert election_in(asleep(polls, suspended_at, 6.0)).cause == cause


def test_tunnels_that_drop_after_a_step_down_are_not_the_leaders_failure():
    polls = cut_off(cut_off(stepped_down(replaced_at(6), 1.0, 6.0), 1.2, 6.0, nodes={A}), 3.0, 6.0, nodes={B, C})
    assert election_in(polls).cause == "unknown"


@pytest.mark.parametrize(
    ("leader_fails_by", "followers_return_at", "cause"),
    [
        pytest.param(PollKind.TIMEOUT, 8.0, "node_gone", id="followers ended"),
        pytest.param(PollKind.TIMEOUT, 5.2, "unknown", id="paths returned together"),
        pytest.param(PollKind.REFUSED, 8.0, "unknown", id="all were restarted"),
    ],
)
def test_a_leader_that_stepped_down_among_ended_followers_had_no_majority(leader_fails_by, followers_return_at, cause):
    polls = cut_off(stepped_down(replaced_at(8), 1.0, 8.0), 1.0, followers_return_at, nodes={B, C})
    assert election_in(cut_off(polls, 1.0, 5.0, leader_fails_by, {A})).cause == cause


@pytest.mark.parametrize("is_blind", [False, True])
@pytest.mark.parametrize(("other", "is_gone"), [(B, True), (LEARNER, False)])
def test_a_learner_that_ended_is_no_missing_voter(other, is_gone, is_blind):
    assumed = Membership.assumed((*NODES, LEARNER))
    members = tuple(replace(member, voter=member.endpoint != LEARNER) for member in assumed.members)
    polls = cut_off(stepped_down(replaced_at(8, assumed.endpoints), 2.0, 8.0), 1.0, 8.0, nodes={C, other})
    if is_blind:
        polls = cut_off(polls, 5.0, 8.0, PollKind.TIMEOUT)
    assert (election_in(polls, replace(assumed, members=members, reported=True)).cause == "node_gone") == is_gone
