"""The "no cluster" screen takes endpoints."""

import pytest
from textual.widgets import Input

from confman_tui.cluster.states import NodeState
from confman_tui.session.events import ClusterChanged, Phase, PhaseChanged
from confman_tui.settings import from_fields
from tests.support.result_samples import view
from tests.support.screen import open_screen
from tests.support.screen_story import START

pytestmark = pytest.mark.heavy

WRONG = {"nodes": "127.0.0.1:1"}
OFFLINE = PhaseChanged(Phase.OFFLINE, START, "no leader")
OFFER = "change endpoints"


def without_cluster(folder, flags=WRONG, **options):
    return open_screen(folder, (80, 24), found=False, cluster_settings=from_fields(flags), **options)


@pytest.mark.parametrize("phase", [Phase.FINDING, Phase.OFFLINE])
async def test_typing_replaces_the_old_endpoints(tmp_path, phase):
    async with without_cluster(tmp_path) as screen:
        await screen.emit(PhaseChanged(phase, START))
        assert f"enter  {OFFER}" in screen.text()
        await screen.press("enter")
        assert "http://127.0.0.1:1" in screen.text()
        await screen.press(*"qrd:2", "enter")
        assert screen.app.requested_stage.settings.nodes == "http://qrd:2"
        assert screen.asked("quit")
        assert screen.app.findings() == []


async def test_the_mouse_presses_the_panels_keys_and_submits_the_form(tmp_path):
    async with without_cluster(tmp_path) as screen:
        await screen.emit(OFFLINE)
        assert "r try again" in screen.lines()[-1]
        await screen.click_on("r  try again")
        assert screen.asked("retry")
        await screen.click_on(f"enter  {OFFER}")
        await screen.press(*"a:2")
        await screen.click_on("enter  connect")
        assert screen.app.requested_stage.settings.nodes == "http://a:2"


async def test_bad_input_is_kept_and_escape_changes_nothing(tmp_path):
    async with without_cluster(tmp_path) as screen:
        await screen.emit(OFFLINE)
        await screen.press("enter", *"a:0", "enter")
        assert "has a port that is not a number" in screen.text()
        assert screen.app.screen.query_one(Input).value == "a:0"
        await screen.press("escape", "d")
        assert screen.app.requested_stage is None
        assert screen.asked("start_local_cluster")


async def test_a_password_in_an_address_is_hidden_and_refused(tmp_path):
    async with without_cluster(tmp_path) as screen:
        await screen.emit(OFFLINE)
        await screen.press("enter", *"u:zzz@a:2")
        assert "zzz" not in screen.text()
        await screen.press("enter")
        assert "must not hold a user or a password" in screen.text()
        assert screen.app.screen.query_one(Input).value == "a:2"
        assert screen.app.requested_stage is None


async def test_the_form_says_what_carries_over(tmp_path):
    async with without_cluster(tmp_path, {**WRONG, "allow-faults": "true", "api-key": "a-key-of-mine"}) as screen:
        await screen.emit(OFFLINE)
        await screen.press("enter")
        assert "They receive your API key" in screen.text()
        assert "turn off --allow-faults" in screen.text()


async def test_a_watch_offers_it_until_a_node_has_responded(tmp_path):
    down = ClusterChanged(view((NodeState.REFUSED,) * 3), 0.0)
    async with without_cluster(tmp_path, read_only=True) as screen:
        await screen.emit(down, PhaseChanged(Phase.IDLE, START))
        assert OFFER in screen.text()
        await screen.emit(ClusterChanged(view(), 0.0))
        await screen.emit(down)
        assert OFFER not in screen.text()


async def test_a_launch_and_a_connected_cluster_take_no_endpoints(tmp_path):
    async with open_screen(tmp_path, found=False, launches=True) as screen:
        await screen.emit(OFFLINE)
        assert OFFER not in screen.text()
    async with open_screen(tmp_path, cluster_settings=from_fields(WRONG)) as screen:
        assert OFFER not in screen.text()
