"""Does a member apply what the leader commits? One rule, for applied indexes and for counters. No I/O.

A member is *behind* from the moment at which the leader is known to have entries that it lacks. An index shows that by
its value. A counter begins anew with each process, so only its growth counts: the leader's counter must have grown
between two readings that both lie within the time in which the member's stood still.

    time      0 s     1 s     2 s     3 s     ...    7 s
    member     55      55      55      55             55     stands still since 0 s
    leader           2044    2045    2061           2125     behind since 3 s: a single entry proves nothing

A member that stays behind without moving for `STALLED_S` is stalled. One that has just returned may be restoring a
snapshot, which looks the same, so it is only *catching up* until it has stood still for `CATCH_UP_S`.
"""

from enum import Enum, auto
from math import inf
from typing import Final, NamedTuple

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.health.commit_counter import CommitCounter
from confman_tui.cluster.states import Poll
from confman_tui.core.silence import DOWN_AFTER_SILENCE_S, FAILURE_GRACE_S, MAX_EVIDENCE_AGE_S

STALLED_S: Final = 4.0
"""A member that is behind and applies nothing for this long counts as stalled."""
CATCH_UP_S: Final = 30.0
FIRST_ENTRIES_S: Final = 10.0
"""A counter's growth so soon after a return proves nothing: a node that will be stuck also replays its own log."""
_DECIDED_WITHIN_S: Final = 2 * CATCH_UP_S
"""If writes for this long show neither that a member applies them nor that it is stalled, further ones won't."""


class Progress(Enum):
    NOT_CHECKED = auto()
    """The member has no index, and its counter shows nothing, as on an idle cluster. It counts as working."""
    SEEMS_STILL = auto()
    """Its counter did not grow with the leader's, which may be only the timing of the readings. It counts too."""
    KEEPS_UP = auto()
    IN_DOUBT = auto()
    """It is behind and stands still, but not yet for long."""
    CATCHING_UP = auto()
    STALLED = auto()

    @property
    def is_observed(self) -> bool:
        return self not in (Progress.NOT_CHECKED, Progress.SEEMS_STILL)

    @property
    def progresses(self) -> bool | None:
        """The value of `MemberEvidence.progresses`."""
        return {Progress.KEEPS_UP: True, Progress.STALLED: False}.get(self)


class LeadersLog(NamedTuple):
    """What a member's progress is compared with."""

    commits: CommitCounter
    leader_since: float = -inf
    has_leader: bool = True
    allows_catching_up: bool = True
    """False for a single look at the cluster, which is too short to wait for a node that has returned."""


class LogProgress:
    """One member's position in the log over time, and its returns."""

    def __init__(self) -> None:
        self.is_index = False
        """Whether the position is an applied index, which can be compared with the leader's by value."""
        self.has_moved = False
        """Whether the position was seen to grow since the member last returned."""
        self._position: int | None = None
        self._read_at = -inf
        self._unchanged_since = inf
        self._moved_after = -inf
        """The time of the last reading before the position last grew."""
        self.behind_since = inf
        """Since when the member has been behind the present leader without moving."""
        self._is_stalled = False
        """A stall lasts until the member moves or restarts, even if the writes end or the leader changes."""
        self._returned_at: float | None = None
        """None unless the member has returned, and has not been seen to catch up since."""
        self._was_ever_ready = False
        self._away_since = inf
        self._has_stopped = False

    def record_poll(self, poll: Poll, *, is_late: bool = False) -> None:
        """Record whether the member is away or back. ``is_late``: other members have been ready for a while, so that
        one that is ready for the first time has returned or joined."""
        if poll.kind in (PollKind.REFUSED, PollKind.RESET):
            self._has_stopped = True
        elif poll.kind is PollKind.ANSWER and self._has_stopped:
            self._has_stopped = False
            self._record_return(poll.sent)
        if not poll.ready:
            self._away_since = min(self._away_since, poll.sent)
            return
        was_away = poll.sent - self._away_since >= DOWN_AFTER_SILENCE_S if self._was_ever_ready else is_late
        if was_away and not self._is_stalled:
            self._record_return(poll.sent)
        self._was_ever_ready = True
        self._away_since = inf

    def record_position(self, at: float, position: int, *, is_index: bool) -> None:
        has_fallen = self._position is not None and position < self._position
        if has_fallen and (not is_index or at - self._read_at >= FAILURE_GRACE_S):
            self._record_return(at)  # it has restarted between two readings
        if position != self._position:
            if self._position is not None and not has_fallen:
                self.has_moved = True
                self._moved_after = self._read_at
            self._stand_still_from(at)
        self._position = position
        self._read_at = at
        self.is_index = is_index

    def _record_return(self, at: float) -> None:
        self._returned_at = at
        self.has_moved = False
        self._stand_still_from(at)
        if not self.is_index:
            self._position = None

    def _stand_still_from(self, at: float) -> None:
        self._unchanged_since = at
        self.behind_since = inf
        self._is_stalled = False

    def awaits_applying(self, leader_since: float, now: float) -> bool:
        """Return whether writes are needed to see whether the member applies them: it has returned, or has stood still
        ever since it was first read. A stalled member needs none, since it has entries to apply already."""
        has_never_moved = self._position is not None and not self.has_moved
        if self._is_stalled or (self._returned_at is None and not has_never_moved):
            return False
        in_doubt_since = self._unchanged_since if self._returned_at is None else self._returned_at
        return now - max(in_doubt_since, leader_since) < _DECIDED_WITHIN_S

    def assess(self, leader: LeadersLog, now: float) -> Progress:
        """Return the member's progress as of its latest reading."""
        if self._position is None:
            return Progress.NOT_CHECKED
        if self.is_index:
            return self._by_index(self._position, leader)
        return self._by_counter(leader, now)

    def _by_index(self, applied: int, leader: LeadersLog) -> Progress:
        if self._returned_at is not None:
            missed_up_to = leader.commits.first_count_since(self._returned_at)
            if missed_up_to is not None and applied >= missed_up_to and self._away_since == inf:
                self._returned_at = None
        lag = leader.commits.lag_of(applied, self._read_at)
        if self._is_stalled and not leader.has_leader:
            return Progress.STALLED  # it may be compared with itself, as the furthest of those that still respond
        if lag == 0:
            self.behind_since = inf
            self._is_stalled = False
            return Progress.KEEPS_UP
        if lag is None:
            return Progress.STALLED if self._is_stalled else Progress.IN_DOUBT
        self._note_behind(leader.commits.first_exceeded_at(applied), leader)
        behind_s = self._read_at - self.behind_since
        if self.has_moved and behind_s < FAILURE_GRACE_S and not self._is_stalled:
            return Progress.KEEPS_UP
        return self._while_behind(behind_s, leader)

    def _by_counter(self, leader: LeadersLog, now: float) -> Progress:
        if self._is_stalled:
            return Progress.STALLED
        if self._away_since < inf or now - self._read_at > MAX_EVIDENCE_AGE_S:
            return Progress.NOT_CHECKED
        if self._returned_at is not None and self._moved_after >= self._returned_at + FIRST_ENTRIES_S:
            self._returned_at = None
        commits = leader.commits
        before = commits.first_count_since(max(self._unchanged_since, leader.leader_since))
        self._note_behind(inf if before is None else commits.first_exceeded_at(before + 1), leader)
        # A leader that has failed may not have told the member of its last commits.
        behind_s = min(self._read_at, commits.read_at) - self.behind_since
        grace_s = FAILURE_GRACE_S if self._returned_at is None else 0.0
        if behind_s >= grace_s:
            return self._while_behind(behind_s, leader)
        stands_still = self._unchanged_since < self._read_at
        leader_just_grew = commits.grew_at > max(self._unchanged_since, self._read_at - STALLED_S)
        if stands_still and leader_just_grew:
            return Progress.SEEMS_STILL
        both_grew_lately = self.has_moved and min(self._unchanged_since, commits.grew_at) > now - MAX_EVIDENCE_AGE_S
        return Progress.KEEPS_UP if both_grew_lately and self._returned_at is None else Progress.NOT_CHECKED

    def _note_behind(self, leader_ahead_at: float, leader: LeadersLog) -> None:
        """Update since when the member has been behind this leader without moving."""
        if self.behind_since < leader.leader_since:
            self.behind_since = inf
        # The earliest time is kept, because the leader's oldest readings are dropped.
        self.behind_since = min(self.behind_since, max(leader_ahead_at, self._unchanged_since, leader.leader_since))

    def _while_behind(self, behind_s: float, leader: LeadersLog) -> Progress:
        may_be_catching_up = self._returned_at is not None and leader.allows_catching_up
        if may_be_catching_up and self._read_at - self._unchanged_since < CATCH_UP_S:
            return Progress.CATCHING_UP
        if behind_s < STALLED_S and not self._is_stalled:
            return Progress.IN_DOUBT
        self._is_stalled |= leader.has_leader
        return Progress.STALLED
