"""Batches reports of the observer (the process that polls and probes nodes), to wake the main process less often."""

import asyncio
from collections import deque
from collections.abc import Callable

from confman_tui.cluster.polling_mode import late_write_s
from confman_tui.core.clock import Clock
from confman_tui.core.shared_times import SharedWriteTimes
from confman_tui.history.operation import Operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.observer.messages import OperationEnded, ProbeWriteStarted, ToProgram

REPORT_WITHIN_S = 0.04
"""The longest time that a message is held back to be batched with others, unless it reports a change."""
QUIET_REPORT_WITHIN_S = 0.5
"""Replaces `REPORT_WITHIN_S` while polling is slow during a run without probe writes."""
MAX_ACKNOWLEDGEMENT_AGE_S = 0.2
"""The load's writes count as failing if their last acknowledgement (recorded every 50 ms) is older than this."""
LATENCY_SAMPLE_COUNT = 10
"""How many recent probe write latencies `ProbeWriteReporter.stall_threshold_s` is computed from."""


class Outbox:
    """Batches messages to the main process, and sends them in order."""

    def __init__(self, send: Callable[..., None]) -> None:
        self._send = send
        self.max_delay_s = REPORT_WITHIN_S
        self._waiting: list[ToProgram] = []
        self._timer: asyncio.TimerHandle | None = None

    def put(self, message: ToProgram, *, at_once: bool = False) -> None:
        self._waiting.append(message)
        if at_once:
            self.flush()
        elif self._timer is None:
            self._timer = asyncio.get_running_loop().call_later(self.max_delay_s, self.flush)

    def flush(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        waiting, self._waiting = self._waiting, []
        if waiting:
            self._send(*waiting)


class ProbeWriteReporter:
    """Reports probe writes (small writes that measure downtime), and notices those that fail or stall."""

    def __init__(
        self, outbox: Outbox, load_write_times: SharedWriteTimes, clock: Clock, on_trouble: Callable[[str], None]
    ) -> None:
        """``on_trouble`` gets a reason when a probe write fails or stalls."""
        self._outbox = outbox
        self._load_write_times = load_write_times
        self._clock = clock
        self._on_trouble = on_trouble
        self._last_start = 0.0
        self._acked_start = self._refused_start = 0.0
        self._last_succeeded = False
        self._recent_latencies_s: deque[float] = deque(maxlen=LATENCY_SAMPLE_COUNT)
        self._stall_timers: dict[float, asyncio.TimerHandle] = {}

    @property
    def stall_threshold_s(self) -> float:
        """How long a probe write may take before it counts as stalled."""
        return late_write_s(max(self._recent_latencies_s, default=None))

    def last_started(self) -> float | None:
        """Return when the latest write of the probe or the load started, or None."""
        return max(self._last_start, self._load_write_times.last_started_at) or None

    def last_effective_start(self) -> float | None:
        """Return when the latest write of the probe or the load started, or None. The load's writes are ignored while
        none is acknowledged: users that retry a dead leader must not stop the probe from finding the new leader."""
        load_succeeds = self._clock() - self._load_write_times.last_acknowledged_at < MAX_ACKNOWLEDGEMENT_AGE_S
        return max(self._last_start, self._load_write_times.last_started_at if load_succeeds else 0.0) or None

    def last_acknowledged_start(self) -> float:
        """Return the start of the latest acknowledged write of the probe or the load, or 0. A throttled or denied
        probe write counts too, so that fast polling does not wait for a write that is not allowed."""
        return max(self._acked_start, self._refused_start, self._load_write_times.acknowledged_start)

    def started(self, at: float) -> None:
        self._last_start = at
        self._outbox.put(ProbeWriteStarted(at))
        self._stall_timers[at] = asyncio.get_running_loop().call_later(
            self.stall_threshold_s, self._on_trouble, "a probe write is stalled"
        )

    def ended(self, write: Operation) -> None:
        late = self._stall_timers.pop(write.start, None)
        if late is not None:
            late.cancel()
        succeeded = write.outcome is WriteOutcome.ACKNOWLEDGED
        if succeeded:
            self._acked_start = max(self._acked_start, write.start)
            self._recent_latencies_s.append(write.end - write.start)
        elif write.rejected:
            self._refused_start = max(self._refused_start, write.start)
        elif write.outcome is not WriteOutcome.NOT_SENT:
            self._on_trouble("a probe write failed")
        # an outcome like the last one is no news and can wait
        self._outbox.put(OperationEnded(write), at_once=succeeded != self._last_succeeded)
        self._last_succeeded = succeeded
