"""The packed log of a run's operations: 47 bytes each. Older records are spilled to a temporary file.

Each operation becomes one `RECORD` of fixed size, in which a number stands for its node and for its key's prefix.
The log is divided into "parts": each namespace has one for the writes that the durability check reads back, and one
for all other operations. (That check reads the written keys after a run, to find lost writes.) A part is a list of
"chunks" of records. Its last chunk is open, and in memory; when that is full, it moves to the `SpillFile`.

Since records have a fixed size, the slice ``chunk[offset::RECORD.size]`` has one byte of each, such as its outcome.
With such a "column", operations are counted and chunks are skipped without unpacking anything.
"""

import os
import tempfile
import weakref
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import suppress
from struct import Struct
from threading import Lock

import msgspec

from confman_tui.history.operation import READ_BACK, WRITES, Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome

RECORD = Struct("<BBB6sHQddIq")
"""One operation, also as saved: kind, outcome, key prefix, key digits, node, value, start, end, client, revision."""
_KIND_AND_TIMES = Struct("<B18xdd12x")
"""A `RECORD` without its other fields."""
MAX_SAVED_OPERATIONS = 1_400_000
"""The max number of operations in a saved history; they take 66 MB before compression."""
_KIND_OFFSET = 0
_OUTCOME_OFFSET = 1
_CHUNK_BYTES = 1 << 18
_LITERAL_KEY_PREFIX = 255
"""Most keys are packed as a prefix number and their last 12 hex digits. This prefix number marks any other key, whose
digits field then holds the key's number in `OperationLog.keys`."""
_KINDS = {kind.value: kind for kind in Kind}
_OUTCOMES = tuple(WriteOutcome)


class SpilledBlock(msgspec.Struct, frozen=True):
    file: SpillFile
    offset: int
    length: int

    def __len__(self) -> int:
        return self.length

    def __bytes__(self) -> bytes:
        """Read the block from disk. Raises OSError."""
        return self.file.read(self.offset, self.length)


class SpillFile:
    """An unnamed temporary file of blocks, which lasts while this object or any of its blocks does. Thread-safe."""

    def __init__(self) -> None:
        self._descriptor: int | None = None
        self._end = 0
        self._lock = Lock()

    def put(self, block: bytes) -> SpilledBlock:
        """Append a block. Raises OSError if the block can't be written completely."""
        with self._lock:
            if self._descriptor is None:
                with tempfile.TemporaryFile() as file:
                    self._descriptor = os.dup(file.fileno())
                weakref.finalize(self, os.close, self._descriptor)
            offset = self._end
            written = 0
            while written < len(block):
                written += os.pwrite(self._descriptor, block[written:], offset + written)
            self._end = offset + written
        return SpilledBlock(self, offset, written)

    def read(self, offset: int, length: int) -> bytes:
        assert self._descriptor is not None
        data = os.pread(self._descriptor, length, offset)
        if len(data) != length:
            raise OSError(f"{len(data)} of {length} bytes are left of a temporary file")
        return data


Chunks = list[bytes | bytearray | SpilledBlock]


def _record_count(chunks: Chunks) -> int:
    return sum(map(len, chunks)) // RECORD.size


class OperationLog:
    """A run's operations by namespace, in order of addition. Writes that the durability check reads back are stored
    apart from other operations. Not thread-safe."""

    def __init__(self) -> None:
        self.parts: dict[tuple[bool, str], Chunks] = {}
        """Chunks of packed records, by (whether the durability check reads them back, namespace)."""
        self.nodes: dict[str, int] = {}
        self.prefixes: dict[str, int] = {}
        self.keys: dict[str, int] = {}
        """`nodes`, `prefixes` and `keys` map node URLs, key prefixes and whole keys to their numbers in records."""
        self._open_chunks: dict[tuple[bool, str], bytearray] = {}
        self._spill = SpillFile()

    def extend(self, operations: Iterable[Operation]) -> None:
        # This loop runs for every logged request, so the attributes are looked up only once.
        nodes = self.nodes
        pack = RECORD.pack
        pack_key = self._pack_key
        open_chunks = self._open_chunks
        for operation in operations:
            part = (operation.kind in READ_BACK, operation.namespace)
            chunk = open_chunks.get(part)
            if chunk is None or len(chunk) > _CHUNK_BYTES:
                chunk = self._new_chunk(part)
            prefix, digits = pack_key(operation.key)
            node = nodes.setdefault(operation.node, len(nodes))
            chunk += pack(
                operation.kind,
                operation.outcome,
                prefix,
                digits,
                node,
                operation.value,
                operation.start,
                operation.end,
                operation.client,
                operation.revision,
            )

    def _new_chunk(self, part: tuple[bool, str]) -> bytearray:
        """Spill the part's open chunk, if it has one, and open another."""
        chunks = self.parts.setdefault(part, [])
        if chunks:
            with suppress(OSError):  # on a full disk it stays in memory
                chunks[-1] = self._spill.put(bytes(chunks[-1]))
        chunk = bytearray()
        self._open_chunks[part] = chunk
        chunks.append(chunk)
        return chunk

    def _pack_key(self, key: str) -> tuple[int, bytes]:
        """Return the key's prefix number and six-byte digits field for a `RECORD`."""
        head = key[:-12]
        tail = key[-12:]
        try:
            digits = bytes.fromhex(tail)
        except ValueError:
            digits = b""
        # fromhex also accepts blanks and capitals, which would not be restored. And a prefix number has only one byte.
        if (
            len(digits) == 6
            and digits.hex() == tail
            and (head in self.prefixes or len(self.prefixes) < _LITERAL_KEY_PREFIX)
        ):
            return self.prefixes.setdefault(head, len(self.prefixes)), digits
        return _LITERAL_KEY_PREFIX, self.keys.setdefault(key, len(self.keys)).to_bytes(6, "little")

    def __len__(self) -> int:
        return sum(_record_count(chunks) for chunks in self.parts.values())

    def of_kinds(self, *kinds: Kind, namespace: str | None = None) -> Iterator[Operation]:
        """Yield the operations of these kinds, one namespace after another."""
        for part in tuple(self.parts):
            is_read_back, part_namespace = part
            may_have_kinds = any((kind in READ_BACK) == is_read_back for kind in kinds)
            if may_have_kinds and namespace in (None, part_namespace):
                yield from self._matching_operations(part, _KIND_OFFSET, bytes(kinds))

    def write_periods(self, except_namespace: str) -> Iterator[tuple[float, float]]:
        """Yield the start and end of each write, whatever its outcome. This is several times faster than `of_kinds`."""
        for (_, namespace), chunks in tuple(self.parts.items()):
            for chunk in chunks if namespace != except_namespace else ():
                for kind, start, end in _KIND_AND_TIMES.iter_unpack(bytes(chunk)):
                    if kind in WRITES:
                        yield start, end

    # -- the writes that are read back

    @property
    def namespaces(self) -> tuple[str, ...]:
        """The namespaces that have writes for the durability check to read back."""
        return tuple(namespace for read_back, namespace in self.parts if read_back)

    def seeds(self) -> dict[str, dict[str, Operation]]:
        """Return the `Kind.SEED` operations by namespace and key. They are few, and not among the `writes`."""
        seeds: dict[str, dict[str, Operation]] = {}
        for seed in self.of_kinds(Kind.SEED):
            seeds.setdefault(seed.namespace, {})[seed.key] = seed
        return seeds

    def writes(self, namespace: str, *outcomes: WriteOutcome) -> Iterator[Operation]:
        """Yield a namespace's writes that are read back, optionally only those with the given outcomes."""
        return self._matching_operations((True, namespace), _OUTCOME_OFFSET, bytes(outcomes or _OUTCOMES))

    def read_back_write_count(self, namespace: str | None = None) -> int:
        """Return the number of writes that are read back, in one namespace or in all."""
        return _record_count(self._read_back_chunks(namespace))

    def outcome_columns(self, namespace: str | None) -> Iterator[bytes]:
        """Yield the outcomes of the writes that are read back, one byte per write, without unpacking the records."""
        return (bytes(chunk)[_OUTCOME_OFFSET :: RECORD.size] for chunk in self._read_back_chunks(namespace))

    def outcome_counts(self, namespace: str | None = None) -> tuple[int, int, int]:
        """Return how many of the writes that are read back were acknowledged, failed and indeterminate."""
        counts = Counter[WriteOutcome]()
        for column in self.outcome_columns(namespace):
            counts.update({outcome: column.count(outcome) for outcome in _OUTCOMES})
        acknowledged = counts[WriteOutcome.ACKNOWLEDGED]
        indeterminate = counts[WriteOutcome.UNKNOWN]
        failed = counts.total() - acknowledged - indeterminate
        return acknowledged, failed, indeterminate

    def _read_back_chunks(self, namespace: str | None) -> Chunks:
        chunks: Chunks = []
        for name in self.namespaces:
            if namespace in (None, name):
                chunks += self.parts[True, name]
        return chunks

    def _matching_operations(self, part: tuple[bool, str], offset: int, byte_values: bytes) -> Iterator[Operation]:
        """Yield the part's operations whose byte at ``offset`` is in ``byte_values``, except those added meanwhile."""
        _, namespace = part
        chunks_with_sizes = [(chunk, len(chunk)) for chunk in self.parts.get(part, ())]
        # Numbers were given in the order of insertion, so a number is an index into these.
        nodes = tuple(self.nodes)
        prefixes = tuple(self.prefixes)
        keys = tuple(self.keys)

        for chunk, size in chunks_with_sizes:
            data = bytes(chunk)[:size]
            column = data[offset :: RECORD.size]
            if not any(byte in column for byte in byte_values):
                continue
            for record in RECORD.iter_unpack(data):
                if record[offset] not in byte_values:  # the first fields are single bytes, so an offset is an index
                    continue
                kind, outcome, prefix, digits, node, value, start, end, client, revision = record
                if prefix == _LITERAL_KEY_PREFIX:
                    key = keys[int.from_bytes(digits, "little")]
                else:
                    key = prefixes[prefix] + digits.hex()
                kind = _KINDS[kind]
                node = nodes[node]
                outcome = _OUTCOMES[outcome]
                yield Operation(kind, namespace, key, value, start, end, node, outcome, None, client, revision)
