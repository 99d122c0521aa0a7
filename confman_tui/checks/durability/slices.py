"""Divides a namespace's recorded writes into slices (batches of keys, with their expected values) for verification.
Logs have millions of writes, so the functions yield to the event loop now and then."""

import asyncio
import random
from collections.abc import AsyncGenerator, Collection, Iterable, Mapping
from itertools import chain

from confman_tui.checks.durability.key_slice import KeySlice
from confman_tui.checks.durability.rules import expectation_of
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import Operation
from confman_tui.history.write_outcome import WriteOutcome

MAX_SLICE_KEYS = 40_000
"""This many keys take some 40 MB. A larger namespace is split, and listed from the cluster again for each slice."""
_RECENT_WRITES = 256
"""How many of a key's latest writes are examined to drop those that a newer write has replaced."""
ITEMS_PER_YIELD = 500


async def iterate_cooperatively[T](items: Iterable[T]) -> AsyncGenerator[T]:
    """Yield the items, and let the event loop run after every `ITEMS_PER_YIELD`."""
    for number, item in enumerate(items):
        if number % ITEMS_PER_YIELD == 0:
            await asyncio.sleep(0)
        yield item


def sample_writes(log: OperationLog, sample: int) -> dict[str, set[int]]:
    """Pick up to ``sample`` acknowledged writes and as many others at random; return their positions by namespace.

    This is reservoir sampling, with one reservoir for the acknowledged writes and one for the others.
    """
    rng = random.Random()
    reservoirs: tuple[list[tuple[str, int]], list[tuple[str, int]]] = ([], [])
    met = [0, 0]
    for namespace in log.namespaces:
        for position, outcome in enumerate(chain.from_iterable(log.outcome_columns(namespace))):
            kind = int(outcome != WriteOutcome.ACKNOWLEDGED)
            reservoir = reservoirs[kind]
            met[kind] += 1
            if len(reservoir) < sample:
                reservoir.append((namespace, position))
            elif (place := rng.randrange(met[kind])) < sample:
                reservoir[place] = (namespace, position)
    chosen: dict[str, set[int]] = {}
    for namespace, position in (*reservoirs[0], *reservoirs[1]):
        chosen.setdefault(namespace, set()).add(position)
    return chosen


async def slices_of(
    log: OperationLog,
    namespace: str,
    sampled_positions: Collection[int] | None,
    unlogged_key_count: int,
    seeds: Mapping[str, Operation] | None = None,
) -> AsyncGenerator[KeySlice]:
    """Yield a namespace's keys in slices of at most `MAX_SLICE_KEYS`, which bounds memory use. ``sampled_positions``
    comes from `sample_writes` (None: all writes). ``unlogged_key_count`` estimates the keys that the log lacks.

    Each key is in exactly one slice, with all of its writes that matter, because they decide together what it may hold:

    - A key that was written once, as most are, is streamed from the log.
    - A key that was written several times has its writes collected beforehand. If the sample picked only the first
      write of "a" and then "b", the key must still hold "b".
    - A key of ``seeds`` is always included, whatever the sample, with its seeding as the first write. The seeded keys
      that the run did not write are added to the last slice, even beyond its limit.
    """
    untouched = dict(seeds or {})
    several, repeats = await _rewritten_keys(log, namespace)
    key_slice = KeySlice(namespace, unlogged_key_count + log.read_back_write_count(namespace) - repeats)
    chosen = None
    if sampled_positions is not None:
        chosen = {
            write.key
            async for place, write in iterate_cooperatively(enumerate(log.writes(namespace)))
            if place in sampled_positions
        }
    # [] stands for a write that is in `several`. It is not filtered out, so that the event loop gets its turns.
    once = ([] if write.key in several else [write] for write in log.writes(namespace))
    async for writes in iterate_cooperatively(chain(several.values(), once)):
        if writes and (seed := untouched.pop(writes[0].key, None)) is not None:
            key_slice.expectations[seed.key] = expectation_of([seed, *writes])
        elif writes and (chosen is None or writes[0].key in chosen):
            key_slice.expectations[writes[0].key] = expectation_of(writes)
        if len(key_slice.expectations) >= MAX_SLICE_KEYS:
            yield key_slice
            key_slice = KeySlice(namespace, key_slice.namespace_key_count)
    key_slice.expectations.update((key, expectation_of([seed])) for key, seed in untouched.items())
    if key_slice.expectations:
        yield key_slice


async def _rewritten_keys(log: OperationLog, namespace: str) -> tuple[dict[str, list[Operation]], int]:
    """Return (the still relevant writes of each key that may have been written twice, the number of overwrites). Runs
    usually write each key once, so a set of all keys would take hundreds of bytes per key to find nothing. A bitmap of
    the keys' hashes, with 32 bits per write, finds the same keys, and some 3 % of the others by chance."""
    bits = 1 << max(10, (32 * log.read_back_write_count(namespace)).bit_length())
    bitmap = bytearray(bits >> 3)
    again = set[str]()
    async for write in iterate_cooperatively(log.writes(namespace)):
        place = hash(write.key) & (bits - 1)
        mask = 1 << (place & 7)
        if bitmap[place >> 3] & mask:
            again.add(write.key)
        else:
            bitmap[place >> 3] |= mask
    del bitmap
    found: dict[str, list[Operation]] = {key: [] for key in again}
    repeats = -len(again)  # the first write of each key is no overwrite
    async for write in iterate_cooperatively(log.writes(namespace) if again else ()):
        if (writes := found.get(write.key)) is not None:
            repeats += 1
            if write.ok:  # a hot key has millions of writes, nearly all replaced by later ones
                writes[-_RECENT_WRITES:] = [
                    earlier for earlier in writes[-_RECENT_WRITES:] if not earlier.ok or earlier.end >= write.start
                ]
            writes.append(write)
    return found, repeats
