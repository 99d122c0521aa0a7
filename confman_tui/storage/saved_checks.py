"""Runs the checks again over the history of a saved run, for the ``check`` command.

The history is the saved log of the run's operations. A run that failed must not seem to pass here. So a failed check
that can't be repeated stays failed, and a failure that does not come from a check, such as a failed threshold, gets a
note. A run's "family" is the steps of its series, or its repeats, or else only the run itself.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from confman_tui.checks.claim import have_keys_expired, were_keys_removed, without_accusations, without_losses
from confman_tui.checks.durability.evidence import Violations
from confman_tui.checks.durability.finding import durability_finding
from confman_tui.checks.durability.read_back import verify_again
from confman_tui.checks.examples.surroundings import Surroundings
from confman_tui.checks.reads.finding import check_reads
from confman_tui.checks.registry import run_checks
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import ResultsError
from confman_tui.core.tiers import REGISTER_NAMESPACE
from confman_tui.findings.example import ExampleKind
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.results.findings import findings_of
from confman_tui.results.model import ScenarioResult
from confman_tui.results.reasons.after_runs import NotCheckedAgain, NothingToCheck, RunDidNotPass
from confman_tui.results.series import RunSeries
from confman_tui.results.verdict import reasons_of, verdict_of, verdict_of_reasons
from confman_tui.storage.files.history_file import HISTORY_CHECK, SavedHistory, read_history, truncation_finding
from confman_tui.storage.runs.run_store import RunStore, StoredRun
from confman_tui.wording.finding_text import finding_text

RUN_CHECK = "run"
"""The check name under which a run's other failures are mentioned."""


def check_saved(store: RunStore | None, run: StoredRun) -> dict[str, list[Finding]]:
    """Return the findings by run ID, for the run and, if it is in a store, its repeats or series steps."""
    family = _family_of(store, run)
    findings_by_id = {member.id: _check_run(member) for member in family}

    # A series is not among its own steps, but can have failures of its own.
    runs_by_id = {member.id: member for member in family}
    runs_by_id[run.id] = run
    for run_id, member in runs_by_id.items():
        with suppress(ResultsError):  # which `_check_run` reports
            note = _note_on_other_failures(member, findings_by_id.get(run_id, ()))
            if note is not None:
                findings_by_id.setdefault(run_id, []).append(note)
    return findings_by_id


def _note_on_other_failures(run: StoredRun, checked: Sequence[Finding]) -> Finding | None:
    """Return a note on the run's failures that the ``checked`` findings don't report, such as a failed threshold."""
    reasons = reasons_of(run.command_findings)
    result = run.parent_result() or run.result()
    if isinstance(result, RunSeries):  # its steps are checked as runs of their own
        reasons += reasons_of((*result.own_findings, *result.findings_on_steps()))
    elif result is not None:
        reasons += verdict_of(result).reasons
    failed_checks = {finding.check for finding in checked if finding.exit_code}
    others = [reason for reason in verdict_of_reasons(reasons).failures if reason.finding.check not in failed_checks]
    if not others:
        return None
    why = "; ".join(dict.fromkeys(finding_text(reason.finding) for reason in others))
    return Finding.of_check(RUN_CHECK, FindingStatus.WARNING, RunDidNotPass(others[0].code, why))


def saved_node_names(store: RunStore | None, run: StoredRun) -> dict[str, NodeNames]:
    """Return the nodes' display names for the findings of `check_saved`. They are given by run ID, because each run of
    a bug hunt or an A/B experiment had a cluster of its own."""
    names = {}
    for member in _family_of(store, run):
        with suppress(ResultsError):
            if (result := member.result()) is not None:
                names[member.id] = NodeNames(result.node_names)
    return names


def _family_of(store: RunStore | None, run: StoredRun) -> Sequence[StoredRun]:
    if store is None:
        return (run,)
    return store.steps(run) or store.repeats(run) or (run,)


def _check_run(run: StoredRun) -> list[Finding]:
    result = None
    try:
        result = run.result()
        saved = read_history(run.folder)
        if result is None:
            raise ResultsError("the run has no summary, which names the nodes that were read")
    except ResultsError as error:
        findings = [Finding(HISTORY_CHECK, FindingStatus.INCONCLUSIVE, str(error))]
    else:
        findings = _check_history(saved, result)
    if result is None:
        return findings

    # A finding with an exit code failed or was inconclusive. It stays so if its check could not be repeated.
    checked = {finding.check for finding in findings}
    for recorded in findings_of(result):
        if recorded.exit_code and recorded.check not in checked:
            statement = NotCheckedAgain(finding_text(recorded), nodes=recorded.nodes)
            findings.append(replace(recorded, statements=(statement.saved(),)))
    return findings


def _check_history(saved: SavedHistory, result: ScenarioResult) -> list[Finding]:
    """Run each check that the history allows. ``saved.truncated`` names the namespaces that were saved only in part."""
    history = saved.history
    # If someone else removed the run's keys, or they expired, a missing key is not the cluster's fault.
    keys_removed = were_keys_removed(result.findings)
    expired = have_keys_expired(result.findings)
    findings: list[Finding] = []

    if result.verification is not None and not saved.truncated:
        violations = Violations()
        # The user asks for the check now. With `asked`, too little evidence is inconclusive even after `--verify off`.
        verification = verify_again(history.log, replace(result.verification, asked=True), violations)
        if keys_removed:
            verification = without_losses(verification, expired=expired)
        findings.append(violations.with_proof(durability_finding(verification), history, only_phantoms=keys_removed))

    reads = result.reads_verdict
    if reads is not None and REGISTER_NAMESPACE not in saved.truncated:
        _, reads_finding = check_reads(history, strict=result.strict_reads, promise=(reads.promised, reads.promise))
        findings.append(reads_finding)

    if saved.truncated:  # in part of a history, a missing operation would look like a violation
        findings.append(truncation_finding(FindingStatus.INCONCLUSIVE))
    else:
        findings += run_checks(history)

    if keys_removed:
        findings = without_accusations(findings, expired=expired)
    if not findings:
        return [Finding.of_check(HISTORY_CHECK, FindingStatus.INCONCLUSIVE, NothingToCheck())]
    surroundings = Surroundings(history.faults, result.elections, node_names=result.node_names)
    return [_with_recorded_examples(surroundings.add_to(finding), result) for finding in findings]


def _with_recorded_examples(finding: Finding, result: ScenarioResult) -> Finding:
    """Prefer the examples of violations that the run saved to those that were just found in its history.

    The saved ones have what a history lacks: lines from the nodes' logs, errors, and late phantoms (rejected writes
    that appeared only after the run was verified).
    """
    kinds = {example.kind for example in finding.examples}
    kinds.add(ExampleKind.LATE_PHANTOM)
    examples = []
    for recorded in result.findings:
        if recorded.check == finding.check:
            examples += [example for example in recorded.examples if example.kind in kinds]
    examples += finding.examples
    return finding.with_examples(examples)  # keeps the first of each kind
