"""The dashboard's axis and clock have the zero of the result's times."""

from confman_tui.session.events import Phase, PhaseChanged, SampleRecorded, ScenarioStarted
from confman_tui.tui.charts.axis import TimeWindow
from confman_tui.tui.state.window_fitter import WindowFitter
from tests.support.result_samples import START, sample
from tests.support.screen import open_screen


def test_the_axis_counts_from_the_first_request_and_not_from_the_announcement():
    window = TimeWindow()
    fitter = WindowFitter(window)
    fitter.apply(ScenarioStarted("write-10u", START - 1.2, 10, 15.0, 100, 1024), None)
    for second in (0, 1):
        fitter.apply(SampleRecorded("write-10u", sample(second), None, None), None)
    assert window.axis(START + 2).origin == START


async def test_the_clock_does_not_jump_back_when_the_load_starts_late(tmp_path):
    async with open_screen(tmp_path) as board:
        announced = START - 3
        board.clock.now = START + 0.9
        started = ScenarioStarted("write-10u", announced, 10, 15.0, 100, 1024)
        await board.emit(PhaseChanged(Phase.RUNNING, announced), started)
        await board.drawn()
        assert board.text().count("00:00/00:15") == 2, "in the header and in the table"
        board.clock.now = START + 1
        await board.emit(SampleRecorded("write-10u", sample(0), None, None))
        await board.drawn()
        assert board.text().count("00:01/00:15") == 2
