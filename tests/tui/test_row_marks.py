"""The table after a suite: its marks, columns, names and dimmed rates."""

import threading
from dataclasses import replace
from math import inf

import pytest
from textual.events import Key

from confman_tui.results.comparison.answer import row_answer
from confman_tui.results.comparison.model import ComparisonVerdict
from confman_tui.session.events import Phase, PhaseChanged, ScenarioEnded, ScenarioStarted, UsersChanged
from confman_tui.settings.scenarios import CATALOGUE
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.guards import input_queue
from confman_tui.tui.keys.table import NO_KEY
from confman_tui.tui.saved_runs import row_marks
from confman_tui.tui.saved_runs.reading import load_comparison_with_previous
from confman_tui.tui.saved_runs.row_marks import find_marks, mark_of
from confman_tui.tui.state import updates
from confman_tui.tui.state.run_names import distinct_name
from confman_tui.tui.state.ui_state import initial_state
from confman_tui.tui.table.columns import columns_for
from confman_tui.tui.widgets.row_fields import mark_text, pace_text
from tests.support import screen_runs, screen_story
from tests.support.screen import open_screen
from tests.support.screen_story import START
from tests.support.waiting import until


def keep_two_runs(folder, old_slower, new_slower):
    screen_runs.keep(folder, screen_runs.result("write-10u", START - 900, slower=old_slower, election=False))
    return screen_runs.keep(folder, screen_runs.result("write-10u", START, slower=new_slower, election=False)).id


@pytest.mark.parametrize(
    ("old_slower", "new_slower", "answer", "text"),
    [
        (1, 1, "no clear change", None),
        (2.4, 1, "no clear change", None),
        (1, 20, "worse", "✗ worse"),
        (20, 1, "better", "✓ better"),
    ],
)
def test_a_row_is_marked_only_with_the_verdict_of_its_comparison(tmp_path, old_slower, new_slower, answer, text):
    store = RunStore(tmp_path)
    run_id = keep_two_runs(tmp_path, old_slower, new_slower)
    assert row_answer(load_comparison_with_previous(store, run_id, with_its_suite=True).comparison).startswith(answer)
    mark = find_marks(store, ["a-deleted-run", run_id], lambda: True).get(run_id)
    assert (mark and mark_text(mark)) == text


@pytest.mark.heavy
async def test_the_line_that_replaces_the_table_has_the_mark_until_the_next_run(tmp_path):
    result = replace(screen_runs.result("write-10u", START, election=False), run_id=keep_two_runs(tmp_path, 20, 1))
    async with open_screen(tmp_path, (80, 24)) as board:
        await board.emit(started("write-10u", 10), ScenarioEnded(result), PhaseChanged(Phase.IDLE, START))
        await until(lambda: "✓ better" in board.text(), "the mark")
        assert "key scenario" not in board.text()
        await board.emit(PhaseChanged(Phase.RUNNING, START), started("write-10u", 10))
        assert "better" not in board.text()


@pytest.mark.heavy
async def test_keys_do_not_wait_for_the_marks(tmp_path, monkeypatch):
    may_end = threading.Event()
    monkeypatch.setattr(row_marks, "find_marks", lambda *_: may_end.wait() and {})
    monkeypatch.setattr(input_queue, "MAX_WAIT_S", inf)
    result = replace(screen_runs.result("write-10u", START, election=False), run_id="saved")
    async with open_screen(tmp_path) as board:
        try:
            for event in (started("write-10u", 10), ScenarioEnded(result), PhaseChanged(Phase.IDLE, START)):
                board.app.mailbox.put(event)
            await until(lambda: any(worker.group == "marks" for worker in board.app.workers), "the search")
            board.app.post_message(Key("question_mark", "?"))
            await until(lambda: not board.at_home(), "the help")
            assert any(worker.group == "marks" and worker.is_running for worker in board.app.workers)
        finally:
            may_end.set()


def test_nothing_is_compared_once_a_load_has_begun(tmp_path):
    assert not find_marks(RunStore(tmp_path), [keep_two_runs(tmp_path, 1, 20)], lambda: False)


def test_a_faster_run_is_not_better_with_lost_writes_or_a_worse_metric(tmp_path):
    run_id = keep_two_runs(tmp_path, 20, 1)
    faster = load_comparison_with_previous(RunStore(tmp_path), run_id, with_its_suite=True).comparison
    assert mark_of(replace(faster, new=replace(faster.new, lost=1))) is None
    worse = replace(faster.metric("p99_us"), verdict=ComparisonVerdict.WORSE)
    assert mark_text(mark_of(replace(faster, metrics=(*faster.metrics, worse)))) == "✗ partly worse"


@pytest.mark.parametrize("width", [56, 74, 120])
@pytest.mark.parametrize("open_loop", [False, True])
def test_p99_stays_beside_long_names_and_marks(width, open_loop):
    names = ["write-4u (write-10u)"]
    columns = columns_for(width, open_loop=open_loop, names=names, marks=["✗ worse"], is_idle=True)
    assert 3 + sum(column.width + 1 for column in columns) <= width
    titles = {column.title for column in columns}
    assert {"req/s", "p99", "failed"} <= titles
    assert ("compared" in titles) is (width >= 74)
    assert not {"keys", "compared"} & {column.title for column in columns_for(width, names=names)}


def state_after(*events):
    state = initial_state(CATALOGUE)
    for event in events:
        updates.apply(state, event, START)
    return state


def started(name, users, rate=None):
    return ScenarioStarted(name, START, users, 15.0, 100, 1024, rate=rate)


@pytest.mark.parametrize(
    ("events", "names"),
    [
        ([started("write-1u", 4), started("read-10u", 4)], ["write-4u", "read-4u"]),
        ([started("write-1u", 4), started("write-10u", 4)], ["write-4u (write-1u)", "write-4u (write-10u)"]),
        ([started("write-1u", 10), started("write-10u", 10)], ["write-10u (write-1u)", "write-10u"]),
        ([started("read-1u", 50, 9.0), started("read-10u", 50, 9.0)], ["read (read-1u)", "read (read-10u)"]),
        (
            [started("read-1u", 1), UsersChanged("read-1u", START, users=3, before=1), started("read-10u", 50, 9.0)],
            ["read (read-1u)", "read (read-10u)"],
        ),
    ],
)
def test_no_two_rows_have_the_same_name(events, names):
    state = state_after(*events)
    assert [distinct_name(row, state) for row in state.shown_rows] == names


def test_a_queued_row_shares_its_name_with_no_other_and_has_no_dimmed_rate():
    paced = screen_story.result("write-10u", 10, START, START + 15, requests=1600)
    state = state_after(started("write-1u", 10), started("write-10u", 10), ScenarioEnded(paced))
    row = state.rows["write-10u"]
    assert row.is_paced_by_think_time
    updates.queue_scenarios(state, ["write-10u"])
    assert not row.is_paced_by_think_time
    assert [distinct_name(row, state) for row in state.shown_rows] == ["write-10u (write-1u)", "write-10u"]


def test_the_hint_names_the_key_that_the_scenario_has_and_else_the_capacity_search():
    state = initial_state(CATALOGUE)
    stress = state.rows["write-stress-10u"]
    stress.scenario = replace(stress.scenario, key="w")
    assert pace_text(state, state.rows["mixed-10u"]) == "think time; key w writes without pauses"
    for no_key in ("", NO_KEY):
        stress.scenario = replace(stress.scenario, key=no_key)
        assert pace_text(state, state.rows["mixed-10u"]) == "think time; z finds the limit"


@pytest.mark.heavy
async def test_only_a_rate_that_think_time_sets_is_dimmed(tmp_path):
    runs = {"write-10u": 1650, "mixed-10u": 600, "read-10u": 9000}  # the mixed users wait for the cluster
    async with open_screen(tmp_path) as board:
        for name, requests in runs.items():
            result = screen_story.result(name, 10, START, START + 15, requests=requests)
            await board.emit(started(name, 10), ScenarioEnded(result))
        table = board.app.dashboard.query_one("ScenarioTable")
        theme = ThemeStyles(True)
        lines = table.build_frame_lines(board.app.current_frame(), 74, 9, theme)[1:4]
        dimmed = [
            line.plain[span.start : span.end].strip()
            for line in lines
            for span in line.spans
            if span.style == theme.dim
        ]
        assert dimmed == ["110.0"]
