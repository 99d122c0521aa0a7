"""Suites in the dashboard and in the run history."""

import re
from dataclasses import replace

import pytest

from confman_tui.results.model import Change, Comparison
from confman_tui.session.events import Phase, PhaseChanged, ScenarioEnded, ScenarioStarted
from confman_tui.settings.locustfiles import locustfile_scenarios
from confman_tui.settings.scenarios import GROUPS, by_name
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.tui.saved_runs.suite_dialog import SuiteDialog
from confman_tui.tui.saved_runs.tasks import ReportPathDialog
from tests.support import screen_runs, screen_story
from tests.support.screen import open_screen
from tests.support.waiting import until

pytestmark = pytest.mark.heavy
ALL = GROUPS["all"]
START = screen_story.START
OLD_KEYS = (100, 270, 1_900, 1_900, 1_900)
NEW_KEYS = (100, 260, 1_180, 1_180, 1_180)


def keep_suite(folder, name, started, keys, slower=1.0):
    results = []
    for place, (scenario, key_count) in enumerate(zip(ALL, keys, strict=True)):
        result = screen_runs.result(scenario, started + 20 * place, slower=slower, election=False)
        result = replace(result, entries_before=key_count, users=by_name(scenario).users)
        saved = screen_runs.keep(folder, result, suite=name, suite_entries_before=100, entries_before=key_count)
        results.append(replace(result, run_id=saved.id))
    return results


def keep_two_suites(folder):
    keep_suite(folder, "old-suite", START - 900, OLD_KEYS)
    return keep_suite(folder, "new-suite", START - 100, NEW_KEYS, slower=1.25)


async def run_suite(board, results):
    await board.press("a")
    for result, old_keys in zip(results, OLD_KEYS, strict=True):
        comparison = Comparison(START - 800, 1, 1, old_keys, (Change("rps", 100.0, 80.0, -0.2, None),), True, "new")
        await board.emit(
            PhaseChanged(Phase.RUNNING, result.outcome.started),
            ScenarioStarted(result.name, result.outcome.started, 10, 15.0, result.entries_before, 1024),
            ScenarioEnded(replace(result, comparison=comparison)),
        )
    await board.emit(PhaseChanged(Phase.IDLE, board.clock.now))


async def opened(board, kind):
    await until(lambda: isinstance(board.app.screen, kind), lambda: f"{kind.__name__}: {board.toasts()}")


async def shows(board, text):
    await until(lambda: text in board.text(), board.text)


@pytest.mark.parametrize("size", [(80, 24), (120, 40), (200, 50)])
async def test_after_a_the_table_has_each_change_and_one_key_opens_the_comparison(tmp_path, size):
    async with open_screen(tmp_path, size) as board:
        await run_suite(board, keep_two_suites(tmp_path))
        await shows(board, "C compare")
        text = board.text()
        assert all(re.search(rf"{name} .* -20 %", text) for name in ALL), text
        assert re.search(r"read-10u .* 1,900→1,180 .* -20 %", text), text
        assert "270→260" not in text
        assert re.search(r"change since \d\d:\d\d \(this run had new nodes\)", text), text

        await board.press("C")
        await opened(board, SuiteDialog)
        await shows(board, "a row with keys has no verdict")
        await board.press("o")
        await opened(board, ReportPathDialog)
        report = board.app.screen.path.read_text()
    assert all(f"{name}: " in report for name in ALL)


async def test_the_key_says_why_it_has_nothing_to_compare(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.press("C")
        assert "Nothing has run yet" in board.toasts()[-1]
        await run_suite(board, keep_suite(tmp_path, "new-suite", START, NEW_KEYS))
        await board.press("C")
        await until(lambda: "no earlier suite is saved" in board.toasts()[-1], board.toasts)


async def test_a_third_locustfile_moves_the_comparison_to_a_function_key(tmp_path):
    paths = [tmp_path / f"{name}.py" for name in ("shop", "search", "login")]
    for path in paths:
        path.touch()
    async with open_screen(tmp_path, locustfiles=locustfile_scenarios(map(str, paths), None)) as board:
        await run_suite(board, keep_two_suites(tmp_path))
        await board.press("f6")
        await opened(board, SuiteDialog)
        await board.press("escape", "C")
        assert board.asked("run_scenarios")[-1] == ("run_scenarios", ("login",))


async def test_the_history_has_a_row_for_each_suite_and_acts_on_all_its_runs(tmp_path):
    new = keep_two_suites(tmp_path)
    store = RunStore(tmp_path)
    async with open_screen(tmp_path) as board:
        await board.press("h")
        history = board.app.screen

        def listed():
            return [row.id for row in history.table.listed_rows]

        await until(lambda: listed() == ["new-suite", "old-suite"], listed)
        await board.press("right")
        assert listed() == ["new-suite", *(result.run_id for result in new), "old-suite"]
        await board.press("left", "l", *"after", "enter")
        await until(lambda: history.table.listed_rows[0].manifest.label == "after", "the label")
        assert {run.id for run in store.runs(label="after")} == {result.run_id for result in new}

        await board.press("enter")
        await shows(board, "passed · 5 scenarios")
        await board.press("o")
        await opened(board, ReportPathDialog)
        report = board.app.screen.path.read_text()
        assert all(result.run_id in report for result in new)
        await board.press("escape", "escape", "space", "c")
        await opened(board, SuiteDialog)
        await shows(board, "new: after, 5 runs")

        await board.press("escape", "d")
        await shows(board, "delete these 5 runs?")
        await board.press("y")
        await until(lambda: listed() == ["old-suite"], listed)
