"""Collects polls, readings and faults, in bounded memory, and cuts the evidence for one loss from them.

A "loss" (`Loss`) is what gets a diagnosis: the loss of a leader, or write downtime under a leader that stayed. Its
cause lies before anybody knows of it, so the evidence is collected all the time. Of the polls, only the changes in a
node's `Standing` are stored.
"""

import errno
import os
from bisect import bisect_left, bisect_right, insort
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import inf
from operator import attrgetter
from typing import NamedTuple

from confman_tui.clients.metrics.activity import NodeActivity
from confman_tui.cluster.injected_fault import SAME_ONSET_S, Fault
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import ClusterView, NodeState, NodeView
from confman_tui.cluster.unobserved import Blindness, Unobserved, UnobservedTime
from confman_tui.elections.events import ElectionEvent
from confman_tui.elections.evidence.readings import ReadingLog
from confman_tui.elections.evidence.recorded import EVIDENCE_DEADLINE_S, Loss, PolledChange, RecordedEvidence, Standing
from confman_tui.elections.evidence.unusual_lines import UnusualLineLog
from confman_tui.settings.faults.kinds import ALL_FAULTS

LOOK_BACK_S = 30.0
"""How long before a loss its polls and logged events begin."""
MAX_CHANGES_PER_NODE = 100
MAX_LOGGED_EVENTS = 300
"""Evidence with more loses those in the middle."""
_READINGS_LOOK_BACK_S = 3.0
_MAX_STORED_CHANGES = 4 * MAX_CHANGES_PER_NODE
_SEALED = "sealed"
"""The `NodeStatus.not_ready` of a Vault server that is sealed."""
_HOST_GONE = frozenset(os.strerror(number).lower() for number in (errno.EHOSTUNREACH, errno.EHOSTDOWN))
"""The `NodeView.detail` of a node whose host does not respond."""
_STANDINGS = {
    NodeState.LEADER: Standing.LEADS,
    NodeState.STALE_LEADER: Standing.LEADS,
    NodeState.ELECTED: Standing.ELECTED,
    NodeState.FOLLOWER: Standing.FOLLOWS,
    NodeState.LEARNER: Standing.FOLLOWS,
    NodeState.FOLLOWER_OF_DEAD: Standing.FOLLOWS,
    NodeState.FORMER_LEADER: Standing.NO_LEADER,
    NodeState.NOT_READY: Standing.NO_LEADER,
    NodeState.REFUSED: Standing.DOWN,
    NodeState.SILENT: Standing.SILENT,
}
_TIME_OF = attrgetter("at_s")


class _Voters(NamedTuple):
    since: float
    polled: tuple[str, ...]
    total: int


class EvidenceLog:
    """Serves a live session and a saved run alike. The ``at_s`` of a stored change is in seconds since the epoch."""

    def __init__(self, system: str, longest_timeout_s: float) -> None:
        self.readings = ReadingLog()
        self.unusual_lines = UnusualLineLog()
        self.observed_until = 0.0
        self._system = system
        self._longest_timeout_s = longest_timeout_s
        self._changes: defaultdict[str, list[PolledChange]] = defaultdict(list)
        self._last_views: dict[str, NodeView] = {}
        self._membership: Membership | None = None
        self._members: frozenset[str] = frozenset()
        self._voters = [_Voters(0.0, (), 0)]
        self._unobserved = UnobservedTime()
        self._disturbed: list[tuple[float, frozenset[str]]] = [(0.0, frozenset())]
        """Since when faults of ours were in effect on which nodes."""

    def add_view(self, view: ClusterView) -> None:
        self.observed_until = max(self.observed_until, view.at)
        if view.known_membership is not self._membership or not self._members:
            self._set_membership(view)
        for node in view.nodes:
            # a proxy or a load balancer reports on others
            is_known = node.node in self._members or node.node in self._changes
            if is_known and node is not self._last_views.get(node.node):
                self._last_views[node.node] = node
                self._add_poll(node, view.at)

    def _set_membership(self, view: ClusterView) -> None:
        self._membership = view.known_membership
        membership = view.membership
        self._members = frozenset(member.label for member in membership.members)
        self._last_views.clear()
        polled = tuple(member.endpoint for member in membership.voters if member.endpoint)
        if (polled, membership.voter_count) != self._voters[-1][1:]:
            self._voters.append(_Voters(view.at, polled, membership.voter_count))

    def _add_poll(self, view: NodeView, now: float) -> None:
        changes = self._changes[view.node]
        change = replace(_change_of(view, now), is_member=view.node in self._members)
        if not changes:
            changes.append(change)
        elif replace(change, at_s=changes[-1].at_s) != changes[-1]:
            is_other_membership = change.is_member != changes[-1].is_member
            changes.append(replace(change, at_s=now if is_other_membership else max(change.at_s, changes[-1].at_s)))

    def add_metrics(self, node: str, span: NodeActivity) -> None:
        self.observed_until = max(self.observed_until, span.until)
        self.readings.add_metrics(node, span)
        if (changes := self._changes.get(node)) and changes[-1].standing is Standing.SILENT:
            self.readings.add_scrape_in_silence(node, span.until)

    def add_unobserved(self, interval: Unobserved) -> None:
        # the polls themselves show that no node responded
        if interval.cause is not Blindness.UNREACHABLE and not interval.node:
            self._unobserved.add(interval)

    def add_fault(self, fault: Fault) -> None:
        disturbed = self._disturbed[-1][1]
        nodes = frozenset(fault.nodes)
        insort(self._disturbed, (fault.at, disturbed | nodes if fault.kind in ALL_FAULTS else disturbed - nodes))

    def forget_before(self, origin: float) -> None:
        """Keep only what a loss from ``origin`` on can need."""
        since = origin - LOOK_BACK_S
        self.readings.forget_before(since)
        self.unusual_lines.forget_before(origin)
        del self._voters[: _index_at(self._voters, since)]
        del self._disturbed[: _index_at(self._disturbed, since)]
        for changes in self._changes.values():
            del changes[: max(0, bisect_right(changes, since, key=_TIME_OF) - 1)]
            del changes[_MAX_STORED_CHANGES // 2 : -_MAX_STORED_CHANGES // 2]

    def leader_at(self, at: float) -> tuple[str | None, int | None]:
        """Return the node that claimed to lead the highest term at this time or last before it, and that term."""
        claims = (
            change
            for changes in self._changes.values()
            for change in changes[: bisect_right(changes, at, key=_TIME_OF)][-MAX_CHANGES_PER_NODE:]
            if change.standing is Standing.LEADS
        )
        latest = max(claims, key=lambda claim: (claim.term or 0, claim.at_s), default=None)
        return (None, None) if latest is None else (latest.node, latest.term)

    def around(self, loss: Loss, logged: Sequence[ElectionEvent], now: float = inf) -> RecordedEvidence:
        """Return the evidence as it was at ``now``. The times of the ``logged`` events count from the loss's origin."""
        origin = loss.origin
        until = max(origin, min(now, self.observed_until, origin + loss.end_s + EVIDENCE_DEADLINE_S))
        voters = self._voters[_index_at(self._voters, origin)]
        if not voters.total:  # the loss is older than the first view
            voters = self._voters[min(1, len(self._voters) - 1)]
        gaps = self._unobserved.of_cluster(origin - LOOK_BACK_S, until)
        look_back_s = _READINGS_LOOK_BACK_S - max(-_READINGS_LOOK_BACK_S, min(0.0, loss.writes_stopped_s or 0.0))
        return RecordedEvidence(
            loss=loss,
            system=self._system,
            longest_timeout_s=self._longest_timeout_s,
            voters=voters.polled,
            voter_count=voters.total,
            until_s=round(until - origin, 3),
            polls=tuple(sorted(self._polls_around(origin, until), key=_TIME_OF)),
            logged=tuple(replace(event, line="") for event in _both_ends(logged, MAX_LOGGED_EVENTS)),
            readings=tuple(self.readings.around(loss, origin - look_back_s, until)),
            unobserved=tuple((round(gap.start - origin, 3), round((gap.end or until) - origin, 3)) for gap in gaps),
            disturbed=tuple(sorted(self._disturbed[_index_at(self._disturbed, origin + SAME_ONSET_S)][1])),
            unusual_lines=self.unusual_lines.around(loss),
        )

    def _polls_around(self, origin: float, until: float) -> Iterator[PolledChange]:
        for changes in self._changes.values():
            first = max(0, bisect_right(changes, origin - LOOK_BACK_S, key=_TIME_OF) - 1)
            at_origin = bisect_left(changes, origin, key=_TIME_OF)
            before = changes[first:at_origin][-MAX_CHANGES_PER_NODE // 4 :]
            after = changes[at_origin : bisect_right(changes, until, key=_TIME_OF)]
            for change in (*before, *_both_ends(after, MAX_CHANGES_PER_NODE - len(before))):
                yield replace(change, at_s=round(change.at_s - origin, 3))


def _change_of(view: NodeView, now: float) -> PolledChange:
    """Reduce a node's view to its `Standing`. A response is dated by its arrival, and a failure by its first poll.

    Two standings show only in the view's detail. A node whose host is unreachable ("no route to host") counts as
    silent, like a node whose polls time out. And a Vault server that is not ready because it is sealed has not merely
    lost its leader.
    """
    standing = _STANDINGS.get(view.state, Standing.SILENT if view.detail in _HOST_GONE else Standing.UNKNOWN)
    if standing in (Standing.DOWN, Standing.SILENT, Standing.UNKNOWN) or view.last_answer is None:
        return PolledChange(view.since or now, view.node, standing)
    if standing is Standing.NO_LEADER and view.detail == _SEALED:
        standing = Standing.SEALED
    leader = view.names_leader if standing is Standing.FOLLOWS else None
    return PolledChange(view.last_answer + (view.latency_s or 0.0), view.node, standing, view.term, leader)


def _index_at(entries: Sequence[tuple[float, *tuple[object, ...]]], at: float) -> int:
    """Return the index of the entry that holds at this time, of entries that begin with their start."""
    return max(0, bisect_right(entries, at, key=lambda entry: entry[0]) - 1)


def _both_ends[Item](items: Sequence[Item], limit: int) -> Sequence[Item]:
    """Keep mostly the first items, since a cause lies at the beginning."""
    last = limit // 4
    return items if len(items) <= limit else [*items[: limit - last], *items[-last:]]
