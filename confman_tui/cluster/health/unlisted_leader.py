"""The finding that the cluster's state is unknown, because the user gave the addresses of followers only. Pure."""

from collections.abc import Callable, Sequence

from confman_tui.cluster.health.findings.health_finding import HealthFinding
from confman_tui.cluster.health.findings.of_unobserved import LeaderAddressNotGiven, NoListedNodeLeads
from confman_tui.cluster.health.model import MIN_ENDPOINTS_OF_A_CLUSTER
from confman_tui.cluster.states import ClusterView, Poll
from confman_tui.systems.interface import line

CommandWithNode = Callable[[str], tuple[str, Sequence[str]]]
"""Returns the user's command with one more endpoint (empty if there is none), and the secrets that it leaves out."""


def unlisted_leader_finding(
    view: ClusterView, polls: Sequence[Poll | None], command_with: CommandWithNode
) -> HealthFinding | None:
    """Return a finding if no endpoint leads, but a member without an endpoint may.

    If the user lists only n2 and n3 while n1 leads, "no leader" would be false. There are two signs of that:

    - The followers name a leader at an address that was not given. The finding has the command with that address.
    - The store's followers never name their leader, and every endpoint is such a follower. That counts only if
      endpoints may be missing: the member list has more members or can't be read, or the endpoints are fewer than
      `MIN_ENDPOINTS_OF_A_CLUSTER`.

    If the member list shows that every member has an endpoint, there is no such finding. ``polls`` has each endpoint's
    latest poll.
    """
    membership = view.membership
    is_incomplete = bool(membership.unlisted or membership.unreadable)
    if view.leader is not None or not (is_incomplete or membership.is_assumed):
        return None
    if (leader := view.unconfigured_leader) is not None:
        command, secrets = command_with(leader)
        return LeaderAddressNotGiven(address=line(leader, 200), command=command, omitted_secrets=tuple(secrets))
    seems_incomplete = is_incomplete or len(view.nodes) < MIN_ENDPOINTS_OF_A_CLUSTER
    if seems_incomplete and all(poll is not None and poll.omits_leader for poll in polls):
        return NoListedNodeLeads()
    return None
