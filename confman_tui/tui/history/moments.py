"""The periods and moments that `History` returns. Times are epoch seconds on the program's steady clock."""

from __future__ import annotations

from dataclasses import dataclass

from confman_tui.cluster.elections import Fault
from confman_tui.cluster.states import NodeState
from confman_tui.results.model import Outage
from confman_tui.results.seconds_bucket import SecondsBucket

WARMUP = "warm-up"
"""The name under which a warm-up period is recorded in place of its scenario's name."""


@dataclass(frozen=True, slots=True)
class ScenarioSpan:
    name: str
    start: float
    end: float | None


@dataclass(frozen=True, slots=True)
class Moment:
    """The state of cluster and load at one moment, for the timeline's cursor."""

    at: float
    leader: str | None
    term: int | None
    states: dict[str, NodeState]
    acks_per_s: float
    """Acknowledged writes in the second around the moment."""
    request_metrics: SecondsBucket | None
    outage: Outage | None
    faults: tuple[Fault, ...]
    """The faults within half a second of the moment."""
