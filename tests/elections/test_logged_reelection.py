"""Without terms, the logs can show that a leader which only seemed to stall was elected again."""

from dataclasses import replace

import pytest

from confman_tui.elections.election import ElectionCause, cause_counts
from confman_tui.elections.events import ElectionEventKind as Kind
from confman_tui.elections.events import LoggedEvent, RaftLibrary
from confman_tui.elections.record.sources import ElectionSources
from confman_tui.elections.text.explanation import explanation_text
from confman_tui.results.timeline.incident_text import election_outcome_text
from confman_tui.results.timeline.watch_summary import WatchSummary
from tests.support.election_stories import OLD, ORIGIN, WINNER, plain_election

STALL = replace(plain_election(), fault=None, cause=None, new_leader=OLD, term_before=None, term_after=None, events=())


@pytest.mark.parametrize(
    ("node", "kind", "after_s", "elections"),
    [
        (WINNER, Kind.WIN, 1.0, 1),
        (OLD, Kind.STEP_DOWN, 1.0, 1),
        (WINNER, Kind.PRE_VOTE, 1.0, 0),
        (OLD, Kind.WIN, -2.0, 0),
    ],
    ids=["win", "step-down", "pre-vote", "the win that began its leadership"],
)
def test_a_late_log_line_turns_a_stall_into_an_election(node, kind, after_s, elections):
    summary = WatchSummary()
    summary.add(STALL)
    sources = ElectionSources("vault")
    sources.add_logged([LoggedEvent(ORIGIN + after_s, node, kind, RaftLibrary.HASHICORP, "")])
    election = sources.with_events(STALL)
    summary.relabel(election)
    assert election.stalled == (not elections)
    assert cause_counts([election])[ElectionCause.UNKNOWN] == sum(summary.election_counts.values()) == elections


@pytest.mark.parametrize("is_power_cut", [False, True])
def test_no_leader_stays_through_a_power_cut_although_its_term_may_be_the_same(is_power_cut):
    killed = plain_election()
    fault = replace(killed.fault, power_cut=is_power_cut)
    election = replace(killed, fault=fault, new_leader=OLD, term_after=killed.term_before)
    assert ("stayed the leader" in explanation_text(election)) != is_power_cut
    assert ("leads again" in election_outcome_text(election)) != is_power_cut
