"""Tells a cluster in which nothing commits from an idle one: by the writes that wait. No I/O.

The cluster is unavailable if signs of such writes last for `STALLED_S`, while no member's commit count grows:

- The leader's log is longer than its commit index, or its counter of appended entries has grown since the last commit.
  A follower's log shows nothing, since it also grows while the follower catches up.
- A member has pending proposals. One that was sent to an earlier leader is lost, and waits for its timeout while the
  cluster is merely idle. So after an election, and on followers, they count only from the first new proposal.
"""

from collections import deque
from enum import Enum, auto
from math import inf
from typing import Final, NamedTuple

from confman_tui.clients.metrics.activity import HealthMetrics
from confman_tui.cluster.health.commit_counter import CommitCounter
from confman_tui.cluster.health.log_progress import STALLED_S
from confman_tui.core.silence import MAX_EVIDENCE_AGE_S
from confman_tui.systems.vitals import Vitals

_MAX_SIGNS: Final = 256
_INSTANT_S: Final = 0.001


class Commits(Enum):
    """What the waiting writes say about the cluster."""

    NOT_STUCK = auto()
    SEEM_STUCK = auto()
    """Writes wait, but not yet for long."""
    STUCK = auto()


class WriteWait(NamedTuple):
    """What one member's waiting writes show, and ``since`` when they have waited if they are stuck."""

    commits: Commits
    since: float = inf


class _Sign(NamedTuple):
    """A reading at the time ``at`` showed a waiting write, which was not committed before ``since``."""

    since: float
    at: float
    may_be_lost: bool = False
    """Whether the write may have gone to an earlier leader."""


class Standstill(NamedTuple):
    """The time ``since`` which no member was seen to commit under this leader, whose counts are ``commits``."""

    since: float
    commits: CommitCounter
    now: float
    follows_election: bool = False


class WaitingWrites:
    """The signs of waiting writes on one member."""

    def __init__(self) -> None:
        self._uncommitted_entries: deque[_Sign] = deque(maxlen=_MAX_SIGNS)
        self._proposals: deque[_Sign] = deque(maxlen=_MAX_SIGNS)
        self._appends = CommitCounter()
        self._scraped_at = inf
        self._unfinished_proposals = inf

    def record_vitals(self, at: float, vitals: Vitals) -> None:
        if vitals.has_uncommitted_entries:
            self._uncommitted_entries.append(_Sign(at, at))

    def record_metrics(self, at: float, metrics: HealthMetrics) -> None:
        if metrics.appends is not None:
            self._appends.add(at, metrics.appends)
        # A proposal that times out moves from the gauge to the counter, so only a new one raises their sum.
        unfinished = (metrics.pending or 0) + (metrics.failed_proposals or 0)
        if unfinished > self._unfinished_proposals:
            self._proposals.append(_Sign(self._scraped_at, at))
        if metrics.pending:
            self._proposals.append(_Sign(at, at, may_be_lost=True))
        self._scraped_at = at
        self._unfinished_proposals = unfinished

    def on_leader(self, standstill: Standstill) -> WriteWait:
        signs = [*self._uncommitted_entries, *self._proposals, *self._appended_entries(standstill.since)]
        waiting = _judge(signs, standstill, may_have_lost_writes=standstill.follows_election)
        has_just_appended = self._appends.grew_at > max(standstill.since, standstill.now - STALLED_S)
        return WriteWait(Commits.SEEM_STUCK) if has_just_appended and waiting.commits is Commits.NOT_STUCK else waiting

    def on_follower(self, standstill: Standstill, served_at: float) -> WriteWait:
        """``served_at`` is when the follower last showed that it reaches the leader. Without that, its proposals may
        wait for a reason of its own, such as its disk."""
        return _judge(list(self._proposals), standstill, may_have_lost_writes=True, in_contact_at=served_at)

    def _appended_entries(self, since: float) -> list[_Sign]:
        """Return when entries that were appended after ``since`` were first and last seen. The scrape at ``since`` is
        no basis, because a write can fall between the two counters of one scrape."""
        before = self._appends.first_count_since(since + _INSTANT_S)
        if before is None or (first_at := self._appends.first_exceeded_at(before)) == inf:
            return []
        return [_Sign(first_at, first_at), _Sign(first_at, self._appends.read_at)]


def _judge(
    signs: list[_Sign], standstill: Standstill, *, may_have_lost_writes: bool, in_contact_at: float = inf
) -> WriteWait:
    signs = [sign for sign in signs if sign.since >= standstill.since]
    last_at = max((sign.at for sign in signs), default=-inf)
    if standstill.now - last_at > MAX_EVIDENCE_AGE_S:
        return WriteWait(Commits.NOT_STUCK)
    commits = standstill.commits
    certain_at = min((sign.at for sign in signs if not (sign.may_be_lost and may_have_lost_writes)), default=inf)
    if min(last_at, commits.read_at) - certain_at >= STALLED_S and in_contact_at > certain_at:
        return WriteWait(Commits.STUCK, since=certain_at)
    # Under load some writes always wait, so one reading is suspect only before any commit was seen.
    is_suspect = commits.read_at > min(sign.at for sign in signs) or commits.grew_at == -inf
    return WriteWait(Commits.SEEM_STUCK if is_suspect and standstill.now - last_at < STALLED_S else Commits.NOT_STUCK)
