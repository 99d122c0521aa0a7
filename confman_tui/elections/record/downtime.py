"""Decides which write downtime gets a diagnosis of its own, and which has that of an election."""

from collections.abc import Iterable
from math import inf

from confman_tui.elections.election import Election

DIAGNOSED_DOWNTIME_S = 2.0
"""Write downtime without an election is diagnosed if it is longer than this."""


def election_behind(start: float, end: float, elections: Iterable[Election]) -> Election | None:
    """Return the first election in this downtime. A stall counts only if it took most of that time."""
    for election in elections:
        served_s = election.serving_s or election.first_write_s
        until = inf if election.new_leader is None else election.origin + (served_s or election.lost_s or 0.0)
        overlap_s = min(end, until) - max(start, election.origin)
        if overlap_s > (end - start) / 2 or (overlap_s >= 0 and not election.stalled):
            return election
    return None
