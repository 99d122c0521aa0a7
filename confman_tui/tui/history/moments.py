"""The plain values that the history returns: periods and single moments.

All times are seconds since the epoch on the program's steady clock.
"""

from __future__ import annotations

from dataclasses import dataclass

from confman_tui.cluster.elections import Fault
from confman_tui.cluster.states import NodeState
from confman_tui.results.model import Outage
from confman_tui.results.seconds_bucket import SecondsBucket

WARMUP = "warm-up"
"""Name of a scenario's span during its warm-up, when figures do not count yet."""


@dataclass(frozen=True, slots=True)
class ScenarioSpan:
    """When a scenario ran."""

    name: str
    start: float
    end: float | None
    """None while it runs."""


@dataclass(frozen=True, slots=True)
class Moment:
    """The state of everything at one moment."""

    at: float
    leader: str | None
    term: int | None
    states: dict[str, NodeState]
    """By node, in the configured order; nodes not yet known are left out."""
    acks_per_s: float
    """Acknowledged writes in the second around it."""
    bucket: SecondsBucket | None
    """The sample that covers it, if a scenario ran."""
    outage: Outage | None
    """The period without writes that covers it."""
    faults: tuple[Fault, ...]
    """What was done to nodes within half a second of it."""
