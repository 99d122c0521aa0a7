"""How much of the cluster's storage quota is free, which limits seeding and writing runs."""

from __future__ import annotations

from collections.abc import Callable

from confman_tui.clients.client import ClusterClient
from confman_tui.session.events import Level
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.workloads.data.space import QuotaSpace


class StorageQuota:
    """Asks the nodes for their free quota, remembers the response, and warns if some don't tell it."""

    def __init__(self, client: ClusterClient, monitor: Monitor, notice: Callable[[str, Level], None]) -> None:
        self._client = client
        self._monitor = monitor
        self._notice = notice
        self._last_known = QuotaSpace()
        self._members_with_unknown_quota: list[str] = []

    async def fetch(self) -> QuotaSpace:
        """Ask the responding nodes for the free quota. If they report nothing, return the `estimate` instead."""
        found = await QuotaSpace.query(self._client, self._monitor.view.responding)
        # `quota_assumed` means that the nodes told their database's size, but none told its quota. etcd's default is
        # then assumed, or no limit at all if a database is already larger than that. The warning is not repeated.
        if found.quota_assumed and not self._last_known.quota_assumed:
            outcome = "it is not checked" if found.free_bytes is None else "etcd's default of 2 GB is assumed"
            self._notice(f"the nodes don't tell their quota: {outcome}", Level.WARNING)
        elif not found.quota_assumed and self._client.system.metrics.space is not None:
            self._warn_of_unknown_quota(found)
        is_nothing_reported = found == QuotaSpace()  # there is no quota, or no node responded with its size
        if is_nothing_reported:
            return self.estimate
        self._last_known = found
        return found

    def _warn_of_unknown_quota(self, quota: QuotaSpace) -> None:
        """Warn of members with an unknown quota, because a single full member stops the whole cluster's writes."""
        unread = [
            member.name
            for member in self._monitor.view.membership.members
            if member.endpoint not in quota.reporting_endpoints
        ]
        if unread and unread != self._members_with_unknown_quota:
            text = f"the quota is not checked on {', '.join(unread)}: a smaller one there can stop all writes"
            hint = "; add every member to --nodes, or use --discover" if self._monitor.view.membership.unlisted else ""
            self._notice(text + hint, Level.WARNING)
        self._members_with_unknown_quota = unread

    @property
    def estimate(self) -> QuotaSpace:
        """The free storage quota, estimated without a request from the last known quota and the polled DB sizes."""
        health = self._monitor.health.current if self._last_known.limit_bytes is not None else None
        sizes = [member.db_bytes for member in health.members if member.db_bytes] if health is not None else []
        return self._last_known.with_db_size(max(sizes)) if sizes else self._last_known
