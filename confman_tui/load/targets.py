"""The nodes that requests go to: a snapshot that one thread publishes and another reads, without a lock."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Final

from confman_tui.clients.redirects import NO_ALIASES
from confman_tui.settings.scenarios import ReadRouting


@dataclass(frozen=True, slots=True)
class Targets:
    """An immutable snapshot of the leader and of the nodes that serve reads."""

    leader: str | None = None
    """Base URL of the leader, or None while none is known."""
    ready: tuple[str, ...] = ()
    """The nodes that currently serve reads."""
    last_leader: str | None = None
    """The last known leader, which writers keep trying while no leader is known."""
    nodes: tuple[str, ...] = ()
    """Every node, in the order in which users are assigned to them, beginning with the configured endpoint. So a
    single reader always uses the same node: Confman serves it faster from a follower than from the leader."""
    others: dict[str, str] = field(default_factory=dict)
    """Maps each alternative address that appears in redirects to its node in ``nodes``."""
    balancers: tuple[str, ...] = ()
    """The nodes that are load balancers. Their responses are also counted for the member that gave them."""
    member_names: dict[str, str] = field(default_factory=dict)
    """Each member's unique name by its ID, if there are ``balancers``."""
    followers: tuple[str, ...] = field(init=False)

    def __post_init__(self) -> None:
        leading = self.leader or self.last_leader
        object.__setattr__(self, "followers", tuple(node for node in self.nodes if node != leading))

    def for_leader(self, user_number: int) -> str | None:
        """Return the leader, else the last known leader (so that an outage shows as failures), else any node."""
        return self.leader or self.last_leader or self.for_any(user_number)

    def for_any(self, user_number: int) -> str | None:
        """Return a user's node, round-robin over all nodes. A user leaves its node only while that node is not ready,
        so a failure moves only that node's users, and recovery brings them back."""
        if self.nodes:
            home = self.nodes[user_number % len(self.nodes)]
            if not self.ready or home in self.ready:
                return home
        return self.ready[user_number % len(self.ready)] if self.ready else None

    def for_endpoint(self, user_number: int) -> str | None:
        """Return the first configured node, whatever the user number; None without any node."""
        return self.nodes[0] if self.nodes else self.for_any(user_number)

    def for_follower(self, user_number: int) -> str | None:
        """Return a user's node, round-robin over the followers. A user whose follower is not ready moves to a ready
        follower or, without any, to `for_any`'s choice, which may be the leader."""
        followers = self.followers
        if followers:
            home = followers[user_number % len(followers)]
            if not self.ready or home in self.ready:
                return home
            ready_followers = [node for node in followers if node in self.ready]
            if ready_followers:
                return ready_followers[user_number % len(ready_followers)]
        return self.for_any(user_number)


Route = Callable[[Targets, int], str | None]
"""Chooses the node for a user's next request, given the targets and the user's number."""


ROUTES: Final[Mapping[ReadRouting, Route]] = {
    ReadRouting.ALL: Targets.for_any,
    ReadRouting.ENTRY: Targets.for_endpoint,
    ReadRouting.LEADER: Targets.for_leader,
    ReadRouting.FOLLOWERS: Targets.for_follower,
}


class TargetBoard:
    """Holds the current `Targets`. `publish` may be called from any thread, one at a time."""

    __slots__ = ("current",)

    def __init__(self, current: Targets | None = None) -> None:
        self.current = current or Targets()
        """The latest snapshot. It is replaced atomically, so a reader sees either the old or the new snapshot."""

    def replace(self, targets: Targets) -> None:
        self.current = targets

    def publish(
        self,
        leader: str | None,
        ready: tuple[str, ...],
        nodes: tuple[str, ...] = (),
        aliases: Mapping[str, str] = NO_ALIASES,
        balancers: tuple[str, ...] = (),
        member_names: Mapping[str, str] | None = None,
    ) -> None:
        """Replace the targets. ``nodes`` are the configured nodes in order; if empty, all nodes seen so far are used.
        ``aliases`` maps alternative addresses to nodes. For the last two arguments, see `Targets`."""
        old = self.current
        seen = tuple(dict.fromkeys((*(nodes or old.nodes), *ready, *((leader,) if leader else ()))))
        names = dict(member_names or {})
        if (new := Targets(leader, ready, leader or old.last_leader, seen, dict(aliases), balancers, names)) != old:
            self.current = new
