"""The table of faults: what each does to a node, what undoes it, and how it is described."""

from collections.abc import Callable
from dataclasses import KW_ONLY, dataclass
from enum import StrEnum
from typing import Self

from confman_tui.core.link_impairment import Impair

ROLLING_RESTART = "rolling-restart"
"""The value of ``--fault`` for a drill that stops and restarts each member in turn."""
POWER_CUT = "power-cut"
"""The value of ``--fault`` for a drill that kills all nodes at once and restarts them."""
POWER_CUT_IS_LOCAL_TEXT = "only the nodes of --demo and --launch can all be hit at once"
DEFAULT_DELAY_S = 0.2
DEFAULT_LOSS_SHARE = 0.2


@dataclass(frozen=True, slots=True)
class FaultTraits:
    past_tense: str
    description: str
    """What happens to the node, as the dialogs say it."""
    undone_by: str = ""
    """The value of the kind that undoes the fault; empty for those kinds themselves."""
    _: KW_ONLY
    signal: str = ""
    """The signal that a local process gets, without ``SIG``."""
    removes_node: bool = False
    """Whether the node is separated from all others, and so no longer counts towards the quorum."""
    blocks_incoming: bool = False
    """Whether the node keeps running but gets no Raft message."""
    impairment: Callable[[float], Impair] | None = None
    """Turns the fault's amount into its effect on single Raft messages, which only local clusters can have."""
    default_amount: float | None = None
    """A delay in seconds or a share of messages; None if the fault takes no amount."""


class FaultKind(StrEnum):
    """A fault on one node, or the action that undoes it."""

    traits: FaultTraits

    def __new__(cls, value: str, traits: FaultTraits | None = None) -> Self:
        assert traits is not None  # optional only so that type checkers accept the look-up FaultKind("kill")
        member = str.__new__(cls, value)
        member._value_ = value
        member.traits = traits
        return member

    KILL = "kill", FaultTraits("killed", "end its process (SIGKILL)", "restart", signal="KILL", removes_node=True)
    PAUSE = "pause", FaultTraits("paused", "freeze its process (SIGSTOP)", "resume", signal="STOP", removes_node=True)
    ISOLATE = (
        "isolate",
        FaultTraits(
            "isolated", "cut its Raft links, its HTTP stays up", "heal", removes_node=True, blocks_incoming=True
        ),
    )
    STOP = (
        "stop",
        FaultTraits("stopped", "shut it down gracefully (SIGTERM)", "restart", signal="TERM", removes_node=True),
    )
    MUTE = (
        "mute",
        FaultTraits(
            *("muted", "its messages to the others are lost; its HTTP stays up", "heal"),
            removes_node=True,
            impairment=lambda _: Impair(mute=True),
        ),
    )
    DEAFEN = (
        "deafen",
        FaultTraits(
            *("deafened", "the others' messages to it are lost; its HTTP stays up", "heal"),
            removes_node=True,
            blocks_incoming=True,
            impairment=lambda _: Impair(deaf=True),
        ),
    )
    SLOW = (
        "slow",
        FaultTraits(
            *("slowed", f"its messages to the others are {DEFAULT_DELAY_S * 1000:g} ms late", "heal"),
            impairment=lambda seconds: Impair(delay_s=seconds),
            default_amount=DEFAULT_DELAY_S,
        ),
    )
    LOSE = (
        "lose",
        FaultTraits(
            *("losing messages", f"{DEFAULT_LOSS_SHARE * 100:g} % of the others' messages to it are lost", "heal"),
            impairment=lambda share: Impair(loss=share),
            default_amount=DEFAULT_LOSS_SHARE,
        ),
    )
    PARTITION = "partition", FaultTraits("partitioned", "cut its Raft link with one follower", "heal")
    RESTART = "restart", FaultTraits("restarted", "start it again")
    RESUME = "resume", FaultTraits("resumed", "resume its process (SIGCONT)", signal="CONT")
    HEAL = "heal", FaultTraits("healed", "restore its Raft links")

    @property
    def noun(self) -> str:
        """The word for a sentence such as "the isolation of a node"."""
        return _NOUNS.get(self, self.value)

    @property
    def removes_node(self) -> bool:
        return self.traits.removes_node

    @property
    def ends_process(self) -> bool:
        return self.traits.undone_by == FaultKind.RESTART

    @property
    def affects_links(self) -> bool:
        """Whether the fault leaves the node's process and its HTTP alone."""
        return self.traits.undone_by == FaultKind.HEAL

    @property
    def is_partial(self) -> bool:
        """Whether a leader may remain leader under the fault."""
        return self.affects_links and not self.removes_node

    @property
    def takes_amount(self) -> bool:
        return self.traits.default_amount is not None

    @property
    def drops_messages(self) -> bool:
        return self.traits.impairment is not None and self.traits.impairment(1.0).drops_messages

    @property
    def is_common(self) -> bool:
        """Whether dialogs offer the fault; the others are only available by name (``--fault``, ``--faults``)."""
        return self.removes_node and self.traits.impairment is None


_NOUNS = {
    FaultKind.ISOLATE: "isolation",
    FaultKind.MUTE: "muting",
    FaultKind.DEAFEN: "deafening",
    FaultKind.SLOW: "slowdown",
    FaultKind.LOSE: "message loss",
    FaultKind.RESUME: "resumption",
    FaultKind.HEAL: "healing",
}
PAST_TENSE = {kind: kind.traits.past_tense for kind in FaultKind}
UNDONE_BY = {kind: FaultKind(kind.traits.undone_by) for kind in FaultKind if kind.traits.undone_by}
ALL_FAULTS = tuple(UNDONE_BY)
"""All faults, without the kinds that undo them."""


def fault_kind_of_drill(fault: str) -> FaultKind:
    """Convert a value of ``--fault`` to the kind that the drill injects."""
    return {ROLLING_RESTART: FaultKind.STOP, POWER_CUT: FaultKind.KILL}.get(fault) or FaultKind(fault)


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
