"""Describes the cluster's state in one line, for a user who waits for a leader."""

from collections.abc import Callable

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.leader_loss import as_shown
from confman_tui.cluster.start_advice import start_advice
from confman_tui.cluster.states import STATE_TEXT, ClusterView, NodeState


def cluster_state_text(view: ClusterView, name_of: NodeNames, advice_on: Callable[[str], str], local_limit: str) -> str:
    """Return a line such as ``term 3; node-1 and node-2 not ready, node-3 down``, followed by any advice.

    ``advice_on`` gives the system's advice for a node's error. ``local_limit`` is what keeps this machine from sending
    polls, if anything does.
    """
    clauses = []
    if local_limit:
        clauses.append(local_limit)
    if view.term is not None:
        clauses.append(f"term {view.term}")
    clauses.append(_nodes_by_state_text(view, name_of))
    if view.unconfigured_leader is not None:
        clauses.append(f"leader {view.unconfigured_leader} is not among --nodes")
    if all(node.state is NodeState.SILENT for node in view.nodes):
        clauses.append("--poll-timeout gives slow nodes more time")
    how_to_start = start_advice(view)
    if how_to_start:
        clauses.append(how_to_start)
    advice = {advice_on(node.detail) for node in view.nodes if node.state is NodeState.NOT_READY}
    clauses += sorted(advice - {""})
    return "; ".join(clauses)


def _nodes_by_state_text(view: ClusterView, name_of: NodeNames) -> str:
    names_by_state: dict[str, list[str]] = {}
    for node in as_shown(view).nodes:
        state = STATE_TEXT[node.state]
        if node.detail:
            state += f" ({node.detail})"
        names_by_state.setdefault(state, []).append(name_of(node.node))
    return ", ".join(f"{' and '.join(names)} {state}" for state, names in names_by_state.items())
