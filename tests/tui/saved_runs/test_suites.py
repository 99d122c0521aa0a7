"""Suites in the dashboard and in the run history."""

import re
import shutil
from dataclasses import replace

import pytest

from confman_tui.features.ab.dashboard.form import ExperimentForm
from confman_tui.results.manifest import ClusterInfo
from confman_tui.results.model import Change, Comparison
from confman_tui.session.events import Phase, PhaseChanged, ScenarioEnded, ScenarioStarted
from confman_tui.settings.locustfiles import locustfile_scenarios
from confman_tui.settings.scenarios import GROUPS, by_name
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.tui.saved_runs.overview_dialog import ComparisonOverviewDialog
from confman_tui.tui.saved_runs.reading import compare_with_previous
from confman_tui.tui.saved_runs.tasks import ReportPathDialog
from confman_tui.tui.screens.dialog import Box
from tests.support import screen_runs, screen_story
from tests.support.screen import open_screen
from tests.support.waiting import until

pytestmark = pytest.mark.heavy
ALL = GROUPS["all"]
START = screen_story.START
OLD_KEYS = (100, 270, 1_900, 1_900, 1_900)
NEW_KEYS = (100, 260, 1_180, 1_180, 1_180)


def compare_new_suite(folder):
    store = RunStore(folder)
    run = next(run for run in store.runs() if run.suite == "new-suite")
    return compare_with_previous(store, run.id, with_its_suite=True)


def keep_suite(folder, name, started, keys, slower=1.0, **fields):
    results = []
    for place, (scenario, key_count) in enumerate(zip(ALL, keys, strict=True)):
        result = screen_runs.result(scenario, started + 20 * place, slower=slower, election=False)
        result = replace(result, entries_before=key_count, users=by_name(scenario).users)
        saved = screen_runs.keep(
            folder, result, suite=name, suite_entries_before=100, entries_before=key_count, **fields
        )
        results.append(replace(result, run_id=saved.id))
    return results


def keep_two_suites(folder):
    keep_suite(folder, "old-suite", START - 900, OLD_KEYS)
    return keep_suite(folder, "new-suite", START - 100, NEW_KEYS, slower=1.25, git_commit="abc1234" + "0" * 33)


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


async def test_the_table_marks_what_the_comparison_calls_worse_until_the_earlier_suite_is_deleted(tmp_path):
    earlier = keep_suite(tmp_path, "old-suite", START - 900, OLD_KEYS)
    async with open_screen(tmp_path, (80, 24)) as board:
        await run_suite(board, keep_suite(tmp_path, "new-suite", START - 100, OLD_KEYS, slower=20.0))
        await shows(board, "compared with ")
        assert all(re.search(rf"{name} .* ✗ worse", board.text()) for name in ALL), board.text()
        assert re.search(r"p50 .* p99 .* compared", board.text())
        await board.press("h")
        for result in earlier:
            shutil.rmtree(RunStore(tmp_path).find(result.run_id).folder)
        await board.press("escape")
        await until(lambda: board.at_home() and "worse" not in board.text(), board.text)


@pytest.mark.parametrize("size", [(80, 24), (200, 50)])
async def test_after_a_the_table_has_no_change_without_a_verdict_and_one_key_opens_the_comparison(tmp_path, size):
    async with open_screen(tmp_path, size, flags={}) as board:
        await run_suite(board, keep_two_suites(tmp_path))
        await until(lambda: "C compare" in board.usable_keys(), board.text)
        text = board.text()
        assert not any(words in text for words in ("-20 %", "1,900", "compared", "worse")), text
        assert re.search(r"key +scenario .* p50 .* p99 ", text), text

        await board.press("C")
        await opened(board, ComparisonOverviewDialog)
        await shows(board, "press X to measure smaller ones")
        assert not any(words in board.text() for words in ("by percentile", "more keys"))
        assert not re.search(r"▸.*no clear change", board.text()), "no row is selected"
        await board.press("X")
        await opened(board, ExperimentForm)
        await board.press("escape", "down")
        await shows(board, "latency of write-1u by percentile")
        await board.press("down")
        await shows(board, "▸ write-10u")
        await board.click_on("  read-1u  ")
        await shows(board, "latency of read-1u by percentile")
        await board.drawn()
        assert all(words in board.text() for words in ("▸ read-1u", "▄ new", "█│░", "these runs could show"))
        assert board.app.screen.query_one(Box).max_scroll_y == 0
        await board.press("c")
        answer, *intro, table = board.app.clipboard.split("\n\n")
        heading, _, *rows = table.splitlines()
        assert any("these runs could show" in line for line in intro)
        assert answer.startswith("**⚠️ no clear change")
        assert heading == "| scenario | req/s | p50 ms | p99 ms | verdict |"
        assert [row.split()[1] for row in rows] == list(ALL)
        assert "&#" not in board.app.clipboard
        await board.press("enter")
        await shows(board, "old: 5 runs from")
        assert "more keys on the old" in board.text()
        assert "throughput" in board.text(), "the full notes come after the numbers"
        await board.press("o")
        await opened(board, ReportPathDialog)
        report = board.app.screen.path.read_text()
    assert all(f"{name}: " in report for name in ALL)


def test_after_a_changed_setting_a_suite_of_the_same_cluster_is_preferred(tmp_path):
    keep_suite(tmp_path, "demo-suite", START - 900, OLD_KEYS, cluster=ClusterInfo(demo=True))
    keep_suite(tmp_path, "etcd-suite", START - 500, OLD_KEYS, cluster=ClusterInfo(demo=True, system="etcd"))
    keep_suite(tmp_path, "new-suite", START, OLD_KEYS, cluster=ClusterInfo(demo=True, rtt_ms=50))
    assert compare_new_suite(tmp_path).runs[0].manifest.suite == "demo-suite"


async def test_the_key_says_why_it_has_nothing_to_compare(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.press("C")
        assert "Nothing has run yet" in board.toasts()[-1]
        await run_suite(board, keep_suite(tmp_path, "new-suite", START, NEW_KEYS))
        await board.press("C")
        await until(lambda: any("no earlier suite is saved" in toast for toast in board.toasts()), board.toasts)


async def test_after_a_run_that_is_not_comparable_the_key_points_to_the_suites(tmp_path):
    keep_two_suites(tmp_path)
    result = replace(screen_runs.result("write-10u", START, election=False), users=50, entries_before=9_000)
    result = replace(result, run_id=screen_runs.keep(tmp_path, result, users=50, entries_before=9_000).id)
    async with open_screen(tmp_path) as board:
        await board.emit(PhaseChanged(Phase.RUNNING, START), ScenarioStarted(result.name, START, 50, 15.0, 9_000, 1024))
        await board.press("C")
        assert board.toasts()[-1] == "Press C again when the runs have ended."
        await board.emit(ScenarioEnded(result), PhaseChanged(Phase.IDLE, board.clock.now))
        await board.press("C")
        await until(lambda: any("is comparable" in toast for toast in board.toasts()), board.toasts)
        assert board.toasts()[-1].endswith("against 9,000. h compares the saved suites.")


async def test_a_third_locustfile_moves_the_comparison_to_a_function_key(tmp_path):
    paths = [tmp_path / f"{name}.py" for name in ("shop", "search", "login")]
    for path in paths:
        path.touch()
    async with open_screen(tmp_path, own_scenarios=locustfile_scenarios(map(str, paths), None)) as board:
        await run_suite(board, keep_two_suites(tmp_path))
        await board.press("f6")
        await opened(board, ComparisonOverviewDialog)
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
        await shows(board, "▸ suite abc1234")
        await board.press("c")  # without a mark, with the one before
        await opened(board, ComparisonOverviewDialog)
        await shows(board, "the smallest change that these runs could show")
        await board.press("escape", "right")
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
        await opened(board, ComparisonOverviewDialog)
        await shows(board, "→ after, ")

        await board.press("escape", "d")
        await shows(board, "delete these 5 runs?")
        await board.press("y")
        await until(lambda: listed() == ["old-suite"], listed)


@pytest.mark.parametrize("rows", [6, 9])
async def test_many_rows_and_long_notes_leave_the_graph_on_a_small_screen(tmp_path, rows):
    keep_two_suites(tmp_path)
    first, *_ = compare_new_suite(tmp_path).comparisons
    comparisons = [replace(first, step=f"{number} KB") for number in range(1, rows + 1)]
    problems = [f"problem {number} " * 30 for number in range(5)]
    async with open_screen(tmp_path, (80, 24)) as board:
        await board.app.push_screen(ComparisonOverviewDialog(comparisons, problems, board.app.renderer, None, None))
        await board.press(*["down"] * rows)
        await shows(board, f"latency of write-1u {rows} KB by percentile")
        assert f"▸ write-1u {rows} KB" in board.text()
        assert "▲ problem 0" in board.text()
        assert re.search(r"enter \d more notes", board.text())
        assert board.app.screen.query_one(Box).max_scroll_y == 0
