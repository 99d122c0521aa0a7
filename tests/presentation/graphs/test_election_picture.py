"""An election's picture shows what was observed, and the rest as unknown."""

import re
from itertools import pairwise

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.clients.shown_names import NodeNames
from confman_tui.elections.events import ElectionContext, ElectionEventKind, EventSource
from confman_tui.presentation.graphs.of_election import election_picture
from confman_tui.presentation.html.election_drawing import draw_election
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.pictured_elections import OLD, OTHER, WINNER, event, plain_election

NAMES = NodeNames({OLD: "old", WINNER: "winner", OTHER: "other"})
NO_WRITES_TRIED = {"first_write_s": None, "without_writes_s": None}
NO_WINNER = {**NO_WRITES_TRIED, "new_leader": None, "term_after": None, "serving_s": None, "events": ()}


def picture_of(election, now=None):
    return election_picture(election, 1, 2, NAMES, now)


def states(election):
    return {lane.label: [span.state for span in lane.spans] for lane in picture_of(election).lanes}


def test_each_node_and_the_writes_have_a_lane():
    assert states(plain_election()) == {
        "old": ["leader", "down"],
        "winner": ["follower", "has not noticed yet", "candidate", "leader"],
        "other": ["follower", "has not noticed yet", "no leader", "follower"],
        "writes": ["writes succeed", "write downtime", "writes succeed"],
    }


def test_followers_have_nothing_to_notice_before_the_fault():
    spans = [span for lane in picture_of(plain_election()).lanes for span in lane.spans]
    assert {span.start_s for span in spans if span.state == "has not noticed yet"} == {0.0}


def test_without_events_only_the_two_leaders_are_known():
    lanes = states(plain_election(events=()))
    assert lanes["old"] == ["leader", "unknown"]
    assert lanes["winner"] == ["unknown", "leader"]
    assert lanes["other"] == ["unknown"]


def test_metrics_give_a_mark_but_no_state():
    election = plain_election(events=(event(1.0, OTHER, "campaign", "metrics"),))
    assert states(election)["other"] == ["unknown"]
    assert [symbol.label for symbol in picture_of(election).legend_symbols] == ["campaign"]


def test_a_node_that_was_absent_before_does_not_follow_the_old_leader():
    election = plain_election(events=(), context=ElectionContext(absent=(OTHER,)))
    assert states(election)["other"] == ["unresponsive"]


@pytest.mark.parametrize(
    ("fault", "undo", "state"),
    [("kill", "restart", "down"), ("pause", "resume", "unresponsive"), ("isolate", "heal", "cut off")],
)
def test_a_node_that_returns_is_unknown_until_it_names_a_leader(fault, undo, state):
    events = (
        event(0.0, OLD, "fault", "fault", reason=fault),
        event(1.0, OLD, "fault", "fault", reason=undo),
        event(1.5, OLD, "follow", peer=WINNER),
    )
    assert states(plain_election(events=events))["old"] == ["leader", state, "unknown", "follower"]


def test_writes_are_unknown_if_none_were_tried():
    assert states(plain_election(**NO_WRITES_TRIED))["writes"] == ["unknown"]


def test_too_few_writes_do_not_show_that_there_was_no_downtime():
    election = plain_election(without_writes_s=None, write_uncertainty_s=0.7)
    assert "unknown" in states(election)["writes"]
    assert picture_of(election).title_parts[-1] == "write downtime unknown"


def test_the_margin_of_error_is_not_drawn_as_writes_after_the_fault():
    assert picture_of(plain_election()).lanes[-1].spans[0].end_s == 0.0


def test_downtime_that_began_long_before_fills_the_start_of_the_lane():
    election = plain_election(without_writes_s=61.45)
    assert states(election)["writes"] == ["write downtime", "writes succeed"]
    first = picture_of(election).rows[0]
    assert (first.time, first.text) == ("-60.00 s", "write downtime begins about now")
    assert not any("begins" in row.text for row in picture_of(plain_election()).rows)


def test_only_downtime_and_stall_are_outside_the_phases_and_the_list():
    election = plain_election(without_writes_s=61.45, client_stall_s=7.0, stalled_users=3, recover90_s=9.0)
    picture = picture_of(election)
    texts = " ".join((*picture.title_parts, picture.explanation, *picture.details, *picture.notes))
    assert re.findall(r"[\d.]+(?: ± [\d.]+)? s\b", texts)[1:] == ["7.00 s"]
    assert (picture.rows[-1].time, picture.rows[-1].text[:26]) == ("9.00 s", "throughput is back at 90 %")
    for lane in picture.lanes:
        assert all(picture.rows[mark.row].event.kind is mark.kind for mark in lane.marks)


def test_a_stall_that_outlasts_the_downtime_comes_first_and_is_not_drawn_as_success():
    election = plain_election(client_stall_s=7.06, stalled_users=10, stuck_writes=10, stuck_s=7.0, stuck_on=OTHER)
    picture = picture_of(election)
    assert picture.explanation.startswith("Earlier writes hung on other after new ones succeeded. ")
    assert "Main delay" not in picture.explanation
    assert states(election)["writes"] == ["writes succeed", "write downtime", "client stall", "writes succeed"]
    assert "client stall" in [label for _, label in draw_election(picture).legend]


def test_a_long_stall_without_stalled_writes_gets_no_cause():
    election = plain_election(client_stall_s=7.06, stalled_users=10)
    assert "stalled" not in picture_of(election).explanation
    assert "client stall" in states(election)["writes"]
    assert "client stall" not in states(plain_election(client_stall_s=1.6, stalled_users=10))["writes"]


@pytest.mark.parametrize("stall_s", [2.2, 7.06])
def test_the_time_axis_includes_the_stall_but_no_node_is_drawn_beyond_its_events(stall_s):
    picture = picture_of(plain_election(client_stall_s=stall_s, stalled_users=10))
    *of_nodes, of_writes = picture.lanes
    assert stall_s < picture.end_s == of_writes.spans[-1].end_s
    assert {lane.spans[-1].end_s for lane in of_nodes} == {picture_of(plain_election()).end_s}


def test_an_election_of_an_early_release_has_its_steps_in_the_list():
    rows = picture_of(plain_election(events=(), serving_s=1.4)).rows
    assert [(row.time, row.text) for row in rows[:2]] == [
        ("1.40 s", "serves as the leader"),
        ("1.45 s", "first write acknowledged"),
    ]


@pytest.mark.parametrize(
    ("changes", "title"),
    [
        ({}, "old → winner · term 6 → 7 · write downtime 1.44 ± 0.02 s"),
        ({**NO_WRITES_TRIED, "term_before": None, "term_after": None}, "old → winner · serving after 1.50 s"),
        (NO_WINNER, "old → no winner · term 6"),
    ],
)
def test_the_title_has_only_what_is_known(changes, title):
    assert " · ".join(picture_of(plain_election(**changes)).title_parts) == f"Election 1 of 2 · {title}"


def test_a_leader_that_stayed_in_its_term_is_not_titled_an_election():
    title = " · ".join(picture_of(plain_election(**NO_WRITES_TRIED, new_leader=OLD, term_after=6)).title_parts)
    assert title == "Leader stall 1 of 2 · old is still the leader · term 6 · serving after 1.50 s"


def test_an_ongoing_election_is_drawn_until_now():
    election = plain_election(**NO_WINNER)
    picture = picture_of(election, election.origin + 3.0)
    assert picture.end_s == 3.0
    assert picture.title_parts[1:] == ("old → electing", "term 6", "for 3.00 s")


def test_of_two_marks_in_one_place_the_more_important_is_drawn():
    svg = draw_election(picture_of(plain_election())).svg
    assert "◆7" in svg
    assert "○" not in svg


ANY_EVENT = st.builds(
    event,
    st.floats(-5, 5),
    st.sampled_from([OLD, WINNER, OTHER, None]),
    st.sampled_from(ElectionEventKind),
    st.sampled_from(EventSource),
    reason=st.sampled_from(["", *FaultKind]),
)


@given(st.lists(ANY_EVENT, max_size=8))
def test_any_events_give_lanes_without_gaps(events):
    picture = picture_of(plain_election(events=tuple(events)))
    for lane in picture.lanes:
        assert (lane.spans[0].start_s, lane.spans[-1].end_s) == (picture.start_s, picture.end_s)
        assert all(before.end_s == after.start_s for before, after in pairwise(lane.spans))
        assert all(0.0 <= picture.share(mark.at_s) <= 1.0 for mark in lane.marks)
