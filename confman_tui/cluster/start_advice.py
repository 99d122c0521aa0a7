"""What to tell a user who has no cluster on this machine's default ports."""

from confman_tui.clients.addresses import is_loopback, port_of
from confman_tui.cluster.states import ClusterView, NodeState
from confman_tui.systems import CONFMAN, SYSTEMS

_CONFMAN_WITH_COMMAND = "Confman (in its repository: .claude/skills/run-cluster/scripts/cluster.sh start)"


def start_advice(view: ClusterView) -> str:
    """Return a clause on all that the user can do, if there is a `system_to_start`; else ""."""
    system = system_to_start(view)
    return f"start {system}, name other nodes with --nodes, or try --demo" if system else ""


def system_to_start(view: ClusterView) -> str:
    """Name the system whose default endpoints these are, if nothing has ever listened there; else return ""."""
    for node in view.nodes:
        if node.state is not NodeState.REFUSED or node.last_answer is not None or not is_loopback(node.node):
            return ""
    ports = {port_of(node.node) for node in view.nodes}
    system = next((system for system in SYSTEMS.values() if ports and ports <= set(system.facts.ports)), None)
    if system is None:
        return ""
    return _CONFMAN_WITH_COMMAND if system is CONFMAN else system.facts.title
