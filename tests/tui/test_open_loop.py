"""A run with a rate on the screen: its keys, its figures both ways, its backlog."""

import re
from dataclasses import replace

import pytest

from confman_tui.core.text import numbers
from confman_tui.measurement.outcome import UncorrectedLatencies
from confman_tui.results.model import RateChange
from confman_tui.session.events import (
    Phase,
    PhaseChanged,
    RateChanged,
    SampleRecorded,
    ScenarioEnded,
    ScenarioStarted,
)
from confman_tui.tui.screens.details import DetailsDialog
from confman_tui.tui.screens.help import HelpDialog
from tests.support import screen_story
from tests.support.screen import open_screen
from tests.support.waiting import until

SIZES = [(60, 20), (80, 24), (120, 40), (200, 50)]


def a_second(at, *, waiting=0):
    """One second at 500/s in which the corrected p99 is 1,020 ms and the uncorrected one 12.3 ms."""
    sample = replace(
        screen_story.sample(at, 500),
        rate=500.0,
        p99_us=1_020_000,
        uncorrected_p50_us=2_000,
        uncorrected_p99_us=12_300,
        uncorrected_max_us=40_000,
        not_started=waiting,
        schedule_lag_s=0.75,
    )
    return SampleRecorded("write-10u", sample, screen_story.NODES[0], 6)


async def running(board, *, rate=500.0, waiting=0):
    """A run whose first second has passed."""
    at = board.clock.now
    await board.emit(PhaseChanged(Phase.RUNNING, at), ScenarioStarted("write-10u", at, 256, 15.0, 100, 1024, rate))
    if rate is not None:
        await board.emit(a_second(at, waiting=waiting))


async def test_the_rate_follows_the_keys(tmp_path):
    async with open_screen(tmp_path) as board:
        await running(board)
        await board.press("greater_than_sign", "less_than_sign")
        assert board.asked("change_rate") == [("change_rate", 1.1), ("change_rate", 1 / 1.1)]
        assert "500/s" in board.text()
        await board.emit(RateChanged("write-10u", board.clock.now, 550.0, 500.0))
        assert "550/s" in board.text()
        assert "⇅ rate 550/s, was 500/s" in board.text(), "in the log"
        assert "< > rate" in board.lines()[-1]


async def test_without_a_run_the_keys_say_why(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.press("greater_than_sign")
        assert board.toasts() == ["No run is in progress; u sets users or a rate for the next ones."]
        assert board.asked("change_rate") == []
        assert "rate" not in board.lines()[-1]


async def test_the_rates_keys_can_be_remapped(tmp_path):
    async with open_screen(tmp_path, keymap={"rate_up": "f5", "rate_down": "f4"}) as board:
        await running(board)
        await board.press("f5", "greater_than_sign")
        assert board.asked("change_rate") == [("change_rate", 1.1)]
        assert "F4 F5 rate" in board.lines()[-1]


@pytest.mark.heavy
async def test_the_rate_keys_are_in_help_and_palette(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.press("question_mark")
        assert isinstance(board.app.screen, HelpDialog)
        assert "> Raise the users or rate" in str(board.app.screen.query_one("#help-keys").content)
        await board.press("escape", "o")
        await board.press(*"lower")
        await until(lambda: "Lower the run's users, or its fixed rate, by 10 %" in board.text(), "found by its name")


@pytest.mark.heavy
@pytest.mark.parametrize("size", SIZES)
async def test_rate_and_backlog_are_seen_at_every_size(size, tmp_path):
    async with open_screen(tmp_path, size) as board:
        await running(board, waiting=1_234)
        assert "500/s" in board.text()
        assert "1,234 waiting" in board.text()
        assert all(len(line) <= size[0] for line in board.lines())


@pytest.mark.heavy
@pytest.mark.parametrize("size", SIZES[1:])
async def test_both_p99_are_seen_while_it_runs(size, tmp_path):
    async with open_screen(tmp_path, size) as board:
        await running(board)
        assert "1,020" in board.text()
        assert "12.3" in board.text()


@pytest.mark.heavy
async def test_the_details_show_both_while_it_runs_and_afterwards(tmp_path):
    async with open_screen(tmp_path) as board:
        await running(board, waiting=7)
        board.app.open_row(board.app.state.row("write-10u"))
        await board.pilot.pause()
        assert isinstance(board.app.screen, DetailsDialog)
        text = board.text()
        for expected in ("1,020 ms (from when due)", "12.3 ms (from sending)", "750.0 ms", "500/s"):
            assert expected in text
        await board.press("escape")
        at = board.clock.now
        done = screen_story.result("write-10u", 256, at, at + 15)
        outcome = replace(
            done.outcome,
            uncorrected=UncorrectedLatencies(
                "",
                p50_us=2_000,
                p90_us=3_000,
                p95_us=4_000,
                p99_us=12_300,
                p999_us=50_000,
                p9999_us=60_000,
                max_us=70_000,
            ),
            not_started=45,
            schedule_lag_s=1.25,
            redirect_p50_us=452,
            redirect_max_us=95_300,
        )
        await board.emit(
            ScenarioEnded(replace(done, outcome=outcome, rate=500.0, rate_changes=(RateChange(3.0, 550.0),)))
        )
        assert any("45 never sent" in line.text for line in board.app.state.log.lines)
        board.app.open_row(board.app.state.row("write-10u"))
        await board.pilot.pause()
        await board.press("enter")
        assert re.search(r"p99 +120 +12\.3 ", board.text()), "from when it was due, and from when it was sent"
        await board.press("c")
        text = board.app.clipboard
        for expected in ("500/s, 550/s at the end", "1250.0 ms", "0.45 ms median, max 95.3"):
            assert expected in text


async def test_the_header_shows_the_next_runs_rate(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.emit(replace(screen_story.configuration(), rate=250.0))
        assert "next runs: 250/s" in board.text()


@pytest.mark.parametrize(
    ("rate", "said"),
    [
        (0.5, "0.5/s"),
        (0.55, "0.55/s"),
        (500.0, "500/s"),
        (665.5, "665.5/s"),
        (12_345.6, "12,346/s"),
        (100_000, "100,000/s"),
    ],
)
def test_a_rate_in_words(rate, said):
    assert numbers.format_target_rate(rate) == said


@pytest.mark.heavy
async def test_hints_name_remapped_keys(tmp_path):
    async with open_screen(tmp_path, keymap={"overrides": "f8", "filter": "f9"}) as board:
        await board.press("greater_than_sign")
        assert board.toasts() == ["No run is in progress; F8 sets users or a rate for the next ones."]
        filtered = []
        for _ in range(3):
            await board.press("f9")
            filtered.append(board.text())
        assert any("F9 shows other lines" in text for text in filtered)
