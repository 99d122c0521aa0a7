"""Builds the get, overwrite, delete and list requests on the keys that were seeded for a workload."""

from confman_tui.history.operation import NO_VALUE, Kind
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.load.operations.reads_and_writes import Mutation, Write, WriteMaker
from confman_tui.measurement.plan import RunPlan
from confman_tui.settings.workload import OperationKind
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import Entry, Listing, Meaning, Read, ResponseOutcome, System
from confman_tui.workloads.keyspace import KeySpace, key_chooser


class KeyRequests:
    """Builds one process's key requests. A missing key is a failure unless the workload deletes keys."""

    def __init__(self, plan: RunPlan, keys: KeySpace, writes: WriteMaker) -> None:
        self._system = SYSTEMS[plan.access.system]
        self._consistency = plan.access.consistency
        self._keys = keys
        self._writes = writes
        self._choose_key_number = key_chooser(keys.count, plan.workload.distribution)
        self._workload_deletes = OperationKind.DELETE in plan.workload.mix
        self._writers = {namespace: self._system.writer(namespace, "") for namespace in keys.namespaces}

    def get(self) -> KeyRead:
        key = self._keys.key(self._choose_key_number())
        read = self._system.read(*key, consistency=self._consistency)
        return _OptionalRead(read, key) if self._workload_deletes else KeyRead(read, key)

    def overwrite(self) -> Mutation:
        """Return a write of a unique value, so that verification can tell which write a key holds."""
        namespace, key = self._keys.key(self._choose_key_number())
        return Write(Kind.OVERWRITE, namespace, key, key, self._writers[namespace], *self._writes.next_value())

    def delete(self) -> Mutation:
        return _Delete(self._system, *self._keys.key(self._choose_key_number()))

    def list(self) -> ListRequest:
        """Return a request that lists keys and expects all of them, or fewer if the workload deletes keys."""
        keys = self._keys
        counts = range(0 if self._workload_deletes else keys.listed_count, keys.listed_count + 1)
        return ListRequest(self._system.entries(keys.namespaces.listed), keys, counts)


class KeyRead:
    _is_missing = False

    def __init__(self, read: Read, key: tuple[str, str]) -> None:
        self.request = read.request
        self.read = read
        self._key = key

    def accept_body(self, body: bytes | None) -> bool:
        """Return whether the body of a 200 response holds the key."""
        return self.read.is_in(body)

    def values_in(self, body: bytes) -> list[Entry]:
        value = self.read.value(body)
        return [] if value is None else [Entry(*self._key, value)]

    def wanted_keys(self) -> list[tuple[str, str]]:
        return [self._key]

    def missed_keys(self) -> list[tuple[str, str]]:
        """Return the key if the request has succeeded without finding it."""
        return [self._key] if self._is_missing else []


class _OptionalRead(KeyRead):
    """A read of a key that may have been deleted."""

    def values_in(self, body: bytes) -> list[Entry]:
        return [] if self._is_missing else super().values_in(body)

    def accept_body(self, body: bytes | None) -> bool:
        """Return True if the body of a 200 response is valid: it either holds the key or reports the key as missing."""
        try:
            if self.read.is_in(body):
                return True
            self._is_missing = self.read.value(body or b"") is None
        except ValueError:
            return False
        return self._is_missing

    def expects(self, outcome: ResponseOutcome, body: bytes) -> bool:
        """Return whether an error response means that the key is missing, which counts as a success."""
        self._is_missing = outcome.meaning is Meaning.MISSING
        return self._is_missing


class _Delete(Mutation):
    kind = Kind.DELETE

    def __init__(self, system: System, namespace: str, key: str) -> None:
        super().__init__(namespace, key, system.delete(namespace, key), NO_VALUE)
        self._is_deleted = getattr(system, "is_deleted", None)

    def accept_body(self, body: bytes | None) -> bool:
        """Return whether the body of a 200 response confirms the deletion."""
        return self._is_deleted is None or self._is_deleted(body or b"")

    def expects(self, outcome: ResponseOutcome, body: bytes) -> bool:
        """Return whether a response other than 200 is a success: the key was deleted, or was already missing."""
        if outcome.meaning is Meaning.MISSING:
            # Nothing was replicated, so it proves neither that the key is gone nor that the cluster accepts writes.
            self.outcome = WriteOutcome.NOT_SENT
        return outcome.meaning in (Meaning.DONE, Meaning.MISSING)


class ListRequest:
    def __init__(self, listing: Listing[Entry], keys: KeySpace, valid_counts: range) -> None:
        assert listing.request is not None
        self.request = listing.request
        self._listing = listing
        self._keys = keys
        self._run_key_token = keys.token
        self._entries: tuple[Entry, ...] | None = None
        """None until a response has been parsed."""
        self._plausible_counts = valid_counts

    def accept_body(self, body: bytes | None) -> bool:
        """Return whether the body of a 200 response lists a plausible number of this run's keys."""
        try:
            entries = self._entries = (*self._listing.feed(body or b""), *self._listing.end())
        except ValueError, KeyError, TypeError, AttributeError:
            return False
        return sum(self._run_key_token in entry.key for entry in entries) in self._plausible_counts

    def values_in(self, body: bytes) -> list[Entry]:
        """Return this run's entries among those that `accept_body` has parsed."""
        namespace = self._keys.namespaces.listed
        own = (entry for entry in self._entries or () if self._keys.contains(namespace, entry.key))
        return [Entry(namespace, entry.key, entry.value) for entry in own]

    def expects(self, outcome: ResponseOutcome, body: bytes) -> bool:
        """Return whether an error response means "no keys" in a workload that may have deleted them all."""
        if outcome.meaning is Meaning.MISSING:
            self._entries = ()
        return outcome.meaning is Meaning.MISSING and 0 in self._plausible_counts

    def wanted_keys(self) -> list[tuple[str, str]]:
        keys = self._keys
        return [keys.key(number) for number in range(keys.count - keys.listed_count, keys.count)]

    def missed_keys(self) -> list[tuple[str, str]]:
        """Return the keys that the response lacks; none if it was unreadable, or is only the first of several pages."""
        if self._entries is None or (self._entries and self._listing.request is not None):
            return []
        listed = {entry.key for entry in self._entries}
        return [(namespace, name) for namespace, name in self.wanted_keys() if name not in listed]
