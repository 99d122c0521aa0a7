"""Turns the result of reading a run's writes back into the durability check's `Finding`."""

from __future__ import annotations

from confman_tui.core.errors import Reason
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Statement
from confman_tui.history.write_verdict import Verification

CHECK = "durability"


class WritesReadBack(Statement, frozen=True):
    kind = "durability"
    model_field = "verification"
    verification: Verification

    @property
    def word(self) -> Reason:
        if self.verification.failed:
            return Reason(_violation_phrases(self.verification, "write", "different")[0])
        return Reason.WRITES_NOT_CHECKED if self.verification.inconclusive else Reason.NONE


def durability_finding(verification: Verification) -> Finding:
    v = verification
    statement = WritesReadBack(verification)
    if v.failed:
        status = FindingStatus.FAILED
    elif v.inconclusive:
        status = FindingStatus.INCONCLUSIVE
    elif v.conclusive:
        status = FindingStatus.WARNING if v.stale or v.without or v.read_errors else FindingStatus.PASSED
    else:
        return Finding.of_check(CHECK, FindingStatus.WARNING, statement)
    names = ("acknowledged", "checked", "lost", "diverged", "phantom")
    return Finding.of_check(CHECK, status, statement, metrics={name: getattr(v, name) for name in names})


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
