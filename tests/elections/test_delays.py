"""Each delay is named when it is planted, and not when its evidence is missing."""

import pytest

from confman_tui.elections.events import RaftLibrary
from tests.support.observed_election import A, B, C, ObservedElection


def test_a_plain_election_waited_for_the_timeout():
    seen = ObservedElection()
    seen.log_win(1.5)
    assert seen.explanation(1.55) == "a was killed. Waiting for the election timeout took 1.5 s."


def test_a_pre_vote_is_not_part_of_the_timeout():
    seen = ObservedElection()
    seen.log(1.1, B, "timeout", 2)
    seen.log_win(1.3)
    assert seen.explanation(1.35) == "a was killed. Waiting for the election timeout took 1.1 s."


def test_polls_show_the_timeout_after_a_kill():
    seen = ObservedElection()
    seen.poll(0.02, A, "refused")
    seen.poll(1.2, B, "leader", 3, B)
    assert seen.explanation(1.25) == "a was killed. Waiting for the election timeout took 1.2 s."


def test_no_timeout_is_claimed_if_no_follower_was_seen_to_give_up():
    assert ObservedElection().explanation(1.5) == "a was killed."


def test_the_time_under_a_slowed_leader_is_not_called_a_timeout():
    seen = ObservedElection("slow")
    seen.log_win(9.0)
    assert seen.explanation(9.1) == "a was slowed. It took 9.0 s until a follower gave up the leader."


def test_a_transfer_waits_for_no_timeout():
    seen = ObservedElection("stop")
    seen.log_win(0.3)
    assert seen.explanation(0.35, transfer=True) == "a was stopped, and handed over its leadership."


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


def lost_term(fault="kill"):
    seen = ObservedElection(fault)
    seen.log(1.1, C, "campaign", 3)
    seen.log_win(2.9, term=4)
    return seen


def test_two_campaigns_at_once_are_a_split_vote():
    seen = lost_term()
    seen.log(1.12, B, "campaign", 3)
    assert seen.explanation(2.95, term=4) == "a was killed. Term 3 had a split vote, which cost 1.8 s."


@pytest.mark.parametrize(("reason", "is_split"), [("already_voted", True), ("has_leader", False)])
def test_a_storm_names_only_the_split_votes_that_its_remaining_events_prove(reason, is_split):
    seen = ObservedElection()
    for term in range(3, 60):
        seen.log(term, B, "campaign", term)
        seen.log(term, C, "campaign", term)
        seen.log(term, B, "rejection", term, peer=C, reason=reason)
        seen.log(term, C, "rejection", term, peer=B, reason="already_voted")
    seen.log_win(60, term=60)
    explanation = seen.explanation(60.1, term=60)
    assert "voting took 57.0 s and 58 terms" in explanation
    assert ("split votes" in explanation) == is_split


def test_one_candidate_is_no_split_vote():
    assert lost_term().explanation(2.95, term=4) == "a was killed. Term 3 had no winner, which cost 1.8 s."


@pytest.mark.parametrize("second_campaign_s", [1.2, 2.1])
@pytest.mark.parametrize(("term", "peer"), [(3, C), (None, C), (None, None)])
def test_a_candidate_rejected_for_the_old_leader_splits_no_vote(second_campaign_s, term, peer):
    seen = lost_term()
    seen.log(1.11, B, "rejection", term, peer=peer, reason="has_leader")
    seen.log(second_campaign_s, B, "campaign", 3)
    seen.log(second_campaign_s, C, "rejection", 3, peer=B, reason="already_voted")
    assert seen.explanation(2.95, term=4) == "a was killed. Term 3 had no winner, which cost 1.8 s."


def test_an_isolated_candidate_splits_no_vote():
    seen = lost_term("isolate")
    seen.log(1.12, A, "campaign", 3)
    assert seen.explanation(2.95, term=4) == "a was isolated. Term 3 had no winner, which cost 1.8 s."


def test_two_candidates_are_no_split_vote_if_one_wins():
    seen = ObservedElection()
    seen.log(1.49, C, "campaign", 3)
    seen.log_win(1.5)
    assert seen.explanation(1.55) == "a was killed. Waiting for the election timeout took 1.5 s."


def test_polls_and_counters_show_neither_a_split_vote_nor_that_nobody_won():
    seen = ObservedElection()
    for node in (B, C):
        seen.poll(1.1, node, "not_ready", 3)
        seen.scrape(1.5, node, to_candidate=1)
    seen.poll(2.9, B, "leader", 4, B)
    assert seen.explanation(2.95, term=4) == "a was killed. No winner was seen in term 3, which cost 1.8 s."


@pytest.mark.parametrize(
    ("reason", "delay"), [("older_log", "Candidate c was rejected for its older log"), ("", "Term 3 had no winner")]
)
def test_an_older_log_needs_the_voters_reason(reason, delay):
    seen = lost_term()
    seen.log(1.11, B, "rejection", 3, peer=C, reason=reason)
    assert seen.explanation(2.95, term=4) == f"a was killed. {delay}, which cost 1.8 s."


def test_an_older_log_can_fail_a_pre_vote():
    seen = ObservedElection()
    seen.log(1.0, B, "rejection", 3, peer=C, reason="older_log", in_pre_vote=True)
    seen.log_win(1.8)
    assert seen.explanation(1.85).endswith("1.0 s; then candidate c was rejected for its older log, which cost 0.8 s.")


def test_a_term_whose_winner_fell_had_a_winner():
    seen = lost_term()
    seen.log(1.2, C, "win", 3)
    assert seen.explanation(2.95, term=4).endswith("term 3, c, lost its leadership again, which cost 1.8 s.")


def paused_leader(library, timeouts_s):
    seen = ObservedElection("pause", library)
    for at_s in timeouts_s:
        seen.log(at_s, B, "no_reply", peer=A)
    seen.log(3.31, B, "campaign", 3)
    seen.log(4.82, B, "win", 3)
    return seen.explanation(6.35)


def test_dotnext_waits_for_a_silent_node():
    explanation = paused_leader(RaftLibrary.DOTNEXT, (3.3, 4.81, 6.32))
    assert explanation == "a was paused. Three waits for a, which was silent, took 4.5 s."


@pytest.mark.parametrize(
    ("library", "timeouts_s"),
    [(RaftLibrary.DOTNEXT, ()), (RaftLibrary.DOTNEXT, (4.0,)), (RaftLibrary.HASHICORP, (3.3, 4.81, 6.32))],
)
def test_a_timeout_that_held_nothing_up_is_no_wait(library, timeouts_s):
    assert "silent" not in paused_leader(library, timeouts_s)


def test_a_leader_was_slow_to_serve_if_writes_failed_after_its_win():
    seen = ObservedElection()
    seen.log_win(1.0)
    assert seen.explanation(3.0) == "a was killed. The winner, b, was slow to serve, which cost 2.0 s."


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
    assert seen.explanation(6.1, term=4) == "a was killed. For 6.0 s, too many voters were away for a quorum."


def test_missed_polls_are_no_lost_quorum():
    seen = ObservedElection()
    seen.poll(0.2, C, "silent")
    seen.poll(1.2, C, "follower", 2, A)
    seen.log_win(1.5)
    assert "quorum" not in seen.explanation(1.55)
