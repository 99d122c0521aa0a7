"""Decides what a trial of a hunt has shown: violations, nothing at all, or that the store has passed it.

A trial is one run with faults on a new cluster. A *violation* is a failure that the store is to blame for, such as lost
data. Its kind matters, because the hunt then looks for a smaller set of faults that causes the same kind. An *obstacle*
is whatever kept a trial without violations from testing the store, such as a fault that was not injected.
"""

from collections.abc import Iterator
from dataclasses import replace

from confman_tui.checks.claim import ClaimDiverged
from confman_tui.checks.counters import CHECK as COUNTERS
from confman_tui.checks.crashes import NodeCrashed
from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.checks.leaders import CHECK as LEADERS
from confman_tui.checks.progress.progress_statements import MajorityWithoutWrites, NodeStuck, OperationFails
from confman_tui.checks.values import CHECK as VALUES
from confman_tui.core.errors import EXIT_DATA_LOSS, EXIT_NOT_LINEARIZABLE, EXIT_OK, EXIT_SAVE_FAILED, Reason
from confman_tui.faults.report import FAULTS_CHECK_NAME
from confman_tui.faults.statements import NotRecovered, RecoveredTooLate, WritesDidNotResume
from confman_tui.features.hunt.model import ViolationKind
from confman_tui.findings.finding import Finding
from confman_tui.results.model import ScenarioResult
from confman_tui.results.reasons.consequences import cause_of
from confman_tui.results.verdict import verdict_of

MIN_ACKNOWLEDGED_WRITES = 50
_OF_NO_RECOVERY = (NotRecovered.kind, RecoveredTooLate.kind, WritesDidNotResume.kind)
"""The statements that the check of the faults makes only after it has waited the whole time allowed for a recovery."""
_KIND_BY_STATEMENT = {
    MajorityWithoutWrites.kind: ViolationKind.NO_RECOVERY,
    NodeStuck.kind: ViolationKind.NO_RECOVERY,
    OperationFails.kind: ViolationKind.FAILING_OPERATION,
}
_KIND_BY_METRIC = {"lost": ViolationKind.LOST, "diverged": ViolationKind.DIVERGED, "phantom": ViolationKind.PHANTOM}
_KIND_BY_CHECK = {COUNTERS: ViolationKind.SWAPS, LEADERS: ViolationKind.TWO_LEADERS, VALUES: ViolationKind.PHANTOM}


def violations_in(run: ScenarioResult) -> dict[ViolationKind, Finding]:
    """Return the finding on each kind of violation in a run, apart from crashes and what follows from them."""
    found: dict[ViolationKind, Finding] = {}
    crashes = [finding for finding in run.findings if finding.kind == NodeCrashed.kind]
    for reason in verdict_of(run).failures:
        worst = replace(reason.finding, statements=reason.finding.statements[:1])
        if cause_of(worst, crashes) is not None:
            continue
        for kind in _kinds_of(reason.finding):
            found.setdefault(kind, reason.finding)
    return found


def _kinds_of(finding: Finding) -> Iterator[ViolationKind]:
    """Yield the kinds of violation in a failed finding; none if the failure is no violation.

    `EXIT_DATA_LOSS` is the default exit code of a failed check, so there the check and its counts decide:

    - The durability check may find several kinds at once. One diverged and one phantom write give both kinds.
    - For the counters, "lost" counts updates, not keys, so it gives `ViolationKind.SWAPS`. A counter that is wrong on a
      minority of the nodes is diverged data, and one finding can have both.
    - The run's claim on its keys is an acknowledged write, so a claim that a minority lacks is diverged data too.
    - A check without a kind of its own, such as that of watches or leases, counts as lost data.
    """
    if finding.exit_code == EXIT_NOT_LINEARIZABLE:
        yield ViolationKind.READS
    elif finding.check == FAULTS_CHECK_NAME and finding.kind in _OF_NO_RECOVERY:
        yield ViolationKind.NO_RECOVERY
    elif finding.kind in _KIND_BY_STATEMENT:
        yield _KIND_BY_STATEMENT[finding.kind]
    elif finding.exit_code == EXIT_DATA_LOSS:
        counted = [kind for name, kind in _KIND_BY_METRIC.items() if finding.metrics.get(name)]
        if finding.check == DURABILITY and counted:
            yield from counted
        elif finding.check == COUNTERS and ViolationKind.DIVERGED in counted:
            yield ViolationKind.DIVERGED
            if finding.metrics.get("lost") or finding.metrics.get("doubled"):
                yield ViolationKind.SWAPS
        elif finding.kind == ClaimDiverged.kind:
            yield ViolationKind.DIVERGED
        else:
            yield _KIND_BY_CHECK.get(finding.check, ViolationKind.LOST)


def obstacle_in(run: ScenarioResult, *, needs_every_fault: bool) -> Finding | None:
    """Return the finding because of which a run without a violation proves nothing. Without ``needs_every_fault``, one
    fault that took effect is enough."""
    had_effect = any(fault.effect_s is not None for fault in run.faults)
    for reason in verdict_of(run).reasons:
        if reason.word in (Reason.FAULT_NOT_INJECTED, Reason.FSYNC_NOT_TESTED):
            if needs_every_fault or not had_effect:
                return reason.finding
        elif reason.code not in (EXIT_OK, EXIT_SAVE_FAILED):
            return reason.finding
    return None
