"""Collects the findings (the outcome of each check) of a result.

Most findings are *recorded*: a check made them when the run ended, and they were saved with it. Those on durability,
reads and downtime are *derived* from the saved counts instead, so that every run has them and repeats add up. A
derived finding takes only its evidence and examples from the recorded one.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import chain

from confman_tui.checks.client_stall import longest_stall, stall_finding
from confman_tui.checks.downtime import downtime_finding
from confman_tui.checks.durability.finding import durability_finding
from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.checks.reads.finding import reads_finding
from confman_tui.findings.finding import Finding, worst_of_each
from confman_tui.history.write_verdict import Verification
from confman_tui.results.client_findings import client_findings
from confman_tui.results.disruptions import Outage, cause_in_place_of_advice, parts_of_all
from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import CheckCounts, CheckedRun, ParentResult
from confman_tui.results.statistics.repeats import merge_reads_verdicts, merge_verifications
from confman_tui.results.tree import AnyResult, runs_in

UNVERIFIED_WRITES_NOTE = "only probe and canary writes: the locustfile's own writes are not verified"


def findings_of(*results: AnyResult) -> tuple[Finding, ...]:
    """Return one combined finding per check. Each is at least as severe as that check's finding in any one result."""
    runs: list[CheckedRun] = []
    for result in results:
        runs += _checked_runs_in(result)

    recorded = []
    derived: list[Finding] = []
    for run in runs:
        recorded += [finding for finding in run.recorded if finding.check]
        derived += _derive_findings([run])
    # the totals come last, so that they win unless a single run's finding is worse
    derived += _derive_findings(runs)

    recorded_by_check = {finding.check: finding for finding in worst_of_each(recorded)}
    combined = []
    for finding in worst_of_each(derived):
        evidence = recorded_by_check.pop(finding.check, finding).evidence
        combined.append(_with_examples_of(replace(finding, evidence=evidence), recorded))
    only_recorded = recorded_by_check.values()
    return (*combined, *only_recorded)


def _with_examples_of(derived: Finding, recorded: Sequence[Finding]) -> Finding:
    """Add the recorded examples of the same check. The latest run's come first, as for the evidence."""
    of_same_check = [finding for finding in reversed(recorded) if finding.check == derived.check]
    examples = list(chain.from_iterable(finding.examples for finding in of_same_check))
    return derived.with_examples(examples) if examples else derived


def first_non_linearizable_reads(*results: AnyResult) -> ReadsVerdict | None:
    """Return the read check's result for the first run whose reads were not linearizable; None if there is none."""
    for result in results:
        for run in check_counts_in(result):
            if run.reads_verdict is not None and run.reads_verdict.unexplained:
                return run.reads_verdict
    return None


def check_counts_in(result: AnyResult) -> list[CheckCounts]:
    return [run.counts for run in _checked_runs_in(result)]


def _checked_runs_in(result: AnyResult) -> list[CheckedRun]:
    return result.checked_runs if isinstance(result, ParentResult) else [CheckedRun.of(run) for run in runs_in(result)]


def _derive_findings(runs: Sequence[CheckedRun]) -> Iterator[Finding]:
    """Yield the findings that follow from the total counts of these runs."""
    measured = [run.counts for run in runs]
    verification = merge_verifications(run.verification for run in measured)
    if verification is not None:
        yield durability_finding(verification)
    reads = merge_reads_verdicts(run.reads_verdict for run in measured)
    if reads is not None:
        yield reads_finding(reads, strict=any(run.strict_reads for run in measured))
    yield from client_findings([run.outcome for run in measured if isinstance(run, ScenarioResult)])

    scenarios = [run.counts for run in runs if run.own_downtime is None and isinstance(run.counts, ScenarioResult)]
    yield from _scenario_downtime_findings(scenarios, verification)
    for run in runs:
        yield from run.own_downtime or ()
    stall = longest_stall(run.stall for run in runs)
    if stall:
        yield stall_finding(stall)


def _scenario_downtime_findings(runs: Sequence[ScenarioResult], verification: Verification | None) -> Iterator[Finding]:
    """Yield the finding on the runs' write downtime. That there was none is said only if writes were observed."""
    outages: list[Outage] = []
    for run in runs:
        outages += run.outages
    # a run has a ``watch`` if the cluster was monitored
    was_measured = any(run.watch and run.has_measured_downtime for run in runs)
    has_unobserved_time = any(run.unobserved_writes_s for run in runs)
    if outages or (was_measured and not has_unobserved_time):
        yield outages_finding(outages, verification)


def outages_finding(outages: Sequence[Outage], verification: Verification | None) -> Finding:
    reasons = [outage.reason for outage in outages]
    lengths_s = [outage.seconds for outage in outages]
    return downtime_finding(lengths_s, reasons, verification, parts_of_all(outages), cause_in_place_of_advice(outages))
