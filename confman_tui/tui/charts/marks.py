"""Annotates a time graph with Raft terms and downtime bands, and keeps labels from overlapping."""

from __future__ import annotations

import math

from confman_tui.cluster.downtime.usual_gap import MIN_WINDOW_S
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.charts.spec import Band, GraphSpec, MarkSpec, band_cells, label_start
from confman_tui.tui.history.history import History


def term_mark(x: float, term: int | None, role: str) -> MarkSpec:
    """Return a vertical line at ``x``, labelled with the Raft term if known. ``role`` selects its colour."""
    if term is None:
        return MarkSpec(x, "", role)
    return MarkSpec(x, f"term {term}", role, short_labels=(f"term {term}", f"T{term}", str(term)))


def mark_outages(spec: GraphSpec, axis: TimeAxis, history: History, columns: int) -> None:
    """Add a band for each period without a leader or writes, labelled with its duration unless very short."""
    for begin, end, whole in history.timeline.interruptions(axis.start, axis.end, axis.now):
        band = Band(
            round(begin - axis.start, 3), round(end - axis.start, 3), f"{whole:.2f}s" if whole < 10 else f"{whole:.1f}s"
        )
        spec.bands.append(band)
        if whole < MIN_WINDOW_S:
            band.label = ""
            continue
        first, after = band_cells(band.start, band.end, axis.span, columns)
        if after - first >= len(band.label) + 2 or after <= first:
            continue
        text, band.label = f"▮{band.label}", ""
        inside = [mark for mark in spec.marks if band.start - 1e-6 <= mark.x <= band.end + axis.span / columns]
        if inside:
            inside[-1].label = f"{inside[-1].label} {text}".strip()
            inside[-1].short_labels = (*(inside[-1].short_labels[:-1] or (text,)), text)
        else:
            x = round((after - 0.5) * axis.span / columns, 3)
            spec.marks.append(MarkSpec(x, text, "alarm", has_line=False, short_labels=(text, text)))
    spec.marks.sort(key=lambda mark: mark.x)


def resolve_label_overlaps(marks: list[MarkSpec], columns: int, x_end: float) -> None:
    """Shorten or drop labels that would overlap the next mark; the newest labels win. A label moves left of its line
    only as a last resort, since it may then seem to name the line before."""
    free = columns + 1
    for mark in reversed(marks):
        line = math.floor(mark.x * columns / x_end + 1e-6)
        forms = (mark.label, *mark.short_labels)
        starts = {form: label_start(MarkSpec(mark.x, form, mark.role, mark.has_line), x_end, columns) for form in forms}
        fitting = [form for form, start in starts.items() if start + len(form) < free]
        mark.label = next((form for form in fitting[:2] if starts[form] >= line), fitting[0] if fitting else "")
        free = min(free, line, label_start(mark, x_end, columns)) if mark.label else min(free, line)
