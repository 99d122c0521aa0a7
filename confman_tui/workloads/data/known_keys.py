"""The keys whose values this program knows, as operations that a read-back can check."""

import random
from collections import deque
from collections.abc import Iterator, Sequence
from heapq import nlargest
from operator import attrgetter

from msgspec import structs

from confman_tui.core.sizes import MB
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome, value_digest
from confman_tui.workloads.data.seeded_values import seeded_value

MAX_KEYS = 1000
MAX_BYTES = 16 * MB
"""Of the tier's keys, and of a workload's, a sample of at most `MAX_KEYS` and this size is read back."""
_MAX_LISTED_WRITES = 10_000


class LatestWrites:
    """The latest new keys that runs wrote to the tier. A restart that loses the end of the log loses these first."""

    def __init__(self, *, key_by_key: bool) -> None:
        self.total = 0
        """How many keys the runs wrote, including the older ones."""
        self.value_bytes = 0
        """The size of the largest value."""
        self._writes: deque[Operation] = deque(maxlen=MAX_KEYS if key_by_key else _MAX_LISTED_WRITES)

    def add_run(self, log: OperationLog, namespaces: Sequence[str], value_bytes: int) -> None:
        """Add a run's acknowledged writes. Takes about a second for a million."""
        acknowledged = (write for name in namespaces for write in log.writes(name, WriteOutcome.ACKNOWLEDGED))
        new_keys = (write for write in acknowledged if write.kind is Kind.PUT)
        latest = nlargest(self._writes.maxlen or 0, new_keys, key=attrgetter("end"))
        self._writes.extend(reversed(latest))
        self.total += sum(map(log.read_back_write_count, namespaces))
        self.value_bytes = max(self.value_bytes, value_bytes if latest else 0)

    def clear(self) -> None:
        self._writes.clear()
        self.total = 0
        self.value_bytes = 0

    def as_seeds(self) -> list[Operation]:
        return [as_seed(write) for write in list(self._writes)[-_affordable(self.value_bytes) :]]


def as_seed(write: Operation) -> Operation:
    """Return an acknowledged write as one from before the history that is checked."""
    return structs.replace(write, kind=Kind.SEED)


def tier_seeds(keys: Sequence[tuple[str, str]], size_bytes: int, limit: int, seeded_at: float) -> Iterator[Operation]:
    for number in sampled_positions(len(keys), size_bytes, limit):
        yield seed_operation(*keys[number], size_bytes, seeded_at)


def sampled_positions(key_count: int, value_bytes: int, limit: int) -> Sequence[int]:
    return sorted(random.Random().sample(range(key_count), min(key_count, limit, _affordable(value_bytes))))


def _affordable(value_bytes: int) -> int:
    return max(1, MAX_BYTES // max(1, value_bytes))


def seed_operation(namespace: str, key: str, size_bytes: int, seeded_at: float) -> Operation:
    digest = value_digest(seeded_value(namespace, key, size_bytes))
    return Operation(Kind.SEED, namespace, key, digest, seeded_at, seeded_at, "", WriteOutcome.ACKNOWLEDGED)
