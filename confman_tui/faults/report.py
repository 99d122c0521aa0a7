"""Builds the check result (`Finding`) on whether a run's faults took effect and its nodes recovered. No I/O."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from math import inf

from msgspec import structs

from confman_tui.cluster.downtime.part_lists import main_reason, parts_text_with_advice
from confman_tui.core.errors import EXIT_OK, EXIT_UNAVAILABLE, Reason
from confman_tui.elections.election import Election
from confman_tui.faults.lifecycle import FaultCycle
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.faults.statements import (
    DownAgain,
    FaultAfterLoad,
    FaultCounts,
    FaultCutShort,
    FaultNotUndone,
    FaultOverlong,
    FaultUnconfirmed,
    FaultUndoneByGuard,
    FaultWithoutEffect,
    GracefulKill,
    NotRecovered,
    OutageBeforeFault,
    RecoveredAfterLoad,
    RecoveredTooLate,
    RecoveryNotObserved,
    ReturnedEarly,
    WritesDidNotResume,
)
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Quote, Statement, without_repetitions
from confman_tui.settings.faults.kinds import FaultKind

FAULTS_CHECK_NAME = "faults"
RECOVERY_CHECK_NAME = "recovery"
_MIN_LATE_RECOVERY_S = 2.0
"""A node that needs less after the load's end, or after a later undo, has recovered as usual."""
_MIN_OVERRUN_S = 2.0
_MAX_OVERRUN_S = 10.0
"""A fault may last half as long again as was asked, within these bounds, before that is a warning."""
RecoveryAdvice = Callable[[FaultCycle], str]
"""A function that returns advice on how to bring back a fault's node."""


def _failures(
    cycles: Sequence[FaultCycle],
    left: Iterable[FaultCycle],
    down_nodes: Sequence[str],
    unresponsive: Sequence[str],
    returning_errors: Sequence[str],
    advice_for: RecoveryAdvice,
) -> Iterator[Statement]:
    """Yield a statement for each fault that was cut short, and each node that did not recover."""
    for cycle in cycles:
        if cycle.leaderless_s is not None and not cycle.was_undone_as_precaution:
            yield cut_short(cycle)
    for cycle in filter(failed_to_recover, left):
        yield left_down(cycle, advice_for)
    for cycle in cycles:
        if cycle.late_reason:
            yield RecoveredTooLate(nodes=(cycle.node,), why=cycle.late_reason)
    came_back = {cycle.node: cycle for cycle in cycles if cycle.recovered_at is not None}
    for cycle in (came_back[node] for node in down_nodes if node in came_back):
        returns_errors = cycle.node in returning_errors
        advice = advice_for(cycle) if cycle.fault.kind.ends_process and not returns_errors else ""
        yield DownAgain(
            advice, timed_out=cycle.node in unresponsive, returns_errors=returns_errors, nodes=(cycle.node,)
        )


def _missed_faults(cycles: Sequence[FaultCycle], skipped: Sequence[str], load_ended_at: float) -> Iterator[Statement]:
    yield from (cut_short(cycle) for cycle in cycles if cycle.was_undone_as_precaution)
    yield from (without_effect(cycle) for cycle in cycles if cycle.effect_at is None)
    yield from (Quote(text, Reason.FAULT_NOT_INJECTED) for text in skipped)
    for cycle in cycles:
        if cycle.fault.at < load_ended_at < cycle.observed_fault.at:
            yield FaultAfterLoad(nodes=(cycle.node,), fault=cycle.fault.kind)


def _warnings(
    cycles: Sequence[FaultCycle], elections: Sequence[Election], left: Iterable[FaultCycle], advice_for: RecoveryAdvice
) -> Iterator[Statement]:
    yield from filter(None, map(graceful_kill, elections))
    for cycle in cycles:
        if cycle.returned_early_at is not None:
            yield returned_early(cycle)
    yield from filter(None, map(overlong, cycles))
    for cycle in left:
        if not failed_to_recover(cycle):
            yield left_down(cycle, advice_for)


def faults_finding(
    cycles: Sequence[FaultCycle],
    skipped: Sequence[str],
    elections: Sequence[Election],
    advice_for: RecoveryAdvice,
    load_ended_at: float = inf,
    down_nodes: Sequence[str] = (),
    relapses: Sequence[Statement] = (),
    *,
    missed_events: Sequence[str] = (),
    without_writes_s: float | None = None,
    unresponsive: Sequence[str] = (),
    returning_errors: Sequence[str] = (),
) -> Finding | None:
    """Check that every fault took effect and every node recovered; None without faults. ``skipped`` describes faults
    that were due but never requested, ``load_ended_at`` is the load's end time, and ``down_nodes`` lists the nodes that
    are down without an injected fault. ``relapses`` are about the nodes that fell out again after their recovery.
    ``missed_events`` describes the waits that were given up, and ``without_writes_s`` is for how long one of them saw
    no write although no fault was in effect."""
    if not (cycles or skipped or missed_events):
        return None
    left = {cycle.node: cycle for cycle in cycles if cycle.open and not cycle.effect_pending}.values()
    # Failures come first: they are usually why later faults were skipped.
    failures = _failures(cycles, left, down_nodes, unresponsive, returning_errors, advice_for)
    problems = [(FindingStatus.FAILED, failure) for failure in failures]
    if without_writes_s is not None:
        problems.append((FindingStatus.FAILED, WritesDidNotResume(seconds=without_writes_s, why=None)))
    missed = _missed_faults(cycles, [*missed_events, *skipped], load_ended_at)
    problems += [(FindingStatus.INCONCLUSIVE, statement) for statement in missed]
    problems += [(FindingStatus.WARNING, warning) for warning in _warnings(cycles, elections, left, advice_for)]
    problems += [(FindingStatus.WARNING, statement) for statement in relapses]
    relapsed = {node for statement in relapses for node in statement.nodes}
    counts = FaultCounts(
        requested=len(cycles) + len(skipped),
        confirmed=sum(cycle.effect_at is not None for cycle in cycles),
        recovered=sum(cycle.recovered_at is not None for cycle in cycles) - len(relapsed),
    )
    return _finding_of(problems or [(FindingStatus.PASSED, counts)], counts, cycles)


def _finding_of(
    problems: Sequence[tuple[FindingStatus, Statement]], counts: FaultCounts, cycles: Sequence[FaultCycle]
) -> Finding:
    status, worst = problems[0]
    finding = Finding.of_check(
        FAULTS_CHECK_NAME,
        status,
        *without_repetitions(statement for _, statement in problems),
        exit_code=EXIT_UNAVAILABLE if status is FindingStatus.FAILED else EXIT_OK,
        metrics=counts.saved_values(),
    )
    if isinstance(worst, NotRecovered) and has_failed_to_restart(cycles):
        return replace(finding, brief=Reason.NOT_RESTARTED)
    return finding


def with_unproven_recoveries(finding: Finding, recoveries: Sequence[NodeRecovery]) -> Finding:
    """Return a finding on faults or recoveries that tells which nodes came back, but were not seen to catch up."""
    latest = {recovery.node: recovery for recovery in recoveries}
    # A recovery that the node's next fault has cut short before it followed the leader is completed by the later one.
    unproven = [
        recovery.node
        for recovery in recoveries
        if recovery.caught_up_s is None
        if recovery.follows_s is not None or latest[recovery.node].caught_up_s is None
    ]
    statements = []
    for saved in finding.statements:
        if (counts := FaultCounts.read(saved)) is not None:
            saved = structs.replace(counts, not_caught_up=min(len(unproven), counts.recovered)).saved()
        elif (late := RecoveredAfterLoad.read(saved)) is not None:
            saved = structs.replace(late, has_caught_up=set(late.nodes).isdisjoint(unproven)).saved()
        statements.append(saved)
    return replace(finding, statements=tuple(statements))


def late_recoveries_finding(cycles: Sequence[FaultCycle], load_ended_at: float) -> Finding | None:
    """Return a note on the nodes that recovered only after the load had ended; None if there is none."""
    statements = tuple(
        RecoveredAfterLoad(
            nodes=(cycle.node,),
            seconds=cycle.recovered_at - cycle.ended_at,
            after_load_s=cycle.recovered_at - load_ended_at,
        )
        for cycle in cycles
        if cycle.ended_at is not None and cycle.recovered_at is not None
        if cycle.recovered_at - max(load_ended_at, cycle.ended_at) >= _MIN_LATE_RECOVERY_S
    )
    return Finding.of_check(RECOVERY_CHECK_NAME, FindingStatus.WARNING, *statements) if statements else None


def failed_to_recover(cycle: FaultCycle) -> bool:
    return cycle.open and bool(cycle.overdue_reason or cycle.undo_error)


def has_failed_to_restart(cycles: Iterable[FaultCycle]) -> bool:
    """Return whether no majority of the nodes has come back from their latest power cut."""
    latest = {cycle.node: cycle for cycle in cycles if cycle.fault.power_cut}.values()
    return bool(latest) and 2 * sum(map(failed_to_recover, latest)) >= len(latest)


def cut_short(cycle: FaultCycle) -> Statement:
    """State that a fault was cut short because the cluster had no leader, or acknowledged no write."""
    seconds = cycle.leaderless_s or 0.0
    if cycle.was_undone_as_precaution:
        return OutageBeforeFault(
            nodes=(cycle.node,), fault=cycle.fault.kind, seconds=seconds, earlier_s=cycle.earlier_outage_s
        )
    reason = main_reason(cycle.downtime_parts, cycle.downtime_reason)
    return FaultCutShort(
        nodes=(cycle.node,),
        fault=cycle.fault.kind,
        seconds=seconds,
        downtime=reason.kind if reason else None,
        why=parts_text_with_advice(cycle.downtime_parts, reason) or None,
        earlier_s=cycle.earlier_outage_s,
        has_several_causes=len(cycle.downtime_parts) > 1,
    )


def why_not_recovered(cycle: FaultCycle) -> str:
    failure = f"{cycle.undo.kind} failed: {cycle.undo_error}" if cycle.undo and cycle.undo_error else ""
    why = ", ".join(filter(None, (cycle.overdue_reason, failure)))
    errors = cycle.errors_after_restart.summary(inf) if cycle.quotes_errors else None
    return why if errors is None else f"{why}; it {errors.text}"


def left_down(cycle: FaultCycle, advice_for: RecoveryAdvice) -> Statement:
    """State that a node has not recovered, with the command that brings it back."""
    advice = advice_for(cycle) if cycle.needs_undo else ""
    if failed_to_recover(cycle):
        return NotRecovered(nodes=(cycle.node,), fault=cycle.fault.kind, why=why_not_recovered(cycle), advice=advice)
    if cycle.effect_pending and cycle.needs_undo:
        return FaultUnconfirmed(nodes=(cycle.node,), fault=cycle.fault.kind, advice=advice)
    if cycle.needs_undo:
        return FaultNotUndone(nodes=(cycle.node,), fault=cycle.fault.kind, advice=advice)
    return RecoveryNotObserved(nodes=(cycle.node,), fault=cycle.fault.kind, advice=advice)


def without_effect(cycle: FaultCycle) -> Statement:
    command = cycle.fault.command
    may_show_later = cycle.fault.kind.affects_links and command is not None and not command.problem
    advice = (
        "a cut link shows only after an election timeout; a longer --wait allows for that" if may_show_later else ""
    )
    return FaultWithoutEffect(
        nodes=(cycle.node,),
        fault=cycle.fault.kind,
        why=cycle.no_effect_reason,
        advice=advice,
        is_signalled_pause=cycle.is_signalled_pause,
    )


def returned_early(cycle: FaultCycle) -> Statement:
    """State that something else ended a fault early, such as a supervisor that restarted the node."""
    return ReturnedEarly(
        nodes=(cycle.node,), fault=cycle.fault.kind, seconds=(cycle.returned_early_at or 0.0) - cycle.observed_fault.at
    )


def overlong(cycle: FaultCycle) -> Statement | None:
    """State that a fault lasted much longer than the schedule asked; None if it did not."""
    asked_s = None if cycle.time_limit is None else cycle.time_limit.asked_s
    if asked_s is None or cycle.began_at is None or cycle.undo is None or cycle.effect_at is None:
        return None
    began_at = cycle.began_at
    ended_at = cycle.ended_at or cycle.undo.at
    if cycle.fault.kind.ends_process:
        # A slow shutdown can't be hurried, and a slow start is part of the recovery.
        began_at = max(began_at, cycle.finished_at or began_at)
    elif cycle.undo.command is not None and cycle.undo_applied:
        ended_at = min(filter(None, (cycle.undo.command.seen, cycle.undo.command.returned)), default=ended_at)
    if ended_at - began_at - asked_s <= min(max(asked_s / 2, _MIN_OVERRUN_S), _MAX_OVERRUN_S):
        return None
    return FaultOverlong(nodes=(cycle.node,), fault=cycle.fault.kind, seconds=ended_at - began_at, asked_s=asked_s)


def undone_by_guard(cycle: FaultCycle) -> Statement:
    return FaultUndoneByGuard(nodes=(cycle.node,), fault=cycle.fault.kind)


def graceful_kill(election: Election) -> Statement | None:
    """State that the killed leader had a successor as quickly as in a graceful stop; None if it had not."""
    if election.fault is None or election.fault.kind is not FaultKind.KILL or not election.may_be_transfer:
        return None
    return GracefulKill(nodes=(election.fault.node,))
