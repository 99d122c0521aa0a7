"""The finding that the cluster's state is unknown, because the user gave the addresses of followers only. Pure."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Final

from confman_tui.cluster.health.model import MIN_ENDPOINTS_OF_A_CLUSTER, HealthFinding, Problem, Severity
from confman_tui.cluster.states import ClusterView, Poll
from confman_tui.systems.interface import line

CommandWithNode = Callable[[str], tuple[str, Sequence[str]]]
"""Returns the user's command with one more endpoint (empty if there is none), and the secrets that it leaves out."""

_ROLES_ONLY_FINDING: Final = HealthFinding(
    Problem.LEADER_NOT_LISTED,
    Severity.CRITICAL,
    "no listed node leads, and followers don't name their leader",
    "Add the other members to --nodes.",
)


def unlisted_leader_finding(
    view: ClusterView, polls: Sequence[Poll | None], command_with: CommandWithNode
) -> HealthFinding | None:
    """Return the finding if a member without an endpoint may lead. ``polls`` has each endpoint's latest one."""
    membership = view.membership
    is_incomplete = bool(membership.unlisted or membership.unreadable)
    if view.leader is not None or not (is_incomplete or membership.is_assumed):
        return None
    if (leader := view.unconfigured_leader) is not None:
        return _finding_on_address(leader, command_with)
    seems_incomplete = is_incomplete or len(view.nodes) < MIN_ENDPOINTS_OF_A_CLUSTER
    if seems_incomplete and all(poll is not None and poll.omits_leader for poll in polls):
        return _ROLES_ONLY_FINDING
    return None


def _finding_on_address(leader: str, command_with: CommandWithNode) -> HealthFinding:
    command, secrets = command_with(leader)
    text = f"the leader's address, {line(leader, 200)}, was not given"
    advice = "Add it to --nodes" + (f", and give {' and '.join(secrets)} again." if command and secrets else ".")
    return HealthFinding(Problem.LEADER_NOT_LISTED, Severity.CRITICAL, text, advice, command=command)
