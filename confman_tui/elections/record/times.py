"""The times that people are shown of an election. Every line, table and picture takes them from here.

The stored steps come from several sources, and need not be in Raft's order: a poll can show the new leader after the
first write. Here they are put in order, and rounded once, so that the differences between them add up as printed.

    0 s           detection        elected     serving     first write
    ├─ detection ─┼──── voting ────┼─────── takeover ──────┤

The write downtime and the client stall are lengths, with a start of their own.
"""

from math import inf

import msgspec

from confman_tui.elections.election import Election
from confman_tui.elections.events import ElectionEvent, ElectionEventKind, EventSource
from confman_tui.elections.record.participation import non_voters_of

MAX_UNCERTAINTY_S = 1.5
"""An event that is dated less exactly, as after this program was suspended, times nothing."""
_AT_ONCE_S = 0.1
_SIGNS_OF_DETECTION = frozenset(
    {
        ElectionEventKind.TIMEOUT,
        ElectionEventKind.LEADER_LOST,
        ElectionEventKind.PRE_VOTE,
        ElectionEventKind.CAMPAIGN,
        ElectionEventKind.NEW_TERM,
    }
)


class ElectionTimes(msgspec.Struct, frozen=True):
    """Seconds since `Election.origin`, with two decimals, in ascending order. None is for what was not observed."""

    detection_s: float | None
    """A follower had given up the old leader."""
    elected_s: float | None
    """The new leader had won. None for a stall and for a restart."""
    serving_s: float | None
    """The new leader, or after a stall the old one, was ready for clients."""
    first_write_s: float | None
    """A write was acknowledged again."""

    @property
    def serves_at_once(self) -> bool:
        """Whether serving followed the win so soon that a short text need not have both."""
        return self.elected_s is not None and (self.serving_s or 0.0) - self.elected_s < _AT_ONCE_S


def times_of(election: Election) -> ElectionTimes:
    first_write_s = election.first_write_s
    elected_s = None
    detection_s = None
    if not (election.stalled or election.is_restart):
        elected_s = _win_s(election)
        detection_s = None if (detection := first_detection(election)) is None else detection.at_s
    if _is_write_of_old_leader(election):
        first_write_s = None
    elected_s = _clamped(elected_s, 0.0, first_write_s)
    return ElectionTimes(
        detection_s=_clamped(detection_s, 0.0, first_write_s if elected_s is None else elected_s),
        elected_s=elected_s,
        serving_s=_clamped(election.serving_s, elected_s or 0.0, first_write_s),
        first_write_s=_clamped(first_write_s, 0.0, None),
    )


def _clamped(at_s: float | None, earliest_s: float, latest_s: float | None) -> float | None:
    if at_s is None:
        return None
    return round(max(earliest_s, min(at_s, inf if latest_s is None else latest_s)), 2)


def _win_s(election: Election) -> float | None:
    win = final_win(election)
    if win is None or (election.serving_s is None and win.uncertainty_s > MAX_UNCERTAINTY_S):
        return election.serving_s
    if win.source is EventSource.POLL and election.serving_s is not None:
        return min(win.at_s, election.serving_s)  # the one is a poll's response, and the other its request
    return win.at_s


def _is_write_of_old_leader(election: Election) -> bool:
    """Return whether the "first write" preceded the win, as it can in a handover that interrupts no write."""
    win = final_win(election)
    if win is None or election.first_write_s is None or election.without_writes_s is not None:
        return False
    return election.first_write_s < win.at_s - win.uncertainty_s


def downtime_start_s(election: Election) -> float | None:
    """Return about when the write downtime began; None if that was at the origin, within its margin of error."""
    if election.without_writes_s is None or election.first_write_s is None:
        return None
    start_s = round(round(election.first_write_s, 2) - round(election.without_writes_s, 2), 2)
    return start_s if abs(start_s) > round(election.write_uncertainty_s, 2) else None


def origin_text(election: Election) -> str:
    """Name the moment from which the times count. When a fault command takes effect is not known."""
    if election.fault is not None:
        own = (ElectionEventKind.FAULT, election.fault.node, election.fault.kind)
        times_s = [event.at_s for event in election.events if (event.kind, event.node, event.reason) == own]
        if round(min(times_s, default=0.0), 2) <= 0:
            return "the fault"
    return "the leader's last sign of life"


def final_win(election: Election) -> ElectionEvent | None:
    wins = (event for event in reversed(election.events) if event.kind is ElectionEventKind.WIN)
    return next((win for win in wins if election.new_leader in (None, win.node)), None)


def first_detection(election: Election) -> ElectionEvent | None:
    """Return the first event in which a voting follower gave up the old leader. Metrics are too coarse to date that."""
    context = election.context
    not_followers = (election.old_leader, *context.absent, *context.cut_off, *non_voters_of(election))
    for event in election.events:
        if event.kind is ElectionEventKind.WIN:
            break
        is_dated = event.source is not EventSource.METRICS
        if event.kind in _SIGNS_OF_DETECTION and event.node not in not_followers and is_dated:
            return event
    return None
