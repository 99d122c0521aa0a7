"""The node view: one node's state, its own graphs up to the present, its metrics and its log, on the whole screen."""

from collections.abc import Sequence
from typing import ClassVar, Protocol, cast

from rich.cells import cell_len
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content

from confman_tui.clients.node_names import node_display_name
from confman_tui.tui.charts.axis import ZOOM_SPANS_S, TimeWindow
from confman_tui.tui.charts.lanes import Lanes
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.charts.stack import MIN_GRAPH_ROWS
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.border import CLOSE, SCROLL, BorderKeys, border_line
from confman_tui.tui.keys.table import CORE_KEYS
from confman_tui.tui.layout import READABLE_GRAPH_ROWS
from confman_tui.tui.nodes.page import NodePage
from confman_tui.tui.nodes.plots import NodePlots
from confman_tui.tui.screens.dialog import Box, Dialog, DialogHost
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.text import clean
from confman_tui.tui.widgets.graphs.timeline import ClusterTimeline
from confman_tui.tui.widgets.header import Header
from confman_tui.tui.widgets.lines import Lines

_SHARED_ACTIONS = ("logs", "failures", "search", "fault", "revive", "kill", "pause", "isolate", "stop")
"""The dashboard's actions whose keys also work here."""
_LANE_AND_AXIS_ROWS = 3
_MIN_LOG_ROWS = 2
_LOG_SHARE = 0.1
_AXIS_GROWTH_FACTOR = 1.1
_BORDER_COLUMNS = 6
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


def _timeline_rows(graphs: int, rows_on_screen: int, spare_rows: int) -> int:
    """Give the graphs the rows that the texts below them leave, or push those off the screen to stay readable."""
    least = _LANE_AND_AXIS_ROWS + graphs * MIN_GRAPH_ROWS
    readable = _LANE_AND_AXIS_ROWS + graphs * READABLE_GRAPH_ROWS
    return max(least, min(readable, rows_on_screen), spare_rows)


class NodeScreen(Dialog[None]):
    AUTO_FOCUS = "Box"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("q,enter", "dismiss_dialog", "Close", show=False),
        Binding("left", "app.step_node(-1)", "Previous node", show=False, priority=True),
        Binding("right", "app.step_node(1)", "Next node", show=False, priority=True),
        Binding("plus", "zoom(True)", "Zoom in", show=False, id="zoom_in"),
        Binding("minus", "zoom(False)", "Zoom out", show=False, id="zoom_out"),
        *(Binding(CORE_KEYS.by_id[id].key, f"shared({id!r})", show=False, id=id) for id in _SHARED_ACTIONS),
    ]

    def __init__(self, node: str, renderer: ChartRenderer) -> None:
        super().__init__()
        self.window = TimeWindow(ZOOM_SPANS_S[-1], _AXIS_GROWTH_FACTOR)
        """Not the dashboard's, which stays on a finished run."""
        self._header = Header()
        self._box = Box(id="node")
        self._summary = _Text()
        self._details = _Text()
        self._details_to_copy: Sequence[Content] = ()
        """Also has the values that the screen shows in the graphs."""
        self._log = _Text()
        self._lanes = Lanes(writes=False, terms=False, reads=False, runs=True)
        self.timeline = ClusterTimeline(self.window, renderer, lanes=self._lanes)
        self.timeline.can_focus = False
        self._scrolls = False
        self._border_texts: object = None
        self.turn_to(node)

    def compose(self) -> ComposeResult:
        yield self._header
        with self._box:
            yield self._summary
            yield self.timeline
            yield self._details
            yield self._log

    def on_mount(self) -> None:
        cast(NodeHost, self.app).draw()  # before the first paint, which would be an empty box

    def on_resize(self) -> None:
        self.post_message(ClusterTimeline.ViewChanged())

    def turn_to(self, node: str) -> None:
        self.node = node
        self._plots = NodePlots(node)
        self._lanes.only_node = node
        self.timeline.reset_scales()

    def show(self, frame: Frame, live: Frame) -> None:
        """Update the texts from ``frame``, which may be frozen. The header shows ``live``."""
        if not self._box.is_mounted:
            return
        self._header.show(live)
        width, height = self.app.size - _MARGINS
        page = NodePage(frame, self.node, width, self.theme_styles)
        summary = page.summary()
        details = page.details(self._plots.graphed_metrics(frame))
        self._details_to_copy = page.details()
        rows_on_screen = height - len(summary)
        spare_rows = rows_on_screen - len(details) - max(_MIN_LOG_ROWS, round(height * _LOG_SHARE))
        self.timeline.plots = self._plots.shown(frame, spare_rows - _LANE_AND_AXIS_ROWS)
        timeline_rows = _timeline_rows(len(self.timeline.plots), rows_on_screen, spare_rows)
        self.timeline.styles.height = timeline_rows
        self._summary.show(summary)
        self._details.show(details)
        log_rows = rows_on_screen - timeline_rows - len(details)
        self._log.show(page.log(max(_MIN_LOG_ROWS, log_rows)))
        self._scrolls = len(self._log.lines) > log_rows
        self._update_border(frame)

    def show_timeline(self, frame: Frame) -> None:
        self.window.data_start = frame.history.earliest_time
        self.timeline.show(self.window.axis(frame.now), frame.history)
        self._update_border(frame)

    def action_zoom(self, zoom_in: bool) -> None:
        self.timeline.action_zoom(zoom_in)

    def _update_border(self, frame: Frame) -> None:
        name = frame.state.names(self.node)
        address = clean(node_display_name(self.node), 60)
        title = address if name in address else f"{name} · {address}"
        title += f" · {self.window.title}"
        for text in self.timeline.legend_texts:
            if cell_len(f"{title}  {text}") <= self.app.size.width - _BORDER_COLUMNS:
                title += f"  {text}"
        keys = (SCROLL, *self.border_keys) if self._scrolls else self.border_keys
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
        shown = (*self._summary.lines, *self._details_to_copy, *self._log.lines)
        lines = [self.node, *(line.plain.rstrip() for line in shown)]
        cast(NodeHost, self.app).copy("\n".join(lines), f"{len(lines)} lines")
