"""The rate of a progress, and the time that is left."""

from types import SimpleNamespace

import pytest

from confman_tui.session.cluster_access import dataset
from confman_tui.session.cluster_access.dataset import ProgressReporter
from confman_tui.session.events import Event, Phase, ProgressMade


@pytest.fixture
def clock(monkeypatch):
    at = [100.0]
    monkeypatch.setattr(dataset, "time", SimpleNamespace(monotonic=lambda: at[0]))
    return at


def test_the_time_left_is_given_once_the_rate_is_known(clock):
    events: list[Event] = []
    progress = ProgressReporter(Phase.SEEDING, events.append)
    progress(0, 100)
    clock[0] += 0.15
    progress(1, 100)
    clock[0] += 0.85
    progress(50, 100)
    first, second = (event for event in events if isinstance(event, ProgressMade))
    assert (first.done, first.left_s) == (1, None)
    assert [second.done, second.rate, second.left_s] == pytest.approx([50, 50.0, 1.0])
