"""Computes bounds on how long writes were impossible within a period without acknowledgements. No I/O.

Writes became impossible between the last acknowledgement before the period (A) and the first attempt after A, plus the
longest usual wait for an acknowledgement. They became possible again before the first acknowledgement after
the period (B), and after the last moment at which B's node is known to have accepted no write. Such a moment is the
start of a failed write to that node, or a poll that showed that it does not lead; or, if B's write itself waited for
more than 100 ms and twice the usual waits, the start of that wait. Attempts at other nodes prove nothing about this
one, since users keep trying a dead leader.

The lower bound runs from the outage's latest possible start to its earliest possible end. The upper bound is A to B
plus 10 ms at each edge, which is the most that another client would see if it writes every 10 ms.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import deque
from collections.abc import Sequence
from dataclasses import dataclass
from statistics import median

from confman_tui.cluster.downtime.service_evidence import ServiceEvidence

EDGE_MARGIN_S = 0.01
"""Added to the upper bound at each end of an outage: another client may see it begin earlier and end later."""
SLOW_WRITE_FACTOR = 2.0
"""A write counts as delayed if it takes longer than `SLOW_WRITE_S` and this multiple of the longest usual latency."""
SLOW_WRITE_S = 0.1
"""A faster write never counts as delayed: even the first write to a new leader may take 50 ms."""
SLOW_FIRST_WRITE_S = 1.0
"""Replaces `SLOW_WRITE_S` while the cluster's usual latency is not known yet."""

_MAX_RECENT_LATENCIES, _MAX_MEDIAN_SAMPLES = 32, 15
_SAMPLE_EVERY_S = 0.1
_MIN_SAMPLES = 4
_OUTLIER_S, _OUTLIER_MEDIAN_FACTOR = 0.5, 4.0
"""A latency is ignored as an outlier if it exceeds both this many seconds and this multiple of the median."""


@dataclass(frozen=True, slots=True)
class DowntimeEstimate:
    """The duration of a write outage in seconds: best estimate ± uncertainty."""

    likely_s: float
    uncertainty_s: float
    from_poll: bool = False
    """Whether the downtime counts from a poll, because there was no earlier write attempt."""
    proven: bool = True
    """Whether the lower bound is above zero. Otherwise the cluster may only have been slow or idle."""


@dataclass(frozen=True, slots=True)
class GapStart:
    """The start of a period without acknowledgements; with ``from_poll``, a leader poll, as no write was attempted."""

    start: float
    latest: float
    """The latest time at which writes may have become impossible."""
    leader_last_seen: float | None = None
    cold: bool = False
    """Whether the gap begins with the first attempt after an idle time, which may have had to connect first."""
    from_poll: bool = False


class UsualLatency:
    """Estimates the cluster's normal write latency from the last acknowledged writes."""

    def __init__(self) -> None:
        self._waits: deque[float] = deque(maxlen=_MAX_RECENT_LATENCIES)
        self._samples: deque[float] = deque(maxlen=_MAX_MEDIAN_SAMPLES)
        """One latency per 100 ms, so that a burst of delayed writes counts only once."""
        self._sampled_at = 0.0

    def add(self, acks: Sequence[tuple[float, float, float, str]]) -> None:
        """Add acknowledged writes, which begin with the times of their acknowledgement and start, in order."""
        self._waits.extend([ack[0] - ack[1] for ack in acks[-_MAX_RECENT_LATENCIES:]])
        while (index := bisect_left(acks, (self._sampled_at + _SAMPLE_EVERY_S,))) < len(acks):
            self._sampled_at, sent_at, _, _ = acks[index]
            self._samples.append(self._sampled_at - sent_at)

    @property
    def has_enough_samples(self) -> bool:
        return len(self._samples) >= _MIN_SAMPLES

    @property
    def longest_s(self) -> float:
        """The longest recent latency, without outliers."""
        typical = median(self._samples) if self._samples else 0.0
        limit = max(_OUTLIER_S, _OUTLIER_MEDIAN_FACTOR * typical)
        return max([typical, *(wait for wait in self._waits if wait <= limit)])


class OutageBounds:
    """Computes the bounds of write downtime from recent write latencies, polls and failed writes."""

    def __init__(self) -> None:
        self.evidence = ServiceEvidence()
        """The polls and failed writes that show when a node could not accept writes."""
        self.usual_latency = UsualLatency()

    def is_overdue(self, waited_s: float) -> bool:
        """Return whether a write that has waited this long proves an outage by itself."""
        usual_s = self.usual_latency.longest_s
        return waited_s > usual_s + max(
            SLOW_WRITE_S if self.usual_latency.has_enough_samples else SLOW_FIRST_WRITE_S, SLOW_WRITE_FACTOR * usual_s
        )

    def find_gap_start(
        self,
        assumed_start: float | None,
        last_write_sent: float,
        previous_ack: float | None,
        first_attempt: float | None,
        attempt_spacing_s: float,
    ) -> GapStart:
        """Find the beginning of a gap that has just ended.

        ``assumed_start`` is a first guess: the previous acknowledgement, or the first attempt after an idle time, or
        None without attempts. ``last_write_sent`` is when the write that ended the gap was sent.
        ``attempt_spacing_s`` is the time between ``first_attempt`` and the attempt before it.
        """
        if assumed_start is None:
            assumed_start = previous_ack if previous_ack is not None else last_write_sent
        if last_write_sent < assumed_start:
            # it was in flight all the time, so this counts as an attempt even if no other write was started
            assumed_start = max(last_write_sent, previous_ack) if previous_ack is not None else last_write_sent
            return GapStart(assumed_start, assumed_start + self.usual_latency.longest_s)
        if previous_ack is None:
            return GapStart(assumed_start, assumed_start)
        if assumed_start == previous_ack:
            latest = assumed_start if first_attempt is None else first_attempt
            seen = self.evidence.lost_leader_last_seen_at(previous_ack, latest)
            return GapStart(assumed_start, latest + self.usual_latency.longest_s, leader_last_seen=seen)
        # there was no attempt for long: use the polls of the leader instead
        seen = self.evidence.lost_leader_last_seen_at(
            max(previous_ack, assumed_start - attempt_spacing_s), assumed_start
        )
        if seen is not None:
            return GapStart(seen, assumed_start + self.usual_latency.longest_s, from_poll=True)
        return GapStart(assumed_start, assumed_start, cold=True)

    def bounds(
        self, beginning: GapStart, at: float, last_write_sent: float, node: str, attempt_before: float | None
    ) -> DowntimeEstimate:
        """Return the bounds of the gap that ``node`` ended by an acknowledgement at ``at``. The acknowledged write was
        sent at ``last_write_sent``, and the previous write at ``attempt_before``. If ``node`` is unknown (empty), the
        previous write is assumed to have failed on the same node."""
        latest = min(beginning.latest, at)
        denied = self.evidence.last_unwritable_at(node, latest, at) if node else attempt_before
        slow = max(SLOW_WRITE_S, SLOW_WRITE_FACTOR * self.usual_latency.longest_s)
        possible = max(latest, denied or latest, at - slow if at - last_write_sent > slow else latest)
        longest, shortest = at - (beginning.leader_last_seen or beginning.start) + 2 * EDGE_MARGIN_S, possible - latest
        uncertainty = (longest - shortest) / 2
        # The very first write has nothing to be compared with.
        overdue = (
            not self.usual_latency.has_enough_samples
            and self.usual_latency.longest_s > 0
            and self.is_overdue(at - last_write_sent)
        )
        comparable = self.usual_latency.has_enough_samples and not (beginning.cold and longest < SLOW_FIRST_WRITE_S)
        proven = shortest > EDGE_MARGIN_S and (comparable or denied is not None or overdue)
        return DowntimeEstimate((longest + shortest) / 2, uncertainty, beginning.from_poll, proven)
