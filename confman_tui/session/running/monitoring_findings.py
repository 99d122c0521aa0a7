"""The findings on a run that come from monitoring the cluster, and not from the history of its operations."""

from confman_tui.checks.alarms import alarms_finding
from confman_tui.checks.coming_outages import coming_outage_findings
from confman_tui.checks.end_state import (
    absences_finding,
    as_of_run_end,
    end_state_finding,
    member_problems,
    with_beginnings,
)
from confman_tui.checks.observed import unobserved_finding
from confman_tui.checks.restarts import restarts_finding
from confman_tui.checks.run_history import RunHistory
from confman_tui.cluster.downtime.part_lists import fitted
from confman_tui.cluster.unobserved import Blindness
from confman_tui.faults.report import late_recoveries_finding, with_unproven_recoveries
from confman_tui.findings.finding import Finding
from confman_tui.findings.statement import Statement
from confman_tui.results.disruptions import Outage
from confman_tui.results.timeline.excused_failures import AFTERMATH_S
from confman_tui.results.timeline.long_outages import long_outage_finding
from confman_tui.results.timeline.node_times import unexplained_absences
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.running.failure_rule import finding_on_failed_requests, finding_on_waiting_users
from confman_tui.session.running.resumption import with_end_of_last_outage
from confman_tui.session.saving.run_result import recoveries_of
from confman_tui.session.saving.scenario_run import ScenarioRun


def unexplained_member_problems(
    cluster: ClusterConnection, run: ScenarioRun, load_started_at: float, *, had_faults: bool = False
) -> list[Statement]:
    """Return a statement for each current problem of a member, except problems from injected faults."""
    view = cluster.monitor.view
    unrecovered = cluster.incidents.fault_tracker.log.unrecovered()
    faulted_nodes: set[str] = set()
    for cycle in (*unrecovered, *run.faults.cycles):
        if not cycle.no_effect_reason:
            faulted_nodes.update(cycle.fault.nodes)
    health = cluster.monitor.health.tracker.assess(view)
    is_disturbed = had_faults or bool(unrecovered)
    return list(member_problems(health, view, load_started_at, faulted_nodes, disturbed=is_disturbed))


def findings_on_cluster(run: ScenarioRun, history: RunHistory, members: list[Statement]) -> list[Finding]:
    """Return the findings on faults, absent nodes, downtime, failed requests and what was not observed.

    ``members`` are the `unexplained_member_problems` at the end of the load and after the checks."""
    assert run.outcome is not None
    of_nodes = filter(None, _findings_on_nodes(run, history.started, history.ended, run.clock(), members))
    recoveries = recoveries_of(run)
    at_run_end = (with_unproven_recoveries(as_of_run_end(finding), recoveries) for finding in of_nodes)
    findings = with_end_of_last_outage(at_run_end, run, history.ended)
    of_load = (
        _observation_finding(run.cluster, run, history),
        _long_outage_finding(run, history.ended, run.cluster.monitor.facts.usual_election_s),
        finding_on_failed_requests(run, run.outcome),
        finding_on_waiting_users(run, run.outcome),
        restarts_finding(run.timeline.watched.restarts),
    )
    findings.extend(filter(None, of_load))
    monitor = run.cluster.monitor
    findings += coming_outage_findings(monitor.health.tracker.assess(monitor.view).findings)
    return findings


def _findings_on_nodes(
    run: ScenarioRun, started: float, ended: float, now: float, members: list[Statement]
) -> list[Finding | None]:
    run.timeline.extend_to(now)
    end_state = _end_state_finding(run, ended, members)
    absences = unexplained_absences(run.timeline, started, now, run.faults.periods_affecting)
    relapses, other_absences = run.faults.relapses_among(absences)
    of_faults = run.faults.finding(run.timeline.elections, relapses)
    if run.has_made_no_progress:
        # The progress check has ended the run. Its finding already explains the unfinished faults, the absent nodes and
        # the missing writes.
        return [alarms_finding(run.timeline.watched.health)]
    return [
        of_faults,
        late_recoveries_finding(run.faults.cycles, ended),
        alarms_finding(run.timeline.watched.health),
        end_state and with_beginnings(end_state, run.timeline.watched.health),
        absences_finding(other_absences, end_state),
    ]


def _end_state_finding(run: ScenarioRun, ended: float, members: list[Statement]) -> Finding | None:
    """Return what was still wrong when the load ended: nodes that were away, or writes that had not resumed. The latter
    is only a warning if this program caused it (``is_ours``), by a fault or by overloading the cluster."""
    down = run.faults.unexplained_down_nodes()
    unresponsive = run.faults.unresponsive_nodes
    returning_errors = run.faults.nodes_returning_errors
    open_outage = next((outage for outage in run.outages if outage.outlasts(ended)), None)
    if open_outage is None:
        return end_state_finding(down, 0.0, members, unresponsive=unresponsive, returning_errors=returning_errors)
    return end_state_finding(
        down,
        _observed_seconds(run, open_outage, ended),
        members,
        reason=open_outage.reason,
        parts=fitted(open_outage.parts, ended - open_outage.start),
        is_ours=_follows_fault(run, open_outage, ended) or _is_overload(run, open_outage),
        unresponsive=unresponsive,
        returning_errors=returning_errors,
    )


def _observed_seconds(run: ScenarioRun, outage: Outage, ended: float) -> float:
    """Return the outage's length until ``ended``, without the time in which this program could not see it."""
    gaps = run.timeline.unobserved(outage.start, ended)
    unpolled_s = sum(gap.seconds - gap.asleep_s for gap in gaps if gap.cause is Blindness.NOT_POLLED)
    return ended - outage.start - max(outage.unobserved_s, unpolled_s)


def _follows_fault(run: ScenarioRun, outage: Outage, ended: float) -> bool:
    """Return whether the outage began during one of our faults, or shortly after it was undone."""
    return any(
        since < ended and not outage.began_before(since) and outage.start < until + AFTERMATH_S
        for since, until in run.faults.periods()
    )


def _observation_finding(cluster: ClusterConnection, run: ScenarioRun, history: RunHistory) -> Finding | None:
    period = (history.started, history.ended)
    of_processes = [cluster.node_reader.gaps_between(*period), *run.gaps_of_parts(*period)]
    intervals = run.standstills.added_to(run.unobserved_between(*period), *period)
    return unobserved_finding(intervals, history.ended - history.started, of_processes)


def _long_outage_finding(run: ScenarioRun, ended: float, usual_election_s: float) -> Finding | None:
    """Check the downtime that ended during the load, except where a capacity search has overloaded the leader."""
    if run.has_made_no_progress:
        return None
    outages = [outage for outage in run.outages if not (outage.outlasts(ended) or _is_overload(run, outage))]
    return long_outage_finding(run.timeline, outages, run.faults.periods(), usual_election_s)


def _is_overload(run: ScenarioRun, outage: Outage) -> bool:
    """Return whether the run is a trial of a capacity search, which overloads the cluster on purpose, and the outage is
    not known to be due to a missing leader."""
    return run.is_trial and (outage.reason is None or outage.reason.had_leader)
