"""What all runs have in common, whether their users are in this process, in workers or in a locustfile."""

from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Any

import gevent
from gevent.event import Event

from confman_tui.core.clock import now
from confman_tui.core.silence import MIN_UNOBSERVED_S
from confman_tui.load.locust_support.locust_csv import CsvFiles
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.plan import RunPlan
from confman_tui.measurement.sample import SecondSample

TICK_S = 0.05
"""The period of the timer that measures the event-loop lag and detects stalled requests."""
LAST_SECOND_EXTENSION_S = 0.25
"""A run's last second is extended by up to this much, rather than followed by a very short one."""


def ticks() -> Iterator[tuple[float, float]]:
    """Yield the time and the event-loop lag in seconds, every `TICK_S`."""
    due = now() + TICK_S
    while True:
        gevent.sleep(max(0.0, due - now()))
        at = now()
        yield at, max(0.0, at - due)
        due = at + TICK_S


def wait_until(timeout_s: float, condition: Callable[[], bool]) -> bool:
    """Wait until ``condition`` holds, yielding to gevent; return False on timeout. Time in which this process stood
    still does not count."""
    until = now() + timeout_s
    while not condition():
        checked_at = now()
        if checked_at >= until:
            return False
        gevent.sleep(0.005)
        if (slept_s := now() - checked_at) >= MIN_UNOBSERVED_S:
            until += slept_s
    return True


class BaseRun:
    """Owns a run's helper greenlets, and stops the run at the first error in one of them."""

    _plan: RunPlan
    _on_sample: Callable[[SecondSample], None]
    _csv_files: CsvFiles

    def __init__(self) -> None:
        self.began: float | None = None
        """When the users started; None before. Read by other threads."""
        self._stop_requested = Event()
        self._fatal_error: BaseException | None = None
        self._greenlets: list[Any] = []

    def _spawn(self, function: Callable[..., None], *arguments: Any) -> Any:
        greenlet = gevent.spawn(function, *arguments)
        greenlet.link_exception(lambda dead: self._fail(dead.exception))
        self._greenlets.append(greenlet)
        return greenlet

    def _fail(self, exception: BaseException, **_: Any) -> None:
        self._fatal_error = self._fatal_error or exception
        self._stop_requested.set()

    def _publish_sample(self, sample: SecondSample) -> None:
        self._csv_files.add_sample(sample)
        self._on_sample(sample)

    def _run_with_csv_files(self, environment: Any, run_to_end: Callable[[], RunOutcome]) -> RunOutcome:
        """Write Locust's CSV files while ``run_to_end`` runs, and return its outcome with their paths."""
        files = CsvFiles(environment, self._plan.csv_prefix, full_history=self._plan.full_history)
        self._csv_files = files
        try:
            outcome = run_to_end()
            gevent.killall(self._greenlets)
            return replace(outcome, files=files.finish(), file_error=files.error)
        finally:
            gevent.killall(self._greenlets)
            files.discard()
