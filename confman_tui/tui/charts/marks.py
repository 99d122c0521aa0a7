"""Keeps the labels of a graph's marks from overlapping."""

from __future__ import annotations

import math

from confman_tui.tui.charts.spec import MarkSpec, label_start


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
