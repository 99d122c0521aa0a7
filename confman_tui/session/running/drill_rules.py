"""The rules of the election drill: when the cluster is steady, which rounds count, and the verdict. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from statistics import median

from confman_tui.checks.durability.finding import broken_words
from confman_tui.clients.node_names import short_names
from confman_tui.cluster.downtime.gaps import WriteStream
from confman_tui.cluster.elections import Election, FaultKind
from confman_tui.cluster.states import NO_ANSWER_STATES, STATE_WORDS, WELL_STATES, ClusterView, NodeView
from confman_tui.core.errors import EXIT_NO_SUCCESS, EXIT_UNAVAILABLE, ExitReason
from confman_tui.history.write_verdict import Verification
from confman_tui.results.verdict import of_writes
from confman_tui.session.events import DrillRound
from confman_tui.settings.scenarios import DRILL_NAME

LEAST_RATE = 5.0
"""Least acknowledged writes per second for a round to count."""
STEADY_SHARE = 0.4
"""The rate of writes is steady if no second before the fault differs from the mean by more than this share."""
MOST_UNCERTAIN_S = 1.0
"""An outage does not count if its shortest and longest possible durations differ by more than this, because of too few
writes …"""
UNCERTAIN_SHARE = 0.4
"""… or by more than this share of it …"""
LEAST_UNCERTAIN_S = 0.3
"""… unless the difference is less than this, since retrying clients make such pauses."""
WRITES_LAG_S = 0.3
"""Acknowledgements younger than this may not have been drained yet."""


@dataclass(frozen=True, slots=True)
class DrillPlan:
    """The parameters of a drill. Times in seconds."""

    rounds: int
    kind: FaultKind
    """KILL, PAUSE or ISOLATE, always of the leader."""
    max_unavailable_s: float | None = None
    """``--max-unavailable``: in no round may writes be impossible for longer."""
    steady_s: float = 3.0
    """How long the state must be steady before the fault."""
    steady_limit_s: float = 45.0
    """How long to wait for that."""
    down_limit_s: float = 10.0
    """How long another node may fail to answer in that time; after that the drill ends."""
    recovery_limit_s: float = 60.0
    """How long to wait for a new leader and an acknowledged write."""
    throughput_limit_s: float = 10.0
    """How long to wait after that for the throughput."""
    return_limit_s: float = 30.0
    """``--wait``: how long to wait until the failed node has caught up; then the drill ends."""


def nodes_down(view: ClusterView) -> tuple[NodeView, ...]:
    """The nodes without a valid answer."""
    return tuple(node for node in view.nodes if node.state in NO_ANSWER_STATES)


def why_not_steady(view: ClusterView, writes: WriteStream, plan: DrillPlan, now: float) -> str:
    """Why the state is not steady, in words; empty if it is."""
    names = short_names(node.node for node in view.nodes)
    for node in view.nodes:
        if node.state not in WELL_STATES:
            return f"{names[node.node]} is {STATE_WORDS[node.state]}"
    if view.leader is None:
        return view.why_no_leader
    for node in view.nodes:
        if node.names_leader != view.leader:
            return f"{names[node.node]} does not follow {names[view.leader]}"
    if view.leader_since is None or now - view.leader_since < plan.steady_s:
        return f"{names[view.leader]} has led for less than {plan.steady_s:g} s"
    seconds = max(1, round(plan.steady_s))
    end = now - WRITES_LAG_S
    rates = [writes.history.between(end - back - 1, end - back) for back in range(seconds)]
    mean = sum(rates) / seconds
    if mean < LEAST_RATE:
        return f"too few writes: {mean:.1f} acknowledged per second, at least {LEAST_RATE:g} are needed"
    if min(rates) < mean * (1 - STEADY_SHARE) or max(rates) > mean * (1 + STEADY_SHARE):
        return f"the rate of writes is unsteady: {min(rates)} to {max(rates)} per second"
    return ""


def too_uncertain(election: Election) -> bool:
    """Whether the outage's duration is too uncertain, because too few writes were tried."""
    allowed = max(LEAST_UNCERTAIN_S, UNCERTAIN_SHARE * (election.without_writes_s or 0.0))
    return 2 * election.write_uncertainty_s > min(MOST_UNCERTAIN_S, allowed)


def drill_verdict(
    rounds: list[DrillRound],
    verification: Verification | None,
    plan: DrillPlan,
    gone: str | None = None,
    unrecovered: int = 0,
    stopped: bool = False,
) -> tuple[str, list[ExitReason]]:
    """The verdict as one sentence, and why the drill failed (empty if it did not).

    It fails (exit 4) if a node did not come back or the limit was broken. With a limit, a round that could not be
    judged also breaks it. Without any judged round there is no success (exit 1). The verification of writes counts as
    in any other run.
    """
    counted = [round_ for round_ in rounds if round_.judged]
    gaps = [
        round_.election.without_writes_s
        for round_ in counted
        if round_.election is not None and round_.election.without_writes_s is not None
    ]
    parts = [f"{len(counted)} of {plan.rounds} rounds checked" + (" (stopped)" if stopped else "")]
    if gaps:
        parts.append(f"write downtime median {median(gaps):.2f} s, max {max(gaps):.2f} s")
    unavailable = _unavailable(rounds, counted, gaps, plan, unrecovered)
    if plan.max_unavailable_s is not None and not unavailable:
        parts.append(f"the limit of {plan.max_unavailable_s:g} s held")
    unavailable += [gone] if gone is not None else []
    reasons = [ExitReason(EXIT_UNAVAILABLE, f"{DRILL_NAME}: {text}") for text in unavailable]
    if not counted:
        reasons.append(ExitReason(EXIT_NO_SUCCESS, f"{DRILL_NAME}: no round could be checked"))
    if verification is not None:
        reasons += [replace(one, text=f"{DRILL_NAME}: {one.text}") for one in of_writes(verification)]
    return "; ".join([*parts, *unavailable, _of_writes(verification)]), reasons


def _unavailable(
    rounds: Sequence[DrillRound],
    counted: Sequence[DrillRound],
    gaps: Sequence[float],
    plan: DrillPlan,
    unrecovered: int,
) -> list[str]:
    """In which rounds the cluster was unavailable for too long, in words; empty if in none."""
    limit = plan.max_unavailable_s
    if limit is None:
        words = f"writes did not come back within {plan.recovery_limit_s:g} s in {unrecovered} rounds"
        return [words] if unrecovered else []
    broken = sum(gap > limit for gap in gaps) + unrecovered
    if broken:
        return [f"the limit of {limit:g} s was broken in {broken} of {len(rounds)} rounds"]
    unproven = len(rounds) - len(counted) - unrecovered
    if unproven or not counted:
        return [f"that the limit of {limit:g} s holds could not be shown in {unproven} of {len(rounds)} rounds"]
    return []


def _of_writes(verification: Verification | None) -> str:
    """The result of the verification, in words."""
    if verification is None:
        return "writes not verified"
    among = f" among the {verification.checked} that were read back"
    if verification.failed:
        return broken_words(verification)
    if not verification.judged:
        return f"writes not verified ({verification.note})" if verification.missed else "writes not verified"
    words = "no acknowledged write lost" if not verification.stale else f"{verification.stale} stale writes"
    return words + among * (verification.checked < verification.acknowledged)
