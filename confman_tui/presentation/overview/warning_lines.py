"""Turns a result's findings and exit reasons into one short line per warning, and a table with the rest of each check.

Every reason of the verdict gets a line, so a new check or exit reason needs no change here."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from confman_tui.checks.client_stall import CHECK as STALL
from confman_tui.checks.downtime import CHECK as DOWNTIME
from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_INTERRUPTED, ExitReason, Reason
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.presentation.tables.findings import STATUS_GLYPHS
from confman_tui.presentation.tables.model import Table
from confman_tui.presentation.tables.result_notes import run_warnings
from confman_tui.presentation.tables.terminal import Tone
from confman_tui.results.formatting import one_line
from confman_tui.results.model import ScenarioResult
from confman_tui.results.verdict import text_without_drill_prefix

_CLAUSE_END = re.compile(r"; | \(")
_SHORT_SUMMARY_CHARS = 50
"""A check's summary up to this length stays whole on its warning's line."""
_TONES: dict[FindingStatus, Tone] = {FindingStatus.PASSED: "good", FindingStatus.FAILED: "bad"}


class WarningLine(NamedTuple):
    glyph: str
    text: str
    tone: Tone


def finding_warnings(findings: Iterable[Finding], where: str = "") -> Iterator[WarningLine]:
    """Yield the first clause of each check that did not pass, unless a tile says the same."""
    for finding in filter(_needs_line, findings):
        text = f"{finding.check}{f' of {where}' if where else ''}: {_lead_and_rest(finding.summary)[0]}"
        yield WarningLine(STATUS_GLYPHS[finding.status], text, _TONES.get(finding.status, "warn"))


def reason_warnings(reasons: Iterable[ExitReason], findings: Iterable[Finding], where: str = "") -> list[WarningLine]:
    """Return a line for each reason that is none of the ``findings``."""
    summaries = {finding.summary for finding in findings if _needs_line(finding)}
    lines = []
    for reason in reasons:
        if (text := text_without_drill_prefix(reason)) not in summaries:
            failed = reason.code not in (0, EXIT_INCONCLUSIVE, EXIT_INTERRUPTED)
            glyph = "✗" if failed else "?" if reason.code else "▲"
            lines.append(WarningLine(glyph, f"{where}: {text}" if where else text, "bad" if failed else "warn"))
    return lines


def scenario_warnings(
    result: ScenarioResult, reasons: Iterable[ExitReason], findings: Iterable[Finding], where: str = ""
) -> list[WarningLine]:
    """Return a scenario's lines other than those of its ``findings``: its ``reasons``, then its `run_warnings`."""
    shortened = [_with_advice(reason, result) for reason in reasons]
    said = {Reason.STOPPED_EARLY, *(text_without_drill_prefix(reason) for reason in shortened)}
    # the note joins several remarks, of which some are reasons too
    note = [part for part in result.note.split("; ") if part not in said]
    texts = ["; ".join(note) if text == result.note else text for text in run_warnings(result)]
    others = [ExitReason(0, text) for text in texts if text and text not in said]
    return reason_warnings([*shortened, *others], findings, where)


def _with_advice(reason: ExitReason, result: ScenarioResult) -> ExitReason:
    if reason.word != Reason.GENERATOR_BOUND or (bound := result.generator_bound) is None:
        return reason
    advice = f"; try {bound.advice}" if bound.advice else ""
    return ExitReason(reason.code, f"{Reason.GENERATOR_BOUND}, not the cluster's limit{advice}", reason.word)


def worst_first(lines: Iterable[WarningLine]) -> tuple[WarningLine, ...]:
    unique = dict.fromkeys(line._replace(text=one_line(line.text, 600)) for line in lines)
    return tuple(sorted(unique, key=lambda line: "✗?▲".find(line.glyph)))


def checks_table(findings: Sequence[Finding]) -> Table:
    """Tabulate what neither a tile nor a warning's line says of each check."""
    rows = [(f"{STATUS_GLYPHS[one.status]} {one.check}", text) for one in findings if (text := _unsaid_text(one))]
    return Table("Checks", (), rows, texts=2)


def _unsaid_text(finding: Finding) -> str:
    if _is_tile(finding):
        # a single outage's cause is in the list of what happened, but neither a total nor advice is
        has_more = finding.metrics.get("outages") not in (None, 0, 1) or "; " in finding.summary
        return finding.summary if has_more else ""
    rest = _lead_and_rest(finding.summary)[1]
    if _needs_line(finding):
        return rest
    return (rest or finding.summary) if finding.check == DURABILITY else finding.summary


def _is_tile(finding: Finding) -> bool:
    """Return whether a tile stands for the finding, which is a duration that does not affect the verdict."""
    return finding.check in (DOWNTIME, STALL) and "max_s" in finding.metrics and finding.exit_reason is None


def _needs_line(finding: Finding) -> bool:
    return finding.status is not FindingStatus.PASSED and not _is_tile(finding)


def _lead_and_rest(summary: str) -> tuple[str, str]:
    """Break a long text at its first semicolon or parenthesis; no word is dropped."""
    end = _CLAUSE_END.search(summary)
    if end is None or len(summary) <= _SHORT_SUMMARY_CHARS:
        return summary, ""
    lead, rest = summary[: end.start()], summary[end.end() :]
    if end[0] == "; ":
        return lead, rest
    depth = 1
    for at, character in enumerate(rest):
        depth += (character == "(") - (character == ")")
        if not depth:
            return lead, rest[:at] + rest[at + 1 :]
    return lead, rest
