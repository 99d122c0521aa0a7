"""Explains the empty columns of the dashboard's graphs: finds each one's `GapReason`, and draws and names it."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from itertools import groupby

from confman_tui.presentation.graphs.gap_reasons import GapReason, Slot, gap_reasons, unpolled_periods
from confman_tui.results.timeline.waits import Period, Stall
from confman_tui.tui.charts.cells import BLANK, Cell, Cells, write_label
from confman_tui.tui.charts.columns import ColumnValues, Grid, RequestColumn
from confman_tui.tui.charts.marks import DOWNTIME_GLYPH, STALL_GLYPH, shade
from confman_tui.tui.time_series.store import History

ColumnGaps = Sequence[GapReason | None]
"""Why each column of a `Grid` is empty; None where it has a value, or its value is yet to come."""
GAP_CELLS: dict[GapReason, Cell] = {
    GapReason.DOWNTIME: (DOWNTIME_GLYPH, "shade on downtime"),
    GapReason.STALL: (STALL_GLYPH, "stall-shade on stall"),
    GapReason.NO_LOAD: ("·", "dim"),
    GapReason.NOT_OBSERVED: ("/", "dim"),
}
STALL_LABEL = "stall"
MAX_SAMPLE_DELAY_S, MAX_READING_DELAY_S = 3.0, 11.0
"""For how long the load's next sample, or the next reading of a node, is awaited before its time is not observed."""


def downtimes(grid: Grid, history: History, now: float) -> Iterator[Period]:
    """Yield each write downtime, and each observed period without a leader about which the writes say nothing."""
    outages = history.timeline.outages(grid.start, grid.end, now)
    yield from ((outage.start, outage.end) for outage in outages)
    roles = history.timeline.roles
    for start, end, leader in roles.leader.between(grid.start, min(grid.end, roles.known_until or grid.start)):
        if leader is not None or any(outage.start < end and start < outage.end for outage in outages):
            continue
        if history.has_acknowledged_writes(start, end) or roles.is_loss_presumed.at((start + end) / 2):
            continue
        # before the first leader, there was no service to interrupt
        if any(earlier for _, _, earlier in roles.leader.between(0.0, start)):
            for blind in history.timeline.unobserved(start, end):
                if not blind.node:
                    if start < blind.start:
                        yield start, blind.start
                    start = blind.end or end
            if start < end:
                yield start, end


def request_gaps(grid: Grid, requests: Sequence[RequestColumn | None], history: History, now: float) -> ColumnGaps:
    unobserved = [(-math.inf, history.earliest_time or math.inf)]
    known_until = now
    unobserved += unpolled_periods(history.timeline, grid.start, now)
    if (reported := history.load_reported_until) is not None:
        if now - reported > MAX_SAMPLE_DELAY_S:
            unobserved.append((reported, now))
        else:
            known_until = min(reported, now)
    slots = []
    for cell, column in enumerate(requests[: max(grid.cell_at(known_until), 0)]):
        start = grid.start + cell * grid.cell_s
        if column is None:
            slots.append(Slot(start, start + grid.cell_s))
        else:
            slowest_s = column.latencies_us.max / 1e6 if column.latencies_us else 0.0
            slots.append(
                Slot(start, start + grid.cell_s, bool(column.reads or column.writes), slowest_s, column.failed)
            )
    reasons = gap_reasons(slots, history.timeline.waits, downtimes(grid, history, now), unobserved)
    return reasons + [None] * (grid.cells - len(reasons))


def reading_gaps(grid: Grid, series: Sequence[ColumnValues], now: float, known: ColumnGaps = ()) -> ColumnGaps:
    """Return the gaps of a graph of the nodes' readings: not observed, unless ``known`` has another reason."""
    empty = [values.count(None) == len(values) for values in zip(*series, strict=True)]
    reasons = [known[cell] if known else None for cell in range(len(empty))]
    last = max((cell for cell, is_empty in enumerate(empty) if not is_empty or reasons[cell]), default=-1)
    is_awaited = now - (grid.start + (last + 1) * grid.cell_s) <= MAX_READING_DELAY_S
    after = last + 1 if is_awaited else grid.cell_at(now)
    return [
        (reason or GapReason.NOT_OBSERVED) if is_empty and cell < after else None
        for cell, (is_empty, reason) in enumerate(zip(empty, reasons, strict=True))
    ]


def mark_gaps(row: Cells, gaps: ColumnGaps, margin: int) -> None:
    """Mark the gaps in the blank cells of a graph's lowest row, each with its name if there is room."""
    start = margin
    for reason, same in groupby(gaps):
        columns = range(start, start := start + len([*same]))
        if reason is not None:
            blank = [column for column in columns if row[column] == BLANK]
            for column in blank:
                row[column] = GAP_CELLS[reason]
            if len(blank) == len(columns) and reason is not GapReason.DOWNTIME:
                write_label(row, columns[1:-1], [f" {reason} "], "dim")


def draw_stall(rows: Sequence[Cells], stall: Stall, columns: range) -> None:
    """Shade the columns of the graphs' ``rows``, and name the stall in the first."""
    if not rows:
        return
    shade(rows, columns, GAP_CELLS[GapReason.STALL])
    texts = (f" {stall.text} ", stall.text, f"stall {stall.seconds:.2f} s", f"stall {stall.seconds:.1f}s", STALL_LABEL)
    after_downtime = next((at for at in columns if not rows[0][at][1].endswith(" on downtime")), columns.stop)
    role = "warn bold on stall"
    if not write_label(rows[0], range(after_downtime, columns.stop), texts[:2], role):
        write_label(rows[0], columns, texts, role)
