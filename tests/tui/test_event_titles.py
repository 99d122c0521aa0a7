"""The event log has one short line for each event, and enter opens the rest."""

import re
from dataclasses import replace

import pytest

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.findings.health_finding import Severity
from confman_tui.cluster.health.findings.of_members import SlowFsync
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.cluster.states import Fact, FactKind
from confman_tui.history.write_verdict import Verification
from confman_tui.session import events
from confman_tui.tui.state.event_log import log_line_for
from confman_tui.tui.state.ongoing import present_level
from confman_tui.tui.state.ui_state import initial_state
from tests.support import screen_story as story
from tests.support.screen import open_screen

NAMES = NodeNames({node: f"node-{number}" for number, node in enumerate(story.NODES, 1)})
ROOM_AT_120_COLUMNS = 29
STALE = events.FactObserved(
    Fact(
        FactKind.STALE_LEADER, story.START + 57, story.NODES[0], 6, "no majority follows it, and it may serve old data"
    )
)


def story_events():
    yield from (event for _, event in story.election_run(story.START))
    yield from story.drill(story.START, rounds=4)
    for kind in FactKind:
        if not kind.changes_membership:
            yield events.FactObserved(Fact(kind, story.START, story.NODES[0], 12, "a detail of some length"))


def test_each_event_has_a_title_that_fits_a_narrow_log():
    lines = [line for event in story_events() if (line := log_line_for(event, NAMES, (), story.START))]
    assert len(lines) > 30
    shortest = [line.titles[-1] if line.titles else line.text for line in lines]
    assert [title for title in shortest if len(title) > ROOM_AT_120_COLUMNS] == []


def test_a_run_that_lost_writes_is_not_listed_as_passed_and_stays_red():
    result = story.result("write-10u", 10, story.START, story.START + 15)
    lost = replace(result, verification=replace(result.verification, lost=3))
    line = log_line_for(events.ScenarioEnded(lost), NAMES, (), story.START)
    assert line.titles[0] == "write-10u failed"
    assert present_level(line, initial_state(())) is events.Level.ERROR


@pytest.mark.parametrize(
    ("verification", "title"),
    [
        (Verification(acknowledged=9, checked=9, stale=2), "0 lost, 2 stale at first"),
        (Verification(acknowledged=9, checked=9, read_errors=1), "0 lost, 1 read error"),
        (Verification(acknowledged=9, checked=9, stale=2, lost=1), "1 write lost"),
        (Verification(acknowledged=9, checked=5, unread=4), "writes not checked"),
        (Verification(acknowledged=9, asked=False), "writes not verified"),
    ],
)
def test_a_read_back_is_listed_by_what_it_found(verification, title):
    assert log_line_for(events.VerificationEnded("write-1u", verification), NAMES, (), story.START).titles[-1] == title


def test_the_end_of_a_drills_load_does_not_say_that_the_drill_passed():
    ended = events.ScenarioEnded(story.result("drill", 10, story.START, story.START + 15))
    assert log_line_for(ended, NAMES, (), story.START).titles == ("the drill's load ended",)


def test_a_health_finding_is_amber_for_as_long_as_it_lasts():
    slow = SlowFsync(members=("node-2",), severity=Severity.WARNING, p99_ms=80.0, limit_ms=10.0)
    health = ClusterHealth(story.START, (), (slow,))
    line = log_line_for(events.HealthChanged(health, raised=(slow,)), NAMES, (), story.START)
    assert line.titles[0] == "node-2: slow fsync"
    state = initial_state(())
    state.health = health
    assert present_level(line, state) is events.Level.WARNING
    state.health = replace(health, findings=())
    assert present_level(line, state) is events.Level.INFO


@pytest.mark.heavy
@pytest.mark.parametrize("size", [(120, 40), (200, 50)], ids=str)
async def test_each_event_has_one_line_to_the_second_and_enter_opens_the_rest(tmp_path, size):
    async with open_screen(tmp_path, size, found=False) as board:
        await board.play(story.election_run(story.START))
        await board.emit(STALE)
        await board.drawn()
        box = board.app.dashboard.log_pane.content_region
        rows = [row for line in board.lines()[box.y : box.bottom] if (row := line[box.x : box.right].strip())]
        assert len(rows) >= 5
        assert all(re.fullmatch(r"\d\d:\d\d:\d\d . [^…]+", row) for row in rows), rows
        assert "no majority" not in board.text()

        await board.press("shift+tab", "enter")
        await board.drawn()
        assert STALE.fact.detail in board.text()
        assert board.app.screen.pane.selected_line.source_event == STALE
        await board.press("enter")
        assert board.at_home()

        await board.press("M")
        await board.drawn()
        assert STALE.fact.detail in board.text()
