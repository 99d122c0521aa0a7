"""Takes the reports of all writes into a `WriteRecord`, and tells what has changed about their downtime. No I/O.

The engine's and the session's threads report writes, which only appends to a queue (atomic under the GIL). All
computation happens in `WriteStream.drain`, on the session's thread.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from math import inf
from operator import itemgetter

from confman_tui.cluster.downtime.ack_history import HISTORY_S, AckHistory, count_by_bin
from confman_tui.cluster.downtime.gaps import Gap, find_gaps, longest_gap
from confman_tui.cluster.downtime.slots import Ack, AttemptSummary, Slots
from confman_tui.cluster.downtime.write_record import WriteRecord
from confman_tui.cluster.downtime.write_window import WriteWindow

SLOTS_PER_SECOND = 20
LATE_REPORT_WAIT_S = 0.15
"""How long to wait for late reports before a gap is announced: other processes batch them for up to 50 ms."""
WORKER_REPORT_WAIT_S = 0.2
"""Replaces `LATE_REPORT_WAIT_S` with workers, which batch writes for 20 ms and may be slow on a busy machine. It must
be shorter than the waits at the end of a run and of a drill's round."""

_START_CALLBACK_INTERVAL_S = 0.005
_MAX_DOWNTIMES = 5_000
_EVIDENCE_REACH_S = 0.5
"""A poll is evidence about the gaps that ended up to this long before it was sent."""
_FORGET_EVERY_S = 1.0


@dataclass(frozen=True, slots=True)
class WriteActivity:
    """The acknowledgements and downtimes since the last `WriteStream.drain`."""

    at: float
    counts: tuple[tuple[float, int], ...]
    """(start of a 50 ms slot, new acknowledgements in it) for each slot that has any, in order."""
    open_window: WriteWindow | None
    """The downtime in progress, if any."""
    closed: tuple[WriteWindow, ...]
    """The periods of write downtime that have ended, and that no earlier drain has returned."""
    retracted: bool = False
    """Whether any downtime that was in progress turned out to be none: its first write was refused in the end."""
    revised: tuple[WriteWindow, ...] = ()
    """Periods that an earlier drain has returned, with the same end but with better bounds."""
    disproved: tuple[WriteWindow, ...] = ()
    """Periods that an earlier drain has returned, and that later reports show to be no downtime."""


def least_duration_s(open_window: WriteWindow, drained_at: float) -> float:
    """Return a lower bound of a downtime that the drain at this time found in progress. It counts from the latest time
    at which writes may have stopped, until the time up to which every acknowledgement had been reported."""
    latest_start = open_window.start + open_window.uncertainty_s
    reported_until = drained_at - LATE_REPORT_WAIT_S
    return max(0.0, reported_until - latest_start - open_window.unobserved_s)


def take_all[T](queue: list[T]) -> list[T]:
    """Remove and return the items of a list, to which other threads may append meanwhile."""
    items = queue.copy()
    del queue[: len(items)]
    return items


class WriteStream:
    """Takes the starts and ends of writes from any thread, and follows their downtime as `find_gaps` finds it. No
    decision is final: each drain looks again at the gaps about which something was reported."""

    def __init__(self, on_start: Callable[[float], None] | None = None, *, has_workers: bool = False) -> None:
        """``on_start`` gets the start time of a write, on the thread that reports the write, at most every 5 ms."""
        self.last_started: float | None = None
        self.last_ack: float | None = None
        """When the last write was acknowledged, as reported; may be later than `last_processed_ack`."""
        self.last_processed_ack: float | None = None
        """The last acknowledgement before which no other is expected to be reported."""
        self.latest_write_by_node: Mapping[str, tuple[float, float]] = {}
        """When each node's last write was sent and acknowledged, as of the last `drain`."""
        self.late_report_wait_s = WORKER_REPORT_WAIT_S if has_workers else LATE_REPORT_WAIT_S
        self.record = WriteRecord()
        self.evidence = self.record.evidence
        """The polls and failed writes that show when a node could not accept writes."""
        self.history = AckHistory()
        """The load's writes, which are its throughput. The probe's are not: it writes more as the load writes less."""
        self.history_with_probe = AckHistory()
        """The writes that show downtime: those of the probe and of the load, unless that is a locustfile."""
        self._failures_of_load = Slots[AttemptSummary]()
        self._start_callback = on_start
        self._start_callback_due = 0.0
        self._start_queue: list[float] = []
        self._report_start = self._start_queue.append
        self._ack_queue: list[Ack] = []
        self._probe_ack_queue: list[Ack] = []
        self._failure_queue: list[tuple[float, float, str, bool]] = []
        self._withdrawn_queue: list[float] = []
        self._last_withdrawn_start = 0.0
        self._drained_at = -inf
        self._forgot_at = -inf
        self._downtimes: list[Gap] = []
        self._announced: dict[float, WriteWindow] = {}
        """What the drains have returned of each downtime, by its end."""

    def started(self, at: float) -> None:
        """Report the start of a write."""
        if at >= self._start_callback_due and self._start_callback is not None:
            self._start_callback_due = at + _START_CALLBACK_INTERVAL_S
            self._start_callback(at)
        self.last_started = at
        self._report_start(at)

    def record_acknowledgements(self, acks: Sequence[Ack], *, by_probe: bool = False) -> None:
        """Report acknowledged writes, oldest first. Downtime counts from when a write was sent, and the client's wait
        from when it was scheduled, which is earlier with an open loop's backlog."""
        if acks:
            self.last_ack = max(acks[-1][0], self.last_ack or -inf)
            queue = self._probe_ack_queue if by_probe else self._ack_queue
            queue.extend(acks)

    def failed(self, at: float, started: float, node: str, *, by_probe: bool = False) -> None:
        """Report a write to ``node`` that has ended without an acknowledgement."""
        self._failure_queue.append((started, at, node, by_probe))

    def withdraw_start(self, started_at: float) -> None:
        """Retract the start of a write that was not sent, or was invalid, throttled or denied."""
        self._withdrawn_queue.append(started_at)
        self._last_withdrawn_start = started_at

    # -- on the session's thread

    def drain(self, now: float, *, everything: bool = False) -> WriteActivity:
        """Record the reports, and return what is new. Call several times a second. With ``everything``, look at all
        recorded gaps again, and wait for no further report."""
        acks = take_all(self._ack_queue)
        self.history.add(map(itemgetter(0), acks))
        acks = sorted(acks + take_all(self._probe_ack_queue))
        withdrawn = take_all(self._withdrawn_queue)
        self._record_reports(acks, withdrawn, now)
        was_open = self._open_window
        settled_before = self._drained_at - self.late_report_wait_s
        if everything:
            since = -inf
            settled = now
        else:
            # Only the gaps that ended after `since` can have changed, or have yet to be announced.
            since = min(self.record.take_changed_since() - _EVIDENCE_REACH_S, settled_before)
            settled = now - self.late_report_wait_s
        since = max(since, self.record.complete_since)
        self._update_downtimes(now, since)
        self._drained_at = now
        if (slot := next(self.record.acks.back_from(settled), None)) is not None:
            self.last_processed_ack = slot.last_at
        to_announce = [*self._windows_to_announce(since, settled_before, settled, everything=everything)]
        closed = tuple(window for window in to_announce if window.end not in self._announced)
        revised = tuple(window for window in to_announce if window.end in self._announced)
        self._note_announced(to_announce)
        slots = count_by_bin(map(itemgetter(0), acks), SLOTS_PER_SECOND)
        return WriteActivity(
            at=now,
            counts=tuple((slot / SLOTS_PER_SECOND, count) for slot, count in slots.items()),
            open_window=self._open_window,
            closed=closed,
            retracted=bool(withdrawn and was_open and not acks) and self._open_window is None,
            revised=revised,
            disproved=self._take_disproved(since),
        )

    def _record_reports(self, acks: list[Ack], withdrawn: Sequence[float], now: float) -> None:
        failures = take_all(self._failure_queue)
        self.record.record_starts(take_all(self._start_queue))
        self.record.record_acks(acks)
        self.record.record_ends(withdrawn)
        for started, at, node, by_probe in failures:
            self.record.record_failure(started, at, node)
            if not by_probe:
                self._failures_of_load.add(AttemptSummary.of_write(started, at))
        self.history_with_probe.add(map(itemgetter(0), acks))
        latest = dict(zip(map(itemgetter(3), acks), acks, strict=True))
        self.latest_write_by_node = {node: (started, at) for at, started, _, node in latest.values()}
        if now - self._forgot_at >= _FORGET_EVERY_S:
            self.record.forget_old(min(now, self._drained_at + _FORGET_EVERY_S))
            self.history.forget_old(now)
            self.history_with_probe.forget_old(now)
            self._failures_of_load.forget_before(now - HISTORY_S)
            self._forgot_at = now

    def _update_downtimes(self, now: float, since: float) -> None:
        while self._downtimes and self._downtimes[-1].next_ack_at > since:
            self._downtimes.pop()
        self._downtimes += (gap for gap in find_gaps(self.record, now, since) if gap.is_downtime)
        del self._downtimes[:-_MAX_DOWNTIMES]

    def _windows_to_announce(
        self, since: float, settled_before: float, settled: float, *, everything: bool
    ) -> Iterator[WriteWindow]:
        """Yield the ended downtimes that are new or have changed. Each is given when it has just ended, and again once
        its writes have ended too, but not for each of them that fails. No more reports are expected about the time up
        to ``settled``, which was ``settled_before`` at the previous drain."""
        for window in self._windows_since(since):
            if window.end is None or window.end > settled:
                continue
            known = self._announced.get(window.end)
            if known is not None and (known.start_bounds, known.end_bounds) == (window.start_bounds, window.end_bounds):
                continue
            if everything or window.end > settled_before or not self._has_writes_in_flight(window):
                yield window

    def _note_announced(self, windows: Sequence[WriteWindow]) -> None:
        self._announced = {end: known for end, known in self._announced.items() if end > self.record.complete_since}
        self._announced |= {window.end: window for window in windows if window.end is not None}

    def _take_disproved(self, since: float) -> tuple[WriteWindow, ...]:
        """Forget and return the announced downtimes that the record no longer shows."""
        current_ends = {window.end for window in self._windows_since(since)}
        disproved_ends = [end for end in self._announced if end > since and end not in current_ends]
        return tuple(self._announced.pop(end) for end in disproved_ends)

    def _windows_since(self, since: float) -> list[WriteWindow]:
        return [gap.window for gap in self._downtimes if gap.next_ack_at > since]

    def _has_writes_in_flight(self, window: WriteWindow) -> bool:
        return window.end is not None and self.record.has_writes_in_flight(window.start, window.end)

    @property
    def _open_window(self) -> WriteWindow | None:
        if self._downtimes and self._downtimes[-1].is_open:
            return self._downtimes[-1].window
        return None

    @property
    def windows(self) -> tuple[WriteWindow, ...]:
        """The latest periods of write downtime, as of the last `drain`. One that lasts has no end, nor has one in
        which the attempts ceased."""
        return tuple(gap.window for gap in self._downtimes)

    def has_undecided_gap(self, since: float) -> bool:
        """Return whether a write that was sent in a long gap, which has ended since this time, is still in flight."""
        return any(self._has_writes_in_flight(gap.window) for gap in find_gaps(self.record, self._drained_at, since))

    def longest_gap(self, since: float, until: float) -> Gap | None:
        """Return the longest ended gap (20 ms or more) that overlaps the period, whether or not it is downtime."""
        return longest_gap(self.record, since, until, self._drained_at)

    def failures_of_load_between(self, since: float, until: float) -> int:
        """Count the load's failed writes that were sent in this recent period, to within a slot."""
        return sum(slot.writes for slot in self._failures_of_load.between(since, until))

    def only_refused_since(self, since: float) -> bool:
        """Return whether writes were withdrawn since this time, and none was acknowledged or failed otherwise."""
        failed = self.evidence.failures_between(since, inf)
        return self._last_withdrawn_start > since > (self.last_ack or 0.0) and not failed

    def last_ack_before(self, at: float) -> float | None:
        """Return the time (±20 ms) of the last acknowledgement up to the recent time ``at``, even if not drained."""
        reported = [ack[0] for ack in self._ack_queue + self._probe_ack_queue if ack[0] <= at]
        reported += [slot.first_at for slot in self.record.acks.between(at, at)]
        if (earlier := next(self.record.acks.back_from(at), None)) is not None:
            reported.append(earlier.last_at)
        return max(reported, default=None)
