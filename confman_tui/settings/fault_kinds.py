"""The kinds of faults, their groups, the actions that undo them, and their display texts."""

from __future__ import annotations

from enum import StrEnum


class FaultKind(StrEnum):
    """A fault on one node, or the action that undoes it."""

    KILL = "kill"
    """SIGKILL."""
    STOP = "stop"
    """SIGTERM: a graceful shutdown."""
    PAUSE = "pause"
    """SIGSTOP."""
    RESUME = "resume"
    """SIGCONT."""
    ISOLATE = "isolate"
    """The node's Raft links are cut, but it still serves HTTP (demo cluster, or with a user's fault command)."""
    HEAL = "heal"
    RESTART = "restart"
    MUTE = "mute"
    """The node's outgoing Raft messages are lost, but incoming ones arrive and it serves HTTP (demo cluster only)."""
    DEAFEN = "deafen"
    """The node's incoming Raft messages are lost, but its own arrive and it serves HTTP (demo cluster only)."""
    SLOW = "slow"
    """The node's messages to other nodes are delayed (demo cluster only)."""
    LOSE = "lose"
    """A share of the messages that other nodes send to the node is lost (demo cluster only)."""
    PARTITION = "partition"
    """The node's Raft link with one other node, the peer, is cut (demo cluster, or with a user's fault command)."""


PAST_TENSE = {
    FaultKind.KILL: "killed",
    FaultKind.STOP: "stopped",
    FaultKind.PAUSE: "paused",
    FaultKind.RESUME: "resumed",
    FaultKind.ISOLATE: "isolated",
    FaultKind.HEAL: "healed",
    FaultKind.RESTART: "restarted",
    FaultKind.MUTE: "muted",
    FaultKind.DEAFEN: "deafened",
    FaultKind.SLOW: "slowed",
    FaultKind.LOSE: "losing messages",
    FaultKind.PARTITION: "partitioned",
}
ROLLING_RESTART = "rolling-restart"
"""The value of ``--fault`` for a drill that stops and restarts each member in turn."""
ENDS_PROCESS = (FaultKind.KILL, FaultKind.STOP)
COMMON_FAULTS = (FaultKind.KILL, FaultKind.PAUSE, FaultKind.ISOLATE, FaultKind.STOP)
"""Kinds offered in dialogs; the others are only available by name (``--fault``, ``--faults``)."""
ONE_WAY_FAULTS = (FaultKind.MUTE, FaultKind.DEAFEN)
DEGRADES_LINKS = (FaultKind.SLOW, FaultKind.LOSE)
"""Kinds that take an amount (a delay or a share of lost messages). They impair a node but leave it in the cluster."""
DROPS_MESSAGES = (*ONE_WAY_FAULTS, FaultKind.LOSE)
"""Kinds that drop individual Raft messages, which a proxy of byte streams can't do."""
REMOVES_NODE = (*COMMON_FAULTS, *ONE_WAY_FAULTS)
"""Kinds that separate a node from the others."""
ISOLATING_FAULTS = (FaultKind.ISOLATE, *ONE_WAY_FAULTS)
"""Kinds that separate a node but leave its process and its HTTP alone."""
PARTIAL_FAULTS = (*DEGRADES_LINKS, FaultKind.PARTITION)
"""Kinds under which the leader may remain leader."""
ALL_FAULTS = (*REMOVES_NODE, *PARTIAL_FAULTS)
"""All faults, without the kinds that undo them."""
LINK_FAULTS = (*ISOLATING_FAULTS, *PARTIAL_FAULTS)
UNDONE_BY = {
    **dict.fromkeys(ENDS_PROCESS, FaultKind.RESTART),
    FaultKind.PAUSE: FaultKind.RESUME,
    **dict.fromkeys(LINK_FAULTS, FaultKind.HEAL),
}
DEFAULT_DELAY_S = 0.2
DEFAULT_LOSS_SHARE = 0.2


def fault_kind_of_drill(fault: str) -> FaultKind:
    """Convert a value of ``--fault`` to the kind that the drill injects: `STOP` for a rolling restart."""
    return FaultKind.STOP if fault == ROLLING_RESTART else FaultKind(fault)


def format_amount(kind: FaultKind, amount: float | None) -> str:
    """Format a delay in seconds (``by 200 ms``) or a lost fraction (``20 %``); empty for other kinds."""
    if kind is FaultKind.SLOW:
        return f"by {(DEFAULT_DELAY_S if amount is None else amount) * 1000:g} ms"
    if kind is FaultKind.LOSE:
        return f"{(DEFAULT_LOSS_SHARE if amount is None else amount) * 100:g} %"
    return ""


def format_fault(kind: FaultKind, node: str, amount: float | None, peer: str = "") -> str:
    if kind is FaultKind.PARTITION and peer:
        return f"{kind} {node} from {peer}"
    if kind is FaultKind.SLOW:
        return f"{kind} {node} {format_amount(kind, amount)}"
    if kind is FaultKind.LOSE:
        return f"{kind} {format_amount(kind, amount)} to {node}"
    return f"{kind} {node}"
