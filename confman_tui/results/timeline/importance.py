"""Decides which incidents a summary keeps if not all of them fit."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.results.timeline.run_timeline import Incident, IncidentKind

KEY_KINDS = (IncidentKind.FAULT, IncidentKind.ELECTION, IncidentKind.OUTAGE, IncidentKind.VIOLATION)
_INCIDENTS_BEFORE_VIOLATION = 3


def importance_ranks(incidents: Sequence[Incident]) -> list[int]:
    """Return a rank for each of the incidents, which are in order of time; 0 is the most important. The order is:

    1. the first violation of each check, and what led up to the first of them;
    2. the longest election, then the longest write downtime, and the fault before each;
    3. the other elections, the longest first;
    4. the other write downtime and faults, the longest first, a fault counting as the longest of its effects;
    5. the rest, the earliest first.
    """
    key = [index for index, incident in enumerate(incidents) if incident.kind in KEY_KINDS]
    fault_before: dict[int, int] = {}
    costs = [incident.cost_s for incident in incidents]
    fault = None
    for index in key:
        if incidents[index].kind is IncidentKind.FAULT:
            fault = index
        elif fault is not None:
            fault_before[index] = fault
            costs[fault] = max(costs[fault], costs[index])
    longest_first = sorted(key, key=costs.__getitem__, reverse=True)

    def of_kind(kind: IncidentKind) -> list[int]:
        return [index for index in longest_first if incidents[index].kind is kind]

    violations = of_kind(IncidentKind.VIOLATION)
    leading_up = [index for index in key if index < violations[0]][-_INCIDENTS_BEFORE_VIOLATION:] if violations else []
    elections = of_kind(IncidentKind.ELECTION)
    worst = [*elections[:1], *of_kind(IncidentKind.OUTAGE)[:1]]
    their_faults = [fault_before[index] for index in worst if index in fault_before]
    order = [*violations, *leading_up, *worst, *their_faults, *elections, *longest_first, *range(len(incidents))]
    rank_by_index = {index: rank for rank, index in enumerate(dict.fromkeys(order))}
    return [rank_by_index[index] for index in range(len(incidents))]
