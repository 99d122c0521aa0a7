"""Builds the texts below a comparison's rows: the overview's few notes, the full list of notes, and a description of
the old and the new side.

A row is one scenario. A note has a full text and, if it is important enough for the overview, a *brief* form without
what differs from run to run. So the same brief note can apply to several rows, and is given once for them all.
"""

from collections.abc import Collection, Iterator, Sequence

from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.numbers import clock_time, counted, name_list
from confman_tui.results.comparison.answer import changed_timings_text
from confman_tui.results.comparison.code_change import IN_CODE_TEXT
from confman_tui.results.comparison.comparability import DifferenceKind, differing_properties
from confman_tui.results.comparison.metrics import SPEED_METRIC_NAMES
from confman_tui.results.comparison.model import (
    LEADING_RANKS,
    ComparisonNote,
    Handicap,
    MetricComparison,
    NoteRank,
    OldOrNew,
    RunComparison,
    Side,
)
from confman_tui.results.comparison.notes import POINTER_TO_AB, cold_band_text

MAX_BRIEF_NOTES = 3
_MAX_NAMED_ROWS = 3
_TIME_FORMAT = "%m-%d %H:%M"


def brief_notes(comparisons: Sequence[RunComparison], omitted: Collection[str] = ()) -> list[str]:
    """Return each note once, with where it applies and without run IDs; the most important first. ``omitted`` are the
    brief forms of the notes to leave out, because the overview's bar chart of the changes already shows them. The
    `leading_notes` are not among them."""
    rank_by_text = {changed_timings_text(comparisons): NoteRank.NODE_TIMINGS}
    for note in _notes_of(comparisons):
        rank_by_text[note.brief] = min(note.rank, rank_by_text.get(note.brief, note.rank))
    texts = [text for text, rank in rank_by_text.items() if text and text not in omitted and rank not in LEADING_RANKS]
    texts.sort(key=lambda text: rank_by_text[text])
    return [_with_places(text, comparisons) for text in texts]


def leading_notes(comparisons: Sequence[RunComparison]) -> list[str]:
    """Return the notes without which the answer would mislead: that a baseline was passed over, that an audit trail
    has taken a verdict away, or that a side was cold."""
    notes = list(_notes_of(comparisons))
    for_all_rows = (NoteRank.FAILED_BASELINE, NoteRank.WITHHOLDING_TRAIL)
    texts = list(dict.fromkeys(note.brief for note in notes if note.rank in for_all_rows))
    cold = [note for note in notes if note.rank is NoteRank.COLD_SIDE]
    if cold:
        text = _with_places(cold[0].brief, comparisons)
        # a significance test has no band
        is_band_wider = any(_has_band_of_cold_nodes(row) for comparison in comparisons for row in comparison.metrics)
        sides = {note.side for note in cold if note.side}
        texts.append(f"{text}, {cold_band_text(sides)}" if is_band_wider else text)
    return texts


def _has_band_of_cold_nodes(row: MetricComparison) -> bool:
    if row.band is None or row.metric.name not in SPEED_METRIC_NAMES:
        return False
    return Handicap.NEW_NODES in (*row.band.old_handicaps, *row.band.new_handicaps)


def flaw_notes(comparisons: Sequence[RunComparison]) -> list[str]:
    """Return only the `brief_notes` that say why runs may not show the cluster's speed."""
    texts = dict.fromkeys(note.brief for note in _notes_of(comparisons) if note.rank is NoteRank.FLAWED_RUN)
    return [_with_places(text, comparisons) for text in texts]


def _notes_of(comparisons: Sequence[RunComparison]) -> Iterator[ComparisonNote]:
    for comparison in comparisons:
        yield from comparison.ranked_notes


def _with_places(text: str, comparisons: Sequence[RunComparison]) -> str:
    """Prefix a brief note with the rows and the side that it applies to, as in ``read-1u, new side: stopped early``.

    The rows are not named if the note applies to all of them, and the side is not named if it applies to both. The note
    on changed node timings belongs to no single row, and gets no prefix.
    """
    titles: list[str] = []
    sides: set[OldOrNew] = set()
    for comparison in comparisons:
        notes = [note for note in comparison.ranked_notes if note.brief == text]
        if notes and comparison.title not in titles:
            titles.append(comparison.title)
        sides.update(note.side for note in notes if note.side)

    places = []
    if len(titles) < len(comparisons):
        places.append(", ".join(titles) if len(titles) <= _MAX_NAMED_ROWS else f"{len(titles)} rows")
    if len(sides) == 1:
        places.append(f"{sides.pop()} side")
    where = ", ".join(place for place in places if place)
    return ": ".join(part for part in (where, text) if part)


def differences_text(comparisons: Sequence[RunComparison]) -> str:
    """Return a text such as ``what differed: round-trip time 0 → 10 ms``; empty if the clusters were alike."""
    texts = []
    for comparison in comparisons:
        for kind, name, old, new in differing_properties(comparison.old.manifests, comparison.new.manifests):
            if kind in (DifferenceKind.CLUSTER, DifferenceKind.BUILD) and name not in IN_CODE_TEXT:
                before = old.removesuffix(" ms") if new.endswith(" ms") else old
                texts.append(f"{name} {before} → {new}")
    return f"what differed: {'; '.join(dict.fromkeys(texts))}" if texts else ""


def notes_on_method(comparison: RunComparison) -> list[str]:
    """Return the notes that have no brief form, such as how many samples the runs make."""
    with_brief_form = {note.text for note in comparison.ranked_notes if note.brief}
    return [text for text in comparison.notes if text not in with_brief_form]


def full_notes(comparisons: Sequence[RunComparison]) -> list[str]:
    """Return each note once, in full, except those that are shown below a scenario's own table of metrics.

    If only one scenario is compared, that table has all its `notes_on_method`. If there are several, each table has
    only the note that says which metrics are missing from it.
    """
    titles_by_note: dict[str, list[str]] = {}
    for comparison in comparisons:
        below_metrics = notes_on_method(comparison) if len(comparisons) == 1 else [comparison.omitted_metrics_note]
        for note in comparison.notes:
            if note and note not in below_metrics:
                titles_by_note.setdefault(note, []).append(comparison.title)
    notes = []
    timings = changed_timings_text(comparisons)
    if timings:
        notes.append(timings)
    for note, titles in titles_by_note.items():
        applies_to_all = len(titles) == len(comparisons)
        notes.append(note if applies_to_all else f"{', '.join(titles)}: {note}")
    return notes


def pointer_to_ab(comparisons: Sequence[RunComparison]) -> str:
    """Return the advice to run ``ab`` if a change was too small for a verdict from so few runs; otherwise empty."""
    for comparison in comparisons:
        if any(row.ratio and not row.ratio.is_large for row in comparison.metrics):
            return POINTER_TO_AB
    return ""


def sides_texts(comparisons: Sequence[RunComparison]) -> tuple[str, str]:
    """Return texts such as ``old: before, 5 runs from 01-02 00:43``."""
    old = [comparison.old for comparison in comparisons]
    new = [comparison.new for comparison in comparisons]
    old_start, new_start = _start_texts(old, new)
    return _side_text("old", old, old_start), _side_text("new", new, new_start)


def sides_title(comparisons: Sequence[RunComparison]) -> str:
    """Return a text such as ``before, 01-02 00:43 → after, 01-02 00:50``."""
    first = comparisons[0]
    old_start, new_start = _start_texts([first.old], [first.new])
    return f"{_short_side_text(first.old, old_start)} → {_short_side_text(first.new, new_start)}"


def _start_texts(old: Sequence[Side], new: Sequence[Side]) -> tuple[str, str]:
    """Return when the old and the new runs began, with seconds if that was in the same minute."""
    old_start = min(side.started for side in old)
    new_start = min(side.started for side in new)
    time_format = _TIME_FORMAT
    if clock_time(old_start, time_format) == clock_time(new_start, time_format):
        time_format += ":%S"
    return clock_time(old_start, time_format), clock_time(new_start, time_format)


def _short_side_text(side: Side, when: str) -> str:
    label = one_line(side.label, 20)
    return f"{label}, {when}" if label else when


def _side_text(side_name: str, sides: Sequence[Side], when: str) -> str:
    label = one_line(name_list(dict.fromkeys(side.label for side in sides if side.label)), 120)
    runs = counted(sum(side.runs for side in sides), sides[0].sample_kind)
    if label:
        return f"{side_name}: {label}, {runs} from {when}"
    return f"{side_name}: {runs} from {when}"
