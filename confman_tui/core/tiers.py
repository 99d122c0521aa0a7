"""The sizes of the benchmark's data and the names of its namespaces."""

import re
from collections.abc import Iterable, Mapping
from typing import Final, NamedTuple

import msgspec

PROBE_NAMESPACE: Final = "bench-probe"
"""The namespace of the writes that test whether the cluster is available."""
REGISTER_NAMESPACE: Final = "bench-registers"
"""The namespace of the keys that are written and read to detect stale reads."""
SHARED_NAMESPACES: Final = (PROBE_NAMESPACE, REGISTER_NAMESPACE)
"""Namespaces that all running benchmarks share, whatever their tier. Each benchmark uses its own keys in them."""


class Tier(msgspec.Struct, frozen=True):
    """A named data set size: how many namespaces and keys are seeded before a run."""

    name: str
    namespaces: int
    keys_per_namespace: int
    value_bytes: int | None = None
    """Bytes of each seeded value; None: as ``--payload`` says."""

    @property
    def key_count(self) -> int:
        return self.namespaces * self.keys_per_namespace


DEFAULT_TIER = "small"
TIERS: Final[Mapping[str, Tier]] = {
    tier.name: tier
    for tier in (
        Tier(DEFAULT_TIER, 5, 20),
        Tier("large", 20, 50),
        Tier("xlarge", 20, 500),
        # called "large" in the original suite's newer version
        Tier("large-1mb", 10, 50, 1_024_000),
    )
}
"""The tiers by name. A tier's name may be a prefix of another's, as with ``large`` and ``large-1mb``."""

_OUR_NAMESPACE_PATTERN = (
    rf"(?a)bench-(?:{'|'.join(TIERS)})-(?:\d{{3}}|owner)|bench-audit-[0-9a-f]{{8}}|{'|'.join(SHARED_NAMESPACES)}"
)


def is_benchmark_namespace(namespace: str) -> bool:
    """Return whether this program creates a namespace of this name; the prefix ``bench-`` alone is not enough."""
    return re.fullmatch(_OUR_NAMESPACE_PATTERN, namespace) is not None


def case_collisions(names: Iterable[str], tier: str) -> list[str]:
    """Return the names that differ only in case from a namespace that this tier uses."""
    lower = ((name, name.lower()) for name in names)
    return [name for name, ours in lower if name != ours and (is_of_tier(ours, tier) or ours in SHARED_NAMESPACES)]


def is_of_tier(namespace: str, tier: str) -> bool:
    return re.fullmatch(rf"(?a)bench-{re.escape(tier)}-(?:\d{{3}}|owner)", namespace) is not None


def split_tier_prefix(name: str) -> tuple[str, str] | None:
    """Split a file name such as ``large-1mb-write-1u_stats.csv`` into (tier, rest); None if it has no tier."""
    found = [tier for tier in TIERS if name.startswith(f"{tier}-")]
    tier = max(found, key=len, default=None)
    return None if tier is None else (tier, name[len(tier) + 1 :])


def owner_namespace(tier: str) -> str:
    """Return the namespace in which a running benchmark records that it is using this tier's data."""
    return f"bench-{tier}-owner"


def marks_namespace(tier: str) -> str:
    """Return the namespace in which ``clean --force`` tells a running benchmark that it has removed the tier's data."""
    return f"bench-{tier}-920"


def audit_namespace(token: str) -> str:
    """Return a namespace that exists for a moment, to test Confman's audit trail. ``token`` is eight hex digits."""
    return f"bench-audit-{token}"


def namespaces_of(tier: Tier) -> tuple[str, ...]:
    return tuple(f"bench-{tier.name}-{number:03d}" for number in range(tier.namespaces))


class WorkloadNamespaces(NamedTuple):
    """The namespaces of a workload's own keys, which are separate from the tier's seeded data."""

    items: str
    """The namespace of the keys that the workload gets, overwrites and deletes."""
    listed: str
    """The namespace of the keys that ``list`` reads. It is separate because Confman can only list a whole namespace."""
    counters: str
    """The namespace of the compare-and-swap counters, which no other operation may change."""


def workload_namespaces(tier: str) -> WorkloadNamespaces:
    """Return a tier's workload namespaces, numbered so that `is_benchmark_namespace` and `is_of_tier` cover them."""
    return WorkloadNamespaces(*(f"bench-{tier}-{number}" for number in (910, 911, 912)))
