"""Starts the demo cluster or a launched one, and identifies its nodes."""

import asyncio
import math
from collections.abc import Callable
from dataclasses import replace
from typing import NamedTuple

from confman_tui.clients.addresses import port_of
from confman_tui.clients.node_names import numbered_name
from confman_tui.core.errors import UsageError
from confman_tui.core.secret import Secret
from confman_tui.faults.control import LocalClusterControl
from confman_tui.session.cluster_access.identify import IdentifiedCluster, find_cluster
from confman_tui.settings import Settings
from confman_tui.systems import CONFMAN, CONFMANS_ACCESS

MakeLocalCluster = Callable[[Settings], LocalClusterControl]
"""Creates the local cluster without starting it; raises UsageError. Passed in, so that only `cli` imports it."""

DEMO_READY_TIMEOUT_S = 6.0
"""How long to wait for the demo cluster before polling anyway."""
STOP_CHECK_INTERVAL_S = 0.3


class StartedLocalCluster(NamedTuple):
    processes: LocalClusterControl
    found: IdentifiedCluster
    settings: Settings
    """With the API key that the cluster has issued, if any."""

    @property
    def other_ports_text(self) -> str:
        """A sentence if Confman's usual ports were wanted but taken, else ""."""
        is_elsewhere = self.found.access == CONFMANS_ACCESS and port_of(self.found.nodes[0]) != CONFMAN.facts.ports[0]
        if self.settings.demo_ports is not None or not is_elsewhere:
            return ""
        ports = ", ".join(str(port_of(node)) for node in self.found.nodes)
        return f"the usual ports are taken, so the demo cluster listens on {ports}"


def chosen_node_names(settings: Settings, local_cluster: LocalClusterControl | None) -> dict[str, str]:
    """Return, by base URL, the names of the nodes whose ports this program chose. Such a port means nothing to the
    user, and is another one at the next start. Confman's usual ports and those of ``--demo-ports`` need no name."""
    if local_cluster is None or settings.demo_ports:
        return {}
    if settings.demo_ports is None and port_of(local_cluster.urls[0]) == CONFMAN.facts.ports[0]:
        return {}
    return {url: numbered_name(number) for number, url in enumerate(local_cluster.urls, 1)}


async def start_and_identify(
    make_local_cluster: MakeLocalCluster, settings: Settings, stop: asyncio.Event
) -> StartedLocalCluster:
    """Raises as `start_local_cluster` and `find_cluster` do, and then leaves no process running."""
    processes = await start_local_cluster(make_local_cluster, settings, stop)
    if processes.issued_api_key:
        settings = replace(settings, api_key=Secret(processes.issued_api_key))
    try:
        return StartedLocalCluster(processes, await find_cluster(settings, processes.urls), settings)
    except BaseException:
        processes.stop()
        raise


async def start_local_cluster(
    make_local_cluster: MakeLocalCluster, settings: Settings, stop: asyncio.Event
) -> LocalClusterControl:
    """Start the local cluster; wait until it is ready or stopped. Raises UsageError for an unusable port or folder."""
    try:
        return await _start_local_cluster(make_local_cluster, settings, stop)
    except UsageError:
        if settings.demo_ports:
            raise
        # Another program may have taken a port just after it was seen free. Choosing anew avoids it.
        return await _start_local_cluster(make_local_cluster, settings, stop)


async def _start_local_cluster(
    make_local_cluster: MakeLocalCluster, settings: Settings, stop: asyncio.Event
) -> LocalClusterControl:
    local_cluster = await asyncio.to_thread(make_local_cluster, settings)
    try:
        await asyncio.to_thread(local_cluster.start)
        # Polls begin once its nodes respond, since refused connections during their start are expected.
        # A launch has a time limit of its own, after which `wait_ready` raises.
        ends = asyncio.get_running_loop().time() + (math.inf if settings.launch_spec else DEMO_READY_TIMEOUT_S)
        while not stop.is_set() and (left := ends - asyncio.get_running_loop().time()) > 0:
            if await asyncio.to_thread(local_cluster.wait_ready, min(left, STOP_CHECK_INTERVAL_S)):
                break
    except BaseException:
        local_cluster.stop()
        raise
    return local_cluster
