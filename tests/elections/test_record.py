"""Which events an election gets, in which order, and how many."""

from dataclasses import replace
from itertools import pairwise

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.elections.events import ElectionEventKind, RaftLibrary
from confman_tui.elections.record.limits import MAX_EVENTS_PER_ELECTION, MAX_EVENTS_PER_RUN, with_run_limit
from confman_tui.elections.record.phases import phases_of
from confman_tui.elections.text.explanation import explanation_text
from confman_tui.elections.text.of_events import DOTNEXT_VOTES_SETTING, election_event_text, hidden_votes_text
from confman_tui.results.timeline.cluster_events import ElectionEventsAdded
from confman_tui.results.timeline.run_timeline import RunTimeline
from tests.support.observed_election import NAMES, NODES, ORIGIN, A, B, C, ObservedElection


def between_fault_and_write(election):
    fault, *events, write = election.events
    assert (fault.kind, write.kind) == ("fault", "first_write")
    return [f"{NAMES(event.node)} {event.kind} {event.source}" for event in events]


def polled_and_counted():
    seen = ObservedElection()
    seen.poll(1.05, B, "not_ready", 3)
    seen.poll(1.15, B, "leader", 3, B)
    seen.poll(1.18, C, "follower", 3, B)
    seen.scrape(1.9, B, to_candidate=1)
    return seen


def test_polls_and_counters_give_events_without_a_log():
    assert between_fault_and_write(polled_and_counted().election(1.2)) == [
        *("b leader_lost poll", "b new_term poll", "b campaign metrics", "b win poll"),
        *("c new_term poll", "c follow poll"),
    ]


def test_a_log_replaces_what_the_other_sources_saw_too():
    seen = polled_and_counted()
    seen.log(1.02, B, "campaign", 3)
    seen.log(1.10, C, "vote", 3, peer=B)
    seen.log(1.11, C, "vote", 3, peer=B)
    seen.log(1.12, B, "win", 3)
    assert between_fault_and_write(seen.election(1.2)) == ["b campaign log", "c vote log", "b win log", "c follow poll"]


def test_a_timeout_says_that_the_node_gave_up_its_leader():
    seen = ObservedElection()
    seen.log(1.0, B, "timeout")
    seen.log(1.0, B, "leader_lost", peer=A)
    seen.log(1.05, C, "leader_lost", peer=A)
    seen.log(1.1, B, "win", 3)
    assert between_fault_and_write(seen.election(1.2)) == ["b timeout log", "c leader_lost log", "b win log"]


@pytest.mark.parametrize(("delay_s", "expected"), [(0.01, [(3, B), (3, C)]), (0.9, [(None, B), (3, None)])])
def test_a_prompt_rejection_gets_the_term_and_the_node_of_its_campaign(delay_s, expected):
    seen = ObservedElection()
    seen.log(1.0, B, "campaign", 3)
    seen.log(1.0 + delay_s, C, "rejection", peer=B, reason="has_leader")
    seen.log(1.1, C, "campaign", 3)
    seen.log(1.1 + delay_s, B, "rejection", 3, reason="already_voted")
    rejections = [event for event in seen.election(3.0).events if event.kind == "rejection"]
    assert [(event.term, event.peer) for event in rejections] == expected


def test_a_rejection_as_a_node_returns_may_be_of_an_older_request():
    seen = ObservedElection()
    seen.log(1.0, B, "campaign", 4)
    seen.log(1.1, C, "back")
    seen.log(1.1, C, "rejection", peer=B, reason="has_leader")
    assert [event.term for event in seen.election(3.0).events if event.kind == "rejection"] == [None]


def test_a_leader_is_lost_once_although_polls_show_it_much_later():
    seen = ObservedElection()
    seen.log(1.0, C, "leader_lost", peer=A)
    seen.poll(2.0, C, "follower", 2, A)
    seen.poll(2.1, C, "not_ready", 2)
    assert [event.source for event in seen.election(3.0).events if event.kind == "leader_lost"] == ["log"]


def test_lines_that_were_read_late_are_ordered_by_cause_and_come_before_the_first_write():
    seen = ObservedElection()
    seen.log(1.30, B, "win", 3, uncertainty_s=0.1)
    seen.log(1.30, B, "campaign", 3, uncertainty_s=0.1)
    seen.log(1.31, C, "vote", 3, peer=B, uncertainty_s=0.1)
    assert between_fault_and_write(seen.election(1.26)) == ["b campaign log", "c vote log", "b win log"]


def test_the_elections_before_and_after_keep_their_events():
    seen = ObservedElection(fault=None)
    seen.log(-1.1, A, "timeout", 1)
    seen.log(-1.0, A, "win", 2)
    seen.log(-0.9, C, "vote", 2, peer=A)
    seen.log_win(1.0)
    seen.log(1.3, C, "campaign", 4)
    seen.log(1.31, C, "win", 4)
    assert [(event.node, event.term) for event in seen.election(1.1).events] == [(B, 3), (B, 3), (None, None)]


def test_an_old_leader_that_names_itself_in_a_new_term_has_not_won():
    seen = ObservedElection("pause")
    seen.poll(1.0, A, "elected", 3, A)
    assert [event.node for event in seen.election(2.0).events if event.kind == "win"] == [B]


def test_a_storm_keeps_its_start_and_end_and_counts_the_rest():
    seen = ObservedElection()
    for term in range(3, 1003):
        seen.log(term, C, "campaign", term)
        seen.sources.forget_before(ORIGIN)
    seen.log_win(1003, term=1003)
    election = seen.election(1003.1, term=1003)
    assert len(election.events) <= MAX_EVENTS_PER_ELECTION
    assert len(election.events) + election.context.events_left_out == 1004
    assert (election.events[1].term, election.events[-2].kind) == (3, "win")
    assert "1001 terms" in explanation_text(election)
    assert sum(len(limited.events) for limited in with_run_limit([election] * 100)) <= MAX_EVENTS_PER_RUN


def test_late_events_do_not_move_an_election_into_the_next_run():
    next_run = RunTimeline()
    next_run.add_event(ElectionEventsAdded(ObservedElection().election(1.0)))
    assert next_run.elections == []


def test_confmans_setting_is_named_only_while_its_log_has_no_votes():
    seen = ObservedElection(library=RaftLibrary.DOTNEXT)
    assert DOTNEXT_VOTES_SETTING not in hidden_votes_text(seen.election(1.1))
    seen.log_win(1.0)
    assert DOTNEXT_VOTES_SETTING in hidden_votes_text(seen.election(1.1))
    seen.log(0.995, C, "vote", 3, peer=B)
    assert hidden_votes_text(seen.election(1.1)) == ""


LINES = st.fixed_dictionaries(
    {
        "at_s": st.floats(-4, 6),
        "node": st.sampled_from(NODES),
        "kind": st.sampled_from(ElectionEventKind),
        "term": st.none() | st.integers(1, 5),
        "peer": st.none() | st.sampled_from(NODES),
        "reason": st.sampled_from(["", "older_log", "higher_term", "kill", "heal"]),
        "uncertainty_s": st.sampled_from([0.0, 0.1, 2.0]),
    }
)


@given(st.lists(LINES, max_size=15), st.sampled_from([None, "kill", "isolate"]))
def test_any_lines_leave_the_measurements_alone_and_give_phases_up_to_the_first_write(lines, fault):
    seen = ObservedElection(fault, RaftLibrary.DOTNEXT)
    plain = seen.election(5.0, term=4)
    for line in lines:
        seen.log(**line)
    election = seen.election(5.0, term=4)
    assert replace(election, events=plain.events, context=plain.context, diagnosis=plain.diagnosis) == plain
    assert all(first.at_s <= second.at_s for first, second in pairwise(election.events))
    assert all(election_event_text(event, election, NAMES) for event in election.events)
    assert sum(abs(phase.seconds) for phase in phases_of(election)) == pytest.approx(5.0)
    assert explanation_text(election, NAMES).count(". ") <= 1
