"""Recognises a restart of the whole cluster, and knows when its nodes started. No I/O.

An *absence* begins when every voter refuses connections. That alone proves nothing, because a closed tunnel looks the
same. It was a restart once a majority is back with evidence of being new, and no node reports its old start time.

Example: all three nodes are refused from 10 s on. A responds at 18 s in a lower term. B responds at 19 s in its old
term, and its scrape at 19.5 s has lower counters. That is a restart, and the cluster was away for 8 s. Had no evidence
come by 24 s, nothing would wait for it any longer, and the time would only count as not observed.
"""

from collections.abc import Mapping
from dataclasses import replace

import msgspec

from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.cluster.restarts.model import MAX_STARTUP_S, ClusterRestart, RestartEvidence
from confman_tui.cluster.states import HEALTHY_STATES, ClusterView, NodeState, NodeView, Poll
from confman_tui.core.quorum import quorum_of

EVIDENCE_WAIT_S = 5.0
"""How long after an absence `is_undecided` stays true: time for a few scrapes, of which the first may time out."""
_STRAGGLER_WAIT_S = 2.0
"""How long a returned node without evidence holds up the decision: its first scrape may show its old start time."""
_MAX_STOPPING_S = 15.0
"""A node that went down more than this long before the last node did was not stopped as part of the restart."""


class _Absence(msgspec.Struct):
    before: Mapping[str, NodeView]
    """Each voter as it was when the last one went down."""
    stopping_at: float
    down_at: float
    back_at: dict[str, float] = msgspec.field(default_factory=dict)
    evidence: dict[str, RestartEvidence] = msgspec.field(default_factory=dict)
    down_again: set[str] = msgspec.field(default_factory=set)
    """The nodes that went down once more, so that a new process says nothing about this absence."""
    ended_at: float | None = None
    """When a majority responded again, or a leader did."""

    def add_evidence(self, node: str, evidence: RestartEvidence) -> None:
        if node in self.back_at and node not in self.down_again:
            self.evidence.setdefault(node, evidence)

    def is_proven_restart(self, now: float) -> bool:
        has_new_majority = len(self.evidence) >= quorum_of(len(self.before))
        unproven = [at for node, at in self.back_at.items() if node not in self.evidence]
        return has_new_majority and all(now - at >= _STRAGGLER_WAIT_S for at in unproven)


class RestartDetector:
    """Follows views, polls, metrics and local processes, and reports each restart of the whole cluster."""

    def __init__(self) -> None:
        self.last_absent_at: float | None = None
        """When every voter was last seen to refuse connections, unless that was our own fault."""
        self._absence: _Absence | None = None
        self._unsettled: ClusterRestart | None = None
        """A restart that was reported, and whose nodes are not all healthy yet."""
        self._started_at: dict[str, float] = {}
        self._local_processes: Mapping[str, float] = {}
        self._process_ended_at: dict[str, float] = {}
        self._log_indexes: dict[str, int] = {}
        self._leader_and_term: tuple[str, int | None] | None = None
        """The latest leader before any absence that is still open."""

    @property
    def nodes_started_at(self) -> float | None:
        """When the youngest node started, as far as known."""
        return max(self._started_at.values(), default=None)

    def is_undecided(self, now: float) -> bool:
        """Return whether the nodes are away, or have only just returned and may still turn out to be new."""
        if self._absence is None:
            return False
        back_at = self._absence.ended_at
        return back_at is None or now - back_at < EVIDENCE_WAIT_S

    def record_processes(self, started_at: Mapping[str, float], now: float) -> None:
        """Record the start time of each running process on this machine that is known to be a node itself."""
        for node, earlier in self._local_processes.items():
            if started_at.get(node) != earlier:
                self._process_ended_at[node] = now
        self._local_processes = started_at
        self._started_at.update(started_at)

    def record_poll(self, poll: Poll) -> None:
        """Record the node's log index. A lower index after an absence is evidence that the node is new."""
        index = None if poll.vitals is None else poll.vitals.commit_index or poll.vitals.applied_index
        if index is None:
            return
        if self._absence is not None and index < self._log_indexes.get(poll.node, 0):
            self._absence.add_evidence(poll.node, RestartEvidence.METRICS)
        self._log_indexes[poll.node] = index

    def record_scrape(self, scrape: NodeScrape) -> None:
        """Update the node's start time, and use the scrape as evidence for or against a restart.

        The scrape's ``activity`` compares it with an earlier scrape. That says something about an absence only if the
        earlier scrape is from before the absence. Reset counters or a new start time then show a new process. An
        unchanged start time shows the old process, and one such node rules a restart of the cluster out: even if A and
        B are new, C has been running all along.
        """
        span = scrape.activity
        if scrape.process_started_at is not None:
            self._started_at[scrape.node] = scrape.process_started_at
        elif span is not None and span.restarts and self._started_at.get(scrape.node, 0.0) < span.since:
            self._started_at[scrape.node] = span.until  # it reports no start time, but had started by this scrape
        absence = self._absence
        if absence is None or span is None or scrape.node not in absence.back_at or span.since > absence.down_at:
            return
        if span.restarts:
            absence.add_evidence(scrape.node, RestartEvidence.METRICS)
        elif scrape.process_started_at is not None:
            self._absence = None

    def record_view(self, view: ClusterView, *, is_our_fault: bool) -> ClusterRestart | None:
        """Return a restart when it is recognised, and again when it has settled; otherwise None.

        A restart has *settled* once all nodes are healthy, all are down again, or `MAX_STARTUP_S` have passed. The next
        absence is not decided before that.

        ``is_our_fault``: whether this program accounts for nodes that are all down, as after its own power cut. Such an
        absence is no restart, and is forgotten.
        """
        voters = _polled_voters(view)
        is_absent = bool(voters) and all(node.state is NodeState.REFUSED for node in voters)
        if is_absent and not is_our_fault:
            self.last_absent_at = view.at
        if is_our_fault:
            self._absence = None
        elif is_absent and (self._absence is None or self._absence.back_at):
            self._begin_absence(voters)  # the voters have just gone down, or gone down again after some had returned
        if self._absence is None and view.leader is not None:
            self._leader_and_term = (view.leader, view.term)
        if self._unsettled is not None:
            return self._settle(self._unsettled, view, is_absent=is_absent)
        return None if self._absence is None else self._decide(self._absence, voters, view)

    def _begin_absence(self, voters: list[NodeView]) -> None:
        times = [node.since or 0.0 for node in voters]
        down_at = max(times)
        earlier = self._absence
        if earlier is not None and earlier.ended_at is None:  # the cluster was never back
            self._absence = _Absence(earlier.before, earlier.stopping_at, earlier.down_at)
        elif any(node.last_answer is not None for node in voters):
            stopping_at = min(at for at in times if down_at - at <= _MAX_STOPPING_S)
            self._absence = _Absence({node.node: node for node in voters}, stopping_at, down_at)

    def _decide(self, absence: _Absence, voters: list[NodeView], view: ClusterView) -> ClusterRestart | None:
        """Collect the view's evidence on an absence, and return the restart once it is proven.

        - A majority is back as new processes: it is a restart. A returned node without evidence first gets
          `_STRAGGLER_WAIT_S`, in which its scrape may rule that out.
        - The cluster has been back for `MAX_STARTUP_S` without that proof, as after a closed tunnel: the absence is
          forgotten.
        - Otherwise the question stays open.

        A node that goes down again gives no further evidence. Otherwise a rolling restart soon after a closed tunnel
        would look like a restart of the whole cluster.
        """
        now = view.at
        for node in voters:
            if node.is_evidence and node.node in absence.before:
                absence.back_at.setdefault(node.node, now)
                if evidence := self._evidence_of(absence.before[node.node], node, view.leader):
                    absence.add_evidence(node.node, evidence)
            elif node.state is NodeState.REFUSED and node.node in absence.back_at:
                absence.down_again.add(node.node)
        if absence.ended_at is None and (view.leader or len(absence.back_at) >= quorum_of(len(absence.before))):
            absence.ended_at = now
        if not absence.is_proven_restart(now):
            if now - (absence.ended_at or now) > MAX_STARTUP_S:
                self._absence = None
            return None
        # If a node's start time is unknown or is the old process's, its first response is the best estimate.
        for url, back_at in absence.back_at.items():
            if self._started_at.get(url, 0.0) < (absence.before[url].last_answer or 0.0):
                self._started_at[url] = back_at
        kinds = tuple(kind for kind in RestartEvidence if kind in absence.evidence.values())
        self._absence = None
        self._unsettled = ClusterRestart(absence.stopping_at, absence.down_at, min(absence.back_at.values()), kinds)
        return self._unsettled

    def _evidence_of(self, before: NodeView, now: NodeView, leader: str | None) -> RestartEvidence | None:
        """Return what shows that a node is a new process, from its views ``before`` an absence and ``now``; or None.

        The end of its process on this machine shows that directly. The terms show it only if they break a rule of Raft,
        as after a start with empty data. If A led term 2, that is a node in term 1, or B as the leader of term 2. B as
        the leader of term 3 shows nothing: an ordinary election may have taken place behind a closed tunnel.
        """
        if before.last_answer is None:
            return None
        if self._process_ended_at.get(now.node, 0.0) > before.last_answer:
            return RestartEvidence.PROCESS
        if before.term is None or now.term is None:
            return None
        old_leader, old_term = self._leader_and_term or (None, None)
        has_other_leader = now.term == old_term and now.names_leader == leader and leader not in (None, old_leader)
        return RestartEvidence.TERM if now.term < before.term or has_other_leader else None

    def _settle(self, restart: ClusterRestart, view: ClusterView, *, is_absent: bool) -> ClusterRestart | None:
        is_healthy = view.leader is not None and all(node.state in HEALTHY_STATES for node in view.present)
        if not (is_healthy or is_absent or view.at - restart.back_at >= MAX_STARTUP_S):
            return None
        self._unsettled = None
        return replace(restart, settled_at=view.at)


def _polled_voters(view: ClusterView) -> list[NodeView]:
    """Return the voters; none if any has no endpoint, since nothing can then be said of the whole cluster."""
    endpoints = {member.endpoint for member in view.membership.voters}
    return [] if None in endpoints else [node for node in view.nodes if node.node in endpoints]
