"""The messages between the program and the relay's process."""

import msgspec

Address = int | str
"""A TCP port on loopback, or the path of a Unix socket, relative to the cluster's folder."""


class Entrance(msgspec.Struct, frozen=True):
    """An address at which the relay listens on behalf of the node ``callee``, which listens at ``target``."""

    address: Address
    target: Address
    callee: str
    caller: str | None = None
    """The only node that knows this address; None if the caller is found by the process that owns its socket."""


class RelayPlan(msgspec.Struct, frozen=True):
    """The first message to the relay: where it listens. Nodes are known by name."""

    entrances: tuple[Entrance, ...] = ()
    proxies: dict[str, int] = {}
    """The port of the SOCKS5 proxy for each node's own calls."""
    node_ports: dict[int, str] = {}
    """The node that listens at each port. The proxies connect nowhere else."""


class LinkStates(msgspec.Struct, frozen=True):
    """The state of all links. Once it is applied, the relay responds with the nodes whose peer traffic it has seen."""

    delay_s: dict[str, float]
    """The one-way delay of what each node sends."""
    cut: frozenset[tuple[str, str]] = frozenset()
    """Pairs of nodes, in either order, between which nothing passes."""
    process_groups: dict[str, int] = {}

    @property
    def has_faults(self) -> bool:
        return bool(self.cut) or len(set(self.delay_s.values())) > 1

    def is_cut(self, one: str, other: str) -> bool:
        return (one, other) in self.cut or (other, one) in self.cut
