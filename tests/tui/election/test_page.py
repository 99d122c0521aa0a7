"""The layout of an election: its marks, and that any pane has room for all of it."""

from dataclasses import replace

import pytest

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.states import ClusterView, NodeState
from confman_tui.core.text.glyphs import ASCII_TABLE, CONSOLE_TABLE
from confman_tui.elections.diagnosis.causes import DiagnosedCause, ElectionDiagnosis, Symptom, SymptomKind
from confman_tui.elections.events import ElectionContext, ElectionEventKind
from confman_tui.presentation.graphs.election_lanes import MARK_SYMBOLS, LaneState, with_present_state
from confman_tui.presentation.graphs.of_election import election_picture, phase_text
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.election.lanes import SPAN_GLYPHS, LaneDrawing
from confman_tui.tui.election.page import election_page, event_lines, most_important_lines
from tests.support import screen_story
from tests.support.election_stories import ORIGIN, OTHER, in_progress, logged, plain_election, split_vote

LOOK = ThemeStyles(True)
NAMES = {f"http://127.0.0.1:6{number}00": f"node-{number}" for number in range(1, 10)}


def picture_of(election):
    return election_picture(election, 1, 1, NodeNames(NAMES))


def crowded_picture():
    """Nine nodes, many campaigns, and every kind of note."""
    election = split_vote()
    campaigns = [logged(term / 100, OTHER, ElectionEventKind.CAMPAIGN, term) for term in range(1, 100)]
    slow = Symptom(SymptomKind.SLOW_FSYNC, OTHER, 4.0, 0.003)
    return picture_of(
        replace(
            election,
            fault=None,
            diagnosis=ElectionDiagnosis(
                (DiagnosedCause.SLOW_DISK,), OTHER, (slow, Symptom(SymptomKind.UNAWARE, OTHER))
            ),
            client_stall_s=7.0,
            recover90_s=9.0,
            events=(*campaigns, *election.events[-3:]),
            context=ElectionContext(tuple(NAMES), voters=9, events_left_out=12),
        )
    )


def page_of(picture, width, height):
    return election_page(picture, event_lines(picture, width, LOOK), 0, width, height, LOOK)


def test_a_node_that_was_cut_off_before_is_not_drawn_as_a_follower():
    election = plain_election()
    picture = picture_of(replace(election, context=replace(election.context, cut_off=(OTHER,))))
    (lane,) = (lane for lane in picture.lanes if lane.node == OTHER)
    assert lane.spans[0].state is LaneState.CUT_OFF


def test_the_lane_of_a_node_that_is_not_polled_stays_unknown():
    election = in_progress(plain_election())
    (lane,) = (lane for lane in picture_of(election).lanes if lane.node == OTHER)
    assert with_present_state(lane, election, ClusterView(ORIGIN, ()), None) == lane


def test_a_campaign_and_its_win_in_one_column_are_both_drawn():
    drawing = LaneDrawing(picture_of(plain_election()), 78, LOOK)
    assert "┄◆7★━" in drawing.lanes()[1].plain
    legend = " ".join(line.plain for line in drawing.legend())
    assert "◆ campaign" in legend
    assert "timeout" not in legend, "its mark had no room"


def test_an_ongoing_election_shows_what_the_latest_polls_and_writes_say_and_no_more():
    election = in_progress(plain_election())
    lanes = election_picture(election, 1, 1, NodeNames(NAMES), ORIGIN + 1).lanes

    def last_states(view, downtime):
        return [with_present_state(lane, election, view, downtime).spans[-1].state for lane in lanes]

    view = screen_story.view(ORIGIN + 1, states={2: NodeState.THROTTLED})
    observed = [LaneState.DOWN, LaneState.FOLLOWS_OLD_LEADER, LaneState.UNKNOWN, LaneState.NO_WRITES]
    assert last_states(view, WriteWindow(ORIGIN, None, 0.0)) == observed
    assert set(last_states(None, None)[1:]) == {LaneState.UNKNOWN}


def test_a_split_vote_shows_both_campaigns_and_rejections():
    _, winner, other, _ = LaneDrawing(picture_of(split_vote()), 78, LOOK).lanes()
    assert "◆7✗" in winner.plain
    assert "◆7✗" in other.plain


@pytest.mark.parametrize(("width", "height"), [(38, 8), (58, 18), (78, 22), (118, 38), (198, 48)])
def test_a_crowded_election_fits_and_loses_nothing(width, height):
    picture = crowded_picture()
    page = page_of(picture, width, height)
    assert len(page.above) + 1 + page.list_rows + len(page.below) == height
    lines = [*page.above, *(line.content for line in page.listed), *page.below]
    assert max(line.cell_length for line in lines) <= width
    text = " ".join(" ".join(line.plain for line in lines).split())
    for expected in (picture.explanation, picture.advice, picture.hidden_votes, *picture.notes):
        assert text.count(expected) == 1, expected
    for expected in (
        "node-9",
        "node-3 did not hear of its successor",
        "a faster disk",
        "client stall 7.00 s",
        "90 %",
        "12 events",
    ):
        assert text.count(expected) == 1, expected


def test_a_short_list_has_the_fault_the_win_and_the_first_write():
    picture = picture_of(split_vote())
    page = replace(page_of(picture, 78, 22), list_rows=3)
    kinds = [picture.rows[line.entry].event.kind for line in most_important_lines(page, picture)]
    assert kinds == [ElectionEventKind.FAULT, ElectionEventKind.WIN, ElectionEventKind.FIRST_WRITE]


@pytest.mark.parametrize("width", [58, 78, 118, 198])
@pytest.mark.parametrize("election", [plain_election, split_vote])
def test_a_label_below_the_ruler_is_tied_to_its_phase(election, width):
    picture = picture_of(election())
    drawing = LaneDrawing(picture, width, LOOK)
    ruler, *below = (line.plain for line in drawing.phase_ruler())
    assert max(map(len, below)) <= width
    for phase in picture.phases:
        label = phase_text(phase)
        if label in ruler:
            continue
        (line,) = (line for line in below if label in line)
        tie = line.index(label) - 2 if f"└ {label}" in line else line.index(f"{label} ┘") + len(label) + 1
        assert drawing.column_of(phase.start_s) <= tie - drawing.indent <= drawing.column_of(phase.end_s) + 1


def test_nine_lanes_stay_above_the_events_at_80_by_24():
    page = page_of(crowded_picture(), 78, 22)
    assert set(NAMES.values()) <= {line.plain.partition("  ")[0] for line in page.above}
    assert page.list_rows >= 4


@pytest.mark.parametrize("table", [{}, ASCII_TABLE, CONSOLE_TABLE], ids=["Unicode", "ASCII", "console"])
def test_the_glyphs_of_a_nodes_lane_differ_without_colour(table):
    of_writes = (LaneState.WRITES, LaneState.NO_WRITES, LaneState.STALL)
    glyphs = [glyph for state, glyph in SPAN_GLYPHS.items() if state not in of_writes]
    glyphs += [symbol.glyph for symbol in MARK_SYMBOLS.values()]
    shown = sorted(glyph.translate(table) for glyph in glyphs)
    assert shown == sorted(set(shown))
