"""Keeps signals away from a tunnel or proxy that listens in place of a node: the node would be unharmed, and whatever
else goes through that process would not."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

import psutil

from confman_tui.clients.addresses import is_loopback, port_of
from confman_tui.core.machine.processes import PROCESS_ERRORS
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.local_nodes import NodeIdentifier, is_known_forwarder, only_relays, processes_of


def _forwarder_error(node: str, pid: int) -> FaultRefusedError:
    return FaultRefusedError(
        f"port {port_of(node)} belongs to a tunnel or proxy (pid {pid}), not to the node: "
        "give the node's own address, or --fault-cmd"
    )


def refuse_known_forwarder(node: str, pid: int) -> None:
    """Raise FaultRefusedError if the process that listens at the node's address has the name of a tunnel or proxy."""
    with suppress(*PROCESS_ERRORS):
        if is_known_forwarder(psutil.Process(pid)):
            raise _forwarder_error(node, pid)


def require_node_itself(node: str, pid: int, nodes: Sequence[str], *, needs_proof: bool) -> None:
    """Raise FaultRefusedError if the process behaves like a tunnel or proxy or, with ``needs_proof``, is not seen to
    behave like a node. Blocks for up to a few hundred ms."""
    listening = processes_of([each for each in dict.fromkeys((node, *nodes)) if is_loopback(each)])
    identified = NodeIdentifier().nodes_among(listening, 0.0).get(node)
    is_node = identified is not None and identified.pid == pid
    if not is_node and node in listening and only_relays(listening[node]):
        raise _forwarder_error(node, pid)
    if needs_proof and not is_node:
        raise FaultRefusedError(
            f"pid {pid} on port {port_of(node)} may be a tunnel or proxy: it is not seen to be connected to the other "
            "nodes. If it is the node, start with --allow-faults"
        )
