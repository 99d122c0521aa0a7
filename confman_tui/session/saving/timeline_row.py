"""Collects what the next row of a run's timeline file says besides its second's requests."""

from confman_tui.clients.metrics.activity import NodeActivity
from confman_tui.measurement.sample import SecondSample
from confman_tui.session.monitors.cluster_monitor import Monitor


class NextTimelineRow:
    """What has happened since the last row, or since the run ``began``."""

    def __init__(self, monitor: Monitor, began: float) -> None:
        self._marks: list[tuple[float, str]] = []
        self._monitor = monitor
        self._began = began
        self._last_scrape_end_by_node: dict[str, float] = {}

    def add_mark(self, at: float, text: str) -> None:
        self._marks.append((at, text))

    def take_marks(self, sample: SecondSample) -> list[str]:
        """Return the marks of this second. A sample arrives after its end, so some marks may belong to the next."""
        texts = [text for at, text in self._marks if at < sample.end]
        self._marks = [(at, text) for at, text in self._marks if at >= sample.end]
        return texts

    def take_scrapes(self) -> dict[str, NodeActivity]:
        """Return each node's activity that its metrics have shown since the last call."""
        activities = {}
        for node in self._monitor.nodes:
            since = self._last_scrape_end_by_node.get(node, self._began)
            if (activity := self._monitor.metrics.activity_in_run(node, since)) is not None:
                activities[node] = activity
                self._last_scrape_end_by_node[node] = activity.until
        return activities
