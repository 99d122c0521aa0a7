"""`RunReadBack`: what the checks of one run's keys, counters and claim share, so that each node is waited for once."""

from __future__ import annotations

from dataclasses import dataclass

from confman_tui.checks.durability.node_reader import NodeReader
from confman_tui.checks.durability.patience import Patience
from confman_tui.checks.durability.replicas import ReplicaReader
from confman_tui.cluster.membership import RaftMember
from confman_tui.history.write_verdict import UnreadNode
from confman_tui.load.run_model import RunOutcome
from confman_tui.session.events import Phase
from confman_tui.session.running.read_back.status import MonitoredStatus
from confman_tui.session.session import Session


@dataclass(frozen=True, slots=True)
class ReadBackSources:
    """The ``nodes`` to read from, those that are ``absent`` (down, cut off or behind), and the members that have no
    readable endpoint."""

    nodes: list[str]
    absent: tuple[UnreadNode, ...]
    unreadable_members: list[RaftMember]

    @property
    def node_count(self) -> int:
        return len(self.nodes) + len(self.absent)


class RunReadBack:
    def __init__(self, session: Session, outcome: RunOutcome) -> None:
        cluster = session.cluster
        self._session = session
        self.replicas = ReplicaReader(cluster.client, lambda: cluster.monitor.view.write_endpoint)
        self._status = MonitoredStatus(session, self.replicas, outcome.started)
        # The last faults are undone after the load.
        undisturbed_since = max([outcome.ended, *(fault.at for fault in cluster.incidents.faults)])
        waited_s = session.clock() - undisturbed_since
        self.patience = Patience(
            self._status, session.stop_verifying, wait_s=session.settings.wait_s, waited_s=waited_s
        )
        self.sources = self._sources_without(())
        self._has_begun = False

    async def begin(self, subject: str) -> None:
        """Announce what is read next. The first call waits for lagging nodes, and decides the `sources`."""
        self._status.phase_text = subject
        self._session.report_phase(Phase.VERIFYING, subject)
        if self._has_begun:
            return
        self._has_begun = True
        unready = await self.patience.wait_until_ready()
        absent = tuple(UnreadNode(node, unready[node].why_behind) for node in unready if self._status.must_skip(node))
        self.sources = self._sources_without(absent)
        self._status.nodes_read = self.sources.nodes

    def node_reader(self, value_bytes: int) -> NodeReader:
        return NodeReader(self.replicas, self.sources.nodes, value_bytes, self.patience.stop, self.patience)

    def _sources_without(self, absent: tuple[UnreadNode, ...]) -> ReadBackSources:
        view = self._session.cluster.monitor.view
        if self.replicas.reads_leader_only and view.write_endpoint is not None:
            return ReadBackSources([view.write_endpoint], (), [])
        absent_nodes = {unread.node for unread in absent}
        readable = [node for node in view.readable if node not in absent_nodes]
        # A client agent or a balancer has no copy of its own, so it is read only if no server can be.
        servers = [node for node in readable if node not in view.membership.proxies]
        unreadable_members = [member for member in view.membership.members if member.endpoint not in view.readable]
        return ReadBackSources(servers or readable, absent, unreadable_members)
