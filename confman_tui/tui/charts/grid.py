"""Maps the cells of a lane to times. Pure."""

from __future__ import annotations

import math
from dataclasses import dataclass

from confman_tui.tui.charts.axis import TimeAxis


@dataclass(frozen=True, slots=True)
class Grid:
    """Maps cells to times. Cells begin at whole multiples of their length since the epoch, so that a cell's content
    stays the same while it moves over the screen."""

    start: float
    cell_s: float
    """Seconds per cell."""
    cells: int

    @classmethod
    def of(cls, axis: TimeAxis, cells: int) -> Grid:
        """The grid that shows this axis with this many cells."""
        cell = axis.span / cells
        last = math.ceil(axis.end / cell - 1e-6)
        return cls((last - cells) * cell, cell, cells)

    @property
    def end(self) -> float:
        """The right edge of the last cell."""
        return self.start + self.cells * self.cell_s

    def cell(self, at: float) -> int:
        """The cell that holds this moment; may lie outside."""
        return math.floor((at - self.start) / self.cell_s + 1e-6)

    def middle(self, cell: int) -> float:
        """The moment in the middle of a cell."""
        return self.start + (cell + 0.5) * self.cell_s


def stretches(cells: list[int]) -> list[tuple[int, int]]:
    """(first, after the last) of each run of adjacent cells."""
    runs: list[tuple[int, int]] = []
    for cell in cells:
        if runs and cell == runs[-1][1]:
            runs[-1] = (runs[-1][0], cell + 1)
        else:
            runs.append((cell, cell + 1))
    return runs
