"""Merges the health findings that have one cause, for people. JSON and the record keep one finding per member.

Findings count as having one cause if they give the same advice, or if a member's being stuck or down explains them.
Most findings are a subject and a predicate, and those with the same predicate share a sentence: "A is down" and
"B is down" become "each of A, B is down".
"""

from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem, Severity

EFFECTS_ON_A_MEMBER: dict[str, tuple[Problem, ...]] = {
    Problem.MEMBER_STALLED: (Problem.LAG, Problem.REPEATED_ERROR, Problem.DATA_DIFFERS),
    Problem.MEMBER_DOWN: (Problem.LAG, Problem.REPEATED_ERROR, Problem.MEMBER_NOT_READY, Problem.LINK_DOWN),
    Problem.MEMBER_NOT_READY: (Problem.LAG, Problem.REPEATED_ERROR),
}
"""The other problems of a member that each of these explains while it lasts."""
_MAX_TEXT_CHARS = 240
"""A merged text stays within this, so that it and its advice fit a table's cell."""


class SharedCause(NamedTuple):
    """Findings that have the same advice: the ``worst`` of them, and one ``text`` on all."""

    worst: HealthFinding
    text: str


def findings_by_cause(findings: Iterable[HealthFinding], ended: Collection[HealthFinding] = ()) -> list[SharedCause]:
    """Group the findings by their advice, the worst first. Those in ``ended`` are worded in the past tense."""
    by_advice: dict[str, list[HealthFinding]] = {}
    by_severity = sorted(findings, key=lambda finding: list(Severity).index(finding.severity))
    lasting = [finding for finding in by_severity if finding not in ended]
    causes = {finding: _first_cause(finding, lasting) for finding in by_severity}
    for finding in sorted(by_severity, key=lambda finding: causes[finding] is not finding):
        by_advice.setdefault(causes[finding].advice, []).append(finding)
    return [SharedCause(group[0], _merged_text(group, ended)) for group in by_advice.values()]


def _first_cause(finding: HealthFinding, lasting: Sequence[HealthFinding]) -> HealthFinding:
    """Return the finding on the same member that explains this one, or else this one."""
    for other in lasting if finding in lasting else ():
        if other.member in finding.members and finding.problem in EFFECTS_ON_A_MEMBER.get(other.problem, ()):
            return _first_cause(other, lasting)
    return finding


def _merged_text(group: Sequence[HealthFinding], ended: Collection[HealthFinding]) -> str:
    if group[0].problem is Problem.NOT_SERVING:  # that finding already names the members whose reads fail
        group = [finding for finding in group if finding.problem is not Problem.MEMBER_STALLED]

    sentences = {}
    by_predicate: dict[str, list[HealthFinding]] = {}
    for finding in group:
        told = finding.past if finding in ended else finding
        sentences[finding] = told.shown_text
        predicate = told.predicate(NO_NAMES) or sentences[finding]
        by_predicate.setdefault(predicate, []).append(finding)

    clauses = []
    for predicate, alike in by_predicate.items():
        if len(alike) > 1:
            subjects = ", ".join(finding.subject_text for finding in alike)
            clauses.append(f"each of {subjects} {predicate}")
        else:
            clauses.append(sentences[alike[0]])
    text = "; ".join(clauses)

    worst, *others = group
    if len(text) > _MAX_TEXT_CHARS and others:
        other_subjects = ", ".join(finding.subject_text or sentences[finding] for finding in others)
        return f"{sentences[worst]}; likewise {other_subjects}"
    return text
