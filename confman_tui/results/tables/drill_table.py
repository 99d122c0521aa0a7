"""An election drill as a table."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.core.percentiles import is_greatest
from confman_tui.results.account import Name, stuck_words
from confman_tui.results.formatting import (
    NOTHING,
    count,
    hundredths,
    one_line,
    short_node,
    wrapped,
)
from confman_tui.results.model import DrillEnded, DrillRound
from confman_tui.results.statistics.drill_rounds import P95, ROUND_MEASURES, distributions, figures_of, spread_rows
from confman_tui.results.tables.election_words import term_words
from confman_tui.results.tables.findings import finding_lines
from confman_tui.results.tables.model import Table, Tone
from confman_tui.results.tables.return_words import unserved_words
from confman_tui.results.thresholds.words import threshold_line

_HEADING = (
    "round",
    "fault",
    "node",
    "detect",
    "elect",
    "agree",
    "write",
    "90 %",
    "downtime",
    "stall",
    "return",
    "terms",
)
"""The columns between them are `ROUND_MEASURES`."""
_STEPS = (
    "seconds from the fault until the leader was seen lost (detect), a new one elected, all nodes agreed, the first "
    "write was acknowledged, and 90 % of the rate before were back"
)
_STALL = "stall: the longest that one user went without a success"
_RETURN = "return: seconds from the end of the fault until the node had caught up"
_BACK = (
    "times from the end of the fault; slow for: writes below 90 % of the rate before, and at which rate",
    "failed: writes in the meantime; lost again: the leader, without another fault",
)


def drill_table(ended: DrillEnded) -> str:
    """The rounds, their spread, the verdict on the writes and on the drill, as text of at most 100 columns."""
    tables = filter(None, (rounds_table(ended.rounds), returns_table(ended.rounds)))
    head = [table.text() for table in tables] or ["no round was run"]
    lines = finding_lines([ended])
    lines += [f"{short_node(one.node)} {words}" for one in ended.availability if (words := unserved_words(one))]
    if ended.thresholds:
        lines += ["thresholds:", *(f"  {threshold_line(threshold)}" for threshold in ended.thresholds)]
    lines.append(ended.verdict)
    return "\n".join([*head, *(wrapped(line) for line in lines)])


def rounds_table(rounds: Sequence[DrillRound], name: Name = short_node) -> Table:
    """The rounds and their spread, in seconds."""
    rows: list[tuple[str, ...]] = []
    notes = []
    for one in rounds:
        figures, election = figures_of(one), one.election
        fault, node = (str(one.fault.kind), one_line(name(one.fault.node), 21)) if one.fault else (NOTHING, NOTHING)
        terms = term_words(election).replace(" to ", "→") if election and election.term_after is not None else NOTHING
        cells = (hundredths(figures[measure]) for measure in ROUND_MEASURES)
        rows.append((f"{one.number}{' unjudged' * (not one.judged)}", fault, node, *cells, terms))
        notes += [f"round {one.number} inconclusive: {one.reason}"] * (not one.judged)
        notes += [f"round {one.number}: {node} {one.no_return}"] * bool(one.no_return)
        notes += [f"round {one.number}: {stuck_words(election, name)}"] if election and election.stuck_writes else []
    if judged := [figures_of(one)["uncertainty_s"] or 0.0 for one in rounds if one.judged]:
        spread = distributions(rounds)
        for title, key in spread_rows(len(judged)):
            rows.append((title, "", "", *(hundredths(spread[measure][key]) for measure in ROUND_MEASURES), ""))
        notes += [
            _STEPS,
            f"downtime: no write was acknowledged, ± {max(judged):.2f} s, wherever it began",
            _STALL,
            _RETURN,
        ]
        if is_greatest(P95, len(judged)):
            notes.append(f"of {len(judged)} round{'s' * (len(judged) != 1)} the 95th percentile is the maximum")
    tones: list[Tone] = ["bad" if one.no_return else "plain" if one.judged else "warn" for one in rounds]
    tones += ["plain"] * (len(rows) - len(tones))
    return Table("Rounds", _HEADING, rows, notes, 3, tones, ("terms", "agree", "detect", "90 %", "write", "elect"))


def returns_table(rounds: Sequence[DrillRound], name: Name = short_node) -> Table:
    """What the return of each round's node cost."""
    rows = [
        (
            *(str(one.number), name(back.node)),
            *map(hundredths, (back.answers_s, back.follows_s, back.caught_up_s, back.dip_s)),
            NOTHING if back.dip_share is None else f"{100 * back.dip_share:.0f} %",
            *(count(back.writes_failed), hundredths(back.election_s)),
        )
        for one in rounds
        if (back := one.back) is not None
    ]
    heading = ("back", "node", "answers", "follows", "caught up", "slow for", "rate", "failed", "lost again")
    return Table("Returns", heading, rows, _BACK * bool(rows), 2, spare=("answers", "rate", "failed", "follows"))
