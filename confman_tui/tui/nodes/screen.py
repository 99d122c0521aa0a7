"""The node view: one node's role, health, requests, failures, resources and log, on the whole screen."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar, Protocol, cast

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content

from confman_tui.results.formatting import node_display_name
from confman_tui.tui.charts.axis import TimeAxis, TimeWindow
from confman_tui.tui.charts.graphs import TimePlot
from confman_tui.tui.charts.lanes import Lanes
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.charts.stack import MIN_GRAPH_ROWS
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.border import CLOSE, SCROLL, BorderKeys, border_line
from confman_tui.tui.keys.table import ACTIONS_BY_ID
from confman_tui.tui.nodes.page import NodePage
from confman_tui.tui.nodes.plots import NodeLatencyPlot, NodePingPlot, NodeThroughputPlot
from confman_tui.tui.screens.dialog import Box, Dialog, DialogHost
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.text import clean
from confman_tui.tui.widgets.graphs.timeline import ClusterTimeline
from confman_tui.tui.widgets.header import Header
from confman_tui.tui.widgets.lines import Lines

_SHARED_ACTIONS = ("logs", "failures", "search", "fault", "revive", "kill", "pause", "isolate", "stop")
"""The dashboard's actions whose keys also work here."""
_MIN_TIMELINE_ROWS = 2 + 2 * MIN_GRAPH_ROWS
_TIMELINE_SHARE = 0.48
_MIN_LOG_ROWS = 2
_MARGINS = (4, 3)
"""The columns and rows that the header and the box's border, padding and scrollbar take."""


class NodeHost(DialogHost, Protocol):
    """What the node view needs from the app."""

    def why_unavailable(self, action: str) -> str | None: ...

    def draw(self) -> None: ...


class _Text(Lines):
    """Shows the lines that it is given, and is as high as they are."""

    lines: Sequence[Content] = ()

    def show(self, lines: Sequence[Content]) -> None:
        self.lines = lines
        self.styles.height = len(lines)
        self.redraw()

    def build_lines(self, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        return self.lines


class NodeScreen(Dialog[None]):
    AUTO_FOCUS = "Box"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("q,enter", "dismiss_dialog", "Close", show=False),
        Binding("left", "app.step_node(-1)", "Previous node", show=False, priority=True),
        Binding("right", "app.step_node(1)", "Next node", show=False, priority=True),
        *(Binding(ACTIONS_BY_ID[id].key, f"shared({id!r})", show=False, id=id) for id in _SHARED_ACTIONS),
    ]

    def __init__(self, node: str, window: TimeWindow, renderer: ChartRenderer) -> None:
        super().__init__()
        self._window = window
        self._header = Header()
        self._box = Box(id="node")
        self._facts = _Text()
        self._log = _Text()
        self._lanes = Lanes(writes=False, terms=False, reads=False)
        self.timeline = ClusterTimeline(window, renderer, lanes=self._lanes)
        self.timeline.can_focus = False
        self._border_texts: object = None
        self.turn_to(node)

    def compose(self) -> ComposeResult:
        yield self._header
        with self._box:
            yield self._facts
            yield self.timeline
            yield self._log

    def on_mount(self) -> None:
        cast(NodeHost, self.app).draw()  # before the first paint, which would be an empty box

    def on_resize(self) -> None:
        self.post_message(ClusterTimeline.ViewChanged())

    def turn_to(self, node: str) -> None:
        self.node = node
        self._load_plots: Sequence[TimePlot] = (NodeThroughputPlot(node), NodeLatencyPlot(node))
        self._idle_plots: Sequence[TimePlot] = (NodePingPlot(node),)
        self._lanes.only_node = node
        self.timeline.reset_scales()

    def show(self, frame: Frame, live: Frame) -> None:
        """Update the texts from ``frame``, which may be frozen. The header shows ``live``."""
        if not self._box.is_mounted:
            return
        self._header.show(live)
        width, height = self.app.size - _MARGINS
        page = NodePage(frame, self.node, width, self.theme_styles)
        facts = page.facts()
        if height - len(facts) > _MIN_TIMELINE_ROWS + _MIN_LOG_ROWS:
            facts.append(Content())
        free_rows = height - len(facts) - _MIN_LOG_ROWS
        timeline_rows = max(_MIN_TIMELINE_ROWS, min(free_rows, round(height * _TIMELINE_SHARE)))
        self.timeline.styles.height = timeline_rows
        self._facts.show(facts)
        self._log.show(page.log(max(_MIN_LOG_ROWS, height - timeline_rows - len(facts))))
        self._update_border(frame, scrolls=timeline_rows + len(facts) + len(self._log.lines) > height)

    def show_timeline(self, frame: Frame, axis: TimeAxis) -> None:
        has_requests = frame.history.inside_nodes.requests(self.node, axis.start, axis.end)
        self.timeline.plots = self._load_plots if has_requests else self._idle_plots
        self.timeline.show(axis, frame.history)

    def _update_border(self, frame: Frame, *, scrolls: bool) -> None:
        name = frame.state.names(self.node)
        address = clean(node_display_name(self.node), 60)
        title = address if name in address else f"{name} · {address}"
        title += f" · graphs: {self._window.title}"
        keys = (SCROLL, *self.border_keys) if scrolls else self.border_keys
        if (title, keys) != self._border_texts:
            self._border_texts = (title, keys)
            self._box.border_title = Content(title)
            self._box.border_subtitle = border_line(keys)

    @property
    def border_keys(self) -> BorderKeys:
        host = cast(NodeHost, self.app)
        keys = [("← →", "node")]
        if host.why_unavailable("fault") is None:
            keys.append((host.shown_key("fault"), "fault"))
        if host.why_unavailable("logs") is None:
            keys += [(host.shown_key("logs"), "log"), (host.shown_key("search"), "search")]
        return (*keys, (host.shown_key("copy"), "copy"), CLOSE)

    async def action_shared(self, action: str) -> None:
        if cast(NodeHost, self.app).shown_key(action):  # a replay lacks most of them
            await self.app.run_action(action)

    def action_copy_text(self) -> None:
        lines = [self.node, *(line.plain.rstrip() for line in (*self._facts.lines, *self._log.lines))]
        cast(NodeHost, self.app).copy("\n".join(lines), f"{len(lines)} lines")
