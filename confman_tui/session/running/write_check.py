"""Verifies a run's writes: waits for lagging nodes, then reads the writes back from all nodes."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from dataclasses import dataclass, replace

from confman_tui.checks.claim import have_keys_expired, were_keys_removed, without_losses
from confman_tui.checks.durability.evidence import Violations
from confman_tui.checks.durability.finding import durability_finding
from confman_tui.checks.durability.replicas import ReplicaReader
from confman_tui.checks.durability.verification import verify
from confman_tui.checks.run_history import RunHistory
from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.cluster.caught_up import CatchUpTracker, LaggingNode, nodes_to_wait_for
from confman_tui.cluster.membership import RaftMember
from confman_tui.cluster.states import ClusterView
from confman_tui.history.finding import Evidence
from confman_tui.history.write_verdict import StopCause, UnreadNode, Verification
from confman_tui.results.findings import UNVERIFIED_WRITES_NOTE
from confman_tui.results.formatting import name_list
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.cluster_access.dataset import ProgressReporter
from confman_tui.session.events import Phase, VerificationEnded
from confman_tui.session.running.claim_check import check_claim
from confman_tui.session.saving.run_recorder import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.session.shutdown_deadline import STALL_TIMEOUT_S
from confman_tui.settings.faults.kinds import ALL_FAULTS

_WAIT_ON_QUIT_S = STALL_TIMEOUT_S / 2
"""How long lagging nodes are waited for if the user has quit, so that the others are read before that is a stall."""


@dataclass(frozen=True, slots=True)
class _ReadBackSources:
    """The ``nodes`` to read from, those that are ``absent`` (down, cut off or behind), and the members that have no
    readable endpoint."""

    nodes: list[str]
    absent: tuple[UnreadNode, ...]
    unreadable_members: list[RaftMember]


async def verify_run(session: Session, run: ScenarioRun, history: RunHistory) -> Verification:
    """Read the run's acknowledged writes back from every responding node, once lagging nodes have caught up. The result
    names nodes that are down or cut off. Writes that the cluster rejected are remembered, to check later
    that none was applied."""
    cluster = session.cluster
    settings = session.settings
    log = history.log
    phantoms: set[str] = set()
    violations = Violations()
    status = _CatchUpStatus(cluster, settings.wait_s, run.outcome.started if run.outcome is not None else 0.0)
    seeds = log.seeds()
    write_count = log.read_back_write_count() + sum(map(len, seeds.values()))
    tier_value_bytes = run.plan.seeded_bytes if seeds.keys() & run.plan.namespaces else 0
    reader = ReplicaReader(cluster.client, lambda: cluster.monitor.view.write_endpoint)
    sources = await _choose_nodes_to_read(session, reader, status, write_count)
    verification = await verify(
        reader,
        log,
        sources.nodes,
        mode=settings.verify.mode,
        sample=settings.verify.sample,
        payload_bytes=max(run.plan.payload_bytes, tier_value_bytes),
        entries_before=run.entries_before,
        progress=ProgressReporter(Phase.VERIFYING, session.emit, session.clock),
        stop=session.stop_verifying,
        clock=session.clock,
        skipped_nodes=sources.absent,
        wait_s=settings.wait_s,
        catch_up_status=status,
        phantoms=phantoms,
        violations=violations,
        has_other_members=any(member.voter for member in sources.unreadable_members),
    )
    if verification.unread and session.stop_verifying.is_set():
        verification = replace(verification, stop_cause=session.final_checks.stop_cause or StopCause.SKIPPED)
    if await check_claim(session, run, history.started, [durability_finding(verification)]):
        verification = without_losses(verification, expired=have_keys_expired(run.findings))
    if verification.checked or verification.seeded:
        verification = _with_coverage_notes(verification, sources.unreadable_members, run, reader)
    if verification.asked and session.late_check is not None:
        await session.late_check.add_run(run, log, phantoms)
    evidence = Evidence() if were_keys_removed(run.findings) else violations.evidence(history)
    run.findings.append(replace(durability_finding(verification), evidence=evidence))
    session.emit(VerificationEnded(run.name, verification))
    return verification


async def _choose_nodes_to_read(
    session: Session, reader: ReplicaReader, status: _CatchUpStatus, write_count: int
) -> _ReadBackSources:
    """Wait for lagging nodes if there is anything to read back, and return the nodes that can be read."""
    monitor = session.cluster.monitor
    has_work = session.settings.verify.mode != "off" and write_count > 0
    absent: tuple[UnreadNode, ...] = ()
    if has_work:
        absent = await _wait_for_all_caught_up(session, status, f"{write_count} writes")
    readable = _without(monitor.view.readable, absent)
    # A client agent or a balancer has no copy of its own, so it is read only if no server can be.
    servers = [node for node in readable if node not in monitor.membership.proxies]
    if has_work:
        wait_s = session.settings.wait_s
        if session.user_quit.is_set():
            wait_s = min(wait_s, _WAIT_ON_QUIT_S)
        absent += await reader.catch_up(servers, wait_s, session.stop_verifying)
    if reader.reads_leader_only and (leader := monitor.view.write_endpoint) is not None:
        return _ReadBackSources([leader], (), [])
    nodes = _without(servers or readable, absent)
    return _ReadBackSources(nodes, absent, _members_without_readable_endpoint(monitor.view))


def _without(nodes: Sequence[str], absent: Sequence[UnreadNode]) -> list[str]:
    absent_nodes = {unread.node for unread in absent}
    return [node for node in nodes if node not in absent_nodes]


def _members_without_readable_endpoint(view: ClusterView) -> list[RaftMember]:
    return [member for member in view.membership.members if member.endpoint not in view.readable]


def _with_coverage_notes(
    verification: Verification, skipped: list[RaftMember], run: ScenarioRun, reader: ReplicaReader
) -> Verification:
    """Add to the note what the read-back could not see."""
    notes = (
        verification.note,
        f"not read from {', '.join(member.name for member in skipped)} (no endpoint, or a learner)" if skipped else "",
        UNVERIFIED_WRITES_NOTE if run.plan.workload.locustfile else "",
        "" if verification.diverged else _copies_note(reader),
    )
    return replace(verification, note="; ".join(filter(None, notes)), own_copies=reader.reads_own_copies)


def _copies_note(reader: ReplicaReader) -> str:
    if reader.reads_leader_only:
        return "read from the leader only, because followers serve no reads"
    return "" if reader.reads_own_copies else "replicas not compared: followers may have served the leader's copy"


async def _wait_for_all_caught_up(session: Session, status: _CatchUpStatus, phase_text: str) -> tuple[UnreadNode, ...]:
    """Wait up to ``--wait`` for the lagging nodes that are expected to catch up; return the unreadable nodes."""
    monitor = session.cluster.monitor
    stop = session.stop_verifying
    announced = ""
    began = session.clock()

    def over(view: ClusterView) -> bool:
        nonlocal announced
        left = status.update(view)
        text = name_list(f"{monitor.short_node_names[lagging.node]} ({lagging.why})" for lagging in left)
        if left and text != announced and not stop.is_set():
            announced = text
            session.report_phase(Phase.VERIFYING, f"waiting for {text}")
        is_out_of_time = session.user_quit.is_set() and session.clock() - began >= _WAIT_ON_QUIT_S
        return not left or stop.is_set() or is_out_of_time

    session.report_phase(Phase.VERIFYING, phase_text)
    with contextlib.suppress(StoppedError):
        await unless_stopped(monitor.wait_for(over, session.settings.wait_s), stop, 0.0)
    if announced:
        session.report_phase(Phase.VERIFYING, phase_text)
    return status.unreadable_nodes()


class _CatchUpStatus:
    """Tells the durability check which nodes lag behind the cluster, and which of them can be expected to catch up."""

    def __init__(self, cluster: ClusterConnection, wait_s: float, run_began: float) -> None:
        self._monitor = cluster.monitor
        self._incidents = cluster.incidents
        self._wait_s = wait_s
        self._run_began = run_began
        self._catch_up = CatchUpTracker()
        self._check_began_at = cluster.monitor.view.at
        self._lagging_nodes: tuple[LaggingNode, ...] = ()

    def update(self, view: ClusterView) -> tuple[LaggingNode, ...]:
        """Reassess the nodes from this view, and return the lagging nodes that are expected to catch up."""
        self._lagging_nodes = self._catch_up.lagging_nodes(view, self._fault_undone_at_by_node())
        return nodes_to_wait_for(
            self._lagging_nodes, view.membership, self._faulted_nodes(view), view.at, self._wait_s, self._run_began
        )

    def _fault_undone_at_by_node(self) -> dict[str, float]:
        return {fault.node: fault.at for fault in self._incidents.faults if fault.kind not in ALL_FAULTS}

    def _faulted_nodes(self, view: ClusterView) -> set[str]:
        """Return the nodes with an active fault. A killed or paused node that responds was revived by someone else."""
        active = self._incidents.injector.active_faults()
        from_leader = {end for fault in active if fault.peer and view.leader in fault.nodes for end in fault.nodes}
        return {node for node in from_leader if node != view.leader} | {
            fault.node
            for fault in active
            if fault.kind.removes_node and (fault.kind.affects_links or fault.node not in view.responding)
        }

    def unreadable_nodes(self) -> tuple[UnreadNode, ...]:
        """Return the lagging nodes that the check must skip, because they don't respond or have an injected fault."""
        view = self._monitor.view
        hurt = self._faulted_nodes(view)
        return tuple(
            UnreadNode(lagging.node, lagging.describe(view.at, self._check_began_at))
            for lagging in self._lagging_nodes
            if lagging.node in hurt or not lagging.responds
        )

    def why_behind(self, node: str) -> str:
        view = self._monitor.view
        self.update(view)
        behind = next((lagging for lagging in self._lagging_nodes if lagging.node == node), None)
        return behind.describe(view.at, self._check_began_at) if behind is not None else ""

    def is_expected_to_catch_up(self, node: str) -> bool:
        return any(lagging.node == node for lagging in self.update(self._monitor.view))
