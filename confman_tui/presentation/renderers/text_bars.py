"""Lays the bars of a comparison out as text, for a terminal, a pipe and the TUI.

    p50 ms    before  after  slower     1×    faster                       req/s
    write-1u    14.8   17.5     ░░░░░░██│░░░░░░░░     no clear change  10.8→10.4
    read-1u     4.06   1.28     ░░░░░░░░│███████████  3.2× as fast ✓     219→617
    ░ noise                       2×          2×

The cells on one side of the centre are an *arm*. The shaded *band* has the changes that may be noise. A bar's *label*
has its ``words``, the verdict's ``mark``, and the ``reason`` why the row can get no verdict.
"""

from collections.abc import Iterator, Sequence
from itertools import groupby
from operator import itemgetter
from typing import NamedTuple

from confman_tui.presentation.graphs.change_bars import AXIS_TITLES, BAND_TITLE, ChangeAxis, ChangeBar, ChangeBars
from confman_tui.presentation.tables.terminal import Style, StyledLine, cell_width, padded, wrapped

_BAR = "█"
_BAND = "░"
_CENTRE = "│"
_CUT_OFF_SLOWER = "◀"
_CUT_OFF_FASTER = "▶"
_GAP = "  "
_ROOMY_ARM = 10
"""Optional columns and the labels' reasons go before an arm gets shorter than this."""
_MIN_ARM = 5
"""All numbers go before an arm gets shorter than this."""
_SHORTEST_ARM = 3
_MAX_ARM = 30
_MIN_NAME_WIDTH = 18
"""A name is cut further only if the arms are at their shortest."""
_MIN_TICK_DISTANCE = 0.28
"""As a share of an arm."""
_MAX_NAMED_ROWS = 3


class _Column(NamedTuple):
    """A column of numbers."""

    title: str
    cells: Sequence[str]

    @property
    def width(self) -> int:
        """With the gap before it."""
        return len(_GAP) + max(map(cell_width, (self.title, *self.cells)))

    def text(self, row: int | None) -> str:
        """Return a row's cell or, for None, the title."""
        return padded(self.title if row is None else self.cells[row], self.width, align_right=True)


class TextBars:
    """The lines of the picture in ``width`` cells: the `heading`, one for each of the `rows`, and the `legend`.

    From left to right, a row has its name, its values before and after, its bar, the bar's label, and further columns.
    As the width shrinks, first the optional columns go, then the reasons move to footnotes, then the other numbers go,
    and last the names are cut."""

    def __init__(self, picture: ChangeBars, width: int) -> None:
        self._picture = picture
        self._axis = picture.axis
        self._width = width
        table = picture.numbers
        self._names = [cells[0] for cells in table.rows]
        whole_name = max(map(cell_width, (picture.measure_title, *self._names)))
        self._name_width = min(whole_name, max(width // 3, _MIN_NAME_WIDTH))
        self._values = [
            _Column("before", [bar.before for bar in picture.bars]),
            _Column("after", [bar.after for bar in picture.bars]),
        ]
        self._further = [
            _Column(title, [cells[index] for cells in table.rows])
            for index, title in enumerate(table.heading)
            if title in picture.further_columns
        ]
        self._are_reasons_in_rows = not picture.has_one_reason
        self._drop_what_has_no_room()

        self._arm = min(max(self._room_for_arms // 2, _SHORTEST_ARM), _ROOMY_ARM)
        spare = self._room_for_arms - 2 * self._arm  # negative if the names must be cut further
        self._name_width = min(whole_name, max(self._name_width + spare, 1))
        self._arm = min(max(self._room_for_arms // 2, _SHORTEST_ARM), _MAX_ARM)

    def _drop_what_has_no_room(self) -> None:
        for title in self._picture.numbers.optional_columns:
            if self._room_for_arms < 2 * _ROOMY_ARM:
                self._further = [column for column in self._further if column.title != title]
        if self._room_for_arms < 2 * _ROOMY_ARM:
            self._are_reasons_in_rows = False
        if self._room_for_arms < 2 * _MIN_ARM:
            self._further = []
        if self._room_for_arms < 2 * _MIN_ARM:
            self._values = []

    @property
    def _indent(self) -> int:
        """Where the slower arm begins."""
        return self._name_width + sum(column.width for column in self._values) + len(_GAP)

    @property
    def _label_width(self) -> int:
        return max(cell_width(self._label(bar)) for bar in self._picture.bars)

    @property
    def _room_for_arms(self) -> int:
        further = sum(column.width for column in self._further)
        return self._width - self._indent - len(_CENTRE) - self._label_width - further

    @property
    def heading(self) -> StyledLine:
        slower, centre, faster = AXIS_TITLES
        if self._arm <= len(faster) + 1:
            titles = (" " * self._arm + centre).ljust(2 * self._arm + len(_CENTRE))
        else:
            titles = slower.ljust(self._arm) + centre + faster.rjust(self._arm + 1 - len(centre))
        return [((self._beginning(None) + titles + self._ending(None, "")).rstrip(), "dim")]

    @property
    def rows(self) -> list[StyledLine]:
        return [self._row(row, bar) for row, bar in enumerate(self._picture.bars)]

    @property
    def spacer(self) -> StyledLine:
        """A line that may stand between two rows."""
        return [(" " * (self._indent + self._arm) + _CENTRE, "dim")]

    @property
    def legend(self) -> list[StyledLine]:
        """The band's legend with the axis' tick labels, followed by footnotes with the reasons that no row shows."""
        scale = f"{_BAND} {BAND_TITLE}" if self._picture.has_bands else ""
        min_distance = max(len("10× ") / self._arm, _MIN_TICK_DISTANCE)
        for place, label in self._axis.ticks(min_distance):
            column = self._indent + self._arm + round(place * self._arm)
            label_start = column - (len(label) - 1) // 2
            scale = f"{scale} ".ljust(label_start) + label
        lines: list[StyledLine] = []
        if any(bar.value for bar in self._picture.bars):
            lines.append([(scale, "dim")])
        for footnote in self._footnotes():
            lines += [[(line, "warn")] for line in wrapped(footnote, self._width, hang="  ")]
        return lines

    def _footnotes(self) -> Iterator[str]:
        if self._are_reasons_in_rows:
            return
        names_by_reason: dict[tuple[str, str], list[str]] = {}
        for name, bar in zip(self._names, self._picture.bars, strict=True):
            if bar.reason and bar.words:  # a row without words has its reason in place of a bar
                names_by_reason.setdefault((bar.mark, bar.reason), []).append(name)
        for (mark, reason), names in names_by_reason.items():
            if self._picture.has_one_reason:
                rows = "all rows"
            elif len(names) <= _MAX_NAMED_ROWS:
                rows = ", ".join(names)
            else:
                rows = f"{len(names)} rows"
            yield f"{mark} {rows}: {reason}"

    def _row(self, row: int, bar: ChangeBar) -> StyledLine:
        if bar.has_only_values:
            values = "" if self._values else f"{bar.before}→{bar.after}"
            return [((self._beginning(row) + values).rstrip(), "plain")]
        if not bar.words:
            reason = _shortened(f"{bar.mark} {bar.reason}".strip(), self._width - self._indent)
            return [(self._beginning(row), "dim"), (reason, bar.tone)]
        drawn = _joined_by_style(_bar_cells(bar, self._axis, self._arm))
        label = self._label(bar)
        ending = self._ending(row, label).rstrip()
        return [(self._beginning(row), "plain"), *drawn, (label, bar.tone), (ending, "dim")]

    def _beginning(self, row: int | None) -> str:
        """Return what stands left of a row's bar or, for None, the titles of that."""
        name = self._picture.measure_title if row is None else self._names[row]
        values = "".join(column.text(row) for column in self._values)
        return padded(_shortened(name, self._name_width), self._name_width) + values + _GAP

    def _ending(self, row: int | None, label: str) -> str:
        """Return what follows a row's label or, for None, the titles of that."""
        padding = " " * (self._label_width - cell_width(label))
        return padding + "".join(column.text(row) for column in self._further)

    def _label(self, bar: ChangeBar) -> str:
        if not bar.words:
            return ""
        reason = bar.reason if self._are_reasons_in_rows else ""
        return _GAP + " ".join(filter(None, (bar.words, bar.mark, reason)))


def _joined_by_style(cells: StyledLine) -> StyledLine:
    """Join neighbouring cells of one style into one text."""
    joined: StyledLine = []
    for style, neighbours in groupby(cells, itemgetter(1)):
        joined.append(("".join(glyph for glyph, _ in neighbours), style))
    return joined


def _shortened(name: str, width: int) -> str:
    """Cut out the middle, since the steps of a series differ at their end."""
    if cell_width(name) <= width:
        return name
    start = name[: len(name) // 2]
    end = name[len(name) // 2 :]
    while cell_width(f"{start}…{end}") > max(width, 1):
        if len(start) > len(end):
            start = start[:-1]
        else:
            end = end[1:]
    return f"{start}…{end}"


def _bar_cells(bar: ChangeBar, axis: ChangeAxis, arm: int) -> StyledLine:
    """Return each cell, from the slower end to the faster one."""
    low, high = bar.band or (1.0, 1.0)
    slower = _band_cells(round(-axis.place(low) * arm), arm)
    faster = _band_cells(round(axis.place(high) * arm), arm)
    if bar.speedup is not None:
        _draw_bar_over(faster if bar.speedup > 1 else slower, bar, bar.speedup, axis)
    return [*reversed(slower), (_CENTRE, "dim"), *faster]


def _draw_bar_over(cells: StyledLine, bar: ChangeBar, speedup: float, axis: ChangeAxis) -> None:
    """Replace an arm's cells by the bar, from the centre outwards."""
    arm = len(cells)
    band_length = cells.count((_BAND, "faint"))
    length = round(abs(axis.place(speedup)) * arm)
    # Rounding must not hide on which side of the band's edge the bar ends. A plain bar stays inside, others end beyond.
    if bar.tone != "plain" and speedup != 1:
        length = min(max(length, band_length + 1), arm)
    elif bar.band is not None:
        length = min(length, band_length)
    style: Style = "dim" if bar.tone == "plain" else bar.tone
    cells[:length] = [(_BAR, style)] * length
    if axis.cuts_off(speedup):
        cells[-1] = (_CUT_OFF_FASTER if speedup > 1 else _CUT_OFF_SLOWER, style)


def _band_cells(length: int, arm: int) -> StyledLine:
    """Return one arm's cells, from the centre outwards."""
    return [(_BAND, "faint") if cell < length else (" ", "plain") for cell in range(arm)]
