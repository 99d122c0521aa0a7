"""`RunPart`: something that goes on beside a run's load, such as the read check or the watchers.

A run takes all its parts through these steps, and a part overrides those in which it has something to do:

prepare         before the run is announced
start           just before the load; the history is being recorded
record_sample   once a second
stop            after the load, while the history is still open
findings        after the data was read back
close           last, also after an error

Parts are stopped and closed in the reverse of the order in which they are started. All is called on the session's loop.
"""

import asyncio
from collections.abc import Callable, Coroutine, Sequence
from typing import override

from confman_tui.checks.observed import ProcessGaps
from confman_tui.checks.run_history import RunHistory
from confman_tui.core.event_loop import start_task
from confman_tui.findings.finding import Finding
from confman_tui.measurement.sample import SecondSample
from confman_tui.results.standstills import StandstillEffect


class RunPart:
    why_load_is_fixed = ""
    """A sentence on why the run's users can't be changed with this part; empty if they can."""

    async def prepare(self) -> bool:
        """Get ready, and return False if the user has stopped the run meanwhile. May raise ClusterError. A part that
        does not get ready removes what it has created."""
        return True

    def start(self) -> None:
        """Begin, without waiting for anything."""

    def record_sample(self, sample: SecondSample, disturbance: StandstillEffect | None) -> None:
        """Note a second of the load. ``disturbance`` is None unless this program stood still in it."""

    async def stop(self) -> None:
        """Wait for the last operations that belong in the history."""

    def gaps_between(self, start: float, end: float) -> Sequence[ProcessGaps]:
        """Return when a process of this part was dead or stood still, so that it observed nothing."""
        return ()

    async def findings(self, history: RunHistory) -> Sequence[Finding]:
        """Return what the part has found. A check that needs only the history belongs in `Feature.checks` instead,
        from where ``confman-tui check`` can repeat it."""
        return ()

    def close(self) -> None:
        """End at once whatever still runs."""


class BackgroundPart(RunPart):
    """A task that begins with the load, and is cancelled if it outlasts the run."""

    def __init__(self, name: str, work: Callable[[], Coroutine[object, object, None]]) -> None:
        self._name = name
        self._work = work
        self._task: asyncio.Task[None] | None = None

    @override
    def start(self) -> None:
        self._task = start_task(self._work(), name=self._name)

    @override
    def close(self) -> None:
        if self._task is not None:
            self._task.cancel()
