"""Sums up what monitoring has seen: the leader, the elections by cause, the time without a leader, and the time
that was not observed. No I/O."""

from collections import Counter
from collections.abc import Mapping
from copy import copy
from typing import NamedTuple

from confman_tui.cluster.health.findings.health_finding import Problem
from confman_tui.cluster.health.record import HealthRecord, SeenFinding
from confman_tui.cluster.restarts.model import ClusterRestart
from confman_tui.cluster.states import NO_RESPONSE_STATES, ClusterView, Fact, NodeState
from confman_tui.cluster.unobserved import Blindness, Unobserved, UnobservedTime
from confman_tui.elections.election import Election, ElectionCause
from confman_tui.results.timeline.roles import has_stepped_down

MAX_MEMBER_CHANGES = 1000
MAX_RESTARTS = 1000
MAX_LEADERLESS_PERIODS = 1000
MIN_LEADERLESS_S = 1.0
PROBLEMS_OF_A_RESTART = frozenset(
    {
        Problem.UNREACHABLE,
        Problem.NO_QUORUM,
        Problem.NO_LEADER,
        Problem.NOT_SERVING,
        Problem.NOT_OBSERVED,
        Problem.MEMBER_DOWN,
        Problem.MEMBER_NOT_READY,
        Problem.LINK_DOWN,
    }
)
"""What any cluster shows while its nodes stop and start."""


class LeaderlessPeriod(NamedTuple):
    """A past period in which a member had no leader, or the leader changed. ``seconds`` is its observed time."""

    start: float
    end: float
    seconds: float
    ended_by_election: bool
    """False if the old leader was back in its old term."""


class WatchSummary:
    """Accumulates cluster snapshots, observed changes (`Fact`) and elections, in order, on the program's clock."""

    def __init__(self) -> None:
        self.view: ClusterView | None = None
        self.started_at: float | None = None
        self.leader_ever_seen = False
        self.node_ever_responded = False
        self.longest_leaderless_s = 0.0
        """Counts only the periods without a leader that have ended."""
        self.leaderless_periods: tuple[LeaderlessPeriod, ...] = ()
        """The past periods of at least `MIN_LEADERLESS_S`: first those that no election ended, the longest first."""
        self.member_changes: tuple[Fact, ...] = ()
        self.restarts: tuple[ClusterRestart, ...] = ()
        self.health = HealthRecord()
        self.unobserved = UnobservedTime()
        self._past_leaderless_s = 0.0
        self._leaderless_since: float | None = None
        """Since when no leader was seen."""
        self._is_leaderless = False
        """Whether a member has said since then that it has no leader."""
        self._last_leader_and_term: tuple[str, int | None] | None = None
        self._has_leader_stepped_down = False
        self.causes: dict[float, ElectionCause] = {}
        """The cause of each election, keyed by its start time, so that an election measured twice counts once."""
        self._cause_labels: dict[float, str] = {}

    def copy(self) -> WatchSummary:
        clone = copy(self)
        clone.causes = dict(self.causes)
        clone._cause_labels = dict(self._cause_labels)
        clone.health = self.health.copy()
        clone.unobserved = self.unobserved.copy()
        return clone

    def add(self, update: ClusterView | Fact | Election | Unobserved | ClusterRestart) -> None:
        match update:
            case ClusterView():
                self._track_leader(update)
                self.started_at = self.started_at or update.at
                self.health.start_at(update.at)
                self.view = update
            case Unobserved():
                self.unobserved.add(update)
                if update.cause is Blindness.NOT_POLLED and update.end is not None:
                    self.health.skip_to(update.end)
            # A restart is reported twice: when it is detected, and again when the nodes have settled.
            case ClusterRestart(settled_at=None):
                self.restarts = (*self.restarts, update)[-MAX_RESTARTS:]
            case ClusterRestart() if self.restarts and self.restarts[-1].down_at == update.down_at:
                self.restarts = (*self.restarts[:-1], update)
            case Fact(kind) if kind.changes_membership:
                self.member_changes = (*self.member_changes, update)[-MAX_MEMBER_CHANGES:]
            case Election() if not update.stalled:
                self.causes[update.origin] = update.cause or ElectionCause.UNKNOWN
                self.relabel(update)

    def restart_covering(self, *times: float) -> ClusterRestart | None:
        return next((restart for restart in reversed(self.restarts) if restart.covers(*times)), None)

    @property
    def findings_besides_restarts(self) -> list[SeenFinding]:
        """The health findings that were seen, without those that came and went with a restart."""
        return [
            seen
            for seen in self.health.seen
            if seen.active
            or seen.finding.problem not in PROBLEMS_OF_A_RESTART
            or self.restart_covering(seen.first_at, seen.last_at) is None
        ]

    def relabel(self, election: Election) -> None:
        """Take the label of a known election's cause, which late evidence can change. A late log line can also show
        that a stall was an election."""
        if election.was_deposed and not election.stalled and election.origin >= (self.started_at or 0.0):
            self.causes.setdefault(election.origin, election.cause or ElectionCause.UNKNOWN)
        if election.origin in self.causes:
            self._cause_labels[election.origin] = election.cause_label

    @property
    def counts_by_cause_label(self) -> Mapping[str, int]:
        order = list(ElectionCause)
        origins = sorted(self.causes, key=lambda origin: order.index(self.causes[origin]))
        return Counter(self._cause_labels[origin] for origin in origins)

    def _track_leader(self, view: ClusterView) -> None:
        """Begin, confirm or end a period without a leader.

        A period begins when we see no leader, but counts only once it is confirmed: a member says that it has none, or
        the next leader or term is another one. Until then, the leader may only have been out of our sight.
        """
        self.node_ever_responded = self.node_ever_responded or bool(view.responding)
        if view.leader is not None:
            self._on_leader(view.leader, view.term, since=view.leader_since or view.at)
        elif self._is_leaderless and view.unconfigured_leader is not None:
            self._end_leaderless_period(view.at, by_election=True)
        # Seeing no leader means nothing if the leader's polls may be throttled or denied, or a node was not polled yet.
        elif not (view.leader_is_hidden or any(node.state is NodeState.UNKNOWN for node in view.nodes)):
            self._on_no_leader(view)

    def _on_leader(self, leader: str, term: int | None, since: float) -> None:
        has_changed = self._last_leader_and_term != (leader, term)
        if has_changed and self._last_leader_and_term is not None:
            self._is_leaderless = True
        was_elected = has_changed or self._has_leader_stepped_down
        self._has_leader_stepped_down = False
        self._end_leaderless_period(since, by_election=was_elected)
        self.leader_ever_seen = True
        self._last_leader_and_term = (leader, term)

    def _on_no_leader(self, view: ClusterView) -> None:
        if self._leaderless_since is None:
            self._leaderless_since = self._leader_lost_at(view)
        if self._last_leader_and_term is not None:
            last_leader, _ = self._last_leader_and_term
            if has_stepped_down(view, last_leader):
                self._has_leader_stepped_down = True
        # A leader without an endpoint is confirmed by the next poll.
        is_starting = not self.leader_ever_seen and _reports_leader_without_endpoint(view)
        if view.member_lacks_leader and not is_starting:
            self._is_leaderless = True

    def _leader_lost_at(self, view: ClusterView) -> float:
        """Return since when the previous view's leader is in another state, or else the time of this view."""
        previous_leader = self.view.leader if self.view is not None else None
        for node in view.nodes:
            if node.node == previous_leader and node.state is not NodeState.LEADER:
                return node.since or view.at
        return view.at

    def _end_leaderless_period(self, at: float, *, by_election: bool) -> None:
        seconds = self.current_leaderless_s(at)
        if self._leaderless_since is not None and seconds >= MIN_LEADERLESS_S:
            periods = [*self.leaderless_periods, LeaderlessPeriod(self._leaderless_since, at, seconds, by_election)]
            periods.sort(key=lambda period: (period.ended_by_election, -period.seconds))
            self.leaderless_periods = tuple(periods[:MAX_LEADERLESS_PERIODS])
        self._leaderless_since = None
        self._is_leaderless = False
        self._past_leaderless_s += seconds
        self.longest_leaderless_s = max(self.longest_leaderless_s, seconds)

    @property
    def has_open_election(self) -> bool:
        """Whether the leader is lost by a member's own word, and has no successor yet."""
        return self.leader_ever_seen and self._is_leaderless

    @property
    def election_counts(self) -> Mapping[ElectionCause, int]:
        counts = Counter(self.causes.values())
        return {cause: counts[cause] for cause in ElectionCause}

    def total_leaderless_s(self, now: float) -> float:
        return self._past_leaderless_s + self.current_leaderless_s(now)

    def current_leaderless_s(self, now: float) -> float:
        """Return the observed time since the leader was lost; 0 until a member confirms that loss."""
        since = self._leaderless_since
        if since is None or not self._is_leaderless:
            return 0.0
        return self.unobserved.observed_s(since, now)

    def seconds_without_sight_of_leader(self, now: float) -> float:
        """Return the time since a leader was last seen, including that in which no member responded, but not that in
        which we did not poll."""
        since = self._leaderless_since
        if since is None:
            return 0.0
        gaps = self.unobserved.between(since, now)
        return now - since - sum(gap.seconds for gap in gaps if gap.cause is Blindness.NOT_POLLED)

    def unobserved_s(self, now: float) -> float:
        return sum(gap.seconds for gap in self.unobserved.of_cluster(end=now))

    def responding_by_node(self) -> Mapping[str, bool]:
        if not self.view:
            return {}
        return {node.node: node.state not in NO_RESPONSE_STATES for node in self.view.present}


def _reports_leader_without_endpoint(view: ClusterView) -> bool:
    return any(node.ready and node.names_leader and "://" not in node.names_leader for node in view.nodes)
