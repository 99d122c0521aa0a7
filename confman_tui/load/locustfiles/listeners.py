"""Changes when a locustfile's listeners run, and notices what the file does that Locust would not tell."""

from __future__ import annotations

import inspect
import logging
import sys
from collections.abc import Callable
from functools import wraps
from typing import Any

import gevent
from gevent.event import Event
from locust.stats import RequestStats, StatsEntry

_PERIODIC_EVENTS = ("report_to_master", "usage_monitor", "cpu_warning")
"""A runner fires these from greenlets of their own, which start before ``init``."""
_RESETS = ((RequestStats, "reset_all"), (RequestStats, "clear_all"), (StatsEntry, "reset"))


def hold_periodic_events(events: Any, initialized: Event) -> None:
    """Delay a runner's periodic events until ``initialized`` is set. Call this on the greenlet that fires ``init``."""
    init_greenlet = gevent.getcurrent()

    def held(fire: Callable[..., None]) -> Callable[..., None]:
        def fire_after_init(**arguments: Any) -> None:
            if gevent.getcurrent() is not init_greenlet:
                initialized.wait()
            fire(**arguments)

        return fire_after_init

    for name in _PERIODIC_EVENTS:
        event = getattr(events, name)
        event.fire = held(event.fire)  # a listener that waits would miss those that ``init`` adds


def raise_listener_errors(event: Any) -> None:
    """Make an event raise the first exception of its listeners, which Locust only logs."""
    fire = event.fire

    def fire_and_raise(**arguments: Any) -> None:
        errors: list[BaseException] = []

        def take_error(record: logging.LogRecord) -> bool:
            if record.funcName == "fire" and (error := sys.exception()) is not None:
                errors.append(error)
                return False
            return True

        logging.root.addFilter(take_error)
        try:
            fire(**arguments)
        finally:
            logging.root.removeFilter(take_error)
        if errors:
            raise errors[0]

    event.fire = fire_and_raise


def watch_stats_resets(stats: RequestStats, on_reset: Callable[[], None]) -> None:
    """Call ``on_reset`` before code other than Locust's resets ``stats``, or one of their entries."""

    def watched(reset: Callable[[Any], None]) -> Callable[[Any], None]:
        @wraps(reset)
        def reset_and_tell(target: Any) -> None:
            if getattr(target, "stats", target) is stats:
                frame = inspect.currentframe()
                caller = frame.f_back if frame else None  # None if the reset is all that a greenlet runs
                if caller is None or not caller.f_globals.get("__name__", "").startswith("locust."):
                    on_reset()
            reset(target)

        return reset_and_tell

    for owner, name in _RESETS:
        setattr(owner, name, watched(getattr(owner, name)))
