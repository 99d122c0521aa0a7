"""Derives the state of the links between voters from their metrics and from injected faults. Pure."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from math import inf

from confman_tui.cluster.health.model import MemberHealth
from confman_tui.cluster.health.reports import EndpointReports
from confman_tui.core.silence import FAILURE_GRACE_S


def with_links(
    member: MemberHealth,
    voters: Sequence[MemberHealth],
    reports: Mapping[str, EndpointReports],
    cut_links: set[frozenset[str]],
    now: float,
    *,
    are_reported: bool,
) -> MemberHealth:
    """Return the member with the evidence of its links to the other ``voters``.

    Each link is down, up or unknown:

    - Down: our own partition has cut it (``cut_links``), which counts before any metric shows it. Or the metrics of one
      end have not listed the other end for `FAILURE_GRACE_S`.
    - Up: one end lists the other as connected, and neither end misses the other.
    - Unknown otherwise, as just after a restart. The link is also *unconfirmed* if a later scrape may still show it.
      That needs ``are_reported``: the system's metrics list the connected peers.

    The member is ``connected`` only if all its links are up. With one link up and one unknown, that is None.
    """
    is_up_by_peer: dict[str, bool] = {}
    awaited: list[str] = []
    for peer in voters:
        if peer is member:
            continue
        ends = [reports.get(end.endpoint or "", EndpointReports(scraped=True)) for end in (member, peer)]
        link_reports = _link_reports(member, peer, *ends, now=now)
        is_up = False if {member.endpoint, peer.endpoint} in cut_links else _is_link_up(link_reports)
        if is_up is not None:
            is_up_by_peer[peer.name] = is_up
        elif are_reported and link_reports and _may_be_confirmed(member, peer, ends):
            awaited.append(peer.name)
    cut_from = tuple(name for name, is_up in is_up_by_peer.items() if not is_up)
    connected = None
    if cut_from:
        connected = False
    elif len(is_up_by_peer) == len(voters) - 1:
        connected = True
    evidence = replace(member.evidence, connected=connected, cut_from=cut_from, unconfirmed_links=tuple(awaited))
    return replace(member, evidence=evidence)


def _is_link_up(link_reports: Sequence[tuple[bool | None, float]]) -> bool | None:
    """Return False if an end has missed the link for long, True if one sees it and none misses it, and else None."""
    missed_s = [seconds for is_connected, seconds in link_reports if is_connected is False]
    if missed_s:
        return False if max(missed_s) >= FAILURE_GRACE_S else None
    return True if any(is_connected for is_connected, _ in link_reports) else None


def _may_be_confirmed(member: MemberHealth, peer: MemberHealth, ends: Sequence[EndpointReports]) -> bool:
    """Return whether a later scrape of one of the link's ``ends`` may show that it is up."""
    may_list_peers = any(not end.scraped or end.peers_first_listed_at < inf for end in ends)
    return may_list_peers and _may_work(member) and _may_work(peer)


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
