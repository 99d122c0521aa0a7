"""The faults that are offered for one node. The injector still checks the one that is chosen."""

from collections.abc import Iterable, Sequence
from itertools import chain, repeat
from typing import NamedTuple

from textual.events import Key

from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import NodeState
from confman_tui.settings.faults.kinds import UNDONE_BY, FaultKind
from confman_tui.tui.screens.choice import ChoiceDialog
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.ui_state import UiState

_OFFER_KEYS = tuple("1234567890ABCDEFGH")


class FaultOffer(NamedTuple):
    kind: FaultKind
    nodes: tuple[str, ...]
    """The node to inject it on or, for a partition, both ends."""
    description: str


def faults_in_effect(frame: Frame) -> list[Fault]:
    """Return the faults that have neither been undone nor ended with a process. A node may have several."""
    config = frame.state.config
    links_stay_cut = config is not None and not config.link_faults_end_with_process

    def ends(new: FaultKind, old: FaultKind) -> bool:
        if new in (FaultKind.KILL, FaultKind.RESTART):
            return not (old.affects_links and links_stay_cut)
        return new is UNDONE_BY[old]

    active: list[Fault] = []
    for new in frame.history.timeline.faults:
        active = [old for old in active if old.node != new.node or not ends(new.kind, old.kind)]
        if new.kind in UNDONE_BY:
            active.append(new)
    return active


def fault_offers(frame: Frame, node: str) -> list[FaultOffer]:
    """Return what undoes the node's faults, followed by each further fault that the cluster supports."""
    state = frame.state
    active = faults_in_effect(frame)
    assert state.view is not None
    assert state.config is not None
    own = [fault.kind for fault in active if fault.node == node]
    is_down = state.view.node(node).state is NodeState.REFUSED
    if any(kind.ends_process for kind in own) or (is_down and state.config.demo):
        return [_offer(FaultKind.RESTART, node)]
    offers = [_offer(undo, node) for undo in dict.fromkeys(UNDONE_BY[kind] for kind in own)]
    for fault in active:
        if fault.peer == node:  # a partition is undone at the end that it was injected on
            text = f"restore the Raft links of {state.names(fault.node)}, also to this node"
            offers.append(FaultOffer(FaultKind.HEAL, (fault.node,), text))
    for kind in () if is_down else state.config.faults:
        if kind is FaultKind.PARTITION:
            offers += _partition_offers(state, active, node)
        elif kind not in own and not (kind is FaultKind.STOP and FaultKind.PAUSE in own):
            offers.append(_offer(kind, node))
    return offers


def _offer(kind: FaultKind, node: str) -> FaultOffer:
    return FaultOffer(kind, (node,), kind.traits.description)


def _partition_offers(state: UiState, active: Sequence[Fault], node: str) -> Iterable[FaultOffer]:
    assert state.view is not None
    cut_links = [fault.nodes for fault in active if fault.kind is FaultKind.PARTITION]
    is_a_first_end = any(link[0] == node for link in cut_links)
    for peer in state.view.responding:
        if peer != node and {node, peer} not in map(set, cut_links):
            ends = (peer, node) if is_a_first_end else (node, peer)  # a node is the first end of one partition at most
            yield FaultOffer(FaultKind.PARTITION, ends, f"cut its Raft link with {state.names(peer)}")


class NodeFaultDialog(ChoiceDialog[FaultOffer]):
    """Lists the offers, each with a key that chooses it."""

    def __init__(self, node_name: str, offers: Sequence[FaultOffer]) -> None:
        keyed = zip(chain(_OFFER_KEYS, repeat(" ")), offers, strict=False)
        choices = tuple((f"{key} {offer.kind.value:<9} {offer.description}", offer) for key, offer in keyed)
        super().__init__(f"fault on {node_name}", "", choices)
        self._offers_by_key = dict(zip(_OFFER_KEYS, offers, strict=False))

    def on_key(self, event: Key) -> None:
        if event.key in self._offers_by_key and self.is_active:
            event.stop()
            self.dismiss(self._offers_by_key[event.key])
