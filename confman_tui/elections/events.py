"""The record of an election: what each node was seen to do, and the circumstances."""

from dataclasses import dataclass
from enum import StrEnum

import msgspec

from confman_tui.cluster.node_logs import LogSource
from confman_tui.core.node_log import LogLevel

BRIEF_SILENCE = "brief_silence"
"""The ``reason`` of `ElectionEventKind.BACK` for a node that had only missed a few polls."""
REFUSES_CLIENTS = "refuses_clients"
"""The ``reason`` of `ElectionEventKind.UNRESPONSIVE` for a node that has closed its port, but still runs."""
SNAPSHOT_BEGUN = "begun"
"""The ``reason`` of `ElectionEventKind.SNAPSHOT` and `ElectionEventKind.DEFRAGMENTATION` for their beginning."""
DISK_FULL = "disk_full"
"""The ``reason`` of `ElectionEventKind.DISK_ERROR` if there was no space."""


class ElectionEventKind(StrEnum):
    """What a node did, or what happened to it. ``peer``, ``term`` and ``reason`` are fields of `ElectionEvent`."""

    FAULT = "fault"
    """This program injected or undid a fault, whose kind is the ``reason``."""
    DOWN = "down"
    UNRESPONSIVE = "unresponsive"
    BACK = "back"
    """The node started, or responds again."""
    TIMEOUT = "timeout"
    """The node's election timeout has passed, while it was in ``term``."""
    LEADER_LOST = "leader_lost"
    """The node no longer follows ``peer``, and knows no other leader."""
    PRE_VOTE = "pre_vote"
    """The node asked whether it could win ``term``, which does not begin that term."""
    CAMPAIGN = "campaign"
    """The node began ``term`` as a candidate."""
    VOTE = "vote"
    """The node voted for ``peer``, another node, in ``term``."""
    REJECTION = "rejection"
    """The node denied ``peer`` its vote for ``term``; the ``reason`` is a `RejectionReason`, or empty."""
    NO_REPLY = "no_reply"
    """A Raft request of the node to ``peer`` timed out. A refused connection is not this event."""
    NEW_TERM = "new_term"
    """The node reported a higher ``term``, as a candidate or as a voter."""
    WIN = "win"
    STEP_DOWN = "step_down"
    """The node stopped leading; the ``reason`` is a `StepDownReason`, or empty. ``term`` is its term afterwards."""
    FOLLOW = "follow"
    """The node named ``peer``, another node, as its leader."""
    SERVING = "serving"
    """The winner is ready for clients."""
    FIRST_WRITE = "first_write"
    SNAPSHOT = "snapshot"
    """The node logged that it began or finished taking a snapshot."""
    SHUTDOWN = "shutdown"
    """The node logged that it was told to stop, to leave the cluster or to seal itself."""
    SLOW_FSYNC = "slow_fsync"
    """The node logged that an fsync, which has just ended, took ``seconds``."""
    DISK_ERROR = "disk_error"
    """The node logged that a write to its disk failed."""
    DEFRAGMENTATION = "defragmentation"
    """The node logged that it began or ended defragmenting its database."""


class RejectionReason(StrEnum):
    HAS_LEADER = "has_leader"
    ALREADY_VOTED = "already_voted"
    OLDER_LOG = "older_log"
    OLDER_TERM = "older_term"
    NOT_A_VOTER = "not_a_voter"


class StepDownReason(StrEnum):
    HIGHER_TERM = "higher_term"
    """The event's ``peer``, if known, had a higher term."""
    NO_QUORUM = "no_quorum"
    TRANSFER = "transfer"


class EventSource(StrEnum):
    FAULT = "fault"
    POLL = "poll"
    WRITE = "write"
    METRICS = "metrics"
    LOG = "log"


class RaftLibrary(StrEnum):
    ETCD = "etcd"
    HASHICORP = "hashicorp"
    DOTNEXT = "dotnext"
    DEMO = "demo"


@dataclass(frozen=True, slots=True)
class ElectionEvent:
    at_s: float
    """Seconds since `Election.origin`; negative for what led to the election."""
    node: str | None
    """A base URL, like ``peer``; None for the first write, which any node may have acknowledged."""
    kind: ElectionEventKind
    source: EventSource
    term: int | None = None
    peer: str | None = None
    """None if the event has no peer, or the peer could not be identified."""
    reason: str = ""
    in_pre_vote: bool = False
    """Whether a rejection or a missing reply was part of a pre-vote."""
    votes: int | None = None
    """How many votes a winner had, with its own."""
    uncertainty_s: float = 0.0
    """How much earlier it may have happened."""
    line: str = ""
    """The log line, which is a server's text. Empty on the user's own cluster, unless its lines may be saved."""
    seconds: float | None = None


@dataclass(frozen=True, slots=True)
class LoggedEvent:
    """An event from a node's log, before it is known which election it belongs to. See `ElectionEvent`."""

    at: float
    """The line's `NodeLogLine.at`."""
    node: str
    kind: ElectionEventKind
    library: RaftLibrary | None
    """None if any server may log such a line."""
    line: str
    term: int | None = None
    peer: str | None = None
    reason: str = ""
    in_pre_vote: bool = False
    votes: int | None = None
    uncertainty_s: float = 0.0
    seconds: float | None = None
    election_timeout_ms: int | None = None
    """The shortest election timeout with which the node has started, if this is its start and it logged that."""
    size_bytes: int | None = None
    entries: int | None = None
    audit_events: int | None = None
    """The size, the number of keys and the number of audit events of a snapshot that has ended."""


@dataclass(frozen=True, slots=True)
class UnusualLine:
    """A message that its node does not usually log."""

    at: float
    node: str
    level: str
    """The name of a `LogLevel`, in lower case."""
    text: str = ""
    """A server's text. Empty on the user's own cluster, unless its lines may be saved."""

    @property
    def severity(self) -> LogLevel:
        return LogLevel.__members__.get(self.level.upper(), LogLevel.INFO)


@dataclass(frozen=True, slots=True)
class NewMessage:
    """A message that its node has not logged in the last seconds. It is never saved."""

    line: UnusualLine
    pattern: int
    """The same for messages that differ only in their details, on any node."""
    previous_at: float | None
    """When the node last logged such a message; None if it was not seen to."""


class FaultInEffect(msgspec.Struct, frozen=True):
    """An injected fault that has not been undone. See `Fault` for the fields."""

    kind: str
    """The value of a `FaultKind`."""
    node: str
    amount: float | None = None
    peer: str = ""


class AgainstUsual(msgspec.Struct, frozen=True):
    """A value as the leader was lost, and its median in the time before that; None if that is unknown."""

    value: float
    usual: float | None = None


class OldLeaderActivity(msgspec.Struct, frozen=True):
    """What the old leader was doing as it was lost. A field is None if it was not observed."""

    cpu_cores: AgainstUsual | None = None
    fsync_ms: AgainstUsual | None = None
    heartbeat_ms: AgainstUsual | None = None
    machine_cpu: AgainstUsual | None = None
    """The share of this machine's cores that were busy, if the node runs here."""
    compacted_log: bool = False
    """Whether its metrics show a log compaction, which follows a snapshot."""


@dataclass(frozen=True, slots=True)
class ElectionContext:
    """What it takes, besides its events, to draw and explain an election."""

    nodes: tuple[str, ...] = ()
    """The polled voters in their usual order, and then any other node that took part."""
    absent: tuple[str, ...] = ()
    """Those that had stopped responding before the election."""
    cut_off: tuple[str, ...] = ()
    """Those that an earlier fault had cut off from the others."""
    voters: int = 0
    library: RaftLibrary | None = None
    """The library whose lines the nodes' logs have; None without logs, or if their format is unknown."""
    events_left_out: int = 0
    """How many events from the middle of a long election were dropped."""
    old_leader_activity: OldLeaderActivity | None = None
    """None if an injected fault caused the election, or nothing was observed."""
    unread_logs: tuple[LogSource, ...] = ()
    """The user's own nodes whose logs were not followed when the election began, and why."""
    non_voters: tuple[str, ...] = ()
    """The endpoints that had no vote when the election began: learners, proxies and removed members."""
    earlier_faults: tuple[FaultInEffect, ...] = ()
    """Those that were in effect when the election began, besides its own."""
    election_timeout_ms: tuple[int, int] | None = None
    """The range of the election timeout, if this program has set it or the winner has logged it."""

    @property
    def has_only_some_logs(self) -> bool:
        return self.library is not None and bool(self.unread_logs)


NO_CONTEXT = ElectionContext()
