"""Computes which panes the dashboard shows at a terminal size, and how many rows each gets."""

from __future__ import annotations

from dataclasses import dataclass, replace
from enum import StrEnum
from math import ceil

MIN_WIDTH, MIN_HEIGHT = 60, 20
"""Below this size only the header, the timeline and the running scenario's row are shown."""

SIDE_BY_SIDE_WIDTH = 110
"""From this width on, graphs are side by side, and so are table and log."""

FULL_CARD_WIDTH = 26
LINE_CARD_WIDTH = 52
CHIP_CARD_WIDTH = 19
LARGE_WIDTH, LARGE_HEIGHT = 160, 46
"""From this terminal size on, the latency histogram and the recent elections get panes of their own."""
ELECTION_ROWS = 5
"""Height of the pane of the last elections, border included."""
MIN_LOG_ROWS = 4
"""Minimum height of the event log, border included."""
MIN_GRAPH_ROWS = 6
TABLE_ROWS, PREFERRED_GRAPH_ROWS = 6, 13
"""The table scrolls beyond `TABLE_ROWS` scenarios, unless the graphs can keep `PREFERRED_GRAPH_ROWS` rows."""
TWO_GRAPHS_MIN_WIDTH = 80

CARD_METRICS_MIN_WIDTH = 120
CARD_METRICS_MIN_GRAPH_ROWS = 12


class CardStyle(StrEnum):
    """A node card's form: a box, one line, a chip (only glyph, name and state, for many nodes), or no card."""

    FULL = "full"
    LINE = "line"
    CHIP = "chip"
    NONE = "none"


@dataclass(frozen=True, slots=True)
class LayoutPlan:
    """The dashboard's layout. An int field named after a pane is its height in rows, border included; 0 hides it."""

    header: int
    cards: int
    card_style: CardStyle
    card_columns: int
    card_lines: int
    """Height of one node card in rows, border included."""
    timeline: int
    framed: bool
    """Whether the timeline and the graphs have borders."""
    graphs: int
    graph_count: int
    """How many graphs are shown at once: 0, 1, 2 or, in `watch`, 4."""
    graphs_side_by_side: bool
    table: int
    """Rows of the scenario table; if 0, only the running scenario is shown, in `running_row` rows."""
    running_row: int
    log: int
    log_beside: bool
    """Whether the log is next to the scenario table instead of below it."""
    last_event: int
    """Rows for the latest log line, which stands in for a hidden log: 0 or 1."""
    key_bar: int
    elections: int = 0
    histogram: bool = False
    thresholds: int = 0

    @property
    def table_and_log_rows(self) -> int:
        return max(self.table, self.log) if self.log_beside else self.table + self.log


def plan_layout(width: int, height: int, node_count: int, scenario_count: int) -> LayoutPlan:
    node_count = max(1, node_count)
    if width < MIN_WIDTH or height < MIN_HEIGHT:
        return _tiny_plan(height, node_count)
    style, columns, card_lines = _card_layout(width, height, node_count)
    cards = card_lines * ceil(node_count / columns)
    framed = height >= 24
    timeline = node_count + 2 + (2 if framed else 0)
    beside = width >= SIDE_BY_SIDE_WIDTH
    keys = 1 if height < 32 or beside else 2
    header = 2
    fixed = header + cards + timeline + keys
    min_graph = MIN_GRAPH_ROWS + (2 if framed else 0)
    table = min(scenario_count, TABLE_ROWS) + 4
    min_log = 0 if beside else 5
    if height - fixed - table - min_log >= min_graph + 1:
        left = height - fixed - table - min_log
        roomy = width >= LARGE_WIDTH and height >= LARGE_HEIGHT and left - ELECTION_ROWS >= 2 * MIN_GRAPH_ROWS
        elections = ELECTION_ROWS if roomy else 0
        left -= elections
        grown = max(0, (left - 18) // 3, min(scenario_count - TABLE_ROWS, left - PREFERRED_GRAPH_ROWS))
        if not beside:
            extra = max(0, min(grown, scenario_count - TABLE_ROWS))
            table, left, grown = table + extra, left - extra, grown - extra
        graphs = left - grown
        log = table + grown if beside else min_log + grown
        count = 2 if beside or graphs >= 2 * (min_graph + 2) else 1
        return LayoutPlan(
            header, cards, style, columns, card_lines, timeline, framed, graphs, count, beside,
            table + grown if beside else table, 0, log, beside, 0, keys, elections, roomy,
        )  # fmt: skip
    running = 2
    left = height - fixed - running - 1
    if left >= min_graph:
        return LayoutPlan(
            header, cards, style, columns, card_lines, timeline, framed, left, 2 if beside else 1, beside,
            0, running, 0, False, 1, keys,
        )  # fmt: skip
    log = left + 1 if left >= 4 else 0
    last_event = 0 if log else 1
    return LayoutPlan(
        header, cards, style, columns, card_lines, timeline, framed, 0, 0, beside,
        0, running, log, False, last_event, keys,
    )  # fmt: skip


def watch_plan(width: int, height: int, nodes: int, members: int = 0) -> LayoutPlan:
    """Return the ``watch`` command's layout. If ``members`` is 0 (unknown), node cards replace the member table."""
    base = plan_layout(width, height, nodes, 0)
    if not base.cards:
        return replace(base, running_row=0, last_event=min(base.running_row, 1))
    left = height - base.header - base.key_bar - 1
    cards = min(members + 3, left) if members else base.cards
    timeline = base.timeline - 1 if cards + base.timeline - 1 <= left else 0
    left += 1 - cards - timeline
    graph, columns = MIN_GRAPH_ROWS + 2, 2 if width >= TWO_GRAPHS_MIN_WIDTH else 1
    rows = 2 if left >= 2 * graph + MIN_LOG_ROWS else 1 if left > graph else 0
    elections = ELECTION_ROWS if left >= rows * (graph + 1) + ELECTION_ROWS + MIN_LOG_ROWS else 0
    left -= elections
    log = max(MIN_LOG_ROWS, left // 4 if rows else left) if left >= rows * graph + MIN_LOG_ROWS else 0
    return replace(
        base,
        cards=cards,
        timeline=timeline,
        graphs=left - (log or 1) if rows else 0,
        graph_count=rows * columns,
        graphs_side_by_side=columns > 1,
        table=0,
        running_row=0,
        log=log,
        log_beside=False,
        last_event=int(not log),
        elections=elections,
        histogram=False,
    )


def with_table(base: LayoutPlan) -> LayoutPlan:
    """Return the layout with the scenario table in place of the graphs, for a small terminal."""
    rows = base.graphs + base.running_row + base.last_event
    return replace(base, graphs=0, graph_count=0, table=rows, running_row=0, last_event=0)


def with_reads(base: LayoutPlan) -> LayoutPlan:
    """Return the layout with a timeline row for the stale-read check, if the graphs or the log can spare a row."""
    if base.graph_count and base.graphs > MIN_GRAPH_ROWS:
        return replace(base, graphs=base.graphs - 1, timeline=base.timeline + 1)
    if base.log > MIN_LOG_ROWS:
        return replace(base, log=base.log - 1, timeline=base.timeline + 1)
    return base


def with_metrics(base: LayoutPlan, width: int) -> LayoutPlan:
    """Return the layout with a metrics line on the node cards, if ``width`` allows and they are in one row."""
    if width < CARD_METRICS_MIN_WIDTH or base.cards != base.card_lines or base.graphs < CARD_METRICS_MIN_GRAPH_ROWS:
        return base
    return replace(base, cards=base.cards + 1, card_lines=base.card_lines + 1, graphs=base.graphs - 1)


def with_thresholds(base: LayoutPlan) -> LayoutPlan:
    """Return the layout with a row for thresholds, taken from the graphs, the log or the last-event line."""
    if base.graph_count:
        return replace(base, graphs=base.graphs - 1, thresholds=1)
    if base.log > MIN_LOG_ROWS:
        return replace(base, log=base.log - 1, thresholds=1)
    if base.log:
        return replace(base, log=0, last_event=1, thresholds=1)
    return replace(base, last_event=0, thresholds=1) if base.last_event else base


def with_readable_graphs(base: LayoutPlan, taken_rows: int) -> LayoutPlan:
    """Give spare table rows to graphs that are too short, allowing for ``taken_rows`` that they lose to other panes."""
    spare = base.table - (TABLE_ROWS + 4) if base.log_beside else 0
    moved = max(0, min(spare, PREFERRED_GRAPH_ROWS - 1 + taken_rows - base.graphs))
    return replace(base, graphs=base.graphs + moved, table=base.table - moved, log=base.log - moved)


def _card_layout(width: int, height: int, nodes: int) -> tuple[CardStyle, int, int]:
    """Return the node cards' (style, number of columns, rows per card)."""
    columns = _balanced_columns(nodes, width // FULL_CARD_WIDTH)
    lines = 5 if height >= 48 else 4
    even = nodes > 3 or columns == nodes
    if columns and even and height >= 34 and ceil(nodes / columns) * lines <= max(lines, height // 5):
        return CardStyle.FULL, columns, lines
    columns = max(1, _balanced_columns(nodes, width // LINE_CARD_WIDTH))
    if ceil(nodes / columns) <= max(3, height // 8):
        return CardStyle.LINE, columns, 1
    return CardStyle.CHIP, max(1, _balanced_columns(nodes, width // CHIP_CARD_WIDTH)), 1


def _balanced_columns(nodes: int, max_columns: int) -> int:
    if max_columns < 1:
        return 0
    return ceil(nodes / ceil(nodes / min(max_columns, nodes)))


def _tiny_plan(height: int, nodes: int) -> LayoutPlan:
    header = 2 if height >= nodes + 5 else 1
    timeline = max(0, min(nodes + 2, height - header - 1))
    left = height - header - timeline
    running = min(2, left)
    keys = 1 if left - running >= 1 else 0
    return LayoutPlan(header, 0, CardStyle.NONE, 1, 0, timeline, False, 0, 0, False, 0, running, 0, False, 0, keys)
