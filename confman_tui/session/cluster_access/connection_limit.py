"""Keeps a run below a node's limit of connections per client address; exceeding it would lock out other local programs.
A timed-out request counts until the node finishes it, so a stalled user can occupy several connections."""

import asyncio
import contextlib
from collections.abc import Sequence
from math import ceil

import msgspec

from confman_tui.clients.client import ClusterClient
from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.measurement.plan import RunPlan
from confman_tui.settings.scenarios import ReadRouting, Routing

RESERVED_CONNECTIONS = 30
"""Connections left free for polls, seeding, verification and other programs."""
RESERVED_IN_STALL = 80
"""Connections left free during a stall, when probe writes hang."""
LEADER_STALL_DURATION_S = 24.0
"""How long requests hang behind a paused leader, with Consul's default timing."""
STATUS_TIMEOUT_S = 2.0


class ConnectionLimit(msgspec.Struct, frozen=True):
    """The lowest limit of connections per client address among the nodes, and the setting that defines it."""

    connections: int
    setting: str

    @classmethod
    async def read(cls, client: ClusterClient, nodes: Sequence[str], override: int | None) -> ConnectionLimit | None:
        """Return ``override`` (``--max-connections``), else the lowest limit that the nodes report, else None."""
        if override is not None:
            return cls(override, "--max-connections")
        setting = client.system.facts.connection_limit_setting
        limits: list[int] = []

        async def read_limit(node: str) -> None:
            with contextlib.suppress(ClusterError, TimeoutError):
                async with asyncio.timeout(STATUS_TIMEOUT_S):
                    if (limit := (await client.status(node)).connection_limit) is not None:
                        limits.append(limit)

        if setting:
            await asyncio.gather(*map(read_limit, nodes))
        lowest = min(filter(None, limits or [client.system.facts.connection_limit]), default=0)
        return cls(lowest, setting) if lowest else None

    def __str__(self) -> str:
        return f"{self.connections} connections from one address ({self.setting})"

    def safe_users(self, request_timeout_s: float, stream_connections: int) -> int:
        """Return how many users can send to one node without exceeding the limit, even while the leader hangs."""
        available = max(self.connections - RESERVED_IN_STALL - stream_connections, 30)
        per_user = ceil(LEADER_STALL_DURATION_S / request_timeout_s)
        return max(1, available // per_user)

    def check(self, plan: RunPlan, nodes: int, *, stalls: bool, stream_connections: int = 0) -> str:
        """Raise UsageError if the run exceeds the limit. Return a warning if it would exceed it only with a hung
        leader, else "". ``nodes`` is the number of nodes under load, ``stalls`` is whether the run pauses or isolates a
        node, and ``stream_connections`` is the number of connections that watchers and leases need per node."""
        # Users of a node that fails move to the others.
        shared_by = max(1, nodes - 1) if _each_user_sticks_to_one_node(plan) else 1
        safe = shared_by * self.safe_users(plan.request_timeout_s, stream_connections)
        max_users = safe if stalls else shared_by * max(1, self.connections - RESERVED_CONNECTIONS - stream_connections)
        if stream_connections and stream_connections + RESERVED_CONNECTIONS >= self.connections:
            raise UsageError(
                f"watchers and leases need {stream_connections} connections, too many for a node's limit of {self}"
            )
        if plan.users > max_users:
            raise UsageError(
                f"{plan.users:,} users would exceed a node's limit of {self}{' during the fault' if stalls else ''} "
                f"and lock out other clients on this machine: use at most {max_users:,}, or raise the limit"
            )
        if plan.users > safe:
            return f"if the leader stalls, more than {safe:,} users can exceed a node's limit of {self}"
        return ""


def _each_user_sticks_to_one_node(plan: RunPlan) -> bool:
    writes_stick = plan.write_share <= 0 or plan.writes_to is ReadRouting.ALL
    reads_stick = plan.write_share >= 1 or plan.reads is ReadRouting.ALL
    return plan.routing is not Routing.ROUND_ROBIN and writes_stick and reads_stick
