"""Draws the lanes of the cluster's timeline: one for each node, and those of writes, reads and Raft terms."""

import math
from collections.abc import Iterator
from dataclasses import dataclass, field

from rich.cells import cell_len

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.polling_mode import PROBE_IDLE_S
from confman_tui.cluster.states import ALARMING_STATES, NodeState
from confman_tui.core.silence import DEFAULT_POLL_S, MIN_UNOBSERVED_S
from confman_tui.core.text.numbers import format_age, seconds
from confman_tui.presentation.graphs.gap_reasons import GapReason, unpolled_periods
from confman_tui.results.disruptions import Outage
from confman_tui.settings.faults.kinds import ALL_FAULTS
from confman_tui.tui.charts.cells import BAR_GLYPHS, BLANK, Cells, text_cells, write_label
from confman_tui.tui.charts.columns import Grid
from confman_tui.tui.charts.gaps import GAP_CELLS
from confman_tui.tui.charts.graphs import PlotView
from confman_tui.tui.charts.inside_nodes import lane_marks
from confman_tui.tui.charts.palette import FAULT_GLYPH, FAULT_UNDONE_GLYPH, LANE_GLYPHS
from confman_tui.tui.charts.ticks import LinearScale
from confman_tui.tui.text import clean, keep_end, pad
from confman_tui.tui.time_series.reads import ReadStore
from confman_tui.tui.time_series.store import History

NO_WRITES_SENT_GLYPH = "·"
NO_WRITES_SENT_TEXT = " no writes sent "
PROBE_GLYPH, PROBE_TEXT = "◦", "probe writes only"
RUN_GLYPH = "█"
_VIEW_HOLDS_S = MIN_UNOBSERVED_S + DEFAULT_POLL_S
"""A change of a node's state arrives at once, but an unchanged state only with the first poll after a second."""
FRESH_GLYPH, STALE_GLYPH, REFUSED_GLYPH = "▁", "▓", "×"
"""The glyphs in the reads lane for up-to-date, stale and refused reads."""


def adjacent_ranges(cells: list[int]) -> list[tuple[int, int]]:
    """Return (first, one past the last) of each run of adjacent cells."""
    runs: list[tuple[int, int]] = []
    for cell in cells:
        if runs and cell == runs[-1][1]:
            runs[-1] = (runs[-1][0], cell + 1)
        else:
            runs.append((cell, cell + 1))
    return runs


@dataclass(slots=True)
class Lanes:
    """Draws the timeline, and remembers the scale of the writes lane between redraws."""

    scale: LinearScale = field(default_factory=LinearScale)
    writes: bool = True
    """Whether the lane of acknowledged writes is drawn."""
    reads: bool = True
    """Whether the lane of checked reads is drawn, if there are any."""
    expects_reads: bool = False
    """Whether that lane is drawn even before the first read."""
    terms: bool = True
    reads_borrow_lane: bool = False
    """Whether unexpected reads, as in a drill, take the lane of the terms while they are in view, so that no graph
    moves. Without that lane they take the one of the writes, but only while a stale read is in view."""
    only_node: str | None = None
    """If set, the other nodes have no lane."""
    runs: bool = False
    """Whether a lane shows when each run was. Otherwise the first graph has their names."""

    def _has_reads_lane(self, history: History) -> bool:
        return self.reads and (self.expects_reads or history.reads.has_reads)

    def nodes(self, history: History) -> list[str]:
        """Return the nodes that have a lane. Theirs are the first."""
        return [node for node in history.nodes if self.only_node in (None, node)]

    def count(self, history: History) -> int:
        return len(history.nodes) + self.writes + self._has_reads_lane(history) + self.terms + self.runs

    def rows(self, view: PlotView) -> list[tuple[str, str, Cells]]:
        """Return (label, the label's colour role, cells) of each lane.

        The lane of checked reads usually has a row of its own, above the terms. But the dashboard plans its rows before
        a run, and a drill may bring reads that it did not expect. A further row would move all graphs. So with
        `reads_borrow_lane`, such reads replace the last lane: the terms while any read is in view, or else the writes,
        but only for a stale read.
        """
        axis = view.axis
        grid = view.grid
        history = view.history
        names = view.names
        leader = history.timeline.roles.leader.at(min(axis.now, grid.end))
        lanes = [
            (
                names(node),
                "leader bold" if node == leader else "label",
                _node_lane(grid, history, node, leader, axis.now),
            )
            for node in self.nodes(history)
        ]
        if self.runs:
            lanes.append(("load", "dim", _runs_lane(grid, history, axis.now)))
        if self.writes:
            lanes.append(("writes", "dim", self._writes_lane(view)))
        if self.terms:
            lanes.append(("term", "dim", _term_lane(grid, history, names)))
        if self._has_reads_lane(history):
            reads = reads_lane(grid, history.reads)
            has_stale = any(seen.stale for seen in history.reads.per_cell(grid.start, grid.cell_s, grid.cells))
            if self.expects_reads or not self.reads_borrow_lane:
                lanes.insert(len(lanes) - self.terms, ("reads", "dim", reads))
            elif has_stale or (self.terms and set(reads) != {BLANK}):
                lanes[-1] = ("reads", "dim", reads)
        return lanes

    def _writes_lane(self, view: PlotView) -> Cells:
        axis = view.axis
        grid = view.grid
        history = view.history
        counts = history.acks_per_cell(grid.start, grid.cell_s, grid.cells)
        current = grid.cell_at(axis.now)
        if 0 <= current < grid.cells:
            # The present cell: once enough of it has passed, it is shown as if it continued in the same way.
            part = (axis.now - grid.start) / grid.cell_s - current
            counts[current] = counts[current] / part if part > 0.4 else 0.0
        rate = max(counts, default=0.0) / grid.cell_s
        top = self.scale.fit(rate, 10, axis.now) * grid.cell_s
        heights = (min(math.ceil(count / top * 8 - 1e-9), 8) for count in counts)
        cells = [(BAR_GLYPHS[height], "writes") if height > 0 else BLANK for height in heights]
        _mark_cells_without_writes(cells, grid, history.earliest_time, axis.now)
        outages = history.timeline.outages(grid.start, grid.end, axis.now)
        for outage in outages:
            for cell in grid.cells_of(outage.start, outage.end):
                cells[cell] = BLANK
        _mark_probe_writes(cells, view)
        for outage in outages:
            write_label(cells, grid.cells_of(outage.start, outage.end), _outage_labels(outage), "downtime-label bold")
        return cells


def _outage_labels(outage: Outage) -> tuple[str, ...]:
    """Return the labels, the longest first. While an outage lasts, only the verdict line has its length so far."""
    if outage.lasting:
        return " write downtime ", " downtime "
    length = seconds(outage.seconds)
    return f" write downtime {length} ", f" downtime {length} ", length, f"{outage.seconds:.1f}s"


def label_width(names: NodeNames, width: int) -> int:
    """Return the width of the label column, including the space after it."""
    longest = max(map(cell_len, names.by_url.values()), default=0)
    return min(max(longest, len("writes")), max(width * 2 // 5, 6)) + 1


def fit_label(text: str, width: int) -> str:
    """Pad or cut a label to ``width`` cells; a long label keeps its end, which has the port."""
    return pad(keep_end(clean(text), width - 1), width)


def _node_lane(grid: Grid, history: History, node: str, leader: str | None, now: float) -> Cells:
    """Draw a node's states. Only the latest reign of ``leader`` is highlighted."""
    periods = history.timeline.roles.states(node, grid.start, min(grid.end, now), held_s=_VIEW_HOLDS_S)
    reigns = [begin for begin, _, (state, _) in periods if state is NodeState.LEADER]
    highlighted = reigns[-1] if reigns and node == leader else None
    cells = [BLANK] * grid.cells
    weights = [0.0] * grid.cells
    for begin, end, (state, _) in periods:
        look = LANE_GLYPHS[state], "leader on reign" if begin == highlighted else _state_colour_role(state)
        first = (begin - grid.start) / grid.cell_s
        last = (end - grid.start) / grid.cell_s
        # A short outage must be seen even in a cell that was fine for most of its time.
        favour = 4.0 if state in ALARMING_STATES else 1.5 if state in (NodeState.LEADER, NodeState.NOT_READY) else 1.0
        for cell in range(max(math.floor(first), 0), min(math.ceil(last), grid.cells)):
            weight = (min(last, cell + 1) - max(first, cell)) * favour
            if weight > weights[cell]:
                weights[cell] = weight
                cells[cell] = look
    for period in unpolled_periods(history.timeline, grid.start, grid.end):
        for cell in grid.cells_of(*period):
            cells[cell] = GAP_CELLS[GapReason.NOT_OBSERVED]
    for at, glyph, role in _node_marks(grid, history, node):
        cell = min(max(grid.cell_after(at), 0), grid.cells - 1)
        cells[cell] = (glyph, role)
    return cells


def _node_marks(grid: Grid, history: History, node: str) -> Iterator[tuple[float, str, str]]:
    """Yield (time, glyph, colour role) of the marks on a node's lane; a later mark covers an earlier one."""
    logged = history.inside_nodes.marks(grid.start, grid.end)
    yield from lane_marks((line for line in logged if line.node == node), grid.cell_s)
    for stale in history.reads.stale_reads(grid.start, grid.end):
        if stale.node == node:
            yield stale.at, STALE_GLYPH, "alarm"
    for fault in history.timeline.faults_between(grid.start, grid.end):
        if node in fault.nodes and fault.kind in ALL_FAULTS:
            yield fault.at, FAULT_GLYPH, "warn bold"
        elif node in fault.nodes:
            yield fault.at, FAULT_UNDONE_GLYPH, "good bold"


def _state_colour_role(state: NodeState) -> str:
    if state is NodeState.STALE_LEADER:
        return "alarm"
    if state in ALARMING_STATES:
        return "down"
    return "good" if state in (NodeState.LEADER, NodeState.ELECTED) else "dim"


def _mark_cells_without_writes(cells: Cells, grid: Grid, since: float | None, now: float) -> None:
    """Mark the cells in which no write was sent, so that they look neither like an outage nor like success. An idle
    cluster gets one probe write a second, so shorter gaps after an acknowledged write are drawn as success."""
    if since is None:
        return
    probe_cells = math.ceil(PROBE_IDLE_S * 1.5 / grid.cell_s)
    begin = max(grid.cell_at(since), 0)
    end = min(grid.cell_at(now), grid.cells)
    last: int | None = None
    silent: list[int] = []
    for cell in range(begin, end):
        if cells[cell] != BLANK:
            last = cell
        elif last is not None and cell - last < probe_cells:
            cells[cell] = (BAR_GLYPHS[1], "writes")
        else:
            cells[cell] = (NO_WRITES_SENT_GLYPH, "dim")
            silent.append(cell)
    for start, after in adjacent_ranges(silent):
        write_label(cells, range(start + 1, after - 1), [NO_WRITES_SENT_TEXT], "dim")


def _mark_probe_writes(cells: Cells, view: PlotView) -> None:
    """Replace the bars of acknowledged writes where none was a user's. Until the load has reported a second, its users
    are taken to go on as before, unless a downtime came between."""
    grid = view.grid
    reported = view.history.load_reported_until
    awaited = grid.cells if reported is None else grid.cell_at(reported)
    # a user's write, too, is drawn until the next one is due
    reach = math.ceil(PROBE_IDLE_S / 2 / grid.cell_s)
    last_by_user = -grid.cells
    probed = []
    has_reported = any(view.requests)
    for cell, column in enumerate(view.requests):
        goes_on = cell >= awaited and cells[cell] != BLANK and (cell - last_by_user <= reach or not has_reported)
        if goes_on or (column is not None and column.writes):
            last_by_user = cell
        elif cells[cell] == BLANK:
            last_by_user = -grid.cells
        elif cells[cell][0] in BAR_GLYPHS and not _is_between_users_writes(view, cell, last_by_user, reach):
            cells[cell] = (PROBE_GLYPH, "text")
            probed.append(cell)
    for first, after in adjacent_ranges(probed):
        write_label(cells, range(first + 1, after - 1), (f" {PROBE_TEXT} ", " probe "), "text")


def _is_between_users_writes(view: PlotView, cell: int, last_by_user: int, reach: int) -> bool:
    """Return whether an acknowledgement is next to a user's write, or only think time separates it from one."""
    following = view.requests[cell + 1 : cell + 2]
    is_thinking = view.requests[cell] is not None and view.request_gaps[cell] is GapReason.NO_LOAD
    return cell - last_by_user <= (3 * reach if is_thinking else 1) or any(one and one.writes for one in following)


def _runs_lane(grid: Grid, history: History, now: float) -> Cells:
    cells = [BLANK] * grid.cells
    for span in history.scenarios(grid.start, grid.end):
        columns = grid.cells_of(span.start, span.end or now)
        for column in columns:
            cells[column] = (RUN_GLYPH, "bar")
        write_label(cells, columns, [clean(span.name)], "bar reverse")
    return cells


def _term_lane(grid: Grid, history: History, names: NodeNames) -> Cells:
    cells = [BLANK] * grid.cells
    spans = history.timeline.roles.term_leaders.between(
        grid.start, min(grid.end, history.timeline.roles.known_until or grid.end)
    )
    for index, (begin, end, (term, leader)) in enumerate(spans):
        role = "leader bold" if index + 1 == len(spans) and leader is not None else "dim"
        # beside the vertical line of the leader change
        changes = history.timeline.roles.leader_changes(begin, end if index + 1 < len(spans) else grid.end)
        at = next(
            (grid.cell_after(change.at) for change in changes if change.term == term), max(grid.cell_at(begin), 0)
        )
        following = grid.cell_at(spans[index + 1][0]) if index + 1 < len(spans) else grid.cells
        texts = [f"{term}"]
        if leader is not None:
            texts.insert(0, f"{term} ★ {clean(names(leader))}")
        for label in (text_cells(text, role) for text in texts):
            # One blank before the next term, but none at the right edge.
            if at + len(label) < following + (index + 1 == len(spans)):
                for column, (glyph, _) in enumerate(label, at):
                    cells[column] = BLANK if glyph == " " else (glyph, role)
                break
    return cells


def reads_lane(grid: Grid, reads: ReadStore) -> Cells:
    """A cell shows stale if any read was stale, refused only if all were."""
    cells = [BLANK] * grid.cells
    stale: list[int] = []
    for cell, seen in enumerate(reads.per_cell(grid.start, grid.cell_s, grid.cells)):
        if seen.stale > 0:
            cells[cell] = (STALE_GLYPH, "alarm")
            stale.append(cell)
        elif seen.fresh > 0:
            cells[cell] = (FRESH_GLYPH, "good")
        elif seen.refused > 0:
            cells[cell] = (REFUSED_GLYPH, "warn")
    for first, after in adjacent_ranges(stale):
        oldest = reads.stalest_read(grid.start + first * grid.cell_s, grid.start + after * grid.cell_s)
        if oldest is None or oldest.age_s is None:
            continue
        age = format_age(oldest.age_s, oldest.uncertainty_s)
        texts = (f" stale by {age} ", f"{oldest.age_s:.2f} s", f"{oldest.age_s:.1f}s")
        write_label(cells, range(first, after), texts, "alarm bold reverse")
    return cells
