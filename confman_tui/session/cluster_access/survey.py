"""Finds the benchmark's data on a cluster, and decides what of it the command may remove."""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import replace

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.leader_requests import LeaderRequests
from confman_tui.settings import Settings
from confman_tui.settings.tiers import TIERS, is_of_tier, marks_namespace, owner_namespace
from confman_tui.workloads.data import removal
from confman_tui.workloads.data.claims import expired_owners
from confman_tui.workloads.data.removal import DataInventory
from confman_tui.workloads.data.removal_marks import leave_marks, wait_for_marks_to_be_read


async def survey_data(
    settings: Settings, client: ClusterClient, node: str, requests: LeaderRequests, say: Callable[[str], None]
) -> DataInventory:
    """Find the data of the tier given to the ``clean`` command, or else of all tiers. That command waits to see which
    claims have expired."""
    if not settings.traits.removes_leftovers:
        return await removal.take_inventory(client, node)
    await removal.require_visible_data(client, node, settings.clean_tier)
    tiers = [name for name in TIERS if settings.clean_tier in (None, name)]
    await wait_for_marks_to_be_read(client, requests, tiers, say)
    expired = await expired_owners(client, requests, () if settings.force else tiers, say)
    found = await removal.take_inventory(client, node, expired=expired, force=settings.force)
    used_tiers = tuple(used for used in found.used_tiers if used.tier in tiers)
    # Even --force leaves these, since it is about to write to them.
    needed_marks = {marks_namespace(used.tier) for used in used_tiers if used.owner.process_table}
    free = tuple(
        name
        for name in found.unclaimed_namespaces
        if name not in needed_marks and (settings.clean_tier is None or is_of_tier(name, settings.clean_tier))
    )
    return replace(found, unclaimed_namespaces=free, used_tiers=used_tiers)


async def mark_live_claims(
    client: ClusterClient, requests: LeaderRequests, to_remove: Collection[str], say: Callable[[str], None]
) -> None:
    """Leave a mark for each running program whose claim is in the namespaces that ``clean --force`` will remove."""
    for tier in TIERS:
        if owner_namespace(tier) in to_remove and await leave_marks(client, requests, tier):
            say(f"a mark stays in {marks_namespace(tier)} until the run on that tier, or a later `clean`, removes it")
