"""The client for plug-in systems, which reads and deletes key by key because they have no prefix operations."""

import asyncio
import re
from collections import defaultdict
from collections.abc import AsyncGenerator, Callable, Iterable, Sequence
from typing import Any

from confman_tui.clients import bounds
from confman_tui.clients.client import BENCHMARK_NAMESPACES, ClusterClient
from confman_tui.clients.errors import WriteAttempt
from confman_tui.clients.light_transport import MAX_BODY_BYTES
from confman_tui.clients.responses import NodeResponse
from confman_tui.core.sizes import MAX_PAYLOAD
from confman_tui.core.text.untrusted import printable_line
from confman_tui.history.operation import Operation
from confman_tui.systems.interface import Entry, HttpRequest, Namespace
from confman_tui.systems.plugins.adapter import PluginSystem
from confman_tui.systems.plugins.guard import PluginCallError


class WrittenKeys:
    """The keys that this session may have written and has not deleted since. Any thread may add to them."""

    def __init__(self) -> None:
        self.by_namespace = defaultdict[str, set[str]](set)
        self.flush: Callable[[], object] = lambda: None
        """A callback that passes the load's writes that are still queued to `add_all`."""

    def add_all(self, writes: Iterable[Operation | Entry]) -> None:
        """Add the keys, except of throttled, denied or invalid writes: deleting those could take hours."""
        for write in writes:
            if isinstance(write, Entry) or not (write.rejected and write.never_applied):
                self.by_namespace[write.namespace].add(write.key)


class KeyByKeyClient(ClusterClient):
    """A client for which a namespace is the keys that the plug-in lists plus the keys that this session wrote."""

    system: PluginSystem
    key_by_key = True
    """Tells callers that reading or deleting a namespace takes one request per key."""

    def __init__(self, written: WrittenKeys, *arguments: Any, **keywords: Any) -> None:
        super().__init__(*arguments, **keywords)
        self._written_keys = written
        self.max_read_lag_s = 0.0
        """How long a leader that is not known to have caught up may take to show a write (``--wait``)."""
        self.on_lagging_read: Callable[[], None] = lambda: None

    async def listed_keys(self, node: str, namespace: str) -> set[str]:
        """Return the keys that the plug-in lists in a namespace; none if it can't list keys."""
        if not self.system.facts.lists_keys:
            return set()
        prefix = f"{namespace}/"
        listed = await self.run_plugin_method(node, "keys", list, prefix, limit=bounds.MAX_STREAMED_LIST_BYTES)
        keys = {str(key).removeprefix(prefix) for key in listed}
        # Listed keys become paths of requests that delete.
        if odd := [key for key in keys if not re.fullmatch(r"(?a)\w[\w.-]*", key)]:
            raise PluginCallError(
                f"keys({prefix!r}) of {self.system.facts.name}: expected benchmark keys with this prefix, "
                f"got {printable_line(min(odd))!r}"
            )
        return keys

    def forget_written_keys(self, namespaces: Iterable[str]) -> None:
        """Stop counting and deleting the keys of namespaces that are known to be empty."""
        self._written_keys.flush()
        for namespace in namespaces:
            self._written_keys.by_namespace.pop(namespace, None)

    async def _list_keys(self, node: str, namespace: str) -> list[str]:
        keys = await self.listed_keys(node, namespace)
        self._written_keys.flush()
        return sorted(keys.union(self._written_keys.by_namespace[namespace]))

    async def _key_counts(self, node: str, namespaces: Sequence[str]) -> dict[str, int]:
        """Count each namespace's keys. The first is listed before the rest, so denied access costs only one request."""
        first = await self._list_keys(node, namespaces[0])
        others = await asyncio.gather(*(self._list_keys(node, name) for name in namespaces[1:]))
        return dict(zip(namespaces, map(len, (first, *others)), strict=True))

    async def list_namespaces(self, node: str) -> list[Namespace]:
        return [
            Namespace(name) for name, count in (await self._key_counts(node, BENCHMARK_NAMESPACES)).items() if count
        ]

    async def count_entries(self, node: str, namespaces: Sequence[str]) -> int:
        return sum((await self._key_counts(node, namespaces)).values()) if namespaces else 0

    async def list_entries(self, node: str, namespace: str, *, first: int | None = None) -> list[Entry]:
        return [entry async for entry in self.each_entry(node, namespace, values=first is None)][:first]

    async def each_entry(
        self, node: str, namespace: str, *, values: bool = True, local: bool = False
    ) -> AsyncGenerator[Entry]:
        for key in await self._list_keys(node, namespace):
            if entry := await self.get_entry(node, namespace, key) if values else Entry(namespace, key, ""):
                yield entry

    async def get_entry(
        self, node: str, namespace: str, key: str, value_bytes: int = MAX_PAYLOAD, *, local: bool = False
    ) -> Entry | None:
        return await super().get_entry(node, namespace, key, 2 * value_bytes, local=local)  # room for base64 or hex

    async def has_expired(self, node: str, namespace: str, key: str) -> bool:
        if not self.system.guard.supports("has_expired"):
            return False
        return await self.run_plugin_method(node, "has_expired", bool, f"{namespace}/{key}")

    async def put_entry(self, node: str, namespace: str, key: str, value: str) -> None:
        await self.put_entries(node, [Entry(namespace, key, value)])

    async def put_entries(self, node: str, entries: Sequence[Entry]) -> None:
        self._written_keys.add_all(entries)
        await super().put_entries(node, entries)

    async def attempt_put(self, node: str, namespace: str, key: str, value: str, timeout_s: float = 2) -> WriteAttempt:
        self._written_keys.by_namespace[namespace].add(key)
        return await super().attempt_put(node, namespace, key, value, timeout_s)

    async def delete_entry(self, node: str, namespace: str, key: str) -> bool:
        existed = await super().delete_entry(node, namespace, key)
        self._written_keys.by_namespace[namespace].discard(key)
        return existed

    async def delete_namespace(self, node: str, namespace: str) -> bool:
        """Do nothing: there is no namespace apart from its keys."""
        return False

    async def _request(self, node: str, request: HttpRequest, **keywords: Any) -> NodeResponse:
        # There is a small request for each key, and callers limit how many are in flight.
        small = (keywords.get("limit") or 0) <= MAX_BODY_BYTES
        return await super()._request(node, request, **{**keywords, "bulk": small})
