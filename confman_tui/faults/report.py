"""Builds the check result (`Finding`) on whether a run's faults took effect and its nodes recovered. No I/O."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from math import inf

from confman_tui.cluster.elections import DowntimeKind, Election
from confman_tui.core.errors import EXIT_UNAVAILABLE, Reason
from confman_tui.faults.lifecycle import FaultCycle
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.settings.faults.kinds import PAST_TENSE, FaultKind

FAULTS_CHECK_NAME = "faults"
NOT_INJECTED_LABEL = "fault not injected"
NO_LEADER_LABEL = "no leader after the fault"
_CUT_SHORT_LABELS = {
    DowntimeKind.NO_LEADER: NO_LEADER_LABEL,
    DowntimeKind.REFUSED: "writes refused after the fault",
    DowntimeKind.SLOW: "writes too slow after the fault",
    DowntimeKind.UNREACHABLE: "unreachable after the fault",
    DowntimeKind.LEADER_UNREACHABLE: NO_LEADER_LABEL,
    None: "no writes after the fault",
}
RecoveryAdvice = Callable[[FaultCycle], str]
"""A function that returns advice on how to bring back a fault's node."""


def _failure_labels_and_texts(
    cycles: Sequence[FaultCycle], left: Iterable[FaultCycle], down_nodes: Sequence[str], advice_for: RecoveryAdvice
) -> list[tuple[str, str]]:
    problems = [(_cut_short_label(one), leaderless_text(one)) for one in cycles if one.leaderless_s is not None]
    failed = [one for one in left if failed_to_recover(one)]
    label = Reason.NOT_RESTARTED if has_failed_to_restart(cycles) else Reason.NOT_RECOVERED
    problems += [(label, left_down_text(one, advice_for)) for one in failed]
    problems += [
        (Reason.NOT_RECOVERED, f"{one.node} did not come back in time: {one.late_reason}")
        for one in cycles
        if one.late_reason
    ]
    came_back = {cycle.node: cycle for cycle in cycles if cycle.recovered_at is not None}
    problems += [
        (Reason.NOT_RECOVERED, _down_again_text(came_back[node], advice_for))
        for node in down_nodes
        if node in came_back
    ]
    return problems


def _missed_fault_texts(cycles: Sequence[FaultCycle], skipped: Sequence[str], load_ended_at: float) -> list[str]:
    missed = [*(no_effect_text(cycle) for cycle in cycles if cycle.effect_at is None), *skipped]
    late = [cycle for cycle in cycles if cycle.fault.at < load_ended_at < cycle.observed_fault.at]
    missed += [f"{cycle.node} was {PAST_TENSE[cycle.fault.kind]} only after the load had ended" for cycle in late]
    return missed


def faults_finding(
    cycles: Sequence[FaultCycle],
    skipped: Sequence[str],
    elections: Sequence[Election],
    advice_for: RecoveryAdvice,
    load_ended_at: float = inf,
    down_nodes: Sequence[str] = (),
) -> Finding | None:
    """Check that every fault took effect and every node recovered; None without faults. ``skipped`` describes faults
    that were due but never requested, ``load_ended_at`` is the load's end time, and ``down_nodes`` lists the nodes that
    are down without an injected fault."""
    if not cycles and not skipped:
        return None
    confirmed = sum(cycle.effect_at is not None for cycle in cycles)
    recovered = sum(cycle.recovered_at is not None for cycle in cycles)
    requested = len(cycles) + len(skipped)
    left = {cycle.node: cycle for cycle in cycles if cycle.open and not cycle.effect_pending}.values()
    # Failures come first: they are usually why later faults were skipped.
    problems = [(FindingStatus.FAILED, *one) for one in _failure_labels_and_texts(cycles, left, down_nodes, advice_for)]
    missed = _missed_fault_texts(cycles, skipped, load_ended_at)
    problems += [(FindingStatus.INCONCLUSIVE, NOT_INJECTED_LABEL, text) for text in missed]
    problems += [(FindingStatus.WARNING, brief, text) for brief, text in _warning_labels_and_texts(cycles, elections)]
    problems += [
        (FindingStatus.WARNING, left_down_label(one), left_down_text(one, advice_for))
        for one in left
        if not failed_to_recover(one)
    ]
    status, brief, _ = problems[0] if problems else (FindingStatus.PASSED, "", "")
    counts = f"{confirmed} of {requested} took effect, {recovered} recovered"
    return Finding(
        FAULTS_CHECK_NAME,
        status,
        "; ".join(dict.fromkeys(text for _, _, text in problems)) or counts,
        EXIT_UNAVAILABLE if status is FindingStatus.FAILED else 0,
        brief,
        {"requested": requested, "confirmed": confirmed, "recovered": recovered},
    )


def _warning_labels_and_texts(cycles: Sequence[FaultCycle], elections: Sequence[Election]) -> Iterator[tuple[str, str]]:
    for election in elections:
        if text := graceful_kill_text(election):
            yield "kill was graceful", text
    for cycle in cycles:
        if cycle.returned_early_at is not None:
            yield "node returned early", external_undo_text(cycle)


def failed_to_recover(cycle: FaultCycle) -> bool:
    return cycle.open and bool(cycle.overdue_reason or cycle.undo_error)


def has_failed_to_restart(cycles: Iterable[FaultCycle]) -> bool:
    """Return whether no majority of the nodes has come back from their latest power cut."""
    latest = {cycle.node: cycle for cycle in cycles if cycle.fault.power_cut}.values()
    return bool(latest) and 2 * sum(map(failed_to_recover, latest)) >= len(latest)


def leaderless_text(cycle: FaultCycle) -> str:
    """Describe a fault that was cut short because the cluster had no leader, or acknowledged no write."""
    reason = cycle.downtime_reason
    during = f"for {cycle.leaderless_s:.0f} s while {cycle.node} was {PAST_TENSE[cycle.fault.kind]}"
    if reason is not None and reason.kind is DowntimeKind.NO_LEADER:
        return f"the cluster had no working leader {during}, so the fault was cut short"
    text = f"no write was acknowledged {during}, so the fault was cut short"
    return text if reason is None else f"{text}: {'; '.join(filter(None, (reason.text, reason.advice)))}"


def _cut_short_label(cycle: FaultCycle) -> str:
    kind = cycle.downtime_reason.kind if cycle.downtime_reason is not None else None
    return _CUT_SHORT_LABELS[kind]


def no_recovery_text(cycle: FaultCycle) -> str:
    failure = f"{cycle.undo.kind} failed: {cycle.undo_error}" if cycle.undo and cycle.undo_error else ""
    return f"did not come back: {', '.join(filter(None, (cycle.overdue_reason, failure)))}"


def left_down_label(cycle: FaultCycle) -> str:
    """Return the verdict's short reason for a node that has not recovered."""
    if not cycle.needs_undo:
        return "recovery not observed"
    return "fault not undone" if cycle.fault.kind.takes_amount else "node left down"


def left_down_text(cycle: FaultCycle, advice_for: RecoveryAdvice) -> str:
    """Describe a node that has not recovered, with the command that brings it back."""
    if failed_to_recover(cycle):
        state = no_recovery_text(cycle)
    elif cycle.effect_pending:
        state = f"may have been {PAST_TENSE[cycle.fault.kind]}"
    elif cycle.needs_undo:
        state = "is left down" if cycle.fault.kind.ends_process else f"is still {PAST_TENSE[cycle.fault.kind]}"
    else:
        state = "was not yet seen to recover"
    advice = advice_for(cycle) if cycle.needs_undo else ""
    return f"{cycle.node} {state}" + (f" ({advice})" if advice else "")


def _down_again_text(cycle: FaultCycle, advice_for: RecoveryAdvice) -> str:
    advice = advice_for(cycle) if cycle.fault.kind.ends_process else ""
    return f"{cycle.node} came back, but is down again" + (f" ({advice})" if advice else "")


def no_effect_text(cycle: FaultCycle) -> str:
    why = cycle.no_effect_reason or "the run ended before any effect was seen"
    return f"{cycle.node} was not {PAST_TENSE[cycle.fault.kind]}: {why}"


def external_undo_text(cycle: FaultCycle) -> str:
    """Describe a fault that something else ended early, such as a supervisor that restarted the node."""
    after_s = (cycle.returned_early_at or 0.0) - cycle.observed_fault.at
    who = "a supervisor may have restarted it" if cycle.fault.kind.ends_process else "someone else resumed it"
    return f"{cycle.node} returned early, {after_s:.1f} s after it was {PAST_TENSE[cycle.fault.kind]}: {who}"


def graceful_kill_text(election: Election) -> str:
    """Return a warning if the killed leader transferred its leadership, as in a graceful stop; otherwise empty."""
    if election.fault is None or election.fault.kind is not FaultKind.KILL or not election.transfer:
        return ""
    return (
        f"the kill of {election.fault.node} behaved like a graceful stop, with a leadership transfer: the command "
        "probably sends SIGTERM, and a crash would cost more"
    )
