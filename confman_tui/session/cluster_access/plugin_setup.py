"""Loads the configured system, rejects settings that its plug-in doesn't support, and runs the plug-in's setup.

A *plug-in* is Python code that tells this program how to talk to a store. `find_cluster` calls `run_setup` and
`try_reads` before any node is polled. Both return options, which are added to the name by which the system is loaded.
"""

import asyncio
from collections.abc import Mapping, Sequence

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import RETRYABLE, NotReplicatedError, RedirectedAwayError, RejectedError
from confman_tui.cluster.discovery import BALANCER_PROBES
from confman_tui.core.clock import now
from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.core.event_loop import successes_of
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.settings import Settings
from confman_tui.settings.command_table import CLEAN
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import Status, System
from confman_tui.systems.plugins.adapter import PluginSystem
from confman_tui.systems.plugins.guard import PluginCallError
from confman_tui.systems.registry import LEADER_ONLY, reference

_SETUP_RETRY_INTERVAL_S = 0.25


def configured_system(name: str, settings: Settings) -> System:
    """Load a system with the user's options. Raises UsageError if that fails or a setting is unsupported."""
    system = SYSTEMS[reference(name, dict(settings.system_options))]
    if isinstance(system, PluginSystem):
        title = system.facts.title
        if settings.namespaces:
            raise UsageError(f"--namespace is not available for {title}: only keys that begin with bench- are read")
        if (settings.traits.removes_leftovers or settings.no_cleanup) and not system.facts.lists_keys:
            needs = "--no-cleanup" if settings.no_cleanup else CLEAN
            raise UsageError(f"{needs} needs a plug-in with `keys`: without it, {title}'s leftovers can't be found")
    return system


async def run_setup(client: ClusterClient, nodes: Sequence[str], settings: Settings) -> dict[str, str]:
    """Run `Plugin.setup` and return the options that it detected. Commands that write retry for up to ``--wait``
    seconds until a node responds; other commands try each node once.

    A command that writes needs the setup to succeed, so any error that a retry can't fix ends the command. A command
    that only monitors must also show a broken cluster, so it goes on without options. It ends only if the plug-in
    raises `PluginError` on purpose.

    If the only endpoint responds that it can't serve, it may be a load balancer that has picked a bad member, such as a
    sealed Vault. A command that only monitors then tries more connections to that endpoint.
    """
    system, writing = client.system, not settings.traits.only_monitors
    if not (nodes and isinstance(system, PluginSystem) and system.guard.supports("setup")):
        return {}
    deadline, unavailable = now() + settings.wait_s, False
    while True:
        for node in nodes:
            try:
                return await client.run_plugin_method(node, "setup", _detected_options, writing)
            except PluginCallError as error:
                if error.intended or writing:
                    raise UsageError(str(error)) from None
            except ClusterError as error:
                unavailable = isinstance(error, NotReplicatedError)
                if writing and (not isinstance(error, RETRYABLE) or (node == nodes[-1] and now() > deadline)):
                    raise
        if not writing:
            return await _setup_through_balancer(client, nodes[0]) if unavailable and len(nodes) == 1 else {}
        await asyncio.sleep(_SETUP_RETRY_INTERVAL_S)


async def _setup_through_balancer(client: ClusterClient, node: str) -> dict[str, str]:
    """Run the read-only setup over several connections, which a load balancer may give to members that serve."""
    tries = (client.run_plugin_method(node, "setup", _detected_options, False) for _ in range(BALANCER_PROBES))
    return next((options for options in await successes_of(tries) if isinstance(options, dict)), {})


def _detected_options(detected: Mapping[str, object] | None) -> dict[str, str]:
    return {key: str(value) for key, value in (detected or {}).items()}


async def try_reads(client: ClusterClient, nodes: Sequence[str], timeout_s: float) -> dict[str, str]:
    """Read a missing key through each node with a user's plug-in. Return the option `LEADER_ONLY` if the leader serves
    the read and every follower that responds declines it. Raises PluginCallError for a mistake in the plug-in.

    Some stores serve reads only on the leader. With `LEADER_ONLY`, such a store is read there, so that its followers'
    refusals are not taken for failures. The option needs evidence from both roles: if n1 leads and serves the read, n2
    declines it and n3 times out, the option is set. If n3 serves the read too, or no follower responds, it is not set.
    """
    system = client.system
    if not isinstance(system, PluginSystem) or system.facts.name in SYSTEMS:
        return {}
    statuses = await asyncio.gather(*(_status_of(client, node, timeout_s) for node in nodes))
    responding = {node: status for node, status in zip(nodes, statuses, strict=True) if status is not None}
    # Some stores report only whether a node leads. Their followers count as ready as soon as some node leads.
    has_only_roles = any(status.leads and status.has_only_role for status in responding.values())
    ready = [node for node, status in responding.items() if status.ready or (has_only_roles and status.has_only_role)]
    served = await asyncio.gather(*(_serves_read(client, node, timeout_s) for node in ready))
    # Each pair is (the node leads, the node serves the read).
    found = {(responding[node].leads, serves) for node, serves in zip(ready, served, strict=True) if serves is not None}
    leader_only = found == {(True, True), (False, False)} and not system.facts.any_node_writes
    return {LEADER_ONLY: "yes"} if leader_only else {}


async def _status_of(client: ClusterClient, node: str, timeout_s: float) -> Status | None:
    try:
        async with asyncio.timeout(timeout_s):
            return await client.status(node)
    except PluginCallError:
        raise
    except ClusterError, TimeoutError:
        return None


async def _serves_read(client: ClusterClient, node: str, timeout_s: float) -> bool | None:
    """Return whether the node serves a read or declines it; None if its response shows neither."""
    try:
        async with asyncio.timeout(timeout_s):
            await client.get_entry(node, PROBE_NAMESPACE, "key-none")
    except NotReplicatedError, RejectedError, RedirectedAwayError:
        return False
    except PluginCallError:
        raise
    except ClusterError, TimeoutError:
        return None
    return True
