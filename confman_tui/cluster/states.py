"""The known state of the cluster, as plain frozen values without clock or network.

A `Poll` is one node's response, or the lack of one. From all polls, `cluster.view` derives a `NodeView` of each node,
the `ClusterView` that holds these, and a `Fact` for each change.

Words that the whole package uses:

- A node *names* the node that its status gives as the leader. It *claims* to lead if its status has the leader role.
- A *refusal* is a poll that was throttled or denied. It says nothing about the node. Not to be confused with
  ``REFUSED``, which is a refused connection: that node is down.
- An *endpoint* is a URL that we poll, and a *member* is a node that the cluster lists (`cluster.membership`).

All times are seconds since the epoch on the program's steady clock (`confman_tui.core.clock`). A node is identified by
its base URL without a trailing slash, such as ``http://127.0.0.1:6100``.
"""

from dataclasses import dataclass, field
from enum import StrEnum

import msgspec

from confman_tui.clients.poll_kind import ConnectionCheck, PollKind
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.unobserved import Blindness
from confman_tui.core.quorum import quorum_of
from confman_tui.systems.members import ContactReport
from confman_tui.systems.vitals import Vitals

OTHER_CLUSTER = "belongs to a different cluster"
"""The `Poll.detail` of a node that belongs to a different cluster."""
NO_NODE_RESPONDS = "no node responds"
"""All that can be said while `ClusterView.is_away`."""
ONLY_ERRORS = "the cluster responds only with errors"
"""All that can be said while `ClusterView.has_only_errors`."""


@dataclass(frozen=True, slots=True)
class MemberCheck:
    """The result of a linearizable read through one node, which was started at the time ``at``."""

    at: float = 0.0
    responded_at: float = 0.0
    """When the node last responded to a check, or to the poll that started one."""
    serves: bool | None = None
    """None: the response shows neither success nor failure."""
    member_id: str = ""
    """Through a load balancer: the member that served the read, if the response says."""
    answers: bool | None = None
    """On a system without linearizable reads, in place of ``serves``: whether the node answered an ordinary read."""
    lacks_credentials: bool = False
    """Whether such an ordinary read was denied. The node's health then follows from its role."""
    error: str = ""
    """How the read failed, such as ``500``."""
    advice: str = ""
    """The system's advice for that failure, if it has any."""
    offered: bool = True
    """False for a follower of a store that serves only on the leader: no read was sent."""


class ListedVoters(msgspec.Struct, frozen=True):
    """The voters according to one node."""

    at: float = 0.0
    """When the list was requested; 0 until the first request has ended."""
    raft_ids: tuple[str, ...] = ()
    """Empty if the node did not report them."""


@dataclass(frozen=True, slots=True)
class Poll:
    """The outcome of asking one node for its status. The observer attaches the latest results of its other requests
    about the node: ``check``, ``listed``, ``new_connections`` and ``contacts``."""

    node: str
    sent: float
    """When the poll was sent. The reported state is dated to this time, not to the response's arrival."""
    answered: float
    """When the response arrived, or when the poll failed."""
    kind: PollKind
    ready: bool = False
    """Whether the node knows a leader, which does not mean that writes succeed."""
    role: str = ""
    """``leader`` or ``follower``, as the node reports; empty without a response."""
    leader: str | None = None
    """The leader that the node reports, normalised to a base URL."""
    term: int | None = None
    detail: str = ""
    """The error message. It may include untrusted text from the node, so never render it as markup."""
    own_name: str | None = None
    """The node's own address or ID, if it reports one, in the same form as ``leader``."""
    requests: int = 1
    """The number of requests that the poll and its attached checks sent."""
    identity: tuple[str, ...] = ()
    """The IDs that tell the node's cluster from other clusters."""
    learner: bool = False
    proxy: bool = False
    vitals: Vitals | None = None
    """The node's version, log indexes, database size and alarms, if it reports them."""
    check: MemberCheck | None = None
    """The node's latest linearizable read, on systems that offer one."""
    response: Poll | None = None
    """If the endpoint is a load balancer: the poll as attributed to the member that responded."""
    listed: ListedVoters | None = None
    """The node's latest list of voters, on systems that list their members."""
    failed_with: int = 0
    """The HTTP status of a response that was no status; otherwise 0."""
    other_cluster: bool = False
    """Whether the poll failed because a node of a different cluster responded."""
    pause_s: float = 0.0
    """After a refusal: how long the node will not be polled."""
    reaches_members: bool = True
    """False for a proxy that responds, but gets no response from any member."""
    intended_voters: int | None = None
    """How many voters the cluster is configured to have, if the node says."""
    new_connections: ConnectionCheck | None = None
    """None unless something is wrong with new connections to the node."""
    contacts: ContactReport | None = None
    """A new report of the leader on its followers, whichever node was polled."""
    has_only_role: bool = False
    """Whether the node named no leader. A follower's ``leader`` and ``ready`` then follow from the others' roles."""
    omits_leader: bool = False
    """Whether it is a follower of a store whose nodes never name their leader."""
    lacks_status: bool = False
    """Whether the node only said that it has no leader. Its status needs a login, and that needs a leader."""

    @property
    def reached_member(self) -> bool:
        """Whether the poll is evidence about the cluster: a member responded, itself or through a proxy."""
        return self.kind is PollKind.ANSWER and self.reaches_members


class NodeState(StrEnum):
    """A node's state according to its responses and the other nodes'. ``REFUSED`` means down: no connection."""

    UNKNOWN = "unknown"
    LEADER = "leader"
    """Is accepted as the leader by the rules of `cluster.leadership`, so it serves writes."""
    ELECTED = "elected"
    """Reports its own address as the leader's, but not yet the leader role, so it does not serve yet."""
    FORMER_LEADER = "former_leader"
    """Still reports its own address as the leader's, just after it was replaced or stepped down."""
    FOLLOWER = "follower"
    LEARNER = "learner"
    """Follows a leader, but has no vote and refuses clients' requests."""
    PROXY = "proxy"
    """Not a member: forwards requests to a leader that it knows."""
    REMOVED = "removed"
    """Its member was removed from the cluster, so nothing is expected of it."""
    FOLLOWER_OF_DEAD = "follower_of_dead"
    """Ready, but reports a leader that does not respond or no longer leads."""
    STALE_LEADER = "stale_leader"
    """Claims to lead, but the other nodes' responses rule that out, for example by a leader in a higher term."""
    NOT_READY = "not_ready"
    REFUSED = "refused"
    SILENT = "silent"
    """Accepts connections but does not respond."""
    UNKNOWN_SYSTEM = "not_confman"
    """Not recognised as a node of the expected system and cluster, or its certificate is not trusted."""
    WRONG = "wrong"
    """Responds in the system's format with impossible values, or fails in any other way."""
    SERVER_ERROR = "server_error"
    """Responds with a 5xx in place of its status."""
    THROTTLED = "throttled"
    """Keeps throttling the polls, so nothing is known of it. It is neither down nor healthy."""
    DENIED = "denied"
    """Keeps denying the polls, with the same effect."""


FAILED_POLL_STATES: dict[PollKind, NodeState] = {
    PollKind.REFUSED: NodeState.REFUSED,
    # A killed process closes the connection during a request; the next poll will be refused.
    PollKind.RESET: NodeState.REFUSED,
    PollKind.TIMEOUT: NodeState.SILENT,
    PollKind.UNKNOWN_SYSTEM: NodeState.UNKNOWN_SYSTEM,
    PollKind.UNTRUSTED: NodeState.UNKNOWN_SYSTEM,
    PollKind.WRONG: NodeState.WRONG,
    PollKind.ERROR: NodeState.WRONG,
    PollKind.SERVER_ERROR: NodeState.SERVER_ERROR,
}

HEALTHY_STATES = frozenset({NodeState.LEADER, NodeState.FOLLOWER, NodeState.LEARNER, NodeState.PROXY})
"""The node takes part in the cluster: it leads, or follows a working leader."""
REFUSAL_STATES = frozenset({NodeState.THROTTLED, NodeState.DENIED})
"""The node's state is unknown. Its `NodeView` keeps what it last reported, so that the load goes on as before."""
FAILED_STATES = frozenset(FAILED_POLL_STATES.values())
NO_RESPONSE_STATES = FAILED_STATES | {NodeState.UNKNOWN, NodeState.REMOVED}
"""Nothing valid is known of the node: it failed, was removed, or was not polled yet."""
SILENT_STATES = NO_RESPONSE_STATES - {NodeState.WRONG}
"""There is no sign that the expected system runs at the node's address. This is wider than `NodeState.SILENT`: the node
may also be down, or another program may respond."""
UNREACHABLE_STATES = frozenset({NodeState.REFUSED, NodeState.SILENT})
"""Nothing at all responds at the node's address."""
ALARMING_STATES = FAILED_STATES | {NodeState.STALE_LEADER}
"""States shown as an alarm: the node failed, or claims to lead but does not."""
_NON_SERVING_STATES = frozenset({NodeState.LEARNER, NodeState.REMOVED})
_LEADERLESS_STATES = frozenset(
    {NodeState.NOT_READY, NodeState.ELECTED, NodeState.FORMER_LEADER, NodeState.STALE_LEADER}
)

STATE_TEXT: dict[NodeState, str] = {
    NodeState.UNKNOWN: "unknown",
    NodeState.LEADER: "leader",
    NodeState.ELECTED: "elected, not serving",
    NodeState.FORMER_LEADER: "was leader",
    NodeState.FOLLOWER: "follower",
    NodeState.LEARNER: "learner",
    NodeState.PROXY: "proxy",
    NodeState.REMOVED: "removed",
    NodeState.FOLLOWER_OF_DEAD: "has not noticed yet",
    NodeState.STALE_LEADER: "stale leader",
    NodeState.NOT_READY: "not ready",
    NodeState.REFUSED: "down",
    NodeState.SILENT: "unresponsive",
    NodeState.UNKNOWN_SYSTEM: "not recognised",
    NodeState.WRONG: "wrong answer",
    NodeState.SERVER_ERROR: "returning errors",
    NodeState.THROTTLED: "throttled",
    NodeState.DENIED: "access denied",
}


@dataclass(frozen=True, slots=True)
class NodeView:
    """One node's state as of its last accepted poll. ``since`` is when it entered that state."""

    node: str
    state: NodeState = NodeState.UNKNOWN
    since: float | None = None
    term: int | None = None
    ready: bool = False
    names_leader: str | None = None
    """The leader according to this node."""
    latency_s: float | None = None
    """The duration of its last successful poll."""
    last_answer: float | None = None
    """When its last successful poll was sent."""
    detail: str = ""
    """The last error, until the node responds again."""
    other_cluster: bool = False
    """Whether the last poll reached a node of a different cluster."""
    reaches_members: bool = True
    """False for a proxy that responds, but gets no response from any member."""
    has_only_role: bool = False
    """Whether ``names_leader`` is assumed from the nodes' roles."""
    has_unusable_status: bool = field(default=False, kw_only=True)
    """Whether it responded to the last poll in its system's format, but that could not be used."""
    role_since: float | None = None
    """When the node took the role that it last reported. Unlike ``since``, missed polls don't reset it. None if not
    recorded."""

    @property
    def shown_since(self) -> float | None:
        """The time that the user is shown beside the state."""
        return self.role_since if self.role_since is not None and self.state in HEALTHY_STATES else self.since

    @property
    def is_evidence(self) -> bool:
        """Whether its state is what a member has reported."""
        return self.state not in NO_RESPONSE_STATES and self.state not in REFUSAL_STATES and self.reaches_members

    @property
    def returns_errors(self) -> bool:
        """Whether it responds, but with something else than its status."""
        return self.state is NodeState.SERVER_ERROR or (self.state is NodeState.WRONG and self.has_unusable_status)

    @property
    def only_refused(self) -> bool:
        """Whether it refuses the polls and has never reported a status, so that it may be any kind of server."""
        return self.state in REFUSAL_STATES and self.last_answer is None


@dataclass(frozen=True, slots=True)
class ClusterView:
    """All nodes at one moment."""

    at: float
    nodes: tuple[NodeView, ...]
    leader: str | None = None
    """The leader by the rules of `cluster.leadership`, or None. It may be reachable only by its followers, or
    have no endpoint and appear as its `Member.label`: send requests to `write_endpoint`."""
    term: int | None = None
    leader_since: float | None = None
    known_membership: Membership | None = None
    """The membership, or None if only the endpoints are known. Prefer `membership`, which is never None."""
    is_powered_off: bool = False
    """Whether this program has ended or paused every node's process, and none has recovered yet. Their silence is then
    no sign of a failed path."""
    silent_leader: str | None = None
    """The last leader, while only its failed polls suggest that it is lost. ``leader`` is then None."""

    @property
    def membership(self) -> Membership:
        return self.known_membership or Membership.assumed([view.node for view in self.nodes])

    @property
    def leader_has_no_endpoint(self) -> bool:
        return self.leader is not None and all(view.node != self.leader for view in self.nodes)

    @property
    def leader_is_unreachable(self) -> bool:
        """Whether the leader's endpoint fails, while its followers serve."""
        return any(view.node == self.leader and view.state in FAILED_STATES for view in self.nodes)

    @property
    def presumed_leader(self) -> str | None:
        """The leader or, while only its own polls time out, the node that all others go on following."""
        if self.leader:
            return self.leader
        named_leaders = {view.names_leader for view in self.nodes if view.is_evidence}
        for view in self.nodes:
            if view.state is NodeState.SILENT and named_leaders == {view.node}:
                return view.node
        return None

    @property
    def majority_refuses(self) -> bool:
        """Whether so many nodes throttle or deny the polls that an election among them would go unseen."""
        refusing_count = sum(view.state in REFUSAL_STATES for view in self.nodes)
        return refusing_count >= quorum_of(len(self.present))

    @property
    def leader_is_hidden(self) -> bool:
        """Whether no leader is known, but so many nodes refuse the polls that there may be one."""
        return self.leader is None and self.majority_refuses

    @property
    def blindness(self) -> Blindness | None:
        """Why nothing is known of the cluster now; None if a member responds, or some node was not polled yet."""
        if self.is_powered_off or any(view.is_evidence or view.state is NodeState.UNKNOWN for view in self.nodes):
            return None
        if any(view.state in REFUSAL_STATES for view in self.nodes):
            return Blindness.REFUSED
        return Blindness.UNREACHABLE

    @property
    def is_away(self) -> bool:
        """Whether all nodes refuse connections, after some had responded. They have stopped, or a tunnel has closed."""
        all_are_down = all(node.state is NodeState.REFUSED for node in self.present)
        return all_are_down and not self.is_powered_off and any(node.last_answer for node in self.present)

    @property
    def has_only_errors(self) -> bool:
        """Whether nothing is known of the cluster, although some node responds: with an error."""
        has_error = any(node.returns_errors for node in self.nodes)
        return has_error and self.blindness is Blindness.UNREACHABLE

    @property
    def member_lacks_leader(self) -> bool:
        """Whether no leader is known, and a member confirms that or all nodes are powered off. A member that follows a
        leader which we can't reach confirms nothing."""
        member_confirms = any(view.is_evidence and view.state in _LEADERLESS_STATES for view in self.nodes)
        return self.leader is None and (member_confirms or self.is_powered_off)

    @property
    def last_change_at(self) -> float:
        """When the leader or any node's state last changed."""
        change_times = [view.since or 0.0 for view in self.nodes]
        change_times.append(self.leader_since or 0.0)
        return max(change_times)

    @property
    def write_endpoint(self) -> str | None:
        """Where to send a request for the leader: to the leader or, if that is unreachable, to a follower."""
        if not (self.leader_has_no_endpoint or self.leader_is_unreachable):
            return self.leader
        for url in self.ready:
            if self.node(url).names_leader == self.leader:
                return url
        return None

    def node(self, url: str) -> NodeView:
        for view in self.nodes:
            if view.node == url:
                return view
        raise KeyError(url)

    @property
    def unconfigured_leader(self) -> str | None:
        """The leader that all nodes report, if it is not a configured node. This program never writes to it."""
        if self.leader is not None:
            return None
        named_leaders = {view.names_leader for view in self.nodes if view.ready and view.state not in SILENT_STATES}
        if len(named_leaders) != 1:
            return None
        named = named_leaders.pop()
        if named is None or any(view.node == named for view in self.nodes):
            return None
        is_address = "://" in named  # a leader that is named by its ID becomes `leader` instead
        return named if is_address else None

    @property
    def unidentified_leader(self) -> str | None:
        """The leader that the nodes name, if it matches no endpoint and no unlisted member. Either the members or their
        names are not what they seem, so no node is known to be a follower."""
        named = self.leader if self.leader_has_no_endpoint else self.unconfigured_leader
        if named is None or self.membership.is_member(named):
            return None
        return named

    @property
    def why_no_leader(self) -> str:
        if self.leader_is_hidden:
            return "the leader is unknown, because the nodes refuse the polls"
        if self.has_only_errors:
            return ONLY_ERRORS
        if self.blindness is Blindness.UNREACHABLE:
            return NO_NODE_RESPONDS if self.is_away else "the cluster is unreachable from here"
        elsewhere = self.unconfigured_leader
        return "no node leads" if elsewhere is None else f"the leader, {elsewhere}, is not among --nodes"

    @property
    def responding(self) -> tuple[str, ...]:
        """The nodes whose last response came from the expected system."""
        return tuple(view.node for view in self.nodes if view.state not in SILENT_STATES and not view.only_refused)

    @property
    def ready(self) -> tuple[str, ...]:
        """The nodes that can serve reads now."""
        return tuple(view.node for view in self.nodes if view.ready and view.state not in _NON_SERVING_STATES)

    @property
    def present(self) -> tuple[NodeView, ...]:
        """All nodes except those that were removed from the cluster."""
        return tuple(view for view in self.nodes if view.state is not NodeState.REMOVED)

    @property
    def readable(self) -> tuple[str, ...]:
        """The endpoints that should serve reads, whether or not they are up."""
        return tuple(view.node for view in self.nodes if view.state not in _NON_SERVING_STATES)


class FactKind(StrEnum):
    LEADER_LOST = "leader_lost"
    LOSS_CONFIRMED = "loss_confirmed"
    """A loss that was only presumed is now known; see `cluster.leader_loss`."""
    TERM_ADVANCED = "term_advanced"
    ELECTED = "elected"
    """A node is reported as the new leader, but does not serve yet."""
    LEADER_SERVING = "leader_serving"
    ALL_AGREE = "all_agree"
    FOLLOWS_DEAD_LEADER = "follows_dead_leader"
    FORMER_LEADER = "former_leader"
    """An old leader that resumed or stepped down still reports itself as leader, but neither leads nor follows."""
    STALE_LEADER = "stale_leader"
    SPLIT_CLAIM = "split_claim"
    """Two nodes claim to lead the same term."""
    LEADER_ELSEWHERE = "leader_elsewhere"
    """All responding nodes follow a leader that is not one of the configured nodes. ``detail`` is its address."""
    NODE_DOWN = "node_down"
    NOT_ANSWERING = "not_answering"
    NODE_WRONG = "node_wrong"
    """A node responds, but not like the expected system."""
    SERVER_ERROR = "server_error"
    """A node responds with an error. JSON has it as `NODE_WRONG`."""
    NODE_BACK = "node_back"
    MEMBER_ADDED = "member_added"
    MEMBER_UPDATED = "member_updated"
    """A member's name or address changed, as when a new etcd member first starts."""
    MEMBER_PROMOTED = "member_promoted"
    MEMBER_DEMOTED = "member_demoted"
    MEMBER_REMOVED = "member_removed"
    CLUSTER_REPLACED = "cluster_replaced"

    @property
    def changes_membership(self) -> bool:
        """Whether it is a change of the membership, which `Fact.detail` describes in full."""
        return self.startswith("member_") or self is FactKind.CLUSTER_REPLACED


@dataclass(frozen=True, slots=True)
class Fact:
    """An observed change in the cluster, such as a lost leader or a new term."""

    kind: FactKind
    at: float
    """When the poll that showed the change was sent."""
    node: str | None = None
    term: int | None = None
    detail: str = ""
    uncertainty_s: float = 0.0
    """How many seconds earlier it may have happened: the time since the node's previous poll."""
    seen: float = 0.0
    """When that poll's response arrived."""
    is_presumed: bool = False
    """Of `FactKind.LEADER_LOST`: whether only the leader's failed polls suggest it."""
