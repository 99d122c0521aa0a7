"""Attributes client stalls (periods in which users wait for a response) to elections and drill rounds.

A stall can last longer than its cause, so the stalls of a period are not just those in its seconds. We go on past the
period's end, until a second shows that nobody who was held up by then is still waiting.

Example: an election lasts from 10 s to 11 s, and etcd keeps a write that was sent at 10 s waiting until 17 s. The
samples up to 17 s each have a user who is still stalled, so all of them count, and the election's stall is 7 s.
"""

from collections import deque
from dataclasses import replace
from typing import NamedTuple

from confman_tui.checks.client_stall import ClientStall
from confman_tui.elections.election import Election
from confman_tui.measurement.sample import SecondSample

_HISTORY_SECONDS = 3600
_REQUEST_LEAD_S = 0.5
"""A request that an election holds up may have been sent this long before it."""


class _StallsInSecond(NamedTuple):
    """What one second's sample says about stalls."""

    start: float
    end: float
    longest_s: float
    """The duration so far of the longest stall that ended in this second or goes on."""
    user_mask: int
    """The stalled users, with one bit for each."""
    settled: bool
    """Whether no stall continues past the end of this second."""
    oldest_sent_at: float
    """When the oldest request in flight was sent. It may be a stall that is still too short to count."""
    has_waiting_user: bool
    """Whether a stalled user was still waiting at the end of this second, even if the load then ended."""
    has_stopped_user: bool
    """Whether a user was stopped in a stall."""

    def ends_stalls_up_to(self, at: float) -> bool:
        """Return whether every stall that began before ``at`` is over by the end of this second."""
        return self.settled and self.oldest_sent_at >= at


class StallLog:
    """The client stalls of the last hour of load, second by second."""

    def __init__(self) -> None:
        self._seconds = deque[_StallsInSecond](maxlen=_HISTORY_SECONDS)
        self._bit_index_by_user: dict[int, int] = {}
        self.idle = True
        """Whether no load is running, so that no samples arrive."""

    def add(self, sample: SecondSample) -> None:
        """Add the next second's sample. Call this before the sample's list of stalled users is discarded."""
        self.idle = False
        user_mask = 0
        for user in set(sample.stalled):
            bit_index = self._bit_index_by_user.setdefault(user, len(self._bit_index_by_user))
            user_mask |= 1 << bit_index
        second = _StallsInSecond(
            start=sample.start,
            end=sample.end,
            longest_s=sample.client_stall_s or 0.0,
            user_mask=user_mask,
            settled=sample.users > 0 and not sample.still_stalled,  # without users, no worker reported in time
            oldest_sent_at=sample.end - sample.oldest_in_flight_s,
            has_waiting_user=bool(sample.still_stalled),
            has_stopped_user=sample.stall_unfinished,
        )
        self._seconds.append(second)

    def mark_load_ended(self) -> None:
        """End all stalls with the last second, since no later sample will."""
        self.idle = True
        if self._seconds:
            last_second = self._seconds[-1]
            self._seconds[-1] = last_second._replace(settled=True, oldest_sent_at=last_second.end)

    def all_stalls_over(self, at: float) -> bool:
        """Return whether all stalls that began up to ``at`` are over."""
        return any(second.ends_stalls_up_to(at) for second in reversed(self._seconds))

    def stall_between(self, start: float, end: float) -> ClientStall | None:
        """Return this period's longest stall and number of stalled users; None if no load ran. A stall that continues
        after ``end`` counts as far as it is known, and is a lower bound if its end was not seen."""
        seconds = self._seconds_of_stalls(start, end)
        if not seconds:
            return None
        user_mask = 0
        for second in seconds:
            user_mask |= second.user_mask
        longest_s = max(second.longest_s for second in seconds)
        is_lower_bound = seconds[-1].has_waiting_user or any(second.has_stopped_user for second in seconds)
        return ClientStall(round(longest_s, 6), user_mask.bit_count(), is_lower_bound)

    def _seconds_of_stalls(self, start: float, end: float) -> list[_StallsInSecond]:
        """Return the seconds of this period, and those after it until the period's stalls are over."""
        seconds: list[_StallsInSecond] = []
        for second in self._seconds:
            if second.start >= end:
                if not seconds:
                    break  # no load ran in the period
                previous = seconds[-1]
                if previous.ends_stalls_up_to(min(end, previous.end)):
                    break
            if second.end > start:
                seconds.append(second)
        return seconds

    def with_client_stall(self, election: Election, *, final: bool = False) -> Election:
        """Return the election with its client stall added, if the stall is over. With ``final``, the part known so far
        is added even if it is not over."""
        election_end = election.origin + max(election.first_write_s or 0.0, election.serving_s or 0.0)
        if not (final or self.all_stalls_over(election_end)):
            return election
        stall = self.stall_between(election.origin, election_end)
        if stall is None:
            return election
        return replace(
            election,
            client_stall_s=stall.seconds,
            stalled_users=stall.users,
            stall_unfinished=stall.is_lower_bound,
            has_others_stall=not self._did_longest_stall_begin_in(election, election_end),
        )

    def _did_longest_stall_begin_in(self, election: Election, election_end: float) -> bool:
        """Return whether the election's longest stall may have begun during it, and does not merely overlap it."""
        seconds = self._seconds_of_stalls(election.origin, election_end)
        longest = max(seconds, key=lambda second: second.longest_s)
        # The stall reached its length at some moment in that second, so its beginning is known to within a second.
        earliest_begin = longest.start - longest.longest_s
        latest_begin = longest.end - longest.longest_s

        downtime_start = election_end - (election.without_writes_s or 0.0)
        held_up_from = min(election.origin, downtime_start) - _REQUEST_LEAD_S
        return latest_begin >= held_up_from and earliest_begin <= election_end
