"""The finding on what happened to the cluster outside any run. It belongs to the command, and is only a note."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import inf
from operator import itemgetter

from confman_tui.cluster.elections import Election, Fault
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Statement, StatementKind, Value
from confman_tui.results.disruptions import Outage
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.run_timeline import RunTimeline, elected_at

CHECK = "between runs"
_MAX_LISTED = 10


def between_runs_finding(timeline: RunTimeline, runs: Sequence[ScenarioResult], now: float) -> Finding | None:
    """Return the latest elections, write downtime and recoveries that none of the runs has; None without any."""
    incidents = [statement for _, statement in sorted(_incidents(timeline, runs, now), key=itemgetter(0))]
    if len(incidents) > _MAX_LISTED:
        earlier = Statement.of(StatementKind.MORE_INCIDENTS, count=len(incidents) - _MAX_LISTED)
        incidents = [*incidents[-_MAX_LISTED:], earlier]
    return Finding(CHECK, FindingStatus.WARNING, statements=tuple(incidents)) if incidents else None


def _incidents(timeline: RunTimeline, runs: Sequence[ScenarioResult], now: float) -> Iterator[tuple[float, Statement]]:
    """Yield (time, statement) of each incident."""
    elections = _elections_outside(timeline, runs)
    for election, new_leader in elections:
        yield election.origin, _election_statement(election, new_leader)
    for outage in timeline.outages(-inf, inf, now):
        is_of_election = any(_overlaps(outage, election) for election, _ in elections)
        if not (is_of_election or any(_is_in_run(outage, run) for run in runs)):
            yield outage.start, _outage_statement(outage)
    known_recoveries = {(recovery.node, recovery.at) for run in runs for recovery in run.returns}
    for recovery in timeline.recoveries:
        if (recovery.node, recovery.at) not in known_recoveries and recovery.total_s is not None:
            yield recovery.at, Statement.of(StatementKind.RECOVERY, recovery.node, seconds=recovery.total_s)


def _elections_outside(timeline: RunTimeline, runs: Sequence[ScenarioResult]) -> list[tuple[Election, str]]:
    """Return each change of leader that none of the runs has, with its new leader."""
    known_origins = {election.origin for run in runs for election in run.elections}
    return [
        (election, election.new_leader)
        for election in timeline.elections
        if election.new_leader is not None and not election.stalled and election.origin not in known_origins
    ]


def _overlaps(outage: Outage, election: Election) -> bool:
    return outage.start < elected_at(election) and election.origin < outage.end


def _outage_statement(outage: Outage) -> Statement:
    values: dict[str, Value] = {
        "downtime_s": outage.seconds,
        "uncertainty_s": outage.uncertainty_s,
        "is_lasting": int(outage.lasting),
        "cause": outage.reason.text if outage.reason is not None else "",
    }
    return _statement(StatementKind.OUTAGE, (), outage.fault, values)


def _is_in_run(outage: Outage, run: ScenarioResult) -> bool:
    return outage.start < run.outcome.ended and run.outcome.first_request_at(run.warmup_s) < outage.latest_end


def _election_statement(election: Election, new_leader: str) -> Statement:
    values: dict[str, Value] = {
        "term": election.term_after,
        "downtime_s": election.without_writes_s,
        "uncertainty_s": election.write_uncertainty_s,
        "is_lasting": 0,
        "cause": election.cause.text if election.cause is not None else "",
    }
    return _statement(StatementKind.ELECTION, (new_leader,), election.fault, values)


def _statement(kind: StatementKind, nodes: tuple[str, ...], fault: Fault | None, values: dict[str, Value]) -> Statement:
    if fault is None:
        return Statement(kind, nodes, {**values, "fault": None})
    return Statement(kind, (*nodes, fault.node), {**values, "fault": str(fault.kind), "by": fault.by})
