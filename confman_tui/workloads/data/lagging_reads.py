"""Gives a plug-in's leader time to show a write outside a run: in the round trip, after seeding, and in the cleanup.
Its store may acknowledge a write before reads return it. The limits are those of a run's read-back."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import suppress

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.key_by_key import KeyByKeyClient
from confman_tui.clients.leader_requests import LeaderRequests
from confman_tui.cluster.caught_up import REREAD_S
from confman_tui.core.errors import ClusterError
from confman_tui.systems.vitals import Vitals

_FIRST_PAUSE_S = 0.02
_MAX_PAUSE_S = 0.25


async def read_attempts(client: ClusterClient, requests: LeaderRequests, at_once: int = 1) -> AsyncIterator[None]:
    """Yield for each attempt: ``at_once`` times, and for a plug-in then with pauses. A leader gets `REREAD_S` if its
    applied index shows that it has caught up, else ``--wait``. Raises StoppedError."""
    for _ in range(at_once):
        yield
    if not isinstance(client, KeyByKeyClient):
        return
    clock = asyncio.get_running_loop().time
    began = clock()
    pause_s = _FIRST_PAUSE_S
    is_last = False
    while not is_last:
        await asyncio.sleep(pause_s)
        pause_s = min(2 * pause_s, _MAX_PAUSE_S)
        waited_s = clock() - began
        if waited_s >= REREAD_S:
            is_last = waited_s >= client.max_read_lag_s or await _has_leader_caught_up(client, requests)
            if not is_last:
                client.on_lagging_read()
        yield


async def _has_leader_caught_up(client: ClusterClient, requests: LeaderRequests) -> bool:
    with suppress(ClusterError):
        vitals = (await requests.run_on_leader(client.status)).vitals or Vitals()
        return (vitals.applied_index or 0) >= (vitals.commit_index or 0) > 0
    return False


async def wait_until_read_shows(
    client: ClusterClient, requests: LeaderRequests, namespace: str, key: str, *, exists: bool
) -> bool:
    """Return whether the leader shows in time that the key ``exists`` or not. Raises StoppedError or ClusterError."""
    async for _ in read_attempts(client, requests):
        if (await requests.run_on_leader(client.get_entry, namespace, key) is not None) == exists:
            return True
    return False
