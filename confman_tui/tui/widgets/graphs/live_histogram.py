"""The latency histogram on the dashboard: the last seconds of a running scenario, then the whole run."""

from __future__ import annotations

from confman_tui.results.graphs.of_latency import histogram_graph
from confman_tui.results.latencies import Latencies
from confman_tui.tui.state.latency_buckets import sum_buckets
from confman_tui.tui.state.rows import LIVE_HISTOGRAM_S
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.widgets.graphs.graph import ResultGraph


class LiveHistogram(ResultGraph):
    TITLE = "latency histogram"
    _last_drawn_inputs: object = None

    def show_latest_run(self, state: UiState) -> None:
        """Show the current or last run; redraw only after a new one-second sample or the end of a run."""
        row, done = state.running_row, [row.result for row in state.shown_rows if row.result is not None]
        last = max(done, key=lambda result: result.outcome.ended, default=None)
        stamp = (row and row.sample and row.sample.end, last and last.outcome.ended)
        if not self.is_drawable or stamp == self._last_drawn_inputs:
            return
        self._last_drawn_inputs = stamp
        runs = (
            [Latencies(dict(sum_buckets(row.recent_latencies)), "bar", f"last {LIVE_HISTOGRAM_S} s")]
            if row and row.sample
            else []
        )
        runs = runs or ([Latencies.read(last.outcome.histogram, "bar", last.name)] if last else [])
        self.show_graph(histogram_graph(runs))
