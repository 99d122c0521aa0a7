"""Limits the number of events in an election storm."""

from collections.abc import Sequence
from dataclasses import replace

from confman_tui.elections.election import Election
from confman_tui.elections.events import ElectionEventKind

MAX_EVENTS_PER_ELECTION = 150
MAX_EVENTS_PER_RUN = 5_000
"""About 3 MB of JSON."""

_ESSENTIAL_KINDS = frozenset({ElectionEventKind.FAULT, ElectionEventKind.WIN, ElectionEventKind.FIRST_WRITE})


def with_event_limit(election: Election, limit: int = MAX_EVENTS_PER_ELECTION) -> Election:
    """Keep the faults, wins and first write, and then the events that are nearest to the election's start or end."""
    events = election.events
    if len(events) <= limit:
        return election
    start = sum(event.at_s < 0 for event in events)

    def priority(position: int) -> tuple[bool, int]:
        return events[position].kind not in _ESSENTIAL_KINDS, min(abs(position - start), len(events) - 1 - position)

    kept = sorted(sorted(range(len(events)), key=priority)[:limit])
    context = replace(election.context, events_left_out=election.context.events_left_out + len(events) - limit)
    return replace(election, events=tuple(events[position] for position in kept), context=context)


def with_run_limit(elections: Sequence[Election]) -> tuple[Election, ...]:
    """Share `MAX_EVENTS_PER_RUN` equally among a run's elections, if they have more events than that."""
    if sum(len(election.events) for election in elections) <= MAX_EVENTS_PER_RUN:
        return tuple(elections)
    return tuple(with_event_limit(election, MAX_EVENTS_PER_RUN // len(elections)) for election in elections)
