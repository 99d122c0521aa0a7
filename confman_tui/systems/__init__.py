"""The supported Raft systems, one module each: a `confman_tui.plugin.Plugin` or a full `interface.System`."""

from typing import Final

from confman_tui.systems.cas import Swaps
from confman_tui.systems.confman import Confman
from confman_tui.systems.consul import Consul
from confman_tui.systems.etcd import Etcd
from confman_tui.systems.interface import Access, System
from confman_tui.systems.registry import Systems, from_plugin
from confman_tui.systems.vault import Vault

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
