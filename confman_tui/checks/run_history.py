"""`RunHistory`: everything that a check may look at, the same after a run and when it is checked again offline."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from confman_tui.cluster.elections import Fault
from confman_tui.history.log import OperationLog


@dataclass(frozen=True, slots=True)
class RunHistory:
    log: OperationLog
    faults: Sequence[Fault] = ()
    """The injected faults and what undid them, in order."""
    started: float = 0.0
    ended: float = 0.0
    """Start and end of the load, warm-up included, in seconds since the epoch."""
    system: str = ""
    """The system under test (``confman``, ``etcd`` or ``consul``), which decides what guarantees are checked."""
    leaders_lost: Sequence[tuple[float, str]] = ()
    """When each election began, and the old leader."""
