"""Computes bounds on how long writes were impossible within a period without acknowledgements. Pure.

Writes became impossible between the last acknowledgement before the period (A) and the first attempt after A, plus the
longest usual wait for an acknowledgement. They became possible again before the first acknowledgement after
the period (B), and after the last moment at which B's node is known to have accepted no write. Such a moment is the
start of a failed write to that node, or a poll that showed that it does not lead; or, if B's write itself waited for
more than 100 ms and twice the usual waits, the start of that wait. Attempts at other nodes prove nothing about this
one, since users keep trying a dead leader.

The shortest possible time lies between these two moments. The longest one is from A to B plus 10 ms at each edge, which
is the most that another client would see if it writes every 10 ms.
"""

from __future__ import annotations

from dataclasses import dataclass

from confman_tui.cluster.downtime.service_evidence import ServiceEvidence
from confman_tui.cluster.downtime.usual_wait import UsualWait

CLIENT_S = 0.01
"""How much more of an outage another client may see at each edge."""
SLOW_WAITS = 2.0
"""A write counts as delayed by an outage if it waited longer than this many times the longest earlier wait …"""
SLOW_S = 0.1
"""… and longer than this. (The first write to a new leader may take 50 ms where later ones are faster.)"""
FIRST_WRITES_S = 1.0
"""The same while the cluster's usual latency is not known yet."""


@dataclass(frozen=True, slots=True)
class Bounds:
    """For how long writes were impossible: likely ± uncertainty, in seconds."""

    likely_s: float
    uncertainty_s: float
    from_poll: bool = False
    """Whether there was no earlier attempt, so that it counts from a poll."""
    proven: bool = True
    """Whether the lower bound is above zero. Otherwise the cluster may only have been slow, or not been asked."""


@dataclass(frozen=True, slots=True)
class Beginning:
    """The beginning of a period without acknowledgements."""

    start: float
    latest: float
    """From then on at the latest, writes were impossible."""
    lost: float | None = None
    """Writes were still possible then, if later than ``start``."""
    cold: bool = False
    """Whether it begins with the first attempt after an idle time, which may have had to connect first."""
    from_poll: bool = False
    """Whether it begins at a poll, because there was no earlier attempt."""


class OutageBounds:
    """Computes the bounds from the last waits and the evidence about the nodes."""

    def __init__(self) -> None:
        self.evidence = ServiceEvidence()
        """Evidence about the nodes besides acknowledgements."""
        self.waits = UsualWait()

    def is_overdue(self, waited_s: float) -> bool:
        """Whether a write that has waited this long shows an outage by itself."""
        usual_s = self.waits.longest_s
        return waited_s > usual_s + max(SLOW_S if self.waits.known else FIRST_WRITES_S, SLOW_WAITS * usual_s)

    def beginning(
        self, begin: float | None, begun: float, before: float | None, first: float | None, edge: float
    ) -> Beginning:
        """Find the beginning of a period that ends now.

        Args:
            begin: its beginning as known before its end: ``before``, or the first attempt after a long time without
                any; None without any attempt.
            begun: when the write that ends it was sent.
            before: the last acknowledgement before it, if there was one.
            first: the first attempt in it.
            edge: the time from the attempt before that one until it.
        """
        if begin is None:
            begin = before if before is not None else begun
        if begun < begin:
            # it was in flight all the time, so this counts as an attempt even if no other write was started
            begin = max(begun, before) if before is not None else begun
            return Beginning(begin, begin + self.waits.longest_s)
        if before is None:
            return Beginning(begin, begin)
        if begin == before:
            latest = begin if first is None else first
            seen = self.evidence.last_leading(before, latest)
            return Beginning(begin, latest + self.waits.longest_s, lost=seen)
        # there was no attempt for long: use the polls of the leader instead
        seen = self.evidence.last_leading(max(before, begin - edge), begin)
        if seen is not None:
            return Beginning(seen, begin + self.waits.longest_s, from_poll=True)
        return Beginning(begin, begin, cold=True)

    def bounds(self, beginning: Beginning, at: float, begun: float, node: str, attempt_before: float | None) -> Bounds:
        """The bounds of the period from ``beginning`` to ``at``.

        Args:
            beginning: from `beginning`.
            at: the acknowledgement that ends it.
            begun: when that write was sent.
            node: the node that acknowledged it; empty: not known, and every attempt counts as one at it.
            attempt_before: the last attempt at any node before ``begun``.
        """
        latest = min(beginning.latest, at)
        denied = self.evidence.last_denial(node, latest, at) if node else attempt_before
        slow = max(SLOW_S, SLOW_WAITS * self.waits.longest_s)
        possible = max(latest, denied or latest, at - slow if at - begun > slow else latest)
        longest, shortest = at - (beginning.lost or beginning.start) + 2 * CLIENT_S, possible - latest
        uncertainty = (longest - shortest) / 2
        # The very first write has nothing to be compared with.
        overdue = not self.waits.known and self.waits.longest_s > 0 and self.is_overdue(at - begun)
        comparable = self.waits.known and not (beginning.cold and longest < FIRST_WRITES_S)
        proven = shortest > CLIENT_S and (comparable or denied is not None or overdue)
        return Bounds((longest + shortest) / 2, uncertainty, beginning.from_poll, proven)
