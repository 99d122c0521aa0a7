"""Finds the writes that an election left stalled long after other writes succeeded again. A follower keeps forwarded
writes waiting for the dead leader: 7 s on etcd, while the new leader serves after 1 or 2 s. No I/O."""

from collections.abc import Collection
from dataclasses import replace

from confman_tui.core.silence import STALL_THRESHOLD_S
from confman_tui.elections.election import Election

_REPORT_DELAY_S = 1.0
"""Stalled writes end one after another; they are reported once none has ended for this long."""
_MAX_REQUEST_S = 130.0
"""The longest request timeout, plus a margin."""

SlowWrite = tuple[float, float, str]
"""A write's start time, end time and node."""


class StalledWriteCounter:
    """Adds stalled writes to elections. Such writes may end after the election's other metrics are known."""

    def __init__(self, slow_writes: Collection[SlowWrite]) -> None:
        """``slow_writes`` holds the latest writes that took longer than `STALL_THRESHOLD_S`, whatever their outcome."""
        self._slow_writes = slow_writes
        self._elections_by_origin: dict[float, Election] = {}
        self.load_ended = False
        """Set when no write is in flight any more: nothing is left to wait for."""

    def with_stalled_writes(self, election: Election) -> Election:
        """Return the election with its stalled writes so far, and remember it for `updated_elections`."""
        if election.first_write_s is None:
            return election
        resumed_at = election.origin + election.first_write_s
        stalled = [
            (sent, ended, node)
            for sent, ended, node in tuple(self._slow_writes)
            if sent < resumed_at < ended - STALL_THRESHOLD_S
        ]
        if stalled:
            nodes = " ".join(sorted({node for _, _, node in stalled}))
            longest = max(ended - sent for sent, ended, _ in stalled)
            election = replace(election, stuck_writes=len(stalled), stuck_s=longest, stuck_on=nodes)
        self._elections_by_origin[election.origin] = election
        return election

    def updated_elections(self, now: float) -> tuple[Election, ...]:
        """Return the elections that have gained stalled writes since they were last returned."""
        found = []
        newest = max((ended for _, ended, _ in tuple(self._slow_writes)), default=now)
        for known in tuple(self._elections_by_origin.values()):
            if now - known.origin > _MAX_REQUEST_S:
                del self._elections_by_origin[known.origin]
            elif self.load_ended or now - newest > _REPORT_DELAY_S:
                election = self.with_stalled_writes(known)
                found += [election] if election.stuck_writes > known.stuck_writes else []
        self.load_ended = False
        return tuple(found)
