"""`RunReadBack`: what the checks of one run's keys, counters and claim share, so that each node is waited for once."""

from confman_tui.checks.durability.node_reader import NodeReader
from confman_tui.checks.durability.patience import Patience
from confman_tui.checks.durability.replicas import ReplicaReader
from confman_tui.history.write_verdict import UnreadNode
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.session.cluster_access.read_sources import sources_without
from confman_tui.session.events import Phase
from confman_tui.session.running.read_back.status import MonitoredStatus
from confman_tui.session.session import Session


class RunReadBack:
    def __init__(self, session: Session, outcome: RunOutcome) -> None:
        cluster = session.cluster
        self._session = session
        self.replicas = ReplicaReader(cluster.client, cluster.monitor.write_endpoint)
        self._status = MonitoredStatus(session, self.replicas, outcome.started)
        # The last faults are undone after the load.
        undisturbed_since = max([outcome.ended, *(fault.at for fault in cluster.incidents.faults)])
        waited_s = session.clock() - undisturbed_since
        self.patience = Patience(
            self._status, session.stops.verification, wait_s=session.settings.wait_s, waited_s=waited_s
        )
        self.sources = sources_without((), cluster.monitor.view, self.replicas)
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
        self.sources = sources_without(absent, self._session.cluster.monitor.view, self.replicas)
        self._status.nodes_read = self.sources.nodes

    def node_reader(self, value_bytes: int) -> NodeReader:
        return NodeReader(self.replicas, self.sources.nodes, value_bytes, self.patience.stop, self.patience)
