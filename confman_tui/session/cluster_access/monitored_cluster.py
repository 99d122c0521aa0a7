"""A cluster that is polled: all that `status` needs, and the base of the connection that runs and watches use."""

from __future__ import annotations

import asyncio
import contextlib
from dataclasses import replace
from functools import partial
from http import HTTPStatus
from typing import TYPE_CHECKING

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.discovery.certificates import CLIENT_CERTIFICATE
from confman_tui.clients.key_by_key import KeyByKeyClient, WrittenKeys
from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.clients.poll_kind import PollKind
from confman_tui.clients.tls import TlsOptions, context_for, needs_tls
from confman_tui.cluster.health.rules import check_certificates
from confman_tui.cluster.member_changes import limitations
from confman_tui.cluster.polling_mode import PROBE_TIMEOUT_S, MonitoringIntervals
from confman_tui.cluster.states import ClusterView, NodeState, Poll
from confman_tui.core.child_process.start import StartChild
from confman_tui.core.clock import Clock
from confman_tui.core.errors import ClusterError
from confman_tui.core.secret import Secret
from confman_tui.faults.control import LocalClusterControl
from confman_tui.history.register import RegisterPace
from confman_tui.observer.messages import ObserverOptions
from confman_tui.observer.on_loop import observe_on_loop
from confman_tui.session.cluster_access.certificate_expiries import ExpiryReader
from confman_tui.session.cluster_access.connect_errors import (
    WrongPortError,
    check_access,
    reject_raft_addresses,
    reject_unusable_endpoints,
)
from confman_tui.session.cluster_access.identify import IdentifiedCluster, api_key_for
from confman_tui.session.cluster_access.local_start import chosen_node_names
from confman_tui.session.cluster_access.one_cluster import require_one_cluster
from confman_tui.session.cluster_access.wider_command import command_with_node
from confman_tui.session.monitor_events import Level, NoticeGiven
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.settings import Settings
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import System

if TYPE_CHECKING:
    from confman_tui.session.events import Sink

CONTROL_TIMEOUT_S = 5.0
"""Time limit of requests that are not part of the load; ``--request-timeout`` if that is longer."""
DATA_TIMEOUT_S = 60.0
"""Timeout of seeding and removal requests, which may queue. A leader change ends the wait earlier."""
MAX_PROBE_TIMEOUT_S = 10.0
"""The longest timeout of a probe: a periodic test write that shows whether the cluster accepts writes."""
FIRST_POLLS_TIMEOUT_S = 2.0


def request_rates_for_registers(settings: Settings) -> RegisterPace:
    return RegisterPace(reads_per_s=settings.register_reads, writes_per_s=settings.register_writes)


class MonitoredCluster:
    """Owns the clients, the monitor and the demo processes of one cluster. Used on one event loop."""

    start_child: StartChild = staticmethod(observe_on_loop)
    """Starts the observer. Without load, it needs no process of its own."""
    reads_data = False
    """Whether the clients read keys, and not only the small responses for which the light transport is enough."""

    def __init__(
        self,
        settings: Settings,
        found: IdentifiedCluster,
        local_cluster: LocalClusterControl | None,
        emit: Sink,
        stop: asyncio.Event,
        clock: Clock,
    ) -> None:
        """``stop`` is set when the current activity must end."""
        self.found = found
        """The nodes, system and credentials with which the cluster was identified."""
        self.local_cluster = local_cluster
        self._settings = settings
        self._emit = emit
        self._stop = stop
        self._clock = clock
        tls_options = TlsOptions.of(settings)
        self.insecure = tls_options.insecure and needs_tls(found.nodes)
        self._tls = context_for(found.nodes, tls_options)
        self._written_keys = WrittenKeys() if self.system.facts.is_plugin else None
        new_client = partial(
            partial(KeyByKeyClient, self._written_keys) if self._written_keys else partial(ClusterClient),
            self.api_key,
            nodes=found.nodes,
            tls=self._tls,
            light=not self.reads_data,
            access=replace(found.access, consistency=""),  # --consistency applies only to the measured reads
        )
        self.client = new_client(timeout_s=max(CONTROL_TIMEOUT_S, self.request_timeout_s))
        self.data_client = new_client(timeout_s=max(DATA_TIMEOUT_S, self.request_timeout_s))
        """The client for seeding, removal and hashing, with a longer timeout than `client`."""
        self.monitor = Monitor(
            self._observer_options(),
            emit,
            self.on_view,
            clock,
            self.start_child,
            has_workers=bool(settings.workers or settings.expect_workers),
            chosen_names=chosen_node_names(settings, local_cluster),
            command_with_node=partial(command_with_node, settings, found.nodes) if local_cluster is None else None,
        )
        self._expiry_reader = ExpiryReader(self.monitor, tls_options, clock)
        if local_cluster is not None and settings.sets_raft_timing:
            longest_s = max(self.monitor.facts.longest_election_timeout_s, settings.demo_election_timeout_ms[1] / 1000)
            self.monitor.facts = replace(self.monitor.facts, longest_election_timeout_s=longest_s)
        for client in (self.client, self.data_client):
            client.set_aliases(self.monitor.view_machine.names.aliases)

    def _observer_options(self) -> ObserverOptions:
        settings = self._settings
        return ObserverOptions(
            self.found.nodes,
            self.api_key,
            MonitoringIntervals(settings.poll_s, settings.poll_alert_s, settings.probe_s, settings.poll_timeout_s),
            probe_timeout_s=min(max(PROBE_TIMEOUT_S, settings.request_timeout_s or 0.0), MAX_PROBE_TIMEOUT_S),
            tls=TlsOptions.of(settings),
            registers=request_rates_for_registers(settings),
            metrics=not settings.no_metrics,
            access=self.found.access,
            membership=self.found.membership,
            discover=settings.discover,
        )

    @property
    def nodes(self) -> tuple[str, ...]:
        return self.monitor.nodes

    @property
    def system(self) -> System:
        return SYSTEMS[self.found.access.system]

    @property
    def request_timeout_s(self) -> float:
        return self._settings.request_timeout_s or self.system.facts.request_timeout_s

    @property
    def api_key(self) -> Secret:
        return api_key_for(self.system, self._settings)

    def on_view(self, view: ClusterView) -> None:
        """Called by the monitor after each poll, before any listener."""

    async def start(self) -> None:
        """Start the monitors and check the cluster; returns early on a stop. Raises ClusterError for a wrong system, an
        untrusted certificate or rejected credentials; before load also for no leader within ``--wait``."""
        if self.insecure:
            text = "--insecure: certificates of nodes are not checked, so a man in the middle can read the API key"
            self._emit(NoticeGiven(Level.WARNING, text, self._clock()))
        with contextlib.suppress(StoppedError):
            await unless_stopped(self._start_monitors_and_check_cluster(), self._stop)

    async def _start_monitors(self) -> None:
        await self.monitor.start()

    async def _start_monitors_and_check_cluster(self) -> None:
        await self._start_monitors()
        await asyncio.gather(self.monitor.wait_all_polled(FIRST_POLLS_TIMEOUT_S), self._expiry_reader.read_regularly())
        await require_one_cluster(
            self.monitor,
            writing=not self._settings.traits.only_monitors,
            wait_s=self._settings.election_wait_s,
        )
        await self._refuse_wrong_endpoints()
        if self.monitor.responding_nodes():
            names = chosen_node_names(self._settings, self.local_cluster)
            for text in limitations(self.monitor.membership, names=names):
                self._emit(NoticeGiven(Level.WARNING, text, self._clock()))

    async def _refuse_wrong_endpoints(self) -> None:
        """Raise ClusterError for a wrong system or rejected credentials. Commands that only monitor get a warning about
        a wrong system instead, as long as one endpoint responds. A member's wrong port is always an error.

        The first polls tell three kinds of bad endpoints apart:

        - The endpoint is another system, or its certificate is not accepted.
        - The endpoint has only ever responded with errors. If n3 sends a 500 to every poll while n1 and n2 respond, n3
          may be a stuck follower, or any other server. ``status``, ``watch`` and the dashboard go on and show n3 as
          failed. A headless run is refused.
        - The endpoint rejects the credentials. That is an error here only if no node reports its status.

        If no node responds and the client certificate has expired, the error names the certificate as the likely cause.
        """
        view = self.monitor.view
        now = self._clock()
        unidentified = self._errors_of_unidentified_nodes()
        reject_raft_addresses(view)
        try:
            if self.local_cluster is None and not self.found.assumed:
                odd = [node.node for node in view.nodes if node.state is NodeState.UNKNOWN_SYSTEM]
                if not view.responding:
                    odd += [poll.node for poll in unidentified]
                await reject_unusable_endpoints(self._settings, odd, self.system)
            self.monitor.reject_wrong_nodes()
            if unidentified and not (view.responding and self._shows_failed_nodes):
                raise ClusterError(f"{unidentified[0].node} responds with an error: it {unidentified[0].detail}")
        except ClusterError as error:
            for finding in check_certificates(self.monitor.health.tracker.certificate_expiries, now):
                if finding.subject == CLIENT_CERTIFICATE and finding.has_expired and not view.responding:
                    raise ClusterError(f"--cert: {finding.text}") from None
            if isinstance(error, WrongPortError) or not (self._settings.traits.only_monitors and view.responding):
                raise
            self._emit(NoticeGiven(Level.WARNING, str(error), now))
        if not self.monitor.view_machine.has_status:
            await check_access(self._settings, self.client, view)

    @property
    def _shows_failed_nodes(self) -> bool:
        """Whether the command monitors or is the dashboard, so that a failed node is something to see."""
        traits = self._settings.traits
        return traits.only_monitors or (traits.offers_every_run and not self._settings.headless)

    def _errors_of_unidentified_nodes(self) -> list[Poll]:
        """Return the polls of the endpoints that have only ever responded with errors, and so may be any server. A 503
        is usual while a node starts, and a plug-in's store may send any error then."""
        if self.system.facts.is_plugin:
            return []
        view = self.monitor.view
        return [
            poll
            for poll in self.monitor.view_machine.latest_polls
            if poll.kind is PollKind.SERVER_ERROR
            and poll.failed_with != HTTPStatus.SERVICE_UNAVAILABLE
            and view.node(poll.node).last_answer is None
        ]

    async def disconnect(self) -> None:
        """End the polls, the connections and the demo cluster's processes."""
        self._expiry_reader.stop()
        await self.monitor.stop()
        await self.client.aclose()
        await self.data_client.aclose()
        if self.local_cluster is not None:
            await asyncio.to_thread(self.local_cluster.stop)

    def abandon(self) -> None:
        """End the demo cluster at once, without waiting for anything else. Thread-safe."""
        with contextlib.suppress(Exception):
            if self.local_cluster is not None:
                self.local_cluster.stop(0.5)
