"""Finds the nodes that keep logging the same error. No I/O.

The occurrences of one error on one node form a `_Streak`. It is a finding once it has lasted for 10 s, and for as long
as it goes on. An error that `ErrorExcuses` explains ends its streak, so that the 10 s begin anew.

Examples, by the seconds at which the error is logged:

    0, 0.3, 0.6, … 10.2     a finding, until 5 s after the last
    0, 6, 12                a finding, until 12 s after the last
    0, 1, 2, and then 12    none: for most of that time, it did not recur
    0, 6, 12, each at a kill or an election    none: it follows from those
"""

from collections.abc import Iterable, Iterator

import msgspec

from confman_tui.cluster.health.error_excuses import ErrorExcuses
from confman_tui.cluster.health.findings.of_members import ErrorRepeats
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.cluster.node_logs import LoggedError
from confman_tui.cluster.states import ClusterView
from confman_tui.systems.interface import line

MIN_RECURRENCE_S = 10.0
_SHORTEST_PAUSE_S = 2.0
"""An error that returns sooner than this is logged all the time."""
_LONGEST_PAUSE_S = 35.0
"""Leaves room for a task that fails every 30 s."""
_MIN_SILENCE_S = 5.0
"""A streak is over after this, or after twice its longest pause."""
_MAX_STREAKS = 2_000
_MAX_TEXT_CHARS = 200


class _Streak(msgspec.Struct):
    error: LoggedError
    """The first occurrences."""
    last_at: float
    count: int
    unpaused_since: float
    longest_pause_s: float = 0.0

    def extend(self, error: LoggedError) -> None:
        if (pause_s := error.first_at - self.last_at) > _SHORTEST_PAUSE_S:
            self.longest_pause_s = max(self.longest_pause_s, pause_s)
            self.unpaused_since = error.first_at
        self.last_at = max(self.last_at, error.last_at)
        self.count += error.count
        if self.last_at - self.unpaused_since >= MIN_RECURRENCE_S:
            self.longest_pause_s = 0.0

    @property
    def seconds(self) -> float:
        return self.last_at - self.error.first_at

    def is_recurring(self, now: float) -> bool:
        has_lasted = self.seconds >= MIN_RECURRENCE_S and self.longest_pause_s <= 0.6 * self.seconds
        return has_lasted and now - self.last_at <= max(_MIN_SILENCE_S, 2 * self.longest_pause_s)


class RepeatedErrors:
    def __init__(self) -> None:
        self._excuses = ErrorExcuses()
        self._streaks: dict[tuple[str, int], _Streak] = {}
        """By node and pattern."""
        self._cluster_changed_at = 0.0
        self._may_quote = False

    def record(self, errors: Iterable[LoggedError], *, may_quote: bool) -> bool:
        """Return whether an error has just become a finding. Only with ``may_quote`` do findings have its text."""
        self._may_quote = may_quote
        has_news = False
        for error in errors:
            key = (error.node, error.pattern)
            streak = self._streaks.get(key)
            if self._excuses.explains(error):
                self._streaks.pop(key, None)
            elif streak is not None and self._continues(streak, error):
                was_recurring = streak.is_recurring(error.first_at)
                streak.extend(error)
                has_news |= streak.is_recurring(error.last_at) and not was_recurring
            elif streak is not None or len(self._streaks) < _MAX_STREAKS:
                self._streaks[key] = _Streak(error, error.last_at, error.count, unpaused_since=error.first_at)
        return has_news

    def _continues(self, streak: _Streak, error: LoggedError) -> bool:
        pause_s = error.first_at - streak.last_at
        if self._cluster_changed_at > streak.last_at:
            return pause_s <= _SHORTEST_PAUSE_S
        return pause_s <= _LONGEST_PAUSE_S

    def applied_to(self, health: ClusterHealth, view: ClusterView, *, has_faults: bool) -> ClusterHealth:
        """Return the health with a finding for each such node. Call it for every assessment, since these explain the
        errors that follow. ``has_faults``: whether a fault of this program is in effect."""
        self._excuses.observe(health, view, has_faults=has_faults)
        self._cluster_changed_at = view.last_change_at
        self._streaks = {
            key: streak for key, streak in self._streaks.items() if health.at - streak.last_at <= _LONGEST_PAUSE_S
        }
        return health.with_findings(self._findings(health))

    def _findings(self, health: ClusterHealth) -> Iterator[ErrorRepeats]:
        recurring = [streak for streak in self._streaks.values() if streak.is_recurring(health.at)]
        for member in health.members:
            own = [streak for streak in recurring if streak.error.node == member.endpoint]
            if not own:
                continue
            worst = max(own, key=lambda streak: (streak.error.level, streak.count))
            yield ErrorRepeats(
                members=(member.name,),
                own_members=(member.own_name,) if member.own_name else (),
                level=worst.error.level.name,
                count=worst.count,
                began_at=worst.error.first_at,
                seconds=round(worst.seconds, 1),
                pattern=worst.error.pattern,
                message=line(worst.error.text, _MAX_TEXT_CHARS) if self._may_quote else "",
            )
