"""The intervals in which there was no evidence about the cluster or a node. They are neither its failure nor its
health: durations leave them out, and a verdict that has any is no plain pass. No I/O."""

from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from enum import StrEnum
from math import inf

from confman_tui.core.errors import Bottleneck
from confman_tui.core.machine.core_wait import stall_text
from confman_tui.core.periods import Period

_MAX_INTERVALS = 5_000


class Blindness(StrEnum):
    """Why there was no evidence."""

    NOT_POLLED = "not_polled"
    UNREACHABLE = "unreachable"
    """No member responded, at its own address or through a proxy."""
    REFUSED = "refused"

    @property
    def text(self) -> str:
        return {
            Blindness.NOT_POLLED: "this program was suspended or stalled",
            Blindness.UNREACHABLE: "no node responded",
            Blindness.REFUSED: "the polls were throttled or denied",
        }[self]


class FailedProcess(StrEnum):
    """Which of our processes is known to have caused a time of `Blindness.NOT_POLLED`."""

    NONE = ""
    OBSERVER = "observer"
    RELAY = "relay"
    """The polls go on, but show only what we have done to the cluster."""
    LOAD = "load"
    """The process that makes the load, which may be the main one. The polls go on, so only a run's result has this."""


_FAILED_PROCESS_TEXTS = {
    FailedProcess.OBSERVER: "the polling process had ended",
    FailedProcess.RELAY: "our relay between the nodes was suspended",
    FailedProcess.LOAD: "our load generator stood still",
}


@dataclass(frozen=True, slots=True)
class Unobserved:
    """An interval without evidence, on the program's clock."""

    start: float
    end: float | None
    """None while it lasts."""
    cause: Blindness
    node: str = ""
    """Empty for the whole cluster, which includes every node."""
    asleep_s: float = 0.0
    """How long the machine slept. The program's clock stands still meanwhile, so this adds to end minus start."""
    stalled_by: Bottleneck = Bottleneck.NOT_RECORDED
    """Set if no poll was made because the polling process waited for a core."""
    failed_process: FailedProcess = FailedProcess.NONE
    had_errors: bool = False
    """Of `Blindness.UNREACHABLE`: whether nodes did respond when it began, but only with errors."""

    @property
    def cause_text(self) -> str:
        if self.asleep_s:
            return "this machine slept"
        if self.had_errors:
            return "the cluster responded only with errors"
        if self.failed_process:
            return _FAILED_PROCESS_TEXTS[self.failed_process]
        return stall_text(self.stalled_by) if self.stalled_by else self.cause.text

    @property
    def seconds(self) -> float:
        """The length; 0 while it lasts."""
        return (self.start if self.end is None else self.end) - self.start + self.asleep_s


def own_stalls_among(intervals: Iterable[Unobserved]) -> list[Period]:
    """Return the time that this program itself has lost."""
    return [(gap.start, gap.end) for gap in intervals if gap.cause is Blindness.NOT_POLLED and gap.end is not None]


class UnobservedTime:
    """The latest intervals without evidence, in the order in which they were reported."""

    def __init__(self) -> None:
        self._ended: deque[Unobserved] = deque(maxlen=_MAX_INTERVALS)
        self._lasting: dict[str, Unobserved] = {}

    def copy(self) -> UnobservedTime:
        clone = UnobservedTime()
        clone._ended, clone._lasting = self._ended.copy(), self._lasting.copy()
        return clone

    def add(self, interval: Unobserved) -> None:
        """Add an interval that has begun, or one that has ended and replaces its beginning."""
        if interval.end is None:
            self._lasting[interval.node] = interval
            return
        if interval.cause is not Blindness.NOT_POLLED:
            self._lasting.pop(interval.node, None)
        self._ended.append(interval)

    def between(self, start: float = -inf, end: float = inf) -> tuple[Unobserved, ...]:
        """Return the intervals of the cluster and of single nodes, cut to this period, oldest first."""
        return tuple(sorted(self._cut_to(start, end), key=lambda one: one.start))

    def of_cluster(self, start: float = -inf, end: float = inf) -> tuple[Unobserved, ...]:
        return tuple(one for one in self.between(start, end) if not one.node)

    def observed_s(self, start: float, end: float) -> float:
        """Return for how much of this period there was evidence about the cluster."""
        return max(0.0, end - start - sum(one.seconds - one.asleep_s for one in self.of_cluster(start, end)))

    def _cut_to(self, start: float, end: float) -> Iterator[Unobserved]:
        # Other threads read while the session's thread adds, so both collections are copied first.
        for one in (*self._ended.copy(), *self._lasting.copy().values()):
            since, until = max(start, one.start), min(end, inf if one.end is None else one.end)
            if since < until or (one.asleep_s and since == until):
                yield replace(one, start=since, end=None if until == inf else until)
