"""Sums each node's Raft activity over a run, which may last longer than the monitor keeps its scrapes."""

from confman_tui.clients.metrics.activity import NodeActivity, sum_of
from confman_tui.cluster.metrics.history import EVENT_COUNTS_WINDOW_S, MetricsHistory


class RunActivity:
    """Takes the spans that are no longer current out of the monitor's history, and keeps the sum of the run's own."""

    def __init__(self, history: MetricsHistory) -> None:
        self._history = history
        self._began: float | None = None
        self._earlier_by_node: dict[str, NodeActivity] = {}

    def add_second(self, start: float) -> None:
        """Call this for each second of the load, also in the warm-up."""
        if self._began is None:
            self._began = start
        for node, span in self._history.take_spans_before(start - EVENT_COUNTS_WINDOW_S):
            if span.midpoint >= self._began:
                earlier = self._earlier_by_node.get(node)
                self._earlier_by_node[node] = span if earlier is None else earlier.merged(span)

    def of_node(self, node: str, began: float, ended: float) -> NodeActivity | None:
        recent = self._history.activity_in_run(node, began, ended)
        return sum_of(filter(None, (self._earlier_by_node.get(node), recent)))
