"""The connection to the cluster in use, created once the nodes' addresses are known and closed as a whole."""

import asyncio
import contextlib
from collections.abc import Callable, Collection
from dataclasses import replace
from functools import partial

from confman_tui.clients.addresses import is_loopback, parse_node
from confman_tui.clients.key_by_key import WrittenKeys
from confman_tui.clients.leader_requests import LeaderRequests, StoppedError
from confman_tui.cluster.states import ClusterView
from confman_tui.core import paths
from confman_tui.core.child_process.start import start
from confman_tui.core.clock import Clock
from confman_tui.core.errors import EXIT_UNAVAILABLE, Reason
from confman_tui.core.event_loop import start_task
from confman_tui.core.machine.file_systems import FileSystem, file_system_of
from confman_tui.faults.control import LocalClusterControl
from confman_tui.faults.external_nodes import ExternalNodes
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.lifecycle import FaultTimeLimits
from confman_tui.faults.local_nodes import LocalNodeProcess, local_node_processes
from confman_tui.findings.finding import Finding
from confman_tui.load.engine import Engine
from confman_tui.observer.scraper import CommitCounts, commit_counts
from confman_tui.session.cluster_access.audit_trail import AuditTrail
from confman_tui.session.cluster_access.connect_errors import LeaderNotListedError, LeaderNotSeenError, why_no_leader
from confman_tui.session.cluster_access.connection_limit import ConnectionLimit
from confman_tui.session.cluster_access.dataset import Dataset
from confman_tui.session.cluster_access.existing_data import ExistingData
from confman_tui.session.cluster_access.identify import IdentifiedCluster, nodes_of
from confman_tui.session.cluster_access.idle_writes import IdleWrites
from confman_tui.session.cluster_access.leftovers import Leftovers
from confman_tui.session.cluster_access.monitored_cluster import FIRST_POLLS_TIMEOUT_S, MonitoredCluster
from confman_tui.session.cluster_access.node_warmth import NodeWarmth
from confman_tui.session.cluster_access.warmth_notes import WarmthNotes
from confman_tui.session.events import ConfigurationChanged, Level, NoticeGiven, Phase, PhaseChanged, ProgressMade, Sink
from confman_tui.session.monitors.cpu_monitor import CpuMeter, GeneratorMonitor
from confman_tui.session.monitors.incidents import IncidentTracker
from confman_tui.session.monitors.node_monitor import NodeMonitor
from confman_tui.session.monitors.own_nodes import OwnNodeMonitor
from confman_tui.session.monitors.read_check import ReadCheck
from confman_tui.session.stops import Stops
from confman_tui.settings import Settings
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import ALL_FAULTS, FaultKind
from confman_tui.settings.workload import Workload
from confman_tui.systems import CONFMAN
from confman_tui.systems.members import NamesResponder
from confman_tui.systems.signs import UNUSED_KEY, signs_of
from confman_tui.workloads.compatibility import unsupported_scenarios

_FIRST_READ_RETRY_S = 8.0
"""How long the read that checks the credentials is repeated: through an election, or once after a timeout."""
PROGRESS_EVERY_S = 0.5
MAX_REFUSED_WRITES_READ_BACK = 10
"""Per run, on a system that is read back key by key."""


class ClusterConnection(MonitoredCluster):
    """Adds the fault injector, the data and the monitors of runs to a polled cluster. Used on one event loop."""

    start_child = staticmethod(start)
    """Starts the processes that poll the nodes, and that read their memory, disk and logs."""
    reads_data = True
    has_real_ports = True
    """Whether the process that listens on a node's port on this machine has anything to do with that node."""

    def __init__(
        self,
        settings: Settings,
        found: IdentifiedCluster,
        local_cluster: LocalClusterControl | None,
        engine: Engine,
        emit: Sink,
        stops: Stops,
        clock: Clock,
    ) -> None:
        super().__init__(settings, found, local_cluster, emit, stops.activity, clock)
        self.has_compared_hashes = False
        """Whether the members' data hashes were compared before a write, and gave no reason to refuse it."""
        self.commits_seeded_ahead = 0
        """How many commits it took to seed runs that have not begun yet, as the dashboard does when it opens."""
        folder = next(iter(local_cluster.node_folders.values()), None) if local_cluster is not None else None
        self.file_system = FileSystem() if folder is None else file_system_of(folder)
        """Where the nodes' data is; unknown unless this program runs them."""
        self._engine = engine
        self._external_nodes: ExternalNodes | None = None
        self._pause_probe_task: asyncio.Task[None] | None = None
        self.connection_limit: ConnectionLimit | None = None
        host = parse_node(settings.host)
        self.first_endpoint = host if host in found.nodes else found.nodes[0]
        """The endpoint that gets the first user: ``--host`` if it is a node, else the first node."""
        if self._written_keys is not None:
            self._remember_written_keys(self._written_keys)
        timeout_ms = (
            settings.demo_election_timeout_ms if local_cluster is not None and settings.sets_raft_timing else None
        )
        self.incidents = IncidentTracker(
            self.monitor,
            self._fault_injector(),
            emit,
            clock,
            timeout_ms,
            is_watch=settings.traits.only_monitors,
            owns_nodes=local_cluster is not None,
        )
        report = self.incidents.record_and_emit
        self.generator_monitor = GeneratorMonitor(
            self.make_cpu_meter(), self.monitor.pop_max_loop_lag_s, report, clock=clock
        )
        self.monitor.machine = self.generator_monitor.machine
        self.generator_monitor.on_node_starts = self.incidents.restarts.detector.record_processes
        on_crash = self.incidents.fault_tracker.on_crash
        self.node_monitor = (
            None if local_cluster is None else NodeMonitor(local_cluster, on_crash, report, clock, self.start_child)
        )
        """None unless this program runs the nodes."""
        own_name_of = self.monitor.view_machine.names.own_name
        self._own_nodes = OwnNodeMonitor(
            settings,
            self.system.facts.name,
            own_name_of,
            report,
            clock,
            self.start_child,
            lambda: self.monitor.node_names,
        )
        if self.local_cluster is not None:
            self.monitor.is_relay_stopped = self.local_cluster.is_relay_stopped
        self.node_reader = (self.node_monitor or self._own_nodes).reader
        self.node_reader.on_errors = self.incidents.on_logged_errors
        self.generator_monitor.on_node_pids = self._own_nodes.record_pids
        self.read_check = ReadCheck(settings, self.monitor, lambda: self.incidents.faults, emit, clock)
        self.audit_trail = self._unasked_audit_trail()
        self.dataset = (ExistingData if settings.read_only else Dataset)(
            settings,
            self.data_client,
            self.monitor,
            emit,
            stops,
            clock,
            last_absent_at=lambda: self.incidents.restarts.detector.last_absent_at,
            audit_trail=self.audit_trail,
            is_users_cluster=local_cluster is None,
        )
        self.leftovers = Leftovers(self.dataset, self.data_client, self.monitor, emit, stops.activity)
        self.idle_writes = IdleWrites(self.audit_trail, self.dataset.claim, self.monitor)
        notes = WarmthNotes(paths.warmth_notes_dir()) if local_cluster is None else None  # ours end with the program
        self.warmth = NodeWarmth(
            self._commit_counts, lambda: self.nodes_started_at, self.local_processes, notes, settings.output_dir, clock
        )

    def _unasked_audit_trail(self) -> AuditTrail:
        def latest_start() -> float:
            # Nodes that were all away may be new, even if nothing shows it.
            return max(self.nodes_started_at or 0.0, self.incidents.restarts.detector.last_absent_at or 0.0)

        may_ask = self.system is CONFMAN and not (self._settings.read_only or self.is_imitation)
        trail = AuditTrail(self.client, self.monitor.write_endpoint, latest_start, self._clock, may_ask=may_ask)
        if self.is_imitation:
            trail.is_on = False  # it has none
        return trail

    @property
    def is_idle_check_resting(self) -> bool:
        """Whether the probe writes between runs only after a sign of trouble."""
        return self.idle_writes.are_resting and self._settings.probe_s is None

    def _remember_written_keys(self, written: WrittenKeys) -> None:
        """Note each key that is written, for a system that is read back and cleaned up key by key."""
        recorder = self.monitor.recorder
        recorder.max_logged_refusals = MAX_REFUSED_WRITES_READ_BACK
        recorder.on_writes = written.add_all
        written.flush = recorder.settle
        self.monitor.register_listeners.append(lambda operation: written.add_all([operation]))

    @property
    def fsync(self) -> bool | None:
        """Whether the nodes of the Confman demo cluster fsync their writes; None for any other cluster."""
        return self._settings.demo_fsync if self.is_imitation else None

    @property
    def nodes_started_at(self) -> float | None:
        """When the youngest node's process started, in epoch seconds; None if that is known of no node."""
        return self.incidents.restarts.detector.nodes_started_at

    async def commits_before_seeding(self) -> int | None:
        """Return the most commits of a Confman node since its start, without `commits_seeded_ahead`."""
        count = await self.warmth.highest_commits()
        return None if count is None else max(0, count - self.commits_seeded_ahead)

    async def _commit_counts(self) -> CommitCounts:
        if self.system is not CONFMAN or self._settings.no_metrics:
            return CommitCounts({})
        nodes = self.monitor.responding_nodes()
        return await commit_counts(
            nodes, self._clock, self._tls, self.system.metrics, self.system.headers(self.api_key)
        )

    def local_processes(self, nodes: Collection[str]) -> dict[str, LocalNodeProcess]:
        """Return the process of each of these nodes; empty unless all are on this machine. Blocks."""
        return local_node_processes(nodes) if self.has_real_ports else {}

    def use_settings(self, settings: Settings) -> None:
        """Take over the parameters that the user has changed for the next runs."""
        self.dataset.settings = settings
        self._settings = replace(self._settings, request_timeout_s=settings.request_timeout_s)

    def make_cpu_meter(self) -> CpuMeter:
        local_cluster = self.local_cluster
        return CpuMeter(
            self.nodes,
            local_cluster_pids=(lambda: local_cluster.pids) if local_cluster is not None else None,
            responding=self.monitor.responding_nodes,
        )

    @property
    def _nodes_in_assignment_order(self) -> tuple[str, ...]:
        """The endpoints that get load, in the order in which users are assigned: ``--host`` first."""
        serving = self.monitor.membership.serving
        first = serving.index(self.first_endpoint) if self.first_endpoint in serving else 0
        return (*serving[first:], *serving[:first])

    def _fault_injector(self) -> FaultInjector:
        monitor = self.monitor
        clock = self._clock
        local_cluster = self.local_cluster
        means = FaultInjectionMethods.from_settings(self._settings, is_local_cluster=local_cluster is not None)
        is_dashboard = self._settings.traits.offers_every_run and not self._settings.headless
        means = replace(means, asks_user=is_dashboard and local_cluster is None and self.has_real_ports)
        limits = FaultTimeLimits(
            self._settings.wait_s,
            monitor.facts.longest_election_timeout_s,
            self._settings.election_wait_s,
            counts_from_last_fault=not means.guards_quorum,
        )
        in_process = means.is_local_cluster and not means.commands
        log = FaultLog(monitor.view, limits, link_faults_end_with_process=in_process, health=monitor.health.tracker)
        monitor.account_for_faults(log, owns_nodes=local_cluster is not None)
        if local_cluster is not None and not means.commands:
            return FaultInjector(log, local_cluster, means, clock=clock, local=local_cluster)
        logs = paths.writable_folder_or_fallback(paths.state_dir())
        own_name = monitor.view_machine.names.own_name
        numbered = self.found.numbered(self.nodes)
        external = partial(ExternalNodes, self.nodes, means, logs, own_name, clock, log.member_name, numbered=numbered)
        self._external_nodes = control = (
            external() if local_cluster is None else external(local_cluster.placeholder_values)
        )
        return FaultInjector(log, control, means, clock=clock, local=local_cluster)

    # -- what the monitor calls

    def on_view(self, view: ClusterView) -> None:
        """React to a new view of the cluster: redirect the load, and check the quota."""
        self._pause_probe_while_full()
        self.idle_writes.on_view(view)
        # With --routing, the users also try nodes that are down. But a guessed endpoint may be anything.
        unknown = {node.node for node in view.nodes if node.last_answer is None} & set(self.found.guesses.unverified)
        nodes = tuple(node for node in self._nodes_in_assignment_order if node not in unknown)
        aliases = self.monitor.view_machine.names.aliases
        self.node_reader.record_view(view, aliases)
        self._own_nodes.record_view(view)
        balancers = self.monitor.health.tracker.balancers(view.membership)
        if balancers and not isinstance(self.system, NamesResponder):
            balancers = ()  # no request could be attributed to a member
        member_names = view.membership.names_by_id if balancers else None
        self._engine.set_targets(view.write_endpoint, view.ready, nodes, aliases, balancers, member_names)

    def _pause_probe_while_full(self) -> None:
        """Pause the probe's writes near the storage quota, so that an idle dashboard never fills the database."""
        full = self.dataset.claim.is_held and self.dataset.quota.estimate.free_bytes == 0
        if full and self._pause_probe_task is None:
            self._pause_probe_task = start_task(self.monitor.observer.stop_probe())
            text = "the cluster is near its quota: probe writes are paused"
            self._emit(NoticeGiven(Level.WARNING, text, self._clock()))
        elif self._pause_probe_task is not None and self.dataset.claim.is_held and not (full or self._stop.is_set()):
            self._pause_probe_task = None
            self.monitor.observer.start_probe()

    # -- start and end

    async def _start_monitors(self) -> None:
        await asyncio.gather(self.monitor.start(), *([self.node_monitor.start()] if self.node_monitor else []))
        self.generator_monitor.start()

    async def _start_monitors_and_check_cluster(self) -> None:
        await super()._start_monitors_and_check_cluster()
        if self.local_cluster is None and self._settings.takes("logs"):
            self._own_nodes.start(self.monitor.view, nodes_of(self._settings))
            self.generator_monitor.search_processes()
        if self._settings.traits.only_monitors:
            return
        if await self.wait_for_leader(Phase.FINDING) is not None:
            requests = LeaderRequests(self.monitor.write_endpoint, self._stop, stall_timeout_s=_FIRST_READ_RETRY_S)
            # a reader may have no access to the benchmark's keys
            if not self._settings.read_only:
                await requests.run_on_leader(self.client.list_namespaces)
            elif self.system is CONFMAN:
                await requests.run_on_leader(self.client.get_entry, *UNUSED_KEY)
            if signs_of(self.system) is None:  # so that a fault's quorum check has the nodes' first reads
                tracker = self.monitor.health.tracker
                await self.monitor.wait_for(lambda view: tracker.assess(view).settled, FIRST_POLLS_TIMEOUT_S)
            given = self._settings.max_connections
            self.connection_limit = await ConnectionLimit.read(self.client, self.monitor.view.responding, given)

    async def wait_for_leader(self, phase: Phase = Phase.WAITING) -> str | None:
        """Return the write endpoint, waiting up to ``--wait`` with progress in ``phase``; None after a stop. Raises
        ClusterError on timeout, and in `Phase.FINDING` for a wrong system or certificate."""
        monitor = self.monitor
        wait_s = self._settings.wait_s
        stop = self._stop
        began = self._clock()
        announced = phase is not Phase.WAITING
        while monitor.view.write_endpoint is None and not stop.is_set():
            if phase is Phase.FINDING:
                # a node whose first response was late or missing may turn out to be another system
                monitor.reject_wrong_nodes()
            waited = self._clock() - began
            if waited >= wait_s:
                if unknown := monitor.describe_unlisted_leader():
                    raise LeaderNotListedError(unknown)
                more = await why_no_leader(self._settings, self.system, monitor.view) if phase is Phase.FINDING else ""
                raise LeaderNotSeenError(f"{monitor.describe_missing_leader(wait_s)}{more}")
            if waited > PROGRESS_EVERY_S:
                if not announced:
                    self._emit(PhaseChanged(phase, self._clock()))
                    announced = True
                self._emit(ProgressMade(phase, round(waited), round(wait_s), 0.0, wait_s - waited))
            await monitor.wait_for(
                lambda view: view.write_endpoint is not None or stop.is_set(), min(PROGRESS_EVERY_S, wait_s - waited)
            )
        return monitor.view.write_endpoint

    async def count_keys(self, workload: Workload | None = None) -> int | None:
        """Count the keys that a workload uses (`Dataset.count_keys`), retrying if the leader changes; None after a
        stop. Raises ClusterError if the cluster is unavailable."""
        if await self.wait_for_leader() is None:
            return None
        requests = LeaderRequests(self.monitor.write_endpoint, self._stop)

        async def count(node: str) -> int:
            # The view may be some polls old, and name a leader that has just been restarted.
            if not self.monitor.view.leader_has_no_endpoint:
                await self.client.require_leader(node)
            return await self.dataset.count_keys(node, workload)

        try:
            return await requests.run_on_leader(count)
        except StoppedError:
            return None

    @property
    def is_imitation(self) -> bool:
        """Whether the nodes are this program's own imitation of Confman."""
        return self.local_cluster is not None and self.system is CONFMAN and self._settings.launch_spec is None

    @property
    def data_is_temporary(self) -> bool:
        """Whether this is a demo cluster whose data is deleted when it ends (no ``--demo-data``)."""
        return self.local_cluster is not None and self._settings.demo_data is None

    def summary(self) -> dict[str, object]:
        """Return the nodes, leader, term, system and members for a result's JSON file."""
        view = self.monitor.view
        summary: dict[str, object] = {"nodes": list(self.nodes), "leader": view.leader, "term": view.term}
        summary["system"] = self.found.title
        if view.membership.reported:
            summary["cluster_id"] = view.membership.cluster_id or None
            summary["members"] = [
                {"id": member.id, "name": member.name, "endpoint": member.endpoint, "voter": member.voter}
                for member in view.membership.members
            ]
        return {**summary, "insecure": True} if self.insecure else summary

    def _possible_faults(self, means: FaultInjectionMethods) -> tuple[FaultKind, ...]:
        near = all(map(is_loopback, self.nodes))
        return tuple(
            kind for kind in ALL_FAULTS if not means.why_unsupported(kind) and (near or kind in means.commands)
        )

    def configuration_event(self, settings: Settings) -> ConfigurationChanged:
        """Build the event that tells the TUI or headless output about this cluster and the next runs' settings."""
        tier = self.dataset.tier
        ours = self.local_cluster is not None
        means = self.incidents.injector.fault_methods
        faults = self._possible_faults(means.once_confirmed)
        return ConfigurationChanged(
            **settings.next_runs(),
            tier=tier.name,
            namespaces=tier.namespaces,
            keys_per_namespace=tier.keys_per_namespace,
            entry=self.first_endpoint,
            nodes=self.nodes,
            demo=ours,
            faults=faults,
            key_only_faults=tuple(kind for kind in faults if means.why_unsupported(kind)),
            link_faults_end_with_process=self.incidents.injector.log.link_faults_end_with_process,
            fsync=ours and settings.demo_fsync,
            rtt_ms=settings.demo_rtt_ms if ours else 0,
            election_timeout_ms=settings.demo_election_timeout_ms if ours and settings.sets_raft_timing else None,
            heartbeat_ms=settings.demo_heartbeat_ms if ours and settings.sets_raft_timing else None,
            launch=settings.launch_name,
            insecure=self.insecure,
            system=self.found.title,
            unsupported=unsupported_scenarios(self.system),
            is_idle_check_resting=self.is_idle_check_resting,
        )

    async def close(self, report: Callable[[Finding], None]) -> None:
        """Resume paused nodes, and end the polls, the connections and the demo cluster's processes. ``report`` gets a
        finding for each node that is left impaired, and for a full disk that no run has reported."""
        self.incidents.injector.resume_all()
        if self._external_nodes is not None:
            for down in self.incidents.fault_tracker.left_down_findings() if self.local_cluster is None else ():
                report(down)
            # while the nodes are still polled, which shows what a command did
            for left in await asyncio.to_thread(self._external_nodes.close):
                report(Finding.of_reason(EXIT_UNAVAILABLE, Reason.FAULT_NOT_UNDONE, left.warning_text))
            for running in self.incidents.fault_tracker.left_running_findings():
                report(running)
        if self.node_monitor is not None:
            await self.node_monitor.stop()
            if not self.node_monitor.has_finding_on_disk and (full_disk := self.node_monitor.disk_finding()):
                report(full_disk)
        await self.idle_writes.close()
        await self.generator_monitor.stop()
        await self._own_nodes.stop()
        self.dataset.claim.close()
        await self.disconnect()

    def abandon(self) -> None:
        """Resume paused nodes and end the demo cluster at once, without waiting for anything else. Thread-safe."""
        with contextlib.suppress(Exception):
            self.incidents.injector.resume_all()
        super().abandon()
