"""Finishes a run or drill after its load: verifies the writes, runs the checks and builds the result."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from confman_tui.checks.alarms import alarms_finding
from confman_tui.checks.claim import have_keys_expired, without_accusations
from confman_tui.checks.crashes import crashes_finding
from confman_tui.checks.data_location import data_location_finding
from confman_tui.checks.diverged_nodes import nodes_found_right, nodes_found_to_differ
from confman_tui.checks.end_state import (
    absences_finding,
    as_of_run_end,
    end_state_finding,
    gray_failures,
    member_problems,
)
from confman_tui.checks.failed_requests import AFTERMATH_S, failed_requests_finding
from confman_tui.checks.node_errors import repeated_errors_finding
from confman_tui.checks.observed import ProcessGaps, unobserved_finding
from confman_tui.checks.reads.finding import check_reads, read_promise
from confman_tui.checks.registry import run_checks
from confman_tui.checks.restarts import restarts_finding
from confman_tui.checks.run_history import RunHistory
from confman_tui.cluster.downtime.part_lists import fitted
from confman_tui.cluster.restarts.detector import EVIDENCE_WAIT_S
from confman_tui.cluster.unobserved import Blindness, own_stalls_among
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.faults.report import late_recoveries_finding
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.log import OperationLog
from confman_tui.history.statement import Statement
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.plan import RunPlan
from confman_tui.results.disruptions import Outage
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.frequent_elections import frequent_elections_finding
from confman_tui.results.timeline.long_outages import long_outage_finding
from confman_tui.results.timeline.node_times import unexplained_absences
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.cluster_access.dataset import Dataset
from confman_tui.session.events import CheckEnded, Phase
from confman_tui.session.running.failure_details import with_failure_details
from confman_tui.session.running.fault_scheduler import wait_for_recovery
from confman_tui.session.running.locustfiles import finding_on_locustfile
from confman_tui.session.running.progress_check.monitor import ProgressMonitor
from confman_tui.session.running.read_back.claim_check import ClaimCheck
from confman_tui.session.running.read_back.sources import RunReadBack
from confman_tui.session.running.resumption import wait_for_writes_to_resume, with_end_of_last_outage
from confman_tui.session.running.seeded_keys import seeds_to_read_back
from confman_tui.session.running.write_check import read_counters_back, verify_run
from confman_tui.session.saving.run_nodes import written_bytes_of
from confman_tui.session.saving.run_recorder import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.session.watch.unlisted_members import UnlistedMembers
from confman_tui.storage.files.history_file import save_history, truncation_finding
from confman_tui.storage.files.output_folder import ResultsError, reporting_errors

_TERM_WAIT_S = 2.0
"""How long to wait, after a time without polls, for the term that tells whether that time hid an election."""


async def verify_and_build_result(
    session: Session, run: ScenarioRun, *, open_ended: bool = False, progress: ProgressMonitor | None = None
) -> ScenarioResult:
    """Close the run's history, read its writes back, run the checks, and return the result. ``open_ended`` means that
    the run has no duration. Such a run counts as stopped early only if the user stopped it."""
    cluster, outcome = session.cluster, run.outcome
    assert outcome is not None
    cluster.monitor.downtime.record_end_of_load(outcome.ended)
    members = _member_problems(cluster, run, outcome.started, had_faults=bool(run.faults.cycles))
    has_registers = await cluster.read_check.stop()
    if run.streams.kinds_text:
        session.report_phase(Phase.VERIFYING, run.streams.kinds_text)
        with session.final_checks.bounded_step():
            await run.streams.finish(session.stops.verification, session.settings.wait_s)
    cluster.monitor.drain_writes()
    log, started = cluster.monitor.stop_recording(), outcome.first_request_at(run.plan.warmup_s)
    _note_what_was_written(cluster.dataset, run.plan, outcome, log)
    await _wait_for_cluster(session, run, log, progress)
    history = _history_of(run, cluster, log, outcome)
    log.extend(seeds := await seeds_to_read_back(session, run, history))
    read_back = RunReadBack(session, outcome)
    read_back.patience.end_recovery_of(() if run.progress is None else run.progress.nodes_out_of_time)
    claim = ClaimCheck(session, run, started, read_back)
    # if the checks were stopped, this returns at once and reports that the writes were not checked
    verification = (
        await verify_run(session, run, history, read_back, claim) if run.plan.write_share > 0 or seeds else None
    )
    if seeds and verification is not None and not verification.inconclusive:
        cluster.dataset.note_seeds_checked(outcome.ended)
    if verification is not None and verification.passed:
        add_run = cluster.dataset.run_writes.add_run
        await session.final_checks.compute(add_run, log, run.plan.namespaces, run.plan.payload_bytes)
    await read_counters_back(session, run, log, read_back)
    findings = await session.final_checks.compute(run_checks, history)
    if not session.stops.verification.is_set():
        await UnlistedMembers().check(cluster)
        await cluster.monitor.wait_for_conclusive_health(session.stops.verification.is_set)
    members += _member_problems(cluster, run, outcome.started) + run.faults.left_down_before()
    if not (run.faults.cycles or cluster.incidents.fault_tracker.log.unrecovered()):
        members += gray_failures(run.timeline.watched.health)
    await _wait_for_evidence_of_restart(session)
    await wait_for_writes_to_resume(session, run, outcome.ended)
    await _conclude_observation(session)
    await run.record_downtime(session.stops.verification)
    of_cluster = filter(None, _cluster_findings(run, started, outcome.ended, session.clock(), members))
    findings += with_end_of_last_outage(map(as_of_run_end, of_cluster), run, outcome.ended)
    findings += filter(None, [_observation_finding(cluster, run, history)])
    history = replace(history, observer_gaps=own_stalls_among(run.timeline.unobserved(started, session.clock())))
    findings += filter(None, [_long_outage_finding(run, outcome.ended, cluster.monitor.facts.usual_election_s)])
    findings += filter(None, [failed_requests_finding(run.unexplained_failures(), outcome.requests)])
    findings += filter(None, [restarts_finding(run.timeline.watched.restarts)])
    findings += [finding_on_locustfile(run, outcome)] if run.plan.workload.locustfile else []
    reads = None
    if has_registers:
        promise = read_promise(cluster.system.facts, cluster.found.access.consistency, demo=cluster.is_imitation)
        strict = session.settings.check_reads == "strict"
        reads, finding = await session.final_checks.compute(check_reads, history, strict=strict, promise=promise)
        findings.append(finding)
    findings += await _save_history(session, run, history)
    findings += await _conclude_local_nodes(session, run, started)
    findings += filter(None, [repeated_errors_finding(run.timeline.watched.health)])
    cluster.incidents.update_election_events()
    findings += filter(None, [frequent_elections_finding(run.timeline.elections, run.faults.periods())])
    if await claim.excuses(findings):
        findings = without_accusations(findings, expired=have_keys_expired(run.findings))
        reads = None
    for finding in findings:
        session.emit(CheckEnded(run.name, finding))
    run.findings += findings
    cluster.monitor.health.record_data_check(
        cluster.monitor.view,
        right=nodes_found_right(verification, cluster.monitor.view.readable),
        differing=nodes_found_to_differ(verification, run.findings),
    )
    result = run.build_result(
        verification,
        cluster.dataset.registry_files,
        reads_verdict=reads,
        written_bytes=written_bytes_of(run.plan, outcome, log, verification),
        planned_stop=open_ended and not session.stops.activity.is_set(),
        # quitting the dashboard stops a run as its key does
        interrupted=session.was_ended_by_user and not session.interactive,
    )
    return await with_failure_details(session, run, result)


async def _wait_for_cluster(
    session: Session, run: ScenarioRun, log: OperationLog, progress: ProgressMonitor | None
) -> None:
    """Finish the progress check, if the run has one, and let the nodes recover from their faults."""
    with session.final_checks.bounded_step():
        if progress is not None and (finding := await progress.conclude(log)) is not None:
            run.findings.append(finding)
            session.emit(CheckEnded(run.name, finding))
        if progress is None or not progress.tracker.has_ended:
            await wait_for_recovery(session)


async def _wait_for_evidence_of_restart(session: Session) -> None:
    """If all nodes have only just returned, wait until it is known whether they are new."""
    cluster = session.cluster
    restarts = cluster.incidents.restarts
    with session.final_checks.bounded_step():
        await cluster.monitor.wait_for(
            lambda view: not restarts.is_undecided or not view.responding or session.stops.verification.is_set(),
            EVIDENCE_WAIT_S,
        )


async def _conclude_observation(session: Session) -> None:
    monitor = session.cluster.monitor
    monitor.conclude_observation()
    terms = monitor.observation.missed_terms
    with session.final_checks.bounded_step():
        await monitor.wait_for(lambda view: not terms.awaits_term or session.stops.verification.is_set(), _TERM_WAIT_S)


async def _save_history(session: Session, run: ScenarioRun, history: RunHistory) -> list[Finding]:
    """Save the history in the run's folder, and return a finding if it was too long for that."""
    folder = run.folder
    try:
        if folder is not None and not await session.final_checks.compute(save_history, folder.path, history):
            return [truncation_finding(FindingStatus.WARNING)]
    except ResultsError as error:
        run.report_write_error(str(error))
    return []


def _history_of(run: ScenarioRun, cluster: ClusterConnection, log: OperationLog, outcome: RunOutcome) -> RunHistory:
    started = outcome.first_request_at(run.plan.warmup_s)
    return RunHistory(
        log,
        tuple(cluster.incidents.faults),
        started,
        outcome.ended,
        run.plan.access.system,
        leaders_lost=[(election.origin, election.old_leader or "") for election in run.timeline.elections],
        rival_claims=cluster.incidents.leader_claims.rivals_since(started),
        # the writes that a lost worker never reported would look like values that nobody wrote
        checks_values=run.plan.check_values != "off" and not outcome.invalid,
        stream_gaps=run.streams.gaps.between(started, outcome.ended),
    )


async def _conclude_local_nodes(session: Session, run: ScenarioRun, started: float) -> list[Finding]:
    """Save the nodes' logs, and return the findings on the crashes and the disk of demo or launched nodes."""
    monitor = session.cluster.node_monitor
    await (monitor or session.cluster.node_reader).read_now()
    run.nodes.close()
    if run.folder is not None:
        with reporting_errors(run.report_write_error):
            await asyncio.to_thread(run.nodes.save_log, run.folder.path, started)
    if monitor is None:
        return []
    is_tested = session.settings.launch_spec is not None or session.settings.no_quorum_guard
    as_trial = session.settings.as_trial
    ended = monitor.crashes_since(run.nodes.began)
    crashes = crashes_finding(ended, len(session.cluster.nodes), launched=is_tested, as_trial=as_trial)
    full_disk = monitor.disk_finding(run.nodes.began, as_trial=as_trial)
    return list(filter(None, [full_disk, crashes, data_location_finding(session.cluster.file_system)]))


def _note_what_was_written(dataset: Dataset, plan: RunPlan, outcome: RunOutcome, log: OperationLog) -> None:
    if plan.workload.locustfile and outcome.writes_ok + outcome.writes_failed:
        dataset.maybe_overwritten = True
    dataset.permanent_space.add_run(plan, log.read_back_write_count() - log.read_back_write_count(PROBE_NAMESPACE))


def _member_problems(
    cluster: ClusterConnection, run: ScenarioRun, load_started_at: float, *, had_faults: bool = False
) -> list[Statement]:
    """Return a statement for each current problem of a member, except problems from injected faults."""
    view, unrecovered = cluster.monitor.view, cluster.incidents.fault_tracker.log.unrecovered()
    faulted = {
        node for cycle in (*unrecovered, *run.faults.cycles) if not cycle.no_effect_reason for node in cycle.fault.nodes
    }
    health = cluster.monitor.health.tracker.assess(view)
    return list(member_problems(health, view, load_started_at, faulted, disturbed=had_faults or bool(unrecovered)))


def _cluster_findings(
    run: ScenarioRun, started: float, ended: float, now: float, members: list[Statement]
) -> list[Finding | None]:
    """Return the findings that come from monitoring the cluster rather than from the operations."""
    run.timeline.extend_to(now)
    end_state = _end_state_finding(run, ended, members)
    absences = unexplained_absences(run.timeline, started, now, run.faults.periods_affecting)
    relapses, others = run.faults.relapses_among(absences)
    of_faults = run.faults.finding(run.timeline.elections, relapses)
    if run.has_made_no_progress:  # that finding says why the schedule, the nodes and the writes did not go on
        return [alarms_finding(run.timeline.watched.health)]
    return [
        of_faults,
        late_recoveries_finding(run.faults.cycles, ended),
        alarms_finding(run.timeline.watched.health),
        end_state,
        absences_finding(others, end_state),
    ]


def _observation_finding(cluster: ClusterConnection, run: ScenarioRun, history: RunHistory) -> Finding | None:
    period = (history.started, history.ended)
    of_streams = ProcessGaps(f"the {run.streams.kinds_text}", history.stream_gaps)
    of_processes = [cluster.node_reader.gaps_between(*period), of_streams]
    intervals = run.standstills.added_to(run.unobserved_between(*period), *period)
    return unobserved_finding(intervals, history.ended - history.started, of_processes)


def _long_outage_finding(run: ScenarioRun, ended: float, usual_election_s: float) -> Finding | None:
    """Check the downtime that ended during the load, except where a capacity search has overloaded the leader."""
    if run.has_made_no_progress:
        return None
    outages = [outage for outage in run.outages if not (outage.outlasts(ended) or _is_overload(run, outage))]
    return long_outage_finding(run.timeline, outages, run.faults.periods(), usual_election_s)


def _is_overload(run: ScenarioRun, outage: Outage) -> bool:
    # A capacity search overloads the cluster on purpose.
    return run.is_trial and (outage.reason is None or outage.reason.had_leader)


def _end_state_finding(run: ScenarioRun, ended: float, members: list[Statement]) -> Finding | None:
    down = run.faults.unexplained_down_nodes()
    unresponsive = run.faults.unresponsive_nodes
    returning_errors = run.faults.nodes_returning_errors
    last = next((outage for outage in run.outages if outage.outlasts(ended)), None)
    if last is None:
        return end_state_finding(down, 0.0, members, unresponsive=unresponsive, returning_errors=returning_errors)
    unpolled = [one for one in run.timeline.unobserved(last.start, ended) if one.cause is Blindness.NOT_POLLED]
    seconds = ended - last.start - max(last.unobserved_s, sum(one.seconds - one.asleep_s for one in unpolled))
    faulted = any(
        since < ended and not last.began_before(since) and last.start < until + AFTERMATH_S
        for since, until in run.faults.periods()
    )
    return end_state_finding(
        down,
        seconds,
        members,
        reason=last.reason,
        parts=fitted(last.parts, ended - last.start),
        is_ours=faulted or _is_overload(run, last),
        unresponsive=unresponsive,
        returning_errors=returning_errors,
    )
