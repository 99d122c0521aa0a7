"""Tells which logged errors are to be expected: those about a peer that is down, and all of a node that catches up.

A node that keeps logging an error gets a health finding (`confman_tui.cluster.health.repeated_errors`). But a healthy
leader also logs errors for as long as a follower is down. Such an error is *excused*. A member is *absent* if it may be
out of its peers' reach: it does not work, is not observed, or has a cut link.
"""

import re
from math import inf

from confman_tui.cluster.health.findings.health_finding import Problem
from confman_tui.cluster.health.model import ClusterHealth, MemberHealth, Role
from confman_tui.cluster.node_logs import LoggedError
from confman_tui.cluster.states import ClusterView, NodeState, NodeView
from confman_tui.core.silence import DOWN_AFTER_SILENCE_S

_AFTERMATH_S = 5.0
"""Requests to a peer that has returned may still fail for this long."""
_CATCH_UP_S = 30.0
"""For this long after its return, a node is taken to catch up, unless it is seen to apply the log."""
_WHOLE_CLUSTER = ""
"""Stands for a member's name if any member may be out of reach."""
_ABOUT_PEERS = re.compile(
    r"(?i)\b(?:peer|member|follower|voter|remote|dial|connect|transport|stream|forward|replicat|heartbeat|ping\b)"
    r"|leader|quorum|majority|election|vote\b|append.?entries|install.?snapshot|\bg?rpc|read.?(?:index|barrier)"
    r"|unreachable|unavailable|no route|broken pipe|socket|\bEOF\b|timed? ?out|deadline|cancel"
    r"|(?<!from=)(?<![\d.])\d{1,3}(?:\.\d{1,3}){3}:\d"
)
"""How servers word a failed call to another node, and a request that has failed or waited because a node is missing.
Matches ``rpc error making call: dial tcp 127.0.0.1:8300: i/o timeout``. An address alone matches too, except after
``from=``, where Consul logs the address of the caller."""
_MIN_NAME_CHARS = 4
"""A shorter name, such as ``1``, may be in any line."""


class ErrorExcuses:
    def __init__(self) -> None:
        self._absent: set[str] = set()
        """The names of the members that may be out of their peers' reach now."""
        self._absent_until: dict[str, float] = {}
        """By member name, when the member was last absent."""
        self._catching_up: set[str] = set()
        """The endpoints of the nodes that are catching up. `_gone` and `_returned_at` hold endpoints too."""
        self._gone: set[str] = set()
        self._returned_at: dict[str, float] = {}
        self._names: dict[str, set[str]] = {}
        """By member, the words by which a log may call it."""
        self._members_by_endpoint: dict[str | None, str] = {}

    def observe(self, health: ClusterHealth, view: ClusterView, *, has_faults: bool) -> None:
        self._absent_until |= dict.fromkeys(self._absent, health.at)
        self._absent = {member.name for member in health.members if _may_be_absent(member)}
        if has_faults or view.leader is None or health.size_in_doubt:
            self._absent.add(_WHOLE_CLUSTER)
        self._returned_at |= dict.fromkeys(self._gone, health.at)
        self._gone = {node.node for node in view.nodes if _is_gone(node, view.at)}
        self._catching_up = {
            member.endpoint for member in health.members if member.endpoint and self._is_catching_up(member, health)
        }
        self._names = {member.name: _names_of(member, view) for member in health.members}
        self._members_by_endpoint = {member.endpoint: member.name for member in health.members}

    def _is_catching_up(self, member: MemberHealth, health: ClusterHealth) -> bool:
        progresses = member.evidence.progresses
        lags = any(finding.problem is Problem.LAG and finding.member == member.name for finding in health.findings)
        if member.evidence.catching_up or (lags and progresses is not False):
            return True
        has_just_returned = health.at - self._returned_at.get(member.endpoint or "", -inf) < _CATCH_UP_S
        return has_just_returned and progresses is None

    def explains(self, error: LoggedError) -> bool:
        """Return whether the error is to be expected in the cluster's present state.

        Every error of a node that catches up is. Any other error needs another member that is absent, or was within
        `_AFTERMATH_S`. Suppose that n2 is down, and n1 logs an error:

        - The error names n2: it is excused. If it names only n3, which works, it is not.
        - The error names no other member: it is excused if it reads like a failed call (`_ABOUT_PEERS`). A disk error
          is not.

        During one of our faults, without a leader, or if the cluster's size is in doubt, any member may be absent. An
        error that names n3 is then excused too.
        """
        if error.node in self._catching_up:
            return True
        own_name = self._members_by_endpoint.get(error.node)
        lately = {name for name, until in self._absent_until.items() if error.first_at - until < _AFTERMATH_S}
        absent = (self._absent | lately) - {own_name}
        if not absent:
            return False
        named = {member for member, names in self._names.items() if member != own_name and _has_any(error.whole, names)}
        if named and _WHOLE_CLUSTER not in absent:
            return not named.isdisjoint(absent)
        return bool(named or _ABOUT_PEERS.search(error.whole))


def _may_be_absent(member: MemberHealth) -> bool:
    if member.role in (Role.PROXY, Role.REMOVED):
        return False
    is_unobserved = member.works is None and (member.endpoint is None or member.role is Role.UNKNOWN)
    return member.works is False or is_unobserved or bool(member.evidence.cut_from)


def _is_gone(node: NodeView, now: float) -> bool:
    if node.state is NodeState.SILENT:
        return now - (node.since or now) >= DOWN_AFTER_SILENCE_S
    return node.state is NodeState.REFUSED


def _names_of(member: MemberHealth, view: ClusterView) -> set[str]:
    names = {(member.endpoint or "").partition("://")[2]}
    for listed in view.membership.members:
        if listed.id == member.id:
            names |= {listed.id, listed.raft_id, listed.name}
    return {name for name in names if len(name) >= _MIN_NAME_CHARS}


def _has_any(text: str, names: set[str]) -> bool:
    """Return whether the text has one of the names as a whole word: ``node1`` is in ``dial node1:8300``, but not in
    ``node10`` or ``node1-old``."""
    return any(re.search(rf"(?<![\w.-]){re.escape(name)}(?![\w-])", text) for name in names if name in text)
