"""The marks that ``clean --force`` leaves for the programs whose keys it removes. Without one, a program can't tell
that from a cluster that has lost its keys. A mark is a copy of the removed claim, and its program deletes it."""

import asyncio
from collections.abc import Callable, Sequence
from functools import partial

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.leader_requests import LeaderRequests
from confman_tui.core.tiers import marks_namespace
from confman_tui.workloads.data import claims
from confman_tui.workloads.data.claims import TierOwner, list_claims

_WATCH_EVERY_S = 0.5


async def leave_marks(client: ClusterClient, requests: LeaderRequests, tier: str) -> bool:
    """Mark each claim on the tier whose program may still run and renews it. Return whether there was one."""
    found = await requests.run_on_leader(lambda leader: list_claims(client, leader, tier))
    live = {owner: entry for entry, owner in found if owner and owner.process_table and not owner.has_exited}
    namespace = marks_namespace(tier)
    for entry in live.values():
        await requests.run_on_leader(client.put_namespace, namespace, "left by confman-tui clean --force")
        await requests.run_on_leader(client.put_entry, namespace, entry.key, entry.value)
    return bool(live)


async def _marked_owners(client: ClusterClient, requests: LeaderRequests, tier: str) -> dict[str, TierOwner | None]:
    entries = await requests.run_on_leader(client.list_entries, marks_namespace(tier))
    return {entry.key: TierOwner.parse(entry.value) for entry in entries}


async def is_marked(client: ClusterClient, requests: LeaderRequests, tier: str, owner: TierOwner) -> bool:
    return owner in (await _marked_owners(client, requests, tier)).values()


async def remove_marks(client: ClusterClient, requests: LeaderRequests, tier: str, owner: TierOwner) -> None:
    """Delete the marks for this program, and their namespace with the last one."""
    marks = await _marked_owners(client, requests, tier)
    own_keys = [key for key, marked in marks.items() if marked == owner]
    for key in own_keys:
        await requests.run_on_leader(client.delete_entry, marks_namespace(tier), key)
    if own_keys and len(own_keys) == len(marks):
        await requests.run_on_leader(client.delete_namespace, marks_namespace(tier))


async def wait_for_marks_to_be_read(
    client: ClusterClient, requests: LeaderRequests, tiers: Sequence[str], say: Callable[[str], None]
) -> None:
    """Give each marked program the time of two renewals to claim its tier again, which keeps its mark from removal."""

    async def unaware_owners() -> set[TierOwner]:
        found = set[TierOwner]()
        for tier in tiers:
            marked = {owner for owner in (await _marked_owners(client, requests, tier)).values() if owner}
            if marked:
                marked -= {owner for _, owner in await requests.run_on_leader(partial(list_claims, client), tier)}
            found |= {owner for owner in marked if not owner.has_exited}
        return found

    wait_s = 2 * claims.RENEW_EVERY_S
    unaware = await unaware_owners()
    for owner in unaware:
        say(f"waiting up to {wait_s:g} s for {owner} to notice that its keys were removed")
    for _ in range(round(wait_s / _WATCH_EVERY_S)):
        if not unaware:
            return
        await asyncio.sleep(_WATCH_EVERY_S)
        unaware = await unaware_owners()
