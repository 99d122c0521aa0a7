"""All uses of PySyncObj's private names, checked when a node starts. Written for 0.3.17.

PySyncObj shows neither when its election timer ends nor whether a leader's first entry is committed, and creates its
journal and its snapshots itself. Each workaround becomes unnecessary once PySyncObj has a public API for it.
Outside this module, only our subclasses of `Transport` and `Journal` use private names: those of their base classes.
"""

import _socket
import socket
from typing import Any, Final

import pysyncobj.syncobj
from pysyncobj import SyncObj
from pysyncobj.monotonic import monotonic
from pysyncobj.node import Node
from pysyncobj.version import VERSION

from confman_tui.demo.storage import log_entries
from confman_tui.demo.storage.journal import NodeJournal
from confman_tui.demo.storage.snapshot import Snapshots
from confman_tui.systems.builtin import confman_metrics as names

# PySyncObj replaces this function with one that only works on Windows. Unnecessary once it does so only there.
socket.inet_ntop = _socket.inet_ntop

CHECKED_VERSION = "0.3.17"
"""The PySyncObj version that this module and `log_matching` were written for."""

TRANSITIONS: Final = {0: names.TO_FOLLOWER, 1: names.TO_CANDIDATE, 2: names.TO_LEADER}
"""Maps each of PySyncObj's Raft state numbers to the name of the metric that counts changes to that state."""
LEADER_STATE: Final = 2

clock = monotonic
"""The clock of PySyncObj's deadlines, in seconds."""


def install_storage(journal: NodeJournal, snapshots: Snapshots) -> None:
    """Make this process's next `SyncObj` use this journal and these snapshots, and our log encoding, not pickle."""
    for name in ("createJournal", "Serializer", "pickle", "_COMMAND_TYPE"):
        if not hasattr(pysyncobj.syncobj, name):
            raise RuntimeError(_missing_name_message(name))
    kinds = pysyncobj.syncobj._COMMAND_TYPE
    if (kinds.REGULAR, kinds.NO_OP) != (log_entries.REGULAR, log_entries.NO_OP):
        raise RuntimeError(_missing_name_message("command type of these numbers"))
    pysyncobj.syncobj.pickle = log_entries
    pysyncobj.syncobj.createJournal = lambda _file: journal
    pysyncobj.syncobj.Serializer = lambda *_settings: snapshots


def _missing_name_message(name: str) -> str:
    return f"PySyncObj {VERSION} has no {name}; the demo cluster was written against {CHECKED_VERSION}"


class SyncObjInternals:
    """Reads and sets the private state of a `SyncObj`."""

    _PRIVATE_NAMES = (
        "raftLog",
        "raftElectionDeadline",
        "raftNextIndex",
        "raftMatchIndex",
        "lastResponseTime",
        "votedForNodeId",
        "votesCount",
        "noopIDx",
        "newAppendEntriesTime",
        "sendAppendEntries",
        "generateRaftTimeout",
    )

    def __init__(self, core: SyncObj) -> None:
        for name in (*(f"_SyncObj__{name}" for name in self._PRIVATE_NAMES), "_isLeader", "_getLeader"):
            if not hasattr(core, name):
                raise RuntimeError(_missing_name_message(name.removeprefix("_SyncObj__")))
        self._core: Any = core

    @property
    def term(self) -> int:
        term: int = self._core.raftCurrentTerm
        return term

    @property
    def has_voted(self) -> bool:
        """Whether the node has voted in its current term, for itself or another node."""
        return self._core._SyncObj__votedForNodeId is not None

    @property
    def vote_count(self) -> int:
        """On a candidate, the votes so far, with its own."""
        votes: int = self._core._SyncObj__votesCount
        return votes

    @property
    def is_leader(self) -> bool:
        leads: bool = self._core._isLeader()
        return leads

    @property
    def leader(self) -> Node | None:
        node: Node | None = self._core._getLeader()
        return node

    @property
    def log(self) -> NodeJournal:
        journal: NodeJournal = self._core._SyncObj__raftLog
        return journal

    @property
    def election_deadline(self) -> float:
        """When this node gives up its leader and starts an election, on `clock`."""
        deadline: float = self._core._SyncObj__raftElectionDeadline
        return deadline

    @election_deadline.setter
    def election_deadline(self, deadline: float) -> None:
        self._core._SyncObj__raftElectionDeadline = deadline

    @property
    def next_index(self) -> dict[Node, int]:
        """On a leader, the index of the next log entry to send to each peer."""
        index: dict[Node, int] = self._core._SyncObj__raftNextIndex
        return index

    @property
    def last_response_at(self) -> dict[Node, float]:
        """On a leader, the `clock` time of each peer's last response."""
        times: dict[Node, float] = self._core._SyncObj__lastResponseTime
        return times

    @property
    def first_index_of_term(self) -> int | None:
        """The index of a new leader's no-op entry; the leader serves once that entry is committed."""
        index: int | None = self._core._SyncObj__noopIDx
        return index

    @property
    def next_heartbeat_at(self) -> float:
        """On a leader, the `clock` time of the next heartbeat."""
        at: float = self._core._SyncObj__newAppendEntriesTime
        return at

    def send_entries(self) -> None:
        self._core._SyncObj__sendAppendEntries()

    def tick(self, *, may_start_election: bool) -> None:
        """Run one PySyncObj tick. Without ``may_start_election``, no election starts, even past the deadline."""
        deadline = self.election_deadline
        if not may_start_election:
            self.election_deadline = float("inf")
        try:
            self._core.doTick(0)
        finally:
            if not may_start_election:
                self.election_deadline = deadline

    def election_timeout(self) -> float:
        """Return a new random election timeout, in seconds."""
        seconds: float = self._core._SyncObj__generateRaftTimeout()
        return seconds
