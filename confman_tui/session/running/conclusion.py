"""Finishes a run or drill after its load: verifies the writes, runs the checks and builds the result.

The order of the steps matters. The nodes get time to recover from their faults before anything is read back, and the
cluster's state is judged only after the read-back, so that what the polls see meanwhile counts too.

A run has a *claim* on the keys that it works with. The `ClaimCheck` finds out whether that claim lasted, or whether
somebody else removed the keys, in which case their loss is not held against the cluster."""

import asyncio
from dataclasses import replace

from confman_tui.checks.claim import have_keys_expired, without_accusations
from confman_tui.checks.crashes import crashes_finding
from confman_tui.checks.data_location import data_location_finding
from confman_tui.checks.diverged_nodes import nodes_found_right, nodes_found_to_differ
from confman_tui.checks.end_state import gray_failures
from confman_tui.checks.node_errors import repeated_errors_finding
from confman_tui.checks.registry import run_checks
from confman_tui.checks.run_history import RunHistory
from confman_tui.cluster.restarts.detector import EVIDENCE_WAIT_S
from confman_tui.cluster.unobserved import own_stalls_among
from confman_tui.core.errors import ResultsError
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.history.log import OperationLog
from confman_tui.history.write_verdict import Verification
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.plan import RunPlan
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.frequent_elections import frequent_elections_finding
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.cluster_access.dataset import Dataset
from confman_tui.session.events import CheckEnded
from confman_tui.session.running.failure_details import with_failure_details
from confman_tui.session.running.fault_scheduler import wait_for_recovery
from confman_tui.session.running.load_source import load_source_of
from confman_tui.session.running.monitoring_findings import findings_on_cluster, unexplained_member_problems
from confman_tui.session.running.progress_check.monitor import ProgressMonitor
from confman_tui.session.running.read_back.claim_check import ClaimCheck
from confman_tui.session.running.read_back.sources import RunReadBack
from confman_tui.session.running.resumption import wait_for_writes_to_resume
from confman_tui.session.running.seeded_keys import seeds_to_read_back
from confman_tui.session.running.write_check import read_counters_back, verify_run
from confman_tui.session.saving.run_nodes import written_bytes_of
from confman_tui.session.saving.run_result import build_result
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.session.watch.unlisted_members import UnlistedMembers
from confman_tui.storage.files.history_file import save_history, truncation_finding
from confman_tui.storage.files.output_folder import reporting_errors

_TERM_WAIT_S = 2.0
"""How long to wait, after a time without polls, for the term that tells whether that time hid an election."""


async def verify_and_build_result(
    session: Session, run: ScenarioRun, *, open_ended: bool, progress: ProgressMonitor | None = None
) -> ScenarioResult:
    """Close the run's history, read its writes back, run the checks, and return the result. ``open_ended`` means that
    the run has no duration. Such a run counts as stopped early only if the user stopped it."""
    cluster = session.cluster
    outcome = run.outcome
    assert outcome is not None

    # Close the history.
    cluster.monitor.downtime.record_end_of_load(outcome.ended)
    members = unexplained_member_problems(cluster, run, outcome.started, had_faults=bool(run.faults.cycles))
    log = await _stop_recording(session, run)
    _note_what_was_written(cluster.dataset, run.plan, outcome, log)
    await _wait_for_cluster(session, run, log, progress)
    history = _history_of(run, cluster, log, outcome)

    # Read the data back, which adds to the history, and check that.
    verification, claim = await _read_back(session, run, history, log, outcome)
    findings = await session.final_checks.compute(run_checks, history)

    # Judge the cluster by what was monitored.
    members += await _member_problems_after_checks(session, run, outcome)
    await _wait_for_last_evidence(session, run, outcome)
    findings += findings_on_cluster(run, history, members)
    own_stalls = own_stalls_among(run.timeline.unobserved(history.started, session.clock()))
    history = replace(history, observer_gaps=own_stalls)
    for part in run.parts:
        findings += await part.findings(history)
    findings += await _save_history(session, run, history)
    findings += await _conclude_local_nodes(session, run, history.started)
    findings += _findings_from_logs(cluster, run)
    await session.final_checks.compute(run.snapshots.add_writes, log)

    # If somebody else has removed our keys, the cluster is not to blame for their loss.
    if await claim.excuses(findings):
        findings = without_accusations(findings, expired=have_keys_expired(run.findings))
        run.reads_verdict = None
    _report_findings(session, run, findings, verification)

    cluster.dataset.restore_seeded_key_list()
    result = build_result(
        run,
        verification,
        cluster.dataset.registry_files,
        written_bytes=written_bytes_of(run.plan, outcome, log, verification),
        planned_stop=open_ended and not session.stops.activity.is_set(),
        # quitting the dashboard stops a run as its key does
        interrupted=session.was_ended_by_user and not session.interactive,
    )
    return await with_failure_details(session, run, result)


async def _stop_recording(session: Session, run: ScenarioRun) -> OperationLog:
    """Wait for the last operations of the run's parts, and return the log of all the run's operations."""
    for part in reversed(run.parts):
        await part.stop()
    session.cluster.monitor.drain_writes()
    return session.cluster.monitor.stop_recording()


async def _read_back(
    session: Session, run: ScenarioRun, history: RunHistory, log: OperationLog, outcome: RunOutcome
) -> tuple[Verification | None, ClaimCheck]:
    """Read the written keys, any seeded keys that are due, and the counters from the nodes.

    Returns the verification (None if no key had to be read), and the check of whether the keys were still ours."""
    dataset = session.cluster.dataset
    seeds = await seeds_to_read_back(session, run, history)
    log.extend(seeds)
    read_back = RunReadBack(session, outcome)
    read_back.patience.end_recovery_of(() if run.progress is None else run.progress.nodes_out_of_time)
    claim = ClaimCheck(session, run, history.started, read_back)

    verification = None
    if run.plan.write_share > 0 or seeds:
        # if the checks were stopped, this returns at once and reports that the writes were not checked
        verification = await verify_run(session, run, history, read_back, claim)
    if verification is not None:
        if seeds and not verification.inconclusive:
            dataset.note_seeds_checked(outcome.ended, has_lost_some=verification.lost_seeded > 0)
        if verification.passed:
            add_run = dataset.run_writes.add_run
            await session.final_checks.compute(add_run, log, run.plan.namespaces, run.plan.payload_bytes)

    await read_counters_back(session, run, log, read_back)
    return verification, claim


async def _member_problems_after_checks(session: Session, run: ScenarioRun, outcome: RunOutcome) -> list[Statement]:
    """Wait until the members' health is known, and return their problems that this run's faults don't explain."""
    cluster = session.cluster
    if not session.stops.verification.is_set():
        await UnlistedMembers().check(cluster)
        await cluster.monitor.wait_for_conclusive_health(session.stops.verification.is_set)
    problems = unexplained_member_problems(cluster, run, outcome.started) + run.faults.left_down_before()
    had_faults = run.faults.cycles or cluster.incidents.fault_tracker.log.unrecovered()
    if not had_faults:
        problems += gray_failures(run.timeline.watched.health)
    return problems


async def _wait_for_last_evidence(session: Session, run: ScenarioRun, outcome: RunOutcome) -> None:
    """Wait for the end of a restart, an outage or a gap in the polls that is still open, and record the downtime."""
    await _wait_for_evidence_of_restart(session)
    await wait_for_writes_to_resume(session, run, outcome.ended)
    await _conclude_observation(session)
    await run.record_downtime(session.stops.verification)


def _findings_from_logs(cluster: ClusterConnection, run: ScenarioRun) -> list[Finding]:
    """Return the findings that need the last lines of the nodes' logs."""
    of_errors = repeated_errors_finding(run.timeline.watched.health)
    cluster.incidents.update_election_events()
    of_elections = frequent_elections_finding(run.timeline.elections, run.faults.periods())
    return list(filter(None, [of_errors, of_elections]))


def _report_findings(
    session: Session, run: ScenarioRun, findings: list[Finding], verification: Verification | None
) -> None:
    """Give the findings to the front end and the run, and tell the health monitor whose data is right."""
    for finding in findings:
        session.emit(CheckEnded(run.name, finding))
    run.findings += findings
    monitor = session.cluster.monitor
    # The seeded keys alone are older than what a node may have got wrong.
    of_writes = verification if verification is not None and verification.has_writes else None
    monitor.health.record_data_check(
        monitor.view,
        right=nodes_found_right(of_writes, monitor.view.readable),
        differing=nodes_found_to_differ(verification, run.findings),
    )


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
    """If all nodes were away and have only just returned, wait until it is known whether they were restarted."""
    cluster = session.cluster
    restarts = cluster.incidents.restarts
    with session.final_checks.bounded_step():
        await cluster.monitor.wait_for(
            lambda view: not restarts.is_undecided or not view.responding or session.stops.verification.is_set(),
            EVIDENCE_WAIT_S,
        )


async def _conclude_observation(session: Session) -> None:
    """Report any gap in the polls up to now, and wait for a poll whose term shows whether the gap hid an election."""
    monitor = session.cluster.monitor
    monitor.conclude_observation()
    terms = monitor.observation.missed_terms
    with session.final_checks.bounded_step():
        await monitor.wait_for(lambda view: not terms.awaits_term or session.stops.verification.is_set(), _TERM_WAIT_S)


async def _save_history(session: Session, run: ScenarioRun, history: RunHistory) -> list[Finding]:
    """Save the history in the run's folder, and return a finding if it was too long for that."""
    folder = run.folder
    try:
        if folder is not None and not await session.final_checks.compute(save_history, folder.restore(), history):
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
        stream_gaps=[period for gaps in run.gaps_of_parts(started, outcome.ended) for period in gaps.periods],
    )


async def _conclude_local_nodes(session: Session, run: ScenarioRun, started: float) -> list[Finding]:
    """Save the nodes' logs, and return the findings on the crashes and the disk of demo or launched nodes."""
    monitor = session.cluster.node_monitor
    await (monitor or session.cluster.node_reader).read_now()
    run.nodes.close()
    if run.folder is not None:
        with reporting_errors(run.report_write_error):
            await asyncio.to_thread(run.nodes.save_log, run.folder.restore(), started)
    if monitor is None:
        return []
    is_tested = session.settings.launch_spec is not None or session.settings.no_quorum_guard
    as_trial = session.settings.as_trial
    crashes_in_run = monitor.crashes_since(run.nodes.began)
    crashes = crashes_finding(crashes_in_run, len(session.cluster.nodes), launched=is_tested, as_trial=as_trial)
    full_disk = monitor.disk_finding(run.nodes.began, as_trial=as_trial)
    return list(filter(None, [full_disk, crashes, data_location_finding(session.cluster.file_system)]))


def _note_what_was_written(dataset: Dataset, plan: RunPlan, outcome: RunOutcome, log: OperationLog) -> None:
    if load_source_of(plan.workload).may_overwrite_seeds and outcome.writes_ok + outcome.writes_failed:
        dataset.maybe_overwritten = True
    dataset.permanent_space.add_run(plan, log.read_back_write_count() - log.read_back_write_count(PROBE_NAMESPACE))
