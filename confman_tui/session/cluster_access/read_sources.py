"""Chooses the nodes from which keys are read back."""

import msgspec

from confman_tui.checks.durability.replicas import ReplicaReader
from confman_tui.cluster.states import ClusterView
from confman_tui.history.write_verdict import UnreadNode
from confman_tui.systems.members import RaftMember


class ReadBackSources(msgspec.Struct, frozen=True):
    """The ``nodes`` to read from, those that are ``absent`` (down, cut off or behind), and the members that have no
    readable endpoint."""

    nodes: list[str]
    absent: tuple[UnreadNode, ...]
    unreadable_members: list[RaftMember]

    @property
    def node_count(self) -> int:
        return len(self.nodes) + len(self.absent)


def sources_without(absent: tuple[UnreadNode, ...], view: ClusterView, replicas: ReplicaReader) -> ReadBackSources:
    if replicas.reads_leader_only and view.write_endpoint is not None:
        return ReadBackSources([view.write_endpoint], (), [])
    absent_nodes = {unread.node for unread in absent}
    readable = [node for node in view.readable if node not in absent_nodes]
    # A client agent or a balancer has no copy of its own, so it is read only if no server can be.
    servers = [node for node in readable if node not in view.membership.proxies]
    members = [member for member in view.membership.members if member not in view.membership.at_silent_endpoints]
    unreadable_members = [member for member in members if member.endpoint not in view.readable]
    return ReadBackSources(servers or readable, absent, unreadable_members)
