"""What the parsers of all Raft libraries have in common."""

from abc import ABC, abstractmethod
from collections.abc import Iterator
from dataclasses import dataclass
from typing import ClassVar

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.elections.events import ElectionEventKind, RaftLibrary

NUMBER = r"[0-9]{1,18}(?![0-9])"
"""A term or an index. A longer number would not fit into 64 bits."""


@dataclass(frozen=True, slots=True)
class ParsedEvent:
    """A `LoggedEvent` whose nodes still have the library's names for them, such as member IDs."""

    kind: ElectionEventKind
    term: int | None = None
    peer: str = ""
    reason: str = ""
    in_pre_vote: bool = False
    votes: int | None = None
    seconds: float | None = None
    election_timeout_ms: int | None = None
    size_bytes: int | None = None
    entries: int | None = None
    audit_events: int | None = None
    by_peer: bool = False
    """Whether the peer did this to the node that logged it, like a vote that the candidate logs."""
    line: NodeLogLine | None = None
    """An earlier line that is the event's, if only the current line tells what that one meant."""


class LogParser(ABC):
    """Parses the log of one node. A pattern must match from the beginning of a line: further on, a server may quote
    a key or a value that looks like a message."""

    library: ClassVar[RaftLibrary | None]
    keywords: ClassVar[tuple[str, ...]]
    """Each line that the parser needs has one of these. They find such lines in a log that is too long to parse."""

    def __init__(self) -> None:
        self.own_names: set[str] = set()
        """What other nodes' logs call this node, besides its base URL."""
        self.has_several_groups = False
        """Whether the log shows more than one Raft group. Then it is unknown which lines are about the polled one."""
        self.own_name = ""
        """The latest of `own_names`."""

    def for_another_node(self) -> LogParser:
        """Return a new parser for another node of the same cluster."""
        return type(self)()

    def assume_leader(self, leader: str, *, is_self: bool) -> None:  # noqa: B027 (most lines name the leader)
        """Tell a parser that begins in the middle of a log what the earlier lines would have told: the base URL of the
        node's leader. An empty one says that lines were missed, and that the leader is not known."""

    def other_name_of(self, name: str) -> str:
        """Return the name by which a peer calls itself, if the library has two names for a node."""
        return name

    def note_own_name(self, name: str) -> None:
        """A node can get a new name, as a replaced member or Vault's first server does. Only a server with several
        Raft groups returns to an earlier one."""
        if name != self.own_name and name in self.own_names:
            self.has_several_groups = True
        self.own_name = name
        self.own_names.add(name)

    def has_keyword(self, line: NodeLogLine) -> bool:
        return any(map(line.text.__contains__, self.keywords))

    @abstractmethod
    def parse(self, line: NodeLogLine) -> Iterator[ParsedEvent]:
        """Yield the events of the node's next line."""

    def end_batch(self) -> Iterator[ParsedEvent]:
        """Yield the events that only waited for a next line, each with its ``line``."""
        return iter(())
