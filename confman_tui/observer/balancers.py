"""Recognizes endpoints that are load balancers, and keeps their polls from being attributed to one member."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace

from confman_tui.clients.node_names import full_name
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import Poll

LEADER_REPORT_MAX_AGE_S = 1.5
"""How long a member's report of who leads stays valid while the load balancer sends the polls to other members."""
_MIN_MEMBER_SWITCHES = 2
"""How often the responding member must change before an endpoint counts as a load balancer. Once is not enough: two
restarted pods may have swapped their addresses."""


class BalancerDetector:
    """Detects load balancers (endpoints at which different members respond), and marks their polls as a proxy's."""

    def __init__(self, membership: Membership) -> None:
        self.endpoints = set(membership.balancers)
        """The endpoints that are known to be load balancers."""
        self._responder: dict[str, str] = {}
        self._member_switches = Counter[str]()
        self._recent_polls: dict[tuple[str, str], Poll] = {}

    def filter_poll(self, poll: Poll, membership: Membership) -> Poll:
        """Return a balancer's poll with the leader replaced by the best recent report; other polls are unchanged."""
        responder, node = poll.own_name, poll.node
        if responder is None or poll.proxy:
            return poll
        before, self._responder[node] = self._responder.get(node, responder), responder
        if before != responder and (not membership.reported or _are_members(membership, before, responder)):
            self._member_switches[node] += 1
            if self._member_switches[node] >= _MIN_MEMBER_SWITCHES:
                self.endpoints.add(node)
        if node not in self.endpoints:
            return poll
        self._recent_polls = {
            key: one for key, one in self._recent_polls.items() if poll.sent - one.sent < LEADER_REPORT_MAX_AGE_S
        }
        self._recent_polls[node, responder] = poll
        # A member that is cut off knows no leader, which says nothing of the others.
        responses = [one for one in self._recent_polls.values() if one.node == node]
        best = max(responses, key=lambda one: (one.ready, one.term or 0, one.sent))
        forwarded = replace(poll, own_name=f"balancer {full_name(node)}", proxy=True, learner=False, response=poll)
        return replace(forwarded, role="follower", ready=best.ready, leader=best.leader, term=None, vitals=None)


def _are_members(membership: Membership, *raft_ids: str) -> bool:
    return {member.raft_id for member in membership.members}.issuperset(raft_ids)
