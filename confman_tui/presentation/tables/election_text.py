"""Formats a run's elections and other incidents as tables and lines."""

from __future__ import annotations

from collections.abc import Sequence
from math import inf

from confman_tui.cluster.elections import Election, ElectionCause, cause_counts
from confman_tui.presentation.tables.model import NO_TABLE, Table
from confman_tui.results.formatting import UNKNOWN_TEXT, clock_time, node_display_name, two_decimals
from confman_tui.results.metrics import PHASE_NAMES as PHASE_NAMES
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.run_timeline import Incident, NodeNamer, election_cause_text, incidents_of

CHARTED_PHASES = tuple((field, name) for field, name in PHASE_NAMES.items() if field not in ("detected_s", "agree_s"))
"""The (`Election` field, display name) of each phase that is drawn in an election's bar chart."""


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
        return f"{election.fault.kind} {name_of(election.fault.node)}"
    if election.cause in (ElectionCause.SPURIOUS, ElectionCause.TRANSFER, ElectionCause.PARTITION):
        return f"{election.cause}, {name_of(election.old_leader)}"
    return f"{name_of(election.old_leader)} {'gone' if election.cause is ElectionCause.NODE_GONE else 'lost'}"


def election_lines(results: Sequence[ScenarioResult], *, show_empty: bool = True) -> list[str]:
    """Return lines on the elections and incidents. If there were none and ``show_empty`` is false, return []."""
    real = [one for result in results for one in result.elections if not one.stalled]
    # Results of stock Locust (recognized by their unknown key count) have no elections.
    watched = any(result.entries_before >= 0 for result in results)
    causes = ", ".join(f"{count} {cause.text}" for cause, count in (cause_counts(real) or {}).items() if count)
    lines = [f"elections: {causes or len(real) or 'none'}"] * watched
    for result in results:
        began = result.repeats[0].started if result.repeats else result.outcome.started
        lines += [f"  {result.name}, {one.at - began:.2f} s: {one.text}" for one in incidents_of(result)]
    return lines if show_empty or real or len(lines) > watched else []


def incidents_table(incidents: Sequence[Incident], run_start: float) -> Table:
    return Table.of_pairs("What happened", *((f"{one.at - run_start:.2f} s", one.text) for one in incidents))


def elections_table(elections: Sequence[Election], name_of: NodeNamer = node_display_name) -> Table:
    fields = {label: field for field, label in PHASE_NAMES.items() if field != "detected_s"}
    rows = [
        (
            *(clock_time(one.origin, "%a %H:%M:%S"), short_cause(one, name_of)),
            *(name_of(one.new_leader) + (" again" if one.stalled else ""), term_change_text(one, " → ")),
            *(two_decimals(getattr(one, field)) for field in fields.values()),
            UNKNOWN_TEXT if (gap := one.without_writes_s) is None else f"{gap:.2f} ± {one.write_uncertainty_s:.2f}",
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
    notes += [
        f"{row[0]}, {election_cause_text(one)}"
        for row, one in zip(rows, elections, strict=True)
        if one.evidence and not one.fault
    ]
    heading = ("at", "cause", "new leader", "term", *fields, "write downtime", "client stall", "writes missed")
    return Table("Elections", heading, rows, notes, texts=4) if rows else NO_TABLE
