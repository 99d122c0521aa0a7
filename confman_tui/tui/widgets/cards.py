"""The dashboard's node cards. Each lays out one `NodeView`, in the `CardStyle` for which the terminal has room:

    ╭─ ★ node-1  LEADER ───────────────────╮
    │ 11.0 req/s · p99 14.5 ms · term 1    │    FULL: the status, then ping, error, metrics and last fault
    │ cpu 4 % · ping █▃▂▆▅▅ 7.4 ms         │
    ╰──────────── mem 36 MB · disk 164 KB ─╯
    ★ node-1  LEADER  11.0 req/s  term 1        LINE: a line for each node
    ★ node-1 11/s                               CHIP: several nodes in a line

`card_parts` has the words, mostly as `Part`s with a rank, by which `fit_line` shortens or drops them in a narrow card.
A border or tooltip is set only when it changes, because Textual then repaints the card.
"""

from collections.abc import Sequence
from dataclasses import replace

from rich.cells import cell_len
from textual.content import Content
from textual.css.types import EdgeType
from textual.events import Click

from confman_tui.clients.node_names import node_display_name
from confman_tui.cluster.states import FAILED_STATES, STATE_TEXT, NodeState, NodeView
from confman_tui.tui.charts.palette import STATE_GLYPHS
from confman_tui.tui.colours import STATE_HELP, ThemeStyles
from confman_tui.tui.layout import CardStyle
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.text import BORDER_LABEL_MARGIN, Part, PartRank, clean, fit, fit_line, pad
from confman_tui.tui.widgets.card_parts import (
    card_load_parts,
    cpu_and_ping_line,
    cpu_text,
    failure_text,
    has_slow_fsync,
    has_unknown_role,
    last_fault_part,
    metrics_line,
    ping_text,
    problem_parts,
    state_text,
    status_parts,
    steady_size_text,
    usage_texts,
)
from confman_tui.tui.widgets.lines import Lines
from confman_tui.tui.widgets.node_selector import SELECTION_MARK, NodeSelector

HEADING_WIDTH = 22
ALIGNED_WIDTH = 76
"""From this width on, one-line cards pad their heading to `HEADING_WIDTH`, so that the details line up."""


class NodeCard(Lines):
    def __init__(self, node: str) -> None:
        super().__init__()
        self.node = node
        self.card_style = CardStyle.FULL
        self._frame: Frame | None = None
        self._title: Content | None = None
        self._subtitle = ""
        self._border: tuple[EdgeType, str] | None = None
        self._is_selected = False

    def show(self, frame: Frame, style: CardStyle, *, is_selected: bool = False) -> None:
        self._is_selected = is_selected
        self._frame = frame
        if style is not self.card_style or not self.classes:  # a new card has no CSS class yet
            self.card_style = style
            self.set_class(style is CardStyle.FULL, "full")
            self.set_class(style is CardStyle.CHIP, "chip")
        if style is CardStyle.FULL:
            self._update_border(frame)
        elif self._border is not None:
            self._border = None
            self.styles.border = None
        self._update_tooltip(frame)
        self.redraw()

    def _update_tooltip(self, frame: Frame) -> None:
        view = self._node_view(frame)
        tooltip = f"{clean(self.node, 80)}: {STATE_TEXT[view.state]} ({STATE_HELP[view.state]})"
        if has_unknown_role(view, frame):
            tooltip = f"{clean(self.node, 80)}: it names a leader that matches no member, and may be that leader itself"
        failure = failure_text(frame, view)
        if failure:
            tooltip += f". {failure}"
        if str(self.tooltip) != tooltip:
            self.tooltip = Content(tooltip)

    def _update_border(self, frame: Frame) -> None:
        view = self._node_view(frame)
        theme = self.theme_styles
        state_color = theme.state(view.state)
        stands_out = view.state not in (NodeState.FOLLOWER, NodeState.UNKNOWN)

        title_color = state_color if stands_out else theme.text
        title = Content.assemble((f" {_heading(view, frame)} ", f"bold {title_color}"))
        if self._is_selected:  # the mark takes the place of the leading blank
            title = Content.assemble(SELECTION_MARK, title[1:].stylize("reverse"))
        if self._title is None or not title.is_same(self._title):
            self._title = title
            self.border_title = title

        subtitle = self._subtitle_text(frame)
        if subtitle != self._subtitle:
            self._subtitle = subtitle
            self.border_subtitle = Content.assemble((subtitle, theme.dim))

        border: tuple[EdgeType, str] | None = None  # the stylesheet's
        if self._is_selected:
            border = ("heavy", state_color if stands_out else theme.accent)
        elif stands_out:
            border = ("round", state_color)
        if border != self._border:
            self._border = border
            self.styles.border = border

    def _subtitle_text(self, frame: Frame) -> str:
        """Return the node's resource use. Its address follows if there is room, unless the name is part of it."""
        usage = " · ".join(usage_texts(frame, self.node))
        address = node_display_name(self.node)
        if frame.state.names(self.node) in address:
            return usage
        if not usage:
            return clean(address, 60)
        both = f"{usage} · {clean(address, 60)}"
        return both if cell_len(both) <= self.outer_size.width - BORDER_LABEL_MARGIN else usage

    def _node_view(self, frame: Frame) -> NodeView:
        """Return the node's state. It is unknown if the node has just left, or has joined since the view was frozen."""
        if frame.state.view is not None:
            for view in frame.state.view.nodes:
                if view.node == self.node:
                    return view
        return NodeView(self.node)

    def build_lines(self, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        frame = self._frame
        if frame is None:
            return ()
        view = self._node_view(frame)
        if self.card_style is CardStyle.FULL:
            return self._full_card_lines(frame, view, width, height, theme)
        line_width = width - len(SELECTION_MARK)
        if self.card_style is CardStyle.CHIP:
            line = self._chip(frame, view, line_width, theme)
        else:
            line = self._one_line_card(frame, view, line_width, theme)
        if not self._is_selected:
            return (Content.assemble(" ", line),)
        name_end = len(_glyph_and_name(view, frame))
        return (Content.assemble(SELECTION_MARK, line.stylize("reverse", 0, name_end)),)

    def _chip(self, frame: Frame, view: NodeView, width: int, theme: ThemeStyles) -> Content:
        name = _glyph_and_name(view, frame)
        state_word = state_text(view, frame)
        crash = frame.state.crashed_nodes.get(self.node)
        if crash is not None and crash.word:
            state_word = clean(crash.word, 40)

        # The glyph tells a leader from a follower, so those two words are dropped before the load. Any other word
        # stays, if it fits beside the name.
        is_usual = view.state in (NodeState.LEADER, NodeState.FOLLOWER) and state_word == STATE_TEXT[view.state]
        may_drop_word = is_usual or cell_len(f"{name} {state_word}") > width
        word_rank = PartRank.SECONDARY if may_drop_word else PartRank.ESSENTIAL

        color = theme.state(view.state)
        parts = [Part(name, f"bold {color}"), Part(state_word, color, rank=word_rank)]
        if is_usual:
            parts += problem_parts(frame, self.node, theme)[:1]  # the worst
        parts += card_load_parts(frame, view, theme)
        usage = frame.state.node_usage.get(self.node)
        if usage is not None and usage.memory_bytes is not None:
            parts.append(Part(steady_size_text(usage.memory_bytes), theme.dim, rank=PartRank.SUPPORTING))
        return fit_line(width, parts, gap=" ")

    def _full_card_lines(
        self, frame: Frame, view: NodeView, width: int, height: int, theme: ThemeStyles
    ) -> Sequence[Content]:
        """Return the status, and below it what there is room for. A fault matters most, then an error.

        A card of two lines has room for one detail: the fault, else the error, else the ping. A higher card with an
        error has no metrics, and with a fault too it has no ping. So a killed node shows why its polls fail, and the
        kill itself. Without an error, the metrics are left out only if a fault needs their line.
        """
        status = fit_line(width, status_parts(frame, view, theme), gap=" · ")
        ping = cpu_and_ping_line(frame, view, width, theme)
        error = _line_or_none(failure_text(frame, view), theme.dim, width)
        fault_part = last_fault_part(frame, self.node, theme)
        fault = _line_or_none(fault_part.text, fault_part.style, width)
        if height < 3:
            details = [fault or error or ping]
        elif error and fault:
            details = [error, fault]
        elif error:
            details = [ping, error]
        elif fault and height == 3:
            details = [ping, fault]
        else:
            is_warned = has_slow_fsync(frame, self.node)
            metrics = metrics_line(frame.history.metrics, self.node, frame.now, width, theme, without_fsync=is_warned)
            details = [line for line in (ping, metrics, fault) if line is not None]
        return [status, *details, Content("")][:height]

    def _one_line_card(self, frame: Frame, view: NodeView, width: int, theme: ThemeStyles) -> Content:
        heading = _heading(view, frame)
        if width >= ALIGNED_WIDTH:
            heading = pad(heading, HEADING_WIDTH)
        left = [Part(heading, f"bold {theme.state(view.state)}")]
        # each is made one rank less important, so that the heading is dropped last
        left += [replace(part, rank=part.rank + 1) for part in status_parts(frame, view, theme)]
        crash = frame.state.crashed_nodes.get(view.node)
        if crash is not None:
            left.append(Part(clean(crash.word), theme.text, rank=PartRank.SECONDARY))
        left.append(last_fault_part(frame, self.node, theme))

        right = []
        if view.state not in FAILED_STATES:
            right = [Part(text, theme.dim, rank=PartRank.SUPPORTING) for text in usage_texts(frame, self.node)]
            right.append(Part(cpu_text(frame, self.node), theme.dim, rank=PartRank.EXTRA))
            right.append(Part(ping_text(view), theme.dim, rank=PartRank.CONTEXT))
        return fit_line(width, left, right)


def _line_or_none(text: str, style: str, width: int) -> Content | None:
    return Content.assemble((fit(text, width), style)) if text else None


def _glyph_and_name(view: NodeView, frame: Frame) -> str:
    return f"{STATE_GLYPHS[view.state]} {frame.state.names(view.node)}"


def _heading(view: NodeView, frame: Frame) -> str:
    word = "LEADER" if view.state is NodeState.LEADER else state_text(view, frame)
    return f"{_glyph_and_name(view, frame)}  {word}"


class NodeCards(NodeSelector):
    """The grid of node cards, which are recreated when the cluster's nodes change."""

    _shown_nodes: tuple[str, ...] = ()
    _cards: tuple[NodeCard, ...] = ()

    def on_click(self, event: Click) -> None:
        for card in self._cards:
            if card.region.contains_point(event.screen_offset):
                self.select_or_open(card.node)

    def show(self, frame: Frame, style: CardStyle) -> None:
        if self.listed_nodes != self._shown_nodes:
            self._shown_nodes = self.listed_nodes
            self.remove_children()
            self._cards = tuple(map(NodeCard, self.listed_nodes))
            self.mount_all(self._cards)
        selected = self.selected_node
        for card in self._cards:
            card.show(frame, style, is_selected=card.node == selected)
