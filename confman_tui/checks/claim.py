"""Checks that the run's claim on its tier has lasted. Missing keys are excused only on evidence of who removed them.

A *tier* is the set of namespaces that a run writes to. The *claim* is a key that keeps other copies of this program out
of the tier, because their cleanup would look like lost writes. If the claim disappears, the run's other keys may have
been removed with it. With evidence of that, the checks of keys are inconclusive instead of failed. Without evidence,
the claim is itself an acknowledged write that the cluster has lost.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import TYPE_CHECKING

from confman_tui.checks.durability.key_slice import KeySlice
from confman_tui.checks.durability.rules import WriteFate, expectation_of
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.findings.advice import Advice, AdviceContext
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.history.operation import Operation
from confman_tui.history.write_verdict import Breach, Verification

if TYPE_CHECKING:
    from confman_tui.checks.durability.node_reader import NodeReader


CHECK = "claim"
KEYS_REMOVED = Reason("keys removed")
KEYS_EXPIRED = Reason("keys expired")
_REMOVED_TEXT = "somebody removed the run's keys"
_EXPIRED_TEXT = "the store deleted the run's keys"
_CHECKS_OF_KEYS = ("counters", "watches", "leases", "reads", "missed keys")
"""Besides durability, the checks that fail when keys are deleted from outside."""
_KEYS_REMOVED = "somebody removed the run's keys"
_KEYS_EXPIRED = "the store deleted the run's keys"
_USE_ANOTHER_TIER = Advice("keys removed", "use another tier than other runs on this cluster")
_USE_LASTING_KEYS = Advice("keys expired", "use a mount or prefix whose keys outlast the run")


class ClaimLost(Statement, frozen=True):
    kind = "claim_lost"
    usual_advice = Advice(
        "claim lost", "find out whether the cluster was restored, or keys that begin with bench- were deleted"
    )
    if_with_writes = usual_advice.for_cause("see to the lost writes first: the claim was written like them")

    def sentence(self, names: NodeNames) -> str:
        return (
            "the run's claim on its tier is gone: either the cluster lost acknowledged writes, as in a restore from a "
            "snapshot, or somebody removed the run's keys without this version's `clean --force`"
        )

    def advice_on(self, context: AdviceContext) -> Advice:
        return self.if_with_writes if context.had_fault and context.has_lost_writes else self.usual_advice


class ClaimDiverged(Statement, frozen=True):
    """The claim is missing on a minority that has caught up: the statement's ``nodes``."""

    kind = "claim_diverged"
    usual_advice = Advice(
        "claim diverged", "look at how the node restores its data: the claim is one of the oldest keys"
    )

    def sentence(self, names: NodeNames) -> str:
        return f"the run's claim on its tier, an acknowledged write, is missing on {self.nodes_text(names)}"


class ClaimUndecided(Statement, frozen=True):
    """A read missed the claim, and its read-back was stopped or proved too little."""

    kind = "claim_undecided"
    usual_advice = Advice("claim undecided", "let the check finish, and give slow nodes a longer --wait")

    def sentence(self, names: NodeNames) -> str:
        return "a read missed the run's claim on its tier, and the read-back did not show whether it is lost"


class ClaimExpired(Statement, frozen=True):
    kind = "claim_expired"
    word = KEYS_EXPIRED
    usual_advice = _USE_LASTING_KEYS

    def sentence(self, names: NodeNames) -> str:
        return f"{_KEYS_EXPIRED}: it reports the run's claim as deleted, as it does after Vault's delete_version_after"


class ClaimGone(Statement, frozen=True):
    """``clean --force`` has removed the claim."""

    kind = "claim_gone"
    word = KEYS_REMOVED
    usual_advice = _USE_ANOTHER_TIER.for_cause("clean only while no run uses the cluster")

    def sentence(self, names: NodeNames) -> str:
        return f"{_KEYS_REMOVED} with `clean --force`"


class TierTaken(Statement, frozen=True):
    kind = "tier_taken"
    word = KEYS_REMOVED
    usual_advice = _USE_ANOTHER_TIER
    by: str

    def sentence(self, names: NodeNames) -> str:
        return f"{_KEYS_REMOVED}: {self.by} took over its tier"


class KeysRemoved(Statement, frozen=True):
    """Stands in for the violation of another check."""

    kind = "keys_removed"
    usual_advice = _USE_ANOTHER_TIER

    def sentence(self, names: NodeNames) -> str:
        return f"not checked: {_KEYS_REMOVED}"


class KeysExpired(Statement, frozen=True):
    """Stands in for the violation of another check."""

    kind = "keys_expired"
    usual_advice = _USE_LASTING_KEYS

    def sentence(self, names: NodeNames) -> str:
        return f"not checked: {_KEYS_EXPIRED}"


def claim_finding(taken_by: str, *, is_marked: bool = False, has_expired: bool = False) -> Finding:
    """Check the disappearance of the run's claim. The evidence that excuses it is a newer live claim (``taken_by``),
    the mark of ``clean --force``, or the store's word that the key has expired. Otherwise the claim is a lost write."""
    if taken_by:
        return Finding.of_check(CHECK, FindingStatus.INCONCLUSIVE, TierTaken(by=taken_by))
    if is_marked:
        return Finding.of_check(CHECK, FindingStatus.INCONCLUSIVE, ClaimGone())
    if has_expired:
        return Finding.of_check(CHECK, FindingStatus.INCONCLUSIVE, ClaimExpired())
    return Finding.of_check(CHECK, FindingStatus.FAILED, ClaimLost())


def missed_claim_finding(found: Statement, *, is_loss_reported: bool) -> Finding:
    """Return the finding on a claim that disappeared without an excuse; ``found`` is the result of `read_claim_back`.
    It is only a warning if another finding already fails the run for lost writes (``is_loss_reported``)."""
    if is_loss_reported:
        return Finding.of_check(CHECK, FindingStatus.WARNING, found)
    status = FindingStatus.INCONCLUSIVE if isinstance(found, ClaimUndecided) else FindingStatus.FAILED
    return Finding.of_check(CHECK, status, found)


async def read_claim_back(reader: NodeReader, write: Operation, node_count: int) -> Statement | None:
    """Read the claim back from every node, after one read did not find it. ``write`` stored the claim, and is checked
    like any other acknowledged write. Return None if the claim is there after all."""
    expected = expectation_of([write])
    claim = KeySlice(write.namespace, 1, {write.key: expected})
    behind = await reader.read_until_expected(claim)
    if behind is None:
        return ClaimUndecided()
    digests = claim.digests_of(write.key, reader.nodes)
    fate = expected.fate(digests, behind, node_count)
    if fate is WriteFate.LOST:
        return ClaimLost()
    if fate is WriteFate.DIVERGED:
        wrong = (node for node, digest in digests.items() if digest >= 0 and expected.violated_by(digest))
        return ClaimDiverged(nodes=tuple(node for node in wrong if node not in behind))
    return None if fate is WriteFate.DURABLE else ClaimUndecided()


def have_keys_expired(findings: Iterable[Finding]) -> bool:
    return any(finding.kind == ClaimExpired.kind for finding in findings)


def were_keys_removed(findings: Iterable[Finding]) -> bool:
    return any(
        finding.check == CHECK and finding.status is FindingStatus.INCONCLUSIVE and finding.kind != ClaimUndecided.kind
        for finding in findings
    )


def without_losses(verification: Verification, *, expired: bool = False) -> Verification:
    """Count the lost and diverged writes as not read back, for a run whose keys were removed or have expired. Phantoms
    (rejected writes that are present) remain violations, since no removal explains them."""
    v = verification
    if not (missing := v.lost + v.diverged):
        return v
    phantoms = tuple(violation for violation in v.broken if violation.breach in (Breach.PHANTOM, Breach.LATE_PHANTOM))
    note = _EXPIRED_TEXT if expired else _REMOVED_TEXT
    excused = replace(
        v, lost=0, diverged=0, unreadable=0, lost_seeded=0, lost_deletes=0, lost_interrupted=0, diverged_nodes=()
    )
    return replace(excused, unread=v.unread + missing, broken=phantoms, note=note)


def is_accusation(finding: Finding) -> bool:
    """Return whether the finding blames the cluster for something that removed keys could explain."""
    return finding.check in _CHECKS_OF_KEYS and finding.status in (FindingStatus.FAILED, FindingStatus.WARNING)


def without_accusations(findings: Iterable[Finding], *, expired: bool = False) -> list[Finding]:
    """Make the violations inconclusive that removed or expired keys would explain."""
    removed = KeysExpired() if expired else KeysRemoved()
    return [
        Finding.of_check(finding.check, FindingStatus.INCONCLUSIVE, removed) if is_accusation(finding) else finding
        for finding in findings
    ]
