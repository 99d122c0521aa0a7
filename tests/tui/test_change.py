"""How a run compares with the one before it, in the scenario table."""

from dataclasses import replace

import pytest

from confman_tui.results.model import Change, Comparison
from confman_tui.session.events import Phase, PhaseChanged, ScenarioEnded, ScenarioStarted
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.widgets.row_fields import change_style, format_change
from confman_tui.tui.widgets.scenario_table import columns_for
from tests.support import screen_story
from tests.support.screen import open_screen


def change(share, noise):
    return Change("rps", 100.0, 100.0 * (1 + share), share, noise)


@pytest.mark.parametrize(
    ("made", "words", "grey"),
    [
        (change(0.04, 0.05), "+4 %", True),
        (change(0.04, None), "+4 %", True),
        (change(0.04, 0.01), "+4 %", True),
        (change(0.6, 0.01), "↑+60 %", False),
        (change(0.6, 0.7), "+60 %", True),
        (change(-0.4, 0.01), "↓-40 %", False),
        (change(0.001, 0.01), "±0 %", True),
        (change(99.0, 0.01), "↑>+999 %", False),
    ],
)
def test_noise_and_drift_are_grey_and_a_difference_has_an_arrow(made, words, grey):
    theme = ThemeStyles(True)
    assert format_change(made) == words
    assert (change_style(made, theme) == theme.dim) is grey


async def ended(board, comparison):
    at = board.clock.now
    result = screen_story.result("write-10u", 10, at, at + 15)
    await board.emit(
        PhaseChanged(Phase.RUNNING, at),
        ScenarioStarted("write-10u", at, 10, 15.0, 100, 1024),
        ScenarioEnded(replace(result, comparison=comparison)),
        PhaseChanged(Phase.IDLE, at + 15),
    )


@pytest.mark.heavy
async def test_the_table_or_the_row_in_its_place_shows_it(tmp_path):
    async with open_screen(tmp_path) as board:
        await ended(board, None)
        assert " change" not in board.text()
        await ended(board, Comparison(screen_story.START, 3, 3, 100, (change(0.6, 0.01),)))
        for size in ((60, 20), (80, 24), (120, 40), (200, 50)):
            await board.pilot.resize_terminal(*size)
            await board.pilot.pause()
            text = board.text()
            assert "↑+60 %" in text
            assert (" change " in text) is (size[0] >= 120)


@pytest.mark.parametrize("width", [52, 72, 120])
def test_the_column_fits_and_comes_only_when_there_is_something_to_compare(width):
    assert "change" not in [column.title for column in columns_for(width)]
    chosen = columns_for(width, with_change=True)
    assert 3 + sum(column.width + 1 for column in chosen) <= width
    titles = [column.title for column in chosen]
    assert width < 60 or titles.index("change") == titles.index("req/s") + 1


def test_p50_stays_beside_the_keys_and_the_change():
    chosen = columns_for(72, with_change=True, names=["mixed-10u"], key_counts=["902→541"])
    assert {"keys", "change", "p50", "failed"} <= {column.title for column in chosen}
