"""What a returning node's reads and applied index show of its catching up. No I/O.

Each kind of evidence has two stages. First the node *reaches* the cluster: it has what it missed. That proves little,
since a node also gets there by replaying its log or restoring a snapshot, and may never apply another entry. So it must
then *pass* that point, with an entry that was written only afterwards.

A read is *fresh* if it returns a value at least as new as the latest write that was acknowledged before it was sent.
"""

from math import inf

from confman_tui.cluster.states import ClusterView, Poll
from confman_tui.history.operation import Operation
from confman_tui.history.register import INVALID_VALUE

_MAX_RECENT_WRITES_PER_KEY = 64


class ReadEvidence:
    """The reads of registers from one node. The values of each register rise with each write."""

    def __init__(self) -> None:
        self.has_reads = False
        self.reached_at: float | None = None
        self.passed_at: float | None = None
        self.is_behind = False
        """Whether the node has shown that it lacks the write which its present stage needs."""
        self.is_failing = False
        """Whether a read of its own copy has failed that should have returned that write."""
        self.last_checked_at = 0.0
        """When the latest read was sent that did not show the node to have reached the cluster, although it could."""
        self._recent_writes: dict[str, list[Operation]] = {}
        self._first_since_following: dict[str, Operation] = {}
        self._first_since_reaching: dict[str, Operation] = {}

    def record_write(self, write: Operation, followed_at: float | None, reached_at: float | None) -> None:
        """Record an acknowledged write. ``reached_at`` is when all evidence showed the node to have what it missed."""
        recent = self._recent_writes.setdefault(write.key, [])
        recent.append(write)
        del recent[:-_MAX_RECENT_WRITES_PER_KEY]
        if write.start >= (followed_at or inf):
            self._first_since_following.setdefault(write.key, write)
        if write.start >= (reached_at or inf):
            self._first_since_reaching.setdefault(write.key, write)

    def record_read(self, read: Operation, *, is_own_copy: bool, may_pass: bool) -> None:
        """Record a read that was sent after the fault's end. A failed read counts against the node only if it was of
        the node's own copy: in some stores, a sound follower refuses every other read."""
        self.has_reads = True
        if self.reached_at is None:
            needed = self._value_to_reach(read)
        elif may_pass and self.passed_at is None:
            needed = _value_acknowledged_before(read, self._first_since_reaching.get(read.key))
        else:
            return
        if needed and read.ok and needed <= read.value < INVALID_VALUE:
            self.is_behind = False
            self.is_failing = False
            if self.reached_at is None:
                self.reached_at = read.end
            else:
                self.passed_at = read.end
            return
        if needed and read.ok:
            self.is_behind = True
        elif needed and is_own_copy:
            self.is_failing = True
        if self.reached_at is None and (needed or not read.ok):
            self.last_checked_at = read.start

    def _value_to_reach(self, read: Operation) -> int:
        """Return the lowest value that makes the read fresh; 0 if no write precedes it. A follower that always lags a
        little serves no fresh read, so any value that was written since it follows the leader is enough too."""
        recent = self._recent_writes.get(read.key, ())
        newest = max((_value_acknowledged_before(read, write) for write in recent), default=0)
        return _value_acknowledged_before(read, self._first_since_following.get(read.key)) or newest


def _value_acknowledged_before(read: Operation, write: Operation | None) -> int:
    return write.value if write is not None and write.end <= read.start else 0


class IndexEvidence:
    """One node's applied index, compared with the leader's commit index."""

    def __init__(self, node: str, missed_index: int) -> None:
        """``missed_index`` is the leader's commit index when the fault ended; 0 if that is unknown."""
        self.reached_at: float | None = None
        self.passed_at: float | None = None
        self.last_checked_at = 0.0
        """When the latest poll was sent that showed the node without what it had missed."""
        self._node = node
        self._missed_index = missed_index
        self._committed = missed_index
        self._applied: int | None = None
        self._index_to_pass: int | None = None

    @property
    def is_reported(self) -> bool:
        return self._applied is not None and self._committed > 0

    @property
    def is_behind(self) -> bool:
        """Whether the leader has committed an entry that the node's present stage needs, and the node lacks it."""
        if self.reached_at is None:
            return self.is_reported
        return self.passed_at is None and self._index_to_pass is not None and self._committed > self._index_to_pass

    def record_poll(self, poll: Poll, view: ClusterView, reached_at: float | None) -> None:
        """Record any node's poll that was sent after the fault's end. For ``reached_at``, see `ReadEvidence`."""
        if poll.vitals is None:
            return
        # In place of a leader that can't be polled, another follower will do, but not the node itself.
        speaks_for_leader = poll.node == view.write_endpoint and (poll.node != self._node or poll.node == view.leader)
        if speaks_for_leader and (committed := poll.vitals.commit_index or poll.vitals.applied_index):
            self._record_commit_index(committed, is_after_reaching=poll.sent >= (reached_at or inf))
        if poll.node == self._node and poll.vitals.applied_index is not None:
            self._record_applied_index(poll.vitals.applied_index, poll)

    def _record_commit_index(self, committed: int, *, is_after_reaching: bool) -> None:
        self._committed = committed
        # A cluster that has lost its log counts from 0 again. The read-back reports that loss.
        self._missed_index = min(self._missed_index, committed)
        if self._index_to_pass is not None:
            self._index_to_pass = min(self._index_to_pass, committed)
        elif is_after_reaching:
            self._index_to_pass = committed

    def _record_applied_index(self, applied: int, poll: Poll) -> None:
        self._applied = applied
        if self.reached_at is None:
            if applied >= self._missed_index:
                self.reached_at = poll.answered
            else:
                self.last_checked_at = poll.sent
        elif self.passed_at is None and self._index_to_pass is not None and applied > self._index_to_pass:
            self.passed_at = poll.answered
