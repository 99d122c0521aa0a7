"""Finds the writes that an election left hanging: without an answer for long after others passed again. Pure: times are
arguments.

A follower that takes writes keeps those that it passed on to the dead leader until it gives them up: on etcd 7 s, while
the new leader serves after one or two.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from confman_tui.cluster.elections import Election

STUCK_S = 1.0
"""For so long after the first acknowledged write, a write must have been without an answer."""
_QUIET_S = 1.0
"""They end one after another; when none has for this long, they are reported."""
_LONGEST_S = 130.0
"""The longest time-out of a request, and some more."""

SlowWrite = tuple[float, float, str]
"""When it was sent and ended, and at which node."""


class StuckWrites:
    """Adds them to elections. They may end after the election's other figures are known."""

    def __init__(self, slow: Collection[SlowWrite]) -> None:
        """``slow``: the latest writes that took longer than `STUCK_S`, whatever became of them."""
        self._slow = slow
        self._waiting: dict[float, Election] = {}
        """The latest elections, by origin."""
        self.load_ended = False
        """Set when no write is in flight any more: nothing is left to wait for."""

    def counted(self, election: Election) -> Election:
        """The same election with those that have ended so far."""
        if election.first_write_s is None:
            return election
        again = election.origin + election.first_write_s
        stuck = [one for one in tuple(self._slow) if one[0] < again < one[1] - STUCK_S]
        if stuck:
            node = " ".join(sorted({one[2] for one in stuck}))
            longest = max(ended - sent for sent, ended, _ in stuck)
            election = replace(election, stuck_writes=len(stuck), stuck_s=longest, stuck_on=node)
        self._waiting[election.origin] = election
        return election

    def late(self, now: float) -> tuple[Election, ...]:
        """The elections with more of them than `counted` returned last."""
        found = []
        newest = max((ended for _, ended, _ in tuple(self._slow)), default=now)
        for known in tuple(self._waiting.values()):
            if now - known.origin > _LONGEST_S:
                del self._waiting[known.origin]
            elif self.load_ended or now - newest > _QUIET_S:
                election = self.counted(known)
                found += [election] if election.stuck_writes > known.stuck_writes else []
        self.load_ended = False
        return tuple(found)
