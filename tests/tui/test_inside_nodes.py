"""Memory, disk space and logs of demo and launched nodes in the dashboard."""

import pytest

from confman_tui.cluster.node_logs import LogLine
from confman_tui.cluster.node_usage import NodeUsage
from confman_tui.core.log_lines import LogLevel
from confman_tui.session.events import NodesSampled
from tests.support import screen_story
from tests.support.screen import open_screen

pytestmark = pytest.mark.heavy
START, NODES, MB = screen_story.START, screen_story.NODES, 2**20


def sampled(second, *lines):
    usage = tuple(NodeUsage(node, (140 + number) * MB, 64 * MB) for number, node in enumerate(NODES))
    return NodesSampled(START + second, usage, lines)


def line(second, text, level=LogLevel.INFO, *, marked=False):
    return LogLine(START + second, NODES[1], level, text, marked)


@pytest.mark.parametrize("size", [(80, 24), (120, 40)])
async def test_cards_show_memory_and_disk(tmp_path, size):
    async with open_screen(tmp_path, size) as screen:
        await screen.drawn()
        assert "mem " not in screen.text()
        await screen.emit(sampled(3))
        await screen.drawn()
        assert "mem 141 MB" in screen.text()
        assert screen.text().count("disk 64 MB") == 3


async def test_the_logs_need_nodes_of_ours_and_are_text_that_can_be_filtered(tmp_path):
    async with open_screen(tmp_path) as screen:
        await screen.press("L")
        assert screen.at_home()
        assert "--launch" in screen.toasts()[-1]
        error = line(2.5, "[bold]disk[/] full", LogLevel.ERROR, marked=True)
        await screen.emit(sampled(3, line(2, "one write", LogLevel.DEBUG), error))
        await screen.press("L")
        assert "one write" in screen.text()
        assert "! error   [bold]disk[/] full" in screen.text()
        await screen.press("l")
        assert "one write" not in screen.text()
        assert "disk[/] full" in screen.text()
        await screen.press("L")
        assert screen.at_home()
