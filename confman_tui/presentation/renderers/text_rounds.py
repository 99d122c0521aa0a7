"""Lays out a drill's rounds as text: each row of their table with its bar of phases, all on one time scale.

round  node   winner  write downtime  client stall  0 s          1.82 s
1      :6100  :6200             1.78          1.99  ░░░░░░░░░░░░░░░░░▓█  1.74 + 0.01 + 0.07
2      :6200  :6300             1.25          1.40  ▒▒▒▒▒▒▒▒▒▒▒▒█        ? + ? + 0.04
"""

from collections.abc import Iterable
from itertools import chain, repeat

from confman_tui.presentation.graphs.round_bars import ElectionPhaseKind, RoundBar, RoundBars
from confman_tui.presentation.tables.table import Table
from confman_tui.presentation.tables.terminal import Style, StyledLine, Tone, cell_width, packed, padded

PHASE_GLYPHS = {
    ElectionPhaseKind.DETECTION: "░",
    ElectionPhaseKind.ELECTION: "▒",
    ElectionPhaseKind.VOTING: "▓",
    ElectionPhaseKind.FIRST_WRITE: "█",
}
_PHASE_STYLES: dict[ElectionPhaseKind, Style] = {
    ElectionPhaseKind.DETECTION: "plain",
    ElectionPhaseKind.ELECTION: "plain",
    ElectionPhaseKind.VOTING: "title",
    ElectionPhaseKind.FIRST_WRITE: "good",
}
_GAP = "  "
_MIN_BAR_WIDTH = 12


def round_lines(table: Table, bars: RoundBars, width: int) -> list[StyledLine]:
    """Return the table's heading and rows with the bars beside them or, in a narrow terminal, below them."""
    if not (table.rows and any(bar.phases or bar.remark for bar in bars.by_label.values())):
        return table.styled_lines(width)
    texts = table.lines(width)
    table_width = max(map(cell_width, texts))
    if width - table_width - len(_GAP) >= _MIN_BAR_WIDTH + _widest_remark(bars):
        return _lines_with_bars(table, texts, bars, width)
    of_rounds = [row[:1] for row in table.rows if row[0] in bars.by_label]
    labels = Table("", table.heading[:1], of_rounds, tones=table.tones)
    return [*table.styled_lines(width), *_lines_with_bars(labels, labels.lines(width), bars, width)]


def _lines_with_bars(table: Table, texts: list[str], bars: RoundBars, width: int) -> list[StyledLine]:
    """Add a bar to each of ``texts``, the table's lines, and a legend below them.

    A bar is followed by its phases' seconds, such as ``1.74 + 0.01 + 0.07``, if that leaves the bars twice their
    minimum width. Otherwise it is followed only by its remark on a missing phase, if it has one; the seconds show that
    as ``?``. A round without phases has a remark in place of its bar, such as ``no election``. Rows of statistics get
    nothing.
    """
    indent = max(map(cell_width, texts)) + len(_GAP)
    bar_width = max(1, width - indent - _widest_remark(bars))
    seconds_width = max(len(_GAP + bar.seconds_text) for bar in bars.by_label.values())
    has_seconds = width - indent - seconds_width >= 2 * _MIN_BAR_WIDTH
    if has_seconds:
        bar_width = width - indent - seconds_width

    heading, *rows = texts
    scale = "0 s" + f"{bars.longest_s:.2f} s".rjust(bar_width - len("0 s")) if bars.longest_s else ""
    lines: list[StyledLine] = [[((padded(heading, indent) + scale).rstrip(), "dim")]]
    tones: Iterable[Tone] = chain(table.tones, repeat("plain"))
    for text, cells, tone in zip(rows, table.rows, tones, strict=False):
        bar = bars.by_label.get(cells[0])
        if bar is None or not (bar.phases or bar.remark):
            lines.append([(text, tone)])
            continue
        drawn = _drawn(bar, bar_width / (bars.longest_s or 1.0), bar_width)
        if not bar.phases:
            drawn.append((bar.remark, "dim"))
        elif has_seconds:
            padding = " " * (bar_width - sum(len(part) for part, _ in drawn))
            drawn.append((padding + _GAP + bar.seconds_text, "plain"))
        elif bar.remark:
            drawn.append((f" {bar.remark}", "dim"))
        lines.append([(padded(text, indent), tone), *drawn])
    return lines + _legend(bars, width)


def _widest_remark(bars: RoundBars) -> int:
    """Return the columns that a remark needs after a bar."""
    return max((len(bar.remark) + 1 for bar in bars.by_label.values() if bar.phases and bar.remark), default=0)


def _drawn(bar: RoundBar, cells_per_s: float, bar_width: int) -> StyledLine:
    """Return the bar's cells. Each phase over 0.00 s gets at least one cell, so that a short vote is seen.

    The longest phase is shortened or lengthened to keep the whole bar to scale.
    """
    if not bar.phases:
        return []
    cells = [max(1, round(phase.seconds * cells_per_s)) if phase.seconds else 0 for phase in bar.phases]
    total = min(bar_width, round(bar.phases[-1].end_s * cells_per_s))
    longest = cells.index(max(cells))
    cells[longest] = max(1, cells[longest] + total - sum(cells))
    pairs = zip(bar.phases, cells, strict=True)
    return [(PHASE_GLYPHS[phase.kind] * count, _PHASE_STYLES[phase.kind]) for phase, count in pairs]


def _legend(bars: RoundBars, width: int) -> list[StyledLine]:
    entries = [f"{PHASE_GLYPHS[kind]} {kind}" for kind in bars.kinds]
    if cell_width(_GAP.join(entries)) > width:
        return [[(line, "dim")] for line in packed(entries, width, _GAP)]
    line: StyledLine = []
    for kind in bars.kinds:
        line += [(_GAP if line else "", "dim"), (PHASE_GLYPHS[kind], _PHASE_STYLES[kind]), (f" {kind}", "dim")]
    return [line] if line else []
