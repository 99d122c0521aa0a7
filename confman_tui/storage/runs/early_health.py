"""Tells timeouts from other failures in health that versions up to 0.7.0 saved."""

from __future__ import annotations

from dataclasses import replace

from confman_tui.clients.poll_kind import TIMED_OUT
from confman_tui.cluster.health.model import HealthFinding, Problem
from confman_tui.results.timeline.cluster_events import HealthChanged


def with_timeouts_marked(event: HealthChanged) -> HealthChanged:
    """Set `HealthFinding.timed_out`. Of a cleared finding, only the saved text still says how its member failed."""

    def is_of_silent_member(finding: HealthFinding) -> bool:
        return finding.kind is Problem.MEMBER_DOWN and finding.text.endswith(f"({TIMED_OUT})")

    def marked(findings: tuple[HealthFinding, ...]) -> tuple[HealthFinding, ...]:
        return tuple(
            replace(finding, timed_out=finding.kind is Problem.NO_QUORUM or is_of_silent_member(finding))
            for finding in findings
        )

    findings = (*event.health.findings, *event.cleared)
    if not any(is_of_silent_member(finding) and not finding.timed_out for finding in findings):
        return event
    return replace(
        event,
        health=replace(event.health, findings=marked(event.health.findings)),
        raised=marked(event.raised),
        cleared=marked(event.cleared),
        recurring=marked(event.recurring),
    )
