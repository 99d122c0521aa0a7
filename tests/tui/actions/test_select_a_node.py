"""Selecting a node with keys and the mouse, in each form of the cards."""

import pytest

from confman_tui.cluster.health.tracker import HealthTracker
from confman_tui.session.commands import READ_ONLY_TEXT
from confman_tui.session.events import ClusterChanged
from confman_tui.session.monitors.health_monitor import HealthMonitor
from confman_tui.systems.builtin.etcd_health import LIMITS
from confman_tui.tui.widgets.cards import NodeCard
from tests.support.health import view_of
from tests.support.screen import open_screen
from tests.support.screen_story import NODES, nodes_of, view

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


async def test_the_selection_stays_with_its_node_and_ends_when_that_leaves(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.press("tab", "right")
        await board.emit(ClusterChanged(view(board.clock.now, leader=1, nodes=nodes_of(4)[1:]), 0.0))
        assert board.app.selected_node == NODES[1]
        await board.press("enter")
        await board.emit(ClusterChanged(view(board.clock.now, nodes=nodes_of(4)[2:]), 0.0))
        assert "no longer one of the cluster's nodes" in board.text()
        await board.press("f", "escape")
        assert board.at_home()
        assert board.app.selected_node is None


async def test_a_screen_without_cards_reaches_the_nodes_too(tmp_path):
    async with open_screen(tmp_path, (50, 15)) as board:
        await board.press("tab", "right", "enter")
        assert board.app.node_view.node == NODES[1]


async def test_a_watch_selects_members_even_without_an_endpoint_and_injects_nothing(tmp_path):
    async with open_screen(tmp_path, read_only=True) as board:
        cluster = view_of("Lf?", board.clock.now)
        await board.emit(ClusterChanged(cluster, 0.0))
        HealthMonitor(HealthTracker(LIMITS), board.session.emit).refresh(cluster)
        await board.emit()
        await board.press("tab", "down")
        assert "›n2" in board.text()
        for _ in range(2):
            await board.pilot.click("#members", offset=(5, 4))
        await board.drawn()
        assert "not polled" in board.text()
        assert "not measured" in board.text()
        await board.press("left", "f")
        assert board.toasts()[-1] == READ_ONLY_TEXT
