"""Builds a result's *remarks*: the warnings, notes and passed checks below its numbers.

A check yields a `Finding`, which consists of *statements*: one fact each. The findings that count for the verdict are
its *reasons*, and one reason may be a *consequence* of another. Findings become remarks in two steps:

1. `remarks_of` makes a remark of each reason, except that a consequence is only named in the remark of the reason that
   it follows from. Any other finding becomes a note or a passed check. So a new check or reason needs no change here.
2. `remark_fields` merges what several runs have in common, and sorts the remarks into the fields of a page.

A remark's ``where`` names the runs that have it. Its *proof* is its full text, evidence and example. A brief page
*folds* (hides) the proof of a warning or note, but never that of a failure.

Three words have two meanings each:

- `VerdictReason.cause` is the finding that a consequence follows from. `Remark.cause` is simply the remark's sentence,
  and `Remark.short_cause` is the sentence that is shown while the proof is folded.
- A finding's or remark's *label* says what was found, without numbers, such as ``not steady``. A *run's label* is its
  name on a page of several runs, such as ``write-10u``; it goes into ``where``.
- The status ``"warning"`` is for a reason that causes no exit code. A page's field ``warnings`` is wider: it also holds
  the failed and inconclusive remarks.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any

import msgspec

from confman_tui.checks.client_stall import CHECK as STALL
from confman_tui.checks.downtime import CHECK as DOWNTIME
from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.checks.values import CHECK as VALUES
from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_INTERRUPTED, Reason
from confman_tui.core.text.numbers import in_brackets, name_list
from confman_tui.faults.report import FAULTS_CHECK_NAME
from confman_tui.faults.statements import FaultNotUndone
from confman_tui.findings.finding import Evidence, Finding, FindingStatus
from confman_tui.findings.statement import NodeCondition, Quote
from confman_tui.presentation.building.checks import evidence_beside_example, expected_reads_text, shown_finding
from confman_tui.presentation.building.next_steps import kind_and_advice
from confman_tui.presentation.building.node_remarks import logged_errors_of
from confman_tui.presentation.page import NO_TABLE, STATUS_MARKS, NoteWeight, Remark, Status
from confman_tui.presentation.tables.example_table import example_table
from confman_tui.results.model import LOCUSTFILE_CHECK, ScenarioResult
from confman_tui.results.tree import AnyResult
from confman_tui.results.verdict import finding_label, place_in_verdict, reason_label
from confman_tui.results.verdict_reason import VerdictReason
from confman_tui.wording.check_prefix import with_check_prefix
from confman_tui.wording.finding_text import short_finding_text
from confman_tui.wording.kinds import read_statement

_BRIEF_EVIDENCE_LINES = 2
_BRIEF_TRACEBACK_LINES = 33
_MAX_PLACES_WIDTH = 24
_OBSERVING_CHECKS = (DOWNTIME, FAULTS_CHECK_NAME)
"""The notes of these checks only add information. A note of any other check may limit what its pass is worth."""


class RemarkContext(msgspec.Struct, frozen=True):
    """What is needed to put findings into words."""

    names: NodeNames = NO_NAMES
    runs: Sequence[ScenarioResult] = ()
    """The runs that advice may refer to."""
    results: Sequence[AnyResult] = ()
    """The results that the findings belong to, which supply the counts in their texts."""


def remarks_of(
    reasons: Sequence[VerdictReason], findings: Iterable[Finding], context: RemarkContext, *, with_parts: bool = False
) -> list[Remark]:
    """Return the remarks on the ``reasons``, and a note or passed check for each finding whose check gave no reason.

    ``with_parts``: each reason's remark names the part of the command that has the reason, such as a scenario.
    """
    remarks = [
        _reason_remark(reason, consequences, context, with_part=with_parts)
        for reason, consequences in _causes_with_consequences(reasons)
    ]
    checks_with_warning = {reason.finding.check for reason in reasons}
    for finding in findings:
        shown = shown_finding(finding, context.results, context.names, with_lost_count=False)
        if not finding.check or not shown.summary:
            continue
        if finding.check in checks_with_warning or finding.check == STALL:  # a stall is among the page's numbers
            continue
        status: Status = "passed" if shown.status is FindingStatus.PASSED else "note"
        remark = _finding_remark(shown, status)
        if status == "note":
            remark = replace(remark, short_cause=_short_cause(finding, status, context.names))
        remarks.append(remark)
    return remarks


def finding_remarks(findings: Iterable[Finding], names: NodeNames = NO_NAMES) -> list[Remark]:
    """Return findings as they are, for a check of a history without its run. The worst come first."""
    remarks = [_finding_remark(shown_finding(finding, (), names), finding.status.value) for finding in findings]
    return sorted(remarks, key=lambda remark: _severity_rank(remark.status))


def remark_fields(remarks: Iterable[Remark], all_runs: Sequence[str] = ()) -> dict[str, Any]:
    """Return a page's ``warnings``, ``notes`` and ``passed_checks``.

    A sentence that several runs share is said once, with the runs that have it. If ``all_runs`` gives the labels of all
    runs on the page, a long list of runs becomes a count, such as ``4 of 5 runs``.
    """
    by_cause: dict[tuple[str, Status, str], list[Remark]] = {}
    for remark in _with_each_warning_once(_with_unsaved_files_once(list(remarks)), all_runs):
        by_cause.setdefault((remark.check, remark.status, remark.cause), []).append(remark)
    merged = [_with_places(equal[0], equal, all_runs) for equal in by_cause.values()]
    merged.sort(key=lambda remark: _severity_rank(remark.status))
    return {
        "warnings": tuple(remark for remark in merged if remark.status not in ("note", "passed")),
        "notes": tuple(remark for remark in merged if remark.status == "note"),
        "passed_checks": tuple(remark for remark in merged if remark.status == "passed"),
    }


def _severity_rank(status: Status) -> int:
    """Return 0 for a failure, and more for each lesser status."""
    return list(STATUS_MARKS).index(status)


def _with_unsaved_files_once(remarks: Sequence[Remark]) -> Sequence[Remark]:
    """Keep only the first remark on a file that was not written: a full disk fails every later file too."""
    unsaved = [remark for remark in remarks if remark.kind == Reason.FILES_NOT_WRITTEN]
    if len({remark.cause for remark in unsaved}) < 2:
        return remarks
    first = replace(unsaved[0], where="", consequences=("other files were not written either",))
    return [first, *(remark for remark in remarks if remark not in unsaved)]


def _with_each_warning_once(remarks: Sequence[Remark], all_runs: Sequence[str]) -> Iterator[Remark]:
    """Merge the remarks of several runs that have the same `Remark.label`, if one of these remarks is a warning.

    If three trials of a capacity search each warn of a busy machine, with different numbers, the page has one warning
    that names all three. It takes the place of the first. A run that has the label only on a note is mentioned in that
    warning's evidence. Failures have no label, so they are never merged here.
    """
    for remark in remarks:
        if not (remark.label and remark.where):
            yield remark
            continue
        same_label = [other for other in remarks if other.label == remark.label and other.where]
        warnings = [other for other in same_label if other.status == "warning"]
        notes = [other for other in same_label if other.status == "note"]
        places = {other.where for other in same_label}
        if not warnings or len(places) == 1:
            yield remark
        elif remark is warnings[0]:
            yield _with_places(_shared_warning(warnings, notes), warnings, all_runs)


def _shared_warning(warnings: Sequence[Remark], notes: Sequence[Remark]) -> Remark:
    """Return one warning for several runs. If their texts differ, it has only their label, and each run's own text
    becomes a line of its evidence."""
    shared = warnings[0]
    if any(warning.cause != shared.cause for warning in warnings):
        lines: list[str] = []
        for warning in warnings:
            own_text = warning.cause.removeprefix(f"{shared.label}: ")
            lines.append(f"{warning.where}: {own_text}")
            lines += warning.evidence.notes
        shared = replace(
            shared, cause=shared.label, check="", short_cause="", evidence=Evidence(tuple(lines)), example=NO_TABLE
        )
    if notes:
        also = f"also, without a warning, in {_places_text(notes)}"
        shared = replace(shared, evidence=replace(shared.evidence, notes=(*shared.evidence.notes, also)))

    advice = _distinct(warning.advice for warning in warnings if warning.advice)
    consequences: list[str] = []
    for warning in warnings:
        consequences += warning.consequences
    return replace(shared, advice="; ".join(advice), consequences=_distinct(consequences))


def _distinct(texts: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(texts))


def _places_text(remarks: Iterable[Remark]) -> str:
    return ", ".join(_distinct(remark.where for remark in remarks if remark.where))


def _with_places(shared: Remark, remarks: Sequence[Remark], all_runs: Sequence[str]) -> Remark:
    """Say which runs have the remark. Except for a failure, a long list becomes a count and a line of the proof."""
    listed = _places_text(remarks)
    places = {remark.where for remark in remarks}
    is_long_list = len(places) > 1 and len(listed) > _MAX_PLACES_WIDTH
    can_be_counted = places <= set(all_runs) and len(set(all_runs)) == len(all_runs)
    if shared.is_failure or not (is_long_list and can_be_counted):
        return replace(shared, where=listed)
    if len(places) == len(all_runs):
        return replace(shared, where=f"all {len(all_runs)} runs")
    evidence = replace(shared.evidence, notes=(f"in {listed}", *shared.evidence.notes))
    return replace(shared, where=f"{len(places)} of {len(all_runs)} runs", evidence=evidence)


def of_run(label: str, remarks: Iterable[Remark]) -> list[Remark]:
    """Return one run's remarks for a page of several runs: without passed checks, and with its label in ``where``."""
    labelled = []
    for remark in remarks:
        if remark.status != "passed":
            where = f"{label}, {remark.where}" if remark.where else label
            labelled.append(replace(remark, where=where))
    return labelled


def _causes_with_consequences(reasons: Sequence[VerdictReason]) -> Iterator[tuple[VerdictReason, list[VerdictReason]]]:
    """Yield each finding that is no consequence of another, together with its own consequences, the worst first."""
    by_identity = {(reason.part, reason.finding.identity): reason for reason in reasons}

    def first_cause(reason: VerdictReason) -> VerdictReason:
        """Follow the chain of causes, for as long as they are among the reasons. A stuck node is none of them."""
        if reason.cause is None:
            return reason
        key = (reason.part, reason.cause.identity)
        if not reason.cause.affects_verdict:
            return by_identity.setdefault(key, replace(reason, finding=reason.cause, cause=None))
        return first_cause(by_identity[key]) if key in by_identity else reason

    first_causes = [first_cause(reason) for reason in reasons]
    for cause in {id(cause): cause for cause in first_causes}.values():
        followers = (reason for reason, first in zip(reasons, first_causes, strict=True) if first is cause)
        yield cause, [reason for reason in followers if reason is not cause]


def _status_of(exit_code: int) -> Status:
    if exit_code in (EXIT_INCONCLUSIVE, EXIT_INTERRUPTED):
        return "inconclusive"
    return "failed" if exit_code else "warning"


def _finding_remark(finding: Finding, status: Status, runs: Sequence[ScenarioResult] = ()) -> Remark:
    kind, advice = kind_and_advice(finding, runs)
    return Remark(
        kind=finding.check if status == "passed" else kind,
        status=status,
        cause=finding.summary,
        advice="" if status in ("passed", "note") else advice,
        check=finding.check,
        evidence=evidence_beside_example(finding),
        example=example_table(finding.example),
        brief_evidence_lines=_brief_evidence_lines(finding),
        is_prominent=finding.check == DURABILITY,
        weight=NoteWeight.OBSERVATION if finding.check in _OBSERVING_CHECKS else NoteWeight.QUALIFIER,
    )


def _brief_evidence_lines(finding: Finding) -> int:
    if finding.status is not FindingStatus.FAILED:
        return 0
    if finding.example is not None:
        return 1 if finding.check == VALUES else 0  # only the evidence says whose value a read returned
    return _BRIEF_TRACEBACK_LINES if finding.check == LOCUSTFILE_CHECK else _BRIEF_EVIDENCE_LINES


def _reason_remark(
    reason: VerdictReason, consequences: Sequence[VerdictReason], context: RemarkContext, *, with_part: bool
) -> Remark:
    """Return the remark on a reason, which is as severe as the worst of the reason and its ``consequences``.

    The consequences get no remark of their own. So if a mere warning has caused a failure, its remark is shown as
    failed, with that failure's proof. Only a warning gets a short form and a label, by which it is folded and merged
    with other runs' warnings: a failure is never folded. Logged errors are added only if it is clear from which run to
    take them.
    """
    finding = reason.finding
    names = context.names
    worst = min(reason, *consequences, key=place_in_verdict) if consequences else reason
    status = _status_of(worst.code)
    runs = [run for run in context.runs if run.run_id == reason.run_id] or context.runs
    remark = _finding_remark(shown_finding(finding, context.results, names), status, runs)
    if worst.finding.example is not None:
        proof = _finding_remark(shown_finding(worst.finding, context.results, names), status)
        remark = replace(
            remark, example=proof.example, evidence=proof.evidence, brief_evidence_lines=proof.brief_evidence_lines
        )

    places = [reason.part] if with_part and reason.part else []
    if reason.repeats:
        places.append(f"run {name_list(map(str, reason.repeats))}")
    beneath = [_consequence_text(consequence.finding, finding, names) for consequence in consequences]
    if len(runs) == 1:
        for errors in logged_errors_of(finding, runs[0]):
            beneath.append(f"{'it' if finding.nodes == (errors.node,) else names(errors.node)} {errors.text}")
    remark = replace(
        remark,
        where=", ".join(places),
        consequences=_distinct(beneath),
        run_id=reason.run_id,
        rank=place_in_verdict(worst),
        began_at=finding.began_at,
        troubled_nodes=_troubled_nodes(finding),
        once_mended=f"{_label_with_nodes(worst.finding, names)}, since mended",
    )
    if status != "warning":
        return remark
    return replace(
        remark,
        short_cause=expected_reads_text(finding) or _short_cause(finding, status, names),
        label=_label_with_nodes(finding if finding.brief else worst.finding, names),
        nodes_left_down=_nodes_left_down(finding),
    )


def _consequence_text(consequence: Finding, cause: Finding, names: NodeNames) -> str:
    statement = next(map(read_statement, consequence.statements), None)
    of_its_node = statement.as_consequence() if statement is not None and len(cause.nodes) == 1 else ""
    return names.in_quoted_text(of_its_node) or reason_label(consequence)


def _troubled_nodes(finding: Finding) -> frozenset[str]:
    """Return the finding's nodes if, apart from notes, it only says which condition they were in."""
    stated = [statement for statement in map(read_statement, finding.statements) if statement is not None]
    problems = [statement for statement in stated if statement.usual_advice.text]
    are_conditions = all(isinstance(problem, NodeCondition | Quote) and problem.nodes for problem in problems)
    return frozenset(node for problem in problems for node in problem.nodes if are_conditions)


def _nodes_left_down(finding: Finding) -> frozenset[str]:
    """Return the finding's nodes if it says only that faults on them were not undone; see `without_past_absences`."""
    says_only_that = all(statement.kind == FaultNotUndone.kind for statement in finding.statements)
    return frozenset(finding.nodes if says_only_that else ())


def without_past_absences(of_runs: Iterable[Remark], of_command: Sequence[Remark]) -> list[Remark]:
    """Return the runs' remarks without "a node was left down", if a remark of the command says so of the same nodes.

    The command's remark is the later one: it says that the nodes are still down, and how to start them.
    """
    still_down = frozenset[str]().union(*(remark.nodes_left_down for remark in of_command))
    return [remark for remark in of_runs if not (remark.nodes_left_down and remark.nodes_left_down <= still_down)]


def _short_cause(finding: Finding, status: Status, names: NodeNames) -> str:
    """Return the sentence that is shown while the remark's proof is folded; empty if there is no shorter one.

    A folded remark is shown without its ``check``, so this text has to name the check itself, as in the note
    ``unsynced data: 900 B lost in 1 kill of a node``. The exception is a warning with a single statement, whose
    short sentence is worded to stand alone, such as ``no leader for 12.0 s``.
    """
    short = short_finding_text(finding, names)
    if not short or (status == "warning" and len(finding.statements) == 1):
        return short
    return with_check_prefix(short, finding.check, status)


def _label_with_nodes(finding: Finding, names: NodeNames) -> str:
    """Return the finding's label, with the nodes or the threshold that it is about."""
    subjects = {names(node) for node in finding.nodes}
    if not subjects:
        subjects = {statement.subject for statement in finding.statements}
    subjects_text = ", ".join(sorted(subject for subject in subjects if subject))
    return finding_label(finding) + in_brackets(subjects_text)
