"""What is said below a comparison's rows: the few notes of its overview, all notes, and what its sides are."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from confman_tui.core.text.numbers import clock_time, counted, name_list
from confman_tui.results.comparison.answer import changed_timings_text
from confman_tui.results.comparison.model import NoteRank, OldOrNew, RunComparison, Side
from confman_tui.results.comparison.notes import POINTER_TO_AB
from confman_tui.results.formatting import one_line

MAX_BRIEF_NOTES = 3
_MAX_NAMED_ROWS = 3
_TIME_FORMAT = "%m-%d %H:%M"


def brief_notes(comparisons: Sequence[RunComparison], omitted: Collection[str] = ()) -> list[str]:
    """Return each note once, with where it applies and without run IDs; the most important first. ``omitted`` are the
    brief forms of notes that the picture has already."""
    ranks = {changed_timings_text(comparisons): NoteRank.NODE_TIMINGS, _differences_text(comparisons): NoteRank.CLUSTER}
    for comparison in comparisons:
        for note in comparison.ranked_notes:
            ranks[note.brief] = min(note.rank, ranks.get(note.brief, note.rank))
    texts = sorted((text for text in ranks if text and text not in omitted), key=ranks.__getitem__)
    return [_with_places(text, comparisons) for text in texts]


def flaw_notes(comparisons: Sequence[RunComparison]) -> list[str]:
    """Return those of the `brief_notes` that say why runs may not show the cluster's speed."""
    notes = (note for comparison in comparisons for note in comparison.ranked_notes)
    texts = dict.fromkeys(note.brief for note in notes if note.rank is NoteRank.FLAWED_RUN)
    return [_with_places(text, comparisons) for text in texts]


def _with_places(text: str, comparisons: Sequence[RunComparison]) -> str:
    places = [
        (note.side, comparison.title)
        for comparison in comparisons
        for note in comparison.ranked_notes
        if note.brief == text
    ]
    return ": ".join(filter(None, (_places_text(places, len(comparisons)), text)))


def _places_text(places: Sequence[tuple[OldOrNew | None, str]], row_count: int) -> str:
    """Name the rows unless they are all, and the side if it is only one."""
    titles = list(dict.fromkeys(title for _, title in places))
    sides = {side for side, _ in places if side}
    rows = ", ".join(titles) if len(titles) <= _MAX_NAMED_ROWS else f"{len(titles)} rows"
    side = f"{sides.pop()} side" if len(sides) == 1 else ""
    return ", ".join(filter(None, (rows if len(titles) < row_count else "", side)))


def _differences_text(comparisons: Sequence[RunComparison]) -> str:
    differences = dict.fromkeys(text for comparison in comparisons for text in comparison.cluster_differences)
    return f"what differed: {'; '.join(differences)}" if differences else ""


def notes_on_method(comparison: RunComparison) -> list[str]:
    """Return the notes that have no brief form, such as how many samples the runs make."""
    with_brief_form = {note.text for note in comparison.ranked_notes if note.brief}
    return [text for text in comparison.notes if text not in with_brief_form]


def full_notes(comparisons: Sequence[RunComparison]) -> list[str]:
    """Return each note once, in full. The `notes_on_method` of a single scenario are with its metrics instead."""
    titles_by_note: dict[str, list[str]] = {}
    for comparison in comparisons:
        with_metrics = notes_on_method(comparison) if len(comparisons) == 1 else [comparison.omitted_metrics_note]
        for note in comparison.notes:
            if note and note not in with_metrics:
                titles_by_note.setdefault(note, []).append(comparison.title)
    notes = [
        note if len(titles) == len(comparisons) else f"{', '.join(titles)}: {note}"
        for note, titles in titles_by_note.items()
    ]
    return list(filter(None, (changed_timings_text(comparisons), *notes)))


def pointer_to_ab(comparisons: Sequence[RunComparison]) -> str:
    """Return nothing unless a change was too small for a verdict from so few runs."""
    ratios = (row.ratio for comparison in comparisons for row in comparison.metrics)
    return POINTER_TO_AB if any(ratio and not ratio.is_large for ratio in ratios) else ""


def sides_texts(comparisons: Sequence[RunComparison]) -> tuple[str, str]:
    """Return texts such as ``old: before, 5 runs from 01-02 00:43``."""
    return (
        _side_text("old", [comparison.old for comparison in comparisons]),
        _side_text("new", [comparison.new for comparison in comparisons]),
    )


def sides_title(comparisons: Sequence[RunComparison]) -> str:
    """Return a text such as ``before, 01-02 00:43 → after, 01-02 00:50``."""
    sides = (comparisons[0].old, comparisons[0].new)
    parts = ((one_line(side.label, 20), clock_time(side.started, _TIME_FORMAT)) for side in sides)
    return " → ".join(", ".join(filter(None, part)) for part in parts)


def _side_text(side_name: str, sides: Sequence[Side]) -> str:
    label = one_line(name_list(dict.fromkeys(side.label for side in sides if side.label)), 120)
    runs = counted(sum(side.runs for side in sides), sides[0].sample_kind)
    when = clock_time(min(side.started for side in sides), _TIME_FORMAT)
    return f"{side_name}: {label}{', ' if label else ''}{runs} from {when}"
