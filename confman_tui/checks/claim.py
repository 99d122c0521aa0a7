"""Rules ourselves out before the cluster is accused: a run whose claim on its tier was removed proves no loss."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from confman_tui.history.finding import Finding, FindingStatus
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
        text = "the run's claim on its tier disappeared in an outage: the cluster lost it, unless somebody removed it"
        return Finding(CHECK, FindingStatus.WARNING, text)
    cause = f"{taken_by} took over its tier" if taken_by else "its claim on the tier is gone, as after `clean --force`"
    return Finding(CHECK, FindingStatus.INCONCLUSIVE, f"{_REMOVED_TEXT}: {cause}", brief=KEYS_REMOVED)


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
    return [
        Finding(one.check, FindingStatus.INCONCLUSIVE, f"not checked: {_REMOVED_TEXT}", brief=KEYS_REMOVED)
        if is_accusation(one)
        else one
        for one in findings
    ]
