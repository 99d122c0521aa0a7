"""Why a leader was replaced: elections recorded from a real Confman, and the cases in which little can be known."""

import json
from dataclasses import replace
from itertools import pairwise

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import Poll
from confman_tui.core.silence import LONG_SILENCE_S
from confman_tui.elections.election import ElectionCause
from confman_tui.elections.tracking.cause import (
    LOOK_BACK_S,
    MIN_SILENCE_BEFORE_CAMPAIGN_S,
    ElectionEvidence,
    RecentResponses,
    diagnose_cause,
)
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.replay import DATA, EPOCH, NODES, Replay, cluster, led_by, timeline, trial

A, B, C = NODES
GONE, SPURIOUS, UNKNOWN = ElectionCause.NODE_GONE, ElectionCause.SPURIOUS, ElectionCause.UNKNOWN
TRANSFER = ElectionCause.TRANSFER


def judged(replay):
    """The only election, whose cause stays what it was when its recovery is known."""
    measured = [one for one in replay.run() if not one.stalled]
    assert len({(one.origin, one.cause, one.evidence) for one in measured}) == 1, measured
    return measured[-1]


# Recorded elections; this program does not know who caused them


@pytest.mark.heavy
@pytest.mark.parametrize("poll_s", [0.05, 0.25])
@pytest.mark.parametrize(
    ("name", "evidence"),
    [
        ("leader_kill", "the old leader refused connections"),
        ("leader_pause", "the old leader had not answered for 4."),
        ("leader_pause_short", "the old leader had not answered for 4."),
        ("no_quorum", "2 of 3 nodes did not answer: the old leader had no majority"),
        ("no_quorum_paused", "2 of 3 nodes did not answer: the old leader had no majority"),
    ],
)
def test_a_node_that_somebody_else_killed_or_paused_is_gone(name, evidence, poll_s):
    replay = timeline(name, poll_s)
    replay.faults = []
    election = judged(replay)
    assert election.cause is GONE
    assert election.evidence.startswith(evidence)


def test_a_recorded_leader_lost_its_place_for_late_messages_alone():
    """Two processors, busy with other work; one node was down, and the other follower answered too late."""
    replay = timeline("spurious")
    election = judged(replay)
    assert (election.cause, election.old_leader, election.new_leader, election.rounds) == (SPURIOUS, A, A, 1)
    assert election.evidence.startswith(
        "the old leader answered all 30 polls of the 3 s before, the slowest after 2 ms"
    )
    assert election.evidence.endswith("; 1 of 3 nodes was away")


def test_a_leader_that_led_again_without_serving_a_write_was_lost_when_it_was_lost_last():
    replay = timeline("spurious")
    silent = [poll for poll in replay.polls if poll.node == A and 3.0 <= poll.sent - EPOCH < 3.4]
    replay.polls = [poll for poll in replay.polls if poll not in silent]
    replay.polls.append(replace(silent[0], kind=PollKind.TIMEOUT, answered=silent[0].sent + 0.39))
    replay.writes(EPOCH, EPOCH + 3.0, 0.1)
    replay.writes(EPOCH + 3.0, EPOCH + 12.0, 0.1, served=False)
    replay.writes(EPOCH + 12.0, EPOCH + 15.0, 0.1)
    election = judged(replay)
    assert election.cause is SPURIOUS
    assert election.lost_s == pytest.approx(0.1, abs=0.02)


@pytest.mark.parametrize("kind", ["kill", "pause"])
def test_the_same_election_is_ours_where_we_did_it(kind):
    replay = trial(json.loads((DATA / "elections.json").read_text())[kind]["trials"][0], 0.25)
    election = judged(replay)
    assert (election.cause, election.evidence) == (ElectionCause.INJECTED, f"{kind} of the old leader")
    replay.faults = []
    assert judged(replay).cause is GONE


# Made-up ones: A leads, and C is elected 5 s later


def replaced(*spans, every=0.25, joins=5.0):
    """All follow C from 5.0 s on, A from ``joins`` on; ``spans`` are the differences."""
    replay = Replay()
    later = [(5.0, led_by(C, 2, B, C)), (joins, led_by(C, 2, A))]
    cluster(replay, sorted([(0.0, led_by(A, 1)), *later, *spans], key=lambda span: span[0]), 12.0, every)
    return replay


def test_a_leader_that_answered_all_the_while_was_replaced_for_a_late_message():
    election = judged(replaced())
    assert (election.cause, election.fault) == (SPURIOUS, None)
    assert election.evidence == "the old leader answered all 12 polls of the 3 s before, the slowest after 2 ms"


def test_late_answers_are_answers():
    """Some polls reach their deadline, and never for as long as a follower waits at the least."""
    slow = [(3.0, {A: None}), (3.3, led_by(A, 1, A)), (4.0, {A: None}), (4.3, led_by(A, 1, A))]
    election = judged(replaced(*slow, every=0.1))
    assert election.cause is SPURIOUS
    assert election.evidence.startswith("the old leader answered 24 of 30 polls of the 3 s before, never silent for")


def test_a_leader_that_somebody_paused_for_a_moment_was_gone_though_it_is_back():
    election = judged(replaced((2.5, {A: None}), (4.5, led_by(A, 1, A)), every=0.1))
    assert election.cause is GONE
    assert election.evidence.startswith("the old leader did not answer for 2.")


def blackout():
    """No node answers for 2 s, then another leads."""
    return replaced((2.6, dict.fromkeys(NODES)), (4.6, led_by(A, 1)), every=0.1)


def test_silence_of_all_nodes_says_nothing_of_the_leader():
    election = judged(blackout())
    assert election.cause is UNKNOWN
    assert election.evidence.startswith("no node answered the polls, which may have been held up themselves")


def test_writes_that_it_took_meanwhile_show_a_leader_that_was_too_busy_for_polls():
    replay = blackout()
    replay.writes(EPOCH, EPOCH + 4.9, 0.05, wait=0.3)
    replay.taken_by = A
    election = judged(replay)
    assert election.cause is SPURIOUS
    assert "and took writes, never silent for more than 0." in election.evidence


def test_without_polls_no_cause_is_claimed():
    replay = replaced()
    replay.polls = [poll for poll in replay.polls if not EPOCH + 3.1 < poll.sent < EPOCH + 4.9]
    election = judged(replay)
    assert election.cause is UNKNOWN
    assert election.evidence.endswith("it was not polled for 2.0 s")


def test_a_leader_that_follows_late_had_been_cut_off():
    election = judged(replaced(joins=8.0))
    assert election.cause is ElectionCause.PARTITION
    assert election.evidence.endswith("but followed its successor 3.0 s late")


def changed(replay, nodes, since, until, **changes):
    replay.polls = [
        replace(poll, **changes) if poll.node in nodes and since <= poll.sent - EPOCH < until else poll
        for poll in replay.polls
    ]
    return replay


LEADERLESS = {"ready": False, "role": "follower", "leader": None}


def test_a_leader_that_raises_its_term_alone_has_not_followed():
    assert judged(changed(replaced(), [A], 5.0, 8.0, **LEADERLESS)).cause is ElectionCause.PARTITION


def test_nodes_that_all_respond_but_elect_nobody_are_partitioned():
    assert judged(changed(replaced(), NODES, 1.0, 5.0, **LEADERLESS)).cause is ElectionCause.PARTITION


def test_a_leader_that_steps_down_and_exits_has_left():
    replay = changed(changed(replaced(), [A], 4.0, 8.0, term=1, **LEADERLESS), [A], 8.0, 99, kind=PollKind.REFUSED)
    election = judged(replay)
    assert (election.cause, election.evidence) == (GONE, "the old leader stepped down and left the cluster")


def test_writes_between_two_crashes_and_after_the_restart_do_not_hide_a_lost_quorum():
    polls = [Poll(A, at / 10, at / 10 + 0.002, PollKind.ANSWER) for at in range(70)]
    for node, crashed in ((B, 20), (C, 24)):
        kinds = [PollKind.REFUSED if crashed <= at < 56 else PollKind.ANSWER for at in range(70)]
        polls += [Poll(node, at / 10, at / 10 + 0.002, kind) for at, kind in enumerate(kinds)]
    writes = [(A, 2.2, 2.21), (A, 5.2, 5.21)]
    assert diagnose_cause(ElectionEvidence(A, 3, 0.0, 4.0, 5.0, 5.1, 5.1, RecentResponses(polls, writes))).cause is GONE


@pytest.mark.parametrize(("stepped_down", "cause"), [(True, GONE), (False, SPURIOUS)])
def test_a_leader_with_unlisted_followers_steps_down_only_without_a_quorum(stepped_down, cause):
    answers = RecentResponses([Poll(A, at / 10, at / 10 + 0.002, PollKind.ANSWER) for at in range(70)])
    assert (
        diagnose_cause(ElectionEvidence(A, 3, 0.0, 4.0, 5.0, 5.1, 5.1, answers, stepped_down=stepped_down)).cause
        is cause
    )


@pytest.mark.parametrize(
    ("faults", "why"),
    [
        ([Fault(FaultKind.PAUSE, B, EPOCH + 1), Fault(FaultKind.RESUME, B, EPOCH + 3)], "ended the pause of a node"),
        ([Fault(FaultKind.SLOW, B, EPOCH + 1, amount=2.0)], "disturbing a node's links (slow)"),
    ],
)
def test_a_fault_on_another_node_leaves_a_doubt(faults, why):
    replay = replaced()
    replay.faults = faults
    election = judged(replay)
    assert (election.cause, election.fault) == (UNKNOWN, None)
    assert why in election.evidence


def test_a_leader_that_leads_on_in_its_term_was_not_replaced():
    replay = Replay()
    cluster(replay, [(0.0, led_by(A, 1)), (5.0, {A: None}), (7.0, led_by(A, 1))], 12.0)
    measured = replay.run()
    assert measured
    assert [(one.stalled, one.cause) for one in measured] == [(True, None)] * len(measured)


# Any


nodes = st.sampled_from(NODES)
kinds = st.sampled_from([PollKind.ANSWER] * 6 + [PollKind.TIMEOUT, PollKind.REFUSED, PollKind.RESET])
polls = st.builds(
    lambda node, tenth, took, kind: Poll(node, tenth / 10, tenth / 10 + took, kind),
    *(nodes, st.integers(0, 80), st.sampled_from([0.002, 0.1, 0.4]), kinds),
)


@settings(max_examples=100, deadline=None)
@given(st.lists(polls, max_size=60), st.floats(3, 7), st.floats(-2, 2), st.floats(0, 2))
def test_no_election_is_called_spurious_whose_old_leader_may_have_been_silent(asked, stood, lost, led):
    found = diagnose_cause(
        ElectionEvidence(A, 3, 0.0, stood + lost, stood, stood + led, stood + led, RecentResponses(asked))
    )
    assert found.evidence
    if found.cause is SPURIOUS:
        answers = [poll for poll in asked if poll.node == A and poll.kind is PollKind.ANSWER]
        first, last = min(stood + lost, stood) - LOOK_BACK_S, stood - MIN_SILENCE_BEFORE_CAMPAIGN_S
        for n in range(int((last - first) / 0.1)):
            at = max(first + n * 0.1, min(poll.sent for poll in answers))
            assert any(at <= poll.sent and poll.answered <= at + LONG_SILENCE_S for poll in answers), at


# On a system whose leaders can hand over


def ended_at(seconds):
    replay = replaced(every=0.05)
    replay.polls = [
        Poll(A, poll.sent, poll.answered, PollKind.REFUSED) if poll.node == A and poll.sent >= EPOCH + seconds else poll
        for poll in replay.polls
    ]
    return replay


@pytest.mark.parametrize(
    ("story", "cause"),
    [
        (replaced, ElectionCause.TRANSFER),
        (lambda: ended_at(4.95), ElectionCause.TRANSFER),
        (lambda: ended_at(4.6), GONE),
        (lambda: ended_at(3.8), GONE),
        (lambda: replaced(joins=8.0), ElectionCause.PARTITION),
        (lambda: replaced((2.5, {A: None}), (4.5, led_by(A, 1, A)), every=0.1), GONE),
        (lambda: timeline("spurious"), SPURIOUS),
    ],
)
def test_only_a_change_without_an_election_timeout_is_a_transfer(story, cause):
    election = judged(with_transfers(story()))
    assert (election.cause, election.transfer) == (cause, cause is ElectionCause.TRANSFER)


def test_a_leader_that_closed_its_port_but_kept_committing_handed_over():
    replay = with_transfers(ended_at(3.0))
    replay.writes(EPOCH, EPOCH + 10, 0.05)
    replay.taken_by = B
    assert judged(replay).transfer


def test_a_leader_that_was_not_polled_for_a_while_is_not_said_to_have_handed_over():
    replay = with_transfers(replaced())
    replay.polls = [poll for poll in replay.polls if not EPOCH + 3.1 < poll.sent < EPOCH + 4.7]
    assert not judged(replay).transfer


def with_transfers(replay):
    replay.transfers = True
    return replay


def handed_on(*leaders, every=0.05, gap_s=0.1, writes=False):
    """A leads until 5 s; then each of ``leaders`` does, for ``gap_s`` and the last until the end."""
    replay = with_transfers(Replay())
    later = [(5.0 + number * gap_s, led_by(leader, number + 2)) for number, leader in enumerate(leaders)]
    cluster(replay, [(0.0, led_by(A, 1)), *later], 12.0, every)
    if writes:
        replay.writes(EPOCH, EPOCH + 12.0, 0.02)
    return replay


def summaries(replay):
    latest = {found.origin: found for found in replay.run()}
    return [(found.old_leader, found.new_leader, found.rounds, found.cause) for found in latest.values()]


@pytest.mark.parametrize("writes", [False, True])
@pytest.mark.parametrize("gap_s", [0.1, 0.4, 0.9])
@pytest.mark.parametrize("leaders", [(B, C), (B, A), (C, B, A)])
def test_each_of_several_quick_handovers_is_a_transfer(leaders, gap_s, writes):
    expected = [(old, new, 1, TRANSFER) for old, new in pairwise((A, *leaders))]
    assert summaries(handed_on(*leaders, gap_s=gap_s, writes=writes)) == expected


@pytest.mark.parametrize("writes", [False, True])
@pytest.mark.parametrize("leaders", [(B, C), (B, A), (C, B, A)])
def test_handovers_between_two_polls_are_one_transfer(leaders, writes):
    replay = handed_on(*leaders, gap_s=0.03, every=0.3, writes=writes)
    assert summaries(replay) == [(A, leaders[-1], len(leaders), TRANSFER)]


def test_a_handover_waits_for_its_old_leader_although_the_next_one_has_begun():
    replay = handed_on(B, C)
    replay.polls = [poll for poll in replay.polls if poll.node != A or not 4.99 < poll.sent - EPOCH < 5.4]
    assert summaries(replay) == [(A, B, 1, TRANSFER), (B, C, 1, TRANSFER)]


def test_an_old_leader_that_is_busy_after_its_handover_has_handed_over():
    replay = changed(handed_on(B), [A], 5.2, 7.0, kind=PollKind.TIMEOUT)
    assert summaries(replay) == [(A, B, 1, TRANSFER)]


def test_a_late_response_that_shows_the_successors_campaign_is_no_timeout():
    replay = handed_on(B, every=0.25)
    campaigning = next(poll for poll in replay.polls if poll.node == B and poll.sent - EPOCH > 4.7)
    replay.polls.remove(campaigning)
    replay.polls.append(replace(campaigning, answered=campaigning.sent + 0.23, **LEADERLESS))
    assert summaries(replay) == [(A, B, 1, TRANSFER)]


@pytest.mark.parametrize(("hang_since", "are_transfers"), [(5.1, True), (3.5, False)])
def test_only_writes_that_hung_before_the_handovers_show_an_election_timeout(hang_since, are_transfers):
    replay = handed_on(B, C)
    replay.writes(EPOCH, EPOCH + hang_since, 0.02)
    replay.writes(EPOCH + hang_since, EPOCH + 7.0, 0.02, served=False)
    replay.writes(EPOCH + 7.0, EPOCH + 12.0, 0.02)
    assert {cause is TRANSFER for *_, cause in summaries(replay)} == {are_transfers}


def test_a_successor_that_dies_at_once_did_not_hand_over():
    replay = with_transfers(Replay())
    spans = [(0.0, led_by(A, 1)), (5.0, led_by(B, 2)), (5.2, {B: "ConnectError"}), (6.5, led_by(C, 3, A, C))]
    cluster(replay, spans, 12.0, 0.05)
    assert summaries(replay) == [(A, B, 1, TRANSFER), (B, C, 1, GONE)]


@pytest.mark.parametrize(
    ("nodes", "since", "until", "changes"),
    [
        pytest.param([C], 1.0, 5.0, LEADERLESS, id="the winner was cut off"),
        pytest.param([C], 1.0, 4.9, {"kind": PollKind.REFUSED}, id="the winner was down"),
        pytest.param(NODES, 5.0, 6.2, {**LEADERLESS, "term": 2}, id="a term had no winner"),
        pytest.param(NODES, 5.0, 6.2, {"role": "follower", "leader": A, "term": 2}, id="nodes name the old leader"),
    ],
)
def test_terms_that_passed_by_timeouts_are_no_transfer(nodes, since, until, changes):
    replay = changed(with_transfers(replaced(every=0.05)), NODES, 5.0, 99, term=3)
    assert not judged(changed(replay, nodes, since, until, **changes)).transfer


@pytest.mark.parametrize(("non_voters", "cause"), [(1, SPURIOUS), (0, GONE)])
def test_a_node_that_may_be_a_learner_is_no_missing_voter(non_voters, cause):
    polls = [Poll(A, at / 10, at / 10 + 0.002, PollKind.ANSWER) for at in range(70)]
    polls += [replace(poll, node=node, kind=PollKind.REFUSED) for poll in polls for node in (B, C)]
    evidence = ElectionEvidence(A, 3, 0.0, 4.0, 5.0, 5.1, 5.1, RecentResponses(polls))
    assert diagnose_cause(replace(evidence, unidentified_non_voters=non_voters)).cause is cause


def test_followers_that_were_not_observed_are_no_lost_quorum_where_a_leader_may_resign():
    polls = [Poll(A, at / 4, at / 4 + 0.001, PollKind.ANSWER) for at in range(24)]
    evidence = ElectionEvidence(A, 3, 0.0, 4.0, 5.0, 5.1, 5.1, RecentResponses(polls), stepped_down=True)
    assert diagnose_cause(replace(evidence, may_have_resigned=True)).cause is UNKNOWN
