"""The sentences and advice on what became of a run's writes, and of its claim on its keys.

After a run, its writes are *read back* from the nodes (`Verification` defines lost, diverged and phantom writes). A
*swap* is a compare-and-swap that increments a counter. A *tier* is the set of namespaces that a run writes to, and the
run's *claim* is a key that keeps other copies of this program out of the tier.
"""

from __future__ import annotations

from dataclasses import replace

from confman_tui.checks.claim import (
    ClaimDiverged,
    ClaimExpired,
    ClaimGone,
    ClaimLost,
    ClaimUndecided,
    KeysExpired,
    KeysRemoved,
    TierTaken,
)
from confman_tui.checks.counters import SwapsCounted
from confman_tui.checks.durability.finding import WritesReadBack, violations_text
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.core.text.numbers import counted, plural_s
from confman_tui.history.write_verdict import StopCause, Verification
from confman_tui.results.reasons.statements import KeysLeftBehind, LateWaitSkipped, RejectedWritesUnread
from confman_tui.results.verdict import label_of
from confman_tui.wording.base import (
    Advice,
    AdviceContext,
    Wording,
    in_brackets,
    look_at,
    nodes_text,
)

_KEYS_REMOVED = "somebody removed the run's keys"
_KEYS_EXPIRED = "the store deleted the run's keys"
_USE_ANOTHER_TIER = Advice("keys removed", "use another tier than other runs on this cluster")
_USE_LASTING_KEYS = Advice("keys expired", "use a mount or prefix whose keys outlast the run")
_WHY_STOPPED = {
    StopCause.SKIPPED: "the check was skipped",
    StopCause.INTERRUPTED: "the program was interrupted",
    StopCause.STALLED: "the check stalled while quitting",
}
_LET_IT_FINISH = "run it again, and let the check finish"
_LET_IT_END = "run it again, and let the program end by itself or with the dashboard's quit key"
_SEE_WHY_STALLED = "find out why the nodes did not respond to reads, and run it again"


class WritesReadBackWording(Wording[WritesReadBack]):
    advice = Advice("durability", "check that every node is up and has caught up", follows_from_fault=True)
    lost = Advice("lost writes", look_at("whether each acknowledged entry is applied, and kept in snapshots"))
    unreadable = lost.for_cause(
        "no node can return the key", look_at("what raises the error that reads of the key get")
    )
    diverged = Advice("diverged writes", look_at("whether that node applies every committed entry, and no other"))
    phantom = Advice(
        Reason.LATE_PHANTOMS, look_at("whether a write can be rejected after its entry was appended or forwarded")
    )
    not_checked = Advice(
        label_of(Reason.WRITES_NOT_CHECKED),
        "run it again, with every node up until the check has ended",
        follows_from_fault=True,
    )
    nodes_missing = replace(not_checked, when="nodes could not be read", text="bring the nodes back, or raise --wait")
    behind = replace(not_checked, when="a node had not caught up", text="raise --wait, so that every node catches up")
    none_acknowledged = replace(not_checked, when="no write was acknowledged", text="look up why the writes failed")
    skipped = not_checked.for_cause(_WHY_STOPPED[StopCause.SKIPPED], _LET_IT_FINISH)
    interrupted = not_checked.for_cause(_WHY_STOPPED[StopCause.INTERRUPTED], _LET_IT_END)
    stalled = not_checked.for_cause(_WHY_STOPPED[StopCause.STALLED], _SEE_WHY_STALLED)

    def sentence(self, found: WritesReadBack, names: NodeNames) -> str:
        """Say what the read-back found. "0 lost" is said only if the read-back is conclusive.

        An incomplete read-back that found nothing proves nothing, so it "could not be checked". A violation is reported
        however little was read. In the remaining case, verification was off or there was nothing to read back.
        """
        v = found.verification
        note = read_back_note(v, names)
        counts = _read_back_counts(v)
        if v.inconclusive and not v.failed:
            return f"acknowledged writes could not be checked: {note or 'nothing was read back'} ({counts})"
        if v.failed or v.conclusive:
            return "; ".join(filter(None, (f"{violations_text(v, names) or '0 lost'} ({counts})", note)))
        return note or ("no acknowledged write to check" if v.asked else "not verified")

    def advice_on(self, found: WritesReadBack, context: AdviceContext) -> Advice:
        """Return the advice on the worst violation or, without one, on why the read-back is inconclusive.

        Unreadable keys are counted among the lost writes, and get their own advice only if they are all of them.
        """
        v = found.verification
        if v.lost:
            return self.unreadable if v.lost == v.unreadable else self.lost
        if v.diverged:
            return self.diverged
        if v.phantom:
            return self.phantom
        if not v.inconclusive:
            return self.advice
        if v.stop_cause is not None:
            return _advice_on_stop(self, v.stop_cause)
        if any(run.verification is not None and run.verification.without for run in context.runs):
            return self.nodes_missing
        if v.not_caught_up:
            return self.behind
        return self.none_acknowledged if v.has_writes and not v.acknowledged else self.not_checked


def read_back_note(verification: Verification, names: NodeNames) -> str:
    """Say what was left unchecked, and why."""
    why_stopped = "" if verification.stop_cause is None else _WHY_STOPPED[verification.stop_cause]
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


class RejectedWritesUnreadWording(Wording[RejectedWritesUnread]):
    advice = Advice(Reason.LATE_CHECK_CUT_SHORT, "keep every node up until the program has ended")
    skipped = advice.for_cause(_WHY_STOPPED[StopCause.SKIPPED], _LET_IT_FINISH)
    interrupted = advice.for_cause(_WHY_STOPPED[StopCause.INTERRUPTED], _LET_IT_END)
    stalled = advice.for_cause(_WHY_STOPPED[StopCause.STALLED], _SEE_WHY_STALLED)

    def sentence(self, found: RejectedWritesUnread, names: NodeNames) -> str:
        why = "" if found.stop_cause is None else f": {_WHY_STOPPED[found.stop_cause]}"
        return f"{found.unread:,} of {found.of:,} rejected writes could not be checked again{why}"

    def advice_on(self, found: RejectedWritesUnread, context: AdviceContext) -> Advice:
        return self.advice if found.stop_cause is None else _advice_on_stop(self, found.stop_cause)


class LateWaitSkippedWording(Wording[LateWaitSkipped]):
    advice = RejectedWritesUnreadWording.skipped

    def short_sentence(self, found: LateWaitSkipped, names: NodeNames) -> str:
        return f"the last {found.seconds:.1f} s of --late were skipped"

    def sentence(self, found: LateWaitSkipped, names: NodeNames) -> str:
        return f"the last {found.seconds:.1f} s of the wait for late effects of rejected writes (--late) were skipped"


def _advice_on_stop(wording: WritesReadBackWording | RejectedWritesUnreadWording, cause: StopCause) -> Advice:
    match cause:
        case StopCause.SKIPPED:
            return wording.skipped
        case StopCause.INTERRUPTED:
            return wording.interrupted
        case StopCause.STALLED:
            return wording.stalled


class SwapsCountedWording(Wording[SwapsCounted]):
    advice = Advice("counters", look_at("whether every node applies each acknowledged swap exactly once"))
    not_read = Advice(
        "counters", "let the check finish, with a leader", "the final values were not read", follows_from_fault=True
    )
    no_swap = advice.for_cause("no swap succeeded", "look up why the swaps failed")

    def sentence(self, found: SwapsCounted, names: NodeNames) -> str:
        """Say what the counters' final values show, the violations first.

        Lost or doubled updates and diverged counters are reported even if the nodes were only partly read. "No update
        lost or doubled" needs more: the final values must be known, and some swap must have succeeded, or nothing was
        tested.
        """
        counts = in_brackets(_swap_counts(found))
        if found.unread_nodes:
            counts += f"; {found.unread_nodes} node{plural_s(found.unread_nodes)} could not be read"
        label = found.violation_count.label if found.violation_count else found.word
        if found.diverged:
            differ = "1 counter differs" if found.diverged == 1 else f"{found.diverged:,} counters differ"
            diverged = f"{differ} on {nodes_text(found, names)}{counts}"
            return f"{label}, and {diverged}" if found.lost or found.doubled else diverged
        if found.was_partly_read and not (found.lost or found.doubled):
            return f"the final values are unknown: nodes had not caught up, or could not be read{counts}"
        if found.lost or found.doubled:
            return f"{label}{counts}"
        if found.is_complete and found.swapped:
            return f"no update lost or doubled{counts}"
        return f"{'no swap succeeded' if found.is_complete else 'the final values were not read'}{counts}"

    def advice_on(self, found: SwapsCounted, context: AdviceContext) -> Advice:
        if found.lost or found.doubled or found.diverged:
            return self.advice
        return self.no_swap if found.is_complete else self.not_read


def _swap_counts(found: SwapsCounted) -> str:
    counts = {
        "swapped": found.swapped,
        f"conflict{plural_s(found.conflicts)}": found.conflicts,
        "indeterminate": found.indeterminate,
    }
    return ", ".join(f"{count:,} {what}" for what, count in counts.items() if count)


class ClaimLostWording(Wording[ClaimLost]):
    advice = Advice(
        "claim lost", "find out whether the cluster was restored, or keys that begin with bench- were deleted"
    )
    with_writes = advice.for_cause(
        "a fault lost other writes too", "see to the lost writes first: the claim was written like them"
    )

    def sentence(self, found: ClaimLost, names: NodeNames) -> str:
        return (
            "the run's claim on its tier is gone: either the cluster lost acknowledged writes, as in a restore from a "
            "snapshot, or somebody removed the run's keys without this version's `clean --force`"
        )

    def advice_on(self, found: ClaimLost, context: AdviceContext) -> Advice:
        had_fault = any(not fault.not_done for run in context.runs for fault in run.faults)
        has_losses = any(run.verification is not None and run.verification.lost for run in context.runs)
        return self.with_writes if had_fault and has_losses else self.advice


class ClaimDivergedWording(Wording[ClaimDiverged]):
    advice = Advice("claim diverged", "look at how the node restores its data: the claim is one of the oldest keys")

    def sentence(self, found: ClaimDiverged, names: NodeNames) -> str:
        return f"the run's claim on its tier, an acknowledged write, is missing on {nodes_text(found, names)}"


class ClaimUndecidedWording(Wording[ClaimUndecided]):
    advice = Advice("claim undecided", "let the check finish, and give slow nodes a longer --wait")

    def sentence(self, found: ClaimUndecided, names: NodeNames) -> str:
        return "a read missed the run's claim on its tier, and the read-back did not show whether it is lost"


class ClaimExpiredWording(Wording[ClaimExpired]):
    advice = _USE_LASTING_KEYS

    def sentence(self, found: ClaimExpired, names: NodeNames) -> str:
        return f"{_KEYS_EXPIRED}: it reports the run's claim as deleted, as it does after Vault's delete_version_after"


class KeysExpiredWording(Wording[KeysExpired]):
    advice = _USE_LASTING_KEYS

    def sentence(self, found: KeysExpired, names: NodeNames) -> str:
        return f"not checked: {_KEYS_EXPIRED}"


class TierTakenWording(Wording[TierTaken]):
    advice = _USE_ANOTHER_TIER

    def sentence(self, found: TierTaken, names: NodeNames) -> str:
        return f"{_KEYS_REMOVED}: {found.by} took over its tier"


class ClaimGoneWording(Wording[ClaimGone]):
    advice = _USE_ANOTHER_TIER.for_cause("by `clean --force`", "clean only while no run uses the cluster")

    def sentence(self, found: ClaimGone, names: NodeNames) -> str:
        return f"{_KEYS_REMOVED} with `clean --force`"


class KeysRemovedWording(Wording[KeysRemoved]):
    advice = _USE_ANOTHER_TIER

    def sentence(self, found: KeysRemoved, names: NodeNames) -> str:
        return f"not checked: {_KEYS_REMOVED}"


class KeysLeftBehindWording(Wording[KeysLeftBehind]):
    advice = Advice(
        Reason.KEYS_LEFT_BEHIND, "run `confman-tui clean` when the cluster serves, with credentials that may delete"
    )

    def sentence(self, found: KeysLeftBehind, names: NodeNames) -> str:
        return f"cleaning failed ({found.why}): {found.left}"
