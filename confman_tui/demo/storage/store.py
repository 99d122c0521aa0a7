"""The cluster's data: namespaces and entries, changed only by commands that Raft has committed."""

import hashlib
from collections.abc import Callable, Iterable
from time import perf_counter
from typing import Any, ClassVar, NamedTuple

from pysyncobj import SyncObjConsumer, replicated

BLOB_BYTES = 64 * 1024
"""Values of at least this many bytes (UTF-8) are reported as blobs: Confman lists their hash in place of their text."""


class StoredNamespace(NamedTuple):
    description: str | None
    owner: str
    created_at: str
    """A timestamp in the form that reads return, with milliseconds and UTC offset."""


class StoredEntry(NamedTuple):
    value: str
    type: str
    version: int
    """Counts the writes of this key, from 1."""
    updated_at: str
    updated_by: str

    @property
    def is_blob(self) -> bool:
        # A character takes at most four bytes, so most values need not be encoded to decide this.
        size = len(self.value)
        return size >= BLOB_BYTES or (
            size * 4 >= BLOB_BYTES and len(self.value.encode("utf-8", "replace")) >= BLOB_BYTES
        )

    @property
    def blob_id(self) -> str:
        """The value's SHA-256 in hex."""
        return hashlib.sha256(self.value.encode("utf-8", "replace")).hexdigest()


class Store(SyncObjConsumer):  # type: ignore[misc]  # the library has no types
    """The replicated state, which PySyncObj changes by calling `apply`. Reads are plain method calls on the state that
    this node has applied. Snapshots use `snapshot_rows` and `load`."""

    def __init__(self) -> None:
        super().__init__()
        self._namespaces: dict[str, StoredNamespace] = {}
        self._entries: dict[tuple[str, str], StoredEntry] = {}
        """The entries by namespace and key, in the order in which the keys were created."""
        self._keys: dict[str, dict[str, None]] = {}
        """The keys of each namespace, so that listing or deleting one doesn't walk them all."""
        self.total_value_chars = 0
        """The total length of all values: about the size of a snapshot in bytes."""
        self.on_applied: Callable[[float], None] = lambda seconds: None

    # -- commands: applied on every node in the same order, so they must not depend on a clock or on chance

    @replicated  # type: ignore[untyped-decorator]
    def apply(self, name: str, *args: Any) -> bool:
        """Apply one committed command. Return False if there was nothing to delete."""
        began = perf_counter()
        has_changed = self._COMMANDS[name](self, *args)
        self.on_applied(perf_counter() - began)
        return has_changed

    def _put_namespace(self, path: str, description: str | None, owner: str, created_at: str) -> bool:
        old = self._namespaces.get(path)
        self._namespaces[path] = StoredNamespace(description, owner, old.created_at if old else created_at)
        return True

    def _delete_namespace(self, path: str) -> bool:
        if self._namespaces.pop(path, None) is None:
            return False
        for key in self._keys.pop(path, ()):
            self.total_value_chars -= len(self._entries.pop((path, key)).value)
        return True

    def _put_entry(self, namespace: str, key: str, value: str, type_: str, updated_at: str, updated_by: str) -> bool:
        old = self._entries.get((namespace, key))
        self._entries[namespace, key] = StoredEntry(value, type_, old.version + 1 if old else 1, updated_at, updated_by)
        self.total_value_chars += len(value) - (len(old.value) if old else 0)
        if old is None:
            self._keys.setdefault(namespace, {})[key] = None
        return True

    def _delete_entry(self, namespace: str, key: str) -> bool:
        old = self._entries.pop((namespace, key), None)
        if old is None:
            return False
        self.total_value_chars -= len(old.value)
        keys = self._keys[namespace]
        del keys[key]
        if not keys:
            del self._keys[namespace]
        return True

    _COMMANDS: ClassVar[dict[str, Callable[..., bool]]] = {
        "put_namespace": _put_namespace,
        "delete_namespace": _delete_namespace,
        "put_entry": _put_entry,
        "delete_entry": _delete_entry,
    }

    # -- reads

    def namespace(self, path: str) -> StoredNamespace | None:
        return self._namespaces.get(path)

    def namespaces(self) -> list[tuple[str, StoredNamespace]]:
        return list(self._namespaces.items())

    def entry(self, namespace: str, key: str) -> StoredEntry | None:
        return self._entries.get((namespace, key))

    def entries_of(self, namespace: str) -> list[tuple[str, StoredEntry]]:
        """Return a namespace's (key, entry) pairs, with overwritten keys last, as in Confman's recorded responses."""
        found = [(key, self._entries[namespace, key]) for key in self._keys.get(namespace, ())]
        found.sort(key=lambda pair: pair[1].version)
        return found

    def entries(self) -> list[tuple[str, str, StoredEntry]]:
        """Return (namespace, key, entry) for all keys, in the order of their creation."""
        return [(namespace, key, entry) for (namespace, key), entry in self._entries.items()]

    # -- snapshots

    def __len__(self) -> int:
        return len(self._entries)

    def snapshot_rows(self) -> tuple[list[tuple[Any, ...]], list[tuple[tuple[str, str], StoredEntry]]]:
        """Return a snapshot's data: (path, description, owner, time) rows and ((namespace, key), entry) pairs."""
        return [(path, *namespace) for path, namespace in self._namespaces.items()], list(self._entries.items())

    def load(self, namespaces: Iterable[tuple[Any, ...]], entries: Iterable[tuple[Any, ...]]) -> None:
        """Replace the whole state with a snapshot's rows. If reading the rows raises, nothing is replaced."""
        loaded = {(namespace, key): StoredEntry(*rest) for namespace, key, *rest in entries}
        self._namespaces = {path: StoredNamespace(*rest) for path, *rest in namespaces}
        self._entries = loaded
        self._keys = {}
        self.total_value_chars = 0
        for (namespace, key), entry in self._entries.items():
            self._keys.setdefault(namespace, {})[key] = None
            self.total_value_chars += len(entry.value)
