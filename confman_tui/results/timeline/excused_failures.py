"""Decides which failed requests have an excuse, for our users and for locustfiles alike. No I/O.

A failed request is excused only if something that it needed was taken away at any time while it was open. It needs
the nodes that it went to, and a cluster with a leader and a quorum.

- *Our fault* takes away the nodes that it touches, until they have recovered. It takes away the cluster while such a
  node is the leader, while the others have no quorum, and during its elections.
- *Other elections* take away the cluster too, but only for an allowance: one usual election's time in all, or a tenth
  of the run if that is longer.

Example: n1 leads, is killed at 2 s, and has recovered at 9 s. n2 acknowledges its first write at 4 s. All requests that
were open between 2 s and 5 s are excused. From then until 10 s, only those to n1 are.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import pairwise
from math import inf

from confman_tui.clients.failure_log import FailedRequests
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import NO_RESPONSE_STATES
from confman_tui.core.periods import Period, joined, overlaps
from confman_tui.elections.election import Election
from confman_tui.elections.periods import last_step_at
from confman_tui.faults.lifecycle import FaultCycle
from confman_tui.results.timeline.roles import Roles, Track
from confman_tui.settings.faults.kinds import FaultKind

AFTERMATH_S = 1.0
"""Requests may still fail for this long after a recovery or a new leader's first write, on connections from before."""
ELECTIONS_SHARE = 0.1


class Excuses:
    """The times in which something was taken away from the requests of one run."""

    def __init__(
        self,
        faults: Sequence[FaultCycle],
        elections: Sequence[Election],
        roles: Roles,
        membership: Membership,
        balancers: Collection[str],
        load: Period,
        usual_election_s: float,
    ) -> None:
        """``faults`` are those that may have taken effect. ``elections`` are in order, with an unfinished one too."""
        start, end = load
        ours, others = _split_elections(elections, faults)
        allowance_s = max(usual_election_s, ELECTIONS_SHARE * (end - start))
        lost_service = _without_leader_or_quorum(faults, roles, membership)
        self._of_cluster = joined([*lost_service, *ours, *_first_seconds(others, start, allowance_s)])
        self._of_any_node = joined(map(_period_of, faults))
        self.disturbances = joined([*self._of_any_node, *ours, *others])
        """The times of all faults and elections, whatever they excuse."""
        self._by_node = {
            node: joined(_period_of(cycle) for cycle in faults if node in cycle.fault.nodes)
            for node in membership.endpoints_without_proxies
            if node not in balancers
        }

    def unexcused(self, failures: Iterable[FailedRequests]) -> list[FailedRequests]:
        return [failed for failed in failures if not self._is_excused(failed)]

    def _is_excused(self, failed: FailedRequests) -> bool:
        """A request to a proxy, a load balancer or an address that we don't know may have gone to any node."""
        of_nodes = [self._by_node.get(node, self._of_any_node) for node in (failed.node, failed.last_node)]
        return any(overlaps(periods, failed.since, failed.until) for periods in (self._of_cluster, *of_nodes))


def _period_of(cycle: FaultCycle) -> Period:
    return cycle.fault.at, (cycle.recovered_at or inf) + AFTERMATH_S


def _without_leader_or_quorum(faults: Sequence[FaultCycle], roles: Roles, membership: Membership) -> Iterator[Period]:
    """Yield the times in which a fault had touched the leader, or had left the others without a quorum.

    "The leader" is the latest one, until its successor serves. The others lack the votes of the nodes that we have
    touched, and of the followers that don't respond. A leader that hangs is not among those: it may hang because a
    follower is away, and that is its own failure.
    """
    leaders: Track[str] = Track()
    for since, _, leader in roles.leader.between(-inf, inf):
        if leader is not None:
            leaders.set(since, leader)

    for start, end in joined(map(_period_of, faults)):
        active = [cycle for cycle in faults if start <= cycle.fault.at <= end]
        changes = {moment for cycle in active for moment in _period_of(cycle)}
        changes.update(since for since, _, _ in leaders.between(start, end))
        for track in roles.nodes.values():
            changes.update(since for since, _, _ in track.between(start, end))
        for since, until in pairwise(sorted(changes)):
            leader = leaders.at(since)
            touching = [cycle.fault for cycle in active if cycle.fault.at <= since < _period_of(cycle)[1]]
            # Both ends of a partition still reach the others, so it costs one vote at most.
            away = {fault.node for fault in touching} | (_silent_nodes(roles, since) - {leader})
            has_quorum = membership.voter_count - sum(map(membership.may_vote, away)) >= membership.quorum
            if not has_quorum or any(leader in fault.nodes for fault in touching):
                yield since, until


def _silent_nodes(roles: Roles, at: float) -> set[str]:
    states = {node: track.at(at) for node, track in roles.nodes.items()}
    return {node for node, state in states.items() if state is not None and state[0] in NO_RESPONSE_STATES}


def _split_elections(elections: Sequence[Election], faults: Sequence[FaultCycle]) -> tuple[list[Period], list[Period]]:
    """Return the periods of the elections that are (due to our faults, not due to them). An election that had begun
    before a fault is the fault's only from then on."""
    ours_since: dict[float, float] = {}
    for cycle in faults:
        for election in _elections_of(cycle, elections):
            ours_since.setdefault(election.origin, max(election.origin, cycle.fault.at))

    ours = []
    others = []
    for election in elections:
        since = ours_since.get(election.origin, inf)
        if since < inf:
            ours.append((since, _served_again_at(election) + AFTERMATH_S))
        if not election.leader_stayed:
            others.append((election.origin, min(since, last_step_at(election))))
    return ours, others


def _elections_of(cycle: FaultCycle, elections: Sequence[Election]) -> Iterator[Election]:
    """Yield the elections that are due to a fault. Of those before the node's recovery, these are:

    - The one that the fault has caused, by hitting the leader or its quorum.
    - The first one while the node is away, which may take longer without that node's vote.
    - Each one while the node can reach the others: after its return, and under a fault that lets its messages through.

    So a node that is down for good does not excuse a cluster that keeps electing.
    """
    start, end = _period_of(cycle)
    kind = cycle.fault.kind
    is_heard = kind.is_partial or kind is FaultKind.DEAFEN
    heard_since = start if is_heard else cycle.ended_at or inf
    is_first = True
    for election in elections:
        is_caused = election.fault == cycle.fault
        is_meanwhile = election.origin <= end and start <= last_step_at(election) and not election.leader_stayed
        if is_caused or (is_meanwhile and (is_first or heard_since <= last_step_at(election))):
            is_first = False
            yield election


def _served_again_at(election: Election) -> float:
    """Return when the new leader acknowledged its first write or, without one, the election's last step. An old leader
    that hands over goes on acknowledging writes, so this is never before its successor serves."""
    if election.first_write_s is None or election.serving_s is None:
        return last_step_at(election)
    return election.origin + max(election.first_write_s, election.serving_s)


def _first_seconds(periods: Iterable[Period], start: float, seconds: float) -> Iterator[Period]:
    """Yield the periods from ``start`` on, until they add up to ``seconds``."""
    for since, until in joined(periods):
        since = max(since, start)
        until = min(until, since + seconds)
        if since < until:
            seconds -= until - since
            yield since, until
