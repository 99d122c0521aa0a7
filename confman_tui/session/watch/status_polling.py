"""Polls a cluster for ``status``, only until there is evidence for its health."""

from confman_tui.clients.metrics.activity import HealthMetrics
from confman_tui.cluster.health.model import ClusterHealth, Role
from confman_tui.cluster.states import NO_RESPONSE_STATES, REFUSAL_STATES, ClusterView, NodeState
from confman_tui.core.event_loop import sleep_or_until_set
from confman_tui.core.silence import DOWN_AFTER_SILENCE_S
from confman_tui.session.cluster_access.data_hashes import with_data_compared
from confman_tui.session.cluster_access.monitored_cluster import MonitoredCluster
from confman_tui.session.watch.status_session import StatusSession
from confman_tui.session.watch.unlisted_members import UnlistedMembers

_SECOND_POLL_TIMEOUT_S = 0.3
SECOND_READING_AFTER_S = 0.6
"""A little longer than the interval of a dashboard's idle check, so that one of its writes falls in between."""


async def poll_until_health_known(session: StatusSession, cluster: MonitoredCluster) -> ClusterHealth:
    monitor = cluster.monitor
    settings = session.settings
    began = session.clock()
    progress = monitor.health.tracker.progress
    progress.allows_catching_up = False
    monitor.observer.scrape_all()
    await _poll_again(session, cluster)

    def complete(view: ClusterView) -> bool:
        if session.stop_requested.is_set():
            return True
        responding = [node.node for node in view.nodes if node.state not in NO_RESPONSE_STATES | REFUSAL_STATES]
        scraped = settings.no_metrics or all(monitor.metrics.latest(url) for url in responding)
        if not scraped or (health := monitor.health.current) is None:
            return False
        unsure = any(node.state in (NodeState.SILENT, NodeState.THROTTLED) for node in view.nodes)
        unsure |= any(member.role is Role.NOT_READY for member in health.members)
        return not unsure or view.at - began >= DOWN_AFTER_SILENCE_S

    await monitor.wait_for(complete, 2 * DOWN_AFTER_SILENCE_S + 4 * settings.poll_timeout_s)
    await _read_counters_again(session, cluster)
    await UnlistedMembers().check(cluster)
    health = await monitor.wait_for_conclusive_health(session.stop_requested.is_set)
    if session.stop_requested.is_set():
        return health
    return await with_data_compared(cluster, health, user_requested=settings.compare_data)


async def _poll_again(session: StatusSession, cluster: MonitoredCluster) -> None:
    """Wait for a second response of each node, so that the reported latency does not include opening the connection."""
    monitor = cluster.monitor
    first_answers = {node.node: node.last_answer for node in monitor.view.nodes}

    def has_all(view: ClusterView) -> bool:
        repeated = {node.node for node in view.nodes if node.last_answer != first_answers.get(node.node)}
        return session.stop_requested.is_set() or repeated.issuperset(view.responding)

    if not any(node.state in REFUSAL_STATES for node in monitor.view.nodes):
        monitor.observer.poll_faster("the latency is measured")
    await monitor.wait_for(has_all, _SECOND_POLL_TIMEOUT_S)
    monitor.observer.end_false_alarm()


def _is_index_enough(metrics: HealthMetrics, *, has_log_index: bool) -> bool:
    """Return whether the node's index says all about its log, because no write waits or has ever failed there."""
    return has_log_index and metrics.pending == 0 and metrics.failed_proposals == 0


async def _read_counters_again(session: StatusSession, cluster: MonitoredCluster) -> None:
    """Scrape the nodes a second time if only the growth of their counters can show that the log moves."""
    monitor = cluster.monitor
    members = monitor.health.refresh(monitor.view).members
    with_index = {member.endpoint for member in members if member.lag_entries is not None}
    first_read_at = {}
    needs_reading = False
    for url in monitor.view.responding:
        scrape = monitor.metrics.latest(url)
        if scrape is not None and scrape.health is not None and scrape.health.has_log_counters:
            first_read_at[url] = scrape.at
            needs_reading |= not _is_index_enough(scrape.health, has_log_index=url in with_index)
    if not needs_reading:
        return
    await sleep_or_until_set(
        max(first_read_at.values()) + SECOND_READING_AFTER_S - session.clock(), session.stop_requested
    )
    asked_at = session.clock()
    monitor.observer.scrape_all()

    def all_read(view: ClusterView) -> bool:
        scrapes = (monitor.metrics.latest(url) for url in first_read_at if url in view.responding)
        return session.stop_requested.is_set() or all(scrape and scrape.at >= asked_at for scrape in scrapes)

    await monitor.wait_for(all_read, DOWN_AFTER_SILENCE_S)
