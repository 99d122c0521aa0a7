"""Reads the value digests (hashes) of written keys from the nodes, by listing a namespace or key by key, whichever is
cheaper. For compare-and-swap counters, the "digest" is the count (see `KeySlice.digest_of`).

After an error, a read of another key shows whether the key or the node is at fault. A node that serves nothing for as
long as `patience` allows is *dropped*: it is not read again, and counts as unread. The stop event ends all reading
promptly.
"""

import asyncio
from collections import Counter
from collections.abc import AsyncGenerator, Awaitable, Callable, Collection, Iterable, Iterator, Sequence
from contextlib import aclosing, suppress
from functools import partial
from itertools import count
from typing import Protocol

from confman_tui.checks.durability.key_slice import KeySlice
from confman_tui.checks.durability.patience import RETRY_DELAYS_S, CatchUpStatus, Patience
from confman_tui.checks.durability.rules import ERROR_RESPONSE, NO_USABLE_RESPONSE
from confman_tui.clients.errors import RETRYABLE, NoLeaderError, NotReplicatedError, RejectedError, UnreachableError
from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.core.errors import ClusterError
from confman_tui.core.event_loop import sleep_or_until_set
from confman_tui.history.operation import NO_VALUE
from confman_tui.systems.interface import Entry

CONCURRENCY = 8
"""Max concurrent requests for single keys, over all nodes."""
MAX_LISTING_BYTES = 256_000_000
"""Larger namespaces are read key by key, because a node builds a listing in memory."""
BLOB_BYTES = 65536
"""Confman stores values of this size as blobs, which are never read in bulk."""
LISTED_ENTRIES_PER_READ = 20
"""Reading one key costs the cluster about as much as listing this many entries."""
KEYS_PER_PROGRESS_REPORT = 50

_ATTEMPTS = 6
_SLOWER_NODES_REPORT_INTERVAL_S = 3.0
_UNUSED_KEY = "key-none"
"""A key that nobody writes. A node that can report it as absent serves reads."""
_SERVER_ERRORS = (NoLeaderError, NotReplicatedError, RejectedError)
"""The errors with which a node itself says that it can't return a key. A throttled or denied read is not such an
error: it says nothing about the data."""
_MAX_UNANSWERED_READS = 2 * CONCURRENCY
"""A node is dropped after leaving this many reads of single keys unanswered, because each may take several timeouts."""


class EntryReader(Protocol):
    """The requests that the read-back needs of a client."""

    def each_entry(self, node: str, namespace: str) -> AsyncGenerator[Entry]: ...

    def get_entry(self, node: str, namespace: str, key: str, value_bytes: int) -> Awaitable[Entry | None]:
        """Return an entry, or None if it is absent. Raises an error if its value exceeds ``value_bytes``."""


class _ReadAbortedError(Exception):
    """A node can't be read any more, or the user has stopped."""


class _ReadFailedError(Exception):
    """One read keeps failing on a node that serves other keys."""

    def __init__(self, error: ClusterError) -> None:
        super().__init__(str(error))
        self.digest = ERROR_RESPONSE if isinstance(error, _SERVER_ERRORS) else NO_USABLE_RESPONSE


class NodeReader:
    """Fills a `KeySlice` with what each node returns. ``nodes`` shrinks as nodes are dropped."""

    def __init__(
        self,
        client: EntryReader,
        nodes: Sequence[str],
        payload_bytes: int,
        stop: asyncio.Event,
        patience: Patience | None = None,
    ) -> None:
        """``payload_bytes``, the size of the values, affects the choice between listing and single reads."""
        self._patience = patience or Patience(CatchUpStatus(), stop)
        self.nodes = [node for node in nodes if node not in self._patience.unreadable]
        self.unreadable = self._patience.unreadable
        """The reason for each dropped node."""
        self._client = client
        self._payload = payload_bytes
        self._stop = stop
        self.on_keys_read: Callable[[int], None] = lambda count: None
        """Called with the number of keys of the current batch (`KeySlice`) read so far from the first node, and with
        0 now and then while only slower nodes are read, which shows that the reading goes on."""
        self._is_rereading = False
        self._reported_at: float | None = None
        self._request_slots = asyncio.Semaphore(CONCURRENCY)
        self._unanswered_reads = Counter[str]()

    @property
    def aborted(self) -> bool:
        """Whether the stop event is set, or every node was dropped."""
        return self._stop.is_set() or not self.nodes

    async def gather(self, reads: Iterable[Awaitable[None]]) -> None:
        """Run the reads concurrently; after a stop, pending reads are soon cancelled."""
        with suppress(StoppedError):
            await unless_stopped(asyncio.gather(*reads), self._stop)

    async def read_until_expected(self, key_slice: KeySlice) -> dict[str, str] | None:
        """Read a slice from all nodes, and return the result of `reread`."""
        await self.gather(self.read(key_slice, node, key_slice.expectations) for node in self.nodes)
        return await self.reread([key_slice])

    async def reread(self, key_slices: Collection[KeySlice]) -> dict[str, str] | None:
        """Read the wrong keys again for as long as `Patience` waits for their nodes. Return the nodes that still lag,
        each with the reason; None if the reading was aborted."""

        def wrong_nodes() -> set[str]:
            return {node for node in self.nodes if any(part.mismatched_keys(node) for part in key_slices)}

        async def read_again(nodes: Collection[str]) -> None:
            for part in key_slices:
                await self.gather(self.read(part, node, keys) for node in nodes if (keys := part.mismatched_keys(node)))

        self._is_rereading = True
        behind = await self._patience.reread(wrong_nodes, read_again)
        self._is_rereading = False
        return None if self.aborted else behind

    async def read(self, key_slice: KeySlice, node: str, keys: Collection[str]) -> None:
        """Read the keys' digests from a node into ``key_slice``; incomplete if stopped or if the node is dropped."""
        entries = key_slice.namespace_key_count
        seen = key_slice.digests_by_node.setdefault(node, {})
        bulk = entries * self._payload <= MAX_LISTING_BYTES and self._payload < BLOB_BYTES
        bulk = bulk and not getattr(self._client, "key_by_key", False)
        with suppress(_ReadAbortedError):
            if bulk and len(keys) * LISTED_ENTRIES_PER_READ >= entries:
                with suppress(_ReadFailedError):  # one bad key can break a whole listing
                    read_listing = partial(self._read_listing, key_slice, node, keys, seen)
                    seen.update(dict.fromkeys(await self._with_retries(node, key_slice, read_listing), NO_VALUE))
                    return
            left = iter(keys)
            await asyncio.gather(*(self._read_key_by_key(key_slice, node, left, seen) for _ in range(CONCURRENCY)))

    async def _read_listing(
        self, key_slice: KeySlice, node: str, keys: Collection[str], digests: dict[str, int]
    ) -> set[str]:
        """Record the digests of the keys in a node's listing, and return the missing keys. Ends early after a stop."""
        # Each key maps to itself, so that `digests` reuses the slice's string. Keeping the equal strings from every
        # node's listing would take a quarter of a slice's memory.
        absent = {key: key for key in keys}
        found = 0
        async with aclosing(self._client.each_entry(node, key_slice.namespace)) as entries:
            async for entry in entries:
                key = absent.pop(entry.key, None)
                if key is None:
                    continue
                digests[key] = key_slice.digest_of(entry.value)
                found += 1
                if found % KEYS_PER_PROGRESS_REPORT == 0:
                    if self._stop.is_set():
                        raise _ReadAbortedError
                    self._report_progress(node, found)
        return set(absent)

    async def _read_key_by_key(
        self, key_slice: KeySlice, node: str, keys: Iterator[str], digests: dict[str, int]
    ) -> None:
        for key in keys:
            read_key = partial(self._client.get_entry, node, key_slice.namespace, key, self._payload)
            try:
                async with self._request_slots:
                    entry = await self._with_retries(node, key_slice, read_key)
                digests[key] = NO_VALUE if entry is None else key_slice.digest_of(entry.value)
            except _ReadFailedError as failure:
                digests[key] = failure.digest
                key_slice.errors.setdefault(key, {})[node] = str(failure)
            self._report_progress(node, len(digests))

    def _report_progress(self, node: str, key_count: int) -> None:
        self._patience.status.on_response()
        if self._is_rereading:  # a count would replace the line that says which node is waited for
            return
        at = asyncio.get_running_loop().time()
        is_first_node = node in self.nodes[:1]
        if self._reported_at is None:
            self._reported_at = at
        if is_first_node or at - self._reported_at >= _SLOWER_NODES_REPORT_INTERVAL_S:
            self._reported_at = at
            self.on_keys_read(key_count if is_first_node else 0)

    async def _with_retries[T](self, node: str, key_slice: KeySlice, read: Callable[[], Awaitable[T]]) -> T:
        """Repeat a read until it succeeds, or until it is clear whether the key or the node is at fault.

        After a failed attempt, a read of `_UNUSED_KEY` shows whether the node serves other keys.

        - The key is at fault: n1 answers 503 for key-3, whose blob is missing, but serves the other key. Once is no
          proof, since an election may have ended between the two reads. So key-3 is tried again at once. If it fails
          again, and n1 again serves the other key, this raises _ReadFailedError.
        - The node is at fault: n1 has no leader, and fails both reads. The read is repeated after pauses. From the
          sixth attempt on, n1 is dropped unless it still has time to recover. An error that waiting does not fix, such
          as a 403, drops n1 at once.

        Raises _ReadAbortedError once the node is dropped, also by a concurrent read, or the user has stopped.
        """
        served_before = False
        for attempt in count(1):
            if self._stop.is_set() or node not in self.nodes:
                break
            try:
                return await read()
            except ClusterError as error:
                is_last = attempt >= _ATTEMPTS or not isinstance(error, RETRYABLE)
                serves = self._may_concern_one_key(node, error, is_last) and await self._serves(node, key_slice)
                if serves and served_before:
                    self._unanswered_reads[node] += isinstance(error, UnreachableError)
                    raise _ReadFailedError(error) from error
                if is_last and not serves:
                    await self._drop_unless_recovering(node, error)
                served_before = serves
            if not served_before and node in self.nodes:
                await sleep_or_until_set(RETRY_DELAYS_S[min(attempt, len(RETRY_DELAYS_S)) - 1], self._stop)
        raise _ReadAbortedError

    async def _drop_unless_recovering(self, node: str, error: ClusterError) -> None:
        """Drop a node that serves nothing, unless its error may pass and the node still has time to recover."""
        may_serve_later = isinstance(error, RETRYABLE) and self._unanswered_reads[node] < _MAX_UNANSWERED_READS
        if may_serve_later and await self._patience.is_recovering(node):
            return
        # A concurrent read may have dropped the node already. After a stop, the node has not had its time.
        if node in self.nodes and not self._stop.is_set():
            self.nodes.remove(node)
            self.unreadable[node] = str(error)

    def _may_concern_one_key(self, node: str, error: ClusterError, is_last_attempt: bool) -> bool:
        """Return whether to find out, by reading another key, if the node serves at all.

        If the node did not respond, that read would probably wait for a timeout too, so it is put off until the last
        attempt. After `_MAX_UNANSWERED_READS` keys without a response, the node is at fault whatever else it serves.
        """
        if isinstance(error, UnreachableError):
            return is_last_attempt and self._unanswered_reads[node] < _MAX_UNANSWERED_READS
        return True

    async def _serves(self, node: str, key_slice: KeySlice) -> bool:
        try:
            await self._client.get_entry(node, key_slice.namespace, _UNUSED_KEY, self._payload)
        except ClusterError:
            return False
        return True
