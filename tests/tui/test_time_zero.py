"""The dashboard's axis has the zero of the result's times."""

from confman_tui.session.events import SampleRecorded, ScenarioStarted
from confman_tui.tui.charts.axis import TimeWindow
from confman_tui.tui.state.window_fitter import WindowFitter
from tests.support.result_samples import START, sample


def test_the_axis_counts_from_the_first_request_and_not_from_the_announcement():
    window = TimeWindow()
    fitter = WindowFitter(window)
    fitter.apply(ScenarioStarted("write-10u", START - 1.2, 10, 15.0, 100, 1024), None)
    for second in (0, 1):
        fitter.apply(SampleRecorded("write-10u", sample(second), None, None), None)
    assert window.axis(START + 2).origin == START
