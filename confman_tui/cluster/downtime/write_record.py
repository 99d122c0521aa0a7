"""What is known of the recent writes and polls. It decides nothing: `gaps` does that. No I/O."""

from collections.abc import Iterable, Sequence
from itertools import islice
from math import inf
from operator import itemgetter, sub

from confman_tui.cluster.downtime.service_evidence import ServiceEvidence
from confman_tui.cluster.downtime.slots import SLOT_S, Ack, AckSummary, AttemptSummary, Slots, split_by_slot
from confman_tui.cluster.downtime.write_pauses import WritePauses
from confman_tui.core.periods import Period

IDLE_S = 5.0
"""A time this long without a write in flight (or the downtime threshold, if longer) is idle, not downtime."""
DETAIL_S = 180.0
"""For how long writes and polls are kept in detail, and so how late a report may arrive and still count."""
_CONTEXT_SLOTS = 256
"""How many slots of acknowledgements before a gap are kept, to tell what was usual before it."""


class WriteRecord:
    """Writes and polls, which may be recorded in any order. Memory is bounded by `DETAIL_S`. Used on one thread."""

    def __init__(self) -> None:
        self.acks = Slots[AckSummary]()
        self.evidence = ServiceEvidence()
        self.longest_write_s = IDLE_S
        """A write whose end is not reported within this time, as with a lost worker, is no longer in flight."""
        self.complete_since = -inf
        """The gaps that began earlier are no longer recorded in full."""
        self.own_stalls: list[Period] = []
        """When this program did not follow the cluster. Writes then fail or wait even if others are served."""
        self.load_standstills: list[Period] = []
        """When a process that makes the load stood still. Another one, or the probe, may have written meanwhile."""
        self._attempts = Slots[AttemptSummary]()
        """The ended writes, except those acknowledged within a slot's time: such a write can't have waited in a gap."""
        self._pauses = WritePauses()
        self._in_flight: set[float] = set()
        self._ended_before_start: set[float] = set()
        """The send times of writes whose end was reported first."""
        self._changed_since = inf

    def set_request_timeout(self, timeout_s: float) -> None:
        self.longest_write_s = max(IDLE_S, 2 * timeout_s)

    def record_own_stall(self, period: Period) -> None:
        self.own_stalls = [stall for stall in (*self.own_stalls, period) if stall[1] > self.complete_since]
        self._changed_since = min(self._changed_since, period[0])

    def record_load_standstill(self, period: Period) -> None:
        recent = [standstill for standstill in self.load_standstills if standstill[1] > self.complete_since]
        self.load_standstills = [*recent, period]
        self._changed_since = min(self._changed_since, period[0])

    def record_starts(self, sent_times: Sequence[float]) -> None:
        self._in_flight.update(sent_times)
        if ended := self._ended_before_start & self._in_flight:
            self._ended_before_start -= ended
            self._in_flight -= ended
        self._changed_since = min(self._changed_since, min(sent_times, default=inf))

    def record_acks(self, acks: list[Ack]) -> None:
        """Record acknowledged writes, which must be sorted. Thousands a second take only a few passes in C."""
        times = [*map(itemgetter(0), acks)]
        sent_times = [*map(itemgetter(1), acks)]
        latencies = [*map(sub, times, sent_times, strict=False)]
        scheduled_times = [*map(itemgetter(2), acks)]
        waits = latencies if scheduled_times == sent_times else [*map(sub, times, scheduled_times, strict=False)]
        for part in split_by_slot(times):
            count = part.stop - part.start
            self._pauses.add_writes(min(sent_times[part]), times[part.stop - 1])
            self.acks.add(
                AckSummary(acks[part.start], times[part.stop - 1], count, max(latencies[part]), max(waits[part]))
            )
        if max(latencies, default=0.0) >= SLOT_S:
            self._record_attempts(sorted((sent_at, at) for at, sent_at, _, _ in acks if at - sent_at >= SLOT_S))
        self.record_ends(sent_times)

    def record_failure(self, sent_at: float, ended_at: float, node: str) -> None:
        self._attempts.add(AttemptSummary.of_write(sent_at, ended_at))
        self._pauses.add_writes(sent_at, ended_at)
        self.evidence.record_failed_write(sent_at, node, ended_at)
        self.record_ends([sent_at])

    def _record_attempts(self, writes: Sequence[tuple[float, float]]) -> None:
        """Record writes as (sent at, ended at), which must be sorted."""
        sent_times = [*map(itemgetter(0), writes)]
        for part in split_by_slot(sent_times):
            ended_at = max(map(itemgetter(1), writes[part]))
            count = part.stop - part.start
            self._attempts.add(AttemptSummary(sent_times[part.start], sent_times[part.stop - 1], count, ended_at))

    def record_ends(self, sent_times: Iterable[float]) -> None:
        """Take writes out of those in flight. If nothing else is recorded of them, they are forgotten."""
        ended = set(sent_times)
        self._ended_before_start |= ended - self._in_flight
        self._in_flight -= ended
        self._changed_since = min(self._changed_since, min(ended, default=inf))

    def attempts_between(self, since: float, until: float, now: float) -> list[AttemptSummary]:
        """Return the writes that were sent after ``since`` and by ``until``, in order, except the fast ones. Those in
        flight count as ending ``now``."""
        ended = []
        for slot in self._attempts.between(since, until):
            if slot.first_at > since:
                ended.append(slot)
            elif slot.last_at > since:
                # Which of the slot's writes came first after `since` is not known, so take the latest that it can be.
                ended.append(slot._replace(first_at=slot.last_at))
        in_flight = (AttemptSummary.of_write(at, now) for at in self._in_flight if since < at <= until)
        return sorted((*ended, *in_flight))

    def has_writes_in_flight(self, since: float, until: float) -> bool:
        """Return whether a write that was sent in this period has not ended yet."""
        return any(since < at < until for at in self._in_flight)

    def pauses_between(self, since: float, until: float) -> list[Period]:
        """Return the long times without a write within this period, however long ago it began."""
        return self._pauses.between(since, until, min(self._in_flight, default=inf))

    def take_changed_since(self) -> float:
        """Return the earliest time about which something was recorded since the last call; infinite if nothing was."""
        since = min(self._changed_since, self.evidence.take_changed_since())
        self._changed_since = inf
        return since

    def forget_old(self, now: float) -> None:
        """Bound the memory. What is needed for the gap that reaches into the last `DETAIL_S` stays."""
        lost = [at for at in self._in_flight if now - at > self.longest_write_s]
        self._record_attempts([(at, at) for at in sorted(lost)])
        self.record_ends(lost)
        self._ended_before_start = {at for at in self._ended_before_start if now - at <= self.longest_write_s}
        detail_since = now - DETAIL_S
        context = [*islice(self.acks.back_from(detail_since), _CONTEXT_SLOTS)]
        if context:
            self.complete_since = context[0].last_at
            for part in (self.acks, self._attempts, self.evidence):
                part.forget_before(context[-1].first_at)
        # In a gap that is longer than `DETAIL_S`, only the edges decide the bounds.
        self._attempts.join_between(self.complete_since + IDLE_S, detail_since - IDLE_S, IDLE_S)
        self.evidence.thin_out_between(self.complete_since + IDLE_S, detail_since - IDLE_S)
