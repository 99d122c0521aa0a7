"""The ledger: records every write of a run in a few bytes, so that it can be verified afterwards."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from struct import Struct
from threading import Lock

from confman_tui.checks.stuck_writes import STUCK_S, SlowWrite
from confman_tui.cluster.downtime.gaps import Drained, WriteStream
from confman_tui.core.shared_times import SharedWriteTimes
from confman_tui.history.spill import Spilled, SpillFile
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.settings.tiers import PROBE_NAMESPACE

_ACKNOWLEDGED = WriteOutcome.ACKNOWLEDGED
_NOT_SENT = WriteOutcome.NOT_SENT
_HEX_DIGITS = 12
_RECORD = Struct("<6sQddHBB")
"""Key's 12 hex digits, digest, start, end, node, outcome, prefix of the key: 34 bytes."""
_OUTCOME_AT = Struct("<6sQddH").size
_CHUNK_BYTES = 1 << 20
_ODD = 255
"""Prefix number of keys that don't end in 12 hex digits; their six bytes are an index into `odd keys`."""


_SLOW_KEPT = 10_000

_Row = tuple[str, str, int, float, float, str, WriteOutcome, float | None]
"""The arguments of `WriteObserver.ended`."""


@dataclass(frozen=True, slots=True)
class BookedWrite:
    """One recorded write."""

    key: str
    digest: int
    """`value_digest` of the value sent."""
    started: float
    ended: float
    node: str
    outcome: WriteOutcome


class _NamespaceWrites:
    """The writes of one namespace."""

    __slots__ = ("_spill", "chunks", "extend", "room")

    def __init__(self, spill: SpillFile) -> None:
        self._spill = spill
        self.chunks: list[bytearray | Spilled] = []
        self.begin_chunk()

    def begin_chunk(self) -> None:
        """Begin a new chunk, and move the full one to disk: it is not needed before the run's end, and an hour of 5,000
        writes a second would take 600 MB of memory."""
        self.room = bytearray()
        self.chunks.append(self.room)
        self.extend: Callable[[bytes], None] = self.room.extend
        if len(self.chunks) >= 2:
            # if the disk is full, it stays in memory
            with suppress(OSError):
                self.chunks[-2] = self._spill.put(bytes(self.chunks[-2]))


class WriteLedger:
    """Records writes in 34 bytes each, in one sequence of chunks per namespace. Full chunks go to a temporary file.

    Used on one thread; others report their writes to a `WriteBook`.

    This program's keys are a prefix (such as ``key-``) and 12 lower-case hex digits. Other keys are stored as text,
    which takes more memory.
    """

    def __init__(self) -> None:
        self._namespaces: dict[str, _NamespaceWrites] = {}
        self._spill = SpillFile()
        self._nodes: dict[str, int] = {}
        self._prefixes: dict[str, int] = {}
        self._odd: dict[str, int] = {}

    def book(
        self, namespace: str, key: str, digest: int, started: float, ended: float, node: str, outcome: WriteOutcome
    ) -> None:
        """Records one write; the arguments are those of `WriteObserver.ended`."""
        part = self._namespaces.get(namespace) or self._namespaces.setdefault(namespace, _NamespaceWrites(self._spill))
        try:
            digits = bytes.fromhex(key[-12:])
            packed = _RECORD.pack(digits, digest, started, ended, self._nodes[node], outcome, self._prefixes[key[:-12]])
            # fromhex also accepts blanks and capitals, which would not be restored.
            if len(digits) != 6 or not key.islower():
                packed = self._pack_unusual(key, digest, started, ended, node, outcome)
        except (KeyError, ValueError):
            packed = self._pack_unusual(key, digest, started, ended, node, outcome)
        part.extend(packed)
        if len(part.room) > _CHUNK_BYTES:
            part.begin_chunk()

    def book_all(self, rows: Iterable[_Row]) -> None:
        """Records many writes at once, in half the time of separate calls of `book`."""
        parts, nodes, prefixes = self._namespaces, self._nodes, self._prefixes
        pack, digits_of = _RECORD.pack, bytes.fromhex
        extends = {namespace: part.extend for namespace, part in parts.items()}
        for namespace, key, digest, started, ended, node, outcome, _intended in rows:
            try:
                digits = digits_of(key[-12:])
                if len(digits) == 6 and key.islower():
                    extends[namespace](pack(digits, digest, started, ended, nodes[node], outcome, prefixes[key[:-12]]))
                    continue
            except (KeyError, ValueError):
                pass
            self.book(namespace, key, digest, started, ended, node, outcome)
            extends[namespace] = parts[namespace].extend
        for part in parts.values():
            if len(part.room) > _CHUNK_BYTES:
                part.begin_chunk()

    def _pack_unusual(
        self, key: str, digest: int, started: float, ended: float, node: str, outcome: WriteOutcome
    ) -> bytes:
        """The first write to a node, the first key of a prefix, or a key of another form."""
        tail = key[-_HEX_DIGITS:]
        usual = len(tail) == _HEX_DIGITS and all(letter in "0123456789abcdef" for letter in tail)
        number = self._nodes.setdefault(node, len(self._nodes))
        if usual and (key[:-_HEX_DIGITS] in self._prefixes or len(self._prefixes) < _ODD):
            prefix = self._prefixes.setdefault(key[:-_HEX_DIGITS], len(self._prefixes))
            return _RECORD.pack(bytes.fromhex(tail), digest, started, ended, number, outcome, prefix)
        odd = self._odd.setdefault(key, len(self._odd))
        return _RECORD.pack(odd.to_bytes(6, "little"), digest, started, ended, number, outcome, _ODD)

    def __len__(self) -> int:
        """Number of recorded writes."""
        return sum(self.count(namespace) for namespace in self.namespaces)

    @property
    def namespaces(self) -> tuple[str, ...]:
        """Namespaces with at least one write, in the order of their first one."""
        return tuple(self._namespaces)

    def count(self, namespace: str) -> int:
        """Number of writes in one namespace."""
        part = self._namespaces.get(namespace)
        return 0 if part is None else sum(len(chunk) for chunk in part.chunks) // _RECORD.size

    def bytes_held(self) -> int:
        """Bytes of all records, in memory and on disk."""
        return sum(len(chunk) for part in self._namespaces.values() for chunk in part.chunks)

    def writes(self, namespace: str) -> Iterator[BookedWrite]:
        """The writes of one namespace, in the order of recording."""
        nodes, prefixes, odd = tuple(self._nodes), tuple(self._prefixes), tuple(self._odd)
        for key, digest, started, ended, node, outcome, prefix in self._records(namespace):
            text = odd[int.from_bytes(key, "little")] if prefix == _ODD else prefixes[prefix] + key.hex()
            yield BookedWrite(text, digest, started, ended, nodes[node], WriteOutcome(outcome))

    def writes_that_ended(self, namespace: str, outcome: WriteOutcome) -> Iterator[BookedWrite]:
        """The writes of one namespace with this outcome, in the order of recording; others are not unpacked."""
        nodes, prefixes, odd = tuple(self._nodes), tuple(self._prefixes), tuple(self._odd)
        wanted = bytes((outcome,))
        for chunk in self._chunks(namespace):
            column = chunk[_OUTCOME_AT :: _RECORD.size]
            at = column.find(wanted)
            while at >= 0:
                key, digest, started, ended, node, _, prefix = _RECORD.unpack_from(chunk, at * _RECORD.size)
                text = odd[int.from_bytes(key, "little")] if prefix == _ODD else prefixes[prefix] + key.hex()
                yield BookedWrite(text, digest, started, ended, nodes[node], outcome)
                at = column.find(wanted, at + 1)

    def outcomes(self, namespace: str | None = None) -> tuple[int, int, int]:
        """Acknowledged, refused and unknown writes, of one namespace or of all."""
        acknowledged = refused = unknown = 0
        for name in self.namespaces if namespace is None else (namespace,):
            for column in self._outcome_columns(name):
                acknowledged += column.count(WriteOutcome.ACKNOWLEDGED)
                refused += column.count(WriteOutcome.REFUSED)
                unknown += column.count(WriteOutcome.UNKNOWN)
        return acknowledged, refused, unknown

    def each_outcome(self, namespace: str) -> Iterator[int]:
        """The outcomes of one namespace's writes, in the order of `writes`; far cheaper than those."""
        for column in self._outcome_columns(namespace):
            yield from column

    def _outcome_columns(self, namespace: str) -> Iterator[bytes]:
        """The outcomes of each chunk: every 34th byte, cut out without unpacking ten million records."""
        for chunk in self._chunks(namespace):
            yield chunk[_OUTCOME_AT :: _RECORD.size]

    def _records(self, namespace: str) -> Iterator[tuple[bytes, int, float, float, int, int, int]]:
        for chunk in self._chunks(namespace):
            yield from _RECORD.iter_unpack(chunk)

    def _chunks(self, namespace: str) -> Iterator[bytes]:
        part = self._namespaces.get(namespace)
        for chunk in () if part is None else tuple(part.chunks):
            # A copy: a bytearray can't grow while a view of it exists, and recording would fail.
            yield bytes(chunk)


class WriteBook:
    """Takes every write of the program, for the stream that finds periods without writes and for the ledger. Implements
    `WriteObserver`.

    Any thread may report a write, which only appends to a queue, because every microsecond counts on the load's thread.
    The session's thread drains it several times a second, and takes the ledger at the end.
    """

    def __init__(
        self, times: SharedWriteTimes | None = None, on_trouble: Callable[[str], None] = lambda reason: None
    ) -> None:
        """
        Args:
            times: shared times of starts and acknowledgements, for the probe's process.
            on_trouble: see `trouble`.
        """
        self.stream = WriteStream(times.set_started if times is not None else None)
        self._times = times
        self.trouble = on_trouble
        """Called on the load's thread with a description when a request failed or a write is in flight for too long, at
        most some twenty times a second."""
        self.slow: deque[SlowWrite] = deque(maxlen=_SLOW_KEPT)
        """The latest writes of the load that took longer than `STUCK_S`."""
        self._ledger = WriteLedger()
        self._reported: deque[_Row] = deque()
        self._booking = Lock()
        self._report = self._reported.append
        self.started = self.stream.started
        """A write is being sent."""
        self._acknowledged = self.stream.acknowledged

    def ended(
        self,
        namespace: str,
        key: str,
        digest: int,
        started: float,
        ended: float,
        node: str,
        outcome: WriteOutcome,
        intended: float | None = None,
    ) -> None:
        """A write ended; see `WriteObserver`."""
        self._report((namespace, key, digest, started, ended, node, outcome, intended))

    def passed(self, started: float, ended: float, outcome: WriteOutcome, node: str = "") -> None:
        """A write ended that will not be verified: it only counts for the stream."""
        if outcome is _ACKNOWLEDGED:
            self._acknowledged(ended, started, None, node)
        else:
            self._failed(started, node, outcome)

    def _failed(self, started: float, node: str, outcome: WriteOutcome) -> None:
        if outcome is _NOT_SENT:
            self.stream.withdraw(started)
        else:
            self.stream.evidence.failed(started, node)

    @property
    def ledger(self) -> WriteLedger:
        """The present ledger, with all writes reported so far."""
        self._book()
        return self._ledger

    def settle(self) -> None:
        """Process the reports. To be called on the load's own thread, several times a second during a run.

        `drain` could do this on the session's thread, but two busy threads keep passing the interpreter's lock to each
        other, which would cost the load twice the time.
        """
        if self._booking.acquire(blocking=False):
            try:
                self._take_in()
            finally:
                self._booking.release()

    def _book(self) -> None:
        with self._booking:
            self._take_in()

    def _take_in(self) -> None:
        take = self._reported.popleft
        rows = [take() for _ in range(len(self._reported))]
        acks = [
            (row[4], row[3], row[3] if row[7] is None else row[7], row[5]) for row in rows if row[6] is _ACKNOWLEDGED
        ]
        self.stream.acknowledged_all(acks)
        if acks and self._times is not None:
            at, started, _, _ = acks[-1]
            self._times.set_acknowledged(at, started)
        if len(acks) < len(rows):
            for place, row in enumerate(rows):
                if row[6] is not _ACKNOWLEDGED:
                    self._failed(row[3], row[5], row[6])
                if row[6] is _NOT_SENT:
                    rows[place] = (*row[:6], WriteOutcome.REFUSED, row[7])
        # the probe's own say nothing of clients
        slow = [row for row in rows if row[4] - row[3] > STUCK_S and row[0] != PROBE_NAMESPACE]
        self.slow.extend([(row[3], row[4], row[5]) for row in slow])
        self._ledger.book_all(rows)

    def drain(self, now: float) -> Drained:
        """See `WriteStream.drain`."""
        self._book()
        return self.stream.drain(now)

    def hand_over_ledger(self) -> WriteLedger:
        """Return the ledger and begin a new one. To be called before the recorded keys are removed from the cluster or
        a new run begins. Writes still in flight are recorded in the new one."""
        finished, self._ledger = self.ledger, WriteLedger()
        return finished
