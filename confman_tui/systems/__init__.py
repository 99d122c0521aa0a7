"""The Raft systems: their interface, the built-in ones, and the adapter for plug-ins."""

from typing import Final

from confman_tui.systems.builtin.confman import Confman
from confman_tui.systems.builtin.consul import Consul
from confman_tui.systems.builtin.etcd import Etcd
from confman_tui.systems.builtin.vault import Vault
from confman_tui.systems.cas import Swaps
from confman_tui.systems.interface import Access, System
from confman_tui.systems.registry import Systems, from_plugin

CONFMAN: Final[System] = Confman()
ETCD: Final[System] = Etcd()
SYSTEMS: Final = Systems(CONFMAN, ETCD, Consul(), from_plugin("vault", Vault, {}))
"""All systems, by the name or plug-in file in `Access.system`, including any options. Confman is the default."""
CONFMANS_ACCESS: Final = Access()
"""The default connection settings: Confman over HTTP, without a login."""


def supports(system: System, operation: str) -> bool:
    """Return whether a system supports a workload operation, such as "put", "list" or "cas"."""
    if operation == "cas":
        return isinstance(system, Swaps)
    return operation in ("get", "put", "overwrite", "delete") or (operation == "list" and not system.facts.is_plugin)
