"""A write downtime with its uncertainty, and what it proves about a limit."""

from collections.abc import Sequence
from typing import NamedTuple

from confman_tui.core.silence import MIN_DOWNTIME_S


class MeasuredDowntime(NamedTuple):
    """0.7 ± 0.2 s is within a limit of 1 s, exceeds one of 0.4 s, and proves neither for 0.6 s or 0.8 s."""

    seconds: float
    margin: float

    @property
    def is_imprecise(self) -> bool:
        """Whether its interval is wider than the shortest gap that counts as downtime."""
        return 2 * self.margin > MIN_DOWNTIME_S

    def is_within(self, limit_s: float) -> bool:
        return self.seconds + self.margin <= limit_s

    def exceeds(self, limit_s: float) -> bool:
        return self.seconds - self.margin >= limit_s and not self.is_within(limit_s)


NO_DOWNTIME = MeasuredDowntime(0.0, 0.0)


def longest_of(downtimes: Sequence[MeasuredDowntime]) -> MeasuredDowntime:
    """Return the longest downtime, with a margin that reaches the top of every other one's interval: of 0.7 ± 0.01 s
    and 0.6 ± 0.3 s, it is 0.7 ± 0.2 s."""
    seconds = max(downtime.seconds for downtime in downtimes)
    return MeasuredDowntime(seconds, max(downtime.margin - (seconds - downtime.seconds) for downtime in downtimes))
