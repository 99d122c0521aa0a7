"""Tells which findings follow from one node's trouble, or from an election.

- A node that is stuck, down or restarting explains the failed requests to it, its lag, and the errors that it logs.
- A node that is down also explains that it is not ready, and that its links are down.
- A node that is still stuck also explains that it did not recover.
- Only such a node explains keys that differ on it, and a read-back that had to leave it out.
- An election explains the requests and health checks that failed during it.

The consequence must lie in the cause's period, so a trouble that came several times explains nothing that has a time.
"""

from collections.abc import Iterator, Sequence
from math import inf

from confman_tui.checks.claim import ClaimDiverged
from confman_tui.checks.durability.finding import WritesReadBack
from confman_tui.checks.end_state import NodeDown, NodeNotServing, NodeOutOfService
from confman_tui.checks.failed_requests import UnexplainedFailures
from confman_tui.checks.node_errors import ErrorRepeated
from confman_tui.checks.swaps_counted import SwapsCounted
from confman_tui.cluster.health.causes import EFFECTS_ON_A_MEMBER
from confman_tui.cluster.health.findings.health_finding import Problem
from confman_tui.faults.statements import NotRecovered, RecoveryNotObserved
from confman_tui.findings.finding import Finding
from confman_tui.findings.statement import Quote, Statement
from confman_tui.results.reasons.stuck_nodes import StuckAtEnd
from confman_tui.results.timeline.long_outages import TimeWithoutLeader

_MARGIN_S = 5.0
"""Polls, logs and the load's seconds give one moment times that differ by up to a request's timeout and a second."""
_PROBLEMS_OF_AN_ELECTION = (Problem.NO_LEADER, Problem.MEMBER_NOT_READY, Problem.NOT_SERVING, Problem.NO_COMMITS)


def node_or_election_behind(finding: Finding, findings: Sequence[Finding]) -> Finding | None:
    """Return the other finding that explains all that ``finding`` states, apart from its notes; None if none does."""
    stated = [saved.read() for saved in finding.statements]
    effects = [effect for effect in stated if effect is None or effect.usual_advice.text]
    for other in findings:
        causes = [cause for saved in other.statements if (cause := saved.read()) is not None]
        if other is not finding and effects and all(_is_explained(effect, causes) for effect in effects):
            return other
    return None


def _is_explained(effect: Statement | None, causes: Sequence[Statement]) -> bool:
    if effect is None:
        return False
    if any(_is_during_election(effect, cause) for cause in causes):
        return True
    explained = {node for cause in causes if _follows_from(effect, cause) for node in cause.nodes}
    if isinstance(effect, Quote) and effect.problem == Problem.LINK_DOWN:
        return not explained.isdisjoint(effect.nodes)
    affected = set(_affected_nodes(effect))
    return bool(affected) and affected <= explained


def _is_during_election(effect: Statement, cause: Statement) -> bool:
    if not (isinstance(cause, TimeWithoutLeader) and cause.ended_by_election):
        return False
    is_of_health = isinstance(effect, Quote) and effect.problem in _PROBLEMS_OF_AN_ELECTION
    return (is_of_health or isinstance(effect, UnexplainedFailures)) and _lies_within(effect, cause)


def _problem_of(statement: Statement) -> str:
    """Return the `Problem` of a member that the statement stands for; empty if there is none."""
    match statement:
        case StuckAtEnd() | NodeNotServing():
            return Problem.MEMBER_STALLED
        case NodeDown():
            return Problem.MEMBER_DOWN
        case NodeOutOfService() if statement.down_s or statement.not_ready_s:
            return Problem.MEMBER_DOWN if statement.down_s else Problem.MEMBER_NOT_READY
        case NodeOutOfService():
            return Problem.LAG
        case ErrorRepeated():
            return Problem.REPEATED_ERROR
        case Quote():
            return statement.problem
    return ""


def _follows_from(effect: Statement, cause: Statement) -> bool:
    """Return whether the cause would explain the effect on the cause's own node."""
    trouble = _problem_of(cause)
    if trouble not in EFFECTS_ON_A_MEMBER:
        return False
    is_stuck = trouble == Problem.MEMBER_STALLED
    if _is_about_data(effect) or isinstance(effect, NotRecovered | RecoveryNotObserved):
        return is_stuck and cause.ended_at is None
    is_its_effect = isinstance(effect, UnexplainedFailures) or _problem_of(effect) in EFFECTS_ON_A_MEMBER[trouble]
    is_once = not isinstance(cause, Quote | NodeOutOfService) or cause.times == 1
    return is_its_effect and is_once and _lies_within(effect, cause, may_begin_before=is_stuck)


def _is_about_data(effect: Statement) -> bool:
    """Return whether nodes only have other data than the majority, or could not be read. Nothing explains a write
    that is lost, doubled, or present although it was rejected."""
    match effect:
        case WritesReadBack(verification=read):
            is_only_left_out = not (read.stop_cause or read.read_errors or read.unread)
            return not (read.lost or read.phantom) and bool(read.diverged or is_only_left_out)
        case SwapsCounted():
            return effect.diverged > 0 and not (effect.lost or effect.doubled)
        case ClaimDiverged() | Quote(problem=Problem.DATA_DIFFERS):
            return True
    return False


def _affected_nodes(effect: Statement) -> Iterator[str]:
    yield from effect.nodes
    if isinstance(effect, UnexplainedFailures):
        yield from effect.sent_to.split()
    elif isinstance(effect, WritesReadBack):
        yield from effect.verification.diverged_nodes if effect.verification.diverged else effect.left_out.split()


def _lies_within(effect: Statement, cause: Statement, *, may_begin_before: bool = False) -> bool:
    """A node is found to be stuck only after a while, so its effects ``may_begin_before``, if they last until then."""
    if effect.began_at is None or cause.began_at is None:
        return False
    ended_at = effect.ended_at or inf
    has_begun = (ended_at if may_begin_before else effect.began_at) >= cause.began_at - _MARGIN_S
    return has_begun and ended_at <= (cause.ended_at or inf) + _MARGIN_S
