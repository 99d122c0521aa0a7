"""Each delay is named when it is planted, and not when its evidence is missing."""

from dataclasses import replace

import pytest

from confman_tui.elections.events import RaftLibrary
from confman_tui.elections.record.delays import DelayKind, delays_of
from confman_tui.elections.record.times import first_detection
from tests.support.observed_election import A, B, C, ObservedElection

D, E = (f"http://127.0.0.1:{port}" for port in (6400, 6500))


def kinds_of_delays(election, **context):
    return [delay.kind for delay in delays_of(with_context(election, **context))]


def with_context(election, **context):
    return replace(election, context=replace(election.context, **context))


def test_a_plain_election_waited_for_the_timeout():
    seen = ObservedElection()
    seen.log_win(1.5)
    assert seen.explanation(1.55) == "a was killed. Waiting for the election timeout took 1.49 s."


def test_a_pre_vote_is_not_part_of_the_timeout():
    seen = ObservedElection()
    seen.log(1.1, B, "timeout", 2)
    seen.log_win(1.3)
    assert seen.explanation(1.35) == "a was killed. Waiting for the election timeout took 1.10 s."


def test_polls_show_the_timeout_after_a_kill():
    seen = ObservedElection()
    seen.poll(0.02, A, "refused")
    seen.poll(1.2, B, "leader", 3, B)
    assert seen.explanation(1.25) == "a was killed. Waiting for the election timeout took 1.20 s."


def test_no_timeout_is_claimed_if_no_follower_was_seen_to_give_up():
    assert ObservedElection().explanation(1.5) == "a was killed."


def test_the_time_under_a_slowed_leader_is_not_called_a_timeout():
    seen = ObservedElection("slow")
    seen.log_win(9.0)
    assert seen.explanation(9.1) == "a was slowed. It took 8.99 s until a follower gave up the leader."


def test_a_transfer_waits_for_no_timeout():
    seen = ObservedElection("stop")
    seen.log_win(0.3)
    assert seen.explanation(0.35, transfer=True) == "a was stopped, and had a successor at once."


def test_time_that_was_not_observed_is_not_explained():
    seen = ObservedElection()
    seen.poll(0.02, A, "refused")
    seen.poll(30, B, "leader", 3, B)
    assert seen.explanation(30, serving_s=None) == "a was killed."


@pytest.mark.parametrize(("pre_vote_s", "has_failed"), [(1.0, True), (1.48, False)])
def test_only_a_clearly_earlier_pre_vote_has_failed(pre_vote_s, has_failed):
    seen = ObservedElection()
    seen.log(pre_vote_s, C, "pre_vote", 3)
    seen.log_win(1.5)
    assert ("c timed out first, but failed its pre-vote" in seen.explanation(1.55)) == has_failed


def lost_term(fault="kill", library=RaftLibrary.HASHICORP):
    seen = ObservedElection(fault, library)
    seen.log(1.1, C, "campaign", 3)
    seen.log_win(2.9, term=4)
    return seen


def two_candidates(rejected_at_s, library=RaftLibrary.HASHICORP):
    """``rejected_at_s`` says when each of them rejected the other. HashiCorp's raft does not name the candidate."""
    seen = lost_term(library=library)
    seen.log(1.12, B, "campaign", 3)
    for voter, at_s in rejected_at_s.items():
        candidate = None if library is RaftLibrary.HASHICORP else {B: C, C: B}[voter]
        seen.log(at_s, voter, "rejection", 3, peer=candidate, reason="already_voted")
    return seen


@pytest.mark.parametrize("library", [RaftLibrary.HASHICORP, RaftLibrary.ETCD])
@pytest.mark.parametrize(
    ("rejected_at_s", "kind"),
    [
        pytest.param({B: 1.13, C: 1.13}, DelayKind.SPLIT_VOTE, id="working links"),
        pytest.param({}, DelayKind.NO_WINNER, id="cut links"),
        pytest.param({B: 1.13}, DelayKind.NO_WINNER, id="cut one way"),
        pytest.param({B: 2.3, C: 2.3}, DelayKind.NO_WINNER, id="slow links"),
        pytest.param({B: 1.55, C: 1.55}, DelayKind.NO_WINNER, id="requests that were held until the links returned"),
    ],
)
def test_a_split_vote_needs_candidates_that_reached_each_other(library, rejected_at_s, kind):
    assert kinds_of_delays(two_candidates(rejected_at_s, library).election(2.95, term=4)) == [DelayKind.TIMEOUT, kind]


def test_a_split_vote_costs_the_time_until_the_next_term():
    explanation = two_candidates({B: 1.13, C: 1.13}).explanation(2.95, term=4)
    assert explanation.endswith("Term 3 had a split vote, which cost 1.79 s.")


@pytest.mark.parametrize(
    ("pre_voters", "silent", "is_split"), [((B, C), A, True), ((B, C), C, False), ((B,), A, False)]
)
def test_dotnext_shows_a_split_vote_by_pre_votes_and_no_timeout_between_the_candidates(pre_voters, silent, is_split):
    seen = two_candidates({}, RaftLibrary.DOTNEXT)
    for node in pre_voters:
        seen.log(1.09, node, "pre_vote", 3)
    seen.log(2.0, B, "no_reply", peer=silent)
    assert (DelayKind.SPLIT_VOTE in kinds_of_delays(seen.election(2.95, term=4))) == is_split


def test_a_candidate_without_a_vote_splits_none():
    election = two_candidates({B: 1.13, C: 1.13}).election(2.95, term=4)
    assert DelayKind.SPLIT_VOTE not in kinds_of_delays(election, non_voters=(C,))


@pytest.mark.parametrize(
    ("reason", "late_s", "is_split"),
    [("already_voted", 0, True), ("has_leader", 0, False), ("already_voted", 0.9, False)],
)
def test_a_storm_names_only_the_split_votes_that_its_remaining_events_prove(reason, late_s, is_split):
    seen = ObservedElection()
    for term in range(3, 60):
        seen.log(term, B, "campaign", term)
        seen.log(term, C, "campaign", term)
        seen.log(term + late_s, B, "rejection", term, peer=C, reason=reason)
        seen.log(term + late_s, C, "rejection", term, peer=B, reason="already_voted")
    seen.log_win(60, term=60)
    explanation = seen.explanation(60.1, term=60)
    assert "voting took 57.00 s and 58 terms" in explanation
    assert ("split votes" in explanation) == is_split


def test_one_candidate_is_no_split_vote():
    assert lost_term().explanation(2.95, term=4) == "a was killed. Term 3 had no winner, which cost 1.79 s."


@pytest.mark.parametrize("second_campaign_s", [1.2, 2.1])
@pytest.mark.parametrize(("term", "peer"), [(3, C), (None, C), (None, None)])
def test_a_candidate_rejected_for_the_old_leader_splits_no_vote(second_campaign_s, term, peer):
    seen = lost_term()
    seen.log(1.11, B, "rejection", term, peer=peer, reason="has_leader")
    seen.log(second_campaign_s, B, "campaign", 3)
    seen.log(second_campaign_s, C, "rejection", 3, peer=B, reason="already_voted")
    assert seen.explanation(2.95, term=4) == "a was killed. Term 3 had no winner, which cost 1.79 s."


def test_an_isolated_candidate_splits_no_vote():
    seen = lost_term("isolate")
    seen.log(1.12, A, "campaign", 3)
    assert seen.explanation(2.95, term=4) == "a was isolated. Term 3 had no winner, which cost 1.79 s."


def test_two_candidates_are_no_split_vote_if_one_wins():
    seen = ObservedElection()
    seen.log(1.49, C, "campaign", 3)
    seen.log_win(1.5)
    assert seen.explanation(1.55) == "a was killed. Waiting for the election timeout took 1.49 s."


def test_polls_and_counters_show_neither_a_split_vote_nor_that_nobody_won():
    seen = ObservedElection()
    for node in (B, C):
        seen.poll(1.1, node, "not_ready", 3)
        seen.scrape(1.5, node, to_candidate=1)
    seen.poll(2.9, B, "leader", 4, B)
    assert seen.explanation(2.95, term=4) == "a was killed. No winner was seen in term 3, which cost 1.80 s."


@pytest.mark.parametrize(
    ("reason", "delay"), [("older_log", "Candidate c was rejected for its older log"), ("", "Term 3 had no winner")]
)
def test_an_older_log_needs_the_voters_reason(reason, delay):
    seen = lost_term()
    seen.log(1.11, B, "rejection", 3, peer=C, reason=reason)
    assert seen.explanation(2.95, term=4) == f"a was killed. {delay}, which cost 1.79 s."


def test_an_older_log_can_fail_a_pre_vote():
    seen = ObservedElection()
    seen.log(1.0, B, "rejection", 3, peer=C, reason="older_log", in_pre_vote=True)
    seen.log_win(1.8)
    assert seen.explanation(1.85).endswith(
        "1.00 s; then candidate c was rejected for its older log, which cost 0.79 s."
    )


@pytest.mark.parametrize(
    ("rejecting", "voting", "late_s", "has_cost"),
    [((B, D), (), 0, True), ((B,), (D,), 0, True), ((B,), (), 0, False), ((B, D), (), 1.2, False)],
)
def test_an_older_log_costs_a_term_only_if_the_candidate_would_have_had_a_quorum(rejecting, voting, late_s, has_cost):
    seen = lost_term(library=RaftLibrary.ETCD)
    for voter in rejecting:
        seen.log(1.11 + late_s, voter, "rejection", 3, peer=C, reason="older_log")
    for voter in voting:
        seen.log(1.11, voter, "vote", 3, peer=C)
    kinds = kinds_of_delays(seen.election(2.95, term=4), voters=5, nodes=(A, B, C, D, E))
    assert kinds == [DelayKind.TIMEOUT, DelayKind.OLDER_LOG if has_cost else DelayKind.NO_WINNER]


@pytest.mark.parametrize(
    ("rejecting", "context", "has_cost"),
    [
        ((B, D), {"voters": 5}, True),
        ((B,), {"voters": 5}, False),
        ((D,), {"non_voters": (D,)}, False),
        ((B,), {"non_voters": (C,)}, False),
    ],
)
def test_an_older_log_costs_a_pre_vote_only_if_the_candidate_would_have_had_a_quorum(rejecting, context, has_cost):
    seen = ObservedElection()
    for voter in rejecting:
        seen.log(1.0, voter, "rejection", 3, peer=C, reason="older_log", in_pre_vote=True)
    seen.log_win(1.8)
    assert (DelayKind.OLDER_LOG in kinds_of_delays(seen.election(1.85), **context)) == has_cost


def test_a_term_whose_winner_fell_had_a_winner():
    seen = lost_term()
    seen.log(1.2, C, "win", 3)
    assert seen.explanation(2.95, term=4).endswith("term 3, c, lost its leadership again, which cost 1.79 s.")


def paused_leader(library, timeouts_s):
    seen = ObservedElection("pause", library)
    for at_s in timeouts_s:
        seen.log(at_s, B, "no_reply", peer=A)
    seen.log(3.31, B, "campaign", 3)
    seen.log(4.82, B, "win", 3)
    return seen.explanation(6.35)


def test_dotnext_waits_for_a_silent_node():
    explanation = paused_leader(RaftLibrary.DOTNEXT, (3.3, 4.81, 6.32))
    assert explanation == "a was paused. Three waits for a, which was silent, took 4.50 s."


@pytest.mark.parametrize(
    ("library", "timeouts_s"),
    [(RaftLibrary.DOTNEXT, ()), (RaftLibrary.DOTNEXT, (4.0,)), (RaftLibrary.HASHICORP, (3.3, 4.81, 6.32))],
)
def test_a_timeout_that_held_nothing_up_is_no_wait(library, timeouts_s):
    assert "silent" not in paused_leader(library, timeouts_s)


def test_a_leader_was_slow_to_serve_if_writes_failed_after_its_win():
    seen = ObservedElection()
    seen.log_win(1.0)
    assert seen.explanation(3.0) == "a was killed. The winner, b, was slow to take writes, which cost 2.00 s."


@pytest.mark.parametrize("changes", [{"write_uncertainty_s": 1.0}, {"without_writes_s": None}])
def test_a_write_that_was_sent_late_shows_no_slow_leader(changes):
    seen = ObservedElection()
    seen.log_win(1.0)
    assert "slow" not in seen.explanation(3.0, **changes)


def test_a_winner_that_we_paused_was_not_slow():
    seen = ObservedElection()
    seen.log_win(1.0)
    seen.fault(1.01, B, "pause")
    assert "slow" not in seen.explanation(3.0)


def test_time_without_a_quorum_is_not_blamed_on_the_candidates():
    seen = ObservedElection()
    seen.fault(-5, C, "isolate")
    seen.log(1.0, B, "campaign", 3)
    seen.fault(6, C, "heal")
    seen.log_win(6.02, term=4)
    assert seen.explanation(6.1, term=4) == "a was killed. For 6.00 s, too many voters were away for a quorum."


def test_an_earlier_return_does_not_end_the_time_without_a_quorum():
    seen = ObservedElection(fault=None)
    for node in (B, C):
        seen.poll(-20, node, "refused")
        seen.poll(-10, node, "follower", 2, A)
        seen.poll(-2, node, "silent")
    seen.poll(0.05, A, "not_ready", 2)
    seen.poll(4, B, "follower", 2, A)
    seen.log_win(5.2)
    assert "For 4.00 s, too many voters were away" in seen.explanation(5.25)


@pytest.mark.parametrize("non_voters", [(D,), ()], ids=["listed", "only counted"])
@pytest.mark.parametrize(("fault", "undoing"), [("kill", "restart"), ("isolate", "heal")])
@pytest.mark.parametrize(("paused", "has_quorum"), [((), True), ((C,), False)])
def test_a_learner_is_no_missing_voter(non_voters, fault, undoing, paused, has_quorum):
    seen = ObservedElection()
    for node in paused:
        seen.fault(0.1, node, "pause")
        seen.fault(1.2, node, "resume")
    seen.fault(0.1, D, fault)
    seen.fault(1.2, D, undoing)
    seen.log_win(1.5)
    assert (DelayKind.NO_QUORUM not in kinds_of_delays(seen.election(1.55), non_voters=non_voters)) == has_quorum


def test_a_learner_does_not_make_up_for_a_missing_voter():
    seen = ObservedElection()
    seen.fault(0.1, C, "pause")
    seen.log(1.0, D, "leader_lost", 2, peer=A)
    seen.fault(1.2, C, "resume")
    seen.log_win(1.5)
    assert DelayKind.NO_QUORUM in kinds_of_delays(seen.election(1.55), non_voters=(D,))


@pytest.mark.parametrize(("non_voters", "first"), [((D,), B), ((), D), ((B, D), B)])
def test_only_a_voter_detects_the_loss_and_a_winner_is_one(non_voters, first):
    seen = ObservedElection()
    seen.log(0.5, D, "leader_lost", 2, peer=A)
    seen.log_win(1.5)
    assert first_detection(with_context(seen.election(1.55), non_voters=non_voters)).node == first


def test_missed_polls_are_no_lost_quorum():
    seen = ObservedElection()
    seen.poll(0.2, C, "silent")
    seen.poll(1.2, C, "follower", 2, A)
    seen.log_win(1.5)
    assert "quorum" not in seen.explanation(1.55)
