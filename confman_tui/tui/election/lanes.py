"""Draws an election's picture as lines of text: the lanes, the phases below them, and the legend."""

from collections.abc import Sequence
from itertools import groupby

from rich.cells import cell_len
from textual.content import Content

from confman_tui.cluster.states import NodeState
from confman_tui.elections.events import ElectionEventKind
from confman_tui.elections.record.phases import ElectionPhase
from confman_tui.presentation.graphs.election_lanes import ElectionLane, LaneMark, LaneState
from confman_tui.presentation.graphs.of_election import ElectionPicture, phase_text
from confman_tui.tui.charts.marks import DOWNTIME_GLYPH, STALL_GLYPH
from confman_tui.tui.charts.palette import LANE_GLYPHS
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.text import GAP, clean, keep_end, pad, wrap, wrap_pieces

SPAN_GLYPHS = {
    LaneState.LEADER: LANE_GLYPHS[NodeState.LEADER],
    LaneState.FOLLOWER: LANE_GLYPHS[NodeState.FOLLOWER],
    LaneState.FOLLOWS_OLD_LEADER: LANE_GLYPHS[NodeState.FOLLOWER_OF_DEAD],
    LaneState.NO_LEADER: LANE_GLYPHS[NodeState.NOT_READY],
    LaneState.CANDIDATE: "┅",
    LaneState.DOWN: LANE_GLYPHS[NodeState.REFUSED],
    LaneState.UNRESPONSIVE: LANE_GLYPHS[NodeState.SILENT],
    LaneState.CUT_OFF: "≠",
    LaneState.WRITES: "▇",
    LaneState.NO_WRITES: DOWNTIME_GLYPH,
    LaneState.STALL: STALL_GLYPH,
    LaneState.UNKNOWN: " ",
}
MAX_NAME_WIDTH = 16
_NOTHING_KNOWN = {LaneState.UNKNOWN, None}
_MOVABLE_MARKS = (
    ElectionEventKind.CAMPAIGN,
    ElectionEventKind.VOTE,
    ElectionEventKind.REJECTION,
    ElectionEventKind.STEP_DOWN,
)

StyledCell = tuple[str, str]
"""A glyph and its style."""


def _span_style(state: LaneState, theme: ThemeStyles) -> str:
    styles = {
        LaneState.LEADER: theme.good,
        LaneState.FOLLOWER: theme.state(NodeState.FOLLOWER),
        LaneState.NO_LEADER: theme.warn,
        LaneState.CANDIDATE: theme.accent,
        LaneState.DOWN: theme.downtime_color,
        LaneState.UNRESPONSIVE: theme.state(NodeState.SILENT),
        LaneState.CUT_OFF: theme.state(NodeState.SILENT),
        LaneState.WRITES: theme.good,
        LaneState.NO_WRITES: theme.downtime_color,
        LaneState.STALL: theme.warn,
    }
    return styles.get(state, theme.dim)


def mark_style(kind: ElectionEventKind, theme: ThemeStyles) -> str:
    colors = {
        ElectionEventKind.FAULT: theme.warn,
        ElectionEventKind.STEP_DOWN: theme.warn,
        ElectionEventKind.PRE_VOTE: theme.accent,
        ElectionEventKind.CAMPAIGN: theme.accent,
        ElectionEventKind.VOTE: theme.good,
        ElectionEventKind.WIN: theme.good,
        ElectionEventKind.REJECTION: theme.alarm,
    }
    return f"bold {colors.get(kind, theme.text)}"


def short_name(name: str) -> str:
    return keep_end(clean(name), MAX_NAME_WIDTH)


def joined_cells(cells: Sequence[StyledCell]) -> Content:
    runs = groupby(cells, key=lambda cell: cell[1])
    return Content.assemble(*(("".join(glyph for glyph, _ in run), style) for style, run in runs))


def _with_label(lines: Sequence[str], choices: Sequence[str], column: int) -> list[str]:
    """Add one of the indented ``choices`` to the last line or else below it, with a stroke up to ``column``."""
    kept = list(lines)
    added = choices[0]
    for choice in choices:
        if lines and choice[: len(lines[-1])].isspace():
            added = kept.pop() + choice[len(lines[-1]) :]
            break
    return [*(line.ljust(column) + "│" for line in kept), added]


class LaneDrawing:
    """The picture at one width."""

    def __init__(self, picture: ElectionPicture, width: int, theme: ThemeStyles) -> None:
        self.picture = picture
        self._width = width
        self._theme = theme
        self.indent = max(cell_len(short_name(lane.label)) for lane in picture.lanes) + len(GAP)
        self.columns = max(1, width - self.indent)
        self._states = [self._states_by_column(lane) for lane in picture.lanes]
        self._marks = [self._marks_by_column(lane) for lane in picture.lanes]

    def column_of(self, at_s: float) -> int:
        return max(0, min(self.columns - 1, int(self.picture.share(at_s) * self.columns)))

    def _states_by_column(self, lane: ElectionLane) -> list[LaneState | None]:
        """Return None for the columns before and after the lane, which only the graphs use."""
        states: list[LaneState | None] = [None] * self.columns
        for span in lane.spans:
            for column in range(self.column_of(span.start_s), self.column_of(span.end_s) + 1):
                states[column] = span.state
        return states

    def _marks_by_column(self, lane: ElectionLane) -> dict[int, tuple[str, LaneMark]]:
        """Return the character of each column that a mark or its term takes.

        Marks are placed by priority. A whole vote often takes less than a column, so a campaign or a vote moves right
        beside a mark of another kind that is in its way: a campaign for term 4 and its win give ``◆4★``. Any other
        mark without room loses its term, and is then left out.
        """
        taken: dict[int, tuple[str, LaneMark]] = {}
        campaign_terms = {mark.term for mark in lane.marks if mark.kind is ElectionEventKind.CAMPAIGN}
        for mark in sorted(lane.marks, key=lambda mark: (-mark.symbol.priority, -mark.row)):
            column = self.column_of(mark.at_s)
            label = mark.symbol.glyph
            if mark.term is not None and (mark.kind is ElectionEventKind.CAMPAIGN or mark.term not in campaign_terms):
                label += str(mark.term)
            places = [(column, label), (column, mark.symbol.glyph)]
            blocked = next((at for at in range(column, column + len(label)) if at in taken), None)
            if blocked is not None and mark.kind in _MOVABLE_MARKS and taken[blocked][1].kind is not mark.kind:
                other = taken[blocked][1]
                occupied = [at for at, (_, owner) in taken.items() if owner is other]
                places.insert(1, (occupied[0] - len(label) if mark.row < other.row else occupied[-1] + 1, label))
            for first, text in places:
                if all(0 <= at < self.columns and at not in taken for at in range(first, first + len(text))):
                    taken.update((at, (character, mark)) for at, character in enumerate(text, first))
                    break
        return taken

    def lanes(self, selected_row: int | None = None) -> list[Content]:
        """Return a line for each lane, in which the place of the selected event is highlighted."""
        theme = self._theme
        span_cells: dict[LaneState | None, StyledCell] = {None: (" ", "")}
        for state, glyph in SPAN_GLYPHS.items():
            span_cells[state] = (glyph, _span_style(state, theme))
        selected = None if selected_row is None else self.picture.rows[selected_row].event
        lines = []
        for lane, states, marks in zip(self.picture.lanes, self._states, self._marks, strict=True):
            cells = [span_cells[state] for state in states]
            if set(states) <= _NOTHING_KNOWN and not marks:
                cells = [(character, theme.dim) for character in pad(LaneState.UNKNOWN, self.columns)]
            for column, (character, mark) in marks.items():
                cells[column] = (character, mark_style(mark.kind, theme))
            if selected is not None and selected.node == lane.node:
                own_columns = [column for column, (_, mark) in marks.items() if mark.row == selected_row]
                for column in own_columns or [self.column_of(selected.at_s)]:
                    cells[column] = (cells[column][0], f"{cells[column][1]} reverse")
            lines.append(Content.assemble((pad(short_name(lane.label), self.indent), theme.text), joined_cells(cells)))
        return lines

    def phase_list(self) -> list[Content]:
        """Return the phases' names and lengths, not to scale."""
        text = " + ".join(map(phase_text, self.picture.phases))
        indent = " " * max(0, min(self.indent, self._width - len(text)))
        return [Content.assemble(indent, (line, self._theme.text)) for line in wrap(text, self._width, 2)]

    def phase_ruler(self) -> list[Content]:
        """Return the phases to scale. Those that are too short for their label are named in a second line."""
        phases = self.picture.phases
        if not phases:
            return []
        theme = self._theme
        cells = [(" ", "")] * self.columns
        unlabelled = []
        for phase in phases:
            first = self.column_of(phase.start_s)
            last = self.column_of(phase.end_s)
            cells[first : last + 1] = [("─", theme.disabled)] * (last + 1 - first)
            cells[first] = ("┴", theme.disabled)
            label = f" {phase_text(phase)} "
            if len(label) < last - first:
                start = (first + last + 1 - len(label)) // 2
                cells[start : start + len(label)] = [(character, theme.text) for character in label]
            else:
                unlabelled.append(phase)
        cells[self.column_of(phases[0].start_s)] = ("└", theme.disabled)
        cells[self.column_of(phases[-1].end_s)] = ("┘", theme.disabled)
        return [Content.assemble(" " * self.indent, joined_cells(cells)), *self._labels_below(unlabelled)]

    def _labels_below(self, phases: Sequence[ElectionPhase]) -> list[Content]:
        """Tie each label to the middle of its phase. A label gets a line of its own only if it has no room beside the
        one before it:

            ──────────────┴┴───┘        ──────────────┴┴───┘
            voting 0.02 s ┘  │          voting 0.02 s ┘  └ takeover 0.11 s
             takeover 0.11 s ┘
        """
        lines: list[str] = []
        column = -1
        for phase in phases:
            middle = self.indent + (self.column_of(phase.start_s) + self.column_of(phase.end_s)) // 2
            column = max(middle, column + 1)
            label = phase_text(phase)
            to_the_left = f"{label} ┘".rjust(column + 1)
            to_the_right = " " * column + f"└ {label}"
            fits_left = len(to_the_left) == column + 1 <= self._width
            choices = [to_the_left] if fits_left else []
            if len(to_the_right) <= self._width:
                choices.insert(0 if phase is phases[-1] else len(choices), to_the_right)
            if not choices or any(len(line) > column for line in lines):
                texts = (Content.assemble((phase_text(phase), self._theme.text)) for phase in phases)
                return wrap_pieces(texts, self._width)
            lines = _with_label(lines, choices, column)
        return [Content.assemble((line, self._theme.text)) for line in lines]

    def legend(self) -> list[Content]:
        """Name the glyphs that are drawn and don't explain themselves."""
        theme = self._theme
        kinds = {mark.symbol: mark.kind for marks in self._marks for _, mark in marks.values()}
        entries = [
            (symbol.glyph, mark_style(kinds[symbol], theme), symbol.label)
            for symbol in self.picture.legend_symbols
            if symbol in kinds
        ]
        drawn: set[LaneState | None] = set()
        for states, marks in zip(self._states, self._marks, strict=True):
            if marks or not set(states) <= _NOTHING_KNOWN:
                drawn.update(state for column, state in enumerate(states) if column not in marks)
        entries += [
            (SPAN_GLYPHS[state].strip() or "blank:", _span_style(state, theme), state.value)
            for state in self.picture.legend_states
            if state in drawn and state not in (LaneState.WRITES, LaneState.LEADER, LaneState.FOLLOWER)
        ]
        pieces = (Content.assemble((glyph, style), (f" {label}", theme.dim)) for glyph, style, label in entries)
        return wrap_pieces(pieces, self._width)
