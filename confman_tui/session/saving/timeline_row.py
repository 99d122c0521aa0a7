"""Collects what the next row of a run's timeline file says besides its second's requests."""

from collections.abc import Iterable

from confman_tui.clients.metrics.activity import NodeActivity
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.measurement.sample import SecondSample
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.storage.files.timeline_csv import downtime_mark


class NextTimelineRow:
    """What has happened since the last row, or since the run ``began``."""

    def __init__(self, monitor: Monitor, began: float) -> None:
        self.notes: list[str] = []
        self.has_downtime = False
        self._monitor = monitor
        self._began = began
        self._last_scrape_end_by_node: dict[str, float] = {}

    def take_marks(self, sample: SecondSample, windows: Iterable[WriteWindow]) -> tuple[list[str], bool]:
        """Return the marks of this second's row and whether it had write downtime, and begin the next row."""
        marks = self.notes
        had_downtime = self.has_downtime
        for window in windows:
            if window.end is None or window.end < sample.start:
                continue
            if window.end < sample.end:
                marks.append(downtime_mark(window))
            if window.start < sample.end:
                had_downtime = True
        self.notes = []
        self.has_downtime = self._monitor.ongoing_downtime is not None
        return marks, had_downtime

    def take_scrapes(self) -> dict[str, NodeActivity]:
        """Return each node's activity that its metrics have shown since the last call."""
        activities = {}
        for node in self._monitor.nodes:
            since = self._last_scrape_end_by_node.get(node, self._began)
            if (activity := self._monitor.metrics.activity_in_run(node, since)) is not None:
                activities[node] = activity
                self._last_scrape_end_by_node[node] = activity.until
        return activities
