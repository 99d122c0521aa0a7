"""The findings on what happened to the cluster outside any run, such as an election between two scenarios.

The cluster is monitored for as long as the command lasts, and the ``timeline`` here covers all that time. An incident
that a run has in its own result is left out. The others become findings of the command as a whole.
"""

from collections.abc import Iterator, Sequence
from math import inf
from operator import itemgetter

from msgspec import structs

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.restarts.model import restart_text
from confman_tui.core.periods import Period
from confman_tui.core.text.numbers import counted, in_brackets
from confman_tui.elections.election import Election
from confman_tui.findings.advice import Advice
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.results.disruptions import Outage
from confman_tui.results.model import ScenarioResult
from confman_tui.results.number import duration, format_number
from confman_tui.results.timeline.long_outages import CHECK as LONG_OUTAGE
from confman_tui.results.timeline.long_outages import long_downtime
from confman_tui.results.timeline.run_timeline import RunTimeline, elected_at
from confman_tui.settings.faults.kinds import FaultKind

CHECK = "between runs"
_MAX_LISTED = 10


class IncidentBetweenRuns(Statement, frozen=True, kw_only=True):
    downtime_s: float | None
    uncertainty_s: float
    is_lasting: bool
    cause: str
    fault: FaultKind | None
    """The injected fault that caused it. Its node is the statement's last one."""
    by: str | None = None


class OutageBetweenRuns(IncidentBetweenRuns, frozen=True):
    kind = "outage"
    usual_advice = Advice("between runs")

    def sentence(self, names: NodeNames) -> str:
        return _downtime_text(self) + in_brackets(_cause_text(self, names))


class ElectionBetweenRuns(IncidentBetweenRuns, frozen=True):
    """Its first node is the new leader."""

    kind = "election"
    usual_advice = Advice("between runs")
    term: int | None

    def sentence(self, names: NodeNames) -> str:
        term = "" if self.term is None else f" in term {self.term}"
        parts = (_downtime_text(self), _cause_text(self, names))
        return f"{names(self.nodes[0])} was elected{term}{in_brackets(', '.join(filter(None, parts)))}"

    def summary_text(self, names: NodeNames) -> str:
        """Return a text such as ``kill node-3 → node-2, term 3, write downtime 1.01 ± 0.06 s``."""
        cause = f"{self.fault} {names(self.nodes[-1])}" if self.fault else self.cause
        term = "" if self.term is None else f"term {self.term}"
        return ", ".join(filter(None, (f"{cause or 'election'} → {names(self.nodes[0])}", term, _downtime_text(self))))


class RecoveryBetweenRuns(Statement, frozen=True):
    kind = "recovery"
    usual_advice = Advice("between runs")
    seconds: float
    has_caught_up: bool = True
    """Whether the node was seen to catch up, and not only to follow the leader."""

    def sentence(self, names: NodeNames) -> str:
        what = "recovered" if self.has_caught_up else "followed the leader again"
        return f"{self.nodes_text(names)} {what} after {self.seconds:.2f} s"


class RestartBetweenRuns(Statement, frozen=True):
    kind = "restart"
    usual_advice = Advice("between runs")
    away_s: float

    def sentence(self, names: NodeNames) -> str:
        return restart_text(self.away_s)


class OtherIncidents(Statement, frozen=True):
    kind = "other_incidents"
    usual_advice = Advice("between runs")
    count: int

    def sentence(self, names: NodeNames) -> str:
        return f"and {counted(self.count, 'other event')}"


def _downtime_text(found: IncidentBetweenRuns) -> str:
    if found.downtime_s is None:
        return ""
    downtime = duration(found.downtime_s, found.uncertainty_s, unfinished=found.is_lasting)
    return f"write downtime {format_number(downtime)}"


def _cause_text(found: IncidentBetweenRuns, names: NodeNames) -> str:
    return f"{found.fault} {names(found.nodes[-1])} ({found.by})" if found.fault else found.cause


def between_runs_finding(timeline: RunTimeline, runs: Sequence[ScenarioResult], now: float) -> Finding | None:
    """Return a warning that lists the elections, restarts, write downtime and recoveries outside the runs, if any."""
    incidents = [statement for _, statement in sorted(_incidents(timeline, runs, now), key=itemgetter(0))]
    if not incidents:
        return None
    return Finding.of_check(CHECK, FindingStatus.WARNING, *_shortened(incidents))


def _shortened(incidents: list[Statement]) -> list[Statement]:
    """Cut a long list, keeping its order. Drop the recoveries first, then the incidents with the least downtime."""
    if len(incidents) > _MAX_LISTED:
        incidents = [incident for incident in incidents if not isinstance(incident, RecoveryBetweenRuns)] or incidents
    if len(incidents) <= _MAX_LISTED:
        return incidents
    indexes_worst_last = sorted(range(len(incidents)), key=lambda index: _downtime_s(incidents[index]))
    kept = [incidents[index] for index in sorted(indexes_worst_last[-_MAX_LISTED:])]
    kept.append(OtherIncidents(count=len(incidents) - _MAX_LISTED))
    return kept


def long_downtime_between_runs(
    timeline: RunTimeline, runs: Sequence[ScenarioResult], now: float, faults: Sequence[Period], usual_election_s: float
) -> Finding | None:
    """Return a warning if write downtime outside the runs lasted longer than an election usually takes. The periods of
    the ``faults`` that this program injected don't count towards that length."""
    outages = (
        outage for outage in timeline.outages(-inf, inf, now) if not any(_is_in_run(outage, run) for run in runs)
    )
    statement = long_downtime(outages, timeline.watched, faults, usual_election_s, is_between_runs=True)
    return None if statement is None else Finding.of_check(LONG_OUTAGE, FindingStatus.WARNING, statement)


def _downtime_s(incident: Statement) -> float:
    return (incident.downtime_s or 0.0) if isinstance(incident, IncidentBetweenRuns) else 0.0


def _incidents(timeline: RunTimeline, runs: Sequence[ScenarioResult], now: float) -> Iterator[tuple[float, Statement]]:
    """Yield (time, statement) of each incident."""
    for restart in timeline.watched.restarts:
        if restart.is_between_runs:
            yield restart.down_at, RestartBetweenRuns(away_s=restart.away_s)
    elections = _elections_outside(timeline, runs)
    for election, new_leader in elections:
        yield election.origin, _election_statement(election, new_leader)
    for outage in timeline.outages(-inf, inf, now):
        is_listed_with_election = any(
            _overlaps(outage, election) and not _began_during_downtime(election) for election, _ in elections
        )
        if not (is_listed_with_election or any(_is_in_run(outage, run) for run in runs)):
            yield outage.start, _outage_statement(outage)
    known_recoveries: set[tuple[str, float]] = set()
    for run in runs:
        known_recoveries.update((recovery.node, recovery.at) for recovery in run.returns)
    for recovery in timeline.recoveries:
        if (recovery.node, recovery.at) not in known_recoveries and recovery.total_s is not None:
            has_caught_up = recovery.caught_up_s is not None
            yield recovery.at, RecoveryBetweenRuns(recovery.total_s, has_caught_up, nodes=(recovery.node,))


def _elections_outside(timeline: RunTimeline, runs: Sequence[ScenarioResult]) -> list[tuple[Election, str]]:
    """Return each change of leader outside the runs, with its new leader, unless it is part of a restart."""
    known_origins: set[float] = set()
    for run in runs:
        known_origins.update(election.origin for election in run.elections)
    outside = []
    for election in timeline.elections:
        if election.new_leader is None or election.stalled or election.origin in known_origins:
            continue
        if not (election.is_restart or timeline.is_part_of_restart_between_runs(election)):
            outside.append((election, election.new_leader))
    return outside


def _began_during_downtime(election: Election) -> bool:
    """Return whether writes were already down when the election began. That downtime is listed as an outage of its own,
    and not as the election's."""
    return bool(election.earlier_downtime_s)


def _overlaps(outage: Outage, election: Election) -> bool:
    return outage.start < elected_at(election) and election.origin < outage.end


def _outage_statement(outage: Outage) -> Statement:
    statement = OutageBetweenRuns(
        downtime_s=outage.seconds,
        uncertainty_s=outage.uncertainty_s,
        is_lasting=outage.is_lower_bound,
        cause=outage.why,
        fault=None,
    )
    return _with_fault(statement, outage.fault)


def _is_in_run(outage: Outage, run: ScenarioResult) -> bool:
    """Return whether the outage belongs to the run.

    A run sends requests until ``stopped_at``, and then waits for the last responses until ``ended``. An outage belongs
    to it if it overlaps the sending, or if it begins during that wait and does not outlast it.
    """
    outcome = run.outcome
    if outage.start >= outcome.stopped_at:
        return outage.start < outcome.ended and not outage.outlasts(outcome.ended)
    return outcome.first_request_at(run.warmup_s) < outage.latest_end


def _election_statement(election: Election, new_leader: str) -> Statement:
    statement = ElectionBetweenRuns(
        nodes=(new_leader,),
        term=election.term_after,
        downtime_s=None if _began_during_downtime(election) else election.without_writes_s,
        uncertainty_s=election.write_uncertainty_s,
        is_lasting=False,
        cause=election.cause_label if election.cause is not None else "",
        fault=None,
    )
    return _with_fault(statement, election.fault)


def _with_fault(incident: IncidentBetweenRuns, fault: Fault | None) -> Statement:
    if fault is None:
        return incident
    return structs.replace(incident, nodes=(*incident.nodes, fault.node), fault=fault.kind, by=fault.by)
