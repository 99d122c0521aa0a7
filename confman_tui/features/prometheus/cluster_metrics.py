"""The metrics of what the polls show: the cluster's state now, and the totals of all of a command's sessions."""

from collections import Counter
from collections.abc import Callable, Iterator

from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, Metric

from confman_tui.cluster.health.model import ClusterHealth, Health, MemberHealth, Role
from confman_tui.elections.election import ElectionCause
from confman_tui.features.prometheus.names import PREFIX, label_value
from confman_tui.results.timeline.watch_summary import WatchSummary

_MEMBER_GAUGES: dict[str, tuple[str, Callable[[MemberHealth], float | None]]] = {
    "up": (
        "Whether the member is up",
        lambda one: (
            None if one.role is Role.UNKNOWN else one.role is not Role.DOWN and one.evidence.responds is not False
        ),
    ),
    "voter": ("Whether the member votes", lambda one: one.voter),
    "lag_entries": ("Committed entries that the member has not applied", lambda one: one.lag_entries),
    "db_size_bytes": ("Size of the member's database file", lambda one: one.db_bytes),
    "quota_bytes": ("The member's space quota", lambda one: one.quota_bytes),
    "fsync_p99_seconds": ("p99 of the member's WAL fsyncs", lambda one: one.fsync_p99_ms and one.fsync_p99_ms / 1000),
}


def _health_metrics(health: ClusterHealth) -> Iterator[Metric]:
    states = GaugeMetricFamily(f"{PREFIX}_health", "1 for the cluster's current state", labels=["state"])
    for state in Health:
        states.add_metric([state.value], state is health.state)
    yield states
    yield GaugeMetricFamily(f"{PREFIX}_failure_tolerance", "How many more voters may fail", health.tolerates)
    alarms = GaugeMetricFamily(f"{PREFIX}_alarm", "1 for each active alarm", labels=["alarm"])
    for alarm in health.alarms:
        alarms.add_metric([label_value(alarm)], 1)
    yield alarms
    for name, (about, read) in _MEMBER_GAUGES.items():
        gauge = GaugeMetricFamily(f"{PREFIX}_member_{name}", about, labels=["member", "node"])
        for member in health.members:
            if member.role is not Role.REMOVED and (value := read(member)) is not None:
                gauge.add_metric(
                    [label_value(member.own_name or member.name), label_value(member.endpoint or "")], value
                )
        yield gauge


def state_metrics(watched: WatchSummary) -> Iterator[Metric]:
    """Yield the gauges, as far as their values are known."""
    view = watched.view
    up = GaugeMetricFamily(f"{PREFIX}_node_up", "Whether the node responds", labels=["node"])
    leads = GaugeMetricFamily(f"{PREFIX}_node_leads", "Whether the node is the leader", labels=["node"])
    for node, responds in watched.responding_by_node().items():
        up.add_metric([label_value(node)], responds)
        leads.add_metric([label_value(node)], view is not None and view.leader == node)
    yield up
    yield leads
    if view is not None and view.term is not None:
        yield GaugeMetricFamily(f"{PREFIX}_term", "The highest term seen", view.term)
    if (health := watched.health.latest) is not None:
        yield from _health_metrics(health)


class ClusterCounters:
    """Adds up one session after the other. A total that was corrected downward keeps its value, and an election its
    first cause: Prometheus would see a restart."""

    def __init__(self) -> None:
        self._causes: dict[float, ElectionCause] = {}
        self._without_leader_s = 0.0
        self._unobserved_s = 0.0
        self._earlier_without_leader_s = 0.0
        self._earlier_unobserved_s = 0.0

    def begin_session(self) -> None:
        self._earlier_without_leader_s = self._without_leader_s
        self._earlier_unobserved_s = self._unobserved_s

    def update(self, watched: WatchSummary, at: float) -> None:
        """Take what the present session has seen up to this time."""
        self._causes = watched.causes | self._causes
        without_leader_s = self._earlier_without_leader_s + watched.total_leaderless_s(at)
        self._without_leader_s = max(self._without_leader_s, without_leader_s)
        self._unobserved_s = max(self._unobserved_s, self._earlier_unobserved_s + watched.unobserved_s(at))

    def metrics(self) -> Iterator[Metric]:
        counts = Counter(self._causes.values())
        elections = CounterMetricFamily(f"{PREFIX}_elections", "Elections since the command began", labels=["cause"])
        for cause in ElectionCause:
            elections.add_metric([cause.value], counts[cause])
        yield elections
        yield CounterMetricFamily(f"{PREFIX}_without_leader_seconds", "Time without a leader", self._without_leader_s)
        yield CounterMetricFamily(f"{PREFIX}_unobserved_seconds", "Time that was not observed", self._unobserved_s)
