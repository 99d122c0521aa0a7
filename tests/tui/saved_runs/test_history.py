"""The history on the screen: the table of kept runs and its keys."""

import os
import threading
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest
from textual.widgets import DataTable, Input

from confman_tui.session.events import Phase, PhaseChanged, ScenarioStarted
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.tui.saved_runs import reading
from confman_tui.tui.saved_runs.history_screen import HistoryScreen
from confman_tui.tui.saved_runs.listing import columns_for
from confman_tui.tui.saved_runs.overview_dialog import ComparisonOverviewDialog
from confman_tui.tui.saved_runs.prompts import LabelDialog
from confman_tui.tui.saved_runs.run_table import CHUNK_ROWS, RunTable
from confman_tui.tui.screens.confirm import ConfirmDialog
from confman_tui.tui.screens.help import HelpDialog
from tests.support import screen_runs, screen_story
from tests.support.kept_runs import kept_search
from tests.support.screen import open_screen
from tests.support.waiting import until

START = screen_story.START
SIZES = [(60, 20), (120, 40)]
"""One app at each size after the other: starting one for each would cost seconds."""


def three(folder):
    """Three runs, newest first."""
    made = [
        screen_runs.keep(folder, screen_runs.result(started=START + 60 * number, slower=1 + number / 10), label=label)
        for number, label in enumerate(("before the fix", "", "after"))
    ]
    return [one.id for one in reversed(made)]


async def opened(board, runs=1):
    """The history, its runs read."""
    await board.press("h")
    screen = board.app.screen
    assert isinstance(screen, HistoryScreen)
    await until(lambda: len(screen.table.listed_rows) >= runs, "the runs read")
    await board.pilot.pause()
    return screen


async def works(board, condition, what):
    """Work on a thread of its own has come to this."""
    await until(condition, what)
    await board.pilot.pause()


def shown_ids(screen):
    return [row.id for row in screen.table.listed_rows]


@pytest.mark.heavy
async def test_h_shows_the_runs_newest_first_and_what_is_asked_is_seen_whole(tmp_path):
    ids = three(tmp_path)
    async with open_screen(tmp_path) as board:
        for size in SIZES:
            await board.pilot.resize_terminal(*size)
            await board.pilot.pause()
            screen = await opened(board, 3)
            assert shown_ids(screen) == ids
            text = board.text()
            for words in ("runs · 3", "newest first", "enter open", "esc close"):
                assert words in text
            assert text.count("write-10u") >= 3
            if size[0] >= 120:
                for words in ("before the fix", "205.9", "1.62 s", "req/s", "downtime", "verdict", "passed"):
                    assert words in text
            await board.press("l")
            assert "esc  cancel" in board.text()
            await board.press("escape", "space", "space", "space", "d")
            assert "n  no" in board.text()
            assert board.text().count("-write-10u-small") >= 3
            await board.press("escape", "escape")
            assert board.at_home()
        assert board.asked("run_scenarios") == [], "no key of it touches the cluster"


async def test_an_empty_history_says_that_there_is_no_run(tmp_path):
    async with open_screen(tmp_path / "none") as board:
        await board.press("h")
        await works(board, lambda: "no saved runs in" in board.text(), "the empty folder read")
        for key in ("enter", "space", "c", "l", "d", "o"):
            await board.press(key)
            assert isinstance(board.app.screen, HistoryScreen)
        await board.press("q")
        assert board.at_home()


@pytest.mark.heavy
async def test_a_column_sorts_by_key_and_by_click_and_a_filter_finds(tmp_path):
    ids = three(tmp_path)
    async with open_screen(tmp_path) as board:
        screen = await opened(board, 3)
        await board.press("s")
        assert "by label, a to z" in board.text()
        assert shown_ids(screen) == [ids[0], ids[2], ids[1]], "without a label last"
        header = next(at for at, line in enumerate(board.lines()) if "req/s" in line)
        await board.pilot.click(offset=(board.lines()[header].index("req/s") + 1, header))
        await board.pilot.pause()
        assert "by req/s, descending" in board.text()
        assert shown_ids(screen) == [ids[2], ids[1], ids[0]]
        await board.press("r")
        assert shown_ids(screen) == ids
        assert "req/s▲" in board.text()
        await board.press("slash", *"fix", "enter")
        assert shown_ids(screen) == [ids[2]]
        assert "runs · 1 of 3" in board.text()
        assert screen.table.has_focus
        await board.press("escape")
        assert shown_ids(screen) == ids
        await board.press("slash", *"zz")
        assert "no run with 'zz'" in board.text()
        await board.press("escape", "escape")
        assert board.at_home()


@pytest.mark.heavy
async def test_l_labels_a_run_and_an_empty_text_takes_the_label_away(tmp_path):
    ids = three(tmp_path)
    store = RunStore(tmp_path)
    async with open_screen(tmp_path, (80, 24)) as board:
        screen = await opened(board, 3)
        await board.press("down", "l")
        assert isinstance(board.app.screen, LabelDialog)
        await board.press(*"[red]2", "enter")
        await works(board, lambda: store.find(ids[1]).manifest.label == "[red]2", "the label written")
        await works(board, lambda: "[red]2" in board.text(), "the label shown")
        assert screen.table.run_at_cursor is not None
        assert screen.table.run_at_cursor.id == ids[1], "the cursor stays where it was"
        await board.press("l")
        board.app.screen.query_one(Input).value = ""
        await board.press("enter")
        await works(board, lambda: store.find(ids[1]).manifest.label == "", "the label taken away")


@pytest.mark.heavy
async def test_o_writes_the_report_and_says_where(tmp_path):
    ids = three(tmp_path)
    async with open_screen(tmp_path, (80, 24)) as board:
        screen = await opened(board, 3)
        await board.press("o")
        await works(board, lambda: "Report written" in board.text(), "the report written")
        assert board.app.screen.path == tmp_path / "runs" / ids[0] / "report.html"
        await board.press("escape")
        assert "<html" in (tmp_path / "runs" / ids[0] / "report.html").read_text()
        (tmp_path / "report.html").write_text("of other runs")
        await board.press("space", "space", "o")
        await works(board, lambda: "The earlier report" in board.text(), "the report of both written")
        assert "<html" in (tmp_path / "report.html").read_text()
        kept = tmp_path / board.text().partition("The earlier report is now ")[2].split()[0].removesuffix(".")
        await board.press("escape")
        assert kept.read_text() == "of other runs"
        assert board.app.screen is screen


@pytest.mark.heavy
async def test_p_replays_a_run_and_question_mark_shows_the_keys(tmp_path):
    ids = three(tmp_path)
    async with open_screen(tmp_path, (80, 24)) as board:
        screen = await opened(board, 3)
        await board.press("p")
        assert board.toasts() == [f"No replay: {tmp_path / 'runs' / ids[0]} holds no events.ndjson.gz"]
        await board.press("question_mark")
        assert isinstance(board.app.screen, HelpDialog)
        assert "Replay the run under the cursor" in board.text()
        await board.press("question_mark")
        assert board.app.screen is screen


@pytest.mark.heavy
async def test_d_asks_and_removes_the_marked_runs(tmp_path):
    ids = three(tmp_path)
    async with open_screen(tmp_path, (80, 24)) as board:
        screen = await opened(board, 3)
        await board.press("d")
        assert isinstance(board.app.screen, ConfirmDialog)
        assert ids[0] in board.text()
        await board.press("escape")
        await board.press("space", "space")
        assert "2 marked" in board.text()
        await board.press("d")
        assert "these 2 runs" in board.text()
        await board.press("y")
        await works(board, lambda: shown_ids(screen) == ids[2:], "the runs removed")
        assert [one.id for one in RunStore(tmp_path).runs()] == ids[2:]
        assert "marked" not in board.text()


@pytest.mark.heavy
async def test_damaged_folders_and_those_of_newer_versions_are_reported_and_the_rest_works(tmp_path):
    ids = three(tmp_path)
    (tmp_path / "runs" / ids[1] / "run.json").write_text('{"id": ')
    newer = screen_runs.keep(tmp_path, screen_runs.result(started=START + 600), schema_version=99)
    async with open_screen(tmp_path) as board:
        screen = await opened(board, 4)
        assert shown_ids(screen) == [newer.id, ids[0], ids[2], ids[1]]
        text = board.text()
        assert "damaged" in text
        assert "newer version" in text
        await board.press("end", "enter")
        assert isinstance(board.app.screen, HistoryScreen)
        assert "is broken" in board.toasts()[-1]
        await board.press("l", "d", "space")
        assert isinstance(board.app.screen, HistoryScreen)
        await board.press("home")
        assert "written by a newer version of this program" in board.text()
        await board.press("enter")
        await works(board, lambda: board.app.screen is not screen, "the newer run opened")


@contextmanager
def read_only(folder):
    """Nothing can be written there; root gives up its rights for that long."""
    kept = [folder, *(one for one in folder.rglob("*") if one.is_dir())]
    root = os.geteuid() == 0
    for one in kept:
        one.chmod(0o555)
    try:
        if root:
            os.seteuid(65534)
        yield
    finally:
        if root:
            os.seteuid(0)
        for one in kept:
            one.chmod(0o755)


@pytest.mark.heavy
async def test_a_read_only_folder_is_read_and_labelling_says_why_not():
    with TemporaryDirectory() as folder:
        output = Path(folder)
        ids = three(output)
        async with open_screen(output) as board:
            with read_only(output):
                screen = await opened(board, 3)
                await board.press("l", *"x", "enter")
                await works(board, board.toasts, "the refusal said")
                assert "permission denied" in board.toasts()[-1]
                await board.press("d", "y")
                await works(board, lambda: len(board.toasts()) > 1, "the refusal said")
                assert "can't be removed: permission denied" in board.toasts()[-1]
                await works(board, lambda: shown_ids(screen) == ids, "the runs read again")


@pytest.mark.heavy
async def test_saved_runs_are_not_read_during_in_process_load(tmp_path):
    three(tmp_path)
    run = (
        PhaseChanged(Phase.RUNNING, START + 3),
        ScenarioStarted("write-10u", START + 3, 10, 15.0, 100, 1024),
    )
    async with open_screen(tmp_path) as board:
        await board.emit(*run)
        await board.press("h")
        assert board.at_home()
        assert board.toasts()[-1].startswith("Not during write-10u: reading saved runs would slow the load")
        await board.emit(PhaseChanged(Phase.IDLE, START + 9))
        screen = await opened(board, 3)
        await board.emit(*run)
        for key in ("enter", "o"):
            board.app.clear_notifications()
            await board.press(key)
            assert board.app.screen is screen, "a run that began meanwhile: what is there can be looked at"
            assert "Not during write-10u" in board.toasts()[-1]


@pytest.mark.heavy
async def test_the_screen_goes_on_while_a_slow_disk_is_read(tmp_path, monkeypatch):
    three(tmp_path)
    goes_on, read = threading.Event(), reading.list_runs

    def slow(store):
        assert goes_on.wait(60)
        return read(store)

    monkeypatch.setattr(reading, "list_runs", slow)
    async with open_screen(tmp_path) as board:
        await board.press("h")
        assert "reading the runs …" in board.text()
        await board.press("escape")
        assert board.at_home(), "nobody waits for it"
        await board.press("h")
        screen = board.app.screen
        assert isinstance(screen, HistoryScreen)
        goes_on.set()
        await works(board, lambda: len(screen.table.listed_rows) == 3, "the runs read")


@pytest.mark.heavy
async def test_many_runs_are_laid_out_as_they_are_needed(tmp_path):
    many = 3 * CHUNK_ROWS
    screen_runs.keep_many(tmp_path, many)
    async with open_screen(tmp_path) as board:
        screen = await opened(board, many)
        table = screen.query_one(RunTable)
        assert table.row_count == CHUNK_ROWS
        assert f"runs · {many}" in board.text()
        for _ in range(8):
            await board.press("pagedown")
        assert table.row_count > CHUNK_ROWS
        await board.press("end")
        await works(board, lambda: table.row_count == many, "all rows laid out")
        assert table.cursor_row == many - 1
        last = table.run_at_cursor
        assert last is not None
        screen.reload()
        await works(board, lambda: table.row_count < many, "the runs read anew")
        await works(board, lambda: table.run_at_cursor == last, "the cursor on its run again")
        await board.press("s")
        assert table.row_count == CHUNK_ROWS
        assert table.cursor_row == 0


@pytest.mark.heavy
async def test_marks_are_seen_and_taken_away(tmp_path):
    three(tmp_path)
    async with open_screen(tmp_path, (60, 20)) as board:
        screen = await opened(board, 3)
        await board.press("space")
        table: DataTable[Any] = screen.table
        assert "●" in board.text()
        assert table.cursor_row == 1, "on to the next"
        await board.press("c")
        await works(board, lambda: board.app.screen is not screen, "the marked one and the one under the cursor")
        await board.press("escape", "up", "space")
        assert "●" not in board.text()
        await board.press("space", "up", "c")
        assert board.toasts()[-1] == "Two runs are compared: space marks a run."


@pytest.mark.heavy
async def test_a_search_is_one_row_that_the_arrows_open_and_close(tmp_path):
    search, trials = kept_search(tmp_path)
    async with open_screen(tmp_path) as board:
        screen = await opened(board)
        assert shown_ids(screen) == [search.id]
        assert "▸ write-10u-capacity (2)" in board.text()
        await board.press("right")
        assert shown_ids(screen) == [search.id, *(one.id for one in trials)]
        assert "· 200/s" in board.text()
        assert "over the limit" in board.text()
        await board.press("down", "down", "left")
        assert shown_ids(screen) == [search.id]
        assert screen.table.run_at_cursor.id == search.id
    widths = {column.title: cells for column, cells in columns_for(115, screen.table.listed_rows)}
    assert widths["scenario"] == len("▸ write-10u-capacity (2)")


@pytest.mark.heavy
async def test_the_dashboards_key_compares_here_too(tmp_path):
    three(tmp_path)
    async with open_screen(tmp_path, (80, 24)) as board:
        await opened(board, 3)
        assert "C compare" in board.text()
        await board.press("space", "space")
        for key in ("C", "c"):
            await board.press(key)
            await until(lambda: isinstance(board.app.screen, ComparisonOverviewDialog), board.text)
            await board.press("escape")
            assert isinstance(board.app.screen, HistoryScreen)
