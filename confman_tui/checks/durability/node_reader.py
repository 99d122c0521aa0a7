"""Reads the digests of written keys from the nodes, by listing or key by key, whichever is cheaper.

A node that stays unreadable is dropped, and a stop ends all reading soon.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Awaitable, Callable, Collection, Iterable, Iterator, Sequence
from contextlib import aclosing, suppress
from functools import partial
from typing import Protocol, TypeVar

from confman_tui.checks.durability.slices import Slice
from confman_tui.clients.api import RETRYABLE, Entry
from confman_tui.clients.leader_requests import StoppedError
from confman_tui.clients.stopping import unless_stopped
from confman_tui.core.errors import ClusterError
from confman_tui.history.operation import NO_VALUE
from confman_tui.history.write_outcome import value_digest

CONCURRENCY = 8
"""Max concurrent requests for single keys, over all nodes."""
LISTING_BYTES = 256_000_000
"""Larger namespaces are read key by key, because a node builds a listing in memory."""
BLOB_BYTES = 65536
"""Confman stores values of this size as blobs, which are never read in bulk."""
LISTED_PER_READ = 20
"""Reading one entry costs the cluster about as much as this many in a listing."""
REPORT_EVERY = 50
PAUSES_S = (0.25, 0.5, 1.0)
"""Seconds before the second, third and each further attempt."""

_ATTEMPTS = 6
_T = TypeVar("_T")


class Reader(Protocol):
    """What `NodeReader` needs from `ClusterClient`."""

    def each_entry(self, node: str, namespace: str) -> AsyncGenerator[Entry, None]: ...

    def get_entry(self, node: str, namespace: str, key: str, value_bytes: int) -> Awaitable[Entry | None]:
        """Return an entry, or None if it is absent. Raises an error if its value exceeds ``value_bytes``."""


class _GivenUpError(Exception):
    """A node can't be read any more, or the user has stopped."""


class NodeReader:
    """Reads keys from the nodes with retries, and drops the nodes that keep failing."""

    def __init__(self, client: Reader, nodes: Sequence[str], payload_bytes: int, stop: asyncio.Event) -> None:
        """``payload_bytes``, the size of the values, affects the choice between listing and single reads."""
        self.nodes = list(nodes)
        self.given_up: dict[str, str] = {}
        """The reason for each dropped node."""
        self._client = client
        self._payload = payload_bytes
        self._stop = stop
        self.on_found: Callable[[int], None] = lambda count: None
        """Called with the number of keys of the current slice that were read from the first node so far."""
        self._turns = asyncio.Semaphore(CONCURRENCY)

    @property
    def over(self) -> bool:
        """Whether reading was stopped or no node is left."""
        return self._stop.is_set() or not self.nodes

    async def all(self, reads: Iterable[Awaitable[None]]) -> None:
        """Run the reads concurrently; after a stop, pending reads are soon cancelled."""
        with suppress(StoppedError):
            await unless_stopped(asyncio.gather(*reads), self._stop)

    async def read(self, work: Slice, node: str, keys: Collection[str]) -> None:
        """Read the keys from one node into ``work.seen``; incomplete if the node is dropped or reading is stopped."""
        entries, seen = work.entries, work.seen.setdefault(node, {})
        bulk = entries * self._payload <= LISTING_BYTES and self._payload < BLOB_BYTES
        bulk = bulk and not getattr(self._client, "key_by_key", False)
        try:
            if bulk and len(keys) * LISTED_PER_READ >= entries:
                absent = await self._try(node, lambda: self._list(work, node, keys, seen))
                seen.update(dict.fromkeys(absent, NO_VALUE))
                return
            left = iter(keys)
            await asyncio.gather(*(self._walk(work, node, left, seen) for _ in range(CONCURRENCY)))
        except _GivenUpError:
            return

    async def _list(self, work: Slice, node: str, keys: Collection[str], seen: dict[str, int]) -> set[str]:
        """Record the digests of the keys in a node's listing, and return the missing keys. Ends early after a stop."""
        absent, found = set(keys), 0
        async with aclosing(self._client.each_entry(node, work.namespace)) as entries:
            async for entry in entries:
                if entry.key not in absent:
                    continue
                absent.discard(entry.key)
                seen[entry.key] = value_digest(entry.value)
                found += 1
                if found % REPORT_EVERY == 0:
                    if self._stop.is_set():
                        raise _GivenUpError
                    if self.nodes and node == self.nodes[0]:
                        self.on_found(found)
        return absent

    async def _walk(self, work: Slice, node: str, left: Iterator[str], seen: dict[str, int]) -> None:
        for key in left:
            async with self._turns:
                entry = await self._try(node, partial(self._client.get_entry, node, work.namespace, key, self._payload))
            seen[key] = NO_VALUE if entry is None else value_digest(entry.value)
            if len(seen) % REPORT_EVERY == 0 and self.nodes and node == self.nodes[0]:
                self.on_found(len(seen))

    async def _try(self, node: str, read: Callable[[], Awaitable[_T]]) -> _T:
        for attempt in range(_ATTEMPTS):
            if self._stop.is_set() or node not in self.nodes:
                raise _GivenUpError
            try:
                return await read()
            except ClusterError as error:
                if node in self.nodes and (attempt == _ATTEMPTS - 1 or not isinstance(error, RETRYABLE)):
                    self.nodes.remove(node)
                    self.given_up[node] = str(error)
                    raise _GivenUpError from error
            await self.pause(PAUSES_S[min(attempt, len(PAUSES_S) - 1)])
        raise _GivenUpError

    async def pause(self, seconds: float) -> None:
        """Wait, but no longer than until a stop."""
        with suppress(TimeoutError):
            await asyncio.wait_for(self._stop.wait(), seconds)
