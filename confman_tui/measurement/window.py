"""The measured window: the time of a run that its results describe.

    users exist    warm-up over            told to stop    last response
         |-- warm-up --|======= window ========|---- wait ----|
                       |-------------- duration_s ------------|

A run's requests are those that were sent in the window or, in an open loop, were due in it. Each counts for latency and
failures, however late it ends. Throughput is their successes over the window's length, without those that were still
queued at its end (`confman_tui.load.metrics.backlog`).

With a count, its requests decide when the window ends, unless ``duration_s`` is over before. There, and where Locust
cuts requests off, it loses the time of the warm-up's last requests (`confman_tui.load.metrics.adjusted_window`).

Samples, graphs and Locust's statistics place each request at its end instead.
"""

from dataclasses import dataclass
from math import inf

from msgspec import Struct

TIME_TOLERANCE_S = 5e-7
"""The tolerance for comparing due times, since a float of seconds since the epoch is only exact to 0.24 µs."""
_EARLY_TIMER_S = 0.0005


@dataclass(frozen=True, slots=True)
class MeasuredWindow:
    """The window as it is planned for a load that has begun. A stop may end it sooner."""

    load_began: float
    warmup_s: float = 0.0
    duration_s: float | None = None

    @property
    def start(self) -> float:
        return self.load_began + self.warmup_s

    @property
    def planned_end(self) -> float:
        return inf if self.duration_s is None else self.start + self.duration_s

    @property
    def warmup_requests_before(self) -> float:
        """A request that was sent, or was due, before this time belongs to the warm-up."""
        return self.start - TIME_TOLERANCE_S if self.warmup_s else -inf

    def is_warming_up_at(self, edge: float) -> bool:
        """Return whether the warm-up goes on at this edge of a second, which a timer has set."""
        return self.warmup_s > 0 and edge < self.start - _EARLY_TIMER_S

    def seconds_left(self, at: float) -> float | None:
        """Return the time until the planned end; None if the run lasts until it is stopped."""
        return None if self.duration_s is None else max(0.0, self.planned_end - at)


class WindowTimes(Struct, frozen=True):
    """The window of a finished run, in seconds since `MeasuredWindow.load_began`."""

    first_user_s: float
    """Above 0 only for a locustfile, which may take time to start its first user."""
    start_s: float
    length_s: float
    is_open_loop: bool
