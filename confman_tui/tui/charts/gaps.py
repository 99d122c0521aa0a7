"""Explains the empty columns of the dashboard's graphs: finds each one's `GapReason`, and draws and names it.

A column without a value is a "gap". It may be write downtime, a client stall, a time without load, or a time that was
not observed. The newest columns don't count as gaps while their values can still arrive.

In write downtime, the cluster acknowledges no write at all. In a client stall, the load's users are kept waiting.
"""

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
MAX_SAMPLE_DELAY_S = 3.0
MAX_READING_DELAY_S = 11.0
"""How long we wait for the load's next sample, and for a node's next reading, before we draw "not observed"."""


def downtimes(grid: Grid, history: History, now: float) -> Iterator[Period]:
    """Yield each measured write downtime. Also yield each observed period without a leader, unless the writes tell
    about that period: it overlaps a measured downtime, or a write was acknowledged in it."""
    outages = history.timeline.outages(grid.start, grid.end, now)
    for outage in outages:
        yield outage.start, outage.end

    roles = history.timeline.roles
    known_until = min(grid.end, roles.known_until or grid.start)
    for start, end, leader in roles.leader.between(grid.start, known_until):
        if leader is not None:
            continue
        overlaps_outage = any(outage.start < end and start < outage.end for outage in outages)
        if overlaps_outage or history.has_acknowledged_writes(start, end):
            continue
        if roles.is_loss_presumed.at((start + end) / 2):
            continue  # only our polls of the leader failed, which does not prove that it was lost
        # before the first leader, there was no service to interrupt
        had_leader_before = any(earlier_leader for _, _, earlier_leader in roles.leader.between(0.0, start))
        if had_leader_before:
            yield from _observed_parts(history, start, end)


def _observed_parts(history: History, start: float, end: float) -> Iterator[Period]:
    """Yield what is left of the period without the times in which the whole cluster was not observed."""
    for unobserved in history.timeline.unobserved(start, end):
        if unobserved.node:  # only this one node was not observed
            continue
        if start < unobserved.start:
            yield start, unobserved.start
        start = unobserved.end or end
    if start < end:
        yield start, end


def request_gaps(grid: Grid, requests: Sequence[RequestColumn | None], history: History, now: float) -> ColumnGaps:
    """Return the gaps of a graph of the load's requests."""
    before_history = (-math.inf, history.earliest_time or math.inf)
    unobserved = [before_history]
    unobserved += unpolled_periods(history.timeline, grid.start, now)

    known_until = now
    reported_until = history.load_reported_until
    if reported_until is not None:
        if now - reported_until > MAX_SAMPLE_DELAY_S:
            unobserved.append((reported_until, now))
        else:
            known_until = min(reported_until, now)
    known_columns = max(grid.cell_at(known_until), 0)

    slots = []  # a `Slot` is a column in the form that `gap_reasons` takes
    for cell, column in enumerate(requests[:known_columns]):
        start = grid.start + cell * grid.cell_s
        end = start + grid.cell_s
        if column is None:
            slots.append(Slot(start, end))
        else:
            succeeded = bool(column.reads or column.writes)
            slowest_s = column.latencies_us.max / 1e6 if column.latencies_us else 0.0
            slots.append(Slot(start, end, succeeded, slowest_s, column.failed))
    reasons = gap_reasons(slots, history.timeline.waits, downtimes(grid, history, now), unobserved)
    return reasons + [None] * (grid.cells - len(reasons))


def reading_gaps(grid: Grid, series: Sequence[ColumnValues], now: float, known: ColumnGaps = ()) -> ColumnGaps:
    """Return the gaps of a graph of the nodes' readings: not observed, unless ``known`` has another reason."""
    is_empty = [values.count(None) == len(values) for values in zip(*series, strict=True)]
    known = known or [None] * len(is_empty)

    # The columns after the latest reading are no gaps, unless the next reading is overdue.
    columns_with_reading = (cell for cell in range(len(is_empty)) if not is_empty[cell] or known[cell])
    first_awaited = max(columns_with_reading, default=-1) + 1
    waited_s = now - (grid.start + first_awaited * grid.cell_s)
    if waited_s > MAX_READING_DELAY_S:
        first_awaited = grid.cell_at(now)

    gaps: list[GapReason | None] = [None] * len(is_empty)
    for cell in range(min(first_awaited, len(is_empty))):
        if is_empty[cell]:
            gaps[cell] = known[cell] or GapReason.NOT_OBSERVED
    return gaps


def mark_gaps(row: Cells, gaps: ColumnGaps, margin: int) -> None:
    """Mark the gaps in the blank cells of a graph's lowest row, each with its name if there is room."""
    start = margin
    for reason, neighbours in groupby(gaps):
        columns = range(start, start + len(list(neighbours)))
        start = columns.stop
        if reason is None:
            continue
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

    # The stall may begin under a downtime. Its full text goes after that if it fits; else any text goes in the middle.
    top_row = rows[0]
    full_texts = (f" {stall.text} ", stall.text)
    short_texts = (f"stall {stall.seconds:.2f} s", f"stall {stall.seconds:.1f}s", STALL_LABEL)
    after_downtime = next((column for column in columns if not _is_on_downtime(top_row[column])), columns.stop)
    role = "warn bold on stall"
    if not write_label(top_row, range(after_downtime, columns.stop), full_texts, role):
        write_label(top_row, columns, full_texts + short_texts, role)


def _is_on_downtime(cell: Cell) -> bool:
    _, role = cell
    return role.endswith(" on downtime")
