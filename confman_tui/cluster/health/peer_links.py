"""Derives the state of the links between voters from their metrics and from injected faults. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from math import inf

from confman_tui.cluster.health.model import MemberHealth
from confman_tui.cluster.health.reports import FAILURE_GRACE_S, EndpointReports


def with_links(
    member: MemberHealth,
    voters: Sequence[MemberHealth],
    reports: Mapping[str, EndpointReports],
    cut_links: set[frozenset[str]],
    now: float,
    *,
    are_reported: bool,
) -> MemberHealth:
    """Return the member with the evidence of its links to the other ``voters``. ``are_reported``: whether the system's
    metrics list the connected peers."""
    links: dict[str, bool] = {}
    awaited: list[str] = []
    for peer in (voter for voter in voters if voter is not member):
        ends = [reports.get(end.endpoint or "", EndpointReports(scraped=True)) for end in (member, peer)]
        said = _link_reports(member, peer, *ends, now=now)
        missed_s = [seconds for reaches, seconds in said if reaches is False]
        if {member.endpoint, peer.endpoint} in cut_links or max(missed_s, default=0.0) >= FAILURE_GRACE_S:
            links[peer.name] = False
        elif not missed_s and any(reaches for reaches, _ in said):
            links[peer.name] = True
        elif are_reported and said and any(not end.scraped or end.peers_first_listed_at < inf for end in ends):
            awaited += [peer.name] if _may_work(member) and _may_work(peer) else []
    cut_from = tuple(name for name, is_up in links.items() if not is_up)
    connected = False if cut_from else len(links) == len(voters) - 1 or None
    evidence = replace(member.evidence, connected=connected, cut_from=cut_from, unconfirmed_links=tuple(awaited))
    return replace(member, evidence=evidence)


def _may_work(member: MemberHealth) -> bool:
    return member.works is not False and not member.error


def _link_reports(
    member: MemberHealth, peer: MemberHealth, own: EndpointReports, peers: EndpointReports, *, now: float
) -> list[tuple[bool | None, float]]:
    """Return what each end says of the link between two members: whether it is up, and for how long it was down."""
    return [
        (near.is_connected_to(other.id, now, far.poll_failed_at), near.link_down_s(other.id, far.poll_failed_at))
        for near, other, far in ((own, peer, peers), (peers, member, own))
        if other.id and other.id != other.endpoint  # without a member list, the IDs are not known
    ]
