"""Reads written keys back from each member's own copy, in systems whose followers forward reads (Consul), and
in plug-ins that offer such a read."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Awaitable, Sequence
from contextlib import suppress

from confman_tui.clients import bounds
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.leader_requests import LeaderGetter, StoppedError, unless_stopped
from confman_tui.core.errors import ClusterError
from confman_tui.history.write_verdict import UnreadNode
from confman_tui.systems.interface import Entry, ForwardsReads
from confman_tui.systems.plugins.adapter import PluginSystem
from confman_tui.systems.vitals import Vitals

_POLL_S = 0.1
_MIN_WAIT_S = 2.0


class ReplicaReader:
    """An `EntryReader` for each member's local data. Call `catch_up` first, because that data may lag."""

    def __init__(self, client: ClusterClient, leader_of: LeaderGetter = lambda: None) -> None:
        """``leader_of`` returns the node that gets all reads of a store that serves only on its leader."""
        self._client = client
        self._leader_of = leader_of
        self.key_by_key = client.key_by_key
        """Whether keys must be read one at a time instead of by listing."""
        self._local: set[str] = set()
        system = client.system
        self._is_plugin_with_copies = isinstance(system, PluginSystem) and system.reads_own_copies
        self.reads_leader_only = system.facts.leader_only and not self._is_plugin_with_copies
        self.reads_own_copies = self._is_plugin_with_copies or not (system.facts.is_plugin or system.facts.leader_only)
        """Whether the nodes' responses are known to come from different replicas."""

    async def catch_up(self, nodes: Sequence[str], wait_s: float, stop: asyncio.Event) -> tuple[UnreadNode, ...]:
        """Wait until the nodes have applied all that is committed now, and return the nodes that have not."""
        if not (self._is_plugin_with_copies or isinstance(self._client.system, ForwardsReads)):
            return ()
        behind = dict.fromkeys(nodes, "its applied index is unknown")
        with suppress(TimeoutError, StoppedError):
            await asyncio.wait_for(unless_stopped(self._poll_until_caught_up(behind), stop), max(wait_s, _MIN_WAIT_S))
        return tuple(UnreadNode(node, why) for node, why in behind.items())

    async def _poll_until_caught_up(self, lag_reasons: dict[str, str]) -> None:
        committed = 0
        while lag_reasons:
            reports = await asyncio.gather(*(self._request_raft_indexes(node) for node in lag_reasons))
            known = {node: report for node, report in zip(lag_reasons, reports, strict=True) if report is not None}
            committed = committed or max((report.commit_index or 0 for report in known.values()), default=0)
            for node, report in known.items():
                if report.applied_index is None:  # a client agent has no data, and is read through the leader
                    del lag_reasons[node]
                elif report.applied_index >= committed:
                    del lag_reasons[node]
                    self._local.add(node)
                else:
                    lag_reasons[node] = f"{committed - report.applied_index:,} log entries behind"
            await asyncio.sleep(_POLL_S if lag_reasons else 0)

    async def _request_raft_indexes(self, node: str) -> Vitals | None:
        system = self._client.system
        try:
            if not isinstance(system, ForwardsReads):
                # A plug-in's applied index may skip entries without data, and so never reach its commit index.
                applied = ((await self._client.status(node)).vitals or Vitals()).applied_index or 0
                return Vitals(commit_index=applied, applied_index=applied)
            return system.progress(
                (await self._client.invoke(node, system.progress_request, bounds.MAX_BUFFERED_BYTES)).body
            )
        except (ClusterError, ValueError, KeyError, TypeError, AttributeError):
            return None

    def each_entry(self, node: str, namespace: str) -> AsyncGenerator[Entry, None]:
        return self._client.each_entry(node, namespace, local=node in self._local)

    def get_entry(self, node: str, namespace: str, key: str, value_bytes: int) -> Awaitable[Entry | None]:
        if self.reads_leader_only:
            node = self._leader_of() or node
        return self._client.get_entry(node, namespace, key, value_bytes, local=node in self._local)
