"""The clock that never steps."""

import time

import pytest

from confman_tui.core.clock import steady_clock


def test_the_clock_ignores_changes_of_the_wall_clock(monkeypatch):
    clock = steady_clock()
    assert clock() == pytest.approx(time.time(), abs=0.5)
    before = clock()
    monkeypatch.setattr(time, "time", lambda: 0.0)
    assert before <= clock() < before + 60.0
