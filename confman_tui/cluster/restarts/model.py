"""The record of a restart of the whole cluster. Times are epoch seconds on the program's steady clock."""

from dataclasses import dataclass
from enum import StrEnum

MAX_STARTUP_S = 30.0
"""A node that is not healthy this long after the first one came back has a problem of its own."""
_MARGIN_S = 2.0
"""Writes and health checks fail a little before a poll does, and succeed a little after one."""


class RestartEvidence(StrEnum):
    """What shows that a node is not the process that responded before."""

    PROCESS = "process"
    """Its process on this machine has ended."""
    METRICS = "metrics"
    """Its counters or its log index were reset, or it reports another start time."""
    TERM = "term"
    """It reports a lower term, or another leader of the same term."""


@dataclass(frozen=True, slots=True)
class ClusterRestart:
    stopping_at: float
    """When the first node went down."""
    down_at: float
    """When the last node went down."""
    back_at: float
    """When the first node responded again."""
    evidence: tuple[RestartEvidence, ...]
    is_between_runs: bool = False
    """Whether neither a run nor a watch was in progress, so that the restart is only information."""
    settled_at: float | None = None
    """When all nodes were healthy again, or `MAX_STARTUP_S` were over; None until then."""

    @property
    def away_s(self) -> float:
        return self.back_at - self.down_at

    def covers(self, *times: float) -> bool:
        """Return whether all these times lie between the first node's stop and the end of the nodes' start."""
        until = self.settled_at or self.back_at + MAX_STARTUP_S
        return all(self.stopping_at - _MARGIN_S <= at <= until + _MARGIN_S for at in times)


def restart_text(away_s: float, times: int = 1) -> str:
    how_often = f" {times:,} times" if times > 1 else ""
    return f"the cluster was restarted{how_often}, and was away for {away_s:.1f} s"
