"""Searching the nodes' logs and the events."""

import re

import pytest

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.cluster.node_usage import NodeUsage
from confman_tui.core.text.log_lines import LogLevel
from confman_tui.session.events import Level, NodesSampled, NoticeGiven
from tests.support.screen import open_screen
from tests.support.screen_story import NODES, START

pytestmark = pytest.mark.heavy


def logged(*lines):
    return NodesSampled(START + 3, tuple(NodeUsage(node, 2**20, 2**20) for node in NODES), lines)


def line(second, node, text, level=LogLevel.INFO):
    return NodeLogLine(START + second, NODES[node], level, text, False)


LOGS = logged(
    line(0.1, 0, "opened the store"),
    line(0.2, 0, "Disk [/quota] of the first"),
    line(0.3, 1, "disk [/quota] of the second"),
    line(0.4, 1, "disk [/quota] checked", LogLevel.DEBUG),
    *(line(1 + number / 100, 2, f"applied entry {number}") for number in range(60)),
)


async def test_a_search_finds_a_line_and_escape_shows_it_among_its_neighbours(tmp_path):
    async with open_screen(tmp_path, (80, 24)) as board:
        await board.emit(LOGS)
        calls = len(board.session.calls)
        await board.press("slash", *"[/q disk", "enter")
        assert "/[/q disk: 2 lines, 1 more at lower levels, since " in board.text()
        assert "applied entry" not in board.text()
        assert {call[0] for call in board.session.calls[calls:]} <= {"report_tui_lag"}, "k and q were only typed"
        await board.press("n")
        assert "log of :6100" in board.text()
        assert "of the second" not in board.text()
        await board.press("up", "escape")
        assert "opened the store" in board.text()
        assert "of the first" in next(row for row in board.lines() if "│›" in row)
        await board.press("escape")
        assert board.at_home()


def refusal(second):
    texts = ("member 2 is unavailable", "System.Net.SocketException: refused", "   at System.Net.Socket.ConnectAsync()")
    return [line(second, 0, text, LogLevel.WARNING) for text in texts]


async def test_repeats_are_counted_as_they_come_and_frames_are_shown_by_a_search_or_with_debug_lines(tmp_path):
    async with open_screen(tmp_path, (80, 24)) as board:
        await board.emit(logged(*refusal(0.1), *refusal(0.2), line(0.25, 1, "opened the store")))
        await board.press("L")
        await board.emit(logged(*refusal(0.3)))
        board.app.screen.follow()
        await board.drawn()
        assert "warning ×3 member 2 is unavailable  until " in board.text()
        assert board.text().count("  SocketException: refused") == 1
        assert "ConnectAsync" not in board.text()
        await board.press("c")
        assert re.match(r":6100 \[3 times until [\d:.]+\] member 2 is unavailable\n", board.app.clipboard)

        await board.press("slash", *"connecta", "enter", "up")
        assert "/connecta: 3 lines" in board.text()
        assert "×3 at System.Net.Socket.ConnectAsync()" in board.text()
        await board.press("escape")
        assert "×3 member 2" in next(row for row in board.lines() if "│›" in row)

        await board.press("l", "l", "l")
        assert "ConnectAsync" in board.text()
        assert "×3" not in board.text()


async def test_the_mouse_opens_filters_and_closes_the_logs(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.emit(LOGS)
        for text in ("L node logs", "n node", "n node", "/ search"):
            await board.click_on(text)
        await board.press(*"disk")
        assert "log of :6200 · /disk: 1 line" in board.text()
        await board.click_on("l level")
        assert "/disk: 0 lines, 2 more" in board.text()
        for _ in range(2):
            await board.click_on("esc close")
        assert board.at_home()


async def test_a_selected_node_limits_the_search_and_new_lines_are_found(tmp_path):
    async with open_screen(tmp_path, (80, 24)) as board:
        await board.emit(LOGS)
        await board.press("tab", "right")
        assert "/ search" in board.lines()[-1]
        await board.press("slash", *"disk")
        await board.emit(logged(line(2.9, 1, "disk is full"), line(2.9, 0, "disk is fine")))
        board.app.screen.follow()
        await board.drawn()
        assert "log of :6200 · /disk: 2 lines" in board.text()


async def test_without_node_logs_the_events_are_searched(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.emit(*(NoticeGiven(Level.INFO, text, START + 3) for text in ("token renewed", "keys seeded")))
        await board.press("slash", *"token", "enter")
        assert "/token: 1 event" in board.text()
        assert "keys seeded" not in board.text()
        assert board.app.screen.pane.has_focus
        await board.press("escape")
        assert "keys seeded" in board.text()
        await board.press("escape")
        assert board.at_home()


async def test_warnings_of_our_polls_are_counted_and_shown_on_demand_and_enter_opens_a_whole_message(tmp_path):
    ours = "[2027-01-01T00:46:52.289Z WRN] Api: Inline write failed Raft replication for bench-probe/key-1"
    long = line(0.3, 0, f"[bold]{'word ' * 60}the end")
    async with open_screen(tmp_path, (80, 24)) as board:
        await board.emit(logged(line(0.1, 0, ours, LogLevel.WARNING), *refusal(0.2), long))
        await board.press("L")
        assert "hidden: 1 warning caused by our own polls; h shows them" in board.text()
        assert "Inline write" not in board.text()
        await board.press("h")
        assert "Inline write" in board.text()
        await board.press("h", "slash", *"inline", "enter")
        assert "Inline write" in board.text()
        await board.press("escape", "enter")
        assert "[bold]word" in board.text()
        assert "the end" in board.text()
        await board.press("escape", "up", "up", "enter")
        for text in ("member 2 is unavailable", "System.Net.SocketException: refused", "ConnectAsync()"):
            assert text in board.text()
