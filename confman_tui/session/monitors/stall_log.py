"""Attributes client stalls (periods in which users wait for a response) to elections and drill rounds."""

from __future__ import annotations

from collections import deque
from dataclasses import replace
from functools import reduce
from operator import attrgetter, or_
from typing import NamedTuple

from confman_tui.checks.client_stall import ClientStall
from confman_tui.elections.election import Election
from confman_tui.measurement.sample import SecondSample

_HISTORY_SECONDS = 3600
_REQUEST_LEAD_S = 0.5
"""A request that an election holds up may have been sent this long before it."""


class _StallsInSecond(NamedTuple):
    """One second's stalls: the longest stall's duration, and a bit mask of the stalled users."""

    start: float
    end: float
    longest_s: float
    user_mask: int
    settled: bool
    """Whether no stall continues past the end of this second."""
    oldest_sent_at: float
    """When the oldest request in flight was sent. It may be a stall that is still too short to count."""

    def ends_stalls_up_to(self, at: float) -> bool:
        return self.settled and self.oldest_sent_at >= at


class StallLog:
    """The client stalls of the last hour of load, second by second. A stall can last longer than its cause: etcd keeps
    a write waiting for 7 s after an election of 1 s."""

    def __init__(self) -> None:
        self._seconds = deque[_StallsInSecond](maxlen=_HISTORY_SECONDS)
        self._bit_index_by_user: dict[int, int] = {}
        self.idle = True
        """Whether no load is running, so that no samples arrive."""

    def add(self, sample: SecondSample) -> None:
        """Add the next second's sample. Call this before the sample's list of stalled users is discarded."""
        self.idle = False
        mask = sum(
            1 << self._bit_index_by_user.setdefault(user, len(self._bit_index_by_user)) for user in set(sample.stalled)
        )
        settled = sample.users > 0 and not sample.still_stalled  # without users, no worker reported in time
        sent_at = sample.end - sample.oldest_in_flight_s
        longest_s = sample.client_stall_s or 0.0
        self._seconds.append(_StallsInSecond(sample.start, sample.end, longest_s, mask, settled, sent_at))

    def mark_load_ended(self) -> None:
        self.idle = True
        if self._seconds:
            self._seconds[-1] = self._seconds[-1]._replace(settled=True, oldest_sent_at=self._seconds[-1].end)

    def all_stalls_over(self, at: float) -> bool:
        """Return whether all stalls that began up to ``at`` are over."""
        return any(second.ends_stalls_up_to(at) for second in reversed(self._seconds))

    def stall_between(self, start: float, end: float) -> ClientStall | None:
        """Return this period's longest stall and number of stalled users; None if no load ran. A stall that continues
        after ``end`` counts as far as it is known."""
        seconds = self._seconds_of_stalls(start, end)
        if not seconds:
            return None
        user_mask = reduce(or_, (second.user_mask for second in seconds))
        return ClientStall(round(max(second.longest_s for second in seconds), 6), user_mask.bit_count())

    def _seconds_of_stalls(self, start: float, end: float) -> list[_StallsInSecond]:
        seconds: list[_StallsInSecond] = []
        for second in self._seconds:
            if second.start >= end and (not seconds or seconds[-1].ends_stalls_up_to(min(end, seconds[-1].end))):
                break
            if second.end > start:
                seconds.append(second)
        return seconds

    def with_client_stall(self, election: Election, *, final: bool = False) -> Election:
        """Return the election with its client stall added, if the stall is over. With ``final``, the part known so far
        is added even if it is not over."""
        end = election.origin + max(election.first_write_s or 0.0, election.serving_s or 0.0)
        stall = self.stall_between(election.origin, end) if final or self.all_stalls_over(end) else None
        if not stall:
            return election
        longest = max(self._seconds_of_stalls(election.origin, end), key=attrgetter("longest_s"))
        onset = min(election.origin, end - (election.without_writes_s or 0.0)) - _REQUEST_LEAD_S
        is_own = onset <= longest.end - longest.longest_s and longest.start - longest.longest_s <= end
        return replace(election, client_stall_s=stall.seconds, stalled_users=stall.users, has_others_stall=not is_own)
