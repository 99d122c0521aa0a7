"""Selecting a node with keys and the mouse, in each form of the cards."""

import pytest

from confman_tui.tui.widgets.cards import NodeCard
from tests.support.screen import open_screen
from tests.support.screen_story import NODES

pytestmark = pytest.mark.heavy
SIZES = [(80, 24), (80, 32), (120, 40)]


@pytest.mark.parametrize("size", SIZES)
async def test_tab_arrows_and_clicks_select_and_escape_deselects(tmp_path, size):
    async with open_screen(tmp_path, size) as board:
        dashboard = board.app.dashboard
        assert dashboard.selected_node is None
        for key, index in (("tab", 0), ("right", 1), ("down", 2), ("right", 0), ("up", 2)):
            await board.press(key)
            assert board.app.key_context().selected_node == NODES[index]
            assert NODES[index][-5:] in board.text().partition("›")[2][:10]
        assert board.app.window.live
        await board.press("escape")
        assert dashboard.selected_node is None
        assert "›" not in board.text()
        await board.pilot.click(dashboard.query(NodeCard).first())
        assert dashboard.selected_node == NODES[0]
        assert board.at_home()
