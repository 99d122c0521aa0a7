"""Draws the cluster's timeline as rows of cells: lanes for nodes, writes, reads and Raft terms. The ``_*_lane``
functions return two lists, with each cell's glyph and each cell's colour role (a name in the palette)."""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field

from confman_tui.checks.reads.finding import format_age
from confman_tui.cluster.polling_mode import PROBE_IDLE_S
from confman_tui.cluster.states import ALARMING_STATES, NodeState
from confman_tui.results.formatting import short_seconds
from confman_tui.results.model import Outage
from confman_tui.settings.fault_kinds import ALL_FAULTS
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.charts.palette import FAULT_GLYPH, FAULT_UNDONE_GLYPH, LANE_GLYPHS, term_role
from confman_tui.tui.charts.strips import Row, row_of
from confman_tui.tui.charts.ticks import LinearScale
from confman_tui.tui.history.history import History
from confman_tui.tui.history.reads import ReadStore

_BAR_GLYPHS = " ▁▂▃▄▅▆▇█"
NO_WRITES_SENT_GLYPH = "·"
NO_WRITES_SENT_TEXT = "\u00a0no\u00a0writes\u00a0sent\u00a0"

StyleIndexOf = Callable[[str], int]
"""Returns a colour role's index in the widget's list of styles."""
FRESH_GLYPH, STALE_GLYPH, REFUSED_GLYPH = "▁", "▓", "×"
"""The glyphs in the reads lane for up-to-date, stale and refused reads."""


@dataclass(frozen=True, slots=True)
class Grid:
    """A row of ``cells`` cells of ``cell_s`` seconds each, from the epoch time ``start``. Cells begin at multiples of
    ``cell_s``, so that their content is stable as they scroll."""

    start: float
    cell_s: float
    cells: int

    @classmethod
    def of(cls, axis: TimeAxis, cells: int) -> Grid:
        """Divide the axis into this many cells; the last cell contains the end of the axis."""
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


@dataclass(slots=True)
class Lanes:
    """Draws the timeline, and remembers the scale of the writes lane between redraws."""

    scale: LinearScale = field(default_factory=LinearScale)
    writes: bool = True
    """Whether the lane of acknowledged writes is drawn."""
    _last_view_key: object = None

    def reset_scale(self) -> None:
        self._last_view_key = None

    def rows(
        self,
        axis: TimeAxis,
        history: History,
        names: Mapping[str, str],
        width: int,
        style_of: StyleIndexOf,
        cursor: int | None = None,
        *,
        reads: bool = True,
    ) -> list[Row]:
        """Draw all lanes. ``names`` maps endpoints to display names, ``cursor`` is the index of the cell to highlight,
        and ``reads`` enables the lane of checked reads."""
        labels = label_width(names, width)
        grid = Grid.of(axis, max(width - labels, 1))
        lines = [(fit_label(names.get(node, node), labels), *_node_lane(grid, history, node)) for node in history.nodes]
        if self.writes:
            lines.append((fit_label("writes", labels), *self._writes_lane(grid, axis, history)))
        if reads and history.reads.has_reads:
            lines.append((fit_label("reads", labels), *reads_lane(grid, history.reads)))
        lines.append((fit_label("term", labels), *_term_lane(grid, history, names)))
        return [_styled_lane_row(label, cells, roles, style_of, cursor) for label, cells, roles in lines]

    def _writes_lane(self, grid: Grid, axis: TimeAxis, history: History) -> tuple[list[str], list[str]]:
        counts = history.acks_per_cell(grid.start, grid.cell_s, grid.cells)
        current = grid.cell_at(axis.now)
        if 0 <= current < grid.cells:
            # The present cell: once enough of it has passed, it is shown as if it continued in the same way.
            part = (axis.now - grid.start) / grid.cell_s - current
            counts[current] = counts[current] / part if part > 0.4 else 0.0
        rate = max(counts, default=0.0) / grid.cell_s
        if axis.view_key != self._last_view_key:
            self._last_view_key = axis.view_key
            self.scale.reset()
        top = self.scale.fit(rate, 10, axis.now) * grid.cell_s
        cells = [_BAR_GLYPHS[min(math.ceil(count / top * 8 - 1e-9), 8)] if count > 0 else " " for count in counts]
        roles = ["good"] * grid.cells
        _mark_cells_without_writes(cells, roles, grid, history.earliest_time, axis.now)
        outages = history.timeline.outages(grid.start, grid.end, axis.now)
        for outage in outages:
            for cell in range(*_outage_cells(grid, outage)):
                cells[cell], roles[cell] = "▒", "band"
        for outage in outages:
            length = short_seconds(outage.seconds)
            texts = (f" write downtime {length} ", f" downtime {length} ", length, f"{outage.seconds:.1f}s")
            _label_cells(cells, roles, *_outage_cells(grid, outage), texts, "band")
        return cells, roles


def label_width(names: Mapping[str, str], width: int) -> int:
    """Return the width of the label column, including the space after it."""
    longest = max((len(name) for name in names.values()), default=0)
    return min(max(longest, len("writes")), max(width // 5, 6)) + 1


def fit_label(text: str, width: int) -> str:
    """Pad or cut a label to ``width``; a long label keeps its end, which has the port."""
    shown = "".join(character if character.isprintable() and ord(character) < 0x300 else "?" for character in text)
    room = width - 1
    if len(shown) > room:
        shown = "…" + shown[len(shown) - room + 1 :]
    return shown.ljust(width)


def _styled_lane_row(label: str, cells: list[str], roles: list[str], style_of: StyleIndexOf, cursor: int | None) -> Row:
    solid = None
    if cursor is not None and 0 <= cursor < len(cells):
        if cells[cursor] == " ":
            cells[cursor] = "│"
        roles[cursor] += " reverse"
        solid = style_of(roles[cursor])
    numbers = {role: style_of(role) for role in dict.fromkeys(roles)}
    return row_of([*label, *cells], [style_of("text")] * len(label) + [numbers[role] for role in roles], solid)


def _node_lane(grid: Grid, history: History, node: str) -> tuple[list[str], list[str]]:
    cells, roles = [" "] * grid.cells, ["dim"] * grid.cells
    weights = [0.0] * grid.cells
    for begin, end, (state, term) in history.timeline.roles.states(node, grid.start, grid.end):
        first, last = (begin - grid.start) / grid.cell_s, (end - grid.start) / grid.cell_s
        # A short outage must be seen even in a cell that was fine for most of its time.
        favour = 4.0 if state in ALARMING_STATES else 1.5 if state in (NodeState.LEADER, NodeState.NOT_READY) else 1.0
        for cell in range(max(math.floor(first), 0), min(math.ceil(last), grid.cells)):
            weight = (min(last, cell + 1) - max(first, cell)) * favour
            if weight > weights[cell]:
                weights[cell] = weight
                cells[cell], roles[cell] = LANE_GLYPHS[state], _state_colour_role(state, term)
    for stale in history.reads.stale_reads(grid.start, grid.end):
        if stale.node == node:
            cell = min(max(grid.cell_at(stale.at), 0), grid.cells - 1)
            cells[cell], roles[cell] = STALE_GLYPH, "alarm"
    for fault in history.timeline.faults_between(grid.start, grid.end):
        if node in fault.nodes and 0 <= (cell := grid.cell_at(fault.at)) < grid.cells:
            undone = fault.kind not in ALL_FAULTS
            cells[cell], roles[cell] = (FAULT_UNDONE_GLYPH, "good bold") if undone else (FAULT_GLYPH, "warn bold")
    return cells, roles


def _state_colour_role(state: NodeState, term: int | None) -> str:
    if state in ALARMING_STATES:
        return "alarm"
    if state in (NodeState.NOT_READY, NodeState.UNKNOWN):
        return "dim"
    if state is NodeState.LEADER:
        return "good bold"  # as on the leader's card
    return f"{term_role(term)} bold" if state is NodeState.ELECTED else term_role(term)


def _outage_cells(grid: Grid, outage: Outage) -> tuple[int, int]:
    """Return (first, one past the last) of the cells that are at least half inside the outage; at least one cell."""
    first = math.floor((outage.start - grid.start) / grid.cell_s + 0.5)
    after = max(math.floor((outage.end - grid.start) / grid.cell_s + 0.5), first + 1)
    return max(first, 0), min(after, grid.cells)


def _mark_cells_without_writes(cells: list[str], roles: list[str], grid: Grid, since: float | None, now: float) -> None:
    """Mark the cells in which no write was sent, so that they look neither like an outage nor like success. An idle
    cluster gets one probe write a second, so shorter gaps after an acknowledged write are drawn as success."""
    if since is None:
        return
    probe_cells = math.ceil(PROBE_IDLE_S * 1.5 / grid.cell_s)
    begin, end = max(grid.cell_at(since), 0), min(grid.cell_at(now), grid.cells)
    last: int | None = None
    silent: list[int] = []
    for cell in range(begin, end):
        if cells[cell] != " ":
            last = cell
        elif last is not None and cell - last < probe_cells:
            cells[cell] = _BAR_GLYPHS[1]
        else:
            cells[cell], roles[cell] = NO_WRITES_SENT_GLYPH, "dim"
            silent.append(cell)
    for start, after in adjacent_ranges(silent):
        at = (start + after - len(NO_WRITES_SENT_TEXT)) // 2
        if after - start >= len(NO_WRITES_SENT_TEXT) + 2:
            cells[at : at + len(NO_WRITES_SENT_TEXT)] = NO_WRITES_SENT_TEXT


def _label_cells(cells: list[str], roles: list[str], first: int, after: int, texts: Sequence[str], role: str) -> None:
    """Centre the first of ``texts`` that fits in ``cells[first:after]``, so that no other cell is covered. The label
    is drawn in reverse video, so that the range looks like one solid block, blanks included."""
    text = next((text for text in texts if len(text) <= after - first), "")
    for cell, character in enumerate(text.replace(" ", "\u00a0"), first + (after - first - len(text)) // 2):
        cells[cell], roles[cell] = character, f"{role} bold reverse"


def _term_lane(grid: Grid, history: History, names: Mapping[str, str]) -> tuple[list[str], list[str]]:
    cells, roles = [" "] * grid.cells, ["dim"] * grid.cells
    spans = history.timeline.roles.term.between(
        grid.start, min(grid.end, history.timeline.roles.known_until or grid.end)
    )
    for index, (begin, _, term) in enumerate(spans):
        at = max(grid.cell_at(begin), 0)
        following = grid.cell_at(spans[index + 1][0]) if index + 1 < len(spans) else grid.cells
        leader = history.timeline.roles.leader_of.get(term)
        texts = [f"{term}"]
        if leader is not None:
            texts.insert(0, f"{term} ★ {fit_label(names.get(leader, leader), 25).rstrip()}")
        for text in texts:
            # One blank before the next term, but none at the right edge.
            if at + len(text) < following + (index + 1 == len(spans)):
                for offset, character in enumerate(text):
                    cells[at + offset], roles[at + offset] = character, f"{term_role(term)} bold"
                break
    return cells, roles


def reads_lane(grid: Grid, reads: ReadStore) -> tuple[list[str], list[str]]:
    """Return the cells' (glyphs, colour roles). A cell shows stale if any read was stale, refused only if all were."""
    cells, roles = [" "] * grid.cells, ["dim"] * grid.cells
    stale: list[int] = []
    for cell, seen in enumerate(reads.per_cell(grid.start, grid.cell_s, grid.cells)):
        if seen.stale > 0:
            cells[cell], roles[cell] = STALE_GLYPH, "alarm"
            stale.append(cell)
        elif seen.fresh > 0:
            cells[cell], roles[cell] = FRESH_GLYPH, "good"
        elif seen.refused > 0:
            cells[cell], roles[cell] = REFUSED_GLYPH, "warn"
    for first, after in adjacent_ranges(stale):
        oldest = reads.stalest_read(grid.start + first * grid.cell_s, grid.start + after * grid.cell_s)
        if oldest is None or oldest.age_s is None:
            continue
        age = format_age(oldest.age_s, oldest.uncertainty_s)
        texts = (f" stale by {age} ", f"{oldest.age_s:.2f} s", f"{oldest.age_s:.1f}s")
        _label_cells(cells, roles, first, after, texts, "alarm")
    return cells, roles
