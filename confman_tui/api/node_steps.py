"""A test's own steps on a cluster: asking for the leader, and killing, pausing and restarting one node."""

import asyncio
from collections.abc import Callable, Coroutine
from dataclasses import replace
from typing import Any

from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.cluster.injected_fault import BY_USER
from confman_tui.cluster.states import ClusterView, NodeState
from confman_tui.core.errors import EXIT_UNAVAILABLE, ClusterError, ConfmanTuiError, UsageError
from confman_tui.core.event_loop import report_error_of_callback
from confman_tui.core.supervision import start_thread
from confman_tui.faults import report
from confman_tui.faults.confirmation import check_possible_targets, confirmation_required_error, require_way_back
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.lifecycle import MAX_HOLD_UP_S, FaultCycle, FaultDuration
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.session.monitors.fault_tracker import COMMAND_LIMIT_S
from confman_tui.session.opening import connect
from confman_tui.session.watch.watching import WatchSession
from confman_tui.settings import Settings
from confman_tui.settings.command_table import STATUS
from confman_tui.settings.faults.kinds import UNDONE_BY, FaultKind

Step = Callable[[ClusterConnection, Settings, str], Coroutine[Any, Any, str]]
"""Takes the cluster, the settings and the caller's name for a node; returns the node's URL."""


class NodeSteps:
    """Runs steps in a read-only session on a thread of its own. The session stays open while one of its faults is
    active, so that later steps know of the fault and it is undone at the end."""

    def __init__(self, make_local_cluster: MakeLocalCluster) -> None:
        self._make_local_cluster = make_local_cluster
        self._loop: asyncio.AbstractEventLoop | None = None
        self._session: WatchSession | None = None
        self._step: asyncio.Task[Any] | None = None

    def run(self, step: Step, settings: Settings, target: str) -> str:
        """Run a step and wait for it. Raises UsageError if a fault is refused, and otherwise ConfmanTuiError."""
        return self._wait_for(self._run(step, settings, target))

    def close(self) -> None:
        """End the step in progress, and undo the faults."""
        if self._loop is not None:
            self._wait_for(self._cancel_step_and_close())

    def _wait_for[T](self, work: Coroutine[Any, Any, T]) -> T:
        if self._loop is None:
            self._loop = asyncio.new_event_loop()
            self._loop.set_exception_handler(report_error_of_callback)
            start_thread(self._loop.run_forever, name="steps")
        return asyncio.run_coroutine_threadsafe(work, self._loop).result()

    async def _run(self, step: Step, settings: Settings, target: str) -> str:
        self._step = asyncio.current_task()
        try:
            if self._session is None:
                self._session = WatchSession(
                    replace(settings, command=STATUS), lambda event: None, self._make_local_cluster
                )
                await connect(self._session, start_local=settings.demo)
            return await step(self._session.cluster, settings, target)
        except FaultRefusedError as error:
            raise UsageError(str(error)) from None
        finally:
            cluster = self._session.connection if self._session is not None else None
            if cluster is None or not cluster.incidents.fault_tracker.log.unrecovered():
                await self._close_session()

    async def _cancel_step_and_close(self) -> None:
        if self._step is not None and self._step.cancel():
            await asyncio.wait([self._step])
        await self._close_session()

    async def _close_session(self) -> None:
        session = self._session
        self._session = None
        if session is not None:
            await session.close()


async def _find_leader(cluster: ClusterConnection, settings: Settings, target: str = "") -> str:
    monitor = cluster.monitor
    await monitor.wait_for(lambda view: _working_leader(view) is not None, settings.wait_s)
    if (leader := _working_leader(monitor.view)) is None:
        raise ClusterError(monitor.describe_missing_leader(settings.wait_s))
    return leader


def _working_leader(view: ClusterView) -> str | None:
    """Return the leader, unless it has stopped responding and the others have yet to notice."""
    return view.leader if view.leader in view.ready or view.leader_has_no_endpoint else None


async def _resolve(cluster: ClusterConnection, settings: Settings, target: str) -> str:
    """Return the URL of ``leader``, of ``follower``, or of the node with this URL."""
    if target not in ("leader", "follower"):
        return target.rstrip("/")
    leader = await _find_leader(cluster, settings)
    if target == "leader":
        return leader
    monitor = cluster.monitor
    await monitor.wait_for_conclusive_health()
    # just after an election, the others may not have heard from the new leader
    await monitor.wait_for(lambda view: bool(_followers(view)) or set(view.responding) <= {leader}, settings.wait_s)
    if followers := _followers(monitor.view):
        return followers[0]
    raise UsageError(f"there is no follower: {monitor.describe_cluster_state()}")


def _followers(view: ClusterView) -> list[str]:
    return [node.node for node in view.nodes if node.state is NodeState.FOLLOWER]


async def _inject(
    cluster: ClusterConnection, settings: Settings, kind: FaultKind, node: str, *, is_for_restart: bool = False
) -> FaultCycle:
    """Inject a fault under the quorum check, and wait until its effect is seen. A node that is ended only for its
    restart must have a way back, and is started even if this program ends first."""
    tracker = cluster.incidents.fault_tracker
    if tracker.injector.fault_methods.injects_by_command and not settings.yes:
        preview = await asyncio.to_thread(tracker.injector.preview, kind, node)
        raise confirmation_required_error("This step", preview.commands, "yes=True")
    await _find_leader(cluster, settings)
    await cluster.monitor.wait_for_conclusive_health()
    await asyncio.to_thread(check_possible_targets, tracker.injector, kind, [node])
    time_limit = None
    if is_for_restart:
        await asyncio.to_thread(require_way_back, tracker.injector, kind, [node])
        time_limit = FaultDuration(MAX_HOLD_UP_S, is_renewed=True)
    await tracker.prepare(kind, node, [node], by=BY_USER)
    tracker.inject(kind, node, BY_USER, time_limit=time_limit)
    cycle = tracker.log.cycles[-1]
    await cluster.monitor.wait_for(lambda view: not cycle.effect_pending, COMMAND_LIMIT_S)
    if cycle.effect_at is None:
        raise ClusterError(report.without_effect(cycle).sentence(NO_NAMES))
    await cluster.monitor.wait_for(lambda view: node not in view.responding, settings.wait_s)
    return cycle


async def _kill(cluster: ClusterConnection, settings: Settings, target: str) -> str:
    return (await _inject(cluster, settings, FaultKind.KILL, await _resolve(cluster, settings, target))).node


async def _pause(cluster: ClusterConnection, settings: Settings, target: str) -> str:
    return (await _inject(cluster, settings, FaultKind.PAUSE, await _resolve(cluster, settings, target))).node


async def _restart(cluster: ClusterConnection, settings: Settings, target: str) -> str:
    """Bring back a node that is killed or paused, or stop and start one that runs; wait until it has recovered."""
    node = await _resolve(cluster, settings, target)
    tracker = cluster.incidents.fault_tracker
    cycles = list(tracker.log.awaiting_undo(node))
    if (
        not cycles and cluster.local_cluster is not None and node in cluster.local_cluster.ended
    ):  # it crashed, or a run left it down
        tracker.inject(FaultKind.RESTART, node, BY_USER)
        if not await cluster.monitor.wait_for(lambda view: node in view.ready, settings.wait_s):
            raise _not_recovered_error(f"{node} did not come back: {cluster.monitor.describe_cluster_state()}")
        return node
    cycles = cycles or [await _stop_running_node(cluster, settings, node)]
    for cycle in reversed(cycles):
        await _undo(cluster, settings, cycle)
    return node


async def _stop_running_node(cluster: ClusterConnection, settings: Settings, node: str) -> FaultCycle:
    methods = cluster.incidents.injector.fault_methods
    kind = FaultKind.KILL if methods.why_unsupported(FaultKind.STOP) else FaultKind.STOP
    if why := methods.why_flags_are_missing(methods.with_restart_command(kind)):
        raise UsageError(why)
    return await _inject(cluster, settings, kind, node, is_for_restart=True)


async def _undo(cluster: ClusterConnection, settings: Settings, cycle: FaultCycle) -> None:
    monitor = cluster.monitor
    await monitor.wait_for(lambda view: cycle.can_undo or not cycle.needs_undo, COMMAND_LIMIT_S)
    if cycle.needs_undo:
        cluster.incidents.fault_tracker.inject(UNDONE_BY[cycle.fault.kind], cycle.node, BY_USER, by_key=True)
    await monitor.wait_for(
        lambda view: not cycle.open or report.failed_to_recover(cycle), COMMAND_LIMIT_S + settings.wait_s
    )
    if cycle.open:
        left_down = report.left_down(cycle, cluster.incidents.injector.recovery_advice)
        raise _not_recovered_error(left_down.sentence(NO_NAMES))


def _not_recovered_error(text: str) -> ConfmanTuiError:
    error = ConfmanTuiError(text)
    error.exit_code = EXIT_UNAVAILABLE
    return error


STEPS: dict[str, Step] = {"leader": _find_leader, "kill": _kill, "pause": _pause, "restart": _restart}
