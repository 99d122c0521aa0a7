"""Computes which panes the dashboard shows at a terminal size, and how many rows each gets."""

from dataclasses import dataclass, replace
from enum import StrEnum
from math import ceil

from confman_tui.tui.charts.stack import MIN_GRAPH_ROWS

MIN_WIDTH, MIN_HEIGHT = 60, 20
"""Below this size only the header, the timeline, the verdict and the running scenario's row are shown."""

SIDE_BY_SIDE_WIDTH = 110
"""From this width on, the event log is beside the scenario table."""
SIDE_COLUMN_MIN_WIDTH = 160
"""From this width on, the table and the log are in a column beside the timeline."""
SIDE_COLUMN_SHARE, WATCH_COLUMN_SHARE, TABLE_SHARE = (0.38, 64, 96), (0.28, 48, 72), (0.57, 76, 124)
"""The width of that column, also in ``watch``, and of the table beside the log: (share, minimum, maximum in cells)."""

FULL_CARD_WIDTH = 26
LINE_CARD_WIDTH = 52
CHIP_CARD_WIDTH = 19
USUAL_NAME_WIDTH = 6
"""The cards' widths are for names of this many cells, and grow with longer names."""
MIN_LOG_ROWS, PREFERRED_LOG_ROWS = 4, 6
"""Heights of the event log, border included."""
MIN_TABLE_ROWS, MAX_TABLE_ROWS = 5, 10
"""Heights of the scenario table. Its border, the column titles and the line of keys take four."""
TABLE_FRAME_ROWS = 3
"""The table's border and column titles."""
MIN_MENU_ROWS = 6
"""The menu's border, and its entries in several columns."""
RESULT_ROWS = 5
"""The table has room for the results of all default scenarios."""
LIVE_STEP_ROWS = 3
"""The rounds or trials that a small screen lists while a long command runs."""
READABLE_GRAPH_ROWS = 5
MIN_FULL_CARD_ROWS = 4
MAXIMISED_CARD_ROWS = 6
HISTOGRAM_ROWS = 11
SEARCH_GRAPH_ROWS = 11
PREFERRED_GRAPH_ROWS = 13
"""The rows that the graphs keep together, before the table and the log get any."""
GOOD_GRAPH_ROWS = 18
"""The table and the log grow beyond their usual height only with rows that the graphs have in excess of these."""
ROWS_FOR_THIRD_GRAPH = 27
WATCH_GRAPH_ROWS, MAX_WATCH_GRAPHS = 4, 5

CARD_METRICS_MIN_WIDTH = 120


class Pane(StrEnum):
    """A pane that can have the focus, by its name in the key bar."""

    NODES = "nodes"
    TIMELINE = "graphs"
    TABLE = "table"
    EVENTS = "events"


class CardStyle(StrEnum):
    """A node card's form: a box, one line, a chip (only glyph, name and state, for many nodes), or no card."""

    FULL = "full"
    LINE = "line"
    CHIP = "chip"
    NONE = "none"


@dataclass(frozen=True, slots=True)
class Contents:
    """What the dashboard has to show. Nothing here changes with a run, so that no pane moves."""

    nodes: int
    name_width: int = 0
    """The cells of the longest node name."""
    reads_lane: bool = False
    node_metrics: bool = False
    thresholds: bool = False
    step_line: bool = False
    """Whether the header has a line on the running trial or sample."""
    read_only: bool = False
    members: int = 0
    """In read-only monitoring, the rows of the member table; while 0, node cards replace it."""


@dataclass(frozen=True, slots=True)
class LayoutPlan:
    """The dashboard's layout. An int field named after a pane is its height in rows, border included; 0 hides it."""

    header: int
    key_bar: int
    timeline: int
    """The rows of the lanes, the time axis and the border; `graphs` more are between the lanes and the axis."""
    framed: bool = False
    """Whether the timeline has a border."""
    term_lane: bool = True
    cards: int = 0
    card_style: CardStyle = CardStyle.NONE
    card_columns: int = 1
    card_lines: int = 0
    """Height of one node card in rows, border included."""
    graphs: int = 0
    graph_count: int = 0
    """How many graphs are shown at once."""
    search_graph: int = 0
    """Rows of the graph of a running capacity search."""
    verdict: int = 0
    menu: int = 0
    thresholds: int = 0
    table: int = 0
    """Rows of the scenario table; if 0, only the running scenario is shown, in `running_row` rows."""
    running_row: int = 0
    histogram: int = 0
    log: int = 0
    last_event: int = 0
    """Rows for the latest log line, which stands in for a hidden log: 0 or 1."""
    side_column: int = 0
    """The width of the column beside the timeline that holds table, histogram and log; 0 if they are below."""
    table_width: int = 0
    """The table's width if the log is beside it, else 0."""

    @property
    def table_and_log_rows(self) -> int:
        return max(self.table, self.log) if self.table_width else self.table + self.histogram + self.log

    @property
    def visible_scenarios(self) -> int:
        """How many scenarios the table shows at most, within its border and below the column titles."""
        return max(self.table - TABLE_FRAME_ROWS, 0)

    @property
    def rows(self) -> int:
        """The rows that all panes take together."""
        lines = self.verdict + self.menu + self.thresholds + self.running_row + self.last_event
        below = 0 if self.side_column else self.table_and_log_rows
        return self.header + self.cards + self.timeline + self.graphs + self.search_graph + lines + below + self.key_bar


def plan_layout(width: int, height: int, contents: Contents) -> LayoutPlan:
    """Plan the panes of fixed height, then the table and the log if there is room; the graphs get the rest."""
    nodes = max(1, contents.nodes)
    if width < MIN_WIDTH or height < MIN_HEIGHT:
        return _tiny_plan(height, nodes, contents.read_only)
    plan = _fixed_panes(width, height, nodes, contents)
    if height - plan.rows < PREFERRED_GRAPH_ROWS + (0 if width >= SIDE_COLUMN_MIN_WIDTH else MIN_LOG_ROWS):
        plan = _compact(plan, width, height, nodes, contents)
    else:
        plan = _with_table_and_log(plan, width, height, contents)
    return _with_graphs(plan, height - plan.rows, read_only=contents.read_only)


def _with_graphs(plan: LayoutPlan, rows: int, *, read_only: bool = False) -> LayoutPlan:
    """Return the layout with as many graphs as these rows can hold."""
    if rows < MIN_GRAPH_ROWS or not plan.timeline:
        return replace(plan, graphs=0, graph_count=0)
    if read_only:
        rows_per_graph = MIN_GRAPH_ROWS if rows < 4 * WATCH_GRAPH_ROWS else WATCH_GRAPH_ROWS
        return replace(plan, graphs=rows, graph_count=min(rows // rows_per_graph, MAX_WATCH_GRAPHS))
    return replace(plan, graphs=rows, graph_count=3 if rows >= ROWS_FOR_THIRD_GRAPH else min(rows // MIN_GRAPH_ROWS, 2))


def _fixed_panes(width: int, height: int, nodes: int, contents: Contents) -> LayoutPlan:
    """Return the layout of the panes whose height does not depend on the rows that are left.

    These are the header, the cards, the timeline's lanes, the thresholds, the verdict and the key bar. The graphs, the
    table and the log are added later.
    """
    style, columns, card_lines = _card_layout(width, height, contents)
    # A card gets a line for its node's metrics only in a large terminal that has all cards side by side.
    if contents.node_metrics and width >= CARD_METRICS_MIN_WIDTH and columns == nodes and height >= 34:
        card_lines += 1
    framed = height >= 24
    # A lane for each node, and those of the terms, the writes and the checked reads.
    lanes = nodes + 1 + (not contents.read_only) + contents.reads_lane
    return LayoutPlan(
        header=3 if contents.step_line else 2,
        key_bar=1 if height < 32 or width >= SIDE_BY_SIDE_WIDTH else 2,
        timeline=lanes + 1 + (2 if framed else 0),
        framed=framed,
        cards=contents.members + 3 if contents.members else card_lines * ceil(nodes / columns),
        card_style=style,
        card_columns=columns,
        card_lines=card_lines,
        thresholds=int(contents.thresholds),
        verdict=1,
    )


def _with_table_and_log(plan: LayoutPlan, width: int, height: int, contents: Contents) -> LayoutPlan:
    """Add the table and the log: beside the timeline, below it side by side, or one below the other."""
    left = height - plan.rows
    if width >= SIDE_COLUMN_MIN_WIDTH:
        rows = left + plan.timeline + plan.thresholds + plan.verdict
        table = 0 if contents.read_only else min(MAX_TABLE_ROWS, rows - PREFERRED_LOG_ROWS)
        histogram = HISTOGRAM_ROWS if table and rows - table >= 2 * HISTOGRAM_ROWS else 0
        column = _width_by_share(width, WATCH_COLUMN_SHARE if contents.read_only else SIDE_COLUMN_SHARE)
        return replace(plan, table=table, histogram=histogram, log=rows - table - histogram, side_column=column)
    if contents.read_only:
        return replace(plan, log=min(max(MIN_LOG_ROWS, left // 5), MAX_TABLE_ROWS))
    spare = max(min(RESULT_ROWS + TABLE_FRAME_ROWS, left - PREFERRED_GRAPH_ROWS), left - GOOD_GRAPH_ROWS)
    if width >= SIDE_BY_SIDE_WIDTH:
        rows = max(MIN_TABLE_ROWS, min(MAX_TABLE_ROWS, spare))
        return replace(plan, table=rows, log=rows, table_width=_width_by_share(width, TABLE_SHARE))
    table = max(MIN_TABLE_ROWS, min(MAX_TABLE_ROWS, spare - MIN_LOG_ROWS))
    return replace(plan, table=table, log=max(MIN_LOG_ROWS, min(PREFERRED_LOG_ROWS, spare - table)))


def _width_by_share(width: int, share: tuple[float, int, int]) -> int:
    return max(share[1], min(share[2], int(width * share[0])))


def _compact(plan: LayoutPlan, width: int, height: int, nodes: int, contents: Contents) -> LayoutPlan:
    """Replace the table and the log by single lines, and give up further rows until two graphs fit, or all panes do."""
    plan = replace(plan, running_row=0 if contents.read_only else 1, last_event=1)
    if height - plan.rows < PREFERRED_GRAPH_ROWS - 2 and not contents.members:
        columns = max(1, _balanced_columns(nodes, width // _card_width(CHIP_CARD_WIDTH, contents)))
        if (rows := ceil(nodes / columns)) < plan.cards:
            plan = replace(plan, cards=rows, card_style=CardStyle.CHIP, card_columns=columns, card_lines=1)
    if height - plan.rows < PREFERRED_GRAPH_ROWS - 2:
        plan = replace(plan, timeline=plan.timeline - 1, term_lane=False)
    if contents.name_width > USUAL_NAME_WIDTH and not contents.members and height - plan.rows < 2 * MIN_GRAPH_ROWS:
        plan = replace(plan, cards=0)  # the lanes have the names and states too
    if contents.members and plan.rows - plan.verdict - plan.last_event > height:
        plan = replace(plan, timeline=0)
    # a watch has no verdict, and needs its members most
    giving_way = ("verdict", "last_event") if contents.read_only else ("last_event",)
    for pane in (*giving_way, "cards", "timeline"):
        plan = replace(plan, **{pane: max(getattr(plan, pane) - max(plan.rows - height, 0), 0)})
    return plan


def with_borrowed_threshold_row(base: LayoutPlan) -> LayoutPlan:
    """Return the layout with a row for thresholds that had none from the start, if possible not from the graphs."""
    if base.thresholds or not base.graphs:
        return base
    plan = replace(base, thresholds=1)
    if base.last_event:
        return replace(plan, last_event=0)
    if base.side_column or not base.table:
        return replace(plan, graphs=base.graphs - 1)
    return replace(plan, table=base.table - 1, log=base.log - 1 if base.table_width else base.log)


def with_room_for_results(base: LayoutPlan, results: int, height: int) -> LayoutPlan:
    """Return the layout whose table shows this many results, as far as the graphs have rows to give."""
    if results <= base.visible_scenarios or base.side_column:
        return base
    plan = replace(base, running_row=0, graphs=0)
    free = height - plan.rows + base.table
    table = results + TABLE_FRAME_ROWS
    if free - table < READABLE_GRAPH_ROWS:
        free += plan.last_event
        plan = replace(plan, last_event=0)
    if free < MIN_TABLE_ROWS:
        return base
    if free - table < MIN_GRAPH_ROWS:
        table = free
    plan = replace(plan, table=table, log=table if base.table_width else base.log)
    return _with_graphs(plan, free - table)


def with_search_graph(base: LayoutPlan) -> LayoutPlan:
    """Return the layout in which a search's graph has half the rows of the graphs over time, or all if they are few."""
    rows = max(SEARCH_GRAPH_ROWS, base.graphs // 2)
    if base.graphs - rows < READABLE_GRAPH_ROWS:
        rows = base.graphs
    return _with_graphs(replace(base, search_graph=rows), base.graphs - rows)


def with_maximised_pane(base: LayoutPlan, pane: Pane, width: int, height: int, contents: Contents) -> LayoutPlan:
    """Return the layout that has only this pane, the header, the verdict line and the key bar."""
    plan = LayoutPlan(base.header, base.key_bar, timeline=0, verdict=base.verdict)
    rows = height - plan.rows
    match pane:
        case Pane.TABLE:
            return replace(plan, table=rows)
        case Pane.EVENTS:
            return replace(plan, log=rows)
        case Pane.TIMELINE:
            plan = replace(plan, timeline=base.timeline, framed=base.framed, term_lane=base.term_lane)
            return _with_graphs(plan, rows - base.timeline, read_only=contents.read_only)
        case Pane.NODES:
            nodes = max(1, contents.nodes)
            columns = max(1, _balanced_columns(nodes, width // _card_width(FULL_CARD_WIDTH, contents)))
            columns = min(columns, ceil(nodes / max(rows // MAXIMISED_CARD_ROWS, 1)))
            lines = min(MAXIMISED_CARD_ROWS, rows // ceil(nodes / columns))
            if lines < MIN_FULL_CARD_ROWS:
                return replace(plan, cards=rows, card_style=CardStyle.LINE, card_lines=1)
            return replace(plan, cards=rows, card_style=CardStyle.FULL, card_columns=columns, card_lines=lines)


def with_table(base: LayoutPlan) -> LayoutPlan:
    """Return the layout in which the scenario table also has the rows of the graphs."""
    rows = base.table + base.graphs + base.running_row + base.last_event
    log = rows if base.table_width else base.log
    return replace(base, graphs=0, graph_count=0, table=rows, log=log, running_row=0, last_event=0)


def with_menu(base: LayoutPlan) -> LayoutPlan:
    """Return the layout in which the menu of scenarios has the rows of the graphs."""
    return replace(base, graphs=0, graph_count=0, menu=base.graphs)


def before_first_run(base: LayoutPlan) -> LayoutPlan:
    """Return the layout without the panes that only show runs. Their rows go to the graphs, or to the log."""
    if not base.graphs:
        return base
    plan = replace(base, table=0, table_width=0, histogram=0, running_row=0)
    if base.side_column:
        return replace(plan, log=base.table_and_log_rows)
    return replace(plan, graphs=plan.graphs + base.rows - plan.rows)


def with_last_results(base: LayoutPlan, results: int) -> LayoutPlan:
    """Add a table of this many saved results to a layout `before_first_run`.

    In a side column, the log gives the rows. Otherwise the menu does, or its whole place if both don't fit: the table
    has the scenarios' keys too.
    """
    table = min(results + TABLE_FRAME_ROWS, MAX_TABLE_ROWS)
    if not results or base.table:
        return base
    if base.side_column:
        return replace(base, table=table, log=base.log - table)
    if base.menu - table >= MIN_MENU_ROWS:
        return replace(base, table=table, menu=base.menu - table)
    return replace(base, table=base.menu, menu=0) if base.menu >= MIN_TABLE_ROWS else base


def _card_width(usual_width: int, contents: Contents) -> int:
    return usual_width + max(contents.name_width - USUAL_NAME_WIDTH, 0)


def _card_layout(width: int, height: int, contents: Contents) -> tuple[CardStyle, int, int]:
    """Return the node cards' (style, number of columns, rows per card)."""
    nodes = max(1, contents.nodes)
    columns = _balanced_columns(nodes, width // _card_width(FULL_CARD_WIDTH, contents))
    lines = 5 if height >= 48 else 4
    even = nodes > 3 or columns == nodes
    if columns and even and height >= 34 and ceil(nodes / columns) * lines <= max(lines, height // 5):
        return CardStyle.FULL, columns, lines
    columns = max(1, _balanced_columns(nodes, width // _card_width(LINE_CARD_WIDTH, contents)))
    if ceil(nodes / columns) <= max(3, height // 8):
        return CardStyle.LINE, columns, 1
    return CardStyle.CHIP, max(1, _balanced_columns(nodes, width // _card_width(CHIP_CARD_WIDTH, contents))), 1


def _balanced_columns(nodes: int, max_columns: int) -> int:
    if max_columns < 1:
        return 0
    return ceil(nodes / ceil(nodes / min(max_columns, nodes)))


def _tiny_plan(height: int, nodes: int, read_only: bool) -> LayoutPlan:
    header = 2 if height >= nodes + 5 else 1
    timeline = max(0, min(nodes + 2 - read_only, height - header - 1))
    left = height - header - timeline
    lines = min(1 if read_only else 2, left)
    plan = LayoutPlan(header, int(left > lines), timeline)
    if read_only:
        return replace(plan, last_event=lines)
    return replace(plan, verdict=min(lines, 1), running_row=max(lines - 1, 0))
