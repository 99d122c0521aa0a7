"""The interface between the program and the processes of its demo cluster: options, commands and exit codes."""

from __future__ import annotations

from dataclasses import dataclass

import msgspec

EXIT_PORT_TAKEN = 98
"""EADDRINUSE's number: this node's HTTP port is taken."""
EXIT_DAMAGED = 65
"""EX_DATAERR of sysexits.h: the node's stored data is damaged."""
EXIT_DISK = 74
"""EX_IOERR of sysexits.h: the node's data could not be read or written."""
EXIT_FOLDER_TAKEN = 75
"""EX_TEMPFAIL of sysexits.h: another process uses this node's folder."""


@dataclass(frozen=True, slots=True)
class NodeOptions:
    """A node's settings: the first message to it."""

    name: str
    nodes: dict[str, str]
    """Base URL by name, of all nodes, this one included."""
    election_timeout_ms: tuple[int, int]
    """Shortest and longest time without a message from a leader before it starts an election."""
    compact_after: int
    """Log entries after which it writes a snapshot and starts a new log."""
    first_election: bool
    """Whether the whole cluster is starting, so that the first election may come sooner."""
    fsync: bool = False
    """Whether data must be on the disk before it counts."""
    heartbeat_ms: int | None = None
    """None: 100 ms, or a fifth of the shortest election timeout if that is less."""
    rtt_ms: int = 0
    """The round-trip time that is added between all nodes."""


class Isolate(msgspec.Struct, frozen=True, tag=True):
    """Cut the Raft links in both directions; HTTP keeps working."""


class Partition(msgspec.Struct, frozen=True, tag=True):
    """Cut the Raft link with one other node in both directions."""

    peer: str


class Impair(msgspec.Struct, frozen=True, tag=True):
    """Impair the Raft links without cutting them. Fields that are not set stay as they are."""

    mute: bool = False
    """Messages from this node to others are lost."""
    deaf: bool = False
    """Messages from others to this node are lost."""
    delay_s: float = 0.0
    """Delay of messages from this node to others, in seconds."""
    loss: float = 0.0
    """Share of messages from others to this node that are lost, 0 to 1."""


class Heal(msgspec.Struct, frozen=True, tag=True):
    """Restore the Raft links, and end all impairments."""


NodeCommand = Isolate | Partition | Impair | Heal
