"""Keeps the membership current while the nodes are polled, and recognizes other clusters and load balancers.
`confman_tui.cluster.membership` has the model."""

import asyncio
from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from math import inf
from typing import Final

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import RETRYABLE
from confman_tui.clients.node_names import full_name
from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.discovery import TIMEOUT_S, discoverable
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import OTHER_CLUSTER, ClusterView, ListedVoters, Poll
from confman_tui.core.clock import Clock
from confman_tui.core.errors import ClusterError
from confman_tui.core.event_loop import cancel_and_wait, start_task
from confman_tui.core.quorum import quorum_of
from confman_tui.observer.messages import MembersRead
from confman_tui.systems.members import MAX_MEMBERS, ListsMembers, MemberList

MIN_READ_INTERVAL_S = 1.0
MIN_POLLS_PER_READ = 4
"""The member list is read at most once in this many polls of a node."""
UNREADABLE_LIST_RETRY_S = 30.0
"""The retry interval while the member list has only ever been denied. Long, because servers may log each denial."""

LEADER_REPORT_MAX_AGE_S = 1.5
"""How long a member's report of who leads stays valid while the load balancer sends the polls to other members."""
_MIN_MEMBER_SWITCHES = 2
"""How often the responding member must change before an endpoint counts as a load balancer. Once is not enough: two
restarted pods may have swapped their addresses."""
_MIN_ROLE_SWITCHES = 4
"""A single node changes its role only twice under one leader: when it begins to serve, and when it steps down."""

VOTER_LIST_READ_INTERVAL_S: Final = 1.0


class MemberTracker:
    """Re-reads the member list and checks each node's cluster identity. Driven by the polls, without its own timer."""

    def __init__(
        self,
        membership: Membership,
        client: ClusterClient,
        report: Callable[[MembersRead], None],
        clock: Clock,
        *,
        discover: bool = False,
    ) -> None:
        self._membership = membership
        self._client = client
        self._report = report
        self._clock = clock
        self._discover = discover
        self._system = client.system if isinstance(client.system, ListsMembers) else None
        self._cluster_identity = set(membership.identity)
        self._raft_ids = {
            member.endpoint: member.raft_id for member in membership.members if member.endpoint and membership.reported
        }
        """The Raft ID that each endpoint reported when it last belonged to this cluster."""
        self._seen_voters: set[str] = set()
        self._responding: set[str] = set()
        self._other_cluster_endpoints: set[str] = set()
        self._proxies = set(membership.proxies)
        self._read_at = clock()
        self._next_read_at = 0.0
        self._read_task: asyncio.Task[None] | None = None

    def filter_poll(self, poll: Poll) -> Poll:
        """Return the poll, or a failed poll if a node of another cluster responded. A former voter that rejoins as a
        learner is reported as not ready, because the cluster's fault tolerance is not restored until it votes again."""
        self._responding.discard(poll.node)
        if self._system is None or poll.own_name is None:
            return poll
        if self._is_from_other_cluster(poll):
            self._other_cluster_endpoints.add(poll.node)
            if len(self._other_cluster_endpoints & self._raft_ids.keys()) < quorum_of(len(self._raft_ids)):
                return Poll(
                    poll.node,
                    poll.sent,
                    poll.answered,
                    PollKind.UNKNOWN_SYSTEM,
                    detail=OTHER_CLUSTER,
                    other_cluster=True,
                )
            # Most of our own nodes changed their identity, as they do when a snapshot is restored.
            self._cluster_identity.clear()
            self._other_cluster_endpoints.clear()
        self._other_cluster_endpoints.discard(poll.node)
        self._responding.add(poll.node)
        self._cluster_identity.update(poll.identity)
        self._raft_ids[poll.node] = poll.own_name
        if poll.proxy:
            self._proxies.add(poll.node)
        self._seen_voters.update(member.raft_id for member in self._membership.voters)
        if poll.ready and not poll.learner:
            self._seen_voters.add(poll.own_name)
        elif poll.learner and poll.own_name in self._seen_voters and self._system.members_rejoin:
            return replace(poll, ready=False, learner=False)
        return poll

    def _is_from_other_cluster(self, poll: Poll) -> bool:
        if poll.identity and self._cluster_identity and self._cluster_identity.isdisjoint(poll.identity):
            return True
        # Within one cluster, no two nodes have the same ID.
        return any(self._raft_ids[url] == poll.own_name for url in self._responding)

    def read_if_due(self, poll: Poll, view: ClusterView, poll_s: float) -> bool:
        """Start reading the member list from the polled node if a read is due, and return whether it started. Only the
        endpoint that takes writes is used; without one, any node is used if the list was never read."""
        if self._system is None or view.at < self._next_read_at or self._read_task is not None:
            return False
        if poll.own_name is None and not poll.ready:
            return False
        # A node without a leader may have an outdated list, which is only better than none.
        if poll.node != view.write_endpoint and (view.write_endpoint or self._has_list):
            return False
        # Half a poll early, so that jitter does not put the read off by a whole poll.
        self._next_read_at = view.at + max(MIN_READ_INTERVAL_S, MIN_POLLS_PER_READ * poll_s) - poll_s / 2
        self._read_task = start_task(self._read_member_list(poll.node), name="member list")
        return True

    @property
    def _has_list(self) -> bool:
        return self._membership.reported or self._membership.counted is not None

    async def stop(self) -> None:
        await cancel_and_wait([self._read_task])

    async def _read_member_list(self, node: str) -> None:
        at = self._clock()
        before = self._membership
        listed = None
        denied = False
        try:
            async with asyncio.timeout(TIMEOUT_S):
                listed = await self._client.members(node)
        except (ClusterError, TimeoutError) as error:
            denied = not isinstance(error, (*RETRYABLE, TimeoutError))
        finally:
            self._read_task = None
        uncertainty_s = at - self._read_at
        if listed is not None:
            self._membership = self._updated_membership(listed)
            self._read_at = at
        elif denied and not self._has_list:
            self._next_read_at = at + UNREADABLE_LIST_RETRY_S
        self._report(MembersRead(self._membership if self._membership != before else None, at, uncertainty_s))

    def _updated_membership(self, listed: MemberList) -> Membership:
        assert self._system is not None
        rejoin = self._system.members_rejoin
        proxies = tuple(url for url in self._membership.endpoints if url in self._proxies)
        before = replace(self._membership, proxies=proxies)
        after = before.updated(listed, self._raft_ids, rejoin=rejoin, foreign=self._other_cluster_endpoints)
        if not self._discover:
            return after
        # TLS was set up, or not, for the schemes that the endpoints had at the start.
        schemes = tuple(f"{url.partition(':')[0]}:" for url in before.endpoints)
        new_endpoints = [
            url
            for url, member in discoverable(after).items()
            if url.startswith(schemes) and member not in before.members
        ]
        if not new_endpoints or len(after.endpoints) >= MAX_MEMBERS:
            return after
        after = replace(after, endpoints=(*after.endpoints, *new_endpoints))
        return after.updated(listed, self._raft_ids, rejoin=rejoin, foreign=self._other_cluster_endpoints)


class BalancerDetector:
    """Detects load balancers (endpoints at which different members respond), and sets `Poll.proxy` on their polls."""

    def __init__(self, membership: Membership) -> None:
        self.balancer_endpoints = set(membership.balancers)
        self._responder: dict[str, str] = {}
        self._member_switches = Counter[str]()
        self._previous_polls: dict[str, Poll] = {}
        self._claimed_names: dict[str, str] = {}
        """The name under which each endpoint without an ID first claimed to lead, since it last refused a poll."""
        self._recent_polls: dict[tuple[str, object], Poll] = {}

    def filter_poll(self, poll: Poll, membership: Membership) -> Poll:
        """Return the poll. If it went through a load balancer, its leader is replaced by the leader in that balancer's
        best recent response."""
        node = poll.node
        if poll.kind is not PollKind.ANSWER or poll.proxy:
            if poll.kind is PollKind.REFUSED:  # its next process may have another address
                self._claimed_names.pop(node, None)
            return poll
        if poll.own_name is None:
            is_balancer = self._shows_other_node(poll)
        else:
            is_balancer = self._shows_other_member(node, poll.own_name, membership)
        if is_balancer:
            self.balancer_endpoints.add(node)
        if node not in self.balancer_endpoints:
            return poll
        self._recent_polls = {
            key: recent
            for key, recent in self._recent_polls.items()
            if poll.sent - recent.sent < LEADER_REPORT_MAX_AGE_S
        }
        self._recent_polls[node, poll.own_name or (poll.role, poll.leader)] = poll
        best = _best_response([recent for recent in self._recent_polls.values() if recent.node == node])
        forwarded = replace(poll, own_name=f"balancer {full_name(node)}", proxy=True, learner=False, response=poll)
        forwarded = replace(forwarded, role="follower", term=None, vitals=None)
        return replace(forwarded, ready=best.ready, leader=best.leader, detail=best.detail)

    def _shows_other_member(self, node: str, responder: str, membership: Membership) -> bool:
        """Note the ID of the member that responded at the endpoint, and return whether it has changed often enough."""
        before = self._responder.get(node, responder)
        self._responder[node] = responder
        if before != responder and (not membership.reported or _are_members(membership, before, responder)):
            self._member_switches[node] += 1
        return self._member_switches[node] >= _MIN_MEMBER_SWITCHES

    def _shows_other_node(self, poll: Poll) -> bool:
        """Return whether the responses of an endpoint without an ID can't all come from one node: it keeps changing its
        role under one leader, or it leads under two names."""
        node = poll.node
        before = self._previous_polls.get(node, poll)
        self._previous_polls[node] = poll
        if (before.leader, before.term) != (poll.leader, poll.term):
            self._member_switches[node] = 0
        elif before.role != poll.role:
            self._member_switches[node] += 1
        # With terms, a deposed leader keeps its role for a moment after it has learned its successor's name.
        name = poll.leader if poll.role == "leader" and poll.term is None else None
        renamed = name is not None and self._claimed_names.setdefault(node, name) != name
        return renamed or self._member_switches[node] >= _MIN_ROLE_SWITCHES


def _best_response(responses: list[Poll]) -> Poll:
    """Return the response that best tells who leads. A member that is cut off knows no leader, or an old one, which
    says nothing of the others. Without terms, a leader counts that says so itself, and that others follow."""
    claimed = {poll.leader for poll in responses if poll.role == "leader"}
    named = Counter(poll.leader for poll in responses)
    return max(
        responses, key=lambda poll: (poll.ready, poll.term or 0, poll.leader in claimed, named[poll.leader], poll.sent)
    )


def _are_members(membership: Membership, *raft_ids: str) -> bool:
    return {member.raft_id for member in membership.members}.issuperset(raft_ids)


class VoterListReader:
    """Requests each member's own list of voters (once, and then regularly only while the members disagree), and
    attaches the list to that member's later polls."""

    def __init__(self, client: ClusterClient) -> None:
        self._client = client
        self._voters_by_node: dict[str, ListedVoters] = {}
        self._leaders: dict[str, str | None] = {}
        """The leader that each responding member reports."""
        self._read_tasks: dict[str, asyncio.Task[None]] = {}

    def attach(self, poll: Poll, membership: Membership) -> Poll:
        """Return the poll with its node's own list of voters, and start reading that list if a read is due.

        A list costs a request, so each voter is asked once. It is asked again, every `VOTER_LIST_READ_INTERVAL_S`, only
        while the members name different leaders, or some list differs from the known membership. A single endpoint has
        no other to disagree with, and is never asked.

        After a failed poll, and for a proxy or a learner, what the node reported before is dropped. So a node that is
        down keeps no disagreement alive, and is asked anew when it returns.
        """
        node = poll.node
        if poll.own_name is None or poll.proxy or poll.learner or not membership.reported:
            self._leaders.pop(node, None)
            self._voters_by_node.pop(node, None)
            return poll
        if len(membership.endpoints) < 2:
            return poll
        self._leaders[node] = poll.leader
        listed = self._voters_by_node.get(node, ListedVoters())
        due = node not in self._read_tasks and poll.sent - (listed.at or -inf) >= VOTER_LIST_READ_INTERVAL_S
        if due and (not listed.at or self._members_disagree(membership)):
            self._read_tasks[node] = start_task(self._read_voters(node, poll.sent), name=f"member list of {node}")
            return replace(poll, listed=listed, requests=poll.requests + 1)
        return replace(poll, listed=listed)

    async def stop(self) -> None:
        await cancel_and_wait(self._read_tasks.values())

    def _members_disagree(self, membership: Membership) -> bool:
        voters = {member.raft_id for member in membership.voters}
        lists = [set(listed.raft_ids) for listed in self._voters_by_node.values() if listed.raft_ids]
        return len(set(self._leaders.values())) > 1 or any(listed != voters for listed in lists)

    async def _read_voters(self, node: str, at: float) -> None:
        try:
            async with asyncio.timeout(TIMEOUT_S):
                listed = await self._client.members(node)
        except ClusterError, TimeoutError:
            listed = None
        finally:
            del self._read_tasks[node]
        members = listed.members if listed else ()
        self._voters_by_node[node] = ListedVoters(
            at, tuple(sorted(member.raft_id for member in members if member.voter))
        )
