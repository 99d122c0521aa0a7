"""Chooses nodes for ``--routing round-robin`` and ``pinned`` as gRPC's client does, without the health polls. A node is
dropped at once if its connection fails, and after the keep-alive time if it does not respond. A dropped node is pinged
in the background and used again once it responds."""

from collections.abc import Callable
from math import inf

import gevent
from gevent.pool import Group

from confman_tui.clients.failure_causes import Cause
from confman_tui.core.clock import Clock, now
from confman_tui.load.targets import Targets
from confman_tui.settings.scenarios import Routing

NO_RESPONSE_CAUSES = frozenset((Cause.REFUSED, Cause.RESET, Cause.TIMEOUT, Cause.OTHER))
"""Failures of the connection, as opposed to errors that the node sent."""
PING_EVERY_S = 1.0
CONNECT_PATIENCE_S = 1.0
"""A node that has accepted no connection in this time counts as silent. gRPC's client sends no request to it either."""


class Balancer:
    """A client-side load balancer, shared by the users of one process."""

    def __init__(self, routing: Routing, keepalive_s: float, clock: Clock = now) -> None:
        self._pinned = routing is Routing.PINNED
        self._keepalive_s = keepalive_s
        self._clock = clock
        self._round_robin_index = -1
        self._pinned_nodes: dict[int, str] = {}
        self._drop_at: dict[str, float] = {}
        """For each node that has stopped responding, when it is or was dropped."""
        self._pings = Group()

    def choose(self, targets: Targets, user_number: int) -> str | None:
        """Return the node for the user's next request, regardless of polled health; None if no node is configured."""
        nodes = targets.nodes
        if self._drop_at:
            at = self._clock()
            nodes = tuple(node for node in nodes if at < self._drop_at.get(node, inf)) or nodes
        if not nodes:
            return None
        if not self._pinned:
            self._round_robin_index += 1
            return nodes[self._round_robin_index % len(nodes)]
        if self._pinned_nodes.get(user_number) not in nodes:
            self._pinned_nodes[user_number] = nodes[user_number % len(nodes)]
        return self._pinned_nodes[user_number]

    def choose_instead(self, targets: Targets, user_number: int, silent: str, request_age_s: float) -> str | None:
        """Return the node for a request that is still connecting to ``silent``, which may be the same one. Round-robin
        gives each node one turn: if all are slow to connect, the last one gets the request's remaining time."""
        if self._pinned:
            return self.choose(targets, user_number)
        if request_age_s >= len(targets.nodes) * CONNECT_PATIENCE_S:
            return silent
        node = self.choose(targets, user_number)
        return self.choose(targets, user_number) if node == silent else node

    def would_use(self, targets: Targets, user_number: int, node: str) -> bool:
        """Return whether the user's requests could go to this node."""
        return not self._pinned or self.choose(targets, user_number) == node

    def time_left_s(self, node: str) -> float:
        """Return the seconds until the node is dropped and its requests are cut off; infinity if no drop is pending."""
        left_s = self._drop_at.get(node, inf) - self._clock()
        return left_s if left_s > 0 else inf

    def on_failure(self, node: str, cause: Cause, sent_at: float, ping: Callable[[str], bool]) -> None:
        """Drop a node that did not respond, and ping it until it responds. ``ping`` blocks, and returns success."""
        if cause not in NO_RESPONSE_CAUSES:
            return
        if node not in self._drop_at:
            self._pings.spawn(self._ping_until_back, node, ping)
        drop_at = sent_at + self._keepalive_s if cause is Cause.TIMEOUT else sent_at
        self._drop_at[node] = min(drop_at, self._drop_at.get(node, inf))

    def stop(self) -> None:
        self._pings.kill(block=False)

    def _ping_until_back(self, node: str, ping: Callable[[str], bool]) -> None:
        while not ping(node):
            gevent.sleep(PING_EVERY_S)
        del self._drop_at[node]
