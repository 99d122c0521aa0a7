"""Changes when a locustfile's listeners run, and notices what the file does that Locust would not tell."""

from collections.abc import Callable
from typing import Any

import gevent
from gevent.event import Event
from locust.runners import STATE_INIT, STATE_RUNNING, STATE_SPAWNING

from confman_tui.load.locust_support import locust_hacks

_PERIODIC_EVENTS = ("report_to_master", "usage_monitor", "cpu_warning")
"""A runner fires these from greenlets of their own, which start before ``init``."""


def hold_periodic_events(events: Any, initialized: Event) -> None:
    """Delay a runner's periodic events until ``initialized`` is set. Call this on the greenlet that fires ``init``."""
    init_greenlet = gevent.getcurrent()

    def wait_for_init() -> None:
        if gevent.getcurrent() is not init_greenlet:
            initialized.wait()

    for name in _PERIODIC_EVENTS:
        locust_hacks.before_firing(getattr(events, name), wait_for_init)


class ResetListener:
    """Notices when the locustfile resets statistics that have requests, or may have: our results keep those.

    Locust itself clears them whenever a runner starts, and fires ``test_start`` right afterwards. So a ``clear_all``
    outside a run is the file's only if no start follows."""

    def __init__(self, environment: Any, on_reset: Callable[[], None]) -> None:
        self._environment = environment
        self._on_reset = on_reset
        self._is_cleared_outside_run = False
        locust_hacks.listen_for_stats_resets(environment.stats, self._note_reset, self._note_clear)
        environment.events.test_start.add_listener(self._on_test_start)

    def finish(self) -> None:
        """Call this when Locust has ended."""
        if self._is_cleared_outside_run:
            self._on_reset()

    def _may_have_requests(self) -> bool:
        return bool(self._environment.runner.state != STATE_INIT or self._environment.stats.total.num_requests)

    def _note_reset(self) -> None:
        if self._may_have_requests():
            self._on_reset()

    def _note_clear(self) -> None:
        if self._environment.runner.state in (STATE_SPAWNING, STATE_RUNNING):
            self._on_reset()
        elif self._may_have_requests():
            self._is_cleared_outside_run = True

    def _on_test_start(self, **_: Any) -> None:
        self._is_cleared_outside_run = False
