"""Actions that change the view: time window, graphs, event log and screenshots. Data collection is unaffected."""

from dataclasses import replace
from datetime import datetime

from confman_tui.core.paths import ensure_output_folder
from confman_tui.tui.base_app import BaseApp, Panes
from confman_tui.tui.layout import Pane
from confman_tui.tui.screens.event_list import EventsDialog
from confman_tui.tui.screens.node_logs import NodeLogsDialog
from confman_tui.tui.widgets.graphs.timeline import ClusterTimeline
from confman_tui.tui.widgets.log_pane import EventLogPane

SCROLL_WINDOW_FRACTION = 0.25


def preserve_svg_spaces(svg: str) -> str:
    """Add ``xml:space`` to the SVG, so that viewers such as librsvg keep leading spaces."""
    return svg.replace("<svg ", '<svg xml:space="preserve" ', 1)


class ViewActions(BaseApp):
    def action_hold(self) -> None:
        if self.frozen_frame is None:
            now = self.current_frame()
            self.frozen_frame = replace(now, state=now.state.copy())
            self.window.freeze(now.now)
        else:
            self.frozen_frame = None
            self.window.unfreeze()
        self.draw(Panes.ALL)

    def action_graphs(self) -> None:
        """Show the next page of graphs."""
        self.dashboard.switch_graph()

    def action_maximise(self) -> None:
        dashboard = self.dashboard
        if dashboard.maximised is None and dashboard.panes:
            self.clear_notifications()
            dashboard.maximise(dashboard.focused_pane or Pane.EVENTS)
        else:
            dashboard.action_restore_panes()

    def action_percentiles(self) -> None:
        """Show or hide p95 and the maximum in the latency graph."""
        self.dashboard.toggle_percentiles()

    def action_zoom_in(self) -> None:
        self._redraw_or_report_zoom_limit(self.window.zoom_in(), "15 s is the shortest time shown.")

    def action_zoom_out(self) -> None:
        self._redraw_or_report_zoom_limit(self.window.zoom_out(), "10 min is the longest time shown.")

    def _redraw_or_report_zoom_limit(self, changed: bool, limit_message: str) -> None:
        if changed:
            self.draw(Panes.CHARTS)
        else:
            self.toast(limit_message)

    def action_earlier(self) -> None:
        """Scroll back in time, or jump to the event that is selected in the log."""
        pane = self.dashboard.log_pane
        line = pane.selected_line if pane.has_focus else None
        if line is not None and self.window.centre_on(line.at, self.options.clock()):
            self.draw(Panes.ALL)
        else:
            self._scroll(-SCROLL_WINDOW_FRACTION)

    def action_later(self) -> None:
        self._scroll(SCROLL_WINDOW_FRACTION)

    def _scroll(self, window_fraction: float) -> None:
        now = self.options.clock()
        before = self.window.axis(now).view_key
        earliest = self.history.earliest_time
        self.window.scroll(window_fraction, now, now if earliest is None else earliest)
        if window_fraction < 0 and self.window.axis(now).view_key == before:
            self.toast("Nothing earlier is known.")
        self.draw(Panes.ALL)

    def action_present(self) -> None:
        """Undo scrolling and zooming, so that the time window shows the last run, or follows the clock again."""
        if not self.window.live or self.window.zoomed:
            self.window.go_back()
            self.draw(Panes.ALL)

    def action_filter(self) -> None:
        """Switch the event log's filter to the next topic. If the log is not on screen, open it as a dialog instead."""
        if not self.key_context().log_shown:
            self.clear_notifications()  # toasts would cover the log, which holds the same texts
            self.push_screen(EventsDialog(self.current_frame))
            return
        pane = self.dashboard.log_pane
        pane.next_topic()
        pane.show(self.frozen_frame or self.current_frame())

    def on_event_log_pane_event_chosen(self, chosen: EventLogPane.EventChosen) -> None:
        self.clear_notifications()
        self.push_screen(EventsDialog(self.current_frame, chosen=chosen))

    def action_logs(self) -> None:
        self.show_node_logs(self.selected_node)

    def action_search(self) -> None:
        """Search the nodes' logs, or the events if their pane has the focus or there are no logs."""
        if self.state.has_node_logs and not self.dashboard.log_pane.has_focus:
            self.show_node_logs(self.selected_node, searching=True)
        else:
            self.clear_notifications()
            self.push_screen(EventsDialog(self.current_frame, searching=True))

    def show_node_logs(self, node: str | None, searching: bool = False) -> None:
        """Open the log of this node, or the merged logs of all, below the timeline."""
        timeline = self._visible_timeline

        def on_closed(_: None) -> None:
            if not timeline.has_focus:  # no key would reach its cursor
                timeline.action_drop_cursor()

        self.clear_notifications()
        logs = NodeLogsDialog(
            lambda: self.state, self._moment_pointed_at, timeline.action_move, node, searching=searching
        )
        self.push_screen(logs, on_closed)

    @property
    def _visible_timeline(self) -> ClusterTimeline:
        return (self.node_view or self.dashboard).timeline

    def _moment_pointed_at(self) -> float | None:
        """Return the time at the timeline's cursor or, if scrolled back, at its right edge; None for the present."""
        window = (self.node_view or self).window
        if (cursor := self._visible_timeline.cursor_time) is not None or window.live:
            return cursor
        return window.axis(self.options.clock()).end

    def action_copy(self) -> None:
        """Copy the event log's selected line to the clipboard."""
        chosen = self.dashboard.log_pane.selected_line
        if chosen is None:
            self.toast("No line is selected.", "warning")
            return
        self.copy(chosen.plain_text, chosen.plain_text)

    def action_picture(self) -> None:
        """Save a screenshot as an SVG file in the output directory."""
        stamp = datetime.fromtimestamp(self.options.clock()).strftime("%Y%m%d-%H%M%S")
        target = self.options.output_dir / f"screen-{stamp}.svg"
        try:
            ensure_output_folder(target.parent)
            target.write_text(preserve_svg_spaces(self.export_screenshot(title="confman-tui")), encoding="utf-8")
        except OSError as error:
            self.toast(f"The screenshot could not be written to {target}: {error.strerror or error}", "error")
            return
        self.toast(f"Screenshot saved: {target}")
