"""Checks that the run's claim on its tier has lasted. Missing keys are excused only on evidence of who removed them."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Statement, StatementKind
from confman_tui.history.write_verdict import Breach, Verification

CHECK = "claim"
KEYS_REMOVED = "keys removed"
KEYS_EXPIRED = "keys expired"
CLAIM_LOST = "claim lost"
_REMOVED_TEXT = "somebody removed the run's keys"
_EXPIRED_TEXT = "the store deleted the run's keys"
_CHECKS_OF_KEYS = ("counters", "watches", "leases", "reads")
"""Besides durability, the checks that fail when keys are deleted from outside."""


def claim_finding(
    taken_by: str, *, is_marked: bool = False, has_expired: bool = False, is_loss_reported: bool = False
) -> Finding:
    """Check the disappearance of the run's claim. The evidence that excuses it is a newer live claim (``taken_by``),
    the mark of ``clean --force``, or the store's word that the key has expired. Otherwise the claim is a lost write,
    which fails the run unless another finding does so (``is_loss_reported``)."""
    if taken_by or is_marked:
        statement = (
            Statement.of(StatementKind.TIER_TAKEN, by=taken_by) if taken_by else Statement(StatementKind.CLAIM_GONE)
        )
        return Finding(CHECK, FindingStatus.INCONCLUSIVE, brief=KEYS_REMOVED, statements=(statement,))
    if has_expired:
        statement = Statement(StatementKind.CLAIM_EXPIRED)
        return Finding(CHECK, FindingStatus.INCONCLUSIVE, brief=KEYS_EXPIRED, statements=(statement,))
    status = FindingStatus.WARNING if is_loss_reported else FindingStatus.FAILED
    return Finding(CHECK, status, brief=CLAIM_LOST, statements=(Statement(StatementKind.CLAIM_LOST),))


def have_keys_expired(findings: Iterable[Finding]) -> bool:
    return any(finding.kind == StatementKind.CLAIM_EXPIRED for finding in findings)


def were_keys_removed(findings: Iterable[Finding]) -> bool:
    return any(finding.check == CHECK and finding.status is FindingStatus.INCONCLUSIVE for finding in findings)


def without_losses(verification: Verification, *, expired: bool = False) -> Verification:
    """Count the missing and different writes as not read back. No removal explains a phantom, so those stay."""
    v = verification
    if not (missing := v.lost + v.diverged):
        return v
    phantoms = tuple(violation for violation in v.broken if violation.breach in (Breach.PHANTOM, Breach.LATE_PHANTOM))
    note = _EXPIRED_TEXT if expired else _REMOVED_TEXT
    excused = replace(v, lost=0, diverged=0, unreadable=0, lost_seeded=0, lost_deletes=0)
    return replace(excused, unread=v.unread + missing, broken=phantoms, note=note)


def is_accusation(finding: Finding) -> bool:
    return finding.check in _CHECKS_OF_KEYS and finding.status in (FindingStatus.FAILED, FindingStatus.WARNING)


def without_accusations(findings: Iterable[Finding], *, expired: bool = False) -> list[Finding]:
    """Make the violations inconclusive that removed or expired keys would explain."""
    removed = (Statement(StatementKind.KEYS_EXPIRED if expired else StatementKind.KEYS_REMOVED),)
    brief = KEYS_EXPIRED if expired else KEYS_REMOVED
    return [
        Finding(finding.check, FindingStatus.INCONCLUSIVE, brief=brief, statements=removed)
        if is_accusation(finding)
        else finding
        for finding in findings
    ]
