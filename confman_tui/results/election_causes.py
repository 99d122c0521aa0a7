"""Counts elections by cause."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from confman_tui.cluster.elections import Election, ElectionCause


def cause_counts(elections: Iterable[Election]) -> Mapping[ElectionCause, int] | None:
    """Count elections by cause, except stalls in which the leader stayed; None if any saved cause is missing."""
    causes = [election.cause for election in elections if not election.stalled]
    if None in causes:
        return None
    return {cause: causes.count(cause) for cause in ElectionCause}
