"""The sweep on the dashboard."""

import pytest
from textual.widgets import Input

import tests.support.settling
import tests.support.style_sheets  # noqa: F401 - as in tests/tui/conftest.py
from confman_tui.features.sweep.dashboard.form import SweepDialog
from confman_tui.features.sweep.events import SweepRefused
from confman_tui.features.sweep.request import SweepRequest
from confman_tui.session.events import Phase, PhaseChanged
from confman_tui.settings import from_fields
from tests.support.screen import open_screen


@pytest.mark.heavy
async def test_n_asks_for_the_sizes_and_starts_the_sweep_where_it_can(tmp_path):
    async with open_screen(tmp_path, settings=from_fields({"entries": "100,2000"})) as board:
        await board.press("n")
        assert isinstance(board.app.screen, SweepDialog)
        assert board.app.screen.query_one(Input).value == "100, 2000", "the settings'"
        await board.press("escape")
        assert board.asked("begin") == []
        await board.press("n", *"5,4", "enter")
        assert "entries: '5,4' must be" in board.text()
        await board.press(*["backspace"] * 3, *"300,4000", "enter")
        assert board.asked("begin") == [("begin", SweepRequest((300, 4000)))]
        await board.press("n")
        assert board.app.screen.query_one(Input).value == "300, 4000", "what was chosen last"
        await board.press("escape")
        await board.emit(PhaseChanged(Phase.SEEDING, board.clock.now))
        await board.press("n")
        assert board.at_home()
        assert len(board.asked("begin")) == 1
        assert any("Not while this is running" in toast for toast in board.toasts())


@pytest.mark.heavy
async def test_a_sweep_that_cannot_start_offers_a_key_that_puts_the_data_back(tmp_path):
    async with open_screen(tmp_path, keymap={"put_back": "z"}) as board:
        await board.emit(SweepRefused(5812, 100, 5000, board.clock.now), PhaseChanged(Phase.IDLE, board.clock.now))
        assert board.toasts() == [
            "No sweep: the tier has 5,812 keys, 100 of them seeded, and 5,000 is the largest size requested: z "
            "resets the data, n takes larger sizes."
        ]
        assert "no sweep: the tier has 5,812" in " ".join(line.plain_text for line in board.app.state.log.lines)
        await board.press("z")
        assert board.asked("put_back") == [("put_back",)]
        await board.emit(SweepRefused(5812, 5812, 5000, board.clock.now))
        assert "resets the data" not in board.toasts()[-1], "it would help nothing"
