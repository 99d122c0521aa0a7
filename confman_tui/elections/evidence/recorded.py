"""The evidence that a diagnosis is a function of. Times are seconds since `Loss.origin`, and negative before it."""

from dataclasses import dataclass
from enum import StrEnum

import msgspec

from confman_tui.elections.events import ElectionEvent, UnusualLine

EVIDENCE_DEADLINE_S = 30.0
"""Evidence counts until this long after an election's last step: an fsync is measured only when it ends."""


@dataclass(frozen=True, slots=True)
class Loss:
    """What is to be diagnosed: the loss of a leader, or write downtime under a leader that stayed."""

    origin: float
    """In epoch seconds: `Election.origin`, or the start of the downtime."""
    leader: str | None
    term: int | None = None
    end_s: float = 0.0
    """The election's last step, or the end of the downtime."""
    writes_stopped_s: float | None = None
    """When the write downtime began; None if there was none, or nothing wrote."""
    fault_node: str | None = None
    """The node of the injected fault that explains the loss; None without such a fault."""
    is_restart: bool = False
    is_stall: bool = False
    """Whether the same node was seen to lead again at ``end_s``, as far as is known in the same term."""
    is_downtime: bool = False
    did_writes_wait: bool = True
    """False if the downtime's writes were refused or did not reach the cluster, or this program stood still."""


class Standing(StrEnum):
    """What a node's polls showed."""

    LEADS = "leads"
    ELECTED = "elected"
    FOLLOWS = "follows"
    NO_LEADER = "no_leader"
    SEALED = "sealed"
    DOWN = "down"
    SILENT = "silent"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True)
class PolledChange:
    """What a member's polls showed from ``at_s`` until its next change."""

    at_s: float
    node: str
    standing: Standing
    term: int | None = None
    leader: str | None = None
    """Whom it followed."""
    is_member: bool = True
    """False once the member list no longer has it."""


class Quantity(StrEnum):
    CPU = "cpu"
    """In cores, like ``MACHINE_CPU`` as a share of all cores. The others are the slowest operation, in seconds."""
    MACHINE_CPU = "machine_cpu"
    FSYNC = "fsync"
    APPLY = "apply"
    HEARTBEAT = "heartbeat"
    POLL = "poll"
    """Nothing measures it, but saved evidence may have it."""
    COMPACTION = "compaction"
    """In bytes."""
    SCRAPE_IN_SILENCE = "scrape_in_silence"
    """The node served its metrics while its polls timed out. It has no value."""


class Reading(msgspec.Struct, frozen=True):
    """What a node measured between two scrapes or samples. An operation counts in the period in which it ended."""

    quantity: Quantity
    node: str
    since_s: float
    until_s: float
    value: float
    """A lower bound, if a histogram gives only a bucket."""
    at_most: float
    usual: float | None = None
    """The median in the minute before; None if there were too few readings."""


@dataclass(frozen=True, slots=True)
class RecordedEvidence:
    loss: Loss
    system: str
    """The system's name, such as ``etcd``."""
    longest_timeout_s: float
    """The longest election timeout of the system's default settings."""
    voters: tuple[str, ...]
    """The voters that were polled."""
    voter_count: int
    until_s: float
    """Until when the evidence reaches."""
    polls: tuple[PolledChange, ...] = ()
    logged: tuple[ElectionEvent, ...] = ()
    """The events of the nodes' logs, without their lines."""
    readings: tuple[Reading, ...] = ()
    unobserved: tuple[tuple[float, float], ...] = ()
    """The periods in which this program did not poll, or its polls were throttled or denied."""
    disturbed: tuple[str, ...] = ()
    """The nodes on which a fault of ours was in effect."""
    unusual_lines: tuple[UnusualLine, ...] = ()
    """Their times are in epoch seconds."""
