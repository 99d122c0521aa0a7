"""Finds out whether a run's claim on its tier lasted, which decides whether missing keys are the cluster's fault."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.checks.claim import CHECK, claim_finding, is_accusation, were_keys_removed
from confman_tui.core.errors import EXIT_DATA_LOSS
from confman_tui.history.finding import Finding, worst_of_each
from confman_tui.session.saving.run_recorder import ScenarioRun
from confman_tui.session.session import Session


async def check_claim(session: Session, run: ScenarioRun, started: float, findings: Sequence[Finding]) -> bool:
    """Add a finding to the run if its claim has disappeared since ``started``, and return whether that is excused.
    If one of the new ``findings`` accuses the cluster, the claim is read once more."""
    is_loss_reported = any(
        finding.exit_code == EXIT_DATA_LOSS and finding.check != CHECK for finding in (*run.findings, *findings)
    )
    look_now = any(finding.exit_code == EXIT_DATA_LOSS or is_accusation(finding) for finding in findings)
    found = [
        claim_finding(
            str(removal.taken_by or ""),
            is_marked=removal.is_marked,
            has_expired=removal.has_expired,
            is_loss_reported=is_loss_reported,
        )
        for removal in await session.cluster.dataset.claim_removals(started, look_now=look_now)
    ]
    run.findings[:] = [*worst_of_each(found), *(finding for finding in run.findings if finding.check != CHECK)]
    return were_keys_removed(run.findings)
