"""The cluster's timeline: the nodes' lanes and the graphs below them, with one time axis and one cursor."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import ClassVar, NamedTuple

from textual import events
from textual.binding import Binding, BindingType
from textual.message import Message

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.cluster.health.member_names import display_names
from confman_tui.cluster.states import STATE_TEXT, NodeState
from confman_tui.core.text.numbers import counted, seconds
from confman_tui.presentation.graphs.gap_reasons import GapReason
from confman_tui.results.timeline.incident_text import outage_cause
from confman_tui.tui.charts.axis import TimeAxis, TimeWindow, format_clock
from confman_tui.tui.charts.columns import Grid
from confman_tui.tui.charts.gaps import downtimes
from confman_tui.tui.charts.graphs import TimePlot
from confman_tui.tui.charts.lanes import Lanes, label_width
from confman_tui.tui.charts.palette import FAULT_GLYPH, STATE_GLYPHS
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.charts.stack import TimeStack
from confman_tui.tui.election_messages import BandClicked
from confman_tui.tui.text import clean
from confman_tui.tui.time_series.store import History, Moment
from confman_tui.tui.widgets.graphs.base import ChartWidget, TitlePart

_MAX_NAMED_NODES = 2
"""At the cursor, more nodes than these in one state are counted, so that the border has room for all."""


class _Period(NamedTuple):
    axis: TimeAxis
    history: History


class ClusterTimeline(ChartWidget, can_focus=True):
    """Shows a `TimeStack`: a lane per node, lanes of acknowledged writes and Raft terms, and the graphs in `plots`."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("left", "move(-1)", "Cursor back", show=False),
        Binding("right", "move(1)", "Cursor forward", show=False),
        Binding("shift+left", "move(-10)", "Cursor far back", show=False),
        Binding("shift+right", "move(10)", "Cursor far forward", show=False),
        Binding("pageup", "scroll_time(-0.5)", "Back in time", show=False),
        Binding("pagedown", "scroll_time(0.5)", "Forward in time", show=False),
        Binding("plus,equals_sign", "zoom(True)", "Zoom in", show=False),
        Binding("minus", "zoom(False)", "Zoom out", show=False),
        Binding("end,0", "live", "Follow the clock", show=False),
        Binding("escape", "drop_cursor", "Cursor off", show=False),
    ]

    class ViewChanged(Message):
        """Posted when the user zooms or scrolls the timeline, so that the app redraws all graphs on that time axis."""

    def __init__(
        self, window: TimeWindow, renderer: ChartRenderer, *, lanes: Lanes | None = None, id: str | None = None
    ) -> None:
        super().__init__(renderer, id=id)
        self._window = window
        self.lanes = lanes or Lanes()
        self._stack = TimeStack(self.lanes)
        self._period: _Period | None = None
        self._names = NO_NAMES
        self._hovered_column: int | None = None
        self._cursor_time: float | None = None

    def show(self, axis: TimeAxis, history: History) -> None:
        """Show this period of the history; to be called twice a second at most."""
        self._period = _Period(axis, history)
        names = display_names(history.nodes, history.health_store.latest)
        self._names = NodeNames({node: history.chosen_names.get(node, name) for node, name in names.items()})
        self._draw()

    @property
    def plots(self) -> Sequence[TimePlot]:
        """The graphs below the lanes, from the top down; a change takes effect at the next drawing."""
        return self._stack.plots

    @plots.setter
    def plots(self, plots: Sequence[TimePlot]) -> None:
        self._stack.plots = plots

    @property
    def cursor_time(self) -> float | None:
        """The epoch time under the cursor or the mouse pointer; None without either."""
        grid = self._time_column_grid()
        column = None if grid is None else self._cursor_column(grid)
        return None if grid is None or column is None else grid.cell_midpoint_time(column)

    def reset_scales(self) -> None:
        """Make the next drawing choose its vertical axes anew."""
        self._stack.reset_scales()

    def on_mount(self) -> None:
        self._draw()

    def on_resize(self) -> None:
        self._draw()

    def on_show(self) -> None:
        self._draw()

    def on_mouse_move(self, event: events.MouseMove) -> None:
        offset = event.get_content_offset(self)
        column = None if offset is None else offset.x - self._label_width()
        if column is not None and column < 0:
            column = None
        if column != self._hovered_column:
            self._hovered_column = column
            self._draw()

    def on_click(self, event: events.Click) -> None:
        offset = event.get_content_offset(self)
        grid = self._time_column_grid()
        if offset is None or offset.x < self._label_width() or grid is None or self._period is None:
            return
        axis, history = self._period
        column = offset.x - self._label_width()
        at = grid.cell_midpoint_time(column)
        bands = (band for band in downtimes(grid, history, axis.now) if column in grid.cells_of(*band))
        start, end = next(bands, (at, at))
        self.post_message(BandClicked(at, start - grid.cell_s, end + grid.cell_s))

    def on_leave(self) -> None:
        if self._hovered_column is not None:
            self._hovered_column = None
            self._draw()

    def on_mouse_scroll_up(self, event: events.MouseScrollUp) -> None:
        event.stop()
        self.action_scroll_time(-0.1)

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        event.stop()
        self.action_scroll_time(0.1)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        has_cursor = self._cursor_time is not None or self._hovered_column is not None
        return has_cursor or action != "drop_cursor"

    def action_move(self, cells: int) -> None:
        """Move the time cursor by this many columns; negative is back in time."""
        grid = self._time_column_grid()
        if grid is None or self._period is None:
            return
        newest = min(grid.cell_at(self._period.axis.now), grid.cells - 1)
        current = self._cursor_column(grid)
        target = newest if current is None else min(max(current + cells, 0), newest)
        self._hovered_column = None
        self._cursor_time = grid.cell_midpoint_time(target)
        self._draw()

    def action_drop_cursor(self) -> None:
        self._cursor_time = self._hovered_column = None
        self._draw()

    def action_scroll_time(self, window_fraction: float) -> None:
        if self._period is not None:
            axis, history = self._period
            self._window.scroll(window_fraction, axis.now, history.earliest_time)
            self.post_message(self.ViewChanged())

    def action_zoom(self, zoom_in: bool) -> None:
        if self._window.zoom_in() if zoom_in else self._window.zoom_out():
            self.post_message(self.ViewChanged())

    def action_live(self) -> None:
        self._window.go_live()
        self.post_message(self.ViewChanged())

    def _label_width(self) -> int:
        return label_width(self._names, self.size.width)

    def _time_column_grid(self) -> Grid | None:
        if self._period is None or not self.size.width:
            return None
        return Grid.of(self._period.axis, max(self.size.width - self._label_width(), 1))

    def _cursor_column(self, grid: Grid) -> int | None:
        if self._hovered_column is not None:
            return self._hovered_column if self._hovered_column < grid.cells else None
        return None if self._cursor_time is None else min(max(grid.cell_at(self._cursor_time), 0), grid.cells - 1)

    def _draw(self) -> None:
        if not self.is_drawable:
            return
        grid = self._time_column_grid()
        if grid is None or self._period is None:
            self.set_border_titles([(f"cluster · {self._window.title}", "")], [])
            return
        axis, history = self._period
        cursor = self._cursor_column(grid)
        picture = self._stack.picture(axis, history, self._names, self.size, cursor)
        assert self._stack.view is not None
        if cursor is None:
            # blanks, since a dot is one of the glyphs
            parts: Sequence[TitlePart] = self._stack.legend
            gap = "  "
        else:
            moment = history.moment_at(grid.cell_midpoint_time(cursor), axis.now)
            reason = self._stack.view.request_gaps[cursor] if self.lanes.writes else None
            parts = self._subtitle_at_cursor(moment, reason, axis)
            gap = " · "
        title = f"cluster · {self._window.title}"
        if self._window.shows_selection and (missing := history.missing_detail_text(axis.origin or axis.end)):
            title = f"{missing} · {self._window.title}"
        titles = [(title, "")]
        if changes := len(history.timeline.roles.leader_changes(axis.start, axis.end)):
            titles.append((counted(changes, "leader change", grouped=False), ""))
        self.show_picture(picture, self.parts_that_fit(titles, " · ") or titles[:1], self.parts_that_fit(parts, gap))

    def _subtitle_at_cursor(self, moment: Moment, gap: GapReason | None, axis: TimeAxis) -> list[TitlePart]:
        when = format_clock(moment.at, tenths=True)
        if axis.origin is not None:
            when = f"{moment.at - axis.origin:.1f} s, {when}"
        parts: list[TitlePart] = [(when, "text bold")]
        parts += [(f"{FAULT_GLYPH} {fault.kind.value} {self._names(fault.node)}", "warn") for fault in moment.faults]
        if moment.states:
            leads = "no leader known" if moment.leader is None else f"★ {self._names(moment.leader)} leads"
            term = "" if moment.term is None else f", term {moment.term}"
            parts.append((leads + term, "alarm" if moment.leader is None else "leader"))
        if moment.outage is not None:
            parts.append((f"write downtime {seconds(moment.outage.seconds)}", "alarm"))
            if len(moment.outage.parts) > 1:
                parts.append((moment.outage.why, "warn"))
            if cause := outage_cause(moment.outage, self._names):
                parts.append((clean(cause, 60), "warn"))
        elif moment.acks_per_s >= 0.5:
            unit = "probe writes/s" if moment.are_probe_writes else "writes/s"
            parts.append((f"{moment.acks_per_s:.0f} {unit}", "good"))
        if gap is not None and gap is not GapReason.DOWNTIME:
            parts.append((gap.value, "warn" if gap is GapReason.STALL else "dim"))
        parts += [(text, "") for text in self._other_nodes_texts(moment)]
        return parts if len(parts) > 1 else [*parts, ("no data", "dim")]

    def _other_nodes_texts(self, moment: Moment) -> Iterator[str]:
        """Yield the states of the nodes that do not lead, with the followers last."""
        others = {node: state for node, state in moment.states.items() if node != moment.leader}
        for state in sorted(dict.fromkeys(others.values()), key=lambda state: state is NodeState.FOLLOWER):
            names = [self._names(node) for node in others if others[node] is state]
            for name in names if len(names) <= _MAX_NAMED_NODES else [f"{len(names)} ×"]:
                yield f"{STATE_GLYPHS[state]} {name} {STATE_TEXT[state]}"
