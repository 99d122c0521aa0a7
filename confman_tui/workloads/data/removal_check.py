"""Checks on each member that removed namespaces are gone from its own copy of the data."""

from __future__ import annotations

import asyncio
from collections.abc import Collection
from contextlib import aclosing, suppress

from confman_tui.clients.client import ClusterClient
from confman_tui.cluster.states import ClusterView
from confman_tui.core.errors import ClusterError
from confman_tui.systems.replicas import ForwardsReads

CHECK_WITHIN_S = 2.0
_RETRY_S = 0.1


async def removal_text(client: ClusterClient, view: ClusterView, namespaces: Collection[str]) -> str:
    """Return ``removed`` if all members confirm the removal; else list them as removed, present or unchecked."""
    membership = view.membership
    members = [(member.name, member.endpoint) for member in membership.members]
    # In a split brain, an endpoint of the other half is in no member list.
    members += [(url, url) for url in view.responding if not (membership.member(url) or url in membership.proxies)]
    gone = await asyncio.gather(
        *(_namespaces_removed_on(client, view, endpoint, namespaces) for _, endpoint in members)
    )
    if all(gone):
        return "removed"
    states = {True: "removed on", False: "still present on", None: "not checked on"}
    names = {state: [name for (name, _), seen in zip(members, gone, strict=True) if seen is state] for state in states}
    parts = [f"{states[state]} {', '.join(names[state])}" for state in states if names[state]]
    return "; ".join(parts if names[True] else ["deleted through the leader", *parts])


async def _namespaces_removed_on(
    client: ClusterClient, view: ClusterView, node: str | None, namespaces: Collection[str]
) -> bool | None:
    """Return whether a node has applied the deletion within `CHECK_WITHIN_S`; None if its data can't be read."""
    gone = None
    has_own_copy = node == view.leader or not client.system.facts.is_plugin  # a plug-in's followers may forward reads
    if node is not None and node in view.responding and has_own_copy:
        with suppress(ClusterError, TimeoutError):
            async with asyncio.timeout(CHECK_WITHIN_S):
                while not (gone := not await _has_any_namespace(client, node, namespaces)):  # noqa: ASYNC110 (it polls a server)
                    await asyncio.sleep(_RETRY_S)
    return gone


async def _has_any_namespace(client: ClusterClient, node: str, namespaces: Collection[str]) -> bool:
    if not isinstance(client.system, ForwardsReads):
        return any(found.path in namespaces for found in await client.list_namespaces(node))
    for name in namespaces:
        async with aclosing(client.each_entry(node, name, values=False, local=True)) as entries:
            if await anext(entries, None) is not None:
                return True
    return False
