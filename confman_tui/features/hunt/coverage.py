"""What a trial without a violation has really tested: its checks, its operations, and fsync."""

from collections.abc import Sequence

from confman_tui.checks.durability.finding import durability_finding
from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.checks.reads.finding import reads_finding
from confman_tui.faults.unsynced_report import CHECK as UNSYNCED_DATA
from confman_tui.features.hunt.model import HuntTrial
from confman_tui.findings.finding import Finding
from confman_tui.results.model import ScenarioResult


def undecided_check_of(run: ScenarioResult) -> Finding | None:
    """Return the finding of a check that a hunt promises and that was not decided, if an ordinary run only warns of
    that. Reads are among these checks if a stale one would be a violation."""
    writes = run.verification
    if writes is not None and (writes.without or writes.read_errors):
        return durability_finding(writes)
    reads = run.reads_verdict or ReadsVerdict(note="no register was read")
    if run.strict_reads and not reads.conclusive:
        return reads_finding(reads, strict=True)
    return None


def checked_operations_of(run: ScenarioResult) -> tuple[str, ...]:
    """Return the kinds of operation that succeeded at least once. The others left nothing to check."""
    return tuple(sorted(kind.value for kind, requests in run.outcome.operations.items() if requests.ok))


def dropped_bytes_of(run: ScenarioResult) -> int:
    """Return how much unsynced data the run's kills have dropped."""
    findings = (finding for finding in run.findings if finding.check == UNSYNCED_DATA)
    return sum(int(finding.metrics.get("lost_bytes") or 0) for finding in findings)


def checked_operations_in(trials: Sequence[HuntTrial]) -> list[str] | None:
    """Return the operations that any of the trials has checked; None if they did not record that."""
    checked: set[str] = set()
    for trial in trials:
        if trial.checked_operations is None:
            return None
        checked.update(trial.checked_operations)
    return sorted(checked)


def dropped_bytes_in(trials: Sequence[HuntTrial]) -> int | None:
    """Return the unsynced data that the trials have dropped together; None if they did not record that."""
    if any(trial.dropped_bytes is None for trial in trials):
        return None
    return sum(trial.dropped_bytes or 0 for trial in trials)
