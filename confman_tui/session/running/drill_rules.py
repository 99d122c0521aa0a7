"""The rules of the election drill: when the cluster is steady, which rounds count, and the verdict. No I/O."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from confman_tui.checks.downtime import CHECK as DOWNTIME
from confman_tui.checks.durability.finding import durability_finding, violations_text
from confman_tui.clients.node_names import short_names
from confman_tui.cluster.downtime.gaps import WriteStream
from confman_tui.cluster.elections import Election, FaultKind
from confman_tui.cluster.states import HEALTHY_STATES, NO_RESPONSE_STATES, STATE_TEXT, ClusterView, NodeView
from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_NO_SUCCESS, EXIT_OK, EXIT_UNAVAILABLE, ExitReason, Reason
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.write_verdict import Verification
from confman_tui.results.statistics.drill_rounds import downtimes, drill_headline_metrics
from confman_tui.session.events import DrillRound
from confman_tui.settings.scenarios import DRILL_NAME

MIN_WRITES_PER_S = 5.0
"""The minimum rate of acknowledged writes for a steady state, without which no fault is injected."""
MAX_STEADY_RATE_DEVIATION = 0.4
"""The rate of writes is steady if no second before the fault differs from the mean by more than this share."""
MAX_UNCERTAINTY_S = 1.0
"""A round is inconclusive if its shortest and longest possible write downtime differ by more than this."""
MAX_UNCERTAINTY_SHARE = 0.4
"""A round is also inconclusive if its downtime uncertainty exceeds this share of its write downtime."""
ALWAYS_ALLOWED_UNCERTAINTY_S = 0.3
"""Uncertainty up to this is always accepted, because retrying clients pause for this long anyway."""
WRITES_LAG_S = 0.3
"""Writes acknowledged less than this long ago may not have been counted yet."""


@dataclass(frozen=True, slots=True)
class DrillPlan:
    rounds: int
    kind: FaultKind
    max_unavailable_s: float | None = None
    """``--max-unavailable``: the limit of each round's write downtime."""
    steady_s: float = 3.0
    """How long the state must be steady before the fault."""
    steady_limit_s: float = 45.0
    """How long to wait for a steady state."""
    down_limit_s: float = 10.0
    """How long a node may be down, while the drill waits for a steady state, before the drill ends."""
    recovery_limit_s: float = 60.0
    """How long to wait for a new leader and an acknowledged write."""
    throughput_limit_s: float = 10.0
    """How long to wait for throughput to recover after writes resume."""
    members: tuple[str, ...] = ()
    """The members to restart in a rolling restart; empty if each round injects its fault into the leader."""
    power_cut: bool = False
    """Whether each round hits all nodes, and restarts them as soon as they are seen to be down."""


def nodes_down(view: ClusterView) -> tuple[NodeView, ...]:
    return tuple(node for node in view.present if node.state in NO_RESPONSE_STATES)


def why_not_steady(view: ClusterView, writes: WriteStream, plan: DrillPlan, now: float) -> str:
    names = short_names(node.node for node in view.nodes)
    for node in view.present:
        if node.state not in HEALTHY_STATES:
            return f"{names[node.node]} is {STATE_TEXT[node.state]}"
    if view.leader is None:
        return view.why_no_leader
    for node in view.present:
        if node.names_leader != view.leader:
            return f"{names[node.node]} does not follow {names.get(view.leader, view.leader)}"
    if view.leader_since is None or now - view.leader_since < plan.steady_s:
        return f"{names.get(view.leader, view.leader)} has led for less than {plan.steady_s:g} s"
    seconds = max(1, round(plan.steady_s))
    end = now - WRITES_LAG_S
    rates = [writes.history.count_between(end - back - 1, end - back) for back in range(seconds)]
    mean = sum(rates) / seconds
    if mean < MIN_WRITES_PER_S:
        return f"too few writes: {mean:.1f} acknowledged per second, at least {MIN_WRITES_PER_S:g} are needed"
    # A rolling restart does not compare throughput, so it only needs writes to flow.
    steady = mean * (1 - MAX_STEADY_RATE_DEVIATION) <= min(rates) and max(rates) <= mean * (
        1 + MAX_STEADY_RATE_DEVIATION
    )
    if not (min(rates) > 0 if plan.members else steady):
        return f"the rate of writes is unsteady: {min(rates)} to {max(rates)} per second"
    return ""


def is_downtime_too_uncertain(election: Election) -> bool:
    allowed = max(ALWAYS_ALLOWED_UNCERTAINTY_S, MAX_UNCERTAINTY_SHARE * (election.without_writes_s or 0.0))
    return 2 * election.write_uncertainty_s > min(MAX_UNCERTAINTY_S, allowed)


def _unchecked_round_reasons(rounds: list[DrillRound], *, stopped: bool) -> list[ExitReason]:
    unchecked = sum(not round_.judged for round_ in rounds)
    if unchecked == len(rounds):
        return [
            ExitReason(
                EXIT_INCONCLUSIVE if stopped else EXIT_NO_SUCCESS, "no round could be checked", Reason.NO_ROUND_CHECKED
            )
        ]
    if unchecked and not stopped:
        return [
            ExitReason(EXIT_OK, f"{unchecked} of {len(rounds)} rounds could not be checked", Reason.ROUNDS_NOT_CHECKED)
        ]
    return []


def drill_verdict(
    rounds: list[DrillRound],
    verification: Verification | None,
    plan: DrillPlan,
    lost_node_text: str | None = None,
    unrecovered_rounds: int = 0,
    stopped: bool = False,
    faults_finding: Finding | None = None,
    between_rounds_s: float = 0.0,
) -> tuple[str, list[ExitReason]]:
    """Return (the verdict as one sentence, its exit reasons). ``lost_node_text`` describes a node that failed without
    an injected fault and stayed down; ``unrecovered_rounds`` counts the rounds in which writes did not resume;
    ``between_rounds_s`` is the longest outage between two rounds."""
    progress, *parts = (metric.text for metric in drill_headline_metrics(rounds))
    limit = downtime_limit_finding(rounds, plan, unrecovered_rounds, between_rounds_s)
    reasons = [
        finding.exit_reason
        for finding in (faults_finding, limit)
        if finding is not None and finding.exit_reason is not None
    ]
    if lost_node_text is not None:
        reasons.insert(0, ExitReason(EXIT_UNAVAILABLE, lost_node_text, Reason.NOT_RECOVERED))
    if limit is not None and limit.exit_reason is None:
        parts.append(limit.summary)
    parts += [reason.text for reason in reasons]
    reasons += _unchecked_round_reasons(rounds, stopped=stopped)
    if len(rounds) < plan.rounds and not stopped and not any(reason.code for reason in reasons):
        reasons.append(
            ExitReason(EXIT_INCONCLUSIVE, f"halted after {len(rounds)} of {plan.rounds} rounds", Reason.HALTED)
        )
    if verification is not None and (durability := durability_finding(verification).exit_reason):
        reasons.append(durability)
    sentence = "; ".join([progress + (" (stopped)" if stopped else ""), *parts, _verification_text(verification)])
    return sentence, [replace(reason, text=f"{DRILL_NAME}: {reason.text}") for reason in reasons]


def downtime_limit_finding(
    rounds: Sequence[DrillRound], plan: DrillPlan, unrecovered_rounds: int, between_rounds_s: float = 0.0
) -> Finding | None:
    """Check that writes resumed within ``--max-unavailable`` (inconclusive rounds fail); None if nothing to report."""
    limit, gaps, brief = plan.max_unavailable_s, downtimes(rounds), Reason.DOWNTIME_OVER_LIMIT
    of_all = f"of {len(rounds)} rounds"
    if limit is None:
        if not unrecovered_rounds:
            return None
        text = f"writes did not come back within {plan.recovery_limit_s:g} s in {unrecovered_rounds} {of_all}"
    elif exceeded := sum(gap > limit for gap in gaps) + unrecovered_rounds:
        text = f"the limit of {limit:g} s was exceeded in {exceeded} {of_all}"
    elif between_rounds_s > limit:
        text = f"the limit of {limit:g} s was exceeded between two rounds ({between_rounds_s:.2f} s)"
    elif len(gaps) < len(rounds) or not gaps:
        text = f"the limit of {limit:g} s could not be checked in {len(rounds) - len(gaps)} {of_all}"
        brief = Reason.DOWNTIME_NOT_CHECKED
    else:
        return Finding(DOWNTIME, FindingStatus.PASSED, f"within the limit of {limit:g} s in every round")
    return Finding(DOWNTIME, FindingStatus.FAILED, text, EXIT_UNAVAILABLE, brief)


def _verification_text(verification: Verification | None) -> str:
    if verification is None:
        return "writes not verified"
    among = f" among the {verification.checked} that were read back"
    if verification.failed:
        return violations_text(verification)
    if not verification.conclusive:
        return f"writes not verified ({verification.note})" if verification.inconclusive else "writes not verified"
    text = "no acknowledged write lost" if not verification.stale else f"{verification.stale} stale writes"
    return text + among * (verification.checked < verification.acknowledged)
