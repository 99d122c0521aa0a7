"""Amends a run by its late phantoms: writes that the cluster rejected, but that appeared after its final check."""

from collections.abc import Sequence
from dataclasses import replace

from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.findings.example import Example
from confman_tui.history.write_verdict import BrokenKey, Verification
from confman_tui.results.model import ScenarioResult
from confman_tui.results.statistics.repeats import MAX_LISTED_VIOLATIONS
from confman_tui.results.thresholds.evaluation import recheck_verification


def amended_by_late_writes(run: ScenarioResult, keys: Sequence[BrokenKey]) -> ScenarioResult:
    """Return one run with the writes to these keys in its verification. Its parents' verdicts follow from that."""
    before = run.verification or Verification()
    verification = replace(
        before,
        phantom=before.phantom + len(keys),
        late=before.late + len(keys),
        broken=(*before.broken, *keys)[:MAX_LISTED_VIOLATIONS],
    )
    return replace(run, verification=verification, thresholds=recheck_verification(run.thresholds, verification))


def with_late_example(run: ScenarioResult, example: Example) -> ScenarioResult:
    findings = (
        finding.with_examples((*finding.examples, example)) if finding.check == DURABILITY else finding
        for finding in run.findings
    )
    return replace(run, findings=tuple(findings))
