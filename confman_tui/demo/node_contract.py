"""The interface between the program and the processes of its demo cluster: options and commands."""

from dataclasses import dataclass

import msgspec

from confman_tui.core.link_impairment import Impair


@dataclass(frozen=True, slots=True)
class NodeOptions:
    """A node's settings, sent as the first message to its process. ``rtt_ms`` is the simulated Raft round-trip time."""

    name: str
    nodes: dict[str, str]
    """The base URL of every node, this one included, by name."""
    election_timeout_ms: tuple[int, int]
    """Min and max time without a message from a leader before the node starts an election."""
    compact_after: int
    """The number of log entries that triggers a snapshot; the store's key count is used instead if that is larger."""
    first_election: bool
    """Whether the whole cluster is starting: elect as soon as all nodes are connected, instead of after a timeout."""
    fsync: bool = False
    """Whether journal, term, vote and snapshot are fsynced before they are relied on."""
    heartbeat_ms: int | None = None
    """The leader's heartbeat interval. None means the lesser of 100 ms and a fifth of the shortest election timeout."""
    rtt_ms: int = 0

    @property
    def election_timeout_s(self) -> tuple[float, float]:
        low, high = self.election_timeout_ms
        return low / 1000, high / 1000


class Isolate(msgspec.Struct, frozen=True, tag=True):
    """Cut the Raft links in both directions; HTTP keeps working."""


class Partition(msgspec.Struct, frozen=True, tag=True):
    """Cut the Raft link with one other node in both directions."""

    peer: str


class Heal(msgspec.Struct, frozen=True, tag=True):
    """Restore the Raft links, and end all impairments."""


NodeCommand = Isolate | Partition | Impair | Heal
