"""Rules ourselves out before the cluster is accused: a run whose claim on its tier was removed proves no loss."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Statement, StatementKind
from confman_tui.history.write_verdict import Breach, Verification

CHECK = "claim"
KEYS_REMOVED = "keys removed"
_REMOVED_TEXT = "somebody removed the run's keys"
_CHECKS_OF_KEYS = ("counters", "watches", "leases", "reads")
"""Besides durability, the checks that fail when keys are deleted from outside."""


def claim_finding(taken_by: str, *, during_outage: bool) -> Finding:
    """Check the disappearance of the run's claim. A cluster that lost everything in an outage has lost the claim too,
    so then only another program's claim (``taken_by``) rules the cluster out."""
    if during_outage and not taken_by:
        return Finding(CHECK, FindingStatus.WARNING, statements=(Statement(StatementKind.CLAIM_LOST_IN_OUTAGE),))
    statement = Statement.of(StatementKind.TIER_TAKEN, by=taken_by) if taken_by else Statement(StatementKind.CLAIM_GONE)
    return Finding(CHECK, FindingStatus.INCONCLUSIVE, brief=KEYS_REMOVED, statements=(statement,))


def were_keys_removed(findings: Iterable[Finding]) -> bool:
    return any(one.check == CHECK and one.status is FindingStatus.INCONCLUSIVE for one in findings)


def without_losses(verification: Verification) -> Verification:
    """Count the missing and different writes as not read back. No removal explains a phantom, so those stay."""
    v = verification
    if not (missing := v.lost + v.diverged):
        return v
    phantoms = tuple(one for one in v.broken if one.breach in (Breach.PHANTOM, Breach.LATE_PHANTOM))
    return replace(v, lost=0, diverged=0, unreadable=0, unread=v.unread + missing, broken=phantoms, note=_REMOVED_TEXT)


def is_accusation(finding: Finding) -> bool:
    return finding.check in _CHECKS_OF_KEYS and finding.status in (FindingStatus.FAILED, FindingStatus.WARNING)


def without_accusations(findings: Iterable[Finding]) -> list[Finding]:
    """Make the violations inconclusive that removed keys would explain."""
    removed = (Statement(StatementKind.KEYS_REMOVED),)
    return [
        Finding(finding.check, FindingStatus.INCONCLUSIVE, brief=KEYS_REMOVED, statements=removed)
        if is_accusation(finding)
        else finding
        for finding in findings
    ]
