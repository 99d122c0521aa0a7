"""Formats a run's elections as a table, and their terms and causes as labels."""

from __future__ import annotations

from collections.abc import Sequence
from math import inf

from confman_tui.cluster.elections import Election, ElectionCause
from confman_tui.presentation.tables.table import NO_TABLE, Table
from confman_tui.results.formatting import UNKNOWN_TEXT, clock_time, node_display_name, two_decimals
from confman_tui.results.metrics import PHASE_NAMES as PHASE_NAMES
from confman_tui.results.number import duration, format_number
from confman_tui.results.shown_names import NodeNames
from confman_tui.results.timeline.run_timeline import NodeNamer, election_cause_text

CHARTED_PHASES = tuple((field, name) for field, name in PHASE_NAMES.items() if field not in ("detected_s", "agree_s"))
"""The (`Election` field, display name) of each phase that is drawn in an election's bar chart."""
_TIME_FORMAT = "%a %H:%M:%S"


def term_change_text(election: Election, separator: str = " to ") -> str:
    """Return the term change, such as ``6 to 7``, or only the term if the leader did not change."""
    if election.term_after is None:
        return UNKNOWN_TEXT
    if election.stalled:
        return str(election.term_after)
    return f"{election.term_before}{separator}{election.term_after}"


def phase_end_times(election: Election) -> dict[int, float]:
    """Return when each observed phase ended, in seconds from the election's start, keyed by its index in
    `CHARTED_PHASES`. Earlier phases are capped at the first write, which can be acknowledged before a poll shows the
    new leader."""
    first = inf if election.first_write_s is None else election.first_write_s
    seen = [
        (place, end) for place, step in enumerate(CHARTED_PHASES) if (end := getattr(election, step[0])) is not None
    ]
    return {place: end if CHARTED_PHASES[place] is CHARTED_PHASES[-1] else min(end, first) for place, end in seen}


def short_cause(election: Election, name_of: NodeNamer = node_display_name) -> str:
    """Return a short label for what caused the election and on which node, such as ``kill :6100``."""
    if election.fault is not None:
        return f"{election.fault.kind} {'all' if election.fault.power_cut else name_of(election.fault.node)}"
    if election.cause in (ElectionCause.SPURIOUS, ElectionCause.TRANSFER, ElectionCause.PARTITION):
        return f"{election.cause}, {name_of(election.old_leader)}"
    return f"{name_of(election.old_leader)} {'gone' if election.cause is ElectionCause.NODE_GONE else 'lost'}"


def _cause_note(election: Election, name_of: NodeNames) -> str:
    """Return the evidence for an election's cause. The term finds its row if a narrow table has dropped the time."""
    parts = [clock_time(election.origin, _TIME_FORMAT)]
    if election.term_after is not None:
        parts.append(f"term {term_change_text(election, ' → ')}")
    parts.append(name_of.resolve(election_cause_text(election)))
    return ", ".join(parts)


def elections_table(elections: Sequence[Election], name_of: NodeNames) -> Table:
    fields = {label: field for field, label in PHASE_NAMES.items() if field != "detected_s"}
    rows = [
        (
            *(clock_time(one.origin, _TIME_FORMAT), short_cause(one, name_of)),
            *(name_of(one.new_leader) + (" again" if one.stalled else ""), term_change_text(one, " → ")),
            *(two_decimals(getattr(one, field)) for field in fields.values()),
            UNKNOWN_TEXT
            if (gap := one.without_writes_s) is None
            else format_number(duration(gap, one.write_uncertainty_s)),
            two_decimals(one.client_stall_s),
            UNKNOWN_TEXT if one.writes_missed is None else f"{one.writes_missed:,.0f}",
        )
        for one in elections
    ]
    notes = [
        "Seconds from the fault (or from when the old leader was last seen healthy); 90 % rate: throughput is back."
    ]
    if any(election.writes_from_poll for election in elections):
        notes.append("Without writes in flight, write downtime counts from the last healthy poll.")
    notes += [_cause_note(election, name_of) for election in elections if election.evidence and not election.fault]
    heading = ("at", "cause", "new leader", "term", *fields, "write downtime", "client stall", "writes missed")
    spare = ("writes missed", "leader named", "agreed", "at", "leader lost", "90 % rate", "write ok", "term")
    return Table("Elections", heading, rows, notes, texts=4, optional_columns=spare) if rows else NO_TABLE
