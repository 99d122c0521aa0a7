"""Notices when the event loop that runs the users stood still: its process was suspended, blocked or got no core, or
the machine slept."""

from collections.abc import Callable

from confman_tui.core.clock import suspended_s
from confman_tui.core.periods import Period
from confman_tui.core.silence import MIN_UNOBSERVED_S


class StandstillDetector:
    """Finds the gaps between the ticks of a timer. A sleep has no length, since the clock stands still with it."""

    def __init__(self, began: float, slept_s: Callable[[], float] = suspended_s) -> None:
        self._ran_at = began
        self._read_slept_s = slept_s
        self._slept_s = slept_s()
        self._found: list[Period] = []

    def note_running(self, at: float) -> None:
        if at - self._ran_at >= MIN_UNOBSERVED_S:
            self._found.append((self._ran_at, at))
        self._ran_at = max(self._ran_at, at)

    def take(self, at: float) -> list[Period]:
        """Return the standstills since the last call. After one, a second may end before the timer has ticked."""
        self.note_running(at)
        slept_before_s = self._slept_s
        self._slept_s = self._read_slept_s()
        if self._slept_s - slept_before_s >= MIN_UNOBSERVED_S:
            self._found.append((at, at))
        found = self._found
        self._found = []
        return found
