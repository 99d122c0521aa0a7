"""Selecting, opening, comparing and reporting runs, rounds and trials, on the events of simulated sessions."""

import re
from dataclasses import replace

import pytest

from confman_tui.features.capacity.run import run_capacity_search
from confman_tui.features.drill.events import DrillRoundEnded
from confman_tui.features.drill.run import run_drill
from confman_tui.features.sweep.run import run_sweep
from confman_tui.session.events import Phase, PhaseChanged, ScenarioStarted, UsersChanged
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.tui.keys.keymap import name_of_shown_key
from confman_tui.tui.saved_runs.overview_dialog import ComparisonOverviewDialog
from confman_tui.tui.saved_runs.tasks import ReportPathDialog
from tests.support.screen import open_screen
from tests.support.simulation.stories import simulated_story, split_after
from tests.support.waiting import until

pytestmark = pytest.mark.heavy


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return tmp_path_factory.mktemp("table")


@pytest.fixture(scope="module")
def runs(folder):
    async def activity(session):
        for name, users in (("write-10u", 30), ("read-1u", 1), ("read-1u", 2), ("read-1u", 1)):
            session.settings = replace(session.settings, users=users)
            await run_scenarios_in_turn(session, [name])

    return simulated_story(folder, "--duration 2 --fresh", activity)


@pytest.fixture(scope="module")
def drill(tmp_path_factory):
    return simulated_story(tmp_path_factory.mktemp("drill"), "drill --rounds 3 --users 3", run_drill)


@pytest.fixture(scope="module")
def search(tmp_path_factory):
    async def activity(session):
        await run_scenarios_in_turn(session, ["write-10u"])
        await run_capacity_search(session, "write-10u", (), 2.0, 200)

    return simulated_story(tmp_path_factory.mktemp("search"), "--duration 1", activity)


@pytest.fixture
def series(tmp_path):
    line = "--users 2,3 --step 1 --repeat 2"
    return simulated_story(tmp_path, line, lambda session: run_scenarios_in_turn(session, ["write-10u", "read-1u"]))


@pytest.fixture
def sweep(tmp_path):
    return simulated_story(tmp_path, "sweep --entries 110,150 --duration 1", run_sweep)


async def shows(board, text):
    await board.drawn()
    await until(lambda: text in board.text(), text)


async def click(board, text, widget=None):
    await shows(board, text)
    region = (widget or board.app.screen).region
    lines = board.lines()
    y = next(y for y in reversed(region.line_range) if text in lines[y][region.x : region.right])
    await board.pilot.click(offset=(lines[y].index(text, region.x), y))
    await board.pilot.pause()


@pytest.mark.parametrize("size", [(80, 24), (120, 40), (200, 50)])
async def test_graphs_and_verdict_follow_the_selection(folder, runs, size):
    async with open_screen(folder, size, found=False) as board:
        before, after = split_after(runs, ScenarioStarted, 2)
        await board.play(before)
        await shows(board, "cluster · read-1u, started")
        await board.press("up")
        await board.play(after)
        await shows(board, "cluster · write-30u")
        assert "write-30u passed" in board.text()
        assert "read-1u passed" not in board.app.dashboard.verdict.render().plain
        assert board.app.window.fitted_run[2] == board.app.state.rows["write-10u"].result.outcome.ended
        await board.press("escape")
        assert board.app.window.fitted_run[0] == "read-1u"
        assert "read-1u passed" in board.app.dashboard.verdict.render().plain
        await click(board, "✓ write-30u", board.app.dashboard.table)
        await shows(board, "cluster · write-30u")
        assert board.at_home()
        await click(board, "✓ write-30u", board.app.dashboard.table)
        await shows(board, "C compare ·")


async def test_a_run_whose_graphs_are_gone_says_so(folder, runs):
    async with open_screen(folder, found=False) as board:
        await board.play(runs)
        await board.press("up")
        assert "no longer kept" not in board.text()
        await board.emit(*(PhaseChanged(phase, board.clock.now) for phase in (Phase.STARTING, Phase.IDLE)))
        await shows(board, "no longer kept")


async def test_no_pane_names_a_run_by_users_that_it_does_not_have(folder, runs):
    async with open_screen(folder, (200, 50), found=False) as board:
        await board.play(split_after(runs, ScenarioStarted, 1)[0])
        await shows(board, "write-30u started")
        assert "write-10u" not in board.text()
        await board.emit(UsersChanged("write-10u", board.clock.now, 33, 30))
        await shows(board, "cluster · write, started")
        assert "▸ write " in board.lines()[1]


@pytest.mark.parametrize("by_mouse", [False, True])
async def test_details_compare_with_the_previous_comparable_run_and_write_a_report(folder, runs, by_mouse):
    async with open_screen(folder, (80, 24), found=False) as board:

        async def use(offer):
            await shows(board, offer)
            await (click(board, offer) if by_mouse else board.press(name_of_shown_key(offer.split()[0])))

        copied = []
        board.app.copy_to_clipboard = copied.append
        await board.play(runs)
        await board.press("enter")
        await use("C compare")
        await until(lambda: isinstance(board.app.screen, ComparisonOverviewDialog))
        await shows(board, "p50 ms")
        assert "the runs are not comparable" not in board.text()
        assert "compared anyway" not in board.text()
        await use("esc close")
        await use("o report")
        await until(lambda: isinstance(board.app.screen, ReportPathDialog))
        await use("c copy the path")
        report = folder / "runs" / board.app.state.last_result.run_id / "report.html"
        assert copied == [str(report)]
        assert report.exists()


async def test_compare_says_why_it_cannot(folder, runs):
    async with open_screen(folder, found=False) as board:

        async def refusal(*keys):
            await board.drawn()
            board.app.clear_notifications()
            await board.press(*keys, "enter", "C")
            await until(lambda: set(board.toasts()) - {"Comparing…"})
            await board.press("escape")
            return board.toasts()[-1]

        before, after = split_after(runs, ScenarioStarted, 3)
        await board.play(before)
        assert "has not ended" in await refusal()
        assert "would slow the load" in await refusal("up")
        await board.play(split_after(after, ScenarioStarted, 1)[0][:-1])
        assert "no earlier run" in await refusal()
        assert "users: 1 against 2" in await refusal("down")


@pytest.mark.parametrize("size", [(58, 18), (120, 40)])
async def test_a_finished_round_opens_and_stays_selected_during_the_drill(tmp_path, drill, size):
    async with open_screen(tmp_path, size, found=False) as board:
        before, after = split_after(drill, DrillRoundEnded, 1)
        await board.play(before)
        await board.drawn()
        assert re.search(r"round 2 of 3[ ·]+about \d+ s left", board.text())
        await board.press("up")
        await board.play(split_after(after, DrillRoundEnded, 1)[0])
        await shows(board, "round 1: recovered")
        assert board.app.window.fitted_run[0] == "round 1"
        await board.press("enter")
        await shows(board, "drill · round 1 of 3")


async def test_trials_have_their_own_rows_and_no_dialog_covers_them(tmp_path, search):
    async with open_screen(tmp_path, found=False) as board:
        before, after = split_after(search, ScenarioStarted, 3)
        await board.play(before)
        await shows(board, "trial 2 of at most 40")
        assert board.at_home()
        await click(board, "trial 1", board.app.dashboard.table)
        await shows(board, "trial 1: ✔ sustained")
        await click(board, "trial 1", board.app.dashboard.table)
        await shows(board, "╭─ trial 1")
        await board.press("escape", "escape")
        await board.play(after)
        await shows(board, "capacity of write-10u")
        await board.press("escape", "up", "up", "up")
        await shows(board, "write-10u passed")
        assert not board.app.state.rows["write-10u"].result.is_trial


@pytest.mark.parametrize("size", [(80, 24), (120, 40)])
async def test_the_table_lists_the_trials_alone_and_the_scenarios_above_the_first(tmp_path, search, size):
    async with open_screen(tmp_path, size, found=False) as board:
        table = board.app.dashboard.table
        await board.play(split_after(search, ScenarioStarted, 3)[0])
        if size == (80, 24):  # where the search's graph needs the table's rows
            await board.press("t")
        await shows(board, "↑ scenarios")
        titles, *rows = table.render().plain.splitlines()
        assert "rate" in titles
        assert [re.findall(r"trial \d", row) for row in rows] == [["trial 1"], ["trial 2"]]
        await board.press("up", "up")
        await shows(board, "↓ trials")
        assert "write-10u" in table.render().plain
        assert "trial" not in table.render().plain
        table.focus()
        await board.press("end")
        await shows(board, "↑ scenarios")
        await board.press("home")
        await shows(board, "↓ trials")


async def test_no_further_round_is_announced_after_a_node_did_not_come_back(tmp_path, drill):
    async with open_screen(tmp_path, found=False) as board:
        *before, (at, ended) = split_after(drill, DrillRoundEnded, 1)[0]
        missing = replace(ended.round, return_s=None, no_return="did not come back: still not ready")
        await board.play([*before, (at, DrillRoundEnded(missing))])
        await shows(board, "no recovery")
        assert "round 2" not in board.text()


async def test_the_rounds_stay_listed_after_the_drill(tmp_path, drill):
    async with open_screen(tmp_path, found=False) as board:
        await board.play(drill)
        await board.press("escape")
        await shows(board, "drill · 3 rounds")
        assert re.findall(r"round \d", board.app.dashboard.table.render().plain) == ["round 1", "round 2", "round 3"]


async def test_series_that_were_started_together_share_one_list(tmp_path, series):
    async with open_screen(tmp_path) as board:
        board.app.action_run("write-10u", "read-1u")
        opening, rest = split_after(series, ScenarioStarted, 1)
        before, after = split_after([*opening[-2:], *rest], ScenarioStarted, 6)
        await board.play(before)
        await shows(board, "run 3 of 4")
        assert board.at_home()
        await board.play(after)
        state = board.app.state
        assert [step.cells["scenario"] for step in state.steps.entries] == [
            "write-2u",
            "write-3u",
            "read-2u",
            "read-3u",
        ]
        assert state.shown_rows == ()


async def test_a_sweep_counts_its_runs(tmp_path, sweep):
    async with open_screen(tmp_path, (80, 24), found=False) as board:
        await board.play(split_after(sweep, ScenarioStarted, 2)[0])
        await shows(board, "sweep · run 2 of 4")
