"""Divides the recorded writes into slices of a namespace for verification, with the requirements of each key.

Ledgers have millions of writes, so this yields to the event loop now and then.
"""

from __future__ import annotations

import asyncio
import random
from collections.abc import AsyncGenerator, Iterable, Mapping
from dataclasses import dataclass
from itertools import chain

from confman_tui.checks.durability.rules import Demand, demand
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import Operation
from confman_tui.history.write_outcome import WriteOutcome

SLICE_KEYS = 40_000
"""Most keys of a slice, which take some 40 MB. A larger namespace is listed once per slice."""
_RECENT = 256
"""How many of a key's latest writes are searched for replaced ones."""
CHUNK = 500
"""Number of keys after which to yield to the event loop."""


@dataclass(frozen=True, slots=True)
class Slice:
    """Keys of one namespace that are read together, with their requirements."""

    namespace: str
    demands: Mapping[str, Demand]
    others: int
    """Estimated number of other entries in the namespace."""


def choose(log: OperationLog, sample: int) -> dict[str, set[int]]:
    """Positions of the chosen writes in each namespace: reservoir sampling, one reservoir for acknowledged writes and
    one for the others."""
    chance = random.Random()
    reservoirs: tuple[list[tuple[str, int]], list[tuple[str, int]]] = ([], [])
    met = [0, 0]
    for namespace in log.namespaces:
        for position, outcome in enumerate(chain.from_iterable(log.outcome_columns(namespace))):
            kind = int(outcome != WriteOutcome.ACKNOWLEDGED)
            kept = reservoirs[kind]
            met[kind] += 1
            if len(kept) < sample:
                kept.append((namespace, position))
            elif (place := chance.randrange(met[kind])) < sample:
                kept[place] = (namespace, position)
    chosen: dict[str, set[int]] = {}
    for namespace, position in (*reservoirs[0], *reservoirs[1]):
        chosen.setdefault(namespace, set()).add(position)
    return chosen


async def slices_of(
    log: OperationLog, namespace: str, positions: Iterable[int] | None, others: int
) -> AsyncGenerator[Slice, None]:
    """The requirements of one namespace's writes, in slices of at most `SLICE_KEYS` keys, because millions at once
    would need gigabytes. All writes of one key are in the same slice."""
    several, repeats = await _written_again(log, namespace)
    entries = others + log.count(namespace) - repeats
    chosen: set[str] | None = None
    if positions is not None:
        wanted = frozenset(positions)
        chosen = set()
        for position, write in enumerate(log.writes(namespace)):
            if position % CHUNK == 0:
                await asyncio.sleep(0)
            if position in wanted:
                chosen.add(write.key)
    demands: dict[str, Demand] = {}
    for number, (key, writes) in enumerate(several.items()):
        if number % CHUNK == 0:
            await asyncio.sleep(0)
        if chosen is None or key in chosen:
            demands[key] = demand(writes)
        if len(demands) >= SLICE_KEYS:
            yield Slice(namespace, demands, entries - len(demands))
            demands = {}
    for number, write in enumerate(log.writes(namespace)):
        if number % CHUNK == 0:
            await asyncio.sleep(0)
        if write.key in several or (chosen is not None and write.key not in chosen):
            continue
        demands[write.key] = demand((write,))
        if len(demands) >= SLICE_KEYS:
            yield Slice(namespace, demands, entries - len(demands))
            demands = {}
    if demands:
        yield Slice(namespace, demands, entries - len(demands))


async def _written_again(log: OperationLog, namespace: str) -> tuple[dict[str, list[Operation]], int]:
    """The writes that still matter of each key that may have been written twice, and how many writes repeat a key.

    Runs usually write each key once, so a set of all keys would take hundreds of bytes per key to find nothing. A
    bitmap of the keys' hashes, with 32 bits per write, finds the same keys, and some 3 % of the others by chance.
    """
    bits = 1 << max(10, (32 * log.count(namespace)).bit_length())
    bitmap, again = bytearray(bits >> 3), set[str]()
    for number, write in enumerate(log.writes(namespace)):
        if number % CHUNK == 0:
            await asyncio.sleep(0)
        place = hash(write.key) & (bits - 1)
        mask = 1 << (place & 7)
        if bitmap[place >> 3] & mask:
            again.add(write.key)
        else:
            bitmap[place >> 3] |= mask
    del bitmap
    found: dict[str, list[Operation]] = {key: [] for key in again}
    repeats = -len(again)
    for number, write in enumerate(log.writes(namespace) if again else ()):
        if number % CHUNK == 0:
            await asyncio.sleep(0)
        if (writes := found.get(write.key)) is not None:
            repeats += 1
            if write.ok:  # a hot key has millions of writes, nearly all replaced by later ones
                writes[-_RECENT:] = [one for one in writes[-_RECENT:] if not one.ok or one.end >= write.start]
            writes.append(write)
    return found, repeats
