"""Searching the nodes' logs and the events."""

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
        assert "/[/q disk: 2 lines, 1 more at lower levels" in board.text()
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
