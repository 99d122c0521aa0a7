"""The rate of a progress, and the time that is left."""

import pytest

from confman_tui.session.events import Event, Phase, ProgressMade
from confman_tui.session.progress_reporter import ProgressReporter


def test_the_time_left_is_given_once_the_rate_is_known():
    clock = [100.0]
    events: list[Event] = []
    progress = ProgressReporter(Phase.SEEDING, events.append, lambda: clock[0])
    progress(0, 100)
    clock[0] += 0.15
    progress(1, 100)
    clock[0] += 0.85
    progress(50, 100)
    first, second = (event for event in events if isinstance(event, ProgressMade))
    assert (first.done, first.left_s) == (1, None)
    assert [second.done, second.rate, second.left_s] == pytest.approx([50, 50.0, 1.0])
