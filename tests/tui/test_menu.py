"""Until the first run, the dashboard has the nodes and the scenarios, and its graphs are one key away."""

import re
from dataclasses import replace

import pytest

from confman_tui.session import events
from confman_tui.settings.scenarios import CATALOGUE
from tests.support import screen_story as story
from tests.support.screen import open_screen

pytestmark = pytest.mark.heavy


@pytest.mark.parametrize("size", [(60, 20), (80, 24), (120, 40), (200, 50)], ids=str)
async def test_each_scenario_is_offered_once_after_all_defaults(tmp_path, size):
    async with open_screen(tmp_path, size) as board:
        await board.drawn()
        text = board.text()
        for scenario in (scenario for scenario in CATALOGUE if scenario.key):
            assert len(re.findall(rf" {scenario.key} +{scenario.name} ", text)) == 1 == text.count(f" {scenario.name} ")
        assert re.search(r"─ scenarios ─.*\n│ a +all defaults", text)
        for gone in (" run  ", "throughput", "latency", "histogram", "no verdict", "has run yet"):
            assert gone not in text


@pytest.mark.parametrize("size", [(80, 24), (200, 50)], ids=str)
async def test_the_nodes_graphs_are_one_key_away_and_those_of_the_load_come_with_it(tmp_path, size):
    async with open_screen(tmp_path, size) as board:
        await board.press("t")
        await board.drawn()
        assert "ping: health check latency" in board.text()
        assert "throughput" not in board.text()
        assert "1–9 run" in board.usable_keys(), "without the menu, the key bar offers the runs"
        await board.press("t")
        await board.drawn()
        assert "all defaults" in board.text()

        await board.press("t")
        now = board.clock.now
        await board.emit(events.ScenarioStarted("write-10u", now, 10, 15.0, 100, 1024))
        await board.drawn()
        assert not board.app.dashboard.menu.display
        assert "│throughput" in board.text()
        assert "│latency" in board.text()


@pytest.mark.parametrize(
    ("size", "name", "count"),
    [
        ((80, 24), "all defaults", 5),
        ((80, 24), "lease-10u", 1),
        ((120, 40), "write-1u", 1),
        ((120, 40), "lease-10u", 1),
    ],
    ids=str,
)
async def test_a_click_starts_what_it_is_on(tmp_path, size, name, count):
    async with open_screen(tmp_path, size) as board:
        await board.drawn()
        await board.click_on(name)
        ((_, started),) = board.asked("run_scenarios")
        assert len(started) == count
        assert count > 1 or started[0] == name


async def test_the_menu_does_not_promise_a_duration_that_the_settings_replace(tmp_path):
    async with open_screen(tmp_path, (120, 40)) as board:
        await board.emit(replace(story.configuration(), unsupported=("cas-10u", "watch-10u", "lease-10u")))
        await board.drawn()
        assert "10 users, writes, 15 s" in board.text()
        assert "cas-10u" not in board.text()
        await board.emit(replace(story.configuration(), duration_s=4.0))
        await board.drawn()
        assert "15 s" not in board.text()
