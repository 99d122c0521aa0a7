"""The keys of a workload: their names, and how requests choose among them. No I/O."""

import random
import re
from array import array
from bisect import bisect
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from itertools import accumulate

from confman_tui.core.tiers import WorkloadNamespaces
from confman_tui.settings.workload import Distribution

ZIPF_EXPONENT = 0.99
"""The skew of the Zipfian key distribution; the same as in YCSB."""


@dataclass(frozen=True, slots=True)
class KeySpace:
    """The keys of one run, numbered from 0. Names are computed from numbers, so no list of keys has to be stored."""

    namespaces: WorkloadNamespaces
    token: str
    """Six hex digits in every key name, unique to the run, so that a delayed write can't change a later run's keys."""
    count: int
    listed_count: int = 0
    """The number of keys, the highest-numbered, that are in the namespace read by ``list`` operations."""

    def name(self, number: int) -> str:
        return f"item-{self.token}{number:06x}"

    def number_of(self, name: str) -> int:
        return int(name[-6:], 16)

    def key(self, number: int) -> tuple[str, str]:
        """Return a key's namespace and name."""
        in_list = number >= self.count - self.listed_count
        return self.namespaces.listed if in_list else self.namespaces.items, self.name(number)

    def contains(self, namespace: str, name: str) -> bool:
        found = re.fullmatch(r"item-([0-9a-f]{6})([0-9a-f]{6})", name)
        return bool(
            namespace in self.namespaces and found and found[1] == self.token and int(found[2], 16) < self.count
        )


def weighted_chooser[T](choices: Sequence[T], weights: Iterable[float]) -> Callable[[], T]:
    """Return a function that draws one of the choices by weight, in logarithmic time."""
    bounds = array("d", accumulate(weights))
    total, last = bounds[-1], len(bounds) - 1
    return lambda: choices[bisect(bounds, random.random() * total, 0, last)]


def key_chooser(count: int, distribution: Distribution) -> Callable[[], int]:
    """Return a function that draws a key's number. With a Zipfian distribution, key 0 is the most popular."""
    if distribution is Distribution.ZIPFIAN:
        return weighted_chooser(range(count), (rank**-ZIPF_EXPONENT for rank in range(1, count + 1)))
    return lambda: int(random.random() * count)
