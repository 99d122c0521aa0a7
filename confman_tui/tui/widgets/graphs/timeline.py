"""The cluster's timeline: the nodes' lanes and the graphs below them, with one time axis and one cursor.

`TimeStack` lays out the picture. This widget handles keys and the mouse, and words the titles in its border.

The cursor has two sources. The mouse pointer marks a column, which stays in place as time passes. The arrow keys mark a
time, which scrolls with the graphs. While the pointer is over the graphs, it wins.
"""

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
"""If more nodes than this share a state at the cursor, the border gives their number in place of their names."""


class _Period(NamedTuple):
    """The part of the history that is shown."""

    axis: TimeAxis
    history: History


def _clamp_column(column: int, last_column: int) -> int:
    return min(max(column, 0), last_column)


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
        if grid is None:
            return None
        column = self._cursor_column(grid)
        return None if column is None else grid.cell_midpoint_time(column)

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
        column = self._column_under_pointer(event)
        if column != self._hovered_column:
            self._hovered_column = column
            self._draw()

    def on_click(self, event: events.Click) -> None:
        """Report the clicked time, and the downtime band that is drawn there, with a column's tolerance."""
        column = self._column_under_pointer(event)
        grid = self._time_column_grid()
        if column is None or grid is None or self._period is None:
            return
        axis, history = self._period
        at = grid.cell_midpoint_time(column)
        start = at
        end = at
        for band_start, band_end in downtimes(grid, history, axis.now):
            if column in grid.cells_of(band_start, band_end):
                start = band_start
                end = band_end
                break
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
        """Without a cursor, leave the Escape key to the screen."""
        if action == "drop_cursor":
            return self._cursor_time is not None or self._hovered_column is not None
        return True

    def action_move(self, cells: int) -> None:
        """Move the time cursor by this many columns; negative is back in time. A new cursor appears at the present."""
        grid = self._time_column_grid()
        if grid is None or self._period is None:
            return
        newest = min(grid.cell_at(self._period.axis.now), grid.cells - 1)
        current = self._cursor_column(grid)
        target = newest if current is None else _clamp_column(current + cells, newest)
        self._hovered_column = None
        self._cursor_time = grid.cell_midpoint_time(target)
        self._draw()

    def action_drop_cursor(self) -> None:
        self._cursor_time = None
        self._hovered_column = None
        self._draw()

    def action_scroll_time(self, window_fraction: float) -> None:
        if self._period is not None:
            axis, history = self._period
            self._window.scroll(window_fraction, axis.now, history.earliest_time)
            self.post_message(self.ViewChanged())

    def action_zoom(self, zoom_in: bool) -> None:
        has_changed = self._window.zoom_in() if zoom_in else self._window.zoom_out()
        if has_changed:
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

    def _column_under_pointer(self, event: events.MouseEvent) -> int | None:
        """Return the column of the time axis under the mouse pointer; None over the border or the labels."""
        offset = event.get_content_offset(self)
        if offset is None:
            return None
        column = offset.x - self._label_width()
        return column if column >= 0 else None

    @property
    def legend_texts(self) -> list[str]:
        return [entry.text for entry in self._stack.legend]

    def _cursor_column(self, grid: Grid) -> int | None:
        if self._hovered_column is not None:
            return self._hovered_column if self._hovered_column < grid.cells else None
        if self._cursor_time is None:
            return None
        return _clamp_column(grid.cell_at(self._cursor_time), grid.cells - 1)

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
            # separated by blanks, since a dot is one of the legend's glyphs
            subtitle = self.parts_that_fit(self._stack.legend, "  ")
        else:
            moment = history.moment_at(grid.cell_midpoint_time(cursor), axis.now)
            gap_reason = self._stack.view.request_gaps[cursor] if self.lanes.writes else None
            subtitle = self.parts_that_fit(self._subtitle_at_cursor(moment, gap_reason, axis), " · ")
        self.show_picture(picture, self._title_of(axis, history), subtitle)

    def _title_of(self, axis: TimeAxis, history: History) -> list[TitlePart]:
        """Return the period's name, even if it is too long, and the number of leader changes if that fits."""
        subject = "cluster"
        if self._window.shows_selection:
            subject = history.missing_detail_text(axis.origin or axis.end) or subject
        parts = [(f"{subject} · {self._window.title}", "")]
        leader_changes = history.timeline.roles.leader_changes(axis.start, axis.end)
        if leader_changes:
            parts.append((counted(len(leader_changes), "leader change", grouped=False), ""))
        return self.parts_that_fit(parts, " · ") or parts[:1]

    def _subtitle_at_cursor(self, moment: Moment, gap: GapReason | None, axis: TimeAxis) -> list[TitlePart]:
        """Describe the moment, with the most important part first: a narrow border drops the last ones."""
        when = format_clock(moment.at, tenths=True)
        if axis.origin is not None:
            when = f"{moment.at - axis.origin:.1f} s, {when}"
        parts: list[TitlePart] = [(when, "text bold")]
        parts += [(f"{FAULT_GLYPH} {fault.kind.value} {self._names(fault.node)}", "warn") for fault in moment.faults]
        if moment.states:
            parts.append(self._leader_part(moment))
        parts += self._write_parts(moment)
        if gap is not None and gap is not GapReason.DOWNTIME:
            parts.append((gap.value, "warn" if gap is GapReason.STALL else "dim"))
        parts += [(text, "") for text in self._other_nodes_texts(moment)]
        if len(parts) == 1:
            parts.append(("no data", "dim"))
        return parts

    def _leader_part(self, moment: Moment) -> TitlePart:
        term = "" if moment.term is None else f", term {moment.term}"
        if moment.leader is None:
            return f"no leader known{term}", "alarm"
        return f"★ {self._names(moment.leader)} leads{term}", "leader"

    def _write_parts(self, moment: Moment) -> Iterator[TitlePart]:
        """Yield the write downtime and its cause or, if writes succeed, their rate."""
        outage = moment.outage
        if outage is not None:
            yield f"write downtime {seconds(outage.seconds)}", "alarm"
            if len(outage.parts) > 1:
                yield outage.why, "warn"
            cause = outage_cause(outage, self._names)
            if cause:
                yield clean(cause, 60), "warn"
        elif moment.acks_per_s >= 0.5:
            unit = "probe writes/s" if moment.are_probe_writes else "writes/s"
            yield f"{moment.acks_per_s:.0f} {unit}", "good"

    def _other_nodes_texts(self, moment: Moment) -> Iterator[str]:
        """Yield the states of the nodes that do not lead, with the followers last."""
        names_by_state: dict[NodeState, list[str]] = {}
        for node, state in moment.states.items():
            if node != moment.leader:
                names_by_state.setdefault(state, []).append(self._names(node))
        for state in sorted(names_by_state, key=lambda state: state is NodeState.FOLLOWER):
            names = names_by_state[state]
            if len(names) > _MAX_NAMED_NODES:
                names = [f"{len(names)} ×"]
            for name in names:
                yield f"{STATE_GLYPHS[state]} {name} {STATE_TEXT[state]}"
