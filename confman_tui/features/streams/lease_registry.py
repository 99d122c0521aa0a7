"""Stores a run's lease ID range in a key before a lease is granted, so that cleanup finds the leases after a crash."""

import re

from confman_tui.clients import bounds
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.leader_requests import LeaderRequests
from confman_tui.features.streams.calls import MAX_REQUESTS_IN_FLIGHT, send_call
from confman_tui.systems.streams import STREAMS

LEASE_RANGE_KEY = "leases"
"""The key, in the run's first namespace, that holds the range of lease IDs."""
MAX_LEASES_PER_RUN = 999_999


async def register(client: ClusterClient, node: str, namespace: str, run_id: int, serial_limit: int) -> None:
    """Record that this run may grant leases with serial numbers below ``serial_limit``. Raises ClusterError."""
    await client.put_entry(node, namespace, LEASE_RANGE_KEY, f"{run_id:016x}+{serial_limit}")


async def revoke_registered(client: ClusterClient, requests: LeaderRequests, namespace: str) -> None:
    """Revoke the leases that are registered in a namespace, if any. Raises ClusterError or StoppedError."""
    system = STREAMS.get(client.system.facts.name)
    if system is None or not namespace.endswith("-000"):
        return
    entry = await requests.run_on_leader(client.get_entry, namespace, LEASE_RANGE_KEY)
    # The run's ID and its limit of serial numbers, such as 00000000000004d2+1000.
    found = re.fullmatch(r"([0-3][0-9a-f]{15})\+([0-9]{1,6})", entry.value) if entry else None
    if found is None:
        return
    run, serials = int(found[1], 16), int(found[2])

    async def revoke(lease_id: str) -> None:
        await requests.run_on_leader(lambda node: send_call(client, node, system.revoke(lease_id)))

    leases = await requests.run_on_leader(
        lambda node: send_call(client, node, system.granted(run, serials), bounds.MAX_BUFFERED_BYTES)
    )
    await requests.for_each(leases, revoke, MAX_REQUESTS_IN_FLIGHT)
    await requests.run_on_leader(client.delete_entry, namespace, LEASE_RANGE_KEY)
