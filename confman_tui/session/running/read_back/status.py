"""Tells a run's `Patience` how far each node has caught up, from the polls, our own faults and the applied indexes."""

import asyncio
from collections.abc import Collection, Mapping
from contextlib import suppress
from dataclasses import replace
from math import ceil, inf

from confman_tui.checks.durability.applied_indexes import AppliedIndexes
from confman_tui.checks.durability.patience import CatchUp, CatchUpStatus, NodeStanding
from confman_tui.checks.durability.replicas import ReplicaReader
from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.cluster.caught_up import GIVE_UP_AFTER_DOWN_S, CatchUpTracker, LaggingNode, nodes_to_wait_for
from confman_tui.cluster.states import ClusterView, NodeState
from confman_tui.core.text.numbers import name_list
from confman_tui.session.events import Phase
from confman_tui.session.session import Session
from confman_tui.session.shutdown_deadline import STALL_TIMEOUT_S
from confman_tui.settings.faults.kinds import ALL_FAULTS

_WAIT_ON_QUIT_S = STALL_TIMEOUT_S / 2
"""How long nodes that are behind are waited for if the user has quit."""
_INDEXES_VALID_S = 0.05
"""Concurrent readers share the indexes that were requested this recently."""
_QUIET_WAIT_S = 0.5
"""A shorter wait is not announced."""


class MonitoredStatus(CatchUpStatus):
    def __init__(self, session: Session, replicas: ReplicaReader, run_began: float) -> None:
        self.phase_text = ""
        """What is being read, to be shown again after a wait."""
        self.nodes_read: Collection[str] = ()
        self._session = session
        self._cluster = session.cluster
        self._monitor = session.cluster.monitor
        self._replicas = replicas
        self._run_began = run_began
        self._began = session.clock()
        self._tracker = CatchUpTracker()
        self._lagging: dict[str, LaggingNode] = {}
        self._indexes = AppliedIndexes(may_skip_entries=self._monitor.facts.is_plugin)
        self._indexes_lock = asyncio.Lock()
        self._indexes_at = -inf
        self._reporting_nodes: Collection[str] = ()
        self._unready_copies: dict[str, NodeStanding] = {}
        self._waiting_since: float | None = None
        self._announced = ""

    async def unready_nodes(self) -> dict[str, NodeStanding]:
        """Return the nodes that the polls show behind, and those whose own copy is, where a read would not wait."""
        if self._replicas.copies_may_lag:
            with suppress(StoppedError):
                await unless_stopped(self._find_unready_copies(), self._session.stops.verification, 0.0)
        return self._unless_user_quit(self._unready_copies | self._behind_in_polls())

    async def _find_unready_copies(self) -> None:
        await self._request_indexes()
        self._unready_copies = {}
        for node in self._monitor.view.readable:
            standing = self._indexes.standing_before_reading(node)
            if node not in self._reporting_nodes:
                standing = NodeStanding(CatchUp.BEHIND, "its applied index is unknown")
            if standing.why_behind and node not in self._monitor.membership.proxies:
                self._unready_copies[node] = standing

    def must_skip(self, node: str) -> bool:
        """Return whether one of the `unready_nodes` is not to be read. The others may still have the data."""
        if node in self._unready_copies:
            return True
        return not self._lagging[node].responds or node in self._left_down(self._monitor.view)

    async def standings(self, nodes: Collection[str]) -> dict[str, NodeStanding]:
        await self._request_indexes(right_nodes=set(self.nodes_read) - set(nodes))
        behind = self._behind_in_polls()
        return self._unless_user_quit({node: behind.get(node) or self._standing_by_index(node) for node in nodes})

    def _standing_by_index(self, node: str) -> NodeStanding:
        if self._cluster.is_imitation:  # its read barrier compares the indexes, which its status leaves out
            return NodeStanding(CatchUp.CONFIRMED)
        standing = self._indexes.standing(node)
        leader = self._monitor.view.write_endpoint
        if standing.catch_up is CatchUp.CONFIRMED and leader is not None and not self._replicas.reads_own_copies:
            return self._indexes.standing(leader)  # the node may have served the leader's copy
        return standing

    async def _request_indexes(self, right_nodes: Collection[str] = ()) -> None:
        async with self._indexes_lock:
            if self._session.clock() - self._indexes_at < _INDEXES_VALID_S:
                return
            view = self._monitor.view
            reports = await self._replicas.request_indexes(set(view.responding) - self._left_down(view))
            self._indexes.record(reports, view.leader, right_nodes)
            self._reporting_nodes = reports.keys()
            self._indexes_at = self._session.clock()

    def _behind_in_polls(self) -> dict[str, NodeStanding]:
        view = self._monitor.view
        undone_at = {fault.node: fault.at for fault in self._cluster.incidents.faults if fault.kind not in ALL_FAULTS}
        lagging_nodes = self._tracker.lagging_nodes(view, undone_at)
        self._lagging = {lagging.node: lagging for lagging in lagging_nodes}
        denying = {
            lagging.node
            for lagging in lagging_nodes
            if view.node(lagging.node).state is NodeState.DENIED and view.at - lagging.since > GIVE_UP_AFTER_DOWN_S
        }
        given_up = self._left_down(view) | denying
        wait_s = self._session.settings.wait_s
        awaited = nodes_to_wait_for(lagging_nodes, view.membership, given_up, view.at, wait_s, self._run_began)
        return {
            lagging.node: NodeStanding(
                CatchUp.BEHIND, lagging.describe(view.at, self._began), lagging in awaited, view.at - lagging.since
            )
            for lagging in lagging_nodes
        }

    def _left_down(self, view: ClusterView) -> set[str]:
        """Return the nodes with an active fault, and our own nodes that have crashed. A killed or paused node that
        responds was revived by someone else."""
        nodes = set(self._cluster.local_cluster.ended if self._cluster.local_cluster is not None else ())
        for fault in self._cluster.incidents.injector.active_faults():
            if fault.peer and view.leader in fault.nodes:
                nodes.update(node for node in fault.nodes if node != view.leader)
            if fault.kind.removes_node and (fault.kind.affects_links or fault.node not in view.responding):
                nodes.add(fault.node)
        return nodes

    def _unless_user_quit(self, standings: dict[str, NodeStanding]) -> dict[str, NodeStanding]:
        """Give up on the nodes that are behind soon after the user has quit. What they lack then proves nothing."""
        if not self._session.stops.user_quit.is_set() or self._session.clock() - self._began < _WAIT_ON_QUIT_S:
            return standings
        return {node: replace(standing, may_recover=False) for node, standing in standings.items()}

    def on_response(self) -> None:
        self._session.final_checks.note_progress()

    def on_waiting(self, seconds_left: Mapping[str, float]) -> None:
        session = self._session
        if not seconds_left:
            if self._announced:
                session.report_phase(Phase.VERIFYING, self.phase_text)
            self._announced = ""
            self._waiting_since = None
            return
        session.final_checks.note_progress()  # the wait has a limit, so it is not a stall
        self._waiting_since = self._waiting_since or session.clock()
        text = name_list(f"{session.node_names(node)} ({self._why_awaited(node)})" for node in seconds_left)
        if text != self._announced and session.clock() - self._waiting_since >= _QUIET_WAIT_S:
            self._announced = text
            session.report_phase(Phase.VERIFYING, f"waiting for {text}, up to {ceil(max(seconds_left.values()))} s")

    def _why_awaited(self, node: str) -> str:
        if node in self._lagging:
            return self._lagging[node].why
        return "not caught up" if node in self._unready_copies else "lacks data"
