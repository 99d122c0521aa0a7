"""The table with which a comparison of several scenarios begins: a row for each, with its main changes."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from confman_tui.core.text.numbers import UNKNOWN_TEXT, clock_time, counted
from confman_tui.presentation.tables.table import Table, Tone
from confman_tui.results.comparison import text as words
from confman_tui.results.comparison.metrics import CAPACITY, FAILURE_RATE, THROUGHPUT
from confman_tui.results.comparison.model import (
    ComparisonUnit,
    ComparisonVerdict,
    MetricComparison,
    RunComparison,
    Side,
)
from confman_tui.results.formatting import one_line

TONES: dict[str, Tone] = {
    ComparisonVerdict.BETTER: "good",
    ComparisonVerdict.WORSE: "bad",
    words.MIXED_ANSWER: "bad",
    ComparisonVerdict.NO_DIFFERENCE: "plain",
}
"""By verdict; any other is a doubt."""
_HEADING = ("scenario", "keys", "req/s", "change", "p99 ms", "change", "failed %", "points", "verdict")
_KEYS_NOTE = (
    "a row with keys has no verdict: the scenarios before it left different numbers of keys, which may explain its "
    "change; run it alone from the seeded data to get one"
)


def overview_table(comparisons: Sequence[RunComparison]) -> Table:
    """Tabulate throughput, p99 and failures as ``old→new``. Below are the sides, and each note of the comparisons."""
    rows = [_row(comparison) for comparison in comparisons]
    notes = [
        _side_text("old", [comparison.old for comparison in comparisons]),
        _side_text("new", [comparison.new for comparison in comparisons]),
        _cluster_differences_text(comparisons),
        _KEYS_NOTE if any(map(words.has_other_key_counts, comparisons)) else "",
        *_notes_said_once(comparisons),
    ]
    tones = [TONES.get(words.overall_verdict([comparison]), "plain") for comparison in comparisons]
    table = Table("", _HEADING, rows, notes, 1, tones, optional_columns=("points", "verdict"))
    for index, title in enumerate(_HEADING):
        if title in ("keys", "verdict") and not any(row[index] for row in rows):
            table = table.without_column(title)
    return replace(table, optional_columns=[title for title in table.optional_columns if title in table.heading])


def _row(comparison: RunComparison) -> tuple[str, ...]:
    throughput = comparison.metric(THROUGHPUT.name) or comparison.metric(CAPACITY.name)
    return (
        comparison.name,
        words.key_counts_text(comparison) if words.has_other_key_counts(comparison) else "",
        *_metric_cells(throughput),
        *_p99_cells(comparison),
        *_failure_cells(comparison.metric(FAILURE_RATE.name)),
        _verdict_cell(comparison),
    )


def _metric_cells(compared: MetricComparison | None) -> tuple[str, str]:
    if compared is None:
        return UNKNOWN_TEXT, ""
    return "→".join(words.value_texts(compared)), _change_cell(compared)


def _p99_cells(comparison: RunComparison) -> tuple[str, str]:
    """Return the p99 of all requests, although a mix of reads and writes is compared by the p99 of each."""
    compared = comparison.metric("p99_us")
    old = comparison.old.p99_us
    new = comparison.new.p99_us
    if (compared is not None and compared.shift is not None) or old is None or new is None:
        return _metric_cells(compared)
    return _old_and_new_text(old, new, ComparisonUnit.MICROSECONDS), _whole_percent_text(
        new / old - 1
    ) if old else UNKNOWN_TEXT


def _failure_cells(compared: MetricComparison | None) -> tuple[str, str]:
    """Return the failed share, and its change in points of that percentage."""
    if compared is not None and compared.old == compared.new == 0:
        return "0→0", "0"
    return _metric_cells(compared)


def _change_cell(compared: MetricComparison) -> str:
    if compared.change is None or not compared.metric.is_relative:
        return words.change_text(compared, points_unit="")  # the heading has the unit
    return _whole_percent_text(compared.change)


def _whole_percent_text(change: float) -> str:
    """Round as the dashboard's table does."""
    return f"{round(change * 100):+,} %" if round(change * 100) else "±0 %"


def _old_and_new_text(old: float | None, new: float | None, unit: ComparisonUnit) -> str:
    return f"{words.format_value(old, unit)}→{words.format_value(new, unit)}"


def _verdict_cell(comparison: RunComparison) -> str:
    """Return nothing if the metrics were not tested, which the headline says of all rows."""
    return "" if words.is_undecided(comparison) else words.overall_verdict([comparison])


def _side_text(side_name: str, sides: Sequence[Side]) -> str:
    runs = [run for side in sides for run in side.manifests]
    first = min(sides, key=lambda side: side.started)
    titles = {run.label or run.suite for run in runs}
    title = (titles.pop() if len(titles) == 1 else "") or f"{first.ids[0]} and others"
    when = clock_time(first.started, "%Y-%m-%d %H:%M")
    return f"{side_name}: {one_line(title, 120)}, {counted(sum(side.runs for side in sides), 'run')} from {when}"


def _cluster_differences_text(comparisons: Sequence[RunComparison]) -> str:
    differences = dict.fromkeys(text for comparison in comparisons for text in comparison.cluster_differences)
    return f"what differed: {'; '.join(differences)}" if differences else ""


def _notes_said_once(comparisons: Sequence[RunComparison]) -> list[str]:
    names_by_note: dict[str, list[str]] = {}
    for comparison in comparisons:
        for note in comparison.notes:
            if note != comparison.omitted_metrics_note:
                names_by_note.setdefault(note, []).append(comparison.name)
    return [
        note if len(names) == len(comparisons) else f"{', '.join(names)}: {note}"
        for note, names in names_by_note.items()
    ]
