"""Collects keys that were missing or wrong on a node at first, over many slices, until they are read again."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field

from confman_tui.checks.durability.node_reader import NodeReader
from confman_tui.checks.durability.rules import Demand
from confman_tui.checks.durability.slices import CHUNK, Slice


@dataclass(slots=True)
class _Namespace:
    """The keys of one namespace to read again."""

    entries: int
    """Estimated number of entries in the namespace, including these."""
    demands: dict[str, Demand] = field(default_factory=dict)
    first: dict[str, tuple[str, ...]] = field(default_factory=dict)
    """For each key, the nodes on which it was missing or wrong at first."""
    seen: dict[str, dict[str, int]] = field(default_factory=dict)
    """The last digest on each node."""


class Amiss:
    """Keys that were missing or wrong on at least one node."""

    def __init__(self) -> None:
        self._namespaces: dict[str, _Namespace] = {}
        self._count = 0

    def __len__(self) -> int:
        """Number of keys."""
        return self._count

    def add(self, work: Slice, key: str, shown: Mapping[str, int]) -> None:
        """Add a key of a slice, with its digest on each node."""
        entries = work.others + len(work.demands)
        held = self._namespaces.setdefault(work.namespace, _Namespace(entries))
        demand = held.demands[key] = work.demands[key]
        held.first[key] = tuple(node for node, digest in shown.items() if demand.violated_by(digest))
        for node, digest in shown.items():
            held.seen.setdefault(node, {})[key] = digest
        self._count += 1

    def keys(self) -> Iterator[tuple[Slice, str, tuple[str, ...]]]:
        """Each key with its slice, and the nodes on which it was missing or wrong at first."""
        for namespace, held in self._namespaces.items():
            work = self._slice(namespace, held)
            for key, nodes in held.first.items():
                yield work, key, nodes

    def shown(self, work: Slice, key: str, nodes: Collection[str]) -> dict[str, int]:
        """The last digest of a key on these nodes."""
        seen = self._namespaces[work.namespace].seen
        return {node: seen[node][key] for node in nodes if key in seen.get(node, ())}

    async def wrong(self, nodes: Collection[str]) -> dict[str, dict[str, list[str]]]:
        """For each of these nodes, the keys that are still missing or wrong, by namespace."""
        found: dict[str, dict[str, list[str]]] = {}
        for namespace, held in self._namespaces.items():
            for node in nodes:
                keys = []
                for number, (key, digest) in enumerate(held.seen.get(node, {}).items()):
                    if number % CHUNK == 0:
                        await asyncio.sleep(0)
                    if held.demands[key].violated_by(digest):
                        keys.append(key)
                if keys:
                    found.setdefault(node, {})[namespace] = keys
        return found

    async def read(self, reader: NodeReader, node: str, keys: Mapping[str, list[str]]) -> None:
        """Read these keys again from a node, one namespace after another."""
        for namespace, some in keys.items():
            held = self._namespaces[namespace]
            await reader.read(self._slice(namespace, held), node, some, held.seen[node])

    @staticmethod
    def _slice(namespace: str, held: _Namespace) -> Slice:
        return Slice(namespace, held.demands, max(0, held.entries - len(held.demands)))
