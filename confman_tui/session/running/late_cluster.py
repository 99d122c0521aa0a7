"""Connects a dashboard that has given up on its cluster, once that appears.

It tries again only after a change, so that a lasting error, such as a refused API key, stays on the screen."""

import asyncio
from collections.abc import Callable
from contextlib import suppress

from confman_tui.cluster.states import ClusterView, NodeState
from confman_tui.core.errors import ClusterError, ConfmanTuiError
from confman_tui.observer.client import ObserverStartError
from confman_tui.session.cluster_access.connect_errors import LeaderNotSeenError, SearchStoppedError
from confman_tui.session.cluster_access.identify import find_cluster
from confman_tui.session.running.activities import Activity, ActivityRunner
from confman_tui.session.session import Session
from confman_tui.session.watch.watching import WatchSession

_CHECK_EVERY_S = 0.25
_SEARCH_EVERY_S = 5.0


async def connect_when_cluster_appears(session: Session, activities: ActivityRunner, connect: Activity) -> None:
    """Runs until it is cancelled, or the session has its cluster."""
    if not session.interactive:
        return
    await _retry_until_open(session, activities, connect)
    if isinstance(session, WatchSession):  # which opens without any response
        await session.wait_for_other_system()
        if not (activities.busy or session.stops.exiting.is_set()):
            session.prepare_to_reopen()
            activities.begin(connect)
            await _retry_until_open(session, activities, connect)


async def _retry_until_open(session: Session, activities: ActivityRunner, connect: Activity) -> None:
    """A search that the user has stopped stays stopped, since connecting may seed."""
    error = None

    def is_still_offline() -> bool:
        return activities.connect_error is error and not session.stops.exiting.is_set()

    while not session.is_open:
        await asyncio.sleep(_CHECK_EVERY_S)
        error = activities.connect_error
        if not isinstance(error, ClusterError) or isinstance(error, SearchStoppedError) or session.uses_local_cluster:
            continue
        if session.connection is None or isinstance(error, ObserverStartError):
            await _wait_until_identified(session, is_still_offline)
        else:
            await _wait_for_new_signs(session, is_still_offline, saw_none=isinstance(error, LeaderNotSeenError))
        if is_still_offline():
            activities.begin(connect)


async def _wait_until_identified(session: Session, is_still_offline: Callable[[], bool]) -> None:
    """Search for a cluster that nothing polls: the polling process did not start, or the system is unknown, as behind
    a load balancer without nodes."""
    await asyncio.sleep(_SEARCH_EVERY_S)
    while is_still_offline():
        with suppress(ConfmanTuiError):
            await find_cluster(session.settings)
            return
        await asyncio.sleep(_SEARCH_EVERY_S)


async def _wait_for_new_signs(session: Session, is_still_offline: Callable[[], bool], *, saw_none: bool) -> None:
    monitor = session.cluster.monitor
    earlier = set() if saw_none else _signs_of_cluster(monitor.view)
    while is_still_offline():
        signs = _signs_of_cluster(monitor.view)
        if signs and signs != earlier:
            return
        earlier = signs
        await asyncio.sleep(_CHECK_EVERY_S)


def _signs_of_cluster(view: ClusterView) -> set[NodeState]:
    """Return whether a node leads, and whether one responds with an error, or as another system than assumed."""
    signs = {node.state for node in view.nodes} & {NodeState.UNKNOWN_SYSTEM, NodeState.SERVER_ERROR}
    return signs if view.write_endpoint is None else signs | {NodeState.LEADER}
