"""Turns the result of reading a run's writes back into the durability check's `Finding`."""

from dataclasses import replace

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core.errors import Reason
from confman_tui.core.text.numbers import counted
from confman_tui.findings.advice import Advice, AdviceContext, look_at
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import SavedStatement, Statement, Value
from confman_tui.findings.violation_count import CountedKind, ViolationCount
from confman_tui.history.write_verdict import StopCause, Verification

CHECK = "durability"


def advice_on_stop(label: str, cause: StopCause) -> Advice:
    """Return the advice on a check that this program ended before it was complete."""
    texts = {
        StopCause.SKIPPED: "run it again, and let the check finish",
        StopCause.INTERRUPTED: "run it again, and let the program end by itself or with the dashboard's quit key",
        StopCause.STALLED: "find out why the nodes did not respond to reads, and run it again",
    }
    return Advice(label, texts[cause], is_general=False)


class WritesReadBack(Statement, frozen=True):
    """What the durability check found, in the form that is saved with a run and put into words."""

    kind = "durability"
    model_field = "verification"
    usual_advice = Advice("durability", "check that every node is up and has caught up", follows_from_fault=True)
    if_lost = Advice("lost writes", look_at("whether each acknowledged entry is applied, and kept in snapshots"))
    if_unreadable = if_lost.for_cause(look_at("what raises the error that reads of the key get"))
    if_diverged = Advice("diverged writes", look_at("whether that node applies every committed entry, and no other"))
    if_phantom = Advice(
        Reason.LATE_PHANTOMS, look_at("whether a write can be rejected after its entry was appended or forwarded")
    )
    if_not_checked = Advice(
        Reason.WRITES_NOT_CHECKED.label,
        "run it again, with every node up until the check has ended",
        follows_from_fault=True,
    )
    if_nodes_missing = replace(if_not_checked, text="bring the nodes back, or raise --wait", is_general=False)
    if_behind = replace(if_not_checked, text="raise --wait, so that every node catches up", is_general=False)
    if_none_acknowledged = replace(if_not_checked, text="look up why the writes failed", is_general=False)

    verification: Verification
    left_out: str = ""
    """The base URLs of the nodes that were not read, with spaces between them."""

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

    def sentence(self, names: NodeNames) -> str:
        """Say what the read-back found. "0 lost" is said only if the read-back is conclusive.

        An incomplete read-back that found nothing proves nothing, so it "could not be checked". A violation is reported
        however little was read. In the remaining case, verification was off or there was nothing to read back.
        """
        v = self.verification
        note = read_back_note(v, names)
        counts = _read_back_counts(v)
        if v.inconclusive and not v.failed:
            return f"acknowledged writes could not be checked: {note or 'nothing was read back'} ({counts})"
        if v.failed or v.conclusive:
            return "; ".join(filter(None, (f"{violations_text(v, names) or '0 lost'} ({counts})", note)))
        return note or ("no acknowledged write to check" if v.asked else "not verified")

    def as_consequence(self) -> str:
        if count := self.verification.diverged:
            return "1 key differs there" if count == 1 else f"{count:,} keys differ there"
        return "" if self.verification.lost or self.verification.phantom else "the writes could not be checked there"

    def advice_on(self, context: AdviceContext) -> Advice:
        """Return the advice on the worst violation or, without one, on why the read-back is inconclusive.

        Unreadable keys are counted among the lost writes, and get their own advice only if they are all of them.
        """
        v = self.verification
        if v.lost:
            return self.if_unreadable if v.lost == v.unreadable else self.if_lost
        if v.diverged:
            return self.if_diverged
        if v.phantom:
            return self.if_phantom
        if not v.inconclusive:
            return self.usual_advice
        if v.stop_cause is not None:
            return advice_on_stop(self.if_not_checked.label, v.stop_cause)
        if context.has_unread_nodes:
            return self.if_nodes_missing
        if v.not_caught_up:
            return self.if_behind
        return self.if_none_acknowledged if v.has_writes and not v.acknowledged else self.if_not_checked


def read_back_note(verification: Verification, names: NodeNames) -> str:
    """Say what was left unchecked, and why."""
    why_stopped = "" if verification.stop_cause is None else verification.stop_cause.text
    return "; ".join(filter(None, (names.in_quoted_text(verification.note), why_stopped)))


def _read_back_counts(v: Verification) -> str:
    nodes = f" from {v.nodes_read} of {counted(v.nodes, 'node')}" if v.nodes else ""
    rejected = f", {v.refused:,} rejected" if v.refused > 0 and v.checked > v.acknowledged else ""
    keys = " keys" if v.conclusive and 1 < v.checked < v.acknowledged else ""  # overwrites share a key
    counts = f"{v.acknowledged:,} acknowledged{rejected}, {v.checked:,}{keys} read back{nodes}"
    more = {
        "seeded": v.seeded,
        "stale": v.stale,
        "on too few nodes": v.unproven,
        "not caught up": v.not_caught_up,
        "late": v.late,
    }
    counts += "".join(f", {count:,} {what}" for what, count in more.items() if count)
    return f"{counts}; {v.unknown:,} indeterminate, {v.recovered:,} applied" if v.unknown else counts


def durability_finding(verification: Verification) -> Finding:
    """Return the check's finding. A violation fails it, however little was read.

    A conclusive read-back only warns if a key was right only when read again, a node was left out, or reads of a key
    kept failing. A read-back that did not take place, as with ``--verify off``, also warns, and has no metrics.
    """
    v = verification
    statement = WritesReadBack(verification, " ".join(unread.node for unread in v.without))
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
