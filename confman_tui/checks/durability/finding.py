"""Turns the result of reading a run's writes back into the durability check's `Finding`."""

from __future__ import annotations

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core.errors import Reason
from confman_tui.core.text.numbers import counted
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import SavedStatement, Statement, Value
from confman_tui.history.violation_count import CountedKind, ViolationCount
from confman_tui.history.write_verdict import Verification

CHECK = "durability"


class WritesReadBack(Statement, frozen=True):
    """What the durability check found, in the form that is saved with a run and put into words."""

    kind = "durability"
    model_field = "verification"
    verification: Verification

    @property
    def word(self) -> Reason:
        if self.verification.failed:
            return _saved_word(self.verification)
        return Reason.WRITES_NOT_CHECKED if self.verification.inconclusive else Reason.NONE

    @property
    def violation_count(self) -> ViolationCount | None:
        """None without a violation, or if writes were lost, which the word says well."""
        if self.verification.lost:
            return None
        counts = {
            CountedKind.DIVERGED_KEYS: self.verification.diverged,
            CountedKind.REJECTED_WRITES: self.verification.phantom,
        }
        return next(
            (ViolationCount(str(self.word), kind.value, count) for kind, count in counts.items() if count), None
        )

    def saved_values(self) -> dict[str, Value]:
        values = super().saved_values()
        if nodes := self.verification.diverged_nodes:
            values["diverged_nodes"] = " ".join(nodes)
        return values

    @classmethod
    def _loaded_values(cls, saved: SavedStatement) -> dict[str, object]:
        return {**saved.values, "diverged_nodes": str(saved.values.get("diverged_nodes", "")).split()}


def durability_finding(verification: Verification) -> Finding:
    """Return the check's finding. A violation fails it, however little was read.

    A conclusive read-back only warns if a key was right only when read again, a node was left out, or reads of a key
    kept failing. A read-back that did not take place, as with ``--verify off``, also warns, and has no metrics.
    """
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


def violations_text(result: Verification, name_of: NodeNames = NO_NAMES) -> str:
    missing = ((result.lost - result.unreadable, "lost"), (result.unreadable, "unreadable"))
    phrases = [f"{counted(count, 'acknowledged write')} {how}" for count, how in missing if count]
    if phrases and (details := _kinds_of_lost_writes(result)):
        phrases[-1] += f" ({details})"
    if result.diverged:
        differ = counted(result.diverged, "key differs", plural="keys differ")
        phrases.append(f"{differ} on {' and '.join(sorted(map(name_of, result.diverged_nodes))) or 'a node'}")
    if result.phantom:
        phrases.append(f"{counted(result.phantom, 'rejected write')} present")
    return ", ".join(phrases)


def _kinds_of_lost_writes(result: Verification) -> str:
    interrupted = "after a write or delete whose outcome is unknown"
    kinds = (
        (result.lost_seeded - result.lost_interrupted, "seeded key", "seeded keys"),
        (result.lost_interrupted, interrupted, interrupted),
        (result.lost_deletes, "deleted key came back", "deleted keys came back"),
    )
    return ", ".join(counted(count, single, plural=several) for count, single, several in kinds if count)


def _saved_word(result: Verification) -> Reason:
    """Return the short exit reason of a failed check, as saved files spell it. It names the gravest violation."""
    found = [
        (result.lost - result.unreadable, "write", "lost"),
        (result.unreadable, "write", "unreadable"),
        (result.diverged, "write", "different"),
        (result.phantom, "refused write", "present"),
    ]
    return next(Reason(f"{counted(count, what)} {how}") for count, what, how in found if count)
