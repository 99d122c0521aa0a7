"""Reads written keys back from each member's own copy, in systems whose followers forward reads (Consul), and
in plug-ins that offer such a read.

If a follower passes a read on to the leader, reading three nodes shows the leader's copy three times, and a follower
that has lost a write goes unnoticed. What can be done about that depends on the system:

- Confman and etcd: each node serves an ordinary read from its own copy.
- Consul, and a plug-in that can read a node's own copy: that read is used. It does not wait for the node to catch up,
  so the caller compares the applied indexes first.
- A plug-in whose store serves only on its leader: every read goes to the leader.
- Any other plug-in, such as Vault: each node gets ordinary reads, and it is not known whose copy they return.
"""

import asyncio
from collections.abc import AsyncGenerator, Awaitable, Collection
from contextlib import suppress

from confman_tui.clients import bounds
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.leader_requests import LeaderGetter
from confman_tui.core.errors import ClusterError
from confman_tui.systems.interface import Entry, ForwardsReads
from confman_tui.systems.plugins.adapter import PluginSystem, reads_own_copies
from confman_tui.systems.vitals import Vitals

_INDEX_TIMEOUT_S = 5.0


class ReplicaReader:
    """An `EntryReader` for each member's local data. If `copies_may_lag`, call `request_indexes` first."""

    def __init__(self, client: ClusterClient, leader_of: LeaderGetter = lambda: None) -> None:
        """``leader_of`` returns the node that gets all reads of a store that serves only on its leader."""
        self._client = client
        self._leader_of = leader_of
        self.key_by_key = client.key_by_key
        """Whether keys must be read one at a time instead of by listing."""
        self._local: set[str] = set()
        """The nodes from which their own copy is requested."""
        system = client.system
        self._is_plugin_with_copies = isinstance(system, PluginSystem) and system.reads_own_copies
        self.reads_leader_only = system.facts.leader_only and not self._is_plugin_with_copies
        self.reads_own_copies = reads_own_copies(system)
        """Whether the nodes' responses are known to come from different replicas."""
        self.copies_may_lag = self._is_plugin_with_copies or isinstance(system, ForwardsReads)
        """Whether a node serves its own copy without waiting until it has applied what is committed."""

    async def request_indexes(self, nodes: Collection[str]) -> dict[str, Vitals]:
        """Return the Raft indexes of the nodes that respond, and learn which of them have a copy of their own."""
        responses = await asyncio.gather(*map(self._request_indexes_of, nodes))
        reports = {node: report for node, report in zip(nodes, responses, strict=True) if report is not None}
        for node, report in reports.items():
            # A Consul client agent has neither an index nor data, and is read through the leader.
            if self._is_plugin_with_copies or (self.copies_may_lag and report.applied_index is not None):
                self._local.add(node)
        return reports

    async def _request_indexes_of(self, node: str) -> Vitals | None:
        system = self._client.system
        with suppress(ClusterError, TimeoutError, ValueError, KeyError, TypeError, AttributeError):
            async with asyncio.timeout(_INDEX_TIMEOUT_S):
                if not isinstance(system, ForwardsReads):
                    return (await self._client.status(node)).vitals or Vitals()
                response = await self._client.invoke(node, system.progress_request, bounds.MAX_BUFFERED_BYTES)
                return system.progress(response.body)
        return None

    def each_entry(self, node: str, namespace: str) -> AsyncGenerator[Entry]:
        return self._client.each_entry(node, namespace, local=node in self._local)

    def get_entry(self, node: str, namespace: str, key: str, value_bytes: int) -> Awaitable[Entry | None]:
        if self.reads_leader_only:
            node = self._leader_of() or node
        return self._client.get_entry(node, namespace, key, value_bytes, local=node in self._local)
