"""Arranges an election's picture for a pane of any size.

Title, explanation and lanes stay at the top, the notes at the bottom, and the list of events scrolls between them. What
would leave the list too few rows moves to the list's end, so that everything can be reached: with nine nodes at 80×24,
that is the notes and the legend. Rows that the list can spare go to the graphs of the load.
"""

from collections.abc import Iterable
from dataclasses import dataclass

from rich.cells import cell_len
from textual.content import Content

from confman_tui.elections.events import ElectionEventKind
from confman_tui.presentation.graphs.of_election import ElectionPicture
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.election.lanes import LaneDrawing, mark_style, short_name
from confman_tui.tui.election.load_graphs import MIN_GRAPH_LINES, ElectionLoad, LoadGraphs
from confman_tui.tui.text import GAP, MAX_CHARACTERS, clean, pad, wrap
from confman_tui.tui.widgets.log_row_text import short_message

_FEWEST_LIST_ROWS = 2
_FEW_LIST_ROWS = 5
_ENOUGH_LIST_ROWS = 8
_MANY_LIST_ROWS = 16
_TALL_PANE = 32
_LIST_SHARE_BESIDE_GRAPHS = 0.3
_MAX_PARAGRAPH_WIDTH = 130
_MIN_LOG_LINE_WIDTH = 70
"""The log lines are shown beside their events if this many columns are left."""
_KEY_EVENTS = (ElectionEventKind.FAULT, ElectionEventKind.CAMPAIGN, ElectionEventKind.WIN, ElectionEventKind.STEP_DOWN)
_KINDS_BY_IMPORTANCE = (
    ElectionEventKind.WIN,
    ElectionEventKind.FIRST_WRITE,
    ElectionEventKind.FAULT,
    ElectionEventKind.STEP_DOWN,
    ElectionEventKind.TIMEOUT,
    ElectionEventKind.CAMPAIGN,
    ElectionEventKind.REJECTION,
    ElectionEventKind.VOTE,
)


@dataclass(frozen=True, slots=True)
class ListLine:
    content: Content
    entry: int
    """What the cursor selects: the index of an event or, beyond the events, one number for each further line."""


@dataclass(frozen=True, slots=True)
class ElectionPage:
    above: list[Content]
    listed: list[ListLine]
    list_rows: int
    """The height of the list, without its heading."""
    below: list[Content]


class _RowBudget:
    """Hands out the rows that don't scroll, and collects the lines that get none."""

    def __init__(self, rows: int, event_rows: int) -> None:
        self.rows = rows
        self.overflow: list[Content] = []
        self._event_rows = event_rows

    def take_if_free(self, lines: list[Content], list_rows: int) -> list[Content]:
        """Return the lines if they leave the list ``list_rows`` rows, or all that it needs; otherwise nothing."""
        if self.rows - len(lines) < min(list_rows, self._event_rows + len(self.overflow)):
            return []
        self.rows -= len(lines)
        return lines

    def take_spare(self, list_rows: int) -> int:
        """Take all rows but ``list_rows``, or those that the list needs, and return their number."""
        spare = self.rows - min(list_rows, self._event_rows + len(self.overflow))
        self.rows -= spare
        return spare

    def take_or_list(self, lines: list[Content], list_rows: int) -> list[Content]:
        taken = self.take_if_free(lines, list_rows)
        if not taken:
            self.overflow += lines
        return taken


def election_page(
    picture: ElectionPicture,
    events: list[ListLine],
    cursor: int,
    width: int,
    height: int,
    theme: ThemeStyles,
    load: ElectionLoad | None = None,
) -> ElectionPage:
    """Arrange the picture around ``events``, its `event_lines`."""
    drawing = LaneDrawing(picture if load is None else load.widen(picture), width, theme)
    title = _title_lines(picture, width, theme)
    if height >= _TALL_PANE:
        title.insert(0, Content())
    budget = _RowBudget(height - len(title) - 1, len(events))
    lanes = budget.take_or_list(drawing.lanes(cursor if cursor < len(picture.rows) else None), _FEWEST_LIST_ROWS)
    explanation = budget.take_or_list(_paragraph([picture.explanation], width, theme.strong), _FEWEST_LIST_ROWS)
    logged = []
    for text in picture.unusual_lines:
        logged += budget.take_or_list(_paragraph([text], width, theme.warn), _FEW_LIST_ROWS - 1)
    phases = budget.take_if_free(drawing.phase_ruler(), _ENOUGH_LIST_ROWS + 5) if lanes else []
    phases = phases or budget.take_or_list(drawing.phase_list(), _FEWEST_LIST_ROWS)
    details = budget.take_or_list(_paragraph(picture.details, width, theme.text), _FEW_LIST_ROWS - 1)
    advice = budget.take_or_list(_paragraph([picture.advice], width, theme.text), _FEW_LIST_ROWS - 1)
    legend = budget.take_or_list(drawing.legend(), _FEW_LIST_ROWS - 1)
    hidden_votes = budget.take_or_list(_paragraph([picture.hidden_votes], width, theme.dim), _FEW_LIST_ROWS)
    gap_above_lanes = budget.take_if_free([Content()], _ENOUGH_LIST_ROWS)
    notes = budget.take_or_list(_paragraph(picture.notes, width, theme.dim), _MANY_LIST_ROWS)
    gap_above_notes = budget.take_if_free([Content()], _MANY_LIST_ROWS)
    gap_above_list = budget.take_if_free([Content()], _MANY_LIST_ROWS)
    graphs = []
    if load is not None:
        graph_lines = budget.take_spare(max(_FEW_LIST_ROWS - 1, int(_LIST_SHARE_BESIDE_GRAPHS * height)))
        if graph_lines < MIN_GRAPH_LINES or not lanes:  # the lanes then get the whole width
            return election_page(picture, events, cursor, width, height, theme)
        graphs = LoadGraphs(load, drawing, theme).lines(graph_lines)
    overflow = [ListLine(line, entry) for entry, line in enumerate(budget.overflow, events[-1].entry + 1)]
    texts = [*title, *explanation, *logged, *details, *advice]
    return ElectionPage(
        above=[*texts, *gap_above_lanes, *lanes, *phases, *legend, *graphs, *gap_above_list],
        listed=[*events, *overflow],
        list_rows=max(1, budget.rows),
        below=[*gap_above_notes, *hidden_votes, *notes],
    )


def most_important_lines(page: ElectionPage, picture: ElectionPicture) -> list[ListLine]:
    """Return what the list shows until the cursor moves: its first entry, and the most important that fit, in order."""
    importance_by_kind = {kind: rank for rank, kind in enumerate(_KINDS_BY_IMPORTANCE, 1)}
    least = len(importance_by_kind) + 1
    rank_by_entry = {entry: importance_by_kind.get(row.event.kind, least) for entry, row in enumerate(picture.rows)}
    rank_by_entry[0] = 0
    by_importance = sorted(page.listed, key=lambda line: rank_by_entry.get(line.entry, least))
    return sorted(by_importance[: page.list_rows], key=lambda line: line.entry)


def _title_lines(picture: ElectionPicture, width: int, theme: ThemeStyles) -> list[Content]:
    """Break the title between its parts."""
    texts: list[str] = []
    for part in picture.title_parts:
        if texts and cell_len(joined := f"{texts[-1]} · {part}") <= width:
            texts[-1] = joined
        else:
            texts.append(part)
    return [line for text in texts for line in _paragraph([text], width, f"bold {theme.accent}")]


def _paragraph(sentences: Iterable[str], width: int, style: str) -> list[Content]:
    lines = wrap(clean(" ".join(sentences)), min(width, _MAX_PARAGRAPH_WIDTH), MAX_CHARACTERS)
    return [Content.assemble((line, style)) for line in lines]


def event_lines(picture: ElectionPicture, width: int, theme: ThemeStyles) -> list[ListLine]:
    """Return the events in columns: time, node, mark, text and source. There is always at least one line."""
    rows = picture.rows
    if not rows:
        return [ListLine(Content.assemble(("No events were observed.", theme.dim)), 0)]
    time_width = max(len(row.time) for row in rows)
    name_width = max(cell_len(short_name(row.node)) for row in rows)
    source_width = max(len(row.source) for row in rows)
    indent = time_width + name_width + len(GAP) + len(" ◆ ")
    room = max(10, width - indent - len(GAP) - source_width)
    text_width = min(room, max(cell_len(clean(row.text)) for row in rows))
    log_line_width = room - text_width - len(GAP)
    lines = []
    for entry, row in enumerate(rows):
        style = theme.strong if row.event.kind in _KEY_EVENTS else theme.text
        first, *others = wrap(clean(row.text), text_width, MAX_CHARACTERS)
        source = pad(row.source, source_width)
        if row.line and log_line_width >= _MIN_LOG_LINE_WIDTH:
            source += GAP + short_message(row.line, log_line_width)
        content = Content.assemble(
            (row.time.rjust(time_width) + GAP, theme.dim),
            (pad(short_name(row.node), name_width), style),
            (f" {row.glyph or ' '} ", mark_style(row.event.kind, theme)),
            (pad(first, text_width), style),
            (GAP + source, theme.dim),
        )
        lines.append(ListLine(content, entry))
        lines += [ListLine(Content.assemble(" " * indent, (text, style)), entry) for text in others]
    return lines
