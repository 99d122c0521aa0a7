"""What a person reads: the log, the row of a run that is verified, the held view, the idle screen, colours in force."""

import re
from dataclasses import replace
from xml.etree import ElementTree

import pytest
from textual.style import Style

from confman_tui.session.events import (
    Level,
    NoticeGiven,
    Phase,
    PhaseChanged,
    SampleRecorded,
    ScenarioStarted,
)
from confman_tui.tui.charts.palette import role_colors
from confman_tui.tui.layout import Contents, plan_layout
from confman_tui.tui.state.latency_buckets import LatencyBuckets, sum_buckets
from confman_tui.tui.widgets.scenario_table import columns_for
from tests.support import screen_story
from tests.support.screen import open_screen
from tests.support.waiting import until

T = screen_story.START


async def test_the_log_shows_the_newest_again_when_it_loses_the_focus(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.emit(*(NoticeGiven(Level.INFO, f"line {number}", T + number) for number in range(30)))
        pane = board.app.dashboard.log_pane
        pane.focus()
        await board.press("end")
        assert "line 29" not in board.text()
        board.app.screen.set_focus(None)
        await board.pilot.pause()
        assert pane.cursor == 0
        await board.emit(NoticeGiven(Level.INFO, "the newest of all", T + 40))
        assert "the newest of all" in board.text()
        assert "home newest" not in board.text()
        pane.focus()
        await board.press("down", "down")
        assert "home newest" in board.text()
        await board.press("escape")
        assert pane.cursor == 0
        assert not pane.has_focus


@pytest.mark.heavy
async def test_an_event_longer_than_the_pane_is_read_on_before_the_next_one(tmp_path):
    words = [f"word{number:03d}" for number in range(240)]
    async with open_screen(tmp_path, (80, 24)) as board:
        await board.emit(
            NoticeGiven(Level.INFO, "an older line", T + 4), NoticeGiven(Level.INFO, " ".join(words), T + 5)
        )
        pane = board.app.dashboard.log_pane
        await board.press("M")
        seen: list[str] = []

        def read():
            text = board.text()
            seen.extend(word for word in words if word in text and word not in seen)

        for _ in range(60):
            read()
            if pane.cursor:
                break
            assert "more row" in board.text() or words[-1] in board.text()
            await board.press("down")
        assert seen == words
        assert "an older line" in board.text()
        await board.press("up")
        assert "word000" in board.text()
        await board.press("pagedown")
        assert pane.cursor == 0
        await board.emit(NoticeGiven(Level.INFO, "it came meanwhile", T + 6))
        assert words[-1] in board.text() or "more row" in board.text(), "who reads on is not moved"


@pytest.mark.heavy
async def test_no_row_of_the_log_stays_empty_while_there_is_more_to_read(tmp_path):
    async with open_screen(tmp_path, found=False) as board:
        await board.play(screen_story.election_run(T))
        pane = board.app.dashboard.log_pane
        for number in range(8):
            await board.emit(NoticeGiven(Level.INFO, f"line {number}", board.clock.now + number))
            rows = str(pane.render()).splitlines()
            assert len(rows) == pane.content_size.height
            assert all(row.strip() for row in rows)


@pytest.mark.heavy
@pytest.mark.parametrize("size", [(60, 20), (80, 24)])
async def test_a_small_screen_opens_all_events_whole(tmp_path, size):
    words = [f"word{number:02d}" for number in range(40)]
    async with open_screen(tmp_path, size) as board:
        await board.emit(NoticeGiven(Level.WARNING, " ".join(words), T + 4))
        assert ("l events" if size[0] >= 80 else "tab nodes") in board.text()
        await board.press("l")
        await until(lambda: "word39" in board.text(), "the words on the screen")
        assert all(word in board.text() for word in words)
        await board.emit(NoticeGiven(Level.INFO, "it came meanwhile", T + 5))
        await until(lambda: "it came meanwhile" in board.text(), "the words on the screen")
        await board.press("l")
        assert "events · " in board.text()
        await board.press("escape")
        assert board.at_home()
        await board.pilot.click("#last-event")
        await until(lambda: "word39" in board.text(), "the words on the screen")


@pytest.mark.heavy
@pytest.mark.parametrize("size", [(120, 40), (80, 24)])
async def test_the_row_says_that_it_is_verified_and_shows_no_single_second(tmp_path, size):
    async with open_screen(tmp_path, size) as board:
        await board.emit(PhaseChanged(Phase.RUNNING, T + 4), ScenarioStarted("write-10u", T + 4, 10, 15.0, 100, 1024))
        last = replace(screen_story.sample(T + 18, 137), p99_us=777_000)
        first = screen_story.sample(T + 4, 137)
        await board.emit(SampleRecorded("write-10u", first, None, 6), SampleRecorded("write-10u", last, None, 6))
        assert "777" in board.text()
        board.clock.now = T + 25
        await board.emit(PhaseChanged(Phase.VERIFYING, T + 19))
        text = board.text()
        assert ("verifying" if size == (120, 40) else "results follow after verification") in text
        await until(lambda: "777" not in board.text(), "the graph's title, which comes with the renderer's series")
        assert "00:21/00:15" not in text
        board.clock.now = T + 26
        await board.emit(PhaseChanged(Phase.STOPPING, T + 26))
        assert "00:15/00:15" in board.text()
        assert "00:22" not in board.text()


async def test_a_held_view_shows_how_far_it_is_behind(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.press("space")
        await board.emit(NoticeGiven(Level.INFO, "one", T + 5))
        assert "1 event behind" in board.text()
        await board.emit(NoticeGiven(Level.INFO, "two", T + 6))
        assert "2 events behind" in board.text()


@pytest.mark.heavy
async def test_an_idle_screen_shows_what_can_be_run_and_how_fast_the_nodes_answer(tmp_path):
    async with open_screen(tmp_path, (120, 50), found=False) as board:
        await board.play(screen_story.election_run(T), until=T + 29)
        await board.drawn()
        text = board.text()
        assert "2  write-10u         10 users, writes, 15 s" in text
        assert "e  election drill" in text
        await board.press("t")
        await board.drawn()
        text = board.text()
        assert "health check latency" in text
        assert re.search(r"★ :6100 [\d.]+  ⠒ :6200 [\d.]+  ⠒ :6300 [\d.]+", text)
        await board.play(story for story in screen_story.election_run(T) if story[0] > T + 29)
        await board.drawn()
        assert "health check latency" not in board.text()
        assert "latency p99" in board.text()


@pytest.mark.heavy
async def test_legends_take_the_colours_of_a_new_theme_at_once(tmp_path):
    async with open_screen(tmp_path, theme="textual-light", found=False) as board:
        await board.play(screen_story.election_run(T))
        await board.drawn()
        graph = board.app.dashboard.timeline

        def colours():
            legend = graph.border_subtitle
            shown = getattr(graph, "_border_subtitle")  # noqa: B009
            assert legend
            return {
                style.foreground.hex.lower()
                for span in shown.spans
                if (style := span.style if isinstance(span.style, Style) else Style.parse(span.style)).foreground
            }

        assert colours() == {role_colors(False)[role] for role in ("alarm", "dim")}
        board.app.theme = "nord"
        await board.pilot.pause()
        assert colours() == {role_colors(True)[role] for role in ("alarm", "dim")}


async def _save_picture(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.press("f2")


async def test_a_picture_keeps_leading_blanks(tmp_path):
    await _save_picture(tmp_path)
    root = ElementTree.parse(pictures(tmp_path)[0]).getroot()
    assert root.get("{http://www.w3.org/XML/1998/namespace}space") == "preserve"


def pictures(folder):
    return list(folder.rglob("*.svg"))


@pytest.mark.heavy
async def test_the_details_lead_to_their_elections(tmp_path):
    async with open_screen(tmp_path, (120, 60)) as board:
        await board.play(screen_story.election_run(T))
        row = board.app.state.rows["write-1u"]
        assert row.result is not None
        measured = board.app.state.elections[-1]
        row.result = replace(row.result, elections=(measured,))
        board.app.open_row(board.app.state.row("write-1u"))
        await board.pilot.pause()
        await board.drawn()
        assert "W elections" in board.text()
        await board.press("W")
        assert "Election 1 of 1 · :6100 → :6200" in board.text()


def test_large_screens_have_more_columns_and_panes():
    large, usual = ({column.title for column in columns_for(width)} for width in (110, 72))
    assert large - usual >= {"p99.9", "requests"}
    roomy = plan_layout(200, 50, Contents(3, 6))
    assert roomy.histogram
    assert not plan_layout(120, 40, Contents(3, 6)).histogram


def test_latency_buckets_are_accurate_to_three_per_cent():
    counted = {value: 1 + value % 3 for value in range(50, 400_000, 977)}
    classes = LatencyBuckets(counted).buckets
    assert sum(classes.values()) == sum(counted.values())
    for value in counted:
        nearest = max(slot for slot in classes if slot <= value)
        assert value - nearest <= value * 0.032
    assert sum_buckets([LatencyBuckets({100: 2}), LatencyBuckets({100: 1, 90_000: 4})])[0] == (100, 3)
