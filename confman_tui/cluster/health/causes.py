"""Merges the health findings that have one cause, for people. JSON and the record keep one finding per member."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from confman_tui.cluster.health.model import HealthFinding, Problem, Severity

_MAX_TEXT_CHARS = 240
"""A merged text stays within this, so that it and its advice fit a table's cell."""


def findings_by_cause(findings: Iterable[HealthFinding]) -> list[HealthFinding]:
    """Return one finding for each advice, with the worst severity and all members that need that advice."""
    by_advice: dict[str, list[HealthFinding]] = {}
    for finding in sorted(findings, key=lambda finding: list(Severity).index(finding.severity)):
        by_advice.setdefault(finding.advice, []).append(replace(finding, text=finding.shown_text, timed_out=False))
    return [group[0] if len(group) == 1 else _merged(group) for group in by_advice.values()]


def _merged(group: Sequence[HealthFinding]) -> HealthFinding:
    if group[0].kind is Problem.NOT_SERVING:  # it names the members whose reads fail
        group = [finding for finding in group if finding.kind is not Problem.MEMBER_STALLED]
    alike: dict[str, list[HealthFinding]] = {}
    for finding in group:
        alike.setdefault(finding.text.removeprefix(finding.subject and f"{finding.subject} "), []).append(finding)
    texts = [
        f"each of {', '.join(finding.subject for finding in same)} {predicate}" if len(same) > 1 else same[0].text
        for predicate, same in alike.items()
    ]
    if len(text := "; ".join(texts)) > _MAX_TEXT_CHARS and (others := group[1:]):
        text = f"{group[0].text}; likewise {', '.join(finding.subject or finding.text for finding in others)}"
    return replace(group[0], text=text, subject="")
