"""The wordings of what a drill's rounds have shown."""

from confman_tui.checks.downtime import CHECK as DOWNTIME
from confman_tui.checks.durability.finding import violations_text
from confman_tui.checks.reads.finding import CHECK as READS
from confman_tui.faults.report import FAULTS_CHECK_NAME
from confman_tui.features.drill.result import DrillResult
from confman_tui.features.drill.statistics import drill_headline_metrics
from confman_tui.history.write_verdict import Verification
from confman_tui.results.findings import findings_of
from confman_tui.results.reasons.of_runs import GeneratorWasLimit, NodeLost, ResultsInvalid
from confman_tui.results.thresholds.text import pass_fail_count_text
from confman_tui.results.verdict import verdict_of
from confman_tui.wording.finding_text import finding_text

_IN_A_DRILLS_SENTENCE = (ResultsInvalid.kind, GeneratorWasLimit.kind)


def drill_sentence(drill: DrillResult) -> str:
    """Return the ``verdict`` of a drill's JSON: its rounds, what went wrong in them, and what became of its writes."""
    if drill.is_saved_verdict:
        return drill.verdict
    progress, *parts = (metric.text for metric in drill_headline_metrics(drill.rounds))
    checks = {finding.check: finding for finding in findings_of(drill)}
    reasons = [reason.finding for reason in verdict_of(drill).reasons]
    parts += [finding_text(finding) for finding in drill.own_findings if finding.kind == NodeLost.kind]
    parts += [finding_text(finding) for finding in reasons if finding.check == FAULTS_CHECK_NAME]
    parts += [finding_text(finding) for finding in drill.own_findings if finding.check == DOWNTIME]
    parts.append(_verification_text(drill.measured.verification))
    if READS in checks:
        parts.append(f"{READS}: {finding_text(checks[READS])}")
    parts += [finding_text(finding) for finding in reasons if finding.kind in _IN_A_DRILLS_SENTENCE]
    parts.append(pass_fail_count_text(drill.measured.thresholds))
    return "; ".join(filter(None, (f"{progress} (stopped)" if drill.stopped else progress, *parts)))


def _verification_text(verification: Verification | None) -> str:
    if verification is None:
        return "writes not verified"
    if verification.failed:
        return violations_text(verification)
    if not verification.conclusive:
        return f"writes not verified ({verification.note})" if verification.inconclusive else "writes not verified"
    text = f"{verification.stale} stale writes" if verification.stale else "no acknowledged write lost"
    if verification.checked < verification.acknowledged:
        text += f" among the {verification.checked} that were read back"
    return text
