"""The sizes of the benchmark's data and the names of its namespaces."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final, NamedTuple

BEGINNING: Final = "bench-"
"""Of all namespaces of this program."""
PROBE_NAMESPACE: Final = "bench-probe"
"""The namespace of the probe's writes, and of nothing else."""
REGISTER_NAMESPACE: Final = "bench-registers"
"""The namespace of the registers whose reads are judged (``--check-reads``), and of nothing else."""
SHARED_NAMESPACES: Final = (PROBE_NAMESPACE, REGISTER_NAMESPACE)
"""Namespaces shared by programs on all tiers, each with its own keys."""


@dataclass(frozen=True, slots=True)
class Tier:
    """A size of the seeded data."""

    name: str
    namespaces: int
    keys_per_namespace: int
    value_bytes: int | None = None
    """Bytes of each seeded value; None: as ``--payload`` says."""

    @property
    def keys(self) -> int:
        """Keys in all namespaces."""
        return self.namespaces * self.keys_per_namespace


TIERS: Final[Mapping[str, Tier]] = {
    tier.name: tier
    for tier in (
        Tier("small", 5, 20),
        Tier("large", 20, 50),
        Tier("xlarge", 20, 500),
        # called "large" in the original suite's newer version
        Tier("large-1mb", 10, 50, 1_024_000),
    )
}
"""The tiers by name. One name may begin with another one and a hyphen."""

_OURS = rf"(?a)bench-(?:{'|'.join(TIERS)})-(?:\d{{3}}|owner)|{'|'.join(SHARED_NAMESPACES)}"


def is_ours(namespace: str) -> bool:
    """Whether this program creates namespaces with this name. ``bench-mine`` is someone else's."""
    return re.fullmatch(_OURS, namespace) is not None


def namesakes(names: Iterable[str], tier: str) -> list[str]:
    """Names that differ only in case from one that a program on this tier uses."""
    lower = ((name, name.lower()) for name in names)
    return [name for name, ours in lower if name != ours and (is_of_tier(ours, tier) or ours in SHARED_NAMESPACES)]


def is_of_tier(namespace: str, tier: str) -> bool:
    """Whether one of this program's namespaces belongs to the tier."""
    return re.fullmatch(rf"(?a)bench-{re.escape(tier)}-(?:\d{{3}}|owner)", namespace) is not None


def tier_and_rest(name: str) -> tuple[str, str] | None:
    """Split a file name after its tier, such as ``large-1mb`` and ``write-1u_stats.csv``; None if it does not begin
    with one."""
    found = [tier for tier in TIERS if name.startswith(f"{tier}-")]
    tier = max(found, key=len, default=None)
    return None if tier is None else (tier, name[len(tier) + 1 :])


def owner_namespace(tier: str) -> str:
    """The namespace in which programs announce that they use a tier."""
    return f"bench-{tier}-owner"


def namespaces_of(tier: Tier) -> tuple[str, ...]:
    """The namespaces of a tier's data."""
    return tuple(f"bench-{tier.name}-{number:03d}" for number in range(tier.namespaces))


class WorkloadNamespaces(NamedTuple):
    """Where a workload's own keys are, apart from the tier's seeded data."""

    items: str
    listed: str
    """The keys that ``list`` reads: Confman can only list a whole namespace."""
    counters: str
    """The keys of ``cas``, which no other operation may change."""


def workload_namespaces(tier: str) -> WorkloadNamespaces:
    """They are numbered like the tier's other namespaces, so `is_ours` and `is_of_tier` cover them."""
    return WorkloadNamespaces(*(f"bench-{tier}-{number}" for number in (910, 911, 912)))
