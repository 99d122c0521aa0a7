"""What a watch has seen of a cluster: who leads, the elections by cause, the time without a leader. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from copy import copy

from confman_tui.cluster.elections import Election, ElectionCause
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.cluster.states import NO_ANSWER_STATES, ClusterView, Fact, NodeState

MAX_MEMBER_CHANGES = 1000


class Watched:
    """Takes what is observed, in order; all times are seconds on the program's clock."""

    def __init__(self) -> None:
        self.view: ClusterView | None = None
        """The latest view; None before the first."""
        self.began: float | None = None
        """The time of the first view."""
        self.ever_led = False
        """Whether a leader was seen at all."""
        self.longest_s = 0.0
        """The longest time without a leader that is over, in seconds."""
        self.evidence = ""
        """That of the latest spurious election."""
        self.member_changes: tuple[Fact, ...] = ()
        """The latest changes of the membership."""
        self.health = HealthRecord()
        self._without_s = 0.0
        self._without_since: float | None = None
        """Since when nobody leads; None while a node does."""
        self.causes: dict[float, ElectionCause] = {}
        """Of each election, by its origin: measured again, it counts once."""

    def copy(self) -> Watched:
        """An independent copy."""
        kept = copy(self)
        kept.causes = dict(self.causes)
        kept.health = self.health.copy()
        return kept

    def take(self, news: ClusterView | Fact | Election) -> None:
        """The view after a poll that changed something, a fact, or an election, as far as it was measured."""
        match news:
            case ClusterView(leader=None) if any(node.state is NodeState.UNKNOWN for node in news.nodes):
                pass  # the leader may not have been asked yet
            case ClusterView(leader=None) if not self.ever_led and _names_unlisted_leader(news):
                pass  # the next poll confirms it
            case ClusterView(leader=None) if self._without_since is None:
                led = self.view.leader if self.view is not None else None
                lost = (node.since for node in news.nodes if node.node == led and node.state is not NodeState.LEADER)
                self._without_since = next(lost, None) or news.at
            case ClusterView(leader=str()) if self._without_since is not None:
                seconds = max(0.0, (news.leader_since or news.at) - self._without_since)
                self._without_since = None  # first, so that Prometheus' thread never counts this period twice
                self._without_s, self.longest_s = self._without_s + seconds, max(self.longest_s, seconds)
            case Fact(kind) if kind.changes_membership:
                self.member_changes = (*self.member_changes, news)[-MAX_MEMBER_CHANGES:]
            case Election() if not news.stalled:
                self.causes[news.origin] = news.cause or ElectionCause.UNKNOWN
                self.evidence = news.evidence if news.cause is ElectionCause.SPURIOUS else self.evidence
        if isinstance(news, ClusterView):
            self.began, self.view = self.began or news.at, news
            self.ever_led |= news.leader is not None

    @property
    def elections(self) -> Mapping[ElectionCause, int]:
        """The number of elections by cause."""
        counts = Counter(self.causes.values())
        return {cause: counts[cause] for cause in ElectionCause}

    def without_leader_s(self, now: float) -> float:
        """For how long nobody led, in all, in seconds."""
        return self._without_s + self.since_leader_s(now)

    def since_leader_s(self, now: float) -> float:
        """For how long nobody has led now, in seconds; 0 while a node leads."""
        return max(0.0, now - self._without_since) if self._without_since is not None else 0.0

    def answers(self) -> Mapping[str, bool]:
        """Whether each node answers, by base URL."""
        return {node.node: node.state not in NO_ANSWER_STATES for node in self.view.present} if self.view else {}


def _names_unlisted_leader(view: ClusterView) -> bool:
    """Such a leader has a label instead of a URL."""
    return any(node.ready and node.names_leader and "://" not in node.names_leader for node in view.nodes)
