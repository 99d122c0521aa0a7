"""The workload model: what the users of a run send. Built-in scenarios, presets and workload files all use it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import StrEnum


class OperationKind(StrEnum):
    """What a request does. Statistics are keyed by it, and its value names it in files and thresholds."""

    GET = "get"
    """Reads one key."""
    PUT = "put"
    """Writes a key that was never used before."""
    OVERWRITE = "overwrite"
    """Writes one of the workload's keys again."""
    DELETE = "delete"
    """Deletes one of the workload's keys."""
    LIST = "list"
    """Reads all keys under a prefix, with their values."""
    CAS = "cas"
    """Compare-and-swap: writes a key only if it is unchanged since it was read."""


READ_KINDS = frozenset((OperationKind.GET, OperationKind.LIST))
WRITE_KINDS = frozenset(OperationKind) - READ_KINDS


class Distribution(StrEnum):
    """How requests choose among the workload's keys."""

    UNIFORM = "uniform"
    ZIPFIAN = "zipfian"
    """A few keys get most requests, as in YCSB."""


@dataclass(frozen=True, slots=True)
class Workload:
    """A mix of operations, with its keys, values and pace. Plain data: it is sent to workers."""

    mix: Mapping[OperationKind, float] = field(hash=False)
    """The positive weight of each operation that is sent."""
    think_s: tuple[float, float] = (0.0, 0.0)
    """Minimum and maximum think time between two requests of a user, in seconds."""
    keys: int = 0
    """Number of keys that are created for the run. 0: none, and reads go to the tier's seeded keys."""
    distribution: Distribution = Distribution.UNIFORM
    value_sizes: tuple[tuple[int, float], ...] = ()
    """(bytes, weight) of the written values. Empty: ``--payload``."""
    watchers: int = 0
    """Number of watches on the written keys."""
    leases: int = 0
    """Number of leases that are kept alive during the run."""
    lease_ttl_s: float | None = None
    """None: the system's default."""
    routing: str | None = None
    """A value of ``--routing``, used unless that option is given. None: the option's default."""
    prefers_grpc: bool = True
    """Whether ``--protocol auto`` uses gRPC where the system has it."""

    @classmethod
    def put_get(cls, write_share: float, think_s: tuple[float, float] = (0.0, 0.0)) -> Workload:
        """Puts of new keys and gets of seeded ones. It stays on HTTP, so that saved runs remain comparable."""
        weights = {OperationKind.GET: 1.0 - write_share, OperationKind.PUT: write_share}
        return cls({kind: weight for kind, weight in weights.items() if weight}, think_s, prefers_grpc=False)

    def share(self, *kinds: OperationKind) -> float:
        """The share of these operations among all requests, 0 to 1."""
        return sum(weight for kind, weight in self.mix.items() if kind in kinds) / sum(self.mix.values())

    @property
    def write_share(self) -> float:
        """The share of requests that change data, 0 to 1."""
        return self.share(*WRITE_KINDS)
