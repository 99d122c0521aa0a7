"""Tells how many elections the time without evidence can hide, from the terms before and after it. No I/O."""

from collections import deque
from collections.abc import Sequence
from math import inf
from typing import NamedTuple

from confman_tui.cluster.states import ClusterView, Poll
from confman_tui.cluster.unobserved import Unobserved
from confman_tui.core.silence import MIN_UNOBSERVED_S

_MAX_GAPS = 5_000


class _Gap(NamedTuple):
    start: float
    end: float
    """When the term was known again."""
    new_terms: int | None
    """None if that is unknown, as on a system that reports no term."""


class MissedTerms:
    """Follows the term across the intervals in which the whole cluster was not observed."""

    def __init__(self) -> None:
        self._gaps: deque[_Gap] = deque(maxlen=_MAX_GAPS)
        self._term: int | None = None
        self._unknown_since: float | None = None
        self._polled_again_at = -inf

    @property
    def awaits_term(self) -> bool:
        """Whether an interval has ended, and no poll has shown the term since."""
        return self._unknown_since is not None and self._polled_again_at < inf

    def record_unobserved(self, interval: Unobserved) -> None:
        if interval.node:
            return
        if self._unknown_since is None:
            self._unknown_since = interval.start
        self._polled_again_at = inf if interval.end is None else interval.end

    def record_poll(self, poll: Poll, view: ClusterView) -> None:
        """Take the term of a view in which no node's state is from before the latest interval."""
        if not poll.reached_member or poll.sent < self._polled_again_at:
            return
        if self._unknown_since is not None:
            if view.leader is None:
                return
            self._gaps.append(_Gap(self._unknown_since, poll.answered, _rise(self._term, view.term)))
            self._unknown_since = None
        self._term = view.term

    def missed_elections(self, intervals: Sequence[Unobserved], seen_at: Sequence[float]) -> int | None:
        """Return the most elections that the intervals can hide besides those seen at these times; None for any
        number. An election takes at least one term."""
        gaps = [*self._gaps] if self._unknown_since is None else [*self._gaps, _Gap(self._unknown_since, inf, None)]
        starts = [interval.start for interval in intervals if not interval.node]
        missed = 0
        for gap in gaps:
            if not any(gap.start <= start < gap.end for start in starts):
                continue
            if gap.new_terms is None:
                return None
            seen = sum(gap.start - MIN_UNOBSERVED_S <= at <= gap.end for at in seen_at)
            missed += max(0, gap.new_terms - seen)
        return missed


def _rise(before: int | None, after: int | None) -> int | None:
    if not before or not after or after < before:
        return None
    return after - before
