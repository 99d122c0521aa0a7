"""Elections with events, for tests of their pictures, tables and summaries."""

from typing import Any

from confman_tui.elections.election import Election
from confman_tui.elections.events import ElectionContext, ElectionEvent, ElectionEventKind, EventSource
from tests.support.result_samples import NODES, election

OLD, WINNER, OTHER = NODES


def event(at_s: float, node: str | None, kind: str, source: str = "log", **fields: Any) -> ElectionEvent:
    return ElectionEvent(at_s, node, ElectionEventKind(kind), EventSource(source), **fields)


def plain_election(*more_events: ElectionEvent, **changes: Any) -> Election:
    """Return a kill whose first write, at 1.45 s, comes before the poll that shows the winner."""
    events = [
        event(0.0, OLD, "fault", "fault", reason="kill"),
        event(1.2, WINNER, "timeout", term=6),
        event(1.2, WINNER, "campaign", term=7),
        event(1.3, OTHER, "leader_lost", "poll", peer=OLD),
        event(1.4, WINNER, "win", term=7),
        event(1.45, None, "first_write", "write"),
        event(1.5, OTHER, "follow", "poll", peer=WINNER),
        *more_events,
    ]
    fields = {
        "events": tuple(sorted(events, key=lambda event: event.at_s)),
        "context": ElectionContext(tuple(NODES), voters=3),
        "serving_s": 1.5,
        "first_write_s": 1.45,
        "without_writes_s": 1.44,
    }
    return election(**(fields | changes))
