"""Tells which findings of a run or drill only follow from another one, so that the cause is shown once.

Here are four such causes: nodes that crashed, a restart of the whole cluster, a cluster that did not start again after
a power cut, and a locustfile that quit. The warnings of denied and of hung requests follow from the failure that counts
the same requests. `node_causes` has the rules on one node's trouble, and on an election.

A finding consists of typed *statements*. ``SomeStatement.read`` returns a statement as that class, or None if it is of
another kind. A finding's ``brief`` is its short label.
"""

from collections.abc import Sequence

from confman_tui.checks.crashes import NodeCrashed
from confman_tui.checks.end_state import NodeDown, NodeOutOfService
from confman_tui.checks.failed_requests import TooManyFailures
from confman_tui.checks.observed import ClusterNotObserved
from confman_tui.checks.restarts import ClusterWasRestarted
from confman_tui.core.errors import Reason
from confman_tui.core.quorum import quorum_of
from confman_tui.core.silence import MIN_UNOBSERVED_S
from confman_tui.faults.control import CrashPhase
from confman_tui.faults.statements import DownAgain, NotRecovered
from confman_tui.findings.finding import Finding
from confman_tui.results.client_findings import RequestsDenied
from confman_tui.results.reasons.node_causes import node_or_election_behind
from confman_tui.results.reasons.of_requests import NoSuccess, RequestsHung
from confman_tui.results.reasons.of_runs import FileEndedRun, NodeLost, NothingMeasured, StoppedEarly
from confman_tui.results.waiting_users import AllUsersWaited

_OF_A_LOST_QUORUM = frozenset(
    {
        Reason.WRITES_NOT_CHECKED,
        Reason.WRITES_DID_NOT_RESUME,
        Reason.WRITES_RESUMED_LATE,
        Reason.REQUESTS_FAILED,
        Reason.TOO_MANY_FAILURES,
        Reason.NO_SUCCESS,
        Reason.NO_ROUND_CHECKED,
        Reason.ROUNDS_NOT_CHECKED,
        Reason.DOWNTIME_NOT_CHECKED,
        Reason.HALTED,
        Reason.NOT_RESTARTED,
        Reason.NOT_OBSERVED,
        Reason.NOT_STEADY,
        Reason.NEVER_SENT,
        Reason.REQUESTS_HUNG,
        Reason.NO_RESPONSES,
    }
)
"""What follows when most nodes are gone. A lost write or a failed threshold is never among these."""
_OF_A_LOST_NODE = frozenset(
    {
        NotRecovered.kind,
        DownAgain.kind,
        NodeDown.kind,
        NodeLost.kind,
        NodeOutOfService.kind,
    }
)


def cause_of(finding: Finding, findings: Sequence[Finding]) -> Finding | None:
    """Return the finding among ``findings`` that explains ``finding``; None if it stands by itself.

    - Two of three nodes crash, and writes do not resume: the crash is the cause. One crash of three leaves a quorum, so
      it explains only findings which say that this node is gone.
    - The cluster is restarted twice and is away for 10 s in all. That explains up to 12 s in which it was not observed.
    - The cluster does not start again after a power cut. That explains all that a lost quorum does.

    Nothing explains a lost write: Raft must keep acknowledged writes through all of these.
    """
    crash = next((other for other in findings if other.kind == NodeCrashed.kind), None)
    if crash is not None and finding is not crash and _follows_from_crash(finding, crash):
        return crash
    restart = next((other for other in findings if other.kind == ClusterWasRestarted.kind), None)
    if restart is not None and _is_unobserved_time_of_restart(finding, restart):
        return restart
    if finding.kind in (StoppedEarly.kind, NothingMeasured.kind):
        return next((other for other in findings if any(map(FileEndedRun.read, other.statements))), None)
    if (failure := _failure_of_same_requests(finding, findings)) is not None:
        return failure
    power_cut = next((other for other in findings if other.brief == Reason.NOT_RESTARTED), None)
    if power_cut is not None and finding is not power_cut and finding.brief in _OF_A_LOST_QUORUM:
        return power_cut
    return node_or_election_behind(finding, findings)


def _failure_of_same_requests(warning: Finding, findings: Sequence[Finding]) -> Finding | None:
    """Return the finding that decides the run by the denied or hung requests that the ``warning`` is about."""
    for other in findings:
        if warning.kind == RequestsHung.kind and other.kind == AllUsersWaited.kind:
            return other
        too_many = filter(None, map(TooManyFailures.read, other.statements))
        if warning.kind == RequestsDenied.kind and any(statement.were_denied for statement in too_many):
            return other
    return None


def _is_unobserved_time_of_restart(finding: Finding, restart: Finding) -> bool:
    """Return whether the finding reports time in which the cluster was not observed, and the restarts explain all of
    it. Each restart explains the time for which the cluster was down, and `MIN_UNOBSERVED_S` more."""
    gaps = list(filter(None, map(ClusterNotObserved.read, finding.statements)))
    if not gaps:
        return False
    restarts = filter(None, map(ClusterWasRestarted.read, restart.statements))
    away_s = sum(statement.away_s + statement.times * MIN_UNOBSERVED_S for statement in restarts)
    return sum(gap.seconds for gap in gaps) <= away_s


def _follows_from_crash(finding: Finding, crash_finding: Finding) -> bool:
    """Return whether the crashes explain the finding. They do if they have cost the quorum and the finding is a usual
    effect of that, or if the finding only says that the crashed nodes are gone."""
    crashes = list(filter(None, map(NodeCrashed.read, crash_finding.statements)))
    lost_nodes: set[str] = set()
    for crash in crashes:
        if crash.phase is not CrashPhase.SHUTDOWN:  # a node that crashed in its shutdown was to end anyway
            lost_nodes.update(crash.nodes)
    is_quorum_lost = any(crash.node_count - len(lost_nodes) < quorum_of(crash.node_count) for crash in crashes)
    if is_quorum_lost and (finding.brief in _OF_A_LOST_QUORUM or finding.kind == NoSuccess.kind):
        return True
    return bool(finding.statements) and all(
        statement.kind in _OF_A_LOST_NODE and statement.nodes and set(statement.nodes) <= lost_nodes
        for statement in finding.statements
    )
