"""Increments counters by compare-and-swap. `confman_tui.checks.counters` checks the result.

Like a Kubernetes API server, a process swaps against the state that it saw last, without reading first. It reads only
after a conflict whose response does not say what the key holds.

A counter has two numbers: its *count*, which is stored in the key's value, and the store's *revision* of the key. The
store compares revisions, but the history records only counts. It keeps them in fields that are named for other writes.
Example: a counter has the count 7 at revision 912. The next request says "write 8 if the revision is still 912". Its
`_Increment` has ``digest`` 8 and ``revision`` 7.
"""

from collections.abc import Callable, Iterable
from functools import partial
from typing import NamedTuple
from zlib import crc32

from confman_tui.checks.counters import COUNT_DIGITS, counter_text, parse_count
from confman_tui.history.operation import Kind
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.load.operations.reads_and_writes import Mutation, WriteMaker
from confman_tui.measurement.plan import RunPlan
from confman_tui.settings.workload import MAX_WARMUP_KEYS, OperationKind
from confman_tui.systems import SYSTEMS
from confman_tui.systems.cas import MALFORMED, Swaps, Versioned
from confman_tui.systems.interface import Entry, HttpRequest, Meaning, Read, ResponseOutcome
from confman_tui.systems.plugins.adapter import PluginSystem
from confman_tui.systems.plugins.keys import PluginRead
from confman_tui.workloads.keyspace import KeySpace, key_chooser

_CHECKSUM_END = COUNT_DIGITS + 6


def with_checksum(key: str, text: str) -> str:
    """Return the `counter_text` with a checksum in the six characters after the count, or in as many as the text has.

    The checksum covers the key, the count and the rest of the text. The history has only a swap's count and no hash of
    its value, so the checksum is how a reader tells that somebody wrote the whole value.
    """
    count = text[:COUNT_DIGITS]
    rest = text[_CHECKSUM_END:]
    checksum = crc32(f"{key}{count}{rest}".encode("utf-8", "surrogatepass")) & 0xFFFFFF
    return f"{count}{checksum:06x}{rest}"[: len(text)]


def is_intact_counter(key: str, text: str, value_sizes: Iterable[int]) -> bool:
    """Return whether a swap with values of these sizes can have written this text to the key."""
    has_its_size = any(len(text) == max(size, COUNT_DIGITS) for size in value_sizes)
    return has_its_size and parse_count(text) > 0 and text == with_checksum(key, text)


class _CounterState(NamedTuple):
    revision: int
    """The store's revision of the key, not a count; 0 if the key does not exist."""
    value: int
    """The count."""

    @classmethod
    def from_versioned(cls, found: Versioned) -> _CounterState:
        return cls(found.revision, parse_count(found.value)) if found.revision else _ABSENT


_ABSENT = _CounterState(0, 0)
_StateCallback = Callable[[_CounterState | None], None]
"""Receives a counter's state from a response, or None if the counter has changed and must be read."""


class CasRequests:
    """Builds the compare-and-swap requests of one process. A counter whose key does not exist yet has the value 0."""

    def __init__(self, plan: RunPlan, keys: KeySpace, writes: WriteMaker) -> None:
        system = SYSTEMS[plan.access.system]
        assert isinstance(system, Swaps)
        self._system: Swaps = system
        self._read = system.read
        self._keys = keys
        self._writes = writes
        self._choose_key_number = key_chooser(keys.count, plan.workload.distribution)
        self._cached_states: dict[int, _CounterState | None] = {}
        """The last known state of each counter, by key number. None: the counter has changed, and must be read."""

    def next(self) -> tuple[OperationKind, _Increment | _CounterRead]:
        """Return (operation kind, request): an increment of a random counter, or a read if its state is unknown."""
        number = self._choose_key_number()
        if self._writes.is_warming_up:  # a counter's first swap adds a key
            number %= MAX_WARMUP_KEYS
        return self.next_for(number)

    def next_for(self, number: int) -> tuple[OperationKind, _Increment | _CounterRead]:
        namespace, key = self._keys.namespaces.counters, self._keys.name(number)
        seen = self._cached_states.get(number, _ABSENT)
        on_state = partial(self._update_cache, number, seen)
        if seen is None:
            return OperationKind.GET, _CounterRead(namespace, key, self._read(namespace, key), self._system, on_state)
        value = with_checksum(key, counter_text(seen.value + 1, self._writes.make_payload(b"").decode()))
        request = self._system.swap(namespace, key, seen.revision, value)
        return OperationKind.CAS, _Increment(namespace, key, request, seen.value, self._system, on_state)

    def _update_cache(self, key_number: int, assumed: _CounterState | None, found: _CounterState | None) -> None:
        """Cache the counter state that a response ``found``. Responses can arrive out of order, so a state that is not
        newer is cached only if the cached state is unknown or is still the state that the request ``assumed``."""
        cached = self._cached_states.get(key_number, _ABSENT)
        if cached is None or cached == assumed or (found is not None and found.revision > cached.revision):
            self._cached_states[key_number] = found


class _Increment(Mutation):
    """A compare-and-swap that adds 1 to ``old_count``. A conflict is not a failure.

    Both inherited fields hold counts: ``digest`` the new count, and ``revision`` the old count. The store's revision is
    only in the request.
    """

    kind = Kind.CAS
    _found: Versioned | None = None
    """The counter that a conflict's response reported."""

    def __init__(
        self, namespace: str, key: str, request: HttpRequest, old_count: int, system: Swaps, on_state: _StateCallback
    ) -> None:
        super().__init__(namespace, key, request, old_count + 1)  # `digest` is the new count
        self.revision = old_count
        self._system = system
        self._on_state = on_state

    def accept_body(self, body: bytes | None) -> bool:
        """Return whether the body is a valid swap result, and record the outcome that it shows."""
        try:
            swapped, current = self._system.swap_result(body or b"")
            self._found = None if swapped else current
            if current is None:
                self._on_state(None)
            else:
                # `current.revision` is the store's revision, and `self.digest` is the count that was just written.
                self._on_state(
                    _CounterState(current.revision, self.digest) if swapped else _CounterState.from_versioned(current)
                )
        except MALFORMED:
            return False
        self.outcome = WriteOutcome.ACKNOWLEDGED if swapped else WriteOutcome.CONFLICT
        return True

    def values_in(self, body: bytes) -> list[Entry]:
        return _entries_of(self.namespace, self.key, self._found)

    def expects(self, outcome: ResponseOutcome, body: bytes) -> bool:
        """Return whether an error response is a conflict, which counts as a success."""
        if outcome.meaning is Meaning.CONFLICT:
            self._on_state(None)
            self.outcome = WriteOutcome.CONFLICT
            return True
        # Consul's 409 is a conflict or a missing permission, and only the body says which. A plug-in's parser must not
        # get this body, because it parses only successful responses.
        return (
            not isinstance(self._system, PluginSystem)
            and self.accept_body(body)
            and self.outcome is WriteOutcome.CONFLICT
        )


def _entries_of(namespace: str, key: str, found: Versioned | None) -> list[Entry]:
    return [Entry(namespace, key, found.value)] if found is not None and found.revision else []


class _CounterRead:
    """A read of a counter whose state is unknown after a conflict."""

    def __init__(self, namespace: str, key: str, read: Read, system: Swaps, on_state: _StateCallback) -> None:
        self._namespace = namespace
        self._key = key
        self._found: Versioned | None = None
        self.request = read.request
        self._parse = read.versioned if isinstance(read, PluginRead) else system.versioned
        self._on_state = on_state

    def accept_body(self, body: bytes | None) -> bool:
        """Return whether the body holds a valid counter, and pass on its state."""
        try:
            self._found = self._parse(body or b"")
            self._on_state(_CounterState.from_versioned(self._found))
        except MALFORMED:
            return False
        return True

    def values_in(self, body: bytes) -> list[Entry]:
        return _entries_of(self._namespace, self._key, self._found)

    def expects(self, outcome: ResponseOutcome, body: bytes) -> bool:
        """Return whether an error response means that the key is missing, which is valid."""
        if missing := outcome.meaning is Meaning.MISSING:
            self._on_state(_ABSENT)
        return missing
