"""Requests the liveness of members missing from ``--nodes``, for systems whose metrics don't report it."""

import asyncio
from contextlib import suppress

from confman_tui.clients.bounds import MAX_HEALTH_BYTES
from confman_tui.core.errors import ClusterError
from confman_tui.session.cluster_access.monitored_cluster import MonitoredCluster
from confman_tui.systems.members import ReportsLiveness

LIVENESS_CHECK_INTERVAL_S = 5.0


class UnlistedMembers:
    """Checks whether members missing from ``--nodes`` are alive. Sends nothing while all are listed."""

    def __init__(self) -> None:
        self.requests_sent = 0

    async def check(self, cluster: MonitoredCluster) -> None:
        """Request the unlisted members' liveness once. If the request fails, their state stays unknown."""
        system = cluster.system
        monitor = cluster.monitor
        view = monitor.view
        if not (view.membership.unlisted and view.leader and view.ready and isinstance(system, ReportsLiveness)):
            return
        self.requests_sent += 1
        with suppress(ClusterError, ValueError, KeyError, TypeError):
            response = await cluster.client.invoke(view.ready[0], system.liveness_request, MAX_HEALTH_BYTES)
            failed = system.failed_members(response.body)
            live = tuple(member.id for member in view.membership.members if member.id not in failed)
            monitor.health.tracker.record_live_peers(view.ready[0], live, view.at)

    async def check_forever(self, cluster: MonitoredCluster) -> None:
        while True:
            await self.check(cluster)
            await asyncio.sleep(LIVENESS_CHECK_INTERVAL_S)
