"""Decides which incidents a summary keeps if not all of them fit."""

from bisect import bisect_right
from collections.abc import Sequence

from confman_tui.results.timeline.incident_text import Incident, IncidentKind

KEY_KINDS = (IncidentKind.FAULT, IncidentKind.ELECTION, IncidentKind.OUTAGE, IncidentKind.VIOLATION)
_INCIDENTS_BEFORE_VIOLATION = 3
_SAME_TIME_S = 0.25
"""An election or outage has its own record of the fault that caused it. The fault's own incident may have a time that
is up to this much later."""


def importance_ranks(incidents: Sequence[Incident]) -> list[int]:
    """Return a rank for each of the incidents, which are in order of time; 0 is the most important. The order is:

    1. the first violation of each check, and what led up to the first of them;
    2. the longest election, then the longest write downtime, and the fault that caused each;
    3. the other elections, the longest first;
    4. the other write downtime and faults, the longest first, a fault counting as the longest of its effects;
    5. the rest, the earliest first.

    Of equally long ones, that nearest to the first violation counts first, or else the earliest.
    """

    def of_kind(kind: IncidentKind, indexes: Sequence[int]) -> list[int]:
        return [index for index in indexes if incidents[index].kind is kind]

    # All lists here hold indexes into `incidents`.
    everything = range(len(incidents))
    key_incidents = [index for index in everything if incidents[index].kind in KEY_KINDS]
    violations = of_kind(IncidentKind.VIOLATION, key_incidents)
    first_violation = violations[0] if violations else 0
    before_violation = [index for index in key_incidents if index < first_violation]

    fault_by_effect = _fault_by_effect(incidents, key_incidents, of_kind(IncidentKind.FAULT, key_incidents))
    lengths_s = [round(incident.cost_s, 2) for incident in incidents]
    for effect, fault in fault_by_effect.items():
        lengths_s[fault] = max(lengths_s[fault], lengths_s[effect])
    longest_first = sorted(key_incidents, key=lambda index: (-lengths_s[index], abs(index - first_violation)))
    elections = of_kind(IncidentKind.ELECTION, longest_first)
    outages = of_kind(IncidentKind.OUTAGE, longest_first)
    worst = elections[:1] + outages[:1]

    order = violations + before_violation[-_INCIDENTS_BEFORE_VIOLATION:]
    order += worst
    order += [fault_by_effect[index] for index in worst if index in fault_by_effect]
    order += elections
    order += longest_first
    order += everything
    # an incident that is listed several times keeps its first place
    rank_by_index = {index: rank for rank, index in enumerate(dict.fromkeys(order))}
    return [rank_by_index[index] for index in everything]


def _fault_by_effect(incidents: Sequence[Incident], effects: Sequence[int], faults: Sequence[int]) -> dict[int, int]:
    """Map the index of each incident that a fault caused to the index of that fault. They are matched by time: it is
    the last of the ``faults`` up to the time of the cause that the incident has recorded."""
    fault_times = [incidents[fault].at for fault in faults]
    fault_by_effect = {}
    for effect in effects:
        cause = incidents[effect].fault
        if cause is None:
            continue
        faults_until_then = bisect_right(fault_times, cause.at + _SAME_TIME_S)
        if faults_until_then:
            fault_by_effect[effect] = faults[faults_until_then - 1]
    return fault_by_effect
