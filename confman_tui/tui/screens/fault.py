"""The dialogs that choose a fault to inject on a follower, and a link between nodes to cut."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import combinations

from confman_tui.cluster.elections import FaultKind
from confman_tui.settings.fault_kinds import DEFAULT_DELAY_S, DEFAULT_LOSS_SHARE, ROLLING_RESTART
from confman_tui.tui.node_names import name_of
from confman_tui.tui.screens.choice import ChoiceDialog

FAULT_DESCRIPTIONS: dict[str, str] = {
    ROLLING_RESTART: "each member in turn, the leader last",
    FaultKind.KILL: "end its process (SIGKILL)",
    FaultKind.STOP: "shut it down gracefully (SIGTERM)",
    FaultKind.PAUSE: "freeze its process (SIGSTOP)",
    FaultKind.RESUME: "resume its process (SIGCONT)",
    FaultKind.ISOLATE: "cut its Raft links, its HTTP stays up",
    FaultKind.PARTITION: "cut its Raft link with one follower",
    FaultKind.HEAL: "restore its Raft links",
    FaultKind.RESTART: "start it again",
    FaultKind.MUTE: "its messages to the others are lost; its HTTP stays up",
    FaultKind.DEAFEN: "the others' messages to it are lost; its HTTP stays up",
    FaultKind.SLOW: f"its messages to the others are {DEFAULT_DELAY_S * 1000:g} ms late",
    FaultKind.LOSE: f"{DEFAULT_LOSS_SHARE * 100:g} % of the others' messages to it are lost",
}


class FaultDialog(ChoiceDialog[tuple[str, FaultKind]]):
    """Offers faults for followers, and returns the chosen (node, kind)."""

    def __init__(self, node_faults: tuple[tuple[str, FaultKind], ...], names: Mapping[str, str]) -> None:
        choices = tuple(
            (f"{kind.value:<8} {name_of(node, names)}  {FAULT_DESCRIPTIONS[kind]}", (node, kind))
            for node, kind in node_faults
        )
        super().__init__("fault", "", choices)


class PartitionDialog(ChoiceDialog[tuple[str, str]]):
    """Offers the links between nodes, and returns the two ends of the link to cut."""

    def __init__(self, nodes: Sequence[str], leader: str | None, names: Mapping[str, str]) -> None:
        links = combinations(sorted(nodes, key=lambda node: node != leader), 2)
        labels = {node: name_of(node, names) + " (leader)" * (node == leader) for node in nodes}
        choices = tuple((f"{labels[node]} from {labels[peer]}", (node, peer)) for node, peer in links)
        super().__init__("partition", "Cut the Raft link between two nodes. All other links stay up.", choices)
