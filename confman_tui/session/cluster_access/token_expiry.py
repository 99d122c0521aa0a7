"""Warns before a run that outlasts its token, on systems that tell the token's lifetime."""

import asyncio
import time
from collections.abc import Sequence

from confman_tui.clients.client import ClusterClient
from confman_tui.core.errors import ClusterError
from confman_tui.measurement.plan import RunPlan
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.systems.interface import ExpiresTokens, Meaning
from confman_tui.systems.plugins.adapter import PluginSystem
from confman_tui.systems.plugins.guard import PluginCallError

_OVERHEAD_S = 30.0
"""The time allowed for seeding, read-back and cleanup, which need the token too."""
_OPEN_ENDED_S = 900.0
"""How long a run without a duration, such as a drill, is assumed to last."""
_TIMEOUT_S = 5.0


async def expiry_warning(cluster: ClusterConnection, plans: Sequence[RunPlan]) -> str:
    """Return a warning if the token expires before these runs and their cleanup have ended, else an empty string."""
    node = cluster.monitor.view.write_endpoint
    left_s = await _token_ttl_s(cluster.client, node) if cluster.api_key and node else None
    load_s = sum(plan.warmup_s + (plan.duration_s or _OPEN_ENDED_S) for plan in plans)
    if left_s is None or left_s > load_s + _OVERHEAD_S:
        return ""
    load = (
        f"the load alone takes {load_s:.0f} s" if all(plan.duration_s for plan in plans) else "the run may take longer"
    )
    return (
        f"the token expires in {max(0.0, left_s):.0f} s, and {load}: after that, requests are denied, writes can't be "
        "read back and keys stay on the cluster; use a token that lasts longer"
    )


async def _token_ttl_s(client: ClusterClient, node: str) -> float | None:
    """Return the seconds until the token expires; None if it does not, or that is unknown."""
    system = client.system
    try:
        async with asyncio.timeout(_TIMEOUT_S):
            if isinstance(system, PluginSystem) and system.guard.supports("token_ttl"):
                return await client.run_plugin_method(node, "token_ttl", lambda ttl: ttl if ttl is None else float(ttl))
            if isinstance(system, ExpiresTokens):
                response = await client.invoke(node, system.token_request)
                expiry = system.token_expiry(response.body) if response.outcome.meaning is Meaning.DONE else None
                return None if expiry is None else expiry - time.time()
    except PluginCallError:
        raise
    except ClusterError, ValueError, TypeError, TimeoutError:  # the token may not look itself up
        pass
    return None
