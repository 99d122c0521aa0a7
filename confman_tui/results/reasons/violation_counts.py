"""Finds the `ViolationCount` of a finding's reason, and gives one to a finding that has only a text."""

from collections.abc import Iterable
from dataclasses import replace

from confman_tui.checks.durability.finding import WritesReadBack
from confman_tui.checks.swaps_counted import SwapsCounted
from confman_tui.findings.finding import Finding
from confman_tui.findings.violation_count import COUNT_KEY, KIND_KEY, ViolationCount


def violation_counts_of(*findings: Finding) -> tuple[ViolationCount, ...]:
    return tuple(dict.fromkeys(filter(None, map(_violation_count_of, findings))))


def _violation_count_of(finding: Finding) -> ViolationCount | None:
    kind = finding.metrics.get(KIND_KEY)
    count = finding.metrics.get(COUNT_KEY)
    if isinstance(kind, str) and isinstance(count, int):
        return ViolationCount(str(finding.word), kind, count)
    if not finding.statements:
        return None
    statement = WritesReadBack.read(finding.statements[0]) or SwapsCounted.read(finding.statements[0])
    return None if statement is None else statement.violation_count


def with_violation_count(finding: Finding, counts: Iterable[ViolationCount]) -> Finding:
    """Return the finding with the one of the ``counts`` that belongs to its word, if any."""
    for own in counts:
        if own.word == finding.word:
            return replace(finding, metrics={**finding.metrics, KIND_KEY: own.kind, COUNT_KEY: own.count})
    return finding
