"""The rule that a node without a fault responds and catches up.

A node's position is its applied index. If it reports none, it is the marker that it returns: a key to which the check
writes rising numbers. Reading the marker also shows a node whose status is fine, but which serves no client."""

from collections.abc import Iterator
from dataclasses import dataclass

from confman_tui.checks.progress.doubts import Attempt, Doubt, ProgressLimits, Situation
from confman_tui.checks.progress.progress_statements import NodeStuck
from confman_tui.cluster.caught_up import LogPositions, why_behind
from confman_tui.cluster.states import NO_RESPONSE_STATES, REFUSAL_STATES, STATE_TEXT, NodeView
from confman_tui.settings.faults.kinds import PAST_TENSE


@dataclass(eq=False)
class NodeDoubt(Doubt):
    index: int = 0
    marker: int = 0
    """``index`` and ``marker`` are what the node has to reach."""
    has_read: bool = False
    """Whether the node has served a read of the marker that was sent during this doubt."""
    without_load_s: float = 0.0
    """The part of ``counted_s`` since the load was last paused or ended; 0 under load."""
    why: str | None = None
    """What is wrong with the node; None if that is not known."""


class NodeProgress:
    def __init__(self, limits: ProgressLimits, positions: LogPositions) -> None:
        self.doubts: dict[str, NodeDoubt] = {}
        self.next_marker = 1
        self._limits = limits
        self._positions = positions
        self._markers: dict[str, int] = {}
        self._last_faults: dict[str, str] = {}
        self._served_before_faults: set[str] = set()

    def take_marker(self) -> int:
        self.next_marker += 1
        return self.next_marker - 1

    @property
    def needs_load_paused(self) -> bool:
        under_load_s = self._limits.recovery_s - self._limits.without_load_s
        return any(doubt.counted_s >= under_load_s for doubt in self.doubts.values())

    def record_read(self, attempt: Attempt, marker: int = 0) -> None:
        if not (attempt.error or self._last_faults):
            self._served_before_faults.add(attempt.node)
        doubt = self.doubts.get(attempt.node)
        if doubt is None or attempt.sent_at < doubt.began_at:
            return
        if attempt.error:
            doubt.record_failure(attempt)
        else:
            doubt.has_read = True
            doubt.last_failure = None
            self._markers[attempt.node] = marker

    def _drop_faulted(self, situation: Situation) -> None:
        """End the doubts of the nodes that have a fault now, or are no longer members."""
        for fault in situation.faults:
            self._last_faults |= dict.fromkeys(fault.nodes, PAST_TENSE[fault.kind])
        checked = {node.node for node in situation.view.present} - situation.faulted
        for node in self.doubts.keys() - checked:
            self.doubts.pop(node).is_open = False
            self._markers.pop(node, None)

    def advance(self, situation: Situation, serving_s: float) -> None:
        """Advance each node's clock by ``serving_s``, the time for which a leader has served since the previous
        situation. A node that has caught up gets its next doubt at once."""
        self._drop_faulted(situation)
        for node in situation.view.present:
            if node.node in situation.faulted:
                continue
            doubt = self.doubts.get(node.node)
            if doubt is None:
                self._begin_doubt(node.node, situation, self.next_marker, follows_fault=node.node in self._last_faults)
                continue
            if not serving_s:
                continue
            doubt.counted_s += serving_s
            doubt.without_load_s = 0.0 if situation.has_load else doubt.without_load_s + serving_s
            doubt.why = self._why_behind(node, doubt, situation)
            if doubt.why == "":
                doubt.is_open = False
                # While no node has returned the awaited marker, the next doubt waits for the same one.
                marker = self.next_marker if self._has_any_node(doubt.marker) else doubt.marker
                self._begin_doubt(node.node, situation, marker, follows_fault=False)

    def violations(self, situation: Situation) -> Iterator[NodeStuck]:
        limits = self._limits
        for node, doubt in self.doubts.items():
            if doubt.why and doubt.counted_s >= limits.recovery_s and doubt.without_load_s >= limits.without_load_s:
                seen = situation.view.node(node)
                yield NodeStuck(
                    nodes=(node,),
                    seconds=doubt.counted_s,
                    faults=situation.faults_text,
                    error=seen.detail or doubt.last_error,
                    responds=seen.state not in NO_RESPONSE_STATES,
                    why=doubt.why,
                    without_load_s=doubt.without_load_s,
                    last_fault=self._last_faults.get(node, ""),
                )

    def _begin_doubt(self, node: str, situation: Situation, marker: int, *, follows_fault: bool) -> None:
        self.doubts[node] = NodeDoubt(situation.view.at, follows_fault, index=self._positions.committed, marker=marker)

    def _has_any_node(self, marker: int) -> bool:
        return any(returned >= marker for returned in self._markers.values())

    def _why_behind(self, node: NodeView, doubt: NodeDoubt, situation: Situation) -> str | None:
        """Return what is wrong with the node, "" if it has caught up, and None if that is not known.

        Only a text can lead to a violation. None keeps the doubt open without blaming the node: the polls have stopped,
        the node throttles or denies them, or its last response is from before the doubt. Otherwise the node must:

        1. respond to polls;
        2. be ready and follow the leader, unless the polls may not show which node leads;
        3. apply the log up to the leader's commit index at the doubt's start. The target does not move, so a node that
           is always 10 s behind passes, and one that stands still at index 1 does not;
        4. serve a read of the marker. That is not expected of a learner, or of any node if at most one served reads
           before the first fault, as in a store that serves only on the leader.
        """
        if not situation.is_polled or node.state in REFUSAL_STATES:
            return None
        if node.state in NO_RESPONSE_STATES:
            return STATE_TEXT[node.state]
        if (node.last_answer or 0.0) < doubt.began_at:
            return None
        if not _is_leader_hidden(situation) and (why := why_behind(situation.view, node)):
            return why
        committed = self._positions.committed
        applied = self._positions.applied_by(node.node)
        # A cluster that has lost its log counts from 0 again. The read-back reports that loss.
        if applied is not None and applied < min(doubt.index, committed):
            return f"at applied index {applied:,} of {committed:,}"
        do_followers_serve_reads = len(self._served_before_faults) > 1
        if not do_followers_serve_reads or node.node not in situation.view.readable:
            return ""
        return self._why_reads_are_behind(node.node, doubt, has_index=applied is not None)

    def _why_reads_are_behind(self, node: str, doubt: NodeDoubt, *, has_index: bool) -> str | None:
        """Check a node by its reads of the marker, with the same results as `_why_behind`.

        With ``has_index``, the applied index has shown the node's position, so any successful read is enough. Otherwise
        the read must return the awaited marker or a later one. A node is blamed only by comparison: if n1 returns
        marker 40, then n3 is behind if it returns 12, or keeps responding with 500. If no node returns marker 40, the
        doubt ends after a short wait for the reads in flight.
        """
        if doubt.has_read and (has_index or self._markers[node] >= doubt.marker):
            return ""
        if not self._has_any_node(doubt.marker):  # what no node can do is not this node's failure
            return "" if doubt.counted_s >= self._limits.usual_s / 2 else None
        if doubt.last_failure is not None:
            return "failing reads that another node serves" if doubt.has_failed_retries else None
        return "without a write that another node returns" if doubt.has_read else None


def _is_leader_hidden(situation: Situation) -> bool:
    """Return whether a silent or cut-off node may be why the polls don't show the leader that serves.

    The caller knows that writes are acknowledged. If the view still has the isolated n1 as the leader, or has no leader
    while a node can't be polled, then the view may be wrong, and a node that disagrees with it is not behind.
    """
    view = situation.view
    if view.leader is not None:
        return any(fault.kind.removes_node and fault.node == view.leader for fault in situation.faults)
    return bool(situation.faults) or not all(node.is_evidence for node in view.present)
