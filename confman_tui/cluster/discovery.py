"""Reads the membership through the given endpoints, and refuses endpoints of different clusters. Writes nothing."""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import combinations

from confman_tui.clients.addresses import host_of, is_loopback, normalise, port_of
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import NoLeaderError, UnreachableError
from confman_tui.cluster.membership import Membership
from confman_tui.core.errors import ClusterError, ConfmanTuiError, UsageError
from confman_tui.core.event_loop import cancel_and_wait, start_task, successes_of
from confman_tui.systems.interface import Status
from confman_tui.systems.members import ListsMembers, MemberList, RaftMember
from confman_tui.systems.signs import signs_of

TIMEOUT_S = 2.0
"""The timeout for each endpoint. An endpoint that responds later is verified when it is polled."""
BALANCER_PROBES = 5
"""How many status requests are sent at once to find out whether an endpoint is a load balancer."""
_LEADER_CHECK_AFTER_S = 0.5
VerifyGuesses = Callable[[Sequence[str], str], Awaitable[Sequence[str]]]
"""Takes guessed endpoints and a known one, and returns those that are nodes of its cluster. Sends no credentials."""


class MixedClustersError(UsageError):
    """The endpoints are not distinct members of one cluster."""


@dataclass(slots=True)
class _EndpointReport:
    endpoint: str
    status: Status | None = None
    member_list: MemberList | None = None
    error: str = ""
    is_balancer: bool = False
    lacks_leader: bool = False
    """Whether it gave no status, because it can't log anybody in."""
    is_silent: bool = False
    """Whether it was asked for its status, and nothing responded."""

    @property
    def cluster_identity(self) -> set[str]:
        """The cluster's ID or, without one, its members' IDs. Endpoints of one cluster share at least one ID."""
        return {
            *(self.status.identity if self.status else ()),
            *(self.member_list.identity if self.member_list else ()),
        }

    @property
    def raft_id(self) -> str | None:
        return self.status.member if self.status and not self.is_balancer else None

    def __str__(self) -> str:
        if self.member_list is None or not self.member_list.members:
            return self.endpoint
        cluster = f"cluster {self.member_list.cluster_id}" if self.member_list.cluster_id else "servers"
        return f"{self.endpoint} ({cluster}: {', '.join(sorted(member.name for member in self.member_list.members))})"


async def read_membership(
    client: ClusterClient,
    endpoints: Sequence[str],
    *,
    unverified: Collection[str],
    discover: VerifyGuesses | None,
    timeout_s: float,
) -> Membership:
    """Read the membership from the most up-to-date endpoint, or assume that the endpoints are the members. ``discover``
    adds endpoints for members that the user did not list. Raise MixedClustersError if two endpoints belong to different
    clusters or are the same member.

    The ``unverified`` endpoints are guesses that get no request here, and are left out if no member can be at them."""
    if not (isinstance(client.system, ListsMembers) or client.system.facts.is_plugin):
        return Membership.assumed(endpoints)
    reports = await asyncio.gather(
        *(_query_endpoint(client, url, timeout_s) for url in endpoints if url not in unverified)
    )
    if unverified:
        reports = _with_possible_members(reports, endpoints, unverified)
    certain = _certain_membership(reports)
    candidates = discoverable(certain)
    guessed = _guess_urls_on_same_port(certain)
    if discover is None:
        is_discoverable = 0 < len(certain.unlisted) == len(candidates) + len(guessed)
        return replace(_membership_from_reports(reports), is_discoverable=is_discoverable)
    if guessed:
        known = max(reports, key=_freshness_sort_key).endpoint
        candidates |= {url: guessed[url] for url in await discover(list(guessed), known)}
    tried = await asyncio.gather(*(_query_endpoint(client, url, timeout_s) for url in candidates))
    responding = [report for report in tried if report.raft_id == candidates[report.endpoint].raft_id]
    still_unlisted = _membership_from_reports([*reports, *responding]).unlisted
    for report in tried:
        member = candidates[report.endpoint]
        # An advertised URL counts even while its member is down, unless a given endpoint stands for that member.
        if report in responding or (report.status is None and member.client_urls and member in still_unlisted):
            reports.append(report)
    return _membership_from_reports(reports)


def _certain_membership(reports: Sequence[_EndpointReport]) -> Membership:
    """Return the membership in which no silent endpoint is taken for a member that has another address."""
    return _membership_from_reports([replace(report, is_silent=False) for report in reports])


def _with_possible_members(
    reports: Sequence[_EndpointReport], endpoints: Sequence[str], unverified: Collection[str]
) -> list[_EndpointReport]:
    """Add an empty report for each of the ``unverified`` endpoints that the member list, if any, does not exclude."""
    listed = _certain_membership(reports) if any(report.member_list for report in reports) else None
    possible = [
        _EndpointReport(url, error=f"no status from {url}")
        for url in unverified
        if listed is None or _may_be_member(url, listed)
    ]
    return sorted([*reports, *possible], key=lambda report: endpoints.index(report.endpoint))


def _may_be_member(url: str, membership: Membership) -> bool:
    """Return whether a member that has no endpoint yet may be at this guessed one, which is on the others' host.

    An etcd member advertises its port. Of a Consul server only the host is known, and of a Vault server nothing.
    """
    own_hosts = {host_of(url)}
    for member in membership.members:
        if member.endpoint:
            own_hosts |= _hosts_of(member)
    for member in membership.unlisted:
        ports = {port_of(advertised) for advertised in filter(None, map(normalise, member.client_urls))}
        is_on_host = membership.counted is not None or not own_hosts.isdisjoint(_hosts_of(member))
        if is_on_host and (not ports or port_of(url) in ports):
            return True
    return False


def _hosts_of(member: RaftMember) -> set[str]:
    addresses = (*member.client_urls, member.address if "://" in member.address else f"http://{member.address}")
    return {host_of(url) for url in filter(None, map(normalise, addresses))}


def discoverable(membership: Membership) -> dict[str, RaftMember]:
    """Return the members that have no endpoint yet, keyed by their first advertised URL that is safe to use."""
    found = {}
    for member in membership.unlisted:
        urls = [url for url in map(normalise, member.client_urls) if url and _is_safe_to_add(url, membership.endpoints)]
        if urls:
            found[urls[0]] = member
    return found


def _guess_urls_on_same_port(membership: Membership) -> dict[str, RaftMember]:
    """Guess the URLs of Consul servers, which advertise only a Raft address but usually share an HTTP port."""
    first = membership.endpoints[0]
    urls = {
        normalise(f"{first.partition(':')[0]}://{member.address.rpartition(':')[0]}:{port_of(first)}"): member
        for member in membership.unlisted
        if member.address and not member.client_urls
    }
    return {url: member for url, member in urls.items() if url and _is_safe_to_add(url, membership.endpoints)}


def _is_safe_to_add(url: str, endpoints: Sequence[str]) -> bool:
    """Return whether an advertised URL is new, keeps TLS if that is in use, and can't wrongly lead to this machine."""
    downgrade = url.startswith("http:") and any(given.startswith("https:") for given in endpoints)
    # A remote member's "localhost" or wildcard address would lead to this machine instead.
    misleading = host_of(url) in ("0.0.0.0", "::") or (is_loopback(url) and not any(map(is_loopback, endpoints)))
    return not (downgrade or misleading or url in endpoints)


async def _query_endpoint(client: ClusterClient, endpoint: str, timeout_s: float) -> _EndpointReport:
    report = _EndpointReport(endpoint)
    try:
        async with asyncio.timeout(timeout_s):
            report.status = await _status_unless_leaderless(client, endpoint)
            if report.status is None:
                return await _report_without_status(client, endpoint)
            await _read_member_list(client, report)
            report.is_balancer = await _is_balancer(client, report)
            if report.is_balancer and report.error:  # another member may serve it
                await asyncio.gather(*(_read_member_list(client, report) for _ in range(BALANCER_PROBES)))
    except TimeoutError:
        report.error = f"no response from {endpoint} within {timeout_s:g} s"
        report.is_silent = report.status is None
    except ClusterError as error:
        report.error = str(error)
        report.is_silent = report.status is None and isinstance(error, UnreachableError)
    return report if isinstance(client.system, ListsMembers) else replace(report, error="")


async def _status_unless_leaderless(client: ClusterClient, endpoint: str) -> Status | None:
    """Request the status; None if that needs a login, and the member has no leader. It then hangs on a new token."""
    request = start_task(client.status(endpoint), caller_handles=(ConfmanTuiError,))
    check = None
    try:
        await asyncio.wait([request], timeout=_LEADER_CHECK_AFTER_S)
        if not request.done() and client.account is not None:
            check = start_task(_lacks_leader(client, endpoint))
            await asyncio.wait([request, check], return_when=asyncio.FIRST_COMPLETED)
            if not request.done() and check.result():
                return None
        return await request
    except NoLeaderError:
        return None
    finally:
        await cancel_and_wait([request, check])


async def _lacks_leader(client: ClusterClient, endpoint: str) -> bool:
    if (signs := signs_of(client.system)) is not None and signs.has_leader is not None:
        with suppress(ClusterError):
            response = await client.invoke(endpoint, signs.has_leader.request)
            return signs.has_leader.holds(response.status, response.body) is False
    return False


async def _report_without_status(client: ClusterClient, endpoint: str) -> _EndpointReport:
    report = _EndpointReport(endpoint, error="it needs a login, and that needs a leader", lacks_leader=True)
    if client.account is not None and not client.account.token:
        with suppress(ClusterError):  # some versions list their members without a login
            report.member_list = await client.members(endpoint)
    return report


async def _read_member_list(client: ClusterClient, report: _EndpointReport) -> None:
    try:
        report.member_list = await client.members(report.endpoint)
    except ClusterError as error:
        report.error = str(error)


async def _is_balancer(client: ClusterClient, report: _EndpointReport) -> bool:
    """Return whether several members respond at the endpoint. A member's own advertised URL is not probed."""
    members = report.member_list.members if report.member_list else ()
    advertisers = [member.raft_id for member in members if report.endpoint in map(normalise, member.client_urls)]
    if report.status is None or report.status.proxy or advertisers == [report.raft_id]:
        return False
    first = await _probe(client, report.endpoint)
    if report.raft_id is not None:
        return any(status.member != report.raft_id for status in first)
    # Without IDs, nodes differ only in their state. One node may change that once, but not twice in the same way.
    states = {(status.leads, status.ready) for status in first}
    second = await _probe(client, report.endpoint) if len(states) > 1 else []
    return len(states & {(status.leads, status.ready) for status in second}) > 1


async def _probe(client: ClusterClient, endpoint: str) -> list[Status]:
    """Request the status several times at once, and so over several connections."""
    return await successes_of(client.status(endpoint) for _ in range(BALANCER_PROBES))


def _membership_from_reports(reports: Sequence[_EndpointReport]) -> Membership:
    _refuse_mixed_clusters(reports)
    freshest = max(reports, key=_freshness_sort_key)
    membership = _assumed_membership(reports, freshest.error)
    if freshest.member_list is None:
        membership = _with_reported_learners(membership, reports)
    else:
        raft_ids = {report.endpoint: report.raft_id for report in reports if report.raft_id}
        membership = membership.updated(freshest.member_list, raft_ids)
    ready = [report for report in reports if report.status and report.status.ready]
    return replace(membership, is_one_cluster=bool(ready) and all(report.cluster_identity for report in ready))


def _assumed_membership(reports: Sequence[_EndpointReport], why_unreadable: str) -> Membership:
    """Return a membership of the endpoints themselves, with those that only forward requests marked."""
    endpoints = [report.endpoint for report in reports]
    balancers = tuple(report.endpoint for report in reports if report.is_balancer)
    proxies = tuple(report.endpoint for report in reports if report.status and report.status.proxy)
    if balancers and not why_unreadable:
        why_unreadable = "the system has none, and a load balancer hides the members"
    return replace(
        Membership.assumed(endpoints, why_unreadable),
        proxies=proxies + balancers,
        balancers=balancers,
        silent=tuple(report.endpoint for report in reports if report.is_silent),
    )


def _with_reported_learners(membership: Membership, reports: Sequence[_EndpointReport]) -> Membership:
    learners = {report.endpoint for report in reports if report.status and report.status.learner}
    members = tuple(replace(member, voter=member.endpoint not in learners) for member in membership.members)
    return replace(membership, members=members)


def _freshness_sort_key(report: _EndpointReport) -> tuple[int, ...]:
    status = report.status
    has_list = report.member_list is not None
    if status is None:
        return (has_list, -1, report.lacks_leader)
    return (has_list, status.ready, status.term or 0, status.leads)


def _refuse_mixed_clusters(reports: Sequence[_EndpointReport]) -> None:
    for first, second in combinations(reports, 2):
        identities = first.cluster_identity
        others = second.cluster_identity
        if identities and others and identities.isdisjoint(others):
            raise MixedClustersError(f"{first} and {second} belong to different clusters: list members of one cluster")
        # etcd derives its IDs from the peer URLs, so separate nodes with the default configuration all share them.
        if first.raft_id is not None and first.raft_id == second.raft_id:
            raise MixedClustersError(
                f"{first.endpoint} and {second.endpoint} report the same member ID, so they are one member or "
                "different clusters with the same configuration: list each member of one cluster once"
            )
