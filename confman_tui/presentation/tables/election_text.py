"""Formats a run's elections as a table, and their terms and causes as labels."""

from collections.abc import Iterator, Sequence

from confman_tui.checks.client_stall import ClientStall, own_stall_of
from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core.text.numbers import UNKNOWN_TEXT, clock_time, name_list, seconds, two_decimals
from confman_tui.elections.diagnosis.causes import DiagnosedCause
from confman_tui.elections.election import Election, ElectionCause
from confman_tui.elections.record.times import downtime_start_s
from confman_tui.presentation.tables.phase_columns import (
    PHASE_TITLES,
    PHASES_NOTE,
    RATE_TITLE,
    TOTAL_TITLE,
    phase_columns,
)
from confman_tui.presentation.tables.table import NO_TABLE, Table
from confman_tui.results.number import duration, format_number

NO_STALL_TEXT = "none"
WEEKDAY_AND_TIME = "%a %H:%M:%S"
_LEADER_STATES = {
    DiagnosedCause.LEADER_ENDED: "gone",
    DiagnosedCause.LEADER_LEFT: "left",
    DiagnosedCause.LEADER_SILENT: "unresponsive",
    DiagnosedCause.LEADER_CUT_OFF: "cut off",
    DiagnosedCause.OTHER: "lost",
    DiagnosedCause.UNKNOWN: "lost",
}


def term_change_text(election: Election, separator: str) -> str:
    """Return the term change, such as ``6 to 7``, or only the term if the leader did not change or restarted."""
    if election.term_after is None:
        return UNKNOWN_TEXT
    if election.stalled or election.is_restart:
        return str(election.term_after)
    return f"{election.term_before}{separator}{election.term_after}"


def short_cause(election: Election, name_of: NodeNames = NO_NAMES) -> str:
    """Return a short label for what caused the election and on which node, such as ``kill :6100``.

    The label comes from the most certain source there is: an injected fault, a restart of the cluster, and then the
    diagnosis. If only failed polls suggest that the leader was lost, it says no more than ``:6100 missed polls``. An
    election without a usable diagnosis, such as one whose polls were not saved, falls back on its `Election.cause`.
    """
    if election.fault is not None:
        target = "all" if election.fault.power_cut else name_of(election.fault.node)
        return f"{election.fault.kind} {target}"
    if election.is_restart:
        return "restart"
    leader = name_of(election.old_leader)
    if election.is_loss_presumed:
        return f"{leader} missed polls"
    if (diagnosis := election.shown_diagnosis) is None:
        is_named = election.cause in (ElectionCause.SPURIOUS, ElectionCause.TRANSFER, ElectionCause.PARTITION)
        return f"{election.cause}, {leader}" if is_named else f"{leader} lost"
    if (state := _LEADER_STATES.get(diagnosis.certain_cause)) is not None:
        return f"{leader} {state}"
    return f"{diagnosis.label}, {name_of(diagnosis.node)}" if diagnosis.node else diagnosis.label


def start_time_text(election: Election) -> str:
    return clock_time(election.origin, WEEKDAY_AND_TIME)


def _downtime_cell(election: Election) -> str:
    if election.without_writes_s is None:
        return UNKNOWN_TEXT
    return format_number(duration(election.without_writes_s, election.write_uncertainty_s))


def elections_table(elections: Sequence[Election], name_of: NodeNames) -> Table:
    """Tabulate the elections' numbers. Their explanations are among a page's events."""
    if not elections:
        return NO_TABLE
    columns = phase_columns(elections)
    columns[RATE_TITLE] = [election.recover90_s for election in elections]

    rows = []
    for index, election in enumerate(elections):
        times = [two_decimals(column[index]) for column in columns.values()]
        rows.append((*_text_cells(election, name_of), *times, *_client_cells(election)))

    notes = [PHASES_NOTE] if TOTAL_TITLE in columns else []
    notes += _notes_on_starts(elections)
    return Table(
        "Elections",
        ("at", "cause", "new leader", "term", *columns, "write downtime", "client stall", "writes missed"),
        rows,
        notes,
        texts=4,
        optional_columns=("writes missed", "at", RATE_TITLE, "term", *PHASE_TITLES, TOTAL_TITLE),
        summand_columns=PHASE_TITLES,
    )


def _text_cells(election: Election, name_of: NodeNames) -> tuple[str, ...]:
    new_leader = name_of(election.new_leader)
    if election.leader_stayed:
        new_leader += " again"
    return start_time_text(election), short_cause(election, name_of), new_leader, term_change_text(election, " → ")


def _client_cells(election: Election) -> tuple[str, ...]:
    missed = UNKNOWN_TEXT if election.writes_missed is None else f"{election.writes_missed:,.0f}"
    return _downtime_cell(election), stall_cell(own_stall_of(election)), missed


def stall_cell(stall: ClientStall | None, unit: str = "") -> str:
    if stall is None:
        return UNKNOWN_TEXT
    return NO_STALL_TEXT if stall.is_negligible else stall.seconds_text + unit


def _notes_on_starts(elections: Sequence[Election]) -> Iterator[str]:
    """Yield notes on the moment from which the times count, where that is not an injected fault."""
    if any(election.fault is None for election in elections):
        yield "Without a fault, times count from when the old leader was last seen healthy."
    if any(election.writes_from_poll for election in elections):
        yield "Without writes in flight, write downtime counts from the last healthy poll."
    starts_s = [downtime_start_s(election) or 0.0 for election in elections]
    if earlier := [seconds(-start_s) for start_s in starts_s if start_s < 0]:
        yield f"Write downtime that is longer than its election had begun before it, by {name_list(earlier)}."
