"""The workload model: what the users of a run send. Built-in scenarios, presets and workload files all use it."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from pathlib import PurePath

from confman_tui.core.sizes import KB, MB

MAX_KEYS = 100_000
MAX_LIST_SIZE = 500
MAX_WATCHERS = 1000
MAX_LEASES = 10_000
MAX_SEEDED_BYTES = 512 * MB
MAX_LISTED_VALUE_BYTES = 32 * KB
"""The max value size in a workload with list operations, because Confman leaves 64 KB values out of a list response."""
MAX_WARMUP_KEYS = 16
"""A warm-up writes at most this many keys, which is little even beside the smallest tier."""
MIN_UNIQUE_VALUE_BYTES = 16
"""The minimum size in bytes at which each written value can be unique."""


class OperationKind(StrEnum):
    """What a request does. Statistics are keyed by it, and its value names it in files and thresholds."""

    GET = "get"
    PUT = "put"
    """Writes a key that was never used before."""
    OVERWRITE = "overwrite"
    """Writes one of the workload's keys again."""
    DELETE = "delete"
    LIST = "list"
    """Reads all keys under a prefix, with their values."""
    CAS = "cas"
    """Compare-and-swap: writes a key only if it is unchanged since it was read."""


READ_KINDS = frozenset((OperationKind.GET, OperationKind.LIST))
WRITE_KINDS = frozenset(OperationKind) - READ_KINDS
KINDS_THAT_CHANGE_KEY_COUNT = (OperationKind.PUT, OperationKind.DELETE)
_KINDS_NEEDING_KEYS = (OperationKind.GET, OperationKind.OVERWRITE, OperationKind.DELETE, OperationKind.LIST)


class Distribution(StrEnum):
    UNIFORM = "uniform"
    ZIPFIAN = "zipfian"
    """A few keys get most requests, as in YCSB."""


@dataclass(frozen=True, slots=True)
class Workload:
    """A mix of operations, with its keys, values and pace. Plain data: it is sent to workers."""

    mix: Mapping[OperationKind, float] = field(hash=False)
    """The positive weight of each operation that is sent."""
    think_s: tuple[float, float] = (0.0, 0.0)
    """The shortest and longest think time."""
    keys: int = 0
    """Number of keys that are created for the run. With 0, reads go to the data set that ``--tier`` seeded."""
    distribution: Distribution = Distribution.UNIFORM
    value_sizes: tuple[tuple[int, float], ...] = ()
    """The sizes of written values, as (bytes, weight) pairs. If empty, ``--payload`` gives the size."""
    watchers: int = 0
    leases: int = 0
    """`watchers` and `leases` count the watches and leases that are held throughout the run."""
    lease_ttl_s: float | None = None
    """The time to live of each lease; None: the system's default."""
    routing: str | None = None
    """A value of ``--routing``, used unless that option is given. None: the option's default."""
    prefers_grpc: bool = True
    """Whether ``--protocol auto`` uses gRPC where the system has it."""
    list_size: int = 100
    """How many of the keys a list reads."""
    name: str = ""
    """The name of a workload file or a preset; empty for a built-in scenario."""
    locustfile: str = ""
    """Absolute path of a locustfile that decides what is sent; ``mix`` is then a placeholder of reads and writes."""
    digest: str = ""
    """The SHA-256 of the locustfile's code, once a run has imported it."""
    further_locustfiles: tuple[str, ...] = field(default=(), kw_only=True)
    """Those that Locust loads together with ``locustfile``, such as one with a load shape."""

    @classmethod
    def put_get(cls, write_share: float, think_s: tuple[float, float] = (0.0, 0.0)) -> Workload:
        """Build a mix of puts of new keys and gets of seeded keys. It prefers HTTP, so saved runs stay comparable."""
        weights = {OperationKind.GET: 1.0 - write_share, OperationKind.PUT: write_share}
        return cls({kind: weight for kind, weight in weights.items() if weight}, think_s, prefers_grpc=False)

    def request_share(self, *kinds: OperationKind) -> float:
        return sum(weight for kind, weight in self.mix.items() if kind in kinds) / sum(self.mix.values())

    @property
    def write_share(self) -> float:
        return self.request_share(*WRITE_KINDS)

    @property
    def seeded_key_count(self) -> int:
        """How many keys must be seeded for the workload: `keys`, or 0 if none of its operations uses them."""
        return self.keys if self.request_share(*_KINDS_NEEDING_KEYS) else 0

    @property
    def read_only(self) -> bool:
        return not (self.write_share or self.keys or self.watchers or self.leases)

    @property
    def locustfiles(self) -> tuple[str, ...]:
        return (self.locustfile, *self.further_locustfiles)

    @property
    def has_known_requests(self) -> bool:
        """Whether the fields above say what is sent: which operations, on which keys, with which values and pace."""
        return not self.locustfile

    @property
    def records_writes(self) -> bool:
        """Whether each write enters the history. If not, only the probe's are read back, and show write downtime."""
        return not self.locustfile

    @property
    def can_block_itself(self) -> bool:
        """Whether the load may stand still through its own calls that block, with nothing wrong on this machine."""
        return bool(self.locustfile)

    def size_weights(self, payload_bytes: int) -> dict[int, float]:
        """Map each value size in bytes to its weight. Without `value_sizes`, the only size is ``payload_bytes``."""
        return dict(self.value_sizes) or {payload_bytes: 1.0}

    def mean_value_bytes(self, payload_bytes: int) -> int:
        sizes = self.size_weights(payload_bytes)
        return round(sum(size * weight for size, weight in sizes.items()) / sum(sizes.values()))

    @property
    def mix_text(self) -> str:
        return ", ".join(f"{self.request_share(kind) * 100:.3g} % {kind}" for kind in self.mix)

    @property
    def description(self) -> str:
        """Everything that affects the results of a file or a preset, in one line; empty for a built-in scenario."""
        if not self.name:
            return ""
        if self.locustfile:
            return f"locustfile {','.join(PurePath(path).name for path in self.locustfiles)}, sha256 {self.digest}"
        total = sum(weight for _size, weight in self.value_sizes)
        sizes = ", ".join(f"{weight / total * 100:.3g} % {size:,} B" for size, weight in self.value_sizes)
        parts = (
            self.mix_text,
            f"{self.keys:,} keys, {self.distribution}",
            sizes and f"values {sizes.removeprefix('100 % ')}",
            OperationKind.LIST in self.mix and f"lists of {min(self.list_size, self.keys)}",
            any(self.think_s) and f"think time {self.think_s[0] * 1000:g} to {self.think_s[1] * 1000:g} ms",
            self.watchers and f"{self.watchers:,} watchers",
            self.leases and f"{self.leases:,} leases" + (f" of {self.lease_ttl_s:g} s" if self.lease_ttl_s else ""),
        )
        return "; ".join(str(part) for part in parts if part)
