"""Maps the terminal cells of a timeline lane to times."""

from __future__ import annotations

import math
from dataclasses import dataclass

from confman_tui.tui.charts.axis import TimeAxis


@dataclass(frozen=True, slots=True)
class Grid:
    """A row of ``cells`` cells of ``cell_s`` seconds each, from the epoch time ``start``. Cells begin at multiples of
    ``cell_s``, so that their content is stable as they scroll."""

    start: float
    cell_s: float
    cells: int

    @classmethod
    def of(cls, axis: TimeAxis, cells: int) -> Grid:
        cell = axis.span / cells
        last = math.ceil(axis.end / cell - 1e-6)
        return cls((last - cells) * cell, cell, cells)

    @property
    def end(self) -> float:
        return self.start + self.cells * self.cell_s

    def cell_at(self, at: float) -> int:
        return math.floor((at - self.start) / self.cell_s + 1e-6)

    def cell_midpoint_time(self, cell: int) -> float:
        return self.start + (cell + 0.5) * self.cell_s


def adjacent_ranges(cells: list[int]) -> list[tuple[int, int]]:
    """Return (first, one past the last) of each run of adjacent cells."""
    runs: list[tuple[int, int]] = []
    for cell in cells:
        if runs and cell == runs[-1][1]:
            runs[-1] = (runs[-1][0], cell + 1)
        else:
            runs.append((cell, cell + 1))
    return runs
