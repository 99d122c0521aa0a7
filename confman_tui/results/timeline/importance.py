"""Decides which incidents a summary keeps if not all of them fit."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence

from confman_tui.results.timeline.incident_text import Incident, IncidentKind

KEY_KINDS = (IncidentKind.FAULT, IncidentKind.ELECTION, IncidentKind.OUTAGE, IncidentKind.VIOLATION)
_INCIDENTS_BEFORE_VIOLATION = 3
_SAME_TIME_S = 0.25
"""A fault's entry may be this much later than the time that its effects have of it."""


def importance_ranks(incidents: Sequence[Incident]) -> list[int]:
    """Return a rank for each of the incidents, which are in order of time; 0 is the most important. The order is:

    1. the first violation of each check, and what led up to the first of them;
    2. the longest election, then the longest write downtime, and the fault that caused each;
    3. the other elections, the longest first;
    4. the other write downtime and faults, the longest first, a fault counting as the longest of its effects;
    5. the rest, the earliest first.

    Of equally long ones, that nearest to the first violation counts first, or else the earliest.
    """
    key = [index for index, incident in enumerate(incidents) if incident.kind in KEY_KINDS]
    faults = [index for index in key if incidents[index].kind is IncidentKind.FAULT]
    violations = [index for index in key if incidents[index].kind is IncidentKind.VIOLATION]
    fault_of: dict[int, int] = {}
    costs = [round(incident.cost_s, 2) for incident in incidents]
    for index in key:
        if (cause := incidents[index].fault) is None:
            continue
        if place := bisect_right(faults, cause.at + _SAME_TIME_S, key=lambda fault: incidents[fault].at):
            fault = faults[place - 1]
            fault_of[index] = fault
            costs[fault] = max(costs[fault], costs[index])
    centre = violations[0] if violations else 0
    longest_first = sorted(key, key=lambda index: (-costs[index], abs(index - centre)))

    def of_kind(kind: IncidentKind) -> list[int]:
        return [index for index in longest_first if incidents[index].kind is kind]

    leading_up = [index for index in key if index < violations[0]][-_INCIDENTS_BEFORE_VIOLATION:] if violations else []
    elections = of_kind(IncidentKind.ELECTION)
    worst = [*elections[:1], *of_kind(IncidentKind.OUTAGE)[:1]]
    their_faults = [fault_of[index] for index in worst if index in fault_of]
    order = [*violations, *leading_up, *worst, *their_faults, *elections, *longest_first, *range(len(incidents))]
    rank_by_index = {index: rank for rank, index in enumerate(dict.fromkeys(order))}
    return [rank_by_index[index] for index in range(len(incidents))]
