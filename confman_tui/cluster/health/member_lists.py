"""Finds member lists that contradict each other, as opposed to lists that are only outdated. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import permutations

from confman_tui.cluster.health.reports import FAILURE_GRACE_S, EndpointReports
from confman_tui.cluster.membership import Membership
from confman_tui.core.quorum import quorum_of


class ListComparison:
    """Compares the nodes' member lists. A mere difference proves nothing: lagging or cut-off members differ too."""

    def __init__(self) -> None:
        self.pending = False
        """Whether a list is awaited, or a contradiction is not confirmed yet."""
        self._contradicting_since: dict[tuple[str, str], float] = {}
        self._voters: set[str] = set()
        self._departed_voters: set[str] = set()
        """The voters that were seen to leave while a quorum stayed."""

    def compare(self, members: Sequence[EndpointReports], membership: Membership, now: float) -> dict[str, str]:
        """Return a description of each lasting contradiction, keyed by the names of the members involved."""
        self._track_departures({member.raft_id for member in membership.voters if membership.reported})
        listing = [member for member in members if member.poll and member.poll.listed]
        found = {
            (one.name, other.name): (min(one.listed_voters.at, other.listed_voters.at), text)
            for one, other in permutations(listing, 2)
            if one.listed_voters.raft_ids
            and other.listed_voters.raft_ids
            and (text := self._contradiction(one, other, now))
        }
        self._contradicting_since = {pair: self._contradicting_since.get(pair, now) for pair in found}
        lasting = {
            pair: text
            for pair, (read_at, text) in found.items()
            if read_at > self._contradicting_since[pair] + FAILURE_GRACE_S
        }
        self.pending = not lasting and (bool(found) or any(not member.listed_voters.at for member in listing))
        return {name: lasting[min(lasting)] for pair in lasting for name in pair}

    def _track_departures(self, voters: set[str]) -> None:
        if len(gone := self._voters - voters) < quorum_of(len(self._voters)):
            self._departed_voters |= gone
        self._departed_voters -= voters
        self._voters = voters

    def _contradiction(self, one: EndpointReports, other: EndpointReports, now: float) -> str:
        """Describe how serving member ``one`` contradicts ``other``; empty if ``other`` may just be lagging."""
        assert one.poll is not None
        assert other.poll is not None
        own, others = set(one.listed_voters.raft_ids), set(other.listed_voters.raft_ids)
        if own == others or not one.poll.leader or not one.serves(now, one.leader_reported_since):
            return ""
        if one.poll.leader == other.poll.leader:
            if one.has_applied(other.voters_commit_index) and other.has_applied(one.voters_commit_index):
                return f"{one.name} and {other.name} have applied the same log, but list different voters"
            return ""
        # Raft removes one voter at a time. Those dropped all at once could elect a leader of their own.
        dropped = others - own - self._departed_voters
        if other.poll.own_name in dropped and len(dropped) >= quorum_of(len(others)):
            return (
                f"{one.name} serves in a cluster that has dropped {len(dropped)} of the {len(others)} voters that "
                f"{other.name} lists, enough for a quorum of their own"
            )
        return ""
