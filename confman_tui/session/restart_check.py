"""Reads this program's keys back after a restart of the cluster, before anything writes or removes them.

A node that is still applying its log lacks keys too. So the claim is renewed first, and a node counts only once it
shows that renewal: it has then applied all earlier writes. On the nodes that count:

    all keys are there                       nothing happened
    none is there, nor the claim             the cluster was emptied, which between runs is no loss
    some are missing, or have other values   they are lost
"""

import asyncio
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from typing import Protocol

from confman_tui.checks.durability.patience import CatchUp, CatchUpStatus, NodeStanding, Patience
from confman_tui.checks.durability.replicas import ReplicaReader
from confman_tui.checks.durability.verification import verify
from confman_tui.checks.restarts import is_emptied, lost_keys_finding, unchecked_keys_finding
from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.cluster.caught_up import why_behind
from confman_tui.cluster.restarts.detector import EVIDENCE_WAIT_S
from confman_tui.cluster.restarts.model import ClusterRestart, RestartEvidence
from confman_tui.core.clock import Clock
from confman_tui.core.errors import ClusterError
from confman_tui.core.text.numbers import counted
from confman_tui.findings.finding import Finding
from confman_tui.history.log import OperationLog
from confman_tui.history.write_verdict import UnreadNode, Verification
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.cluster_access.read_sources import sources_without
from confman_tui.session.events import Event, Level, Phase
from confman_tui.session.final_checks import FinalChecks
from confman_tui.session.progress_reporter import ProgressReporter
from confman_tui.session.stops import Stops
from confman_tui.settings import Settings
from confman_tui.systems.interface import Entry
from confman_tui.workloads.data.lease import MAX_CLAIM_BYTES, LeaseHeldError

_WAIT_AT_SHUTDOWN_S = 5.0
"""Replaces ``--wait`` for nodes that are not back or not caught up when the program ends."""


class RestartCheckHost(Protocol):
    """What `RestartCheck` needs from `confman_tui.session.session.Session`."""

    settings: Settings
    final_checks: FinalChecks
    stops: Stops
    clock: Clock

    def emit(self, event: Event) -> None: ...

    def notice(self, text: str, level: Level = Level.INFO) -> None: ...

    def report_phase(self, phase: Phase, detail: str = "") -> None: ...

    def report_finding(self, finding: Finding) -> None: ...


class _ShowsRenewal(CatchUpStatus):
    """A node has caught up if it returns one of the ``renewals``, which are written after the restart."""

    def __init__(self, replicas: ReplicaReader, renewals: Sequence[Entry]) -> None:
        self._replicas = replicas
        self._renewals = renewals

    async def standings(self, nodes: Collection[str]) -> dict[str, NodeStanding]:
        return dict(zip(nodes, await asyncio.gather(*map(self._standing, nodes)), strict=True))

    async def _standing(self, node: str) -> NodeStanding:
        renewal = self._renewals[0]
        with suppress(ClusterError):
            found = await self._replicas.get_entry(node, renewal.namespace, renewal.key, MAX_CLAIM_BYTES)
            if found is not None and any(found.value == written.value for written in self._renewals):
                return NodeStanding(CatchUp.CONFIRMED)
        return NodeStanding(CatchUp.BEHIND, "has not applied a write since the restart")


class RestartCheck:
    """Checks one cluster's keys after its restarts. Used on the session's loop."""

    def __init__(self, cluster: ClusterConnection, session: RestartCheckHost) -> None:
        self.is_running = False
        self._cluster = cluster
        self._session = session
        self._restarts = cluster.incidents.restarts
        self._checked_until = 0.0
        self._has_ended = False
        self._identity = cluster.monitor.membership.identity

    @property
    def _unchecked(self) -> list[ClusterRestart]:
        if not self._cluster.dataset.claim.is_held:
            return []
        since = max(self._checked_until, self._cluster.dataset.claim.lease.acquired_at)
        return [restart for restart in self._restarts.restarts if restart.back_at > since]

    @property
    def is_due(self) -> bool:
        """Whether a restart has not been followed by a read-back, or may be under way."""
        may_be_under_way = self._cluster.dataset.claim.is_held and self._restarts.is_undecided
        return not self._has_ended and (may_be_under_way or bool(self._unchecked))

    @property
    def is_same_cluster(self) -> bool:
        """Whether the nodes are known to be the user's own, and not others to which a tunnel leads by now."""
        identity = self._cluster.monitor.membership.identity
        is_replaced = bool(identity and self._identity) and set(identity).isdisjoint(self._identity)
        restarts = self._restarts.restarts
        return not is_replaced or (bool(restarts) and RestartEvidence.PROCESS in restarts[-1].evidence)

    async def run_if_due(self) -> bool:
        """Wait for the nodes and read the keys back; return whether the cluster was emptied. After a stop it stays due.
        Raises ClusterError without a leader, and LeaseHeldError if another program has the tier by now."""
        was_emptied = False
        stop = self._session.stops.activity
        with suppress(StoppedError):
            while self.is_due and await self._cluster.wait_for_leader() is not None and not stop.is_set():
                was_emptied |= await unless_stopped(self._run(self._session.settings.wait_s), stop, 0.0)
        return was_emptied

    async def run_at_shutdown(self) -> None:
        """Make up for a check that is due, or report that the keys were not checked."""
        checks = self._session.final_checks
        if self.is_due and self._cluster.monitor.view.responding and not checks.stopped.is_set():
            with checks.bounded_step(), suppress(StoppedError, ClusterError):
                await unless_stopped(self._run(_WAIT_AT_SHUTDOWN_S), checks.stopped, 0.0)
        if self._unchecked:
            self._session.report_finding(unchecked_keys_finding("the program ended first"))
        self._has_ended = True

    async def _run(self, wait_s: float) -> bool:
        monitor = self._cluster.monitor
        self.is_running = True
        try:
            await monitor.wait_for(lambda view: not self._restarts.is_undecided, EVIDENCE_WAIT_S)
            if not self._unchecked:
                return False
            self._session.report_phase(Phase.VERIFYING, "our keys, after the restart")
            await monitor.wait_for(lambda view: self._restarts.restarts[-1].settled_at is not None, wait_s)
            return monitor.view.write_endpoint is not None and await self._check(self._unchecked, wait_s)
        finally:
            self.is_running = False

    async def _check(self, restarts: list[ClusterRestart], wait_s: float) -> bool:
        session = self._session
        dataset = self._cluster.dataset
        began = session.clock()
        log = OperationLog()
        log.extend(dataset.known_keys())
        try:
            verification = await self._read_back(log, await dataset.claim.lease.renew_now(session.notice), wait_s)
            if (self._restarts.detector.last_absent_at or 0.0) > began:
                return False  # the nodes went away again, so the reads may be of two different clusters
            is_between_runs = all(restart.is_between_runs for restart in restarts)
            was_emptied = is_between_runs and is_emptied(verification, log)
            self._record_data_check(verification, was_emptied=was_emptied)
            if is_between_runs or not verification.passed:  # a run has said what became of its own keys
                await self._report(verification, restarts[0], was_emptied=was_emptied)
            if verification.failed:
                dataset.note_missing_keys(was_emptied=was_emptied)
                if was_emptied:
                    self._cluster.leftovers.forget()
                await dataset.claim.lease.claim_again(session.notice)
        except LeaseHeldError:
            dataset.give_up_tier()
            await self._cluster.monitor.observer.stop_probe()
            raise
        self._checked_until = began
        if verification.passed:
            self._identity = self._cluster.monitor.membership.identity
        if verification.conclusive:
            dataset.note_seeds_checked(began)
        return was_emptied

    def _record_data_check(self, verification: Verification, *, was_emptied: bool) -> None:
        """A pass clears no node, since the keys of a run that failed are not read again."""
        monitor = self._cluster.monitor
        is_conclusive = not self._cluster.dataset.maybe_overwritten and self._session.settings.verify.mode != "off"
        monitor.health.record_data_check(
            monitor.view,
            right=monitor.nodes if was_emptied else (),
            differing=verification.diverged_nodes if is_conclusive else (),
        )

    async def _read_back(self, log: OperationLog, renewals: Sequence[Entry], wait_s: float) -> Verification:
        cluster = self._cluster
        dataset = cluster.dataset
        view = cluster.monitor.view
        replicas = ReplicaReader(cluster.client, cluster.monitor.write_endpoint)
        behind = {node: why_behind(view, view.node(node)) for node in view.readable}
        if replicas.copies_may_lag:
            behind = _with_unknown_copies(behind, await replicas.request_indexes(view.responding))
        sources = sources_without(tuple(UnreadNode(node, why) for node, why in behind.items() if why), view, replicas)
        return await verify(
            replicas,
            log,
            sources.nodes,
            payload_bytes=max(dataset.seeded_value_bytes, dataset.run_writes.value_bytes, MAX_CLAIM_BYTES),
            entries_before=dataset.run_writes.total,
            progress=ProgressReporter(Phase.VERIFYING, self._session.emit, self._session.clock),
            clock=self._session.clock,
            skipped_nodes=sources.absent,
            patience=Patience(_ShowsRenewal(replicas, renewals), asyncio.Event(), wait_s=wait_s),
            has_other_members=any(member.voter for member in sources.unreadable_members),
        )

    async def _report(self, verification: Verification, restart: ClusterRestart, *, was_emptied: bool) -> None:
        session = self._session
        if was_emptied:
            session.notice("the cluster was emptied: it has neither our claim nor any of our keys")
        elif verification.passed:
            session.notice(f"{counted(verification.seeded, 'key')} read back after the restart: none is lost")
        elif not verification.failed:
            session.report_finding(unchecked_keys_finding(verification.note))
        elif await self._is_loss_in_doubt(verification, restart):
            session.notice("some of our keys are gone or changed, so the next run seeds again", Level.WARNING)
        else:
            session.report_finding(lost_keys_finding(verification))

    async def _is_loss_in_doubt(self, verification: Verification, restart: ClusterRestart) -> bool:
        """Return whether the missing keys can't be held against the cluster."""
        dataset = self._cluster.dataset
        if self._session.settings.verify.mode == "off" or dataset.maybe_overwritten:
            return True
        lacks_claim = any(key.startswith(f"{dataset.claim.lease.namespace}/") for key in verification.lost_keys)
        # A cluster that was emptied in the middle of seeding has the keys that came after that.
        was_seeding = dataset.written_until > restart.stopping_at
        return lacks_claim and (was_seeding or await dataset.claim.lease.was_removed())


def _with_unknown_copies(why_by_node: Mapping[str, str], reporting_nodes: Collection[str]) -> dict[str, str]:
    """Leave out the nodes whose own copy can't be read, because they did not report their index."""
    unknown = "its applied index is unknown"
    return {node: why or ("" if node in reporting_nodes else unknown) for node, why in why_by_node.items()}
