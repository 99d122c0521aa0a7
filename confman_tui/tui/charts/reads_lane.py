"""The timeline's lane of reads: fresh, stale (with the age of the value) or refused."""

from __future__ import annotations

from confman_tui.checks.reads.finding import format_age
from confman_tui.tui.charts.grid import Grid, adjacent_ranges
from confman_tui.tui.history.reads import ReadStore

FRESH_GLYPH, STALE_GLYPH, REFUSED_GLYPH = "▁", "▓", "×"


def reads_lane(grid: Grid, reads: ReadStore) -> tuple[list[str], list[str]]:
    """Return the cells' (glyphs, colour roles). A cell is stale if any read was, refused only if all reads were."""
    cells, roles = [" "] * grid.cells, ["dim"] * grid.cells
    stale: list[int] = []
    for cell, seen in enumerate(reads.per_cell(grid.start, grid.cell_s, grid.cells)):
        if seen.stale > 0:
            cells[cell], roles[cell] = STALE_GLYPH, "alarm"
            stale.append(cell)
        elif seen.fresh > 0:
            cells[cell], roles[cell] = FRESH_GLYPH, "good"
        elif seen.refused > 0:
            cells[cell], roles[cell] = REFUSED_GLYPH, "warn"
    for first, after in adjacent_ranges(stale):
        oldest = reads.stalest_read(grid.start + first * grid.cell_s, grid.start + after * grid.cell_s)
        if oldest is None or oldest.age_s is None:
            continue
        age = format_age(oldest.age_s, oldest.uncertainty_s)
        for text in (f" stale by {age} ", f"{oldest.age_s:.2f} s", f"{oldest.age_s:.1f}s"):
            if len(text) <= after - first:
                at = first + (after - first - len(text)) // 2
                for offset, character in enumerate(text.replace(" ", "\u00a0")):
                    cells[at + offset], roles[at + offset] = character, "alarm bold reverse"
                break
    return cells, roles
