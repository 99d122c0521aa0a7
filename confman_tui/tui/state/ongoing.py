"""Decides whether what an event warns of is still going on, so that amber always means that something is wrong now."""

from confman_tui.cluster.states import FactKind, NodeState
from confman_tui.printing.event_line import Topic
from confman_tui.session.events import Level
from confman_tui.settings.faults.kinds import ALL_FAULTS
from confman_tui.tui.state.event_log import LogLine
from confman_tui.tui.state.ui_state import UiState

_STATE_BY_FACT = {
    FactKind.NODE_DOWN: NodeState.REFUSED,
    FactKind.NOT_ANSWERING: NodeState.SILENT,
    FactKind.SERVER_ERROR: NodeState.SERVER_ERROR,
    FactKind.STALE_LEADER: NodeState.STALE_LEADER,
    FactKind.FOLLOWS_DEAD_LEADER: NodeState.FOLLOWER_OF_DEAD,
}
_SAME_CHANGE_S = 1.0
"""A node's state is the one that a line tells of if it began at most this much later than the line's time."""


def present_level(line: LogLine, state: UiState) -> Level:
    """Return the line's level, or `Level.INFO` if what it warned of is over. A problem of a run is never over: it is
    in the run's verdict."""
    if line.raised_findings:
        present = {finding.key for finding in state.health.findings} if state.health is not None else set()
        is_over = present.isdisjoint(finding.key for finding in line.raised_findings)
    else:
        is_over = line.topic in (Topic.CLUSTER, Topic.FAULTS) and not _goes_on(line, state)
    return Level.INFO if is_over else line.level


def _goes_on(line: LogLine, state: UiState) -> bool:
    if (fault := line.fault) is not None:
        return fault.kind in ALL_FAULTS and state.last_fault_by_node.get(fault.node) == fault
    if line.election is not None:
        return line.ongoing or (line.election.new_leader is None and line.election in state.elections[-1:])
    if line.source_event is None or state.view is None:
        return False
    fact = line.source_event.fact
    if fact.kind is FactKind.SPLIT_CLAIM:
        return True  # two leaders in one term fail the verdict
    if fact.kind is FactKind.LEADER_ELSEWHERE:
        return state.view.unconfigured_leader is not None
    node = next((node for node in state.view.nodes if node.node == fact.node), None)
    if node is None or (node.since or 0.0) > line.at + _SAME_CHANGE_S:
        return False
    if fact.kind is FactKind.NODE_WRONG:
        return node.state in (NodeState.UNKNOWN_SYSTEM, NodeState.WRONG)
    return node.state is _STATE_BY_FACT.get(fact.kind)
