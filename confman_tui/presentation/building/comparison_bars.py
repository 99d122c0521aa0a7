"""Builds the picture with which every comparison begins, and words what each bar and its band mean.

Each scenario has a row with a *bar*, which runs from "no change" to the new runs' speed relative to the old runs'.
Behind it lies the *band*, the changes that may be noise: a bar that leaves its band is better or worse. A *handicap* of
one side, such as cold nodes, widens the band. A row that is *left out* can get no verdict, and says why.

A scenario's bar shows one metric, which `row_change` chooses; ``change.row`` is the comparison of that metric. The
*leading row* is the one that needs attention most. A *flaw* is a reason why a run may not show the cluster's speed.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from math import inf, isfinite
from typing import NamedTuple

from msgspec import structs

from confman_tui.core.text.numbers import name_list
from confman_tui.presentation.graphs.change_bars import BAND_TITLE, ChangeBar, ChangeBars
from confman_tui.presentation.tables.comparison_notes import brief_notes, flaw_notes
from confman_tui.presentation.tables.comparison_overview import numbers_table, uncompared_rows
from confman_tui.presentation.tables.table import Tone
from confman_tui.results.comparison import text as words
from confman_tui.results.comparison.answer import exact_factor_text, factor_text
from confman_tui.results.comparison.model import (
    ComparisonVerdict,
    Handicap,
    MetricComparison,
    NoiseBand,
    NoteRank,
    OldOrNew,
    RunComparison,
)
from confman_tui.results.comparison.row_change import RowChange, row_change
from confman_tui.results.comparison.withheld import failing_side

_MARKS: dict[Tone, str] = {"bad": "✗", "warn": "?", "good": "✓", "plain": ""}
"""In the order in which rows need attention."""
_METRICS_IN_ROW = ("rps", "p50_us")
_HANDICAP_TEXTS = {
    Handicap.NEW_NODES: "cold nodes",
    Handicap.BUSY_MACHINE: "a busy machine",
    Handicap.READ_ROLE: "reads from another role",
    Handicap.MORE_KEYS: "more keys",
}


def overview_bars(comparisons: Sequence[RunComparison], problems: Sequence[str] = ()) -> ChangeBars:
    """Return a bar for each comparison, an empty row for each scenario that was not compared, and the notes that the
    picture does not have already."""
    changes = [row_change(comparison) for comparison in comparisons]
    bars = [_bar_of(comparison, change) for comparison, change in zip(comparisons, changes, strict=True)]
    leading_row = min(range(len(bars)), key=lambda row: _rank_of(bars[row], changes[row]), default=0)
    bars += [_empty_row(reason) for _, reason in uncompared_rows(problems)]

    notes = []
    if comparisons:
        notes = brief_notes(comparisons, omitted=_notes_in_picture(comparisons, changes, leading_row))
    numbers = replace(numbers_table(comparisons, problems), notes=notes)
    picture = ChangeBars(numbers, tuple(bars), leading_row)

    left_out = [change for change in changes if change is not None and change.left_out]
    if picture.has_one_reason and len(left_out) == len(bars):
        return _with_full_reason(picture, comparisons, left_out)
    return picture


def _with_full_reason(
    picture: ChangeBars, comparisons: Sequence[RunComparison], changes: Sequence[RowChange]
) -> ChangeBars:
    """If all rows are left out for one reason, that is given only once, so there is room for its longer form."""
    reason = "; ".join(flaw_notes(comparisons)) or picture.bars[0].reason
    bars = [
        structs.replace(bar, reason=reason, explanation=_measure_text(change.row))
        for bar, change in zip(picture.bars, changes, strict=True)
    ]
    return structs.replace(picture, bars=tuple(bars))


def _notes_in_picture(
    comparisons: Sequence[RunComparison], changes: Sequence[RowChange | None], leading_row: int
) -> set[str]:
    """Return the brief forms of the notes that the picture already shows: the handicaps that widen the leading row's
    band, and the flaws of rows that are left out. A flaw that some other row has too still needs its note."""
    leading = changes[leading_row]
    handicaps: set[Handicap] = set()
    if leading is not None and leading.band is not None and _band_ends(leading):
        for widened in _widened_sides(leading.band):
            handicaps.update(widened.handicaps)
    in_picture = set()
    elsewhere = set()
    for comparison, change in zip(comparisons, changes, strict=True):
        for note in comparison.ranked_notes:
            is_flaw = note.rank is NoteRank.FLAWED_RUN
            if note.handicap in handicaps or (is_flaw and change is not None and change.left_out):
                in_picture.add(note.brief)
            elif is_flaw:
                elsewhere.add(note.brief)
    return in_picture - elsewhere


def _rank_of(bar: ChangeBar, change: RowChange | None) -> tuple[int, float]:
    """Return a key by which the row that needs attention most is the smallest. A row that was left out comes before a
    better one only if it looks much worse."""
    if change is None:
        return len(_MARKS), 0.0
    tone = "plain" if bar.tone == "warn" and not change.looks_much_worse else bar.tone
    return list(_MARKS).index(tone), -change.factor


def _bar_of(comparison: RunComparison, change: RowChange | None) -> ChangeBar:
    bar = _empty_row("no values") if change is None else _bar_of_change(change)
    if comparison.new.lost:
        return structs.replace(bar, mark=_MARKS["bad"], reason="writes lost or diverged", tone="bad")
    if bar.tone == "plain" and failing_side(comparison.metrics) == "new":
        return structs.replace(bar, mark=_MARKS["warn"], reason="more failures", tone="warn")
    return bar


def _empty_row(reason: str) -> ChangeBar:
    return ChangeBar(tone="warn", mark=_MARKS["warn"], reason=reason)


def _bar_of_change(change: RowChange) -> ChangeBar:
    row = change.row
    tone = _tone_of(change)
    band = _band_ends(change)
    band_texts = _band_texts(change) if band else []
    about_band = f"{BAND_TITLE}: {', '.join(band_texts)}" if band else _without_band_text(change)
    return ChangeBar(
        speedup=change.speedup,
        band=band,
        tone=tone,
        measure=row.metric.label,
        value=_value_text(change),
        mark=_MARKS[tone],
        verdict=_verdict_text(change),
        reason=change.left_out,
        band_texts=tuple(band_texts),
        explanation=f"{_measure_text(row)} · {about_band}",
    )


def _verdict_text(change: RowChange) -> str:
    if words.overall_verdict([change.comparison]) == words.MIXED_ANSWER:
        return "partly worse"
    return str(change.verdict) if change.row.better_side else ""


def _measure_text(row: MetricComparison) -> str:
    """Name the metric, with its values unless they stand in the row."""
    if row.metric.name in _METRICS_IN_ROW:
        return row.metric.label
    return f"{row.metric.label} {'→'.join(words.value_texts(row))} {words.DISPLAY_UNITS[row.metric.unit]}"


def _tone_of(change: RowChange) -> Tone:
    if change.verdict is ComparisonVerdict.WORSE:
        return "bad"
    if change.verdict is ComparisonVerdict.BETTER:
        return "good"
    return "warn" if change.left_out else "plain"


def _value_text(change: RowChange) -> str:
    if change.is_of_failures:
        return f"{words.value_texts(change.row)[1]} %"
    if isfinite(change.factor):
        return exact_factor_text(change.factor, change.row.ratio)
    return "from 0" if change.row.old == 0 else "to 0"


def _band_ends(change: RowChange) -> tuple[float, float] | None:
    """Return the lowest and the highest speedup that may be noise; None if the row has no band."""
    if change.left_out or change.is_of_failures:
        return None
    if change.band is not None:
        return 1 / change.band.slower, change.band.faster
    return _band_of_interval(change)


def _band_of_interval(change: RowChange) -> tuple[float, float] | None:
    """Move a test's interval from the bar's end to its start. The bar then leaves the band exactly if the interval
    excludes "no change". Example: 1.5× as fast, with an interval from 1.2× to 2×, has a band from 0.75× to 1.25×."""
    row = change.row
    if row.adjusted_p is None or row.change_low is None or row.change_high is None or not row.metric.is_relative:
        return None
    if not 0 < change.speedup < inf:
        return None
    ends = (_speedup_of(row, row.change_low), _speedup_of(row, row.change_high))
    low, high = sorted(change.speedup / end if end else inf for end in ends)
    return low, high


def _speedup_of(row: MetricComparison, change: float) -> float:
    if row.metric.more_is_better:
        return 1 + change
    return 1 / (1 + change) if change > -1 else inf


def _band_texts(change: RowChange) -> list[str]:
    if change.band is None:
        return [f"the test's 95 % interval, {words.interval_text(change.row)}"]
    return _widths_texts(change.band)


def _without_band_text(change: RowChange) -> str:
    if change.left_out:
        return f"left out: {'; '.join(flaw_notes([change.comparison])) or change.left_out}"
    band = change.row.band
    if change.is_of_failures and band is not None:
        return f"{BAND_TITLE}: a rise of under {band.slower * 100:g} points"
    return str(change.verdict)


def _widths_texts(band: NoiseBand) -> list[str]:
    """Return texts such as ``2.5× for single runs`` and ``5× for cold nodes on the old side``."""
    kind_of_runs = "repeats" if band.is_of_repeats else "single runs"
    texts = [f"{factor_text(band.base)} for {kind_of_runs}"]
    sides_by_text: dict[str, list[OldOrNew]] = {}
    for side, factor, handicaps in _widened_sides(band):
        causes = name_list([_HANDICAP_TEXTS[handicap] for handicap in handicaps])
        sides_by_text.setdefault(f"{factor_text(factor)} for {causes}", []).append(side)
    for text, sides in sides_by_text.items():
        texts.append(f"{text} on the {sides[0]} side" if len(sides) == 1 else text)
    return texts


class _WidenedSide(NamedTuple):
    side: OldOrNew
    factor: float
    handicaps: tuple[Handicap, ...]


def _widened_sides(band: NoiseBand) -> list[_WidenedSide]:
    """Return each side whose handicaps have widened the band visibly. Those of the old side widen its faster end."""
    sides = [_WidenedSide("old", band.faster, band.old_handicaps), _WidenedSide("new", band.slower, band.new_handicaps)]
    return [side for side in sides if factor_text(side.factor) != factor_text(band.base)]
