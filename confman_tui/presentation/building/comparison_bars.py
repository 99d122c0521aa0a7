"""Builds the picture with which every comparison begins, and words what each bar and its band mean.

Each of a scenario's `shown_changes` has a row with a *bar*, which runs from "no change" to the new runs' speed relative
to the old runs'. Behind it lies the *band*, the changes that may be noise: a bar that leaves its band is better or
worse. A *handicap* of one side, such as cold nodes, widens the band. A row that is *left out* can get no verdict, and
says why.

``change.row`` is the comparison of the bar's metric. The *leading row* is the one that needs attention most. A *flaw*
is a reason why a run may not show the cluster's speed.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from math import isfinite
from typing import NamedTuple

from msgspec import structs

from confman_tui.core.text.numbers import UNKNOWN_TEXT
from confman_tui.presentation.building.comparison_bands import band_ends, band_texts, widening_handicaps
from confman_tui.presentation.graphs.change_bars import BAND_TITLE, ChangeBar, ChangeBars
from confman_tui.presentation.tables.comparison_notes import brief_notes, flaw_notes
from confman_tui.presentation.tables.comparison_overview import (
    cells_of_part,
    numbers_table,
    uncompared_rows,
    unjudged_rows,
)
from confman_tui.presentation.tables.table import Tone
from confman_tui.results.comparison import text as words
from confman_tui.results.comparison.answer import (
    NO_CLEAR_CHANGE,
    NO_VERDICT,
    KindOfAnswer,
    answer_kind,
    change_text,
    exact_factor_text,
)
from confman_tui.results.comparison.metrics import THROUGHPUT
from confman_tui.results.comparison.model import ComparisonVerdict, MetricComparison, NoteRank, RunComparison
from confman_tui.results.comparison.row_change import RowChange, shown_changes, usual_changes

_MARKS: dict[Tone, str] = {"bad": "✗", "warn": "?", "good": "✓", "plain": ""}
"""In the order in which rows need attention."""
_P50_TITLE = "p50 ms"


class _Row(NamedTuple):
    name: str
    bar: ChangeBar
    cells: Mapping[str, str]
    """The row's main metrics, by the titles of their columns."""
    change: RowChange | None = None


def overview_bars(comparisons: Sequence[RunComparison], problems: Sequence[str] = ()) -> ChangeBars:
    """Return the rows of each comparison, one for lost writes, an empty row for each scenario that was not compared,
    the `unjudged_rows`, and the notes that the picture does not have already."""
    numbers = numbers_table(comparisons, problems)
    titles = numbers.heading[1:]
    measure_title = _measure_title(comparisons)
    rows: list[_Row] = []
    for index, comparison in enumerate(comparisons):
        cells = dict(zip(titles, numbers.rows[index][1:], strict=True))
        for row in _rows_of(comparison, cells, measure_title):
            rows.append(row._replace(bar=structs.replace(row.bar, scenario=index)))
    rows += _rows_of_lost_writes(comparisons)
    for name, reason in uncompared_rows(problems):
        rows.append(_Row(name, _empty_bar(reason), dict.fromkeys(titles, UNKNOWN_TEXT)))

    changes = [row.change for row in rows if row.change is not None]
    is_all_left_out = sum(bool(change.left_out) for change in changes) == len(rows)
    leading_row = _leading_row(rows)
    if answer_kind(comparisons) is KindOfAnswer.CHANGE_WITHOUT_CAUSE:
        rows = [_without_verdict(row) for row in rows]
    for name, before, after in unjudged_rows(comparisons):
        rows.append(_Row(name, ChangeBar(before=before, after=after), {}))
    numbers = replace(
        numbers,
        rows=[(row.name, *(row.cells.get(title, "") for title in titles)) for row in rows],
        notes=brief_notes(comparisons, omitted=_notes_in_picture(comparisons, changes)),
    )
    further_columns = tuple(title for title in titles if not measure_title.endswith(title))
    picture = ChangeBars(numbers, tuple(row.bar for row in rows), leading_row, measure_title, further_columns)
    if picture.has_one_reason and is_all_left_out:  # the answer gives it
        return structs.replace(picture, bars=tuple(structs.replace(bar, reason="") for bar in picture.bars))
    return picture


def _without_verdict(row: _Row) -> _Row:
    """Mark a change of unchanged nodes as neither better nor worse. Lost writes stay marked."""
    if not row.bar.verdict or (row.change is not None and row.change.comparison.new.lost):
        return row
    return row._replace(bar=structs.replace(row.bar, tone="warn", mark=_MARKS["warn"], verdict=""))


def _measure_title(comparisons: Sequence[RunComparison]) -> str:
    """Return the title of the metric that the rows show: p50, unless no scenario has that."""
    changes = [change for comparison in comparisons for change in usual_changes(comparison)]
    if not changes or any(change.is_of_p50 for change in changes):
        return _P50_TITLE
    return words.metric_title(changes[0].row.metric)


def _rows_of(comparison: RunComparison, cells: Mapping[str, str], measure_title: str) -> Iterator[_Row]:
    """Yield a scenario's rows. Its usual ones have its ``cells``, and are marked if it has lost writes."""
    usual = usual_changes(comparison)
    if not usual:
        yield _Row(comparison.title, _with_lost_writes(_empty_bar("no values"), comparison), cells)
    for change in shown_changes(comparison):
        name = _name_of(change, measure_title)
        bar = _bar_of(change)
        if change not in usual:
            yield _Row(name, structs.replace(bar, measure=_measure_text(change.row)), {}, change)
        else:
            of_part = cells_of_part(comparison, change.part) if change.part else {}
            yield _Row(name, _with_lost_writes(bar, comparison), {**cells, **of_part}, change)


def _name_of(change: RowChange, measure_title: str) -> str:
    """Return ``read-1u``, ``mixed-10u reads`` or, for a metric that the heading does not name, ``read-1u p99 ms``."""
    metric = change.row.metric
    if change.is_of_p50:
        detail = change.part
    elif words.metric_title(metric) == measure_title:
        detail = ""
    else:
        detail = "req/s" if metric == THROUGHPUT else words.metric_title(metric)
    return f"{change.comparison.title} {detail}".rstrip()


def _with_lost_writes(bar: ChangeBar, comparison: RunComparison) -> ChangeBar:
    if not comparison.new.lost:
        return bar
    return structs.replace(bar, mark=_MARKS["bad"], reason="writes lost or diverged", tone="bad")


def _rows_of_lost_writes(comparisons: Sequence[RunComparison]) -> Iterator[_Row]:
    """Yield one row with the sums that the answer gives, if either side has lost writes."""
    before = sum(comparison.old.lost for comparison in comparisons)
    after = sum(comparison.new.lost for comparison in comparisons)
    if before or after:
        tone: Tone = "bad" if after else "plain"
        bar = ChangeBar(tone=tone, words=f"{before:,}→{after:,}", mark=_MARKS[tone])
        yield _Row("lost or diverged", bar, {})


def _notes_in_picture(comparisons: Sequence[RunComparison], changes: Sequence[RowChange]) -> set[str]:
    """Return the brief forms of the notes that the picture accounts for: the handicaps that widen a band, and the flaws
    of rows that are left out. A flaw that some other scenario has too still needs its note."""
    handicaps = widening_handicaps(changes)
    in_picture = set()
    elsewhere = set()
    for comparison in comparisons:
        is_left_out = any(change.left_out for change in changes if change.comparison is comparison)
        for note in comparison.ranked_notes:
            is_flaw = note.rank is NoteRank.FLAWED_RUN
            if note.handicap in handicaps or (is_flaw and is_left_out):
                in_picture.add(note.brief)
            elif is_flaw:
                elsewhere.add(note.brief)
    return in_picture - elsewhere


def _leading_row(rows: Sequence[_Row]) -> int | None:
    """Return the largest of the worse rows, or else of those that look much worse, or else of the better ones. Any
    other change may be noise, however large it is, so it does not lead."""
    ranks = []
    for index, (_, bar, _, change) in enumerate(rows):
        if change is not None and (bar.tone in ("bad", "good") or change.looks_much_worse):
            ranks.append((list(_MARKS).index(bar.tone), not change.is_main, -change.factor, index))
    return min(ranks)[-1] if ranks else None


def _empty_bar(reason: str) -> ChangeBar:
    return ChangeBar(tone="warn", mark=_MARKS["warn"], reason=reason)


def _bar_of(change: RowChange) -> ChangeBar:
    row = change.row
    tone = _tone_of(change)
    band = band_ends(change)
    about_band = f"{BAND_TITLE}: {', '.join(band_texts(change))}" if band else _without_band_text(change)
    before, after = words.value_texts(row)
    # a bar would show the size of a hiccup, or point away from the slower node
    has_bar = not (change.is_too_short or change.has_slower_node)
    return ChangeBar(
        speedup=change.speedup if has_bar else None,
        band=band,
        tone=tone,
        before=before,
        after=after,
        words=_words_of(change),
        measure=row.metric.label,
        value=_value_text(change) if has_bar else "",
        mark=_MARKS[tone],
        verdict=str(change.verdict) if row.better_side else "",
        reason=change.left_out,
        band_texts=tuple(band_texts(change)),
        explanation=f"{_measure_text(row)} · {about_band}",
    )


def _words_of(change: RowChange) -> str:
    """Give a number only for a change that the answer may name."""
    if change.is_of_failures:
        return f"{'→'.join(words.value_texts(change.row))} %"
    if change.row.better_side:
        return change_text(change)
    if change.looks_changed:
        return f"looks {change_text(change)}" if isfinite(change.factor) else change_text(change)
    return NO_VERDICT if change.left_out else NO_CLEAR_CHANGE


def _measure_text(row: MetricComparison) -> str:
    return f"{row.metric.label} {'→'.join(words.value_texts(row))} {words.DISPLAY_UNITS[row.metric.unit]}"


def _tone_of(change: RowChange) -> Tone:
    if change.verdict is ComparisonVerdict.WORSE:
        return "bad"
    if change.verdict is ComparisonVerdict.BETTER:
        return "good"
    has_more_failures = change.is_of_failures and change.speedup < 1
    return "warn" if change.left_out or change.looks_much_worse or has_more_failures else "plain"


def _value_text(change: RowChange) -> str:
    if change.is_of_failures:
        return f"{words.value_texts(change.row)[1]} %"
    if change.is_in_per_cent:
        return change_text(change)
    if isfinite(change.factor):
        return exact_factor_text(change.factor, change.row.ratio)
    return "from 0" if change.row.old == 0 else "to 0"


def _without_band_text(change: RowChange) -> str:
    if change.left_out:
        return f"left out: {'; '.join(flaw_notes([change.comparison])) or change.left_out}"
    band = change.row.band
    if change.is_of_failures and band is not None:
        return f"{BAND_TITLE}: a rise of under {band.slower * 100:g} points"
    return str(change.verdict)
