"""Finds and removes the benchmark's data on a cluster, and checks on each member that it is gone. Only our own
namespaces (`is_benchmark_namespace`) are ever deleted.

The data comes in "tiers": data sets of different sizes, each with its own namespaces. A running program claims its
tier, and a tier that another program has claimed is left alone unless the user forces its removal. The
`SHARED_NAMESPACES` are used with every tier.

Most systems can delete a whole namespace with one request. A ``key_by_key`` client needs a request for each key.
"""

import asyncio
import contextlib
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass

import msgspec

from confman_tui.clients.client import OWNER_LOCK_NAMESPACES, ClusterClient
from confman_tui.clients.errors import DeniedError
from confman_tui.clients.leader_requests import LeaderGetter, LeaderRequests, ProgressCallback, StoppedError
from confman_tui.cluster.states import ClusterView
from confman_tui.core.errors import ClusterError
from confman_tui.core.text.numbers import counted
from confman_tui.core.tiers import (
    SHARED_NAMESPACES,
    TIERS,
    is_benchmark_namespace,
    marks_namespace,
    namespaces_of,
    owner_namespace,
    workload_namespaces,
)
from confman_tui.feature import features
from confman_tui.systems.interface import ForwardsReads
from confman_tui.workloads.data.claims import TierOwner, tier_owners
from confman_tui.workloads.data.lagging_reads import read_attempts, wait_until_read_shows

MAX_PASSES = 5
"""The attempts to empty a namespace that late writes keep filling. A plug-in, whose listing may lag, gets more."""
_MAX_KEYS_DELETED_ONE_BY_ONE = 2
"""With more leftover keys than this, their namespace is deleted as a whole if the system can do that."""
_MAX_KEYS_PER_DELETE_BATCH = 100_000
_MAX_DELETE_BATCHES = 100
_RECHECK_DELAY_S = 0.2
"""After this delay an emptied namespace is checked once more, for writes that were still in flight."""
REMOVAL_CHECK_TIMEOUT_S = 2.0
"""How long a member may take to apply a removal to its own copy of the data."""
_RETRY_S = 0.1


class UsedTier(msgspec.Struct, frozen=True):
    """A tier (one of the benchmark's data sets) that another running program has claimed."""

    tier: str
    owner: TierOwner
    namespaces: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class DataInventory:
    other_data_text: str
    """Other programs' data as text, such as ``3 namespaces``. Empty if none is visible, and on a system without
    namespaces, which would have to scan all its keys."""
    unclaimed_namespaces: tuple[str, ...]
    """The benchmark's namespaces that no other program is known to use, sorted by name."""
    used_tiers: tuple[UsedTier, ...]
    """Tiers that other programs have claimed. With ``force`` their namespaces are listed as unclaimed too."""


async def take_inventory(
    client: ClusterClient, node: str, *, expired: Collection[TierOwner] = (), force: bool = False
) -> DataInventory:
    """Find the benchmark's data on the cluster, and who uses it.

    The namespaces of this process and of the ``expired`` owners count as unclaimed. ``bench-probe`` and
    ``bench-registers`` are included if they have a key, because keys can exist without their namespace."""
    facts = client.system.facts
    listed = {namespace.path for namespace in await client.list_namespaces(node)}
    ours = {path for path in listed if is_benchmark_namespace(path)}
    # On a system that ignores case, the keys of someone's `Bench-Probe` would look like ours.
    namesakes = {path.lower() for path in listed - ours} if facts.ignores_case else set()
    for shared in SHARED_NAMESPACES:
        if shared not in ours | namesakes and await client.list_entries(node, shared, first=1):
            ours.add(shared)

    used_tiers = []
    unclaimed = set(ours)
    owners = await tier_owners(client, node, tuple(TIERS), expired)
    for tier, owner in owners.items():
        if owner.is_this_program:
            continue
        of_tier = _all_namespaces_of(tier)
        used_tiers.append(UsedTier(tier, owner, tuple(sorted(ours & of_tier))))
        if not force:
            unclaimed.difference_update(of_tier, SHARED_NAMESPACES)

    foreign = listed - ours
    other_data_text = counted(len(foreign), "namespace") if foreign and facts.has_namespaces else ""
    return DataInventory(other_data_text, tuple(sorted(unclaimed)), tuple(used_tiers))


def _all_namespaces_of(tier: str) -> set[str]:
    return {*namespaces_of(TIERS[tier]), *workload_namespaces(tier), owner_namespace(tier), marks_namespace(tier)}


async def require_visible_data(client: ClusterClient, node: str, tier: str | None) -> None:
    """Raise DeniedError if the credentials may hide the benchmark's data of this tier, or of any tier for None."""
    # A tier's first namespace stands for all of them.
    namespaces = [namespaces_of(TIERS[name])[0] for name in TIERS if tier in (None, name)]
    if not tier:
        namespaces += SHARED_NAMESPACES
    for namespace in namespaces:
        try:
            await client.require_visible(node, namespace)
        except DeniedError as error:
            raise DeniedError(f"can't tell whether keys remain in {namespace}, which is hidden: {error}") from None


def tiers_in_use_lines(inventory: DataInventory) -> list[str]:
    lines = []
    for used in inventory.used_tiers:
        count = counted(len(used.namespaces), "namespace", grouped=False)
        names = f" ({', '.join(used.namespaces)})" if used.namespaces else ""
        # We know that an owner is running if we can see its process, or if it has to keep renewing its claim.
        is_known_to_run = used.owner.on_this_machine or used.owner.may_expire
        state = "in use" if is_known_to_run else "claimed from another machine without renewals, in use or not"
        lines.append(f"tier {used.tier}: {count} {state}, by {used.owner}{names}")
    return lines


def nothing_to_remove_text(inventory: DataInventory, tier: str | None) -> str:
    """Explain why there is nothing to remove. ``tier`` is the requested tier's name; None means all tiers."""
    of = f" of tier {tier}" if tier is not None else ""
    if any(used.namespaces for used in inventory.used_tiers):
        return f"nothing to remove: all that the cluster holds of confman-tui{of} is in use (--force removes it too)"
    others = f", only {inventory.other_data_text} of others" if inventory.other_data_text else ""
    return f"nothing to remove: the cluster holds nothing of confman-tui's{of}{others}"


def require_own_namespaces(*namespaces: str) -> None:
    """Raise ValueError unless all of these namespaces are the benchmark's."""
    if others := [name for name in namespaces if not is_benchmark_namespace(name)]:
        raise ValueError(f"not this program's namespaces: {', '.join(others)}")


async def remove_namespaces(
    client: ClusterClient,
    leader_of: LeaderGetter,
    namespaces: Sequence[str],
    progress: ProgressCallback,
    stop: asyncio.Event,
) -> None:
    """Delete these namespaces with their keys until ``stop`` is set, and recheck them for late writes.

    The shared ``bench-probe`` and ``bench-registers`` stay while another program uses another tier. Raises ValueError
    for a namespace that is not ours, and ClusterError if the cluster accepts no writes or other writes keep coming.
    """
    require_own_namespaces(*namespaces)
    requests = LeaderRequests(leader_of, stop)
    if not set(SHARED_NAMESPACES).isdisjoint(namespaces):
        with contextlib.suppress(StoppedError):
            if await requests.run_on_leader(lambda leader: _other_tiers_in_use(client, leader, namespaces)):
                namespaces = [name for name in namespaces if name not in SHARED_NAMESPACES]
    if not namespaces:
        return
    total = 2 * len(namespaces)  # each is emptied twice
    done = 0

    async def delete(name: str) -> None:
        for feature in features():
            await feature.before_deleting(client, requests, name)
        await requests.run_on_leader(client.delete_namespace, name)
        await empty(name)

    async def empty(name: str) -> None:
        nonlocal done
        await _empty_namespace(client, requests, name, lambda: progress(done, total))
        done += 1
        progress(done, total)

    at_once = 1 if client.key_by_key else client.concurrency  # key by key, one namespace's deletes are concurrent
    progress(0, total)
    with contextlib.suppress(StoppedError):
        # Claims go first: a run that still uses the keys must find its claim gone by the time it misses them.
        claims = [name for name in namespaces if name in OWNER_LOCK_NAMESPACES]
        await requests.for_each(claims, delete, at_once)
        await requests.for_each((name for name in namespaces if name not in claims), delete, at_once)
        await asyncio.sleep(_RECHECK_DELAY_S)
        await requests.for_each(namespaces, empty, at_once)


async def _other_tiers_in_use(client: ClusterClient, node: str, to_delete: Sequence[str]) -> bool:
    used = await tier_owners(client, node, [tier for tier in TIERS if owner_namespace(tier) not in to_delete])
    return any(not owner.is_this_program for owner in used.values())


async def _empty_namespace(
    client: ClusterClient, requests: LeaderRequests, name: str, on_deleted: Callable[[], None]
) -> None:
    async for _ in read_attempts(client, requests, MAX_PASSES):
        strays = await requests.run_on_leader(client.list_entries, name, first=_MAX_KEYS_DELETED_ONE_BY_ONE + 1)
        if not strays:
            return
        if client.key_by_key:
            await delete_keys(client, requests, name, lambda key: True, on_deleted)
        elif len(strays) <= _MAX_KEYS_DELETED_ONE_BY_ONE:
            for stray in strays:
                await requests.run_on_leader(client.delete_entry, stray.namespace, stray.key)
        else:
            # Deleting removes entries only if the namespace exists.
            await requests.run_on_leader(client.put_namespace, name)
            await requests.run_on_leader(client.delete_namespace, name)
    raise ClusterError(f"the namespace {name} does not stay empty: something still writes to it")


async def remove_keys(
    client: ClusterClient,
    leader_of: LeaderGetter,
    namespace: str,
    to_delete: Callable[[str], bool],
    stop: asyncio.Event,
    on_deleted: Callable[[], None] = lambda: None,
) -> None:
    """Delete a namespace's keys for which ``to_delete`` is true, until ``stop`` is set. Raises ClusterError, or
    ValueError if the namespace is not the benchmark's."""
    require_own_namespaces(namespace)
    with contextlib.suppress(StoppedError):
        await delete_keys(client, LeaderRequests(leader_of, stop), namespace, to_delete, on_deleted)


async def delete_keys(
    client: ClusterClient,
    requests: LeaderRequests,
    namespace: str,
    to_delete: Callable[[str], bool],
    on_deleted: Callable[[], None] = lambda: None,
) -> None:
    """Delete the chosen keys one by one. Raises StoppedError or ClusterError."""

    async def delete(key: str) -> None:
        await requests.run_on_leader(client.delete_entry, namespace, key)
        on_deleted()

    for _ in range(_MAX_DELETE_BATCHES):
        keys = await requests.run_on_leader(lambda leader: _keys_to_delete(client, leader, namespace, to_delete))
        await requests.for_each(keys, delete, client.concurrency)
        if keys and client.key_by_key:
            # Without a listing, nothing else would notice a plug-in whose delete has no effect.
            is_gone = await wait_until_read_shows(client, requests, namespace, keys[0], exists=False)
            if not is_gone:
                raise ClusterError(f"{namespace}/{keys[0]} is still there after it was deleted")
        if len(keys) < _MAX_KEYS_PER_DELETE_BATCH:
            break


async def _keys_to_delete(
    client: ClusterClient, node: str, namespace: str, to_delete: Callable[[str], bool]
) -> list[str]:
    keys: list[str] = []
    async with contextlib.aclosing(client.each_entry(node, namespace, values=False)) as entries:
        async for entry in entries:
            if to_delete(entry.key):
                keys.append(entry.key)
                if len(keys) == _MAX_KEYS_PER_DELETE_BATCH:
                    break
    return keys


async def removal_text(client: ClusterClient, view: ClusterView, namespaces: Collection[str]) -> str:
    """Check on each member that the namespaces are gone. Return ``removed`` if all confirm it; otherwise a text that
    lists the members as removed, still present or not checked."""
    membership = view.membership
    members = [(member.name, member.endpoint) for member in membership.members]
    # In a split brain, an endpoint of the other half is in no member list.
    members += [(url, url) for url in view.responding if not (membership.member(url) or url in membership.proxies)]
    checks = [_namespaces_removed_on(client, view, endpoint, namespaces) for _, endpoint in members]
    results = await asyncio.gather(*checks)
    if all(results):
        return "removed"

    parts = []
    if not any(results):
        parts.append("deleted through the leader")
    for result, words in ((True, "removed on"), (False, "still present on"), (None, "not checked on")):
        names = [name for (name, _), own_result in zip(members, results, strict=True) if own_result is result]
        if names:
            parts.append(f"{words} {', '.join(names)}")
    return "; ".join(parts)


async def _namespaces_removed_on(
    client: ClusterClient, view: ClusterView, node: str | None, namespaces: Collection[str]
) -> bool | None:
    """Return whether a node has applied the deletion within `REMOVAL_CHECK_TIMEOUT_S`; None if its data can't be
    read."""
    has_own_copy = node == view.leader or not client.system.facts.is_plugin  # a plug-in's followers may forward reads
    if node is None or node not in view.responding or not has_own_copy:
        return None
    is_gone = None  # until the first response
    with contextlib.suppress(ClusterError, TimeoutError):
        async with asyncio.timeout(REMOVAL_CHECK_TIMEOUT_S):
            while True:
                is_gone = not await _has_any_namespace(client, node, namespaces)
                if is_gone:
                    break
                await asyncio.sleep(_RETRY_S)
    return is_gone


async def _has_any_namespace(client: ClusterClient, node: str, namespaces: Collection[str]) -> bool:
    if not isinstance(client.system, ForwardsReads):
        return any(listed.path in namespaces for listed in await client.list_namespaces(node))
    # This node would forward an ordinary read to the leader, so ask for its local copy.
    for name in namespaces:
        async with contextlib.aclosing(client.each_entry(node, name, values=False, local=True)) as entries:
            if await anext(entries, None) is not None:
                return True
    return False
