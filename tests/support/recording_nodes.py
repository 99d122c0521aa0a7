"""Nodes of a cluster that only keep what is done to them, and answer like nodes that it was done to."""

from collections.abc import Sequence

from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.cluster.states import ClusterView, NodeState, NodeView
from confman_tui.core.link_impairment import Impair
from confman_tui.faults.control import FaultRefusedError

NODES = tuple(f"http://127.0.0.1:{port}" for port in (6100, 6200, 6300))
A, B, C = NODES


def view_of(nodes: Sequence[str], live: Sequence[str], at: float = 100.0) -> ClusterView:
    """The view in which the first live node leads and the other live ones follow."""
    up = {node: NodeState.LEADER if node == live[0] else NodeState.FOLLOWER for node in live}
    views = [
        NodeView(node, up[node], at, 1, True, live[0], 0.001, at)
        if node in up
        else NodeView(node, NodeState.REFUSED, at)
        for node in nodes
    ]
    return ClusterView(at, tuple(views), live[0], 1, 0.0)


class Nodes:
    """Does what is asked, and answers like nodes that it was done to."""

    def __init__(self, nodes: tuple[str, ...] = NODES) -> None:
        self.nodes = nodes
        self.dead: set[str] = set()
        self.paused: set[str] = set()
        self.cut: set[str] = set()
        self.did: list[tuple[str, str]] = []
        self.fails = ""

    def live(self) -> tuple[str, ...]:
        return tuple(node for node in self.nodes if node not in self.dead | self.paused)

    def _did(self, what: str, node: str) -> None:
        if self.fails:
            raise FaultRefusedError(self.fails)
        self.did.append((what, node))

    def kill(self, node: str) -> None:
        self._did("kill", node)
        self.dead.add(node)
        self.paused.discard(node)
        self.cut.discard(node)

    def terminate(self, node: str) -> FaultCommand:
        self._did("stop", node)
        self.dead.add(node)
        self.cut.discard(node)
        return FaultCommand("kill -TERM 7", returned=0.0)

    def pause(self, node: str) -> None:
        self._did("pause", node)
        self.paused.add(node)

    def resume(self, node: str) -> None:
        self._did("resume", node)
        self.paused.discard(node)

    def isolate(self, node: str) -> None:
        self._did("isolate", node)
        self.cut.add(node)

    def partition(self, node: str, peer: str) -> None:
        self._did(f"partition from {peer}", node)

    def impair(self, node: str, impairment: Impair) -> None:
        if impairment.mute or impairment.deaf:
            self._did("mute" if impairment.mute else "deafen", node)
            self.cut.add(node)
        else:
            self._did(f"lose {impairment.loss:g}" if impairment.loss else f"slow {impairment.delay_s:g}", node)

    def heal(self, node: str) -> None:
        self._did("heal", node)
        self.cut.discard(node)

    def restart(self, node: str) -> None:
        self._did("restart", node)
        self.dead.discard(node)

    def describe(self, node: str, kind: str = "", peer: str = "") -> str:
        if self.fails:
            raise FaultRefusedError(self.fails)
        return f"pid 7: {node}"

    def prepare(self, node: str) -> None:
        """Nothing takes long."""
