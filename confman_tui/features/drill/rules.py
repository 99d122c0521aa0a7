"""The rules of the election drill: when the cluster is steady, which rounds count, and its findings. No I/O.

A drill injects one fault per *round* under load, and measures the write downtime that follows. A round is *checked*
(``judged``) if that downtime was measured, and inconclusive otherwise. `rounds.py` runs the rounds.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from math import inf

from confman_tui.checks.downtime import CHECK as DOWNTIME
from confman_tui.cluster.downtime.measured import MeasuredDowntime
from confman_tui.cluster.downtime.write_stream import WriteStream
from confman_tui.cluster.states import HEALTHY_STATES, NO_RESPONSE_STATES, STATE_TEXT, ClusterView, NodeView
from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_NO_SUCCESS, EXIT_OK, EXIT_UNAVAILABLE
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.own_processes.permit import FaultPermit
from confman_tui.faults.report import FAULTS_CHECK_NAME
from confman_tui.features.drill.model import DrillRound
from confman_tui.features.drill.result import DrillResult
from confman_tui.features.drill.statements import (
    DowntimeNearLimit,
    DowntimeNotChecked,
    DowntimeOverLimit,
    DowntimeOverLimitBetweenRounds,
    DowntimeWithinLimit,
    Halted,
    RoundsNotChecked,
    RoundsWithoutWrites,
)
from confman_tui.features.drill.statistics import measured_downtimes
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.results.findings import findings_of
from confman_tui.settings.faults.kinds import FaultKind

MIN_WRITES_PER_S = 5.0
"""The minimum rate of acknowledged writes for a steady state, without which no fault is injected."""
MAX_STEADY_RATE_DEVIATION = 0.4
"""The rate of writes is steady if no second before the fault differs from the mean by more than this share."""
_CUT_SHORT_WITHIN_S = 5.0
"""With ``--wait``, a round waits at least this much longer than that for writes, so that a fault which leaves the
cluster without a leader is cut short before the round gives up."""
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
    election_wait_s: float = 0.0
    """A ``--wait`` that the user has set."""
    usual_election_s: float = inf
    """How long a round waits for a new leader while writes succeed without one."""
    permit: FaultPermit | None = None
    """What the user has confirmed in the dashboard, in place of ``--allow-faults``."""

    @property
    def node_limit_s(self) -> float:
        """How long a node that responds may be in the way of the first round."""
        return max(self.down_limit_s, self.election_wait_s)

    def allowing_elections_of(self, seconds: float) -> DrillPlan:
        """Return the plan with each limit that an election can reach extended to ``seconds``."""
        return replace(
            self,
            election_wait_s=seconds,
            steady_limit_s=max(self.steady_limit_s, seconds),
            recovery_limit_s=max(self.recovery_limit_s, seconds + _CUT_SHORT_WITHIN_S),
        )


def nodes_down(view: ClusterView) -> tuple[NodeView, ...]:
    return tuple(node for node in view.present if node.state in NO_RESPONSE_STATES)


def why_not_steady(log: FaultLog, writes: WriteStream, plan: DrillPlan, now: float) -> str:
    view = log.view
    names = log.health.node_names(view)
    for node in view.present:
        if node.state not in HEALTHY_STATES:
            return f"{names(node.node)} is {STATE_TEXT[node.state]}"
    if view.leader is None:
        return view.why_no_leader
    for node in view.present:
        if node.names_leader != view.leader:
            return f"{names(node.node)} does not follow {names(view.leader)}"
    if view.leader_since is None or now - view.leader_since < plan.steady_s:
        role_times = [node.role_since or now for node in view.nodes if node.node == view.leader]
        if any(now - since >= plan.steady_s for since in role_times):
            return f"{names(view.leader)} has just missed a poll"
        return f"{names(view.leader)} has led for less than {plan.steady_s:g} s"
    seconds = max(1, round(plan.steady_s))
    end = now - WRITES_LAG_S
    rates = [writes.history_with_probe.count_between(end - back - 1, end - back) for back in range(seconds)]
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


def drill_findings(
    drill: DrillResult, plan: DrillPlan, lost_node: Statement | None = None, unrecovered_rounds: int = 0
) -> tuple[Finding, ...]:
    """Return the drill's own findings. ``lost_node`` is about a node that failed without an injected fault and stayed
    down; ``unrecovered_rounds`` counts the rounds in which writes did not resume.

    A drill must not pass plainly on rounds that it did not measure. With 5 planned rounds:

    - No round is checked: the drill fails, or is inconclusive if the user has stopped it.
    - All 5 rounds ran, and 1 is inconclusive: that is a warning, although ``--max-unavailable`` fails on it.
    - The drill halted by itself after 2 rounds: it is inconclusive, unless another finding gives it an exit code
      already.
    """
    rounds = drill.rounds
    findings = []
    if lost_node is not None:
        findings.append(Finding.of_statement(EXIT_UNAVAILABLE, lost_node))
    findings += filter(
        None, [downtime_limit_finding(rounds, plan, unrecovered_rounds, _downtimes_between_rounds(drill))]
    )
    unchecked = sum(not round_.judged for round_ in rounds)
    statement = RoundsNotChecked(rounds=unchecked, of=len(rounds), was_stopped=drill.stopped)
    if unchecked == len(rounds):
        code = EXIT_INCONCLUSIVE if drill.stopped else EXIT_NO_SUCCESS
        findings.append(Finding.of_statement(code, statement))
    elif unchecked and not drill.stopped:
        findings.append(Finding.of_statement(EXIT_OK, statement))
    of_faults = [finding for finding in findings_of(drill) if finding.check == FAULTS_CHECK_NAME]
    is_explained = drill.stopped or any(finding.exit_code for finding in (*findings, *of_faults))
    if len(rounds) < plan.rounds and not is_explained:
        findings.append(Finding.of_statement(EXIT_INCONCLUSIVE, Halted(rounds=len(rounds), of=plan.rounds)))
    return tuple(findings)


def _downtimes_between_rounds(drill: DrillResult) -> list[MeasuredDowntime]:
    """Return each write downtime that ended after one round and before the next."""
    spans = [(round_.began, round_.ended) for round_ in drill.rounds if round_.began and round_.ended]
    pauses = [(ended, began) for (_, ended), (began, _) in pairwise(spans)]
    outages = () if drill.load is None else drill.load.outages
    between = (outage for outage in outages if any(since < outage.latest_end <= until for since, until in pauses))
    return [MeasuredDowntime(outage.seconds, outage.uncertainty_s) for outage in between]


def downtime_limit_finding(
    rounds: Sequence[DrillRound],
    plan: DrillPlan,
    unrecovered_rounds: int,
    between_rounds: Sequence[MeasuredDowntime],
) -> Finding | None:
    """Check that writes resumed within ``--max-unavailable``; None if nothing to report.

    Without a limit, only a round in which writes never resumed fails the check. With a limit, the check passes only if
    the limit is shown to hold. Each downtime is known only as an interval. With a limit of 2 s, all of these fail:

    - A round's downtime is certainly longer than 2 s, or writes never resumed.
    - Each round has 1 s of downtime, but writes stop for 4 s between two rounds.
    - A round is inconclusive, so its downtime is unknown.
    - A downtime lies between 1.9 and 2.1 s, so it may be over the limit.
    """
    limit_s = plan.max_unavailable_s
    gaps = measured_downtimes(rounds)

    def failed(statement: Statement) -> Finding:
        return Finding.of_check(DOWNTIME, FindingStatus.FAILED, statement, exit_code=EXIT_UNAVAILABLE)

    if limit_s is None:
        if not unrecovered_rounds:
            return None
        return failed(RoundsWithoutWrites(plan.recovery_limit_s, rounds=unrecovered_rounds, of=len(rounds)))
    if exceeded := sum(gap.exceeds(limit_s) for gap in gaps) + unrecovered_rounds:
        return failed(DowntimeOverLimit(limit_s, rounds=exceeded, of=len(rounds)))
    if too_long := [gap.seconds for gap in between_rounds if gap.exceeds(limit_s)]:
        return failed(DowntimeOverLimitBetweenRounds(limit_s, seconds=max(too_long), of=len(rounds)))
    if len(gaps) < len(rounds) or not gaps:
        return failed(DowntimeNotChecked(limit_s, rounds=len(rounds) - len(gaps), of=len(rounds)))
    if undecided := [gap for gap in (*gaps, *between_rounds) if not gap.is_within(limit_s)]:
        longest = max(undecided)
        return failed(DowntimeNearLimit(limit_s, seconds=longest.seconds, uncertainty_s=longest.margin))
    return Finding.of_check(DOWNTIME, FindingStatus.PASSED, DowntimeWithinLimit(limit_s))
