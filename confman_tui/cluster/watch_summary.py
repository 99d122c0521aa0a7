"""Sums up what monitoring has seen: the leader, the elections by cause, the time without a leader. No I/O."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from copy import copy

from confman_tui.cluster.elections import Election, ElectionCause
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.cluster.states import NO_RESPONSE_STATES, ClusterView, Fact, NodeState

MAX_MEMBER_CHANGES = 1000


class WatchSummary:
    """Accumulates cluster snapshots, observed changes (`Fact`) and elections, in order, on the program's clock."""

    def __init__(self) -> None:
        self.view: ClusterView | None = None
        self.started_at: float | None = None
        self.leader_ever_seen = False
        self.longest_leaderless_s = 0.0
        """Counts only the periods without a leader that have ended."""
        self.last_spurious_evidence = ""
        """The text that says why the latest spurious election was classified as spurious."""
        self.member_changes: tuple[Fact, ...] = ()
        self.health = HealthRecord()
        self._past_leaderless_s = 0.0
        self._leaderless_since: float | None = None
        self.causes: dict[float, ElectionCause] = {}
        """The cause of each election, keyed by its start time, so that an election measured twice counts once."""

    def copy(self) -> WatchSummary:
        clone = copy(self)
        clone.causes = dict(self.causes)
        clone.health = self.health.copy()
        return clone

    def add(self, update: ClusterView | Fact | Election) -> None:
        match update:
            case ClusterView(leader=None) if update.leader_is_hidden or NodeState.UNKNOWN in (
                node.state for node in update.nodes
            ):
                pass  # the leader may refuse its polls, or not have been polled yet
            case ClusterView(leader=None) if not self.leader_ever_seen and _reports_leader_without_endpoint(update):
                pass  # the next poll confirms it
            case ClusterView(leader=None) if self._leaderless_since is None:
                led = self.view.leader if self.view is not None else None
                lost = (node.since for node in update.nodes if node.node == led and node.state is not NodeState.LEADER)
                self._leaderless_since = next(lost, None) or update.at
            case ClusterView(leader=str()) if self._leaderless_since is not None:
                seconds = max(0.0, (update.leader_since or update.at) - self._leaderless_since)
                self._leaderless_since = None  # first, so that Prometheus' thread never counts this period twice
                self._past_leaderless_s, self.longest_leaderless_s = (
                    self._past_leaderless_s + seconds,
                    max(self.longest_leaderless_s, seconds),
                )
            case Fact(kind) if kind.changes_membership:
                self.member_changes = (*self.member_changes, update)[-MAX_MEMBER_CHANGES:]
            case Election() if not update.stalled:
                self.causes[update.origin] = update.cause or ElectionCause.UNKNOWN
                self.last_spurious_evidence = (
                    update.evidence if update.cause is ElectionCause.SPURIOUS else self.last_spurious_evidence
                )
        if isinstance(update, ClusterView):
            self.started_at, self.view = self.started_at or update.at, update
            self.leader_ever_seen |= update.leader is not None

    @property
    def election_counts(self) -> Mapping[ElectionCause, int]:
        counts = Counter(self.causes.values())
        return {cause: counts[cause] for cause in ElectionCause}

    def total_leaderless_s(self, now: float) -> float:
        return self._past_leaderless_s + self.current_leaderless_s(now)

    def current_leaderless_s(self, now: float) -> float:
        return max(0.0, now - self._leaderless_since) if self._leaderless_since is not None else 0.0

    def responding_by_node(self) -> Mapping[str, bool]:
        return {node.node: node.state not in NO_RESPONSE_STATES for node in self.view.present} if self.view else {}


def _reports_leader_without_endpoint(view: ClusterView) -> bool:
    return any(node.ready and node.names_leader and "://" not in node.names_leader for node in view.nodes)
