"""Replaces the advice on health findings that follow from this program's own faults: nothing is there to repair."""

from collections.abc import Sequence
from dataclasses import replace

from msgspec import structs

from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem
from confman_tui.cluster.health.model import ClusterHealth, Role
from confman_tui.cluster.injected_fault import Fault
from confman_tui.settings.faults.kinds import FaultKind

_OF_A_MEMBER = (Problem.MEMBER_NOT_READY, Problem.MEMBER_STALLED, Problem.LAG, Problem.LINK_DOWN)
_OF_THE_CLUSTER = (Problem.NO_LEADER, Problem.NOT_SERVING, Problem.NO_COMMITS)
_OF_MEMBERS_DOWN = (Problem.NO_QUORUM, Problem.UNREACHABLE)


def with_injected_causes(health: ClusterHealth, faults: Sequence[Fault]) -> ClusterHealth:
    """Return the health with the same findings. Those that ``faults`` explain name the fault in place of advice."""
    if not faults:
        return health
    return replace(health, findings=tuple(_with_cause(finding, health, faults) for finding in health.findings))


def _with_cause(finding: HealthFinding, health: ClusterHealth, faults: Sequence[Fault]) -> HealthFinding:
    fault = _fault_behind(finding, health, faults)
    if fault is None:
        return finding
    what = "power cut" if fault.power_cut and fault.kind is FaultKind.KILL else fault.kind.noun
    return structs.replace(finding, injected_fault=what)


def _fault_behind(finding: HealthFinding, health: ClusterHealth, faults: Sequence[Fault]) -> Fault | None:
    if finding.problem in _OF_THE_CLUSTER:
        return faults[-1]
    of_processes = [fault for fault in faults if not fault.kind.affects_links]
    if finding.problem in _OF_MEMBERS_DOWN:
        return of_processes[-1] if of_processes and _are_all_silent_members_ours(health, of_processes) else None
    if finding.problem is Problem.MEMBER_DOWN:
        return _latest_on({*health.endpoints_of(finding)}, of_processes)
    if finding.problem in _OF_A_MEMBER:
        # a leader's slow or lossy links hold up every follower
        leaders = {member.endpoint for member in health.members if member.role is Role.LEADER}
        of_all_links = [fault for fault in faults if not fault.peer and finding.problem is not Problem.LINK_DOWN]
        return _latest_on({*health.endpoints_of(finding)}, faults) or _latest_on(leaders, of_all_links)
    return None


def _are_all_silent_members_ours(health: ClusterHealth, faults: Sequence[Fault]) -> bool:
    faulted = {fault.node for fault in faults}
    silent = (member for member in health.members if member.role in (Role.DOWN, Role.UNKNOWN))
    return all(member.endpoint in faulted for member in silent)


def _latest_on(endpoints: set[str | None], faults: Sequence[Fault]) -> Fault | None:
    return next((fault for fault in reversed(faults) if endpoints.intersection(fault.nodes)), None)
