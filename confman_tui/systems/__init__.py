"""The Raft systems that this program knows, one module for each.

A module is all that a system needs; `confman_tui.systems.interface` says what it must have.
"""

from collections.abc import Mapping
from typing import Final

from confman_tui.systems.cas import Swaps
from confman_tui.systems.confman import Confman
from confman_tui.systems.consul import Consul
from confman_tui.systems.etcd import Etcd
from confman_tui.systems.interface import Access, System

CONFMAN: Final[System] = Confman()
ETCD: Final[System] = Etcd()
SYSTEMS: Final[Mapping[str, System]] = {system.facts.name: system for system in (CONFMAN, ETCD, Consul())}
"""By the names that ``--system`` takes; Confman is the default."""
CONFMANS_ACCESS: Final = Access()


def supports(system: System, operation: str) -> bool:
    """Whether a workload may send this operation to a system."""
    if operation == "cas":
        return isinstance(system, Swaps)
    return operation in ("get", "put", "overwrite", "delete", "list")
