"""Lays out a graph's title and legend. The legend tells the series apart, on further rows or in a shorter form."""

from collections.abc import Iterator, Sequence

from rich.cells import cell_len

from confman_tui.tui.charts.cells import BLANK, RULE, Cells, text_cells
from confman_tui.tui.charts.graphs import Plot, Series
from confman_tui.tui.text import clean, fit, keep_end

LINE_GLYPH = "⠒"
_MIN_NAME_WIDTH = 2


def title_rows(plot: Plot, width: int, cursor: int | None, max_rows: int = 1) -> list[Cells]:
    """Return the title and the legend, which has the values in the column ``cursor`` if there is room."""
    title = clean(plot.title, 100)
    # the values at the cursor are those of another moment
    headline = text_cells(f"{plot.headline} ", "strong bold") if plot.headline and cursor is None else []
    for shown_title in (title, fit(title, width // 3)):
        head = (text_cells(f"{fit(shown_title, width - 1)} ", "label") + headline)[:width]
        for entries, limit in _legends(plot, cursor, max_rows, shortest=8 if shown_title is title else _MIN_NAME_WIDTH):
            rows = _packed(entries, width - len(head) - 1, width)
            if len(rows) <= limit:
                return _aligned_right(head, rows, width)
    return _aligned_right(head, rows[:max_rows], width)


def _legends(plot: Plot, cursor: int | None, max_rows: int, shortest: int) -> Iterator[tuple[list[Cells], int]]:
    """Yield (entries, the rows that they may take) of the legend's forms, the best first. The last forms keep only
    the ends of the names, down to ``shortest`` cells."""
    column = plot.legend_column if cursor is None else cursor
    shown = [series for series in plot.series if _needs_entry(plot, series, has_value=column is not None)]
    names = [clean(series.name, 100) for series in shown]

    def entries(names: Sequence[str], column: int | None) -> list[Cells]:
        return [_entry(plot, series, name, column) for series, name in zip(shown, names, strict=True)]

    with_values = entries(names, column)
    yield with_values, 1
    if cursor is not None:
        yield with_values, max_rows
    yield entries(names, None), 1
    yield with_values, min(max_rows, 2)
    yield entries(names, None), max_rows
    for width in range(max(map(cell_len, names), default=0) - 1, shortest - 1, -1):
        yield entries([keep_end(name, width) for name in names], None), max_rows


def _needs_entry(plot: Plot, series: Series, *, has_value: bool) -> bool:
    """Return whether the legend has the series. The title explains a graph's only bars, if no line runs above them."""
    is_only_bar = len(plot.bars) == 1 and series is plot.bars[0]
    if is_only_bar and has_value:
        return True
    return bool(series.name) and not (is_only_bar and not plot.lines and series.role != "dim")


def _entry(plot: Plot, series: Series, name: str, column: int | None) -> Cells:
    glyph = series.glyph or ("■" if any(series is bar for bar in plot.bars) else LINE_GLYPH)
    entry = [(" ", "label"), (glyph, series.role), *text_cells(f" {name}".rstrip(), "label")]
    if column is not None and (value := series.values[column]) is not None:
        entry += text_cells(f" {value:,.0f}" if value >= 100 else f" {value:.3g}", "strong bold")
    return [*entry, (" ", "label")]


def _packed(entries: Sequence[Cells], first_width: int, width: int) -> list[Cells]:
    rows: list[Cells] = [[]]
    room = first_width
    for entry in entries:
        if len(rows[-1]) + len(entry) > room:
            rows.append([])
            room = width
        rows[-1] += entry[:width]
    return rows


def _aligned_right(head: Cells, rows: Sequence[Cells], width: int) -> list[Cells]:
    first, *others = rows
    return [
        head + [RULE] * (width - len(head) - len(first)) + first,
        *([BLANK] * (width - len(row)) + row for row in others),
    ]
