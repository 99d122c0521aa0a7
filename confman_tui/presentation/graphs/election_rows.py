"""Builds the list of events in an election's picture, with a row for each.

The list also has the measured times that are no recorded event, such as the start of the write downtime. So it has
every time that the picture's title and phases leave out.
"""

from collections.abc import Iterator

import msgspec

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import counted
from confman_tui.elections.election import Election
from confman_tui.elections.events import ElectionEvent, ElectionEventKind, EventSource
from confman_tui.elections.record.times import downtime_start_s, times_of
from confman_tui.elections.text.of_events import election_event_text
from confman_tui.presentation.graphs.election_lanes import symbol_of

_USUAL_RAMP_S = 1.0
"""Throughput that is back this soon after the first write is not worth a row."""


class ElectionRow(msgspec.Struct, frozen=True):
    """An event as the cells of a list."""

    time: str
    node: str
    """Empty for a row about the writes, which belongs to no node."""
    glyph: str
    """Empty if the event has no mark."""
    text: str
    source: str
    line: str
    """The log line, which is a server's text; empty for other sources."""
    event: ElectionEvent


def election_rows(shown: Election, name_of: NodeNames) -> list[ElectionRow]:
    """Return a row for each event and for each other measured time, in order. ``shown`` is from `with_shown_events`."""
    rows = [_event_row(event, shown, name_of) for event in shown.events]
    added = [_event_row(event, shown, name_of) for event in _steps_without_event(shown)]
    for row in (*added, *_rows_on_writes(shown)):
        earlier_rows = sum(other.event.at_s <= row.event.at_s for other in rows)
        rows.insert(earlier_rows, row)
    return rows


def _event_row(event: ElectionEvent, election: Election, name_of: NodeNames) -> ElectionRow:
    symbol = symbol_of(event)
    return ElectionRow(
        time=f"{event.at_s:z.2f} s",
        node="" if event.node is None else name_of(event.node),
        glyph="" if symbol is None else symbol.glyph,
        text=election_event_text(event, election, name_of),
        source=event.source.value,
        line=event.line,
        event=event,
    )


def _steps_without_event(election: Election) -> Iterator[ElectionEvent]:
    """Yield the measured steps that have no recorded event."""
    times = times_of(election)
    recorded = {event.kind for event in election.events}
    leader = election.new_leader
    if times.serving_s is not None and all(event.node != leader for event in election.events):
        yield ElectionEvent(times.serving_s, leader, ElectionEventKind.SERVING, EventSource.POLL, election.term_after)
    if times.first_write_s is not None and ElectionEventKind.FIRST_WRITE not in recorded:
        yield ElectionEvent(times.first_write_s, None, ElectionEventKind.FIRST_WRITE, EventSource.WRITE)


def _rows_on_writes(election: Election) -> Iterator[ElectionRow]:
    """Yield rows for the start of the write downtime and for the recovery of throughput, if their times are unusual.

    The downtime usually begins at 0 s, and throughput is usually back within `_USUAL_RAMP_S` of the first write. If
    throughput was not seen to come back, only a lower bound is known, and the row says "not yet".
    """
    if (start_s := downtime_start_s(election)) is not None:
        yield _row_on_writes(start_s, "write downtime begins about now")
    usual_s = (election.first_write_s or 0.0) + _USUAL_RAMP_S
    if election.recover90_s is not None and election.recover90_s > usual_s:
        missed = round(election.writes_missed or 0.0)
        cost = f"; about {counted(missed, 'write')} missed" if missed else ""
        yield _row_on_writes(election.recover90_s, f"throughput is back at 90 %{cost}")
    elif election.recover90_at_least_s is not None and election.recover90_at_least_s > usual_s:
        yield _row_on_writes(election.recover90_at_least_s, "throughput is not yet back at 90 %")


def _row_on_writes(at_s: float, text: str) -> ElectionRow:
    """Return a row for a time that is no recorded event.

    The row gets a stand-in ``FIRST_WRITE`` event, because that kind also belongs to the lane of writes and has no mark.
    """
    event = ElectionEvent(at_s, None, ElectionEventKind.FIRST_WRITE, EventSource.WRITE)
    return ElectionRow(f"{at_s:z.2f} s", node="", glyph="", text=text, source=event.source.value, line="", event=event)
