"""Reads any of a node's metrics, whatever its source."""

from dataclasses import dataclass

from confman_tui.clients.metrics.activity import Durations, NodeActivity
from confman_tui.clients.metrics.node_metrics import MetricSource, NodeMetric
from confman_tui.cluster.health.model import MemberHealth
from confman_tui.cluster.node_usage import NodeUsage


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeReadings:
    """What each source has measured of one node; None if it has nothing."""

    activity: NodeActivity | None = None
    member: MemberHealth | None = None
    usage: NodeUsage | None = None
    cpu: float | None = None
    """In cores."""

    def of(self, metric: NodeMetric) -> float | Durations | None:
        """Return the metric's value; None if it is unknown."""
        records = {MetricSource.HEALTH: self.member, MetricSource.PROCESS: self.usage, MetricSource.CPU: self}
        record = self.activity if metric.is_scraped else records[metric.source]
        return None if record is None else getattr(record, metric.name)
