"""The dialogs that choose a fault to inject on a follower, and a link between nodes to cut."""

from collections.abc import Sequence
from itertools import combinations

from confman_tui.clients.shown_names import NodeNames
from confman_tui.settings.faults.kinds import POWER_CUT, ROLLING_RESTART, FaultKind
from confman_tui.tui.screens.choice import ChoiceDialog

FAULT_DESCRIPTIONS: dict[str, str] = {
    ROLLING_RESTART: "each member in turn, the leader last",
    POWER_CUT: "kill all nodes at once (SIGKILL)",
    **{kind: kind.traits.description for kind in FaultKind},
}


class FaultDialog(ChoiceDialog[tuple[FaultKind, str]]):
    """Offers faults for followers, and returns the chosen (kind, node)."""

    def __init__(self, node_faults: tuple[tuple[FaultKind, str], ...], names: NodeNames) -> None:
        choices = tuple(
            (f"{kind.value:<8} {names(node)}  {FAULT_DESCRIPTIONS[kind]}", (kind, node)) for kind, node in node_faults
        )
        super().__init__("fault", "", choices)


class PartitionDialog(ChoiceDialog[tuple[str, str]]):
    """Offers the links between nodes, and returns the two ends of the link to cut."""

    def __init__(self, nodes: Sequence[str], leader: str | None, names: NodeNames) -> None:
        links = combinations(sorted(nodes, key=lambda node: node != leader), 2)
        labels = {node: names(node) + (" (leader)" if node == leader else "") for node in nodes}
        choices = tuple((f"{labels[node]} from {labels[peer]}", (node, peer)) for node, peer in links)
        super().__init__("partition", "Cut the Raft link between two nodes. All other links stay up.", choices)
