"""Tells of an incident that happened several times only once: with its count, and as its longest occurrence.

An occurrence is a fault with all its effects, or else an election or a write downtime with what belongs to it. Two are
the same incident if they had the same kinds of fault, outcome and diagnosis, whichever nodes they hit. So three kills
of the leader that each ended with an election are one incident, and a fourth without a winner is another.
"""

from collections.abc import Sequence
from typing import NamedTuple

from confman_tui.elections.election import Election
from confman_tui.results.timeline.incident_text import Incident, IncidentKind
from confman_tui.results.timeline.incidents import election_cost_s, election_likeness

Entry = tuple[str, Incident]
"""An entry of a timeline, after the label of its time."""
_PLURALS = {IncidentKind.ELECTION: "elections", IncidentKind.OUTAGE: "write downtimes", IncidentKind.FAULT: "faults"}
"""What a repeated incident is called: after the first of these kinds that it has."""


class RepeatedElection(NamedTuple):
    label: str
    longest: Election
    times: int

    @property
    def prefix(self) -> str:
        return f"{self.times:,} elections of one kind, the longest: " if self.times > 1 else ""


def each_election_once(labelled: Sequence[tuple[str, Election]]) -> list[RepeatedElection]:
    """Return the longest of each group of like (label, election) pairs, in order of time."""
    groups: dict[str, list[tuple[str, Election]]] = {}
    for label, election in labelled:
        groups.setdefault(election_likeness(election), []).append((label, election))
    repeated = []
    for group in groups.values():
        label, longest = max(group, key=lambda pair: election_cost_s(pair[1]))
        repeated.append(RepeatedElection(label, longest, len(group)))
    return sorted(repeated, key=lambda incident: incident.longest.origin)


def each_incident_once(entries: Sequence[Entry]) -> list[Entry]:
    """Replace the entries of a repeated incident by one. With a violation all stay, since their order is its story."""
    if any(incident.kind is IncidentKind.VIOLATION for _, incident in entries):
        return list(entries)
    replaced: set[float | None] = set()
    summaries = []
    for occurrences in _occurrences_by_incident(entries):
        if len(occurrences) > 1:
            replaced.update(occurrences)
            summaries.append(_summary_of(list(occurrences.values())))
    others = [entry for entry in entries if entry[1].occurrence not in replaced]
    return sorted([*others, *summaries], key=lambda entry: round(entry[1].at, 2))


def _occurrences_by_incident(entries: Sequence[Entry]) -> list[dict[float, list[Entry]]]:
    """Return each incident's occurrences, with those entries that say what kind of incident it is."""
    occurrences: dict[float, list[Entry]] = {}
    for label, incident in entries:
        if incident.occurrence is not None and incident.likeness:
            occurrences.setdefault(incident.occurrence, []).append((label, incident))
    incidents: dict[tuple[str, ...], dict[float, list[Entry]]] = {}
    for began, own_entries in occurrences.items():
        likeness = tuple(sorted(incident.likeness for _, incident in own_entries))
        incidents.setdefault(likeness, {})[began] = own_entries
    return list(incidents.values())


def _cost_s(occurrence: Sequence[Entry]) -> float:
    return max(incident.cost_s for _, incident in occurrence)


def _summary_of(occurrences: Sequence[Sequence[Entry]]) -> Entry:
    longest = max(occurrences, key=_cost_s)
    label, first = longest[0]
    kinds = {incident.kind for _, incident in longest}
    kind = next((kind for kind in _PLURALS if kind in kinds), first.kind)
    sentences = []
    for _, incident in longest:
        is_in_explanation = incident.kind is IncidentKind.FAULT and kind is IncidentKind.ELECTION
        if not is_in_explanation:
            sentences.append(incident.text)
    *earlier, last = sentences
    text = "".join(f"{sentence.removesuffix('.')}; " for sentence in earlier) + last
    which = "longest" if _cost_s(longest) else "first"
    repeated = f"{len(occurrences):,} {_PLURALS.get(kind, 'incidents')} of one kind"
    return label, Incident(first.at, kind, f"{repeated}, the {which}: {text}", _cost_s(longest))
