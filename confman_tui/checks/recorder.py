"""Records the operations of all clients: load users, workers, the write probe and the stale-read check."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable
from dataclasses import replace
from math import inf
from threading import RLock
from typing import TYPE_CHECKING

from confman_tui.cluster.downtime.causes import DowntimeExplainer
from confman_tui.cluster.downtime.slots import Ack
from confman_tui.cluster.downtime.write_stream import WriteActivity, WriteStream, take_all
from confman_tui.cluster.injected_fault import Fault
from confman_tui.core.shared_times import SharedWriteTimes
from confman_tui.core.silence import STALL_THRESHOLD_S
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import WRITES, Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome

if TYPE_CHECKING:
    from confman_tui.checks.stalled_writes import SlowWrite


_SERVED = frozenset((WriteOutcome.ACKNOWLEDGED, WriteOutcome.CONFLICT))
"""The outcomes that show that the cluster serves writes; a compare-and-swap conflict does so too."""
_LOGGED_WRITES = WRITES - {Kind.PROBE}
_MAX_SLOW_WRITES = 10_000
MAX_DEFERRED_OPERATIONS = 50_000
"""How many operations may wait to be packed into the log. They take 14 MB, and are packed after the run, so
that packing takes no time from a short run's load."""


def _acks_of(writes: Iterable[Operation]) -> list[Ack]:
    served = (write for write in writes if write.outcome in _SERVED)
    return [(write.end, write.start, write.due or write.start, write.node) for write in served]


class HistoryRecorder:
    """An `OperationSink` that feeds the run's log and the stream that measures write downtime. Reporting only appends
    to a queue, because every microsecond counts on the load's thread."""

    def __init__(
        self,
        times: SharedWriteTimes | None = None,
        on_trouble: Callable[[str], None] = lambda reason: None,
        *,
        probe_timeout_s: float = inf,
        has_workers: bool = False,
    ) -> None:
        """``times`` is shared with the write probe's process, which reads when writes last started and succeeded."""
        self.stream = WriteStream(times.set_started if times is not None else None, has_workers=has_workers)
        self.downtime_explainer = DowntimeExplainer(probe_timeout_s=probe_timeout_s)
        self.trouble = on_trouble
        """Call this with a reason when a request failed or is late; the load does so at most some 20 times a second."""
        self.slow_writes: deque[SlowWrite] = deque(maxlen=_MAX_SLOW_WRITES)
        """The load's latest writes that took longer than `STALL_THRESHOLD_S`."""
        self.on_writes: Callable[[list[Operation]], None] = lambda writes: None
        """Called on any thread with each batch of writes, whatever their outcome."""
        self.max_logged_refusals: float = inf
        """The most writes of new keys that are logged after they were throttled, denied or invalid, and certainly had
        no effect. The durability check reads each logged key back. On a system that needs one request for each key,
        reading all of them would take hours under the rate limit that refused them."""
        self._logged_refusals = 0
        self._times = times
        self._log = OperationLog()
        self._unpacked: deque[Operation] = deque()
        self._queue: list[Operation] = []
        self._lock = RLock()
        self.started = self.stream.started
        """Call this with the time when a write starts."""
        self.ended = self._queue.append
        """Call this with each finished operation."""

    @property
    def log(self) -> OperationLog:
        """The current log, with everything reported so far."""
        with self._lock:
            self.settle()
            self._pack_all_but(0)
            return self._log

    def take_log(self) -> OperationLog:
        """Return the log and start a new one, which gets the operations that are still in flight."""
        with self._lock:
            finished = self.log
            self._log = OperationLog()
            self._logged_refusals = 0
        return finished

    def log_only(self, operation: Operation) -> None:
        """Log a write for the durability check without counting it towards write downtime."""
        with self._lock:
            self._unpacked.append(operation)

    def record_fault(self, fault: Fault) -> None:
        self.downtime_explainer.divider.record_fault(fault)

    def set_request_timeout(self, timeout_s: float) -> None:
        """Say how long the load's requests wait before they fail."""
        self.downtime_explainer.request_timeout_s = timeout_s
        self.stream.record.set_request_timeout(timeout_s)

    def drain(self, now: float, *, everything: bool = False) -> WriteActivity:
        """Process the queued operations, and return the write activity since the last call; see `WriteStream.drain`."""
        self.settle()
        drained = self.stream.drain(now, everything=everything)
        explain = self.downtime_explainer.explain
        return replace(
            drained,
            closed=tuple(explain(window, now) for window in drained.closed),
            revised=tuple(explain(window, now) for window in drained.revised),
            open_window=drained.open_window and explain(drained.open_window, now),
        )

    def settle(self) -> None:
        """Move the queued operations to the log. The load's thread calls this, since another thread would contend for
        the GIL."""
        with self._lock:
            self._process(take_all(self._queue))

    def _process(self, operations: list[Operation]) -> None:
        usual = _LOGGED_WRITES
        acknowledged = WriteOutcome.ACKNOWLEDGED
        slow_s = STALL_THRESHOLD_S
        acks = [
            (operation.end, operation.start, operation.due or operation.start, operation.node)
            for operation in operations
            if operation.outcome is acknowledged
            and operation.kind in usual
            and operation.namespace != PROBE_NAMESPACE
            and operation.end - operation.start <= slow_s
        ]
        writes = operations
        logged = operations
        probe_acks: list[Ack] = []
        if len(acks) < len(operations):  # a healthy run needs only the pass above
            writes = [operation for operation in operations if operation.kind in WRITES]
            logged = [
                operation for operation in operations if operation.kind is not Kind.PROBE and not self._omits(operation)
            ]
            acks = _acks_of(write for write in writes if write.namespace != PROBE_NAMESPACE)
            probe_acks = _acks_of(write for write in writes if write.namespace == PROBE_NAMESPACE)
            self._note_failed_and_slow(writes)
        self.on_writes(writes)
        self.stream.record_acknowledgements(acks)
        self.stream.record_acknowledgements(probe_acks, by_probe=True)
        if (latest := max(acks[-1:] + probe_acks[-1:], default=None)) and self._times is not None:
            self._times.set_acknowledged(*latest[:2])
        self._unpacked += logged
        self._pack_all_but(MAX_DEFERRED_OPERATIONS)

    def _pack_all_but(self, count: int) -> None:
        take = self._unpacked.popleft
        self._log.extend([take() for _ in range(len(self._unpacked) - count)])

    def _omits(self, operation: Operation) -> bool:
        if not (operation.rejected and operation.kind is Kind.PUT and operation.never_applied):
            return False
        self._logged_refusals += 1
        return self._logged_refusals > self.max_logged_refusals

    def _note_failed_and_slow(self, writes: list[Operation]) -> None:
        for write in writes:
            if write.outcome is WriteOutcome.NOT_SENT or write.rejected:
                self.stream.withdraw_start(write.start)
            elif write.outcome not in _SERVED:
                self.stream.failed(write.end, write.start, write.node, by_probe=write.namespace == PROBE_NAMESPACE)
                self.downtime_explainer.record_failed_write(write)
            if write.end - write.start > STALL_THRESHOLD_S and write.namespace != PROBE_NAMESPACE:
                self.slow_writes.append((write.start, write.end, write.node))
