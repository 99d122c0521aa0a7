"""Lays the bars of a comparison out as text, for a terminal, a pipe and the TUI.

    scenario      req/s  slower        1×       faster
    write-1u  10.8→10.4      ░░░░░░░░██│░░░░░░░░░░     1.2×
    read-1u     219→617     ░░░░░░░░░░░│█████████████  3.2× ✓
    ░ noise                 3×  2×              2×  3×

The cells on one side of the centre are an *arm*. The shaded *band* has the changes that may be noise.

Of a `ChangeBar`'s texts, ``value`` is the factor (``3.2×``), ``mark`` the verdict's symbol (``✓``), ``measure`` the
metric's name, and ``reason`` says why the row can get no verdict.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from enum import Enum, auto
from itertools import groupby
from operator import itemgetter

from confman_tui.presentation.graphs.change_bars import AXIS_TITLES, BAND_TITLE, ChangeAxis, ChangeBar, ChangeBars
from confman_tui.presentation.tables.terminal import Style, StyledLine, cell_width, padded, wrapped

_BAR = "█"
_BAND = "░"
_CENTRE = "│"
_CUT_OFF_SLOWER = "◀"
_CUT_OFF_FASTER = "▶"
_GAP = "  "
_ROOMY_ARM = 13
"""Labels get shorter before an arm gets shorter than this."""
_MIN_ARM = 9
"""Columns of numbers are dropped before an arm gets shorter than this."""
_SHORTEST_ARM = 3
_MAX_ARM = 30
_MIN_NAME_WIDTH = 12
_MIN_TICK_DISTANCE = 0.28
"""As a share of an arm."""
_MAX_NAMED_ROWS = 3


class _Labels(Enum):
    """What stands right of each bar, from the longest form to the shortest."""

    MEASURE_AND_WORDS = auto()
    WORDS = auto()
    MARK = auto()


class TextBars:
    """The lines of the picture in ``width`` cells: the `heading`, one for each of the `rows`, and the `legend`.

    From left to right, a row has its name, its numbers, its bar, and the bar's label. As the width shrinks, first the
    labels lose their words, then columns of numbers go, and last the names are cut."""

    def __init__(self, picture: ChangeBars, width: int) -> None:
        self._picture = picture
        self._axis = picture.axis
        self._width = width
        self._value_width = max(cell_width(bar.value) for bar in picture.bars)
        self._measure_width = max(cell_width(bar.measure) for bar in picture.bars)
        self._labels = self._longest_labels_that_fit()

        room_for_numbers_and_arms = width - self._label_width(self._labels) - len(_CENTRE)
        min_arm = _MIN_ARM if self._labels is _Labels.MARK else _ROOMY_ARM
        self._widths = _column_widths(picture, room_for_numbers_and_arms - 2 * min_arm, longest_name=width // 3)
        self._indent = _total_width(self._widths)
        """Where the slower arm begins."""
        room_for_arm = (room_for_numbers_and_arms - self._indent) // 2
        self._arm = min(max(room_for_arm, _SHORTEST_ARM), _MAX_ARM)

    def _longest_labels_that_fit(self) -> _Labels:
        columns = _column_widths(self._picture, self._width, longest_name=self._width // 3)
        width_without_labels = _total_width(columns) + 2 * _ROOMY_ARM + len(_CENTRE)
        for labels in _Labels:
            if width_without_labels + self._label_width(labels) <= self._width:
                return labels
        return _Labels.MARK

    @property
    def heading(self) -> StyledLine:
        slower, centre, faster = AXIS_TITLES
        if self._arm < len(faster) + len(centre):
            titles = " " * self._arm + centre
        else:
            titles = slower.ljust(self._arm) + centre + faster.rjust(self._arm + 1 - len(centre))
        return [(self._numbers(self._picture.numbers.heading) + titles, "dim")]

    @property
    def rows(self) -> list[StyledLine]:
        pairs = zip(self._picture.numbers.rows, self._picture.bars, strict=True)
        return [self._row(cells, bar) for cells, bar in pairs]

    @property
    def spacer(self) -> StyledLine:
        """A line that may stand between two rows."""
        return [(" " * (self._indent + self._arm) + _CENTRE, "dim")]

    @property
    def legend(self) -> list[StyledLine]:
        """The band's legend with the axis' tick labels, followed by footnotes with the reasons that no row shows."""
        scale = f"{_BAND} {BAND_TITLE}" if self._picture.has_bands else ""
        widest_label = "10× " if self._axis.reach >= 2 else "1.2× "
        min_distance = max(len(widest_label) / self._arm, _MIN_TICK_DISTANCE)
        for place, label in self._axis.ticks(min_distance):
            column = self._indent + self._arm + round(place * self._arm)
            label_start = column - (len(label) - 1) // 2
            scale = f"{scale} ".ljust(label_start) + label
        lines: list[StyledLine] = [[(scale, "dim")]]
        lines += [[(line, "dim")] for line in wrapped(self._hidden_measures_text(), self._width, hang="  ") if line]
        for footnote in self._footnotes():
            lines += [[(line, "warn")] for line in wrapped(footnote, self._width, hang="  ")]
        return lines

    def _hidden_measures_text(self) -> str:
        """Say what the bars show if that differs between the rows, and their labels have no room for it."""
        names_by_measure: dict[str, list[str]] = {}
        for cells, bar in zip(self._picture.numbers.rows, self._picture.bars, strict=True):
            if bar.value and bar.measure:
                names_by_measure.setdefault(bar.measure, []).append(cells[0])
        if self._labels is _Labels.MEASURE_AND_WORDS or len(names_by_measure) < 2:
            return ""
        usual = max(names_by_measure, key=lambda measure: len(names_by_measure[measure]))
        others = [f"{', '.join(names)}: {measure}" for measure, names in names_by_measure.items() if measure != usual]
        return "; ".join([f"bars: {usual}", *others])

    def _footnotes(self) -> Iterator[str]:
        are_reasons_in_rows = self._labels is not _Labels.MARK and not self._picture.has_one_reason
        if are_reasons_in_rows:
            return
        names_by_reason: dict[tuple[str, str], list[str]] = {}
        for cells, bar in zip(self._picture.numbers.rows, self._picture.bars, strict=True):
            if bar.reason and bar.value:  # a row without a value has its reason in place of a bar
                names_by_reason.setdefault((bar.mark, bar.reason), []).append(cells[0])
        for (mark, reason), names in names_by_reason.items():
            if self._picture.has_one_reason:
                rows = "all rows"
            elif len(names) <= _MAX_NAMED_ROWS:
                rows = ", ".join(names)
            else:
                rows = f"{len(names)} rows"
            yield f"{mark} {rows}: {reason}"

    def _row(self, cells: Sequence[str], bar: ChangeBar) -> StyledLine:
        numbers = self._numbers(cells)
        if not bar.value:
            reason = _shortened(f"{bar.mark} {bar.reason}".strip(), self._width - self._indent)
            return [(numbers, "dim"), (reason, bar.tone)]
        drawn = _joined_by_style(_bar_cells(bar, self._axis, self._arm))
        return [(numbers, "plain"), *drawn, *self._label(bar, self._labels)]

    def _numbers(self, cells: Sequence[str]) -> str:
        shown = (_shortened(cells[0], self._widths[0]), *cells[1:])
        return "".join(padded(shown[index], size, align_right=index > 0) + _GAP for index, size in self._widths.items())

    def _label(self, bar: ChangeBar, labels: _Labels) -> StyledLine:
        text = " " + padded(bar.value, self._value_width, align_right=True)
        if bar.mark:
            text += f" {bar.mark}"
        words = bar.reason or bar.verdict
        if words and labels is not _Labels.MARK and not self._picture.has_one_reason:
            text += f" {words}"
        if labels is _Labels.MEASURE_AND_WORDS:
            return [(_GAP + padded(bar.measure, self._measure_width), "dim"), (text, bar.tone)]
        return [(text, bar.tone)]

    def _label_width(self, labels: _Labels) -> int:
        """Return the width of the widest label in this form."""
        widest = 0
        for bar in self._picture.bars:
            if bar.value:
                widest = max(widest, sum(cell_width(text) for text, _ in self._label(bar, labels)))
        return widest


def _joined_by_style(cells: StyledLine) -> StyledLine:
    """Join neighbouring cells of one style into one text."""
    joined: StyledLine = []
    for style, neighbours in groupby(cells, itemgetter(1)):
        joined.append(("".join(glyph for glyph, _ in neighbours), style))
    return joined


def _total_width(column_widths: Mapping[int, int]) -> int:
    return sum(size + len(_GAP) for size in column_widths.values())


def _column_widths(picture: ChangeBars, room: int, longest_name: int) -> dict[int, int]:
    """Return the widths of the columns that fit, by their index. Column 0 has the rows' names. It is wider than
    ``longest_name`` only if the other columns leave room to spare."""
    table = picture.numbers
    columns = zip(table.heading, *table.rows, strict=True)
    widths = {index: max(map(cell_width, column)) for index, column in enumerate(columns)}
    whole_name = widths[0]
    widths[0] = min(whole_name, longest_name)
    for title in table.optional_columns:
        if title in table.heading and _total_width(widths) > room:
            del widths[table.heading.index(title)]
    spare = room - _total_width(widths)  # negative if the names must be cut further
    widths[0] = min(whole_name, max(widths[0] + spare, _MIN_NAME_WIDTH))
    return widths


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
