"""Keeps signals away from a tunnel or proxy that listens in place of a node: the node would be unharmed, and whatever
else goes through that process would not."""

from collections.abc import Mapping
from contextlib import suppress

import psutil

from confman_tui.clients.addresses import port_of
from confman_tui.core.machine.processes import PROCESS_ERRORS
from confman_tui.faults.control import NotTheNodeError
from confman_tui.faults.local_nodes import NodeIdentifier, is_known_forwarder, only_relays


def _forwarder_error(node: str, pid: int) -> NotTheNodeError:
    return NotTheNodeError(
        f"port {port_of(node)} belongs to a tunnel or proxy (pid {pid}), not to the node: "
        "give the node's own address, or --fault-cmd"
    )


def refuse_known_forwarder(node: str, pid: int) -> None:
    """Raise NotTheNodeError if the process that listens at the node's address has the name of a tunnel or proxy."""
    with suppress(*PROCESS_ERRORS):
        if is_known_forwarder(psutil.Process(pid)):
            raise _forwarder_error(node, pid)


def require_node_itself(node: str, pid: int, listening: Mapping[str, psutil.Process], *, needs_proof: bool) -> None:
    """Raise NotTheNodeError if the process behaves like a tunnel or proxy or, with ``needs_proof``, is not seen to
    behave like a node. ``listening`` has the process at each node's address."""
    identified = NodeIdentifier().nodes_among(listening, 0.0).get(node)
    is_node = identified is not None and identified.pid == pid
    if not is_node and node in listening and only_relays(listening[node]):
        raise _forwarder_error(node, pid)
    if needs_proof and not is_node:
        raise NotTheNodeError(
            f"pid {pid} on port {port_of(node)} may be a tunnel or proxy: it is not seen to be connected to the other "
            "nodes. If it is the node, start with --allow-faults"
        )
