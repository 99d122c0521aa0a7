"""Merges the health findings that have one cause, for people. JSON and the record keep one finding per member."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

from confman_tui.cluster.health.findings.health_finding import HealthFinding, Phrasing, Problem, Severity

_MAX_TEXT_CHARS = 240
"""A merged text stays within this, so that it and its advice fit a table's cell."""


class SharedCause(NamedTuple):
    """Findings that have the same advice: the ``worst`` of them, and one ``text`` on all."""

    worst: HealthFinding
    text: str


def findings_by_cause(findings: Iterable[HealthFinding], ended: Collection[HealthFinding] = ()) -> list[SharedCause]:
    """Group the findings by their advice, the worst first. Those in ``ended`` are worded in the past tense."""
    by_advice: dict[str, list[HealthFinding]] = {}
    for finding in sorted(findings, key=lambda finding: list(Severity).index(finding.severity)):
        by_advice.setdefault(finding.advice, []).append(finding)
    return [SharedCause(group[0], _merged_text(group, ended)) for group in by_advice.values()]


def _merged_text(group: Sequence[HealthFinding], ended: Collection[HealthFinding]) -> str:
    if group[0].kind is Problem.NOT_SERVING:  # it names the members whose reads fail
        group = [finding for finding in group if finding.kind is not Problem.MEMBER_STALLED]
    sentences = {}
    alike: dict[str, list[HealthFinding]] = {}
    for finding in group:
        words = Phrasing(is_past=finding in ended)
        sentences[finding] = finding.sentence(words)
        alike.setdefault(finding.predicate(words) or sentences[finding], []).append(finding)
    text = "; ".join(
        f"each of {', '.join(finding.subject for finding in same)} {predicate}" if len(same) > 1 else sentences[same[0]]
        for predicate, same in alike.items()
    )
    first, *others = group
    if len(text) > _MAX_TEXT_CHARS and others:
        return f"{sentences[first]}; likewise {', '.join(finding.subject or sentences[finding] for finding in others)}"
    return text
