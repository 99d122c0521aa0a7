"""Signals within a moment are one request."""

import signal
from types import SimpleNamespace

from confman_tui.core import signals


def test_only_a_signal_after_the_moment_forces_the_exit(monkeypatch):
    clock = SimpleNamespace(at=100.0)
    monkeypatch.setattr(signals, "time", SimpleNamespace(monotonic=lambda: clock.at))
    monkeypatch.setattr(signals, "_latest_request_at", 0.0)
    seen = []
    monkeypatch.setattr(signals, "schedule_forced_exit", lambda before_exit: seen.append("forced"))
    with signals.handle_exit_signals(seen.append, lambda name: seen.append(f"{name} again")):
        for clock.at, number in ((100.0, signal.SIGTERM), (100.05, signal.SIGTERM), (100.4, signal.SIGHUP)):
            signal.getsignal(signal.SIGTERM)(number, None)
        assert seen == ["SIGTERM"]
        clock.at = 100.6
        signal.getsignal(signal.SIGTERM)(signal.SIGINT, None)
    assert seen == ["SIGTERM", "forced", "SIGINT again"]
