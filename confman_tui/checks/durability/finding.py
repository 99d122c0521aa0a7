"""Turns the result of reading a run's writes back into the durability check's `Finding`."""

from __future__ import annotations

from dataclasses import replace

from confman_tui.core.errors import Reason
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Statement, StatementKind, scalar_fields
from confman_tui.history.write_verdict import Verification

CHECK = "durability"


def durability_finding(verification: Verification) -> Finding:
    v = verification
    statements = (Statement(StatementKind.DURABILITY, values=scalar_fields(v)),)
    if v.failed:
        finding = Finding(CHECK, FindingStatus.FAILED, brief=_violation_phrases(v, "write", "different")[0])
    elif v.inconclusive:
        finding = Finding(CHECK, FindingStatus.INCONCLUSIVE, brief=Reason.WRITES_NOT_CHECKED)
    elif v.conclusive:
        finding = Finding(
            CHECK, FindingStatus.WARNING if v.stale or v.without or v.read_errors else FindingStatus.PASSED
        )
    else:
        return Finding(CHECK, FindingStatus.WARNING, statements=statements)
    names = ("acknowledged", "checked", "lost", "diverged", "phantom")
    return replace(finding, metrics={name: getattr(v, name) for name in names}, statements=statements)


def violations_text(result: Verification) -> str:
    phrases = _violation_phrases(result, "acknowledged write", "different on a node for good")
    special = (
        (result.lost_seeded, "seeded key", "seeded keys"),
        (result.lost_deletes, "deleted key came back", "deleted keys came back"),
    )
    details = ", ".join(f"{count:,} {single if count == 1 else several}" for count, single, several in special if count)
    if details and phrases:
        phrases[0] += f" ({details})"
    return ", ".join(phrases)


def _violation_phrases(result: Verification, acknowledged_write: str, diverged: str) -> list[str]:
    found = [
        (result.lost - result.unreadable, acknowledged_write, "lost"),
        (result.unreadable, acknowledged_write, "unreadable"),
        (result.diverged, acknowledged_write, diverged),
        (result.phantom, "refused write", "present"),
    ]
    return [f"{count:,} {what}{'' if count == 1 else 's'} {how}" for count, what, how in found if count]
