"""Chooses the legend in the timeline's border: the marks that are in the picture and don't explain themselves."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from confman_tui.cluster.states import STATE_TEXT, NodeState
from confman_tui.presentation.graphs.gap_reasons import GapReason
from confman_tui.tui.charts.cells import Cells
from confman_tui.tui.charts.gaps import GAP_CELLS, STALL_LABEL, ColumnGaps, downtimes
from confman_tui.tui.charts.graphs import PlotView
from confman_tui.tui.charts.inside_nodes import mark_look
from confman_tui.tui.charts.lanes import STALE_GLYPH
from confman_tui.tui.charts.marks import DOWNTIME_GLYPH, STALL_GLYPH
from confman_tui.tui.charts.palette import LANE_GLYPHS

_OBVIOUS_STATES = frozenset({NodeState.UNKNOWN, NodeState.LEADER, NodeState.FOLLOWER, NodeState.REFUSED})
_MIN_CELLS = 3
"""A state that fills fewer cells is only a step between two others. The cursor names it."""


class LegendEntry(NamedTuple):
    text: str
    role: str = "dim"


def legend_of_marks(
    view: PlotView, lanes: Sequence[Cells], stalls: Sequence[range], gaps: Iterable[ColumnGaps]
) -> list[LegendEntry]:
    """Return the entries, the most important first. ``lanes`` are those of the nodes, ``stalls`` has the columns of
    each stall's band, and ``gaps`` the reasons for each graph's empty columns."""
    entries = []
    if any(view.grid.cells_of(*period) for period in downtimes(view.grid, view.history, view.axis.now)):
        # where nothing writes, as in a watch, the band only shows that there was no leader
        has_outage = view.history.timeline.outages(view.grid.start, view.grid.end, view.axis.now)
        entries.append(LegendEntry(f"{DOWNTIME_GLYPH} {'write downtime' if has_outage else 'no leader'}", "alarm"))
    if stalls and max(map(len, stalls)) < len(STALL_LABEL):
        entries.append(LegendEntry(f"{STALL_GLYPH} client stall", "warn"))
    entries += map(LegendEntry, _lane_texts(view, lanes))
    if any(GapReason.NOT_OBSERVED in reasons for reasons in gaps):
        entries.append(LegendEntry(f"{GAP_CELLS[GapReason.NOT_OBSERVED][0]} {GapReason.NOT_OBSERVED}"))
    return entries


def _lane_texts(view: PlotView, lanes: Sequence[Cells]) -> Iterator[str]:
    history = view.history
    start = view.axis.start
    end = view.axis.end
    cells = Counter(glyph for lane in lanes for glyph, _ in lane)
    if cells[STALE_GLYPH]:
        yield f"{STALE_GLYPH} stale read"
    periods = (period for node in history.nodes for period in history.timeline.roles.states(node, start, end))
    states = {state for _, _, (state, _) in periods} - _OBVIOUS_STATES
    for state in NodeState:
        min_cells = 1 if state is NodeState.STALE_LEADER else _MIN_CELLS
        if state in states and cells[LANE_GLYPHS[state]] >= min_cells:
            yield f"{LANE_GLYPHS[state]} {STATE_TEXT[state]}"
    logged = dict(sorted(map(mark_look, history.inside_nodes.marks(start, end))))
    yield from (f"{glyph} {name}" for glyph, name in logged.items() if cells[glyph])
