"""A graph or a stack of graphs that is complete but for its series, which the renderer process draws."""

from collections.abc import Callable
from dataclasses import dataclass
from itertools import repeat

from confman_tui.tui.charts.cells import BLANK, Cells
from confman_tui.tui.charts.rendering.spec import GraphSpec, Rows


@dataclass(frozen=True, slots=True)
class Picture:
    frame: list[Cells]
    """The titles, axes and lanes, with blanks where the series go."""
    spec: GraphSpec
    """The series, on a canvas of the frame's size."""
    add_marks: Callable[[list[Cells]], None] = lambda rows: None
    """Draws what lies over the series, such as bands, vertical lines and their labels."""

    def with_series(self, series: Rows) -> list[Cells]:
        """Return the finished cells, given the renderer's drawing of `spec`, or no rows to leave the series out."""
        rows = [row.copy() for row in self.frame]
        for row, runs in zip(rows, series, strict=False):
            start = 0
            for text, role in runs:
                if role != BLANK[1] or not text.isspace():
                    row[start : start + len(text)] = zip(text, repeat(role))
                start += len(text)
        self.add_marks(rows)
        return rows
