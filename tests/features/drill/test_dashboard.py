"""The drill on the dashboard."""

import re
from dataclasses import replace

import pytest
from textual.widgets import Input, OptionList

import tests.support.settling
import tests.support.style_sheets  # noqa: F401 - as in tests/tui/conftest.py
from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import NodeState
from confman_tui.features.drill.dashboard.dialogs import RoundsDialog
from confman_tui.features.drill.dashboard.form import DrillDialog
from confman_tui.features.drill.dashboard.steps import with_round
from confman_tui.features.drill.model import DrillRound
from confman_tui.features.drill.request import DrillRequest
from confman_tui.session.events import (
    ClusterChanged,
    FaultCaused,
    Phase,
    PhaseChanged,
    SampleRecorded,
    ScenarioEnded,
    ScenarioStarted,
)
from confman_tui.settings.faults.kinds import ALL_FAULTS, FaultKind
from confman_tui.settings.resolution import resolve
from confman_tui.tui.screens.confirm import ConfirmDialog
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.state.steps import ListedStep
from tests.support import screen_story
from tests.support.health import view_of
from tests.support.screen import open_screen
from tests.support.waiting import until


@pytest.mark.parametrize(
    ("changes", "downtime", "tone"),
    [
        ({}, "0.50 s", "plain"),
        ({"downtime": (2.0, 0.01)}, "2.00 s", "bad"),
        ({"downtime": (0.9, 0.4)}, "0.90 ± 0.40 s", "warn"),
        ({"judged": False}, "unknown", "warn"),
        ({"no_return": "did not respond"}, "0.50 s", "bad"),
    ],
)
def test_a_round_is_marked_unless_it_is_known_to_be_within_the_limit(changes, downtime, tone):
    round_ = replace(DrillRound(1, 3, None, True, "", None, downtime=(0.5, 0.01)), **changes)
    step = with_round(ListedStep("round 1", {}, 0, 10), round_, NO_NAMES, 1.0)
    assert (step.cells["downtime"], step.tone) == (downtime, tone)


@pytest.mark.heavy
async def test_e_starts_the_drill_and_v_shows_it(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.press("v")
        assert board.toasts() == ["No drill has been run yet."]
        await board.press("e")
        assert isinstance(board.app.screen, DrillDialog)
        await board.press("escape")
        assert board.asked("begin") == []
        await board.press("e", "enter")
        await until(lambda: bool(board.asked("begin")), "the drill")
        assert board.asked("begin") == [("begin", DrillRequest(FaultKind.KILL, 5))], "the settings'"
        await board.emit(PhaseChanged(Phase.ROUNDS, board.clock.now), *screen_story.drill(board.clock.now, rounds=2))
        assert isinstance(board.app.screen, RoundsDialog), "the verdict opens by itself"
        await board.drawn()
        text = board.text()
        assert "passed · median write downtime 1.62 s; 2 of 3 rounds" in text
        assert "inconclusive: too few writes" in text
        await board.press("escape", "v")
        assert isinstance(board.app.screen, RoundsDialog)


@pytest.mark.heavy
async def test_a_drill_that_must_be_confirmed_is_described(tmp_path):
    async with open_screen(tmp_path) as board:
        board.session.needs_confirmation = True
        await board.press("e", "enter")
        await until(lambda: isinstance(board.app.screen, ConfirmDialog), "the question")
        await board.pilot.pause()
        text = board.text()
        assert "Start the drill?" in text
        assert "5 rounds under write load: kill the leader" in text
        assert "pid 4711" in text
        await board.press("y")
        assert board.asked("begin") == [("begin", DrillRequest(FaultKind.KILL, 5))]


@pytest.mark.parametrize(
    ("change", "why", "needed"),
    [
        (replace(screen_story.configuration(), demo=False, faults=()), "start with --fault-cmd", "--fault-cmd"),
        (
            ClusterChanged(view_of("Lfl", screen_story.START + 3), 0.0),
            "at least three voters, not 2",
            "at least three voters",
        ),
    ],
    ids=["remote", "two"],
)
async def test_the_drill_is_not_offered_where_it_is_refused(change, why, needed, tmp_path):
    async with open_screen(tmp_path) as board:
        assert "measures failover" in board.text()
        await board.emit(change)
        assert f"election drill    needs {needed}" in board.text()
        await board.after_a_run()
        assert "drill" not in {hint.action for hint in board.app.key_hints()}
        await board.press("e")
        assert board.at_home()
        assert why in board.toasts()[-1]


async def test_a_drill_that_lacks_a_node_says_which(tmp_path):
    async with open_screen(tmp_path) as board:
        down = screen_story.view(board.clock.now, states={1: NodeState.REFUSED})
        await board.emit(ClusterChanged(down, 0.0))
        await board.press("e")
        assert board.toasts() == ["A drill needs every node: :6200 is down; r brings it back."]
        await board.emit(ClusterChanged(screen_story.view(board.clock.now, states={2: NodeState.NOT_READY}), 0.0))
        await board.press("e")
        assert board.toasts()[-1] == "A drill needs every node: :6300 is not ready."
        await board.emit(ClusterChanged(down, 0.0))
        assert board.app.state.config is not None
        await board.emit(replace(board.app.state.config, demo=False, faults=ALL_FAULTS))
        await board.press("e")
        assert board.toasts()[-1] == "A drill needs every node: :6200 is down.", "whose is it?"
        await board.emit(FaultCaused(Fault(FaultKind.KILL, screen_story.NODES[1], board.clock.now)))
        await board.press("e")
        assert board.toasts()[-1] == "A drill needs every node: :6200 is down; r brings it back."
        assert board.asked("begin") == []


@pytest.mark.heavy
async def test_the_drills_key_is_back_once_a_killed_node_has_been_restarted(tmp_path):
    async with open_screen(tmp_path, (120, 40)) as board:
        start = board.clock.now
        story = [event for _, event in screen_story.election_run(start)]
        await board.emit(*story, PhaseChanged(Phase.IDLE, start + 58))
        await board.drawn()
        assert "e drill" not in board.usable_keys()
        restart = Fault(FaultKind.RESTART, screen_story.NODES[0], start + 59)
        await board.emit(FaultCaused(restart), ClusterChanged(screen_story.view(start + 60, leader=1, term=7), 0.0))
        await board.drawn()
        assert "e drill" in board.usable_keys()
        assert "k kill leader" in board.usable_keys()


@pytest.mark.heavy
async def test_the_drill_has_a_row_while_it_runs_and_afterwards(tmp_path):
    for size in ((120, 40), (60, 20)):
        async with open_screen(tmp_path, size) as board:
            now = board.clock.now
            started = ScenarioStarted("drill", now, 10, None, 101, 1024)
            sample = SampleRecorded("drill", screen_story.sample(now, 200), screen_story.NODES[0], 6)
            await board.emit(PhaseChanged(Phase.ROUNDS, now), started, sample)
            rate = f"{screen_story.sample(now, 200).ok:.1f}"
            assert ("▸ drill  " if size == (120, 40) else "▸ no check failed · round 1") in board.text()
            assert rate in board.text()
            ended = replace(screen_story.result("drill", 10, now, now + 1), name="drill")
            await board.emit(ScenarioEnded(ended), PhaseChanged(Phase.IDLE, now + 1))
            assert not any("▸ drill  " in line for line in board.lines())
            assert "✓ drill passed" in board.text()
            if size == (120, 40):
                assert re.search(r"✓ drill +\d* +1\.0 s", board.text())
                place = next(y for y, line in enumerate(board.lines()) if re.search(r"✓ drill  ", line))
                table = board.app.dashboard.table
                await board.pilot.click(table, offset=(20, place - table.region.y))
            else:
                await board.press("enter")
            await board.pilot.pause()
            assert str(board.app.screen.query_one(Box).border_title) == "drill"


@pytest.mark.heavy
async def test_e_asks_for_fault_and_rounds(tmp_path):
    async with open_screen(
        tmp_path, settings=resolve("drill", {"demo": True, "fault": "pause", "rounds": "3"}, {}).settings
    ) as board:
        await board.press("e", "down", "tab", "0", "enter")
        assert "rounds: 0 is outside 1 to 1000" in board.text()
        await board.press("backspace", "7", "enter")
        await until(lambda: bool(board.asked("begin")), "the drill")
        assert board.asked("begin") == [("begin", DrillRequest(FaultKind.ISOLATE, 7))]
        await board.press("e")
        assert board.app.screen.query_one(Input).value == "7", "what was chosen last"
        assert board.app.screen.query_one(OptionList).highlighted == 2
