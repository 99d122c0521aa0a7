"""Checks Raft's election safety: at most one leader for each term (Ongaro, Ousterhout, 5.2).

A *claim* is a period in which a node's status says that it leads a term. That proves nothing alone: a resumed leader
briefly claims its successor's term, and etcd can pair a new leader with the old term. So a claim counts only if the
node also acknowledged a write that began and ended within the claim.

Two such claims to one term are a violation if their writes overlap in time. If one follows the other, terms may have
begun anew in between, as after a restore. They then count only if the later leader had been up since the earlier
claim, and no node's term has fallen.
"""

from collections.abc import Iterator
from itertools import combinations
from math import inf

import msgspec

from confman_tui.checks.run_history import RunHistory, after_fault_text, fault_bars, period_text
from confman_tui.clients.node_names import full_name
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.core.text.numbers import counted
from confman_tui.elections.tracking.claims import LeaderClaim
from confman_tui.findings.advice import Advice, look_at
from confman_tui.findings.finding import Bar, Evidence, Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.history.operation import READ_BACK, Kind

CHECK = "leaders"
_WRITES = (*READ_BACK, Kind.CAS, Kind.REGISTER_WRITE, Kind.WATCH_PUT)
_MAX_TERMS = 10


class TwoLeaders(Statement, frozen=True):
    kind = "two_leaders"
    usual_advice = Advice(
        Reason.TWO_LEADERS, look_at("whether a vote is on disk before it is granted, and counts only in its term")
    )

    term: int

    def sentence(self, names: NodeNames) -> str:
        return f"two leaders in term {self.term}: {self.nodes_text(names)} each claimed it, and acknowledged writes"


class _Reign(msgspec.Struct):
    """A claim, with the writes that its node acknowledged meanwhile, and the times of the first and last of them."""

    claim: LeaderClaim
    writes: int = 0
    first_write_at: float = inf
    last_write_at: float = -inf


def check_leaders(history: RunHistory) -> Finding | None:
    """Fail if two nodes provably led one term; None otherwise."""
    by_term: dict[int, tuple[_Reign, _Reign]] = {}
    for earlier, later in _violations(history):
        by_term.setdefault(earlier.claim.term, (earlier, later))
    if not by_term:
        return None
    pairs = sorted(by_term.values(), key=lambda pair: pair[1].first_write_at)
    statements = tuple(
        TwoLeaders(nodes=(earlier.claim.node, later.claim.node), term=earlier.claim.term)
        for earlier, later in pairs[:_MAX_TERMS]
    )
    evidence = _evidence(history, *pairs[0])
    return Finding.of_check(CHECK, FindingStatus.FAILED, *statements, metrics={"terms": len(pairs)}, evidence=evidence)


def _violations(history: RunHistory) -> Iterator[tuple[_Reign, _Reign]]:
    reigns = sorted(_reigns_with_writes(history), key=lambda reign: reign.first_write_at)
    for earlier, later in combinations(reigns, 2):
        if earlier.claim.term != later.claim.term or earlier.claim.member == later.claim.member:
            continue
        is_simultaneous = later.first_write_at <= earlier.last_write_at
        has_stayed_up = later.claim.up_since <= earlier.claim.end
        have_terms_fallen = later.claim.terms_fell_at > earlier.last_write_at
        if is_simultaneous or (has_stayed_up and not have_terms_fallen):
            yield earlier, later


def _reigns_with_writes(history: RunHistory) -> list[_Reign]:
    by_node: dict[str, list[_Reign]] = {}
    for claim in history.rival_claims:
        by_node.setdefault(claim.node, []).append(_Reign(claim))
    for write in history.log.of_kinds(*_WRITES) if by_node else ():
        for reign in by_node.get(write.node, ()):
            if write.ok and reign.claim.start <= write.start and write.end <= reign.claim.end:
                reign.writes += 1
                reign.first_write_at = min(reign.first_write_at, write.end)
                reign.last_write_at = max(reign.last_write_at, write.end)
    return [reign for reigns in by_node.values() for reign in reigns if reign.writes]


def _evidence(history: RunHistory, earlier: _Reign, later: _Reign) -> Evidence:
    notes = []
    bars = []
    for reign in (earlier, later):
        claim = reign.claim
        start = max(claim.start, history.started)
        when = period_text(history, start, claim.end)
        writes = counted(reign.writes, "write")
        notes.append(
            f"{full_name(claim.node)} claimed term {claim.term} from {when}{after_fault_text(history.faults, start)}, "
            f"and acknowledged {writes} meanwhile."
        )
        bars.append(Bar(claim.node, start, claim.end, f"leads term {claim.term}"))
    label = f"second leader of term {later.claim.term}"
    bars.append(Bar(later.claim.node, later.first_write_at, later.last_write_at, label, violation=True))
    return Evidence(tuple(notes), (*bars, *fault_bars(history.faults, history.started, later.first_write_at)))
