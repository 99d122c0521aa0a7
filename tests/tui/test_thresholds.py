"""The row of thresholds: there only where something is demanded, at every size; in the details, and after the run."""

from dataclasses import replace

import pytest

from confman_tui.results.model import ThresholdOutcome, ThresholdState, Unit
from confman_tui.session.events import (
    Phase,
    PhaseChanged,
    SampleRecorded,
    ScenarioEnded,
    ScenarioStarted,
    ThresholdsChanged,
)
from confman_tui.tui.base_app import Panes
from tests.support import screen_story
from tests.support.screen import open_screen

START = screen_story.START + 3
SIZES = [(60, 20), (60, 24), (80, 24), (100, 24), (120, 40), (160, 50), (200, 60)]

FAST = ThresholdOutcome("write.p(99)<50ms", ThresholdState.PASSED, Unit.MICROSECONDS, 50_000, 48_100)
SLOW = replace(FAST, state=ThresholdState.FAILED, value=61_200)
WINDOW = ThresholdOutcome("write.p(99)[10s]<80ms", ThresholdState.PENDING, Unit.MICROSECONDS, 80_000)
LOST = ThresholdOutcome("lost.count==0", ThresholdState.PENDING, Unit.COUNT, 0)
NONE_LOST = replace(LOST, state=ThresholdState.PASSED, value=0)
UNKNOWN = replace(LOST, state=ThresholdState.UNKNOWN, why="no writes were verified")


async def running(board, *thresholds, broken=()):
    """A run of write-10u in its third second, with these thresholds."""
    await board.emit(PhaseChanged(Phase.RUNNING, START), ScenarioStarted("write-10u", START, 10, 15.0, 100, 1024))
    for second in (1, 2, 3):
        board.clock.now = START + second
        changes = [ThresholdsChanged("write-10u", START + second, thresholds, broken if second == 3 else ())]
        sample = screen_story.sample(START + second - 1, 200)
        await board.emit(
            *(changes if thresholds else ()), SampleRecorded("write-10u", sample, screen_story.NODES[0], 6)
        )
    board.app.draw(Panes.ALL)
    await board.pilot.pause()


def row(board):
    """The line of thresholds; empty where there is none."""
    pane = board.app.dashboard.threshold_row
    return board.lines()[pane.region.y].strip() if pane.display else ""


@pytest.mark.heavy
async def test_the_row_is_shown_at_every_size_and_overlaps_nothing(tmp_path):
    async with open_screen(tmp_path) as board:
        for size in SIZES:
            await board.pilot.resize_terminal(*size)
            await running(board)
            assert row(board) == ""
            graphs = board.app.dashboard.timeline.region.height
            await running(board, SLOW, WINDOW, LOST)
            said = row(board)
            assert said.startswith("✖ write.p(99)<50ms: 61.2 ms")
            if size[0] >= 100:
                assert "… write.p(99)[10s]<80ms: not yet   … lost.count==0: not yet" in said
            else:
                assert "and " in said
                assert said.endswith(" … not yet")
            check_panes(board, size[1])
            # something new without thresholds: the screen is as it was
            await running(board)
            assert row(board) == ""
            assert board.app.dashboard.timeline.region.height == graphs


def check_panes(board, height):
    """They fit the screen, apart from one another, and the graph is there."""
    dashboard = board.app.dashboard
    panes = [pane for pane in dashboard.children if pane.display and pane.region.area]
    assert sum(pane.region.height for pane in panes) <= height
    for at, pane in enumerate(panes):
        assert not any(pane.region.overlaps(other.region) for other in panes[at + 1 :])
    assert dashboard.timeline.region.height >= 5


async def test_below_the_least_size_there_is_none(tmp_path):
    async with open_screen(tmp_path, (50, 14)) as board:
        await running(board, SLOW)
        assert row(board) == ""


@pytest.mark.heavy
async def test_many_on_a_narrow_screen_show_the_broken_ones_and_count_the_others(tmp_path):
    async with open_screen(tmp_path, (60, 24)) as board:
        others = [replace(FAST, expression=f"write.p({percent})<50ms") for percent in range(90, 99)]
        await running(board, *others, LOST, SLOW)
        assert row(board) == "✖ write.p(99)<50ms: 61.2 ms   and 1 … not yet, 9 ✔ passed"
        await running(board, *others, replace(FAST, with_timeouts=2e6), SLOW)
        assert row(board) == "✖ write.p(99)<50ms: 61.2 ms   and 1 ▲ passed, 9 ✔ passed"
        long = replace(SLOW, expression="write-stress-10u: elections.first_write.p(99.99)<1234ms abort")
        await running(board, long)
        assert row(board) == "✖ elections.first_write.p(99.99)<1234ms: 61.2 ms"
        await running(board, replace(long, value=None, expression="x" * 80))
        assert row(board).endswith("…")


async def test_a_broken_threshold_is_reported_once_in_a_note_and_in_the_log(tmp_path):
    async with open_screen(tmp_path) as board:
        await running(board, SLOW, broken=(SLOW,))
        words = "write-10u: threshold write.p(99)<50ms failed: 61.2 ms"
        assert board.toasts() == [words]
        assert [line.text for line in board.app.state.log.lines if "threshold" in line.text] == [words]


@pytest.mark.heavy
async def test_after_the_run_the_row_stays_and_the_verdict_counts_them(tmp_path):
    async with open_screen(tmp_path, (200, 60)) as board:
        await running(board, FAST, LOST)
        result = replace(screen_story.result("write-10u", 10, START, START + 15), thresholds=(SLOW, NONE_LOST))
        await board.emit(ScenarioEnded(result), PhaseChanged(Phase.IDLE, START + 16))
        board.app.draw(Panes.ALL)
        await board.pilot.pause()
        assert row(board).startswith("✖ write.p(99)<50ms: 61.2 ms   ✔ lost.count==0: 0  ")
        assert "✗ write-10u failed (threshold failed)" in board.text()
        held = board.app.state.row("write-10u")
        assert held is not None
        assert held.verdict is not None
        assert str(held.verdict) == "failed: threshold failed"


@pytest.mark.heavy
async def test_the_details_show_thresholds_during_and_after_the_run(tmp_path):
    async with open_screen(tmp_path) as board:
        await running(board, SLOW, WINDOW)
        board.app.open_row(board.app.state.row("write-10u"))
        await board.pilot.pause()
        text = " ".join(board.text().split())
        assert "Thresholds" in text
        assert "✖ write.p(99)<50ms failed at 61.2 ms" in text
        assert "… write.p(99)[10s]<80ms not yet" in text
        result = replace(screen_story.result("write-10u", 10, START, START + 15), thresholds=(SLOW, UNKNOWN))
        await board.emit(ScenarioEnded(result), PhaseChanged(Phase.IDLE, START + 16))
        await board.press("escape")
        board.app.open_row(board.app.state.row("write-10u"))
        await board.pilot.pause()
        text = " ".join(board.text().split())
        assert "✗ threshold lost.count==0 is unknown: no writes" in text
