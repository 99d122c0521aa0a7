"""The dashboard's node cards: a node's role and load, then its health, ping latency, metrics and last fault."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace

from rich.cells import cell_len
from textual.content import Content
from textual.css.types import EdgeType
from textual.events import Click

from confman_tui.clients.metrics.activity import Durations
from confman_tui.cluster.health.model import Problem
from confman_tui.cluster.metrics.history import SLOW_MS, MetricsHistory
from confman_tui.cluster.states import FAILED_STATES, REFUSAL_STATES, STATE_TEXT, NodeState, NodeView
from confman_tui.core.text import numbers
from confman_tui.results.formatting import node_display_name
from confman_tui.settings.faults.kinds import ALL_FAULTS, PAST_TENSE, FaultKind, format_amount
from confman_tui.settings.values import MB, format_size
from confman_tui.tui.charts.palette import FAULT_GLYPH, FAULT_UNDONE_GLYPH, STATE_GLYPHS
from confman_tui.tui.colours import STATE_HELP, ThemeStyles
from confman_tui.tui.layout import CardStyle
from confman_tui.tui.node_names import name_of
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.text import Part, PartRank, clean, fit, fit_line, pad
from confman_tui.tui.widgets.lines import Lines
from confman_tui.tui.widgets.node_load import load_parts
from confman_tui.tui.widgets.node_selector import SELECTION_MARK, NodeSelector

_STATE_LABEL_OVERRIDES = {NodeState.LEADER: "LEADER"}
_SHORT_PROBLEMS = {Problem.SLOW_FSYNC: "▲ fsync"}
HEADING_WIDTH, ALIGNED_WIDTH = 22, 76
"""From `ALIGNED_WIDTH` on, one-line cards pad their heading to `HEADING_WIDTH`, so that the details line up."""
SPARKLINE_WIDTH = 10
UNDONE_FAULT_DISPLAY_S = 30.0
_BORDER_LABEL_MARGIN = 6
"""The cells of a border that its label can't use."""


_SPARKLINE_GLYPHS = "▁▂▃▄▅▆▇█"
DURATIONS_WINDOW_S = 4.0
"""Heartbeat and fsync times are taken from the metrics scrapes of this many seconds up to the latest one."""
EVENT_COUNTS_WINDOW_S = 60.0
"""A card counts the node's campaigns and pre-votes over this many recent seconds."""
MAX_SCRAPE_AGE_S = 15.0
"""A card's metrics line is hidden after this long without a successful metrics scrape."""


def sparkline(values: Sequence[float | None], width: int) -> str:
    """Return the last ``width`` values (seconds) as blocks, ``·`` for None, on a log scale so that a spike does not
    flatten the rest. The scale ends at the largest value, but not below 10 ms, so that noise stays flat."""
    shown = list(values)[-width:] if width > 0 else []
    floor = 0.5e-3
    top = max([floor * 20, *filter(None, shown)])
    scale = (len(_SPARKLINE_GLYPHS) - 1) / math.log(top / floor)
    blocks = []
    for value in shown:
        if value is None:
            blocks.append("·")
            continue
        height = round(math.log(max(value, floor) / floor) * scale)
        blocks.append(_SPARKLINE_GLYPHS[min(height, len(_SPARKLINE_GLYPHS) - 1)])
    return "".join(blocks).rjust(max(width, 0))


class NodeCard(Lines):
    def __init__(self, node: str, *, id: str | None = None) -> None:
        super().__init__(id=id)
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
        if style is not self.card_style or not self.classes:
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
        if _has_unknown_role(view, frame):
            tooltip = f"{clean(self.node, 80)}: it names a leader that matches no member, and may be that leader itself"
        if why := failure_text(frame, view):
            tooltip += f". {why}"
        if str(self.tooltip) != tooltip:
            self.tooltip = Content(tooltip)

    def _update_border(self, frame: Frame) -> None:
        view = self._node_view(frame)
        theme = self.theme_styles
        color = theme.state(view.state)
        loud = view.state not in (NodeState.FOLLOWER, NodeState.UNKNOWN)
        title = Content.assemble((f" {_heading(view, frame)} ", f"bold {color}" if loud else f"bold {theme.text}"))
        if self._is_selected:
            title = Content.assemble(SELECTION_MARK, title[1:].stylize("reverse"))
        if self._title is None or not title.is_same(self._title):
            self._title = title
            self.border_title = title
        address = node_display_name(self.node)
        named = name_of(self.node, frame.state.names) not in address
        parts = [
            *usage_parts(frame, self.node, theme, 0),
            Part(clean(address, 60) if named else "", theme.dim, rank=PartRank.SECONDARY),
        ]
        subtitle = " · ".join(part.text for part in parts if part.text)
        if cell_len(subtitle) > self.outer_size.width - _BORDER_LABEL_MARGIN and len(parts) > 1:
            subtitle = " · ".join(part.text for part in parts[:-1])  # the tooltip has the address
        if subtitle != self._subtitle:
            self._subtitle = subtitle
            self.border_subtitle = Content.assemble((subtitle, theme.dim))
        border: tuple[EdgeType, str] | None = None
        if self._is_selected:
            border = ("heavy", color if loud else theme.accent)
        elif loud:
            border = ("round", color)
        if border != self._border:
            self._border = border
            self.styles.border = border

    def _node_view(self, frame: Frame) -> NodeView:
        """Return the node's state. The frame lacks a node that has just left, or joined while the view is held."""
        views = frame.state.view.nodes if frame.state.view is not None else ()
        return next((view for view in views if view.node == self.node), None) or NodeView(self.node)

    def build_lines(self, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        frame = self._frame
        if frame is None:
            return ()
        view = self._node_view(frame)
        if self.card_style is CardStyle.FULL:
            return self._full_card_lines(frame, view, width, height, theme)
        build = self._chip if self.card_style is CardStyle.CHIP else self._one_line_card
        line = build(frame, view, width - len(SELECTION_MARK), theme)
        if not self._is_selected:
            return (Content.assemble(" ", line),)
        return (Content.assemble(SELECTION_MARK, line.stylize("reverse", 0, len(_glyph_and_name(view, frame)))),)

    def _chip(self, frame: Frame, view: NodeView, width: int, theme: ThemeStyles) -> Content:
        word = state_text(view, frame)
        if (crash := frame.state.crashed_nodes.get(self.node)) is not None and crash.word:
            word = clean(crash.word, 40)
        color = theme.state(view.state)
        load = _load_parts(frame, view, theme)
        # The glyph tells a leader from a follower, so those words give way to the load.
        is_usual = view.state in (NodeState.LEADER, NodeState.FOLLOWER) and word == STATE_TEXT[view.state]
        name = _glyph_and_name(view, frame)
        gives_way = is_usual or cell_len(f"{name} {word}") > width
        parts = [
            Part(name, f"bold {color}"),
            Part(word, color, rank=PartRank.SECONDARY if gives_way else PartRank.ESSENTIAL),
            *load,
        ]
        if (usage := frame.state.node_usage.get(self.node)) is not None and usage.memory_bytes is not None:
            parts.append(Part(_steady_size_text(usage.memory_bytes), theme.dim, rank=PartRank.SUPPORTING))
        return fit_line(width, parts, gap=" ")

    def _full_card_lines(
        self, frame: Frame, view: NodeView, width: int, height: int, theme: ThemeStyles
    ) -> Sequence[Content]:
        first = fit_line(width, _status_parts(frame, view, theme), gap=" · ")
        second = _cpu_and_ping_line(frame, view, width, theme)
        error = failure_text(frame, view)
        third = Content.assemble((fit(error, width), theme.dim)) if error else second
        fault = _last_fault_part(frame, self.node, theme)
        mark = Content.assemble((fit(fault.text, width), fault.style)) if fault.text else None
        metrics = None if error else metrics_line(frame.history.metrics, self.node, frame.now, width, theme)
        if height < 3:
            return (first, mark if mark is not None else third)
        lines = [first, third] if mark is not None or not error else [first, second, third]
        extras = (metrics, mark) if height > 3 else (mark or metrics,)
        lines += [extra for extra in extras if extra is not None]
        return [*lines, Content("")][:height]

    def _one_line_card(self, frame: Frame, view: NodeView, width: int, theme: ThemeStyles) -> Content:
        head = _heading(view, frame)
        if width >= ALIGNED_WIDTH:
            head = pad(head, HEADING_WIDTH)
        parts = [Part(head, f"bold {theme.state(view.state)}")]
        parts += [replace(part, rank=part.rank + 1) for part in _status_parts(frame, view, theme)]
        if (notice := frame.state.crashed_nodes.get(view.node)) is not None:
            parts.append(Part(clean(notice.word), theme.text, rank=PartRank.SECONDARY))
        parts.append(_last_fault_part(frame, self.node, theme))
        right = []
        if view.state not in FAILED_STATES:
            right = [
                *usage_parts(frame, self.node, theme, 3),
                Part(cpu_text(frame, self.node), theme.dim, rank=PartRank.EXTRA),
            ]
            right.append(Part(ping_text(view), theme.dim, rank=PartRank.CONTEXT))
        return fit_line(width, parts, right)


def _cpu_and_ping_line(frame: Frame, view: NodeView, width: int, theme: ThemeStyles) -> Content:
    """Return the line in which the ping's sparkline, if it fits, stands between the word and the latest value."""
    cpu = cpu_text(frame, view.node)
    start = f"{cpu} · " if cpu and len(cpu) + len(ping_text(view)) + 3 <= width else ""
    polls = frame.history.last_minute_polls(view.node)
    bars = sparkline(polls, min(len(polls), SPARKLINE_WIDTH))
    if not bars or len(start) + len(ping_text(view)) + len(bars) + 1 > width:
        return Content.assemble((fit(start + ping_text(view), width), theme.dim))
    return Content.assemble((f"{start}ping ", theme.dim), (bars, theme.faint), (f" {_ping_ms_text(view)}", theme.dim))


def failure_text(frame: Frame, view: NodeView) -> str:
    if view.state not in FAILED_STATES | REFUSAL_STATES:
        return ""
    notice = frame.state.crashed_nodes.get(view.node)
    return clean(notice.word if notice is not None else view.detail, 300)


def _has_unknown_role(view: NodeView, frame: Frame) -> bool:
    cluster = frame.state.view
    return view.state is NodeState.FOLLOWER and cluster is not None and cluster.unidentified_leader is not None


def state_text(view: NodeView, frame: Frame) -> str:
    return "role unknown" if _has_unknown_role(view, frame) else STATE_TEXT[view.state]


def _glyph_and_name(view: NodeView, frame: Frame) -> str:
    return f"{STATE_GLYPHS[view.state]} {name_of(view.node, frame.state.names)}"


def _heading(view: NodeView, frame: Frame) -> str:
    word = _STATE_LABEL_OVERRIDES.get(view.state, state_text(view, frame))
    return f"{_glyph_and_name(view, frame)}  {word}"


def _status_parts(frame: Frame, view: NodeView, theme: ThemeStyles) -> list[Part]:
    parts = []
    term = Part(f"term {view.term}", theme.dim, rank=PartRank.PRIMARY) if view.term is not None else Part("")
    if view.state in FAILED_STATES | REFUSAL_STATES:
        start = view.last_answer if view.state is NodeState.SILENT and view.last_answer is not None else view.since
        if start is not None:
            word = "no response for" if view.state is NodeState.SILENT else "for"
            parts.append(Part(f"{word} {numbers.short_seconds(frame.now - start)}", theme.state(view.state)))
        if view.term is not None:
            parts.append(
                Part(f"last seen in term {view.term}", theme.dim, rank=PartRank.SUPPORTING, short=f"term {view.term}")
            )
        return [*parts, *_load_parts(frame, view, theme)]
    if view.state is NodeState.UNKNOWN:
        return [Part("not polled yet", theme.dim)]
    load = _load_parts(frame, view, theme)
    parts += load
    if not view.ready and view.state is not NodeState.NOT_READY:
        parts.append(Part("not ready", theme.warn, rank=PartRank.SECONDARY))
    if view.state is NodeState.FOLLOWER_OF_DEAD and view.names_leader:
        parts.append(
            Part(
                f"follows {name_of(view.names_leader, frame.state.names)}",
                theme.state(view.state),
                rank=PartRank.PRIMARY,
            )
        )
    parts.append(replace(term, rank=2) if load else term)
    parts += _health_parts(frame, view.node, theme)
    if view.since is not None and not load:
        parts.append(Part(f"since {numbers.time_of_day(view.since, 0)}", theme.dim, rank=PartRank.SUPPORTING))
    return parts


def _load_parts(frame: Frame, view: NodeView, theme: ThemeStyles) -> list[Part]:
    """Return nothing for a node that does not respond: its last second may be from before that."""
    return [] if view.state in FAILED_STATES else load_parts(frame, view.node, theme)


def _health_parts(frame: Frame, node: str, theme: ThemeStyles) -> list[Part]:
    """Return alarms, replication lag and database size, where reported. In a narrow card, problems are dropped last."""
    health = frame.state.health
    if health is None or (member := health.member(node)) is None:
        return []
    problems = {finding.kind for finding in health.findings if finding.subject == member.name}
    texts = {
        Problem.LAG: "" if member.lag_entries is None else f"lag {member.lag_entries:,}",
        Problem.QUOTA: "" if member.db_bytes is None else f"db {format_size(member.db_bytes)}",
        Problem.SLOW_FSYNC: "slow fsync" if Problem.SLOW_FSYNC in problems else "",
    }
    if Problem.QUOTA in problems:
        texts[Problem.QUOTA] = f"db {member.quota_share:.0%} full"
    evidence = member.evidence
    signs = (
        evidence.conflict[0].replace("_", " ") if evidence.conflict else "",
        ("stalled" if Problem.MEMBER_STALLED in problems else ""),
        (f"cut from {', '.join(evidence.cut_from)}" if evidence.cut_from else ""),
    )
    return [
        *(Part(alarm, f"bold {theme.alarm}") for alarm in (*(member.alarms or ()), *filter(None, signs))),
        *(
            Part(f"▲ {text}", theme.warn, short=_SHORT_PROBLEMS.get(kind), short_rank=PartRank.SECONDARY)
            if kind in problems
            else Part(text, theme.dim, rank=PartRank.SUPPORTING)
            for kind, text in texts.items()
        ),
    ]


def ping_text(view: NodeView) -> str:
    return f"ping {_ping_ms_text(view)}"


def _ping_ms_text(view: NodeView) -> str:
    return "—" if view.latency_s is None or view.state in FAILED_STATES else f"{view.latency_s * 1000:.1f} ms"


def cpu_text(frame: Frame, node: str) -> str:
    """Return the node process's CPU use in per cent of a core; empty if it is remote or unknown."""
    watched = frame.state.generator_sample
    cpu = watched.node_cpu.get(node) if watched is not None else None
    return f"cpu {numbers.per_cent(cpu)}" if cpu is not None else ""


def usage_parts(frame: Frame, node: str, theme: ThemeStyles, rank: int) -> list[Part]:
    """Return the memory and disk space of a node, as far as they are known."""
    usage = frame.state.node_usage.get(node)
    sizes = () if usage is None else (("mem", usage.memory_bytes), ("disk", usage.disk_bytes))
    return [Part(f"{name} {_steady_size_text(size)}", theme.dim, rank=rank) for name, size in sizes if size is not None]


def _steady_size_text(size: int) -> str:
    """Format bytes in whole MB from 10 MB on; decimals would make the card change every second."""
    return format_size(size if size < 10 * MB else round(size / MB) * MB)


def _last_fault_part(frame: Frame, node: str, theme: ThemeStyles) -> Part:
    """Return a fault that is in effect as a warning, and for a while the undo of one as a dim note."""
    fault = frame.state.last_fault_by_node.get(node)
    if fault is None:
        return Part("")
    ago = max(0.0, frame.now - fault.at)
    is_in_effect = fault.kind in ALL_FAULTS
    if not is_in_effect and ago > UNDONE_FAULT_DISPLAY_S:
        return Part("")
    amount = format_amount(fault.kind, fault.amount)
    if fault.kind is FaultKind.PARTITION:
        amount = f"from {name_of(fault.peer, frame.state.names)}"
    done = PAST_TENSE[fault.kind] + (f" {amount}" if amount else "")
    glyph = FAULT_GLYPH if is_in_effect else FAULT_UNDONE_GLYPH
    text = f"{glyph} {done} by {clean(fault.by, 20)} {numbers.minutes_and_seconds(ago)} ago"
    short = "losing" if fault.kind is FaultKind.LOSE else PAST_TENSE[fault.kind]
    return Part(
        text, f"bold {theme.warn}" if is_in_effect else theme.dim, rank=PartRank.SUPPORTING, short=f"{glyph} {short}"
    )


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


def metrics_line(history: MetricsHistory, node: str, now: float, width: int, theme: ThemeStyles) -> Content | None:
    latest = history.latest(node)
    if latest is None:
        return None
    if latest.detail:
        return Content.assemble((fit(f"no metrics: {clean(latest.detail, 80)}", width), theme.dim))
    until = history.last_span_end(node)
    if until is None or now - until > MAX_SCRAPE_AGE_S:
        return None
    parts = []
    recent = history.activity(node, until - DURATIONS_WINDOW_S, until)
    minute = history.activity(node, now - EVENT_COUNTS_WINDOW_S, now)
    if recent is not None:
        parts += [
            _durations_part("heartbeat", recent.heartbeats, 0, theme),
            _durations_part("fsync", recent.flushes, 2, theme),
        ]
        parts.append(Part(f"{recent.pending} pending" if recent.pending else "", theme.dim, rank=PartRank.EXTRA))
    if minute is not None:
        campaigns = numbers.counted(minute.to_candidate, "campaign", grouped=False)
        pre_votes = numbers.counted(minute.pre_votes, "pre-vote", grouped=False)
        parts.append(Part(campaigns if minute.to_candidate else "", theme.text, rank=PartRank.PRIMARY))
        parts.append(Part(pre_votes if minute.pre_votes else "", theme.dim, rank=PartRank.CONTEXT))
        parts.append(Part("log compaction" if minute.deleted_bytes else "", theme.dim, rank=PartRank.SUPPORTING))
    if slow := history.slow_applies[node]:
        parts.append(
            Part(
                numbers.counted(slow, "slow apply", plural="slow applies", grouped=False),
                theme.text,
                rank=PartRank.SECONDARY,
            )
        )
    return fit_line(width, parts, gap=" · ") if any(part.text for part in parts) else None


def _durations_part(name: str, durations: Durations, rank: int, theme: ThemeStyles) -> Part:
    """Return the mean or, if it is slow, the peak. In a narrow card, parts with a higher ``rank`` are dropped first."""
    if durations.mean_ms is None:
        return Part("")
    if durations.slowest_over_ms < SLOW_MS:
        return Part(f"{name} {numbers.short_milliseconds(durations.mean_ms)}", theme.dim, rank=rank)
    if durations.p99_ms is None:
        return Part(f"▲ {name} over {numbers.short_milliseconds(durations.slowest_over_ms)}", theme.warn)
    return Part(f"▲ {name} p99 {numbers.short_milliseconds(durations.p99_ms)}", theme.warn)
