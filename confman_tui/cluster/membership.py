"""Who belongs to the cluster, and through which endpoints we reach them. No I/O.

There are two lists. *Endpoints* are the URLs to which we may send requests. *Members* are the voters and learners that
the cluster lists. Neither contains the other: a user may name two nodes of three, or a proxy. A `Membership` pairs
them, by the Raft ID that an endpoint reports, or else by a URL that only one of the remaining members advertises.
`cluster.discovery` makes the first one, and `observer.member_tracker` replaces it when the member list changes.

An endpoint that has never responded is *silent*, and has reported no ID. If as many endpoints are silent as members are
left over, those are the same servers. One such endpoint gets its member. Of several, only the count is known: their
members stay without an endpoint, as `at_silent_endpoints`, because a fault's command must never get a guessed name.

Invariants:

- An endpoint has at most one member, and a member at most one endpoint.
- A member list adds no endpoint. Only ``--discover`` does.
- With a member list, the quorum is a majority of all its voters, whether or not we can reach them.
- `spare_votes` assumes the worst: if the list does not say which members have no vote, they are among those that work.

Example: the endpoints are A, B and L. The cluster lists the voters A, B and C, and the learner L. So the quorum is 2, C
is `unlisted`, and only A and B are `serving`. While all endpoints work, there is still no spare vote, since L has none
and C may be down. If the next list lacks B, its endpoint stays, but is `removed` and no longer serving.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from confman_tui.clients.addresses import host_of, is_loopback, normalise, port_of
from confman_tui.clients.node_names import full_name
from confman_tui.core.quorum import quorum_of
from confman_tui.core.text.numbers import name_list
from confman_tui.systems.members import MemberCount, MemberList, RaftMember


@dataclass(frozen=True, slots=True)
class Membership:
    """The cluster's members at one moment. Some members may have no endpoint, and some endpoints may not be members.

    How much is known depends on the member list. With IDs, it is `reported`. Without IDs, it is only `counted`, and any
    endpoint may be one of the `unidentified_non_voters`. If it is `unreadable`, nothing limits the number of voters.
    Only on a system without a member list are the endpoints taken to be the voters."""

    endpoints: tuple[str, ...]
    """The only base URLs that may get requests: the given ones in their order, then the discovered ones."""
    members: tuple[RaftMember, ...]
    """Members with an endpoint come first, in the order of `endpoints`."""
    cluster_id: str = ""
    """etcd's cluster ID in hexadecimal; empty on other systems."""
    reported: bool = False
    """Whether the cluster reported who its members are. Otherwise `members` has each endpoint as a possible voter."""
    unreadable: str = ""
    """Why the member list could not be read, on a system that has one."""
    removed: tuple[str, ...] = ()
    """The endpoints whose member has been removed from the cluster."""
    proxies: tuple[str, ...] = ()
    """Endpoints that forward requests and are not members: Consul client agents, and `balancers`."""
    unidentified: tuple[str, ...] = ()
    """Endpoints that are not known to belong to this cluster."""
    balancers: tuple[str, ...] = ()
    """Endpoints at which different members responded at the start: load balancers, gateways and proxies."""
    counted: MemberCount | None = None
    """The size of the cluster, if its member list has no IDs."""
    is_one_cluster: bool = False
    """Whether all endpoints that named a leader at the start shared a cluster ID or a member list."""
    is_discoverable: bool = False
    """Whether ``--discover`` was not given, and has an address to try for each member without an endpoint."""
    silent: tuple[str, ...] = ()
    """The endpoints that the user gave, that have never responded, and that have no member yet."""

    @classmethod
    def assumed(cls, endpoints: Sequence[str], unreadable: str = "") -> Membership:
        """Return a membership in which each endpoint is taken to be a voter."""
        members = tuple(RaftMember(url, full_name(url), url, client_urls=(url,), endpoint=url) for url in endpoints)
        return cls(tuple(endpoints), members, unreadable=unreadable)

    def updated(
        self, node_list: MemberList, raft_ids: Mapping[str, str], *, rejoin: bool = False, foreign: Collection[str] = ()
    ) -> Membership:
        """Return the membership according to a node's member list. Endpoints are matched by the ID that they last
        reported (``raft_ids``), or else by advertised URL. ``foreign`` endpoints belong to another cluster.
        ``rejoin``: whether removed members rejoin automatically on restart."""
        if node_list.count is not None:
            return self._with_count(node_list.count)
        silent = [url for url in self.silent if url not in (*raft_ids, *self.proxies, *foreign)]
        members = self._with_endpoints(node_list, raft_ids, silent)
        matched = {member.endpoint for member in members if member.endpoint}
        return Membership(
            self.endpoints,
            tuple(members),
            node_list.cluster_id,
            reported=True,
            removed=() if rejoin else self._removed_endpoints(members, matched),
            proxies=self.proxies,
            unidentified=self._unidentified_endpoints(matched, foreign),
            balancers=self.balancers,
            is_discoverable=self.is_discoverable,
            silent=tuple(url for url in silent if url not in matched),
        )

    def _removed_endpoints(self, members: Sequence[RaftMember], matched: set[str]) -> tuple[str, ...]:
        """Return the endpoints that have lost their member, now or earlier, and have not got another one."""
        lost: set[str | None] = set(self.removed)
        if self.reported:  # assumed members have no real IDs to compare
            present_ids = {member.id for member in members}
            lost.update(member.endpoint for member in self.members if member.id not in present_ids)
        return tuple(url for url in self.endpoints if url in lost and url not in matched)

    def _unidentified_endpoints(self, matched: set[str], foreign: Collection[str]) -> tuple[str, ...]:
        """Return the endpoints of other clusters, and those that have yet to turn out to be a member or a proxy."""
        unknown_before = self.unidentified if self.reported else self.endpoints
        still_unknown = set(unknown_before) - matched - set(self.proxies)
        return tuple(url for url in self.endpoints if url in still_unknown or url in foreign)

    def _with_endpoints(
        self, node_list: MemberList, raft_ids: Mapping[str, str], silent: Sequence[str]
    ) -> list[RaftMember]:
        """Return the listed members: first those that match an endpoint, with it, then the others.

        The best evidence comes first: a reported ID, an advertised URL, and then, for the ``silent`` endpoints, a
        similar address, or being the only one left. A silent endpoint keeps the member that it has got in these ways.
        """
        unmatched = {member.raft_id: replace(member, endpoint=None) for member in node_list.members}
        matched: dict[str, RaftMember] = {}
        # IDs come first: behind a port mapping, a member may advertise the URL at which we reach another one.
        for url in self.endpoints:
            if raft_ids.get(url) in unmatched:
                matched[url] = unmatched.pop(raft_ids[url])
        for url in self.endpoints:
            advertising = [member for member in unmatched.values() if url in map(normalise, member.client_urls)]
            if url not in (*matched, *self.proxies) and len(advertising) == 1:
                matched[url] = unmatched.pop(advertising[0].raft_id)
        for url, raft_id in self._presumed_ids(node_list, raft_ids, silent).items():
            if url not in matched and raft_id in unmatched:
                matched[url] = unmatched.pop(raft_id)
        left_over = [url for url in silent if url not in matched]
        if len(left_over) == len(unmatched) == 1:
            _, matched[left_over[0]] = unmatched.popitem()
        members = [replace(matched[url], endpoint=url) for url in self.endpoints if url in matched]
        return members + sorted(unmatched.values(), key=lambda member: (member.name, member.id))

    def _presumed_ids(
        self, node_list: MemberList, raft_ids: Mapping[str, str], silent: Sequence[str]
    ) -> dict[str, str]:
        """Return the Raft IDs of endpoints that have reported none: that of the member they had, or of one nearby."""
        presumed = {}
        for member in self.members:
            if self.reported and member.endpoint and member.endpoint not in raft_ids:
                presumed[member.endpoint] = member.raft_id
        for url in silent:
            if (near := self._only_member_near(url, node_list.members)) is not None:
                presumed[url] = near.raft_id
        return presumed

    def _only_member_near(self, url: str, members: Sequence[RaftMember]) -> RaftMember | None:
        """Return the member whose address is similar to this endpoint, if no other member or endpoint is a rival."""
        near = [member for member in members if _is_near(member, url)]
        if len(near) != 1 or sum(_is_near(near[0], endpoint) for endpoint in self.endpoints) != 1:
            return None
        return near[0]

    def _with_count(self, count: MemberCount) -> Membership:
        """Return the membership with each endpoint as a possible voter, and a placeholder for each further member."""
        listed = Membership.assumed(self.endpoints_without_proxies).members
        names = (f"member-{number + 1}" for number in range(len(listed), count.members))
        members = (*listed, *(RaftMember(name, name, name) for name in names))
        return replace(self, members=members, reported=False, unreadable="", counted=count)

    @property
    def endpoints_without_proxies(self) -> tuple[str, ...]:
        return tuple(url for url in self.endpoints if url not in self.proxies)

    def name_of_member(self, node: str) -> str:
        """Return the node's name in the member list; empty if the cluster reports only an ID, or no list."""
        member = self.member(node)
        return member.name if member and self.reported and member.name != member.raft_id else ""

    @property
    def is_assumed(self) -> bool:
        """Whether the system has no member list, so that the endpoints are taken to be the voters."""
        return not (self.reported or self.counted or self.unreadable)

    @property
    def identity(self) -> tuple[str, ...]:
        """The IDs that tell this cluster from other clusters; empty if the members are only assumed."""
        return MemberList(self.members, self.cluster_id).identity if self.reported else ()

    @property
    def voters(self) -> tuple[RaftMember, ...]:
        """The members that may vote: all of them do, except for as many as `unidentified_non_voters`."""
        return tuple(member for member in self.members if member.voter)

    @property
    def voter_count(self) -> int:
        return self.counted.voters if self.counted else len(self.voters)

    @property
    def unidentified_non_voters(self) -> int:
        """How many of `voters` have no vote, without the member list saying which."""
        return len(self.voters) - self.voter_count

    @property
    def quorum(self) -> int:
        return quorum_of(self.voter_count)

    @property
    def _without_endpoint(self) -> tuple[RaftMember, ...]:
        return tuple(member for member in self.members if member.endpoint is None)

    @property
    def at_silent_endpoints(self) -> tuple[RaftMember, ...]:
        """The members that are at the `silent` endpoints, if it is only unknown which is at which."""
        members = self._without_endpoint
        return members if self.reported and len(members) == len(self.silent) else ()

    @property
    def unlisted(self) -> tuple[RaftMember, ...]:
        """The members that no endpoint is known to lead to, and that therefore can't be observed."""
        return () if self.at_silent_endpoints else self._without_endpoint

    @property
    def advice_on_unlisted(self) -> str:
        """How to observe the `unlisted` members, as a clause. Some of them may be at the `silent` endpoints."""
        if not (self.reported and self.silent):
            return f"add them to --nodes{self.or_discover}"
        silent = name_list(map(full_name, self.silent))
        if len(self.silent) > len(self.unlisted):
            return f"check the addresses {silent}, which don't respond and may include theirs"
        return f"add those to --nodes that are not at {silent}, where nothing responds{self.or_discover}"

    @property
    def or_discover(self) -> str:
        """What follows the advice to add members to ``--nodes``; empty unless ``--discover`` would do that."""
        return ", or use --discover" if self.is_discoverable else ""

    @property
    def serving(self) -> tuple[str, ...]:
        """The endpoints that may get load: all but learners, removed members and unidentified ones."""
        learners = {member.endpoint for member in self.members if not member.voter}
        return tuple(url for url in self.endpoints if url not in (*learners, *self.removed, *self.unidentified))

    @property
    def names_by_id(self) -> dict[str, str]:
        """Each member's name, with the start of its ID if another member has the same name, as etcd allows."""
        names = [member.name for member in self.members]
        unique_names = {}
        for member in self.members:
            suffix = f"-{member.id[:6]}" if names.count(member.name) > 1 else ""
            unique_names[member.id] = member.name + suffix
        return unique_names

    def member(self, label: str | None) -> RaftMember | None:
        """Return the member with this `RaftMember.label` (its endpoint, if it has one), or None."""
        return next((member for member in self.members if member.label == label), None)

    def is_member(self, name: str) -> bool:
        """Return whether a leader without an endpoint, known by its label or Raft ID, can be one of the members."""
        if not self.reported:
            return bool(self.unlisted or self.unreadable)
        return any(name in (member.raft_id, replace(member, endpoint=None).label) for member in self.members)

    def may_vote(self, endpoint: str) -> bool:
        """Return False only if the endpoint is known to have no vote. An unmatched one may be any unmatched member."""
        if (member := self.member(endpoint)) is not None:
            return member.voter
        has_unmatched_voter = any(member.voter for member in self._without_endpoint)
        return endpoint not in (*self.proxies, *self.removed) and has_unmatched_voter

    def votes(self, endpoints: Iterable[str]) -> int:
        """Count the `voters` among these endpoints or `RaftMember.label` values. Of the `silent` endpoints, count only
        as many as are certain to vote."""
        labels = set(endpoints)
        votes = sum(member.label in labels for member in self.voters)
        if self.at_silent_endpoints:
            learners = sum(not member.voter for member in self.at_silent_endpoints)
            votes += max(0, len(labels.intersection(self.silent)) - learners)
        return votes

    def spare_votes(self, up: Iterable[str]) -> int:
        """Return how many more voters may fail, at worst, if only the endpoints ``up`` work; negative if those may be
        no quorum."""
        return max(0, self.votes(up) - self.unidentified_non_voters) - self.quorum


def _is_near(member: RaftMember, url: str) -> bool:
    """Return whether the member advertises this URL with another name for the loopback address. A member that
    advertises no URL, as on Consul, is near every URL on the host of its Raft address."""
    if not member.client_urls:
        raft_url = normalise(f"http://{member.address}")
        return raft_url is not None and host_of(raft_url) == host_of(url)
    advertised = filter(None, map(normalise, member.client_urls))
    return is_loopback(url) and any(is_loopback(own) and port_of(own) == port_of(url) for own in advertised)
