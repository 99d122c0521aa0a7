"""Formats the results of a drill (repeated faults under load) as tables: `brief_rounds_table`, which every page begins
with, `rounds_table` for the details, and one of node recoveries.

A `DrillRound` is one fault, any election that follows, and the node's recovery. Of its fields:

- ``judged`` says whether the round could be checked; if not, it is inconclusive;
- ``rolling`` says whether it is part of a rolling restart;
- ``back`` has the steps of the node's recovery, ``return_s`` its duration, and ``no_return`` why it did not happen;
- ``votes_s`` is the time until the node was a voter again.

An election that is ``stalled`` elected nobody: the old leader was lost for a while, and then carried on.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import zip_longest

from confman_tui.checks.client_stall import ClientStall
from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core.silence import MIN_DOWNTIME_S
from confman_tui.core.text.numbers import UNKNOWN_TEXT, count, two_decimals
from confman_tui.elections.record.times import times_of
from confman_tui.elections.write_downtime import unproven_downtime
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.features.drill.model import DrillRound
from confman_tui.features.drill.statistics import (
    distribution,
    downtimes,
    round_downtime,
    round_metrics,
    statistic_names_to_show,
)
from confman_tui.presentation.tables.election_text import NO_STALL_TEXT, stall_cell, term_change_text
from confman_tui.presentation.tables.phase_columns import (
    PHASE_TITLES,
    PHASES_NOTE,
    RATE_TITLE,
    TOTAL_TITLE,
    phase_columns,
)
from confman_tui.presentation.tables.table import Table, Tone
from confman_tui.results.formatting import rounded
from confman_tui.results.timeline.incident_text import stalled_writes_text

_CLIENT_IMPACT_COLUMNS = {"downtime": "without_writes_s", "stall": "client_stall_s"}
_BRIEF_COLUMNS = ("round", "node", "member", "leader change", "winner", *_CLIENT_IMPACT_COLUMNS, "±")
_TILE_NAMES = {"downtime": "write downtime", "stall": "client stall"}
_BRIEF_ROUNDS = 8
_BRIEF_TOTALS = ("median", "total")
_MISSED_TITLE = "writes missed"
_NOTABLE_RECOVERY_S = 10.0
_NOTABLE_RECOVERIES = 2
_RECOVERY_NOTES = (
    "seconds after the node was brought back: it responded, followed the leader, caught up",
    "write throughput: its share of the earlier rate, while under 90 %; failed: writes during recovery",
)


def rounds_table(rounds: Sequence[DrillRound], name_of: NodeNames = NO_NAMES) -> Table:
    """Tabulate the timings of a drill's rounds, with statistics or, for a rolling restart, the total downtime."""
    if any(round_.rolling for round_ in rounds):
        table = _rolling_restart_table(rounds, name_of)
    else:
        table = _election_table(rounds, name_of)
    table = _with_stalls(table, rounds)
    if any(_needs_margin(round_) for round_ in rounds if round_.judged):
        table = _with_margins(table, rounds)
    table = _with_missed_writes(table, rounds)

    notes: list[str] = []
    for round_ in rounds:
        notes += _round_notes(round_, name_of)
    notes += table.notes
    notes += _notes_on_columns(rounds)

    tones = [_tone_of(round_) for round_ in rounds]
    rows_of_statistics = len(table.rows) - len(rounds)
    tones += ["plain"] * rows_of_statistics
    return replace(table, notes=notes, tones=tones)


def _tone_of(round_: DrillRound) -> Tone:
    if round_.no_return:
        return "bad"
    return "plain" if round_.judged else "warn"


def _notes_on_columns(rounds: Sequence[DrillRound]) -> Iterator[str]:
    margins_s = [round_metrics(round_)["uncertainty_s"] or 0.0 for round_ in rounds if round_.judged]
    if margins_s:
        precision = f"gaps under {MIN_DOWNTIME_S:g} s count as 0"
        if any(downtimes(rounds)):
            precision = f"± {max(margins_s):.2f} s; {precision}"
        yield f"downtime: seconds in which no write was acknowledged ({precision})"
    if any(round_.client_stall_s is not None for round_ in rounds):
        yield "stall: longest time in seconds that one user went without a successful request"


def _with_stalls(table: Table, rounds: Sequence[DrillRound]) -> Table:
    """Return the table with each stall as people see it: ``none`` if it is negligible, and after ``≥`` if it is a lower
    bound. The same holds for a statistic that includes such stalls."""
    place = table.heading.index("stall")
    cells = [stall_cell(round_.stall) for round_ in rounds]
    checked = [round_.stall for round_ in rounds if round_.judged and round_.stall is not None]
    spread = distribution([0.0 if stall.is_negligible else stall.seconds for stall in checked])
    is_lower_bound = any(stall.is_lower_bound for stall in checked)
    for statistic, *_ in table.rows[len(rounds) :]:
        if statistic not in spread:  # a rolling restart's total
            cells.append("")
        elif (seconds := spread[statistic]) is None:
            cells.append(UNKNOWN_TEXT)
        else:
            cells.append(ClientStall(seconds, 0, is_lower_bound).seconds_text if seconds else NO_STALL_TEXT)
    rows = [(*row[:place], cell, *row[place + 1 :]) for row, cell in zip(table.rows, cells, strict=True)]
    return replace(table, rows=rows)


def _needs_margin(round_: DrillRound) -> bool:
    """Return whether the round's downtime must be shown with its ±.

    That is so if it is imprecise, or if it would otherwise seem shorter than the sum of its election's phases. The
    phases end with a write's response. The downtime ends at some time while that write was in flight, and we give the
    midpoint.
    """
    downtime = round_downtime(round_)
    if downtime.is_imprecise:
        return True
    if round_.election is None or round_.rolling:
        return False
    return 0.0 < round(downtime.seconds, 2) < (times_of(round_.election).first_write_s or 0.0)


def _with_margins(table: Table, rounds: Sequence[DrillRound]) -> Table:
    """Add each round's ± in a column after its downtime."""
    place = table.heading.index("downtime") + 1
    margins = [two_decimals(round_downtime(round_).margin if round_.judged else None) for round_ in rounds]
    margins += [""] * (len(table.rows) - len(rounds))
    rows = [(*row[:place], margin, *row[place:]) for row, margin in zip(table.rows, margins, strict=True)]
    return replace(table, heading=(*table.heading[:place], "±", *table.heading[place:]), rows=rows)


def _with_missed_writes(table: Table, rounds: Sequence[DrillRound]) -> Table:
    missed = [round_.election and round_.election.writes_missed for round_ in rounds]
    if not any(missed):
        return table
    cells = [UNKNOWN_TEXT if writes is None else f"{writes:,.0f}" for writes in missed]
    # the rows of statistics get an empty cell
    rows = [(*row, cell) for row, cell in zip_longest(table.rows, cells, fillvalue="")]
    optional = (_MISSED_TITLE, *table.optional_columns)
    return replace(table, heading=(*table.heading, _MISSED_TITLE), rows=rows, optional_columns=optional)


def brief_rounds_table(rounds: Sequence[DrillRound], name_of: NodeNames) -> Table:
    """Tabulate what clients saw in the worst rounds, with the median of all, and why a round does not count."""
    whole = rounds_table(rounds, name_of)
    narrow = whole
    for title in whole.heading:
        if title not in _BRIEF_COLUMNS:
            narrow = narrow.without_column(title)

    # The table's first rows are the rounds, so a round and its row have the same index.
    worst_first = sorted(range(len(rounds)), key=lambda index: _severity(rounds[index]), reverse=True)
    shown = sorted(worst_first[:_BRIEF_ROUNDS])
    totals = [row for row in narrow.rows if row[0] in _BRIEF_TOTALS]
    rows = [narrow.rows[index] for index in shown] + totals
    # If rows must go, the mildest rounds go first, and the totals last.
    ranks = [worst_first.index(index) for index in shown] + [0] * len(totals)

    notes: list[str] = []
    for round_ in rounds:
        notes += _round_problems(round_, name_of)
    text_columns = [title for title in whole.heading[: whole.texts] if title in _BRIEF_COLUMNS]
    return replace(
        whole,
        title="Rounds, in seconds",
        heading=[_TILE_NAMES.get(title, title) for title in narrow.heading],
        rows=rows,
        notes=notes,
        texts=len(text_columns),
        tones=[whole.tones[index] for index in shown],
        ranks=ranks,
        left_out=len(rounds) - len(shown),
    )


def _severity(round_: DrillRound) -> tuple[bool, bool, float]:
    return bool(round_.no_return), not round_.judged, round_metrics(round_)["without_writes_s"] or 0.0


def _election_table(rounds: Sequence[DrillRound], name_of: NodeNames) -> Table:
    columns = phase_columns([round_.election for round_ in rounds])
    notes = [PHASES_NOTE] if TOTAL_TITLE in columns else []
    for title, metric in {RATE_TITLE: "recover90_s", **_CLIENT_IMPACT_COLUMNS}.items():
        columns[title] = [round_metrics(round_)[metric] for round_ in rounds]

    rows = []
    for index, round_ in enumerate(rounds):
        fault = round_.fault.name if round_.fault else UNKNOWN_TEXT
        names = (round_label(round_), fault, faulted_node_name(round_, name_of), winner_name(round_, name_of))
        seconds = [two_decimals(column[index]) for column in columns.values()]
        rows.append((*names, *seconds, _term_change(round_)))

    checked_rounds = len(downtimes(rounds))
    if checked_rounds > 1:
        spreads = [distribution(_checked_values(column, rounds)) for column in columns.values()]
        for statistic in statistic_names_to_show(checked_rounds):
            seconds = [two_decimals(spread[statistic]) for spread in spreads]
            rows.append((statistic, "", "", "", *seconds, ""))

    return Table(
        "Rounds",
        ("round", "fault", "node", "winner", *columns, "term"),
        rows,
        notes,
        texts=4,
        optional_columns=("term", RATE_TITLE, "fault", *PHASE_TITLES, TOTAL_TITLE),
        long_columns=("node", "winner"),
        summand_columns=PHASE_TITLES,
    )


def _checked_values(column: Sequence[float | None], rounds: Sequence[DrillRound]) -> list[float]:
    return [value for value, round_ in zip(column, rounds, strict=True) if round_.judged and value is not None]


def winner_name(round_: DrillRound, name_of: NodeNames) -> str:
    election = round_.election
    return UNKNOWN_TEXT if election is None or election.stalled else name_of(election.new_leader)


def _rolling_restart_table(rounds: Sequence[DrillRound], name_of: NodeNames) -> Table:
    rows = []
    for round_ in rounds:
        rows.append(
            (
                round_label(round_),
                faulted_node_name(round_, name_of),
                _role_text(round_),
                _leader_change_text(round_),
                winner_name(round_, name_of),
                *_metric_cells(round_, _CLIENT_IMPACT_COLUMNS.values()),
                two_decimals(round_.votes_s),
            )
        )
    if downtimes_s := downtimes(rounds):
        rows.append(("total", "", "", "", "", two_decimals(rounded(sum(downtimes_s))), "", ""))
    is_proven = all(round_.has_caught_up for round_ in rounds if round_.votes_s is not None)
    step = "had caught up" if is_proven else "followed the leader"
    note = f"rejoined: seconds from the restart until the member {step} and was a voter"
    return Table(
        "Rounds",
        ("round", "member", "role", "leader change", "winner", *_CLIENT_IMPACT_COLUMNS, "rejoined"),
        rows,
        [note],
        texts=5,
        optional_columns=("role", "rejoined", "leader change"),
        long_columns=("member", "winner"),
    )


def _leader_change_text(round_: DrillRound) -> str:
    election = round_.election
    if election is None or election.stalled:
        return "none"
    if election.has_logged_handover:
        change = "transfer"
    elif election.may_be_transfer:
        change = "leader change"
    else:
        change = "election"
    return change if election.term_after is None else f"{change}, term {_term_change(round_)}"


def _role_text(round_: DrillRound) -> str:
    if round_.fault is None:
        return UNKNOWN_TEXT
    if round_.was_leader:
        return "leader"
    # a member that recovered without becoming a voter is a learner
    return "learner" if round_.return_s is not None and round_.votes_s is None else "follower"


def faulted_node_name(round_: DrillRound, name_of: NodeNames, *, recovering: bool = False) -> str:
    """Name the node that got the fault. A power cut hits all nodes, but the recovery that is timed is that of one."""
    if round_.fault and round_.fault.power_cut and not recovering:
        return "all"
    return name_of(round_.fault.node) if round_.fault else UNKNOWN_TEXT


def with_named_reasons(round_: DrillRound, name_of: NodeNames) -> DrillRound:
    """Return the round with the nodes' names in place of the addresses that its saved texts contain."""
    reason = name_of.in_quoted_text(round_.reason)
    return replace(round_, reason=reason, no_return=name_of.in_quoted_text(round_.no_return))


def _metric_cells(round_: DrillRound, fields: Iterable[str]) -> list[str]:
    metrics = round_metrics(round_)
    return [two_decimals(metrics[measure]) for measure in fields]


def _term_change(round_: DrillRound) -> str:
    election = round_.election
    return term_change_text(election, "→") if election else UNKNOWN_TEXT


def _round_problems(round_: DrillRound, name_of: NodeNames) -> Iterator[str]:
    head = f"round {round_.number}"
    round_ = with_named_reasons(round_, name_of)
    if not round_.judged:
        yield f"{head} inconclusive: {round_.reason}"
    if round_.no_return:
        yield f"{head}: {faulted_node_name(round_, name_of)} {round_.no_return}"
    if round_.back is not None and round_.back.election_s is not None:
        yield f"{head}: the leader was lost again {round_.back.election_s:.2f} s after the node was brought back"


def _round_notes(round_: DrillRound, name_of: NodeNames) -> Iterator[str]:
    """Yield the notes that a round's row needs, so that its numbers are not misread.

    - After a leadership transfer, the times are short because no election timeout had to pass. A rolling restart says
      that in its "leader change" column instead.
    - With too few writes, the row may show a downtime of 0 although there may have been some.
    - The row has the round's longest outage, which need not be the election's. If the two differ as printed, the note
      gives both. In a rolling restart the row has the round's total, so no such note is made.
    """
    head = f"round {round_.number}"
    election = round_.election
    yield from _round_problems(round_, name_of)
    if election is not None and election.has_logged_handover and not round_.rolling:
        yield f"{head}: the leader handed over (leadership transfer), so no election timeout had to pass"
    if round_.judged and unproven_downtime(election).seconds:
        yield f"{head}: too few writes show whether the election caused any write downtime"
    elif election is not None and round_.downtime is not None and not round_.rolling:
        own = two_decimals(election.without_writes_s or 0.0)
        longest = two_decimals(round_.downtime[0])
        if own != longest:
            yield f"{head}: the election's own write downtime was {own} s; another outage lasted {longest} s"
    if election is not None and election.stuck_writes:
        yield f"{head}: {stalled_writes_text(election, name_of)}"


def _is_notable_recovery(round_: DrillRound) -> bool:
    back = round_.back
    return (round_.return_s or 0.0) >= _NOTABLE_RECOVERY_S or bool(back and back.writes_failed)


def recovery_table(rounds: Sequence[DrillRound], name_of: NodeNames = NO_NAMES, *, only_notable: bool = False) -> Table:
    """Tabulate the nodes' recoveries; with ``only_notable``, the first few that were slow or made writes fail."""
    recovered = [round_ for round_ in rounds if round_.back is not None or round_.return_s is not None]
    if only_notable:
        recovered = [round_ for round_ in recovered if _is_notable_recovery(round_)]
    table = Table(
        "Recovery",
        ("round", "recovery of", "responded", "followed", "caught up", "write throughput", "failed"),
        [_recovery_row(round_, name_of) for round_ in recovered],
        _RECOVERY_NOTES if recovered and not only_notable else (),
        texts=2,
        optional_columns=("responded", "followed", "write throughput"),
        long_columns=("recovery of",),
    )
    return table.first(_NOTABLE_RECOVERIES) if only_notable else table


def _recovery_row(round_: DrillRound, name_of: NodeNames) -> tuple[str, ...]:
    recovery = round_.back
    node = faulted_node_name(round_, name_of, recovering=True)
    steps = _metric_cells(round_, ("back_answers_s", "back_follows_s", "back_caught_up_s"))
    failed = UNKNOWN_TEXT if recovery is None else count(recovery.writes_failed)
    return (str(round_.number), node, *steps, _dip_text(recovery), failed)


def _dip_text(recovery: NodeRecovery | None) -> str:
    """Say to what share of its earlier rate the write throughput fell during the recovery, and for how long."""
    if recovery is None or recovery.dip_s is None:
        return UNKNOWN_TEXT
    if not recovery.dip_s:
        return "as before"
    return f"{100 * (recovery.dip_share or 0.0):.0f} % for {recovery.dip_s:.2f} s"


def round_label(round_: DrillRound) -> str:
    return str(round_.number) if round_.judged else f"{round_.number} ?"
