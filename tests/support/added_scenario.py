"""What must hold for the scenario of CONTRIBUTING's recipe. `test_contributing.py` runs this in a copy of the tree."""

from confman_tui.settings import resolve
from confman_tui.settings.command_table import BENCH
from confman_tui.settings.scenarios import by_name
from tests.support.screen import open_screen

NAME = "mixed-50u"
STARTED = [("run_scenarios", (NAME,))]


def test_the_flag_takes_its_name():
    (name,) = resolve(BENCH, {"demo": True, "scenario": [NAME]}, {}).settings.scenario_names
    scenario = by_name(name)
    assert (scenario.name, scenario.users, scenario.write_share) == (NAME, 50, 0.5)


async def test_a_click_in_the_menu_starts_it(tmp_path):
    async with open_screen(tmp_path, (80, 24)) as board:
        await board.click_on(NAME)
        assert board.asked("run_scenarios") == STARTED


async def test_the_command_palette_starts_it(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.press("o", *"50u", "enter")
        assert board.asked("run_scenarios") == STARTED


async def test_the_settings_file_gives_it_a_key(tmp_path):
    async with open_screen(tmp_path, keymap={f"run.{NAME}": "f9"}) as board:
        await board.press("f9")
        assert board.asked("run_scenarios") == STARTED


async def test_the_key_bar_lists_only_the_keys_that_exist(tmp_path):
    async with open_screen(tmp_path, (200, 50)) as board:
        await board.after_a_run()
        assert "1–9 run" in board.lines()[-1]
