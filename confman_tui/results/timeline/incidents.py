"""Lists what happened in a run. A fault has one entry, and the entries of its effects follow without naming it."""

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import inf

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import Fact
from confman_tui.core.text.numbers import name_list, seconds
from confman_tui.elections.election import Election
from confman_tui.elections.record.downtime import election_behind
from confman_tui.elections.record.times import times_of
from confman_tui.elections.text.explanation import is_only_stall
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.results.disruptions import OWN_STALL_CAUSE, Outage, RunFault, downtime_events
from confman_tui.results.leader_snapshots import (
    LeaderSnapshot,
    leader_snapshots,
    snapshot_during_outage,
    snapshot_during_stall,
)
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.incident_text import (
    Incident,
    IncidentKind,
    election_outcome_text,
    election_text,
    fault_text,
    generator_bound_text,
    open_election_text,
    outage_text,
    rate_change_text,
    recovery_text,
    saved_cause_text,
    stalled_writes_text,
    unobserved_text,
    user_change_text,
)
from confman_tui.results.timeline.run_timeline import shown_elected_at
from confman_tui.settings.faults.kinds import ALL_FAULTS, PAST_TENSE, UNDONE_BY, format_fault

_SIMULTANEOUS_S = 0.25
"""Times this close are one moment, as those of a power cut's kills."""
_MAX_EFFECT_DELAY_S = 60.0
"""An effect has the time at which its fault was seen. With a fault command, that is later than the injection."""


def first_request_at(run: ScenarioResult) -> float:
    """Return the zero of every time that is shown of a run: its first request, including any warm-up. ``--faults``
    counts from there too. Of repeats, return that of the last one."""
    return run.outcome.first_request_at(run.warmup_s)


def time_in_run_text(result: ScenarioResult, at: float) -> str:
    """Format an epoch time as ``3.00 s`` since the first request or, as each repeat has its own, ``run 2, 3.00 s``."""
    if len(result.repeats) < 2:
        return seconds(at - first_request_at(result))
    zeros = [*(repeat.started - result.warmup_s for repeat in result.repeats[:-1]), first_request_at(result)]
    index = max(bisect_right(zeros, at + _SIMULTANEOUS_S) - 1, 0)
    return f"run {result.repeats[index].number}, {seconds(at - zeros[index])}"


def incidents_of(result: ScenarioResult, name_of: NodeNames) -> tuple[Incident, ...]:
    incidents = [incident for run in result.parts or [result] for incident in _incidents_of_run(run, name_of)]
    # What one poll has shown keeps its order when the times are rounded for saving.
    return tuple(sorted(incidents, key=lambda incident: round(incident.at, 4)))


def _incidents_of_run(run: ScenarioResult, name_of: NodeNames) -> Iterator[Incident]:
    zero = first_request_at(run)
    injected = [Fault(fault.kind, fault.node, zero + fault.offset_s) for fault in run.faults if not fault.not_done]
    for group in _simultaneous_faults(run.faults):
        yield _faults_incident(group, zero, injected, name_of)
    for fault in run.faults:
        occurrence = _fault_occurrence(fault.node, zero + fault.offset_s, injected)
        for offset_s, text, is_unusual in _fault_details(fault, name_of):
            likeness = text if is_unusual else ""
            yield Incident(zero + offset_s, IncidentKind.OTHER, text, occurrence=occurrence, likeness=likeness)
    for change in run.rate_changes:
        yield Incident(run.outcome.started + change.after_s, IncidentKind.LOAD, rate_change_text(change.rate))
    for resize in run.user_changes:
        yield Incident(run.outcome.started + resize.after_s, IncidentKind.LOAD, user_change_text(resize.users))
    if (bound := run.generator_bound) is not None and bound.since is not None:
        yield Incident(bound.since, IncidentKind.LOAD, generator_bound_text(bound), has_warning=True)
    yield from cluster_incidents(run.elections, run.outages, run.returns, name_of, injected, leader_snapshots([run]))
    yield from _stall_incidents(run)
    if run.open_election is not None:
        yield open_election_incident(run.open_election, name_of)
    yield from membership_incidents(run.membership_changes)
    for interval in run.unobserved:
        yield Incident(interval.start, IncidentKind.OTHER, unobserved_text(interval, name_of))


def _stall_incidents(run: ScenarioResult) -> Iterator[Incident]:
    """Yield the run's longest stall, if only a snapshot tells of it."""
    snapshot = snapshot_during_stall(run)
    if snapshot is not None and run.stall is not None and run.stall_period_s is not None:
        began = run.outcome.started + run.stall_period_s[0]
        yield Incident(began, IncidentKind.OTHER, f"{run.stall}, {snapshot.during_text}", run.stall.seconds)


def _simultaneous_faults(faults: Sequence[RunFault]) -> list[list[RunFault]]:
    """Group the faults that hit several nodes at once."""
    groups: list[list[RunFault]] = []
    for fault in faults:
        if groups and _is_same_action(groups[-1][0], fault):
            groups[-1].append(fault)
        else:
            groups.append([fault])
    return groups


def _is_same_action(first: RunFault, other: RunFault) -> bool:
    if first.not_done or other.not_done or first.node == other.node:
        return False
    is_alike = (first.kind, first.by, first.amount, first.peer) == (other.kind, other.by, other.amount, other.peer)
    return is_alike and other.offset_s - first.offset_s <= _SIMULTANEOUS_S


def _fault_occurrence(node: str, at: float, faults: Sequence[Fault]) -> float | None:
    """Return when the node's latest fault began, up to this time. Faults at one moment have the time of the first."""
    injections = [fault for fault in faults if fault.kind in ALL_FAULTS and fault.at <= at + _SIMULTANEOUS_S]
    began = max((fault.at for fault in injections if fault.node == node), default=None)
    if began is None:
        return None
    return min(fault.at for fault in injections if fault.at >= began - _SIMULTANEOUS_S)


def _faults_incident(group: Sequence[RunFault], zero: float, injected: Sequence[Fault], name_of: NodeNames) -> Incident:
    first = group[0]
    at = zero + first.offset_s
    text = _faults_text(group, name_of)
    if first.not_done:
        return Incident(at, IncidentKind.FAULT, text)
    likeness = f"{first.kind} {first.amount} of {len(group)} nodes" if first.kind in ALL_FAULTS else ""
    occurrence = _fault_occurrence(first.node, at, injected)
    return Incident(at, IncidentKind.FAULT, text, occurrence=occurrence, likeness=likeness)


def _faults_text(group: Sequence[RunFault], name_of: NodeNames) -> str:
    first = group[0]
    nodes = name_list(name_of(fault.node) if fault.node else "a node" for fault in group)
    text = f"{format_fault(first.kind, nodes, first.amount, first.peer and name_of(first.peer))} ({first.by})"
    return f"{text} was not possible: {name_of.in_quoted_text(first.not_done)}" if first.not_done else text


def _fault_details(fault: RunFault, name_of: NodeNames) -> Iterator[tuple[float, str, bool]]:
    """Yield (seconds since the first request, text, whether it is unusual) for an early return, and for what the
    fault's command did."""
    if fault.returned_early_s is not None:
        yield fault.returned_early_s, f"{name_of(fault.node)} {PAST_TENSE[UNDONE_BY[fault.kind]]}", True
    if (command := fault.command) is None:
        return
    if command.returned_s is not None:
        yield command.returned_s, f"the command {command.problem or 'returned'}: {command.line}", bool(command.problem)
    if command.seen_s is not None:
        yield command.seen_s, f"the command took effect: {command.line}", False


def membership_incidents(changes: Sequence[Fact]) -> Iterator[Incident]:
    return (Incident(fact.at, IncidentKind.OTHER, fact.detail) for fact in changes)


def cluster_incidents(
    elections: Sequence[Election],
    outages: Sequence[Outage],
    recoveries: Sequence[NodeRecovery],
    name_of: NodeNames = NO_NAMES,
    listed_faults: Sequence[Fault] = (),
    snapshots: Sequence[LeaderSnapshot] = (),
) -> Iterator[Incident]:
    """Yield the elections, write downtime and recoveries. A fault that caused any of them gets an entry too, unless it
    is among the caller's ``listed_faults``."""
    faults = list(listed_faults)
    causes = [*(election.fault for election in elections), *(outage.fault for outage in outages)]
    for fault in filter(None, causes):
        if _listed_as(fault, listed_faults) is None and _listed_as(fault, faults, _SIMULTANEOUS_S) is None:
            faults.append(fault)
            yield Incident(fault.at, IncidentKind.FAULT, fault_text(fault, name_of), occurrence=fault.at)
    for election in elections:
        yield from _election_incidents(election, _occurrence_of(election.fault, election.origin, faults), name_of)
    election_causes = {saved_cause_text(election) for election in elections}
    for event in downtime_events(outages):
        cause = "" if event[0].cause in election_causes else name_of.in_quoted_text(event[0].cause)
        longest = max(event, key=lambda outage: outage.seconds)
        snapshot = snapshot_during_outage(longest, snapshots)
        # a fault and an election have entries of their own
        by_itself = replace(longest, fault=None, cause=cause, diagnosis=longest.own_diagnosis)
        text = outage_text(by_itself, name_of, snapshot)
        first = event[0]
        yield Incident(
            _start_after_its_fault(first, faults),
            IncidentKind.OUTAGE,
            _downtime_event_text(event, text),
            longest.seconds,
            first.fault,
            occurrence=_outage_occurrence(first, elections, faults),
            likeness=_outage_likeness(first, is_in_snapshot=snapshot is not None),
        )
    for recovery in recoveries:
        yield Incident(
            recovery.at + (recovery.total_s or 0.0),
            IncidentKind.RECOVERY,
            recovery_text(recovery, name_of),
            occurrence=_fault_occurrence(recovery.node, recovery.at, faults),
            likeness="does not follow" if recovery.follows_s is None else "",
        )


def _occurrence_of(fault: Fault | None, own_start: float, faults: Sequence[Fault]) -> float:
    """Return when the fault began that caused an election or write downtime; without one, its own start."""
    listed = None if fault is None else _listed_as(fault, faults)
    if listed is None:
        return own_start
    return _fault_occurrence(listed.node, listed.at, faults) or own_start


def _outage_occurrence(outage: Outage, elections: Sequence[Election], faults: Sequence[Fault]) -> float:
    election = election_behind(outage.start, outage.latest_end, elections)
    if election is None:
        return _occurrence_of(outage.fault, outage.start, faults)
    return _occurrence_of(election.fault, election.origin, faults)


def _outage_likeness(outage: Outage, *, is_in_snapshot: bool) -> str:
    symptoms = [part.text for part in outage.parts] or [outage.why]
    causes = () if outage.own_diagnosis is None else outage.own_diagnosis.causes
    return repr(("downtime", symptoms, causes, outage.lasting, outage.cause == OWN_STALL_CAUSE, is_in_snapshot))


def election_likeness(election: Election) -> str:
    """Return a text that is equal for elections with the same cause and the same kind of outcome."""
    outcome = (election.new_leader is None, election.leader_stayed, election.is_loss_presumed)
    if (fault := election.fault) is not None:
        return repr((outcome, fault.kind, fault.node == election.old_leader, fault.power_cut))
    if (diagnosis := election.shown_diagnosis) is None:
        return repr((outcome, election.cause_label))
    other_node = None if diagnosis.node == election.old_leader else diagnosis.node
    return repr((outcome, election.cause_label, diagnosis.causes, other_node))


def _listed_as(fault: Fault, listed_faults: Sequence[Fault], max_delay_s: float = _MAX_EFFECT_DELAY_S) -> Fault | None:
    for listed in reversed(listed_faults):
        is_alike = (listed.kind, listed.node) == (fault.kind, fault.node)
        if is_alike and -_SIMULTANEOUS_S <= fault.at - listed.at <= max_delay_s:
            return listed
    return None


def _start_after_its_fault(outage: Outage, listed_faults: Sequence[Fault]) -> float:
    """Return the outage's start, or its fault's time if that is later only by the error of the measurement."""
    fault = None if outage.fault is None else _listed_as(outage.fault, listed_faults)
    if fault is not None and 0 < fault.at - outage.start <= outage.uncertainty_s:
        return fault.at
    return outage.start


def election_cost_s(election: Election) -> float:
    """Return the longer of the election and its write downtime. One without a winner never ended."""
    if election.new_leader is None:
        return inf
    return max(election.without_writes_s or 0.0, times_of(election).serving_s or 0.0)


def open_election_incident(election: Election, name_of: NodeNames) -> Incident:
    at = election.origin + (election.lost_s or 0.0)
    return Incident(at, IncidentKind.ELECTION, open_election_text(election, name_of), inf, election.fault)


def _election_incidents(election: Election, occurrence: float, name_of: NodeNames) -> Iterator[Incident]:
    if election.lost_s is not None and not (election.is_restart or election.is_loss_presumed):
        what = "is not seen to lead" if is_only_stall(election) else "is no longer the leader"
        text = f"{name_of(election.old_leader)} {what}"
        yield Incident(election.origin + election.lost_s, IncidentKind.LEADER_LOST, text, occurrence=occurrence)
    text = election_text(election, name_of)
    if election.fault is not None and not election.events:
        text = election_outcome_text(election, name_of)  # the fault has a line of its own
    yield Incident(
        shown_elected_at(election),
        IncidentKind.ELECTION,
        text,
        election_cost_s(election),
        election.fault,
        occurrence=occurrence,
        likeness=election_likeness(election),
    )
    if election.stuck_writes and not election.has_others_stall:
        resumed_at = election.origin + (election.first_write_s or 0.0)
        yield Incident(resumed_at, IncidentKind.OTHER, stalled_writes_text(election, name_of), occurrence=occurrence)


def _downtime_event_text(event: Sequence[Outage], of_longest: str) -> str:
    if len(event) == 1:
        return of_longest
    return f"slow writes for {event[-1].end - event[0].start:.1f} s, with {len(event)} gaps; the longest: {of_longest}"
