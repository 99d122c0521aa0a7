"""Seeds the benchmark's data, and restores the seeded state. Writes only to the benchmark's own namespaces."""

import asyncio
import contextlib
import secrets
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.leader_requests import LeaderGetter, LeaderRequests, ProgressCallback, StoppedError
from confman_tui.core.errors import ClusterError
from confman_tui.core.tiers import Tier, namespaces_of
from confman_tui.systems.interface import Entry
from confman_tui.workloads.data.key_registry import Key
from confman_tui.workloads.data.lagging_reads import read_attempts, wait_until_read_shows
from confman_tui.workloads.data.removal import MAX_PASSES, delete_keys, require_own_namespaces
from confman_tui.workloads.data.seeded_values import seeded_sizes, seeded_value
from confman_tui.workloads.keyspace import KeySpace

SMALL_REQUEST_CONCURRENCY = 64
"""A leader replicates waiting requests together, so many small requests are sent at once."""
_MAX_SMALL_REQUEST_BYTES = 16 * 1024
"""The size limit of a small request's values. Many larger requests at once would delay the leader's heartbeats."""
_RESEED_MARGIN_KEYS = 2
"""A namespace is recreated instead of cleaned if its extra keys outnumber its seeded keys by more than this."""
_STOP_GRACE_S = 0.4
"""How long restoring a namespace may continue after a stop."""


async def seed(
    client: ClusterClient,
    leader_of: LeaderGetter,
    tier: Tier,
    payload_bytes: int,
    progress: ProgressCallback,
    stop: asyncio.Event,
) -> tuple[Key, ...]:
    """Write a size preset's keys with their `seeded_value`; return those written before ``stop`` was set. Follows the
    leader through elections. Raises ClusterError if the cluster accepts no writes or rejects the API key."""
    requests = LeaderRequests(leader_of, stop)
    names = namespaces_of(tier)
    keys = [(name, key) for name in names for key in _random_keys(tier.keys_per_namespace)]

    with contextlib.suppress(StoppedError):
        await _create_namespaces(client, requests, names, f"confman-tui, tier {tier.name}")
    return await _write_until_stopped(client, requests, keys, payload_bytes, progress)


async def seed_more_keys(
    client: ClusterClient,
    leader_of: LeaderGetter,
    namespaces: Sequence[str],
    count: int,
    payload_bytes: int,
    progress: ProgressCallback,
    stop: asyncio.Event,
) -> tuple[Key, ...]:
    """Seed ``count`` more keys evenly, and return the keys written. Raises ValueError if a namespace isn't ours."""
    require_own_namespaces(*namespaces)
    requests = LeaderRequests(leader_of, stop)
    keys = [(namespaces[number % len(namespaces)], key) for number, key in enumerate(_random_keys(count))]
    return await _write_until_stopped(client, requests, keys, payload_bytes, progress)


async def seed_key_space(
    client: ClusterClient,
    leader_of: LeaderGetter,
    keys: KeySpace,
    sizes: Mapping[int, float],
    progress: ProgressCallback,
    stop: asyncio.Event,
) -> None:
    """Seed a workload's keys like `seed`. ``sizes`` maps each value size in bytes to its weight in a random draw."""
    requests, done = LeaderRequests(leader_of, stop), 0
    by_size: dict[int, list[Key]] = {size: [] for size in sizes}
    for number, size in enumerate(seeded_sizes(keys.count, sizes)):
        by_size[size].append(keys.key(number))

    def note(written: Sequence[Key]) -> None:
        nonlocal done
        done += len(written)
        progress(done, keys.count)

    with contextlib.suppress(StoppedError):
        names = {keys.key(0)[0], keys.key(keys.count - 1)[0]}
        await _create_namespaces(client, requests, names, "confman-tui, keys of a workload")
        for size, of_size in by_size.items():
            await _write(client, requests, of_size, size, note)


async def _create_namespaces(
    client: ClusterClient, requests: LeaderRequests, names: Collection[str], description: str
) -> None:
    async def create(name: str) -> None:
        await requests.run_on_leader(client.put_namespace, name, description)

    await requests.for_each(names, create, client.concurrency)


async def _write_until_stopped(
    client: ClusterClient, requests: LeaderRequests, keys: Sequence[Key], value_bytes: int, progress: ProgressCallback
) -> tuple[Key, ...]:
    written = set[Key]()

    def note(some: Sequence[Key]) -> None:
        written.update(some)
        progress(len(written), len(keys))

    note(())
    with contextlib.suppress(StoppedError):
        await _write(client, requests, keys, value_bytes, note)
    return tuple(key for key in keys if key in written)


async def _write(
    client: ClusterClient,
    requests: LeaderRequests,
    keys: Sequence[Key],
    value_bytes: int,
    on_written: Callable[[Sequence[Key]], None] = lambda written: None,
) -> None:
    """Write each key's `seeded_value`, in the largest batches that the system accepts. Raises StoppedError."""
    size = client.batch_size(value_bytes)
    last_written: Key | None = None

    async def write(first: int) -> None:
        nonlocal last_written
        some = keys[first : first + size]
        entries = [Entry(*key, seeded_value(*key, value_bytes)) for key in some]
        await requests.run_on_leader(client.put_entries, entries)
        last_written = some[-1]
        on_written(some)

    small = size * value_bytes <= _MAX_SMALL_REQUEST_BYTES and not client.system.facts.connection_limit
    await requests.for_each(
        range(0, len(keys), size), write, SMALL_REQUEST_CONCURRENCY if small else client.concurrency
    )
    if last_written and client.key_by_key:
        # The load would miss keys that the store does not show yet. If it never does, the checks report that.
        with contextlib.suppress(ClusterError):
            await wait_until_read_shows(client, requests, *last_written, exists=True)


def _random_keys(count: int) -> list[str]:
    keys: dict[str, None] = {}
    while len(keys) < count:
        keys[f"key-{secrets.token_hex(6)}"] = None
    return list(keys)


async def reset_to_seeded(
    client: ClusterClient,
    leader_of: LeaderGetter,
    namespaces: Sequence[str],
    keys: Iterable[Key],
    value_bytes: int,
    progress: ProgressCallback,
    stop: asyncio.Event,
    on_changed: Callable[[int, int], None] = lambda written, deleted: None,
) -> None:
    """Restore the seeded state of these namespaces, so that each scenario finds the same data. The cheaper way is used:
    deleting the extra keys, or deleting the namespace and seeding it again. Values are computed from their keys,
    because Confman's lists omit large ones. After ``stop`` is set, the current namespace gets a short time to finish,
    so that it does not lack keys. Raises ValueError for a namespace that is not ours, and ClusterError if writes fail,
    other writes keep coming, or a stop interrupted a namespace. ``on_changed`` gets how many keys were written again,
    and how many were deleted one by one."""
    require_own_namespaces(*namespaces)
    seeded: dict[str, set[str]] = {name: set() for name in namespaces}
    for name, key in keys:
        if name in seeded:
            seeded[name].add(key)
    requests = LeaderRequests(leader_of, stop, finish_s=_STOP_GRACE_S)
    progress(0, len(namespaces))
    for number, name in enumerate(namespaces, start=1):
        if stop.is_set():
            return
        try:
            await _reset_namespace(client, requests, name, seeded[name], value_bytes, on_changed)
        except StoppedError:
            raise ClusterError(f"stopped while {name} was put back: not all of its seeded keys may be there") from None
        progress(number, len(namespaces))


async def _reset_namespace(
    client: ClusterClient,
    requests: LeaderRequests,
    namespace: str,
    seeded_keys: set[str],
    value_bytes: int,
    on_changed: Callable[[int, int], None],
) -> None:
    async def delete(key: str) -> None:
        await requests.run_on_leader(client.delete_entry, namespace, key)
        on_changed(0, 1)

    async for _ in read_attempts(client, requests, MAX_PASSES):
        missing, extra = await requests.run_on_leader(
            lambda leader: _missing_and_extra_keys(client, leader, namespace, seeded_keys)
        )
        if not extra and not missing:
            return
        if client.key_by_key:
            await delete_keys(client, requests, namespace, lambda key: key not in seeded_keys)
        elif len(extra) > len(seeded_keys) + _RESEED_MARGIN_KEYS:
            await requests.run_on_leader(client.delete_namespace, namespace)
            await requests.run_on_leader(client.put_namespace, namespace)
            missing = seeded_keys
        else:
            await requests.for_each(extra, delete, client.concurrency)
        await _write(client, requests, [(namespace, key) for key in sorted(missing)], value_bytes)
        on_changed(len(missing), 0)
    raise ClusterError(f"the namespace {namespace} does not stay as it was seeded: something still writes to it")


async def _missing_and_extra_keys(
    client: ClusterClient, node: str, namespace: str, seeded_keys: set[str]
) -> tuple[set[str], list[str]]:
    """Return the missing seeded keys, and only as many other keys as are needed to choose how to reset them."""
    missing, extra = set(seeded_keys), list[str]()
    async with contextlib.aclosing(client.each_entry(node, namespace, values=False)) as entries:
        async for entry in entries:
            if entry.key in seeded_keys:
                missing.discard(entry.key)
            elif len(extra) <= len(seeded_keys) + _RESEED_MARGIN_KEYS:
                extra.append(entry.key)
    return missing, extra
