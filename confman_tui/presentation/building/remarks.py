"""Builds a result's warnings, notes and passed checks. Every reason of the verdict is a warning, and nothing else is,
so a new check or exit reason needs no change here."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from confman_tui.checks.client_stall import CHECK as STALL
from confman_tui.checks.downtime import CHECK as DOWNTIME
from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.core.errors import EXIT_DATA_LOSS, EXIT_INCONCLUSIVE, EXIT_INTERRUPTED, ExitReason, Reason
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.presentation.building.advice import kind_and_advice
from confman_tui.presentation.building.checks import named_evidence
from confman_tui.presentation.page import STATUS_MARKS, Remark, Status
from confman_tui.presentation.tables import result_notes
from confman_tui.results.findings import LOCUSTFILE_CHECK
from confman_tui.results.model import ScenarioResult
from confman_tui.results.shown_names import NO_NAMES, NodeNames
from confman_tui.results.verdict import label_of, run_note, short_reason, text_without_drill_prefix

_BRIEF_EVIDENCE_LINES, _BRIEF_TRACEBACK_LINES = 2, 33
_TILE_CHECKS = (DURABILITY, DOWNTIME, STALL)


def remarks_of(
    reasons: Iterable[ExitReason],
    findings: Sequence[tuple[Finding, Finding]],
    names: NodeNames,
    run: ScenarioResult | None = None,
) -> list[Remark]:
    """Return a warning for each reason, a note or passed check for each other finding, and the ``run``'s own notes.
    ``findings`` are from `worded_findings`."""
    remarks, others = [], list(findings)
    for reason in reasons:
        if pair := next((pair for pair in others if _is_reason_of(reason, pair[0])), None):
            others.remove(pair)
            remarks.append(_finding_remark(pair[1], _status_of(reason)))
        else:
            remarks.append(_reason_remark(reason, names, run))
    for _, shown in others:
        if shown.summary and shown.check != STALL:
            remarks.append(_finding_remark(shown, "passed" if shown.status is FindingStatus.PASSED else "note"))
    return [*remarks, *(run_notes(run, names) if run is not None else ())]


def finding_remarks(findings: Iterable[Finding]) -> list[Remark]:
    """Return findings as they are, for a check of a history without its run."""
    return [
        _finding_remark(replace(one, evidence=named_evidence(one.evidence, NO_NAMES)), one.status.value)
        for one in findings
    ]


def remark_fields(remarks: Iterable[Remark]) -> dict[str, Any]:
    """Return a page's ``warnings``, ``notes`` and ``passed_checks``. One cause is said once, with all that have it."""
    places: dict[tuple[str, Status, str], tuple[Remark, list[str]]] = {}
    for one in remarks:
        places.setdefault((one.check, one.status, one.cause), (one, []))[1].append(one.where)
    merged = [replace(one, where=", ".join(dict.fromkeys(filter(None, where)))) for one, where in places.values()]
    merged.sort(key=lambda one: list(STATUS_MARKS).index(one.status))
    return {
        "warnings": tuple(one for one in merged if one.status not in ("note", "passed")),
        "notes": tuple(one for one in merged if one.status == "note"),
        "passed_checks": tuple(one for one in merged if one.status == "passed"),
    }


def of_run(label: str, remarks: Iterable[Remark]) -> list[Remark]:
    """Return one run's warnings and notes for a page of several runs."""
    return [replace(one, where=label) for one in remarks if one.status != "passed"]


def _is_reason_of(reason: ExitReason, finding: Finding) -> bool:
    own = finding.exit_reason
    return own is not None and (
        own.text == text_without_drill_prefix(reason) or (own.code, own.word) == (reason.code, reason.word)
    )


def _status_of(reason: ExitReason) -> Status:
    return (
        "inconclusive"
        if reason.code in (EXIT_INCONCLUSIVE, EXIT_INTERRUPTED)
        else "failed"
        if reason.code
        else "warning"
    )


def _finding_remark(finding: Finding, status: Status) -> Remark:
    is_loss = finding.check == DURABILITY and finding.exit_code == EXIT_DATA_LOSS
    kind, advice = kind_and_advice(("lost writes" * is_loss, label_of(finding.brief), finding.check))
    lines = _BRIEF_TRACEBACK_LINES if finding.check == LOCUSTFILE_CHECK else _BRIEF_EVIDENCE_LINES
    return Remark(
        finding.check if status == "passed" else kind,
        status,
        finding.summary,
        "" if status in ("passed", "note") else advice,
        finding.check,
        evidence=finding.evidence,
        brief_evidence_lines=lines * (finding.status is FindingStatus.FAILED),
        has_tile=finding.check in _TILE_CHECKS,
    )


def _reason_remark(reason: ExitReason, names: NodeNames, run: ScenarioResult | None) -> Remark:
    kind, advice = kind_and_advice((label_of(short_reason(reason)),))
    cause = names.resolve(text_without_drill_prefix(reason))
    if reason.word == Reason.GENERATOR_BOUND and run is not None and (bound := run.generator_bound) is not None:
        advice = f"try {bound.advice}" if bound.advice else advice
    if reason.word == Reason.STOPPED_EARLY and run is not None and _note_on_stop(run):
        advice = "remove the cause that the note names, or run for less time"
    return Remark(kind, _status_of(reason), cause, advice)


def _note_on_stop(run: ScenarioResult) -> str:
    """Return the run's note if it names a cause, such as the quota. Otherwise it only repeats the verdict's reasons."""
    return "" if run.aborted or run.note == run_note(run.outcome, "", run.trend) else run.note


def run_notes(run: ScenarioResult, names: NodeNames = NO_NAMES) -> Iterator[Remark]:
    """Yield what is worth knowing of a run, and is neither a finding nor a reason of its verdict."""
    faulted = {fault.node for fault in run.faults}
    unserved = [one for one in run.availability if one.node not in faulted]
    notes = [
        ("stopped early", _note_on_stop(run)),
        ("latency", result_notes.slower_failures_note(run)),
        ("not verified", result_notes.unverified_writes_note(run)),
        ("redirected", result_notes.unfollowed_redirects_note(run)),
        ("never sent", result_notes.unsent_requests_note(run)),
        *(
            ("node not serving", text)
            for text in result_notes.read_outage_texts(unserved, run.outcome.reads_ok > 0, names)
        ),
    ]
    return (Remark(kind, "note", text) for kind, text in notes if text)
