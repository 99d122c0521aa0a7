"""Builds the result of a scenario's run from what its `ScenarioRun` has recorded."""

from dataclasses import replace

from confman_tui.checks.reads.availability import Basis, NodeAvailability
from confman_tui.cluster.health.member_names import display_names
from confman_tui.cluster.logged_errors import NodeErrors
from confman_tui.elections.record.limits import with_run_limit
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.history.write_verdict import Verification
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.results.model import NodeMetrics, ReadRole, ScenarioResult, Trend, read_role_of
from confman_tui.results.reasons.own_findings import INTERRUPTION
from confman_tui.results.timeline.node_times import node_times
from confman_tui.results.timeline.stalls_and_stuck_nodes import with_evidence_of_timeline
from confman_tui.session.saving.run_gaps import with_what_gaps_can_hide
from confman_tui.session.saving.run_identity import saved_parameters_of
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.settings.faults.kinds import ALL_FAULTS
from confman_tui.settings.faults.schedule import format_schedule
from confman_tui.settings.options.run_parameters import USED_PARAMETERS
from confman_tui.settings.workload import OperationKind
from confman_tui.wording.verdicts import run_note


def build_result(
    run: ScenarioRun,
    verification: Verification | None,
    registry: tuple[str, ...],
    *,
    written_bytes: int | None = None,
    planned_stop: bool = False,
    interrupted: bool = False,
) -> ScenarioResult:
    """Build the run's result without saving it.

    ``registry`` holds the path of the file that lists the seeded keys, if there is one. ``planned_stop`` means that
    the run had no duration and was stopped as intended. ``interrupted`` means that the program was ended during it.
    """
    assert run.outcome is not None
    outcome = run.outcome
    if planned_stop and not run.abort_reason:
        outcome = replace(outcome, stopped_early=False)
    findings = list(run.findings)
    if interrupted and outcome.stopped_early:
        findings.append(INTERRUPTION)

    result = replace(
        _result_of_load(run, outcome),
        verification=verification,
        findings=tuple(findings),
        reads_verdict=run.reads_verdict,
        files=(*map(str, outcome.files), *registry),
        written_bytes=written_bytes,
    )
    result = _with_incidents(run, result)
    result = _with_facts_of_cluster(run, result)
    result = with_evidence_of_timeline(result, run.timeline)
    result = with_what_gaps_can_hide(
        result,
        run.unobserved_between(_warmup_start(run, outcome), outcome.ended),
        run.timeline,
        run.cluster.monitor.observation.missed_terms,
        run.cluster.incidents.current_election(),
    )
    # last, since a threshold may be about any of the values above
    return replace(result, thresholds=run.threshold_monitor.final_results(result))


def _warmup_start(run: ScenarioRun, outcome: RunOutcome) -> float:
    """Return the time of the first request. Incidents count from then on, the load's metrics only after the warm-up."""
    return outcome.first_request_at(run.plan.warmup_s)


def _result_of_load(run: ScenarioRun, outcome: RunOutcome) -> ScenarioResult:
    """Return a result that says only which load was sent, and how it went."""
    plan = run.plan
    saved = saved_parameters_of(plan)
    trend = _trend_unless_disturbed(run, outcome)
    return ScenarioResult(
        **{name: saved[name] for name in USED_PARAMETERS},
        name=run.name,
        scenario="" if run.name == plan.scenario else plan.scenario,
        tier=run.settings.tier,
        users=outcome.shape_users or plan.users,
        duration_s=outcome.ended - outcome.started,
        payload_bytes=plan.value_bytes,
        entries_before=run.entries_before,
        outcome=outcome,
        elections=(),
        verification=None,
        files=(),
        workload=plan.workload.description,
        request_timeout_s=plan.request_timeout_s,
        rate_changes=run.load.rate_changes(outcome.started),
        user_changes=run.load.user_changes(outcome.started),
        generator=run.generator.use.summary(),
        generator_bound=run.generator.limit.verdict,
        watch=run.monitoring_overhead,
        note=run_note(outcome, run.abort_reason, trend),
        strict=run.settings.strict,
        strict_reads=run.settings.check_reads == "strict",
        is_trial=run.is_trial,
        trend=trend,
        longest_failure_s=run.failures.longest_s or None,
        caveat=run.quota_stop_reason,
    )


def _trend_unless_disturbed(run: ScenarioRun, outcome: RunOutcome) -> Trend | None:
    if run.faults.cycles or any(outage.lasting for outage in run.outages):
        return None
    puts = outcome.operations.get(OperationKind.PUT) if run.plan.workload.has_known_requests else None
    return run.trend.trend(run.entries_before, puts.ok if puts else 0)


def _with_incidents(run: ScenarioRun, result: ScenarioResult) -> ScenarioResult:
    """Add what happened to the cluster, and the times in which that was not observed."""
    outcome = result.outcome
    timeline = run.timeline
    began = _warmup_start(run, outcome)
    return replace(
        result,
        elections=with_run_limit(timeline.elections),
        membership_changes=timeline.watched.member_changes,
        returns=recoveries_of(run),
        outages=tuple(map(timeline.with_diagnosis, run.outages)),
        unobserved=run.standstills.added_to(timeline.unobserved(began, outcome.ended), began, outcome.ended),
        availability=_read_availability_by_node(run, outcome, from_read_check=result.reads_verdict is not None),
        faults=run.faults.as_results(began),
        fault_schedule=format_schedule(run.faults.schedule),
        write_pauses_s=_write_pauses_s(run, outcome),
    )


def recoveries_of(run: ScenarioRun) -> tuple[NodeRecovery, ...]:
    """Return the nodes' recoveries, with the steps so far of those that are still being measured."""
    by_node_and_time = {(recovery.node, recovery.at): recovery for recovery in run.timeline.recoveries}
    # A recovery begins with an action that undoes a fault, such as a restart. Those kinds are not in ALL_FAULTS.
    undos = [fault for fault in run.timeline.faults if fault.kind not in ALL_FAULTS]
    for undo in undos:
        if recovery := run.cluster.incidents.recovery_after(undo):
            by_node_and_time.setdefault((recovery.node, recovery.at), recovery)
    return tuple(sorted(by_node_and_time.values(), key=lambda recovery: recovery.at))


def _read_availability_by_node(
    run: ScenarioRun, outcome: RunOutcome, *, from_read_check: bool
) -> tuple[NodeAvailability, ...]:
    failed_reads = {totals.node: totals.reads_failed for totals in outcome.by_node}
    basis = Basis.READS if from_read_check else Basis.POLLS
    unobserved = run.timeline.unobserved(outcome.started, outcome.ended)
    nodes = run.availability.between(outcome.started, outcome.ended, basis, unobserved)
    return tuple(replace(node, reads_failed=failed_reads.get(node.node, 0)) for node in nodes)


def _write_pauses_s(run: ScenarioRun, outcome: RunOutcome) -> tuple[float, ...]:
    """Return how long each pause in the writes was, except those within an outage, such as a user's back-off."""
    write_record = run.cluster.monitor.recorder.stream.record
    seconds = []
    for start, end in write_record.pauses_between(outcome.started, outcome.stopped_at):
        is_in_outage = any(outage.start <= start and end <= outage.latest_end for outage in run.outages)
        if not is_in_outage:
            seconds.append(round(end - start, 3))
    return tuple(seconds)


def _with_facts_of_cluster(run: ScenarioRun, result: ScenarioResult) -> ScenarioResult:
    """Add what is known of the system and its nodes."""
    outcome = result.outcome
    cluster = run.cluster
    monitor = cluster.monitor
    protocol = run.plan.access.protocol
    bytes_per_write = run.plan.payload_bytes if outcome.writes_ok else 0
    return replace(
        result,
        node_metrics=_node_metrics(run, outcome),
        node_resources=run.nodes.resources(outcome, monitor.membership.endpoints_without_proxies),
        fsync=cluster.fsync,
        warmth=run.warmth,
        audit_trail=cluster.audit_trail.is_on,
        protocol=protocol,
        remarks=cluster.system.facts.remarks_on(bytes_per_write, protocol),
        node_names=display_names(monitor.nodes, monitor.health.current),
        node_times=node_times(run.timeline, _warmup_start(run, outcome), run.clock()),
        read_role=_read_role(run, result),
        snapshots=run.snapshots.between(outcome.started, outcome.ended),
        logged_errors=_logged_errors(run),
    )


def _logged_errors(run: ScenarioRun) -> tuple[NodeErrors, ...]:
    """Return the errors of each node. A fault makes its peers log errors too, so with one, only those count that a node
    has logged since its restart."""
    now = run.clock()
    if not run.faults.periods():
        summaries = [tally.summary(now) for tally in run.nodes.errors_by_node.values()]
    else:
        latest_by_node = {cycle.node: cycle for cycle in run.faults.cycles}
        summaries = [cycle.errors_after_restart.summary(now, after_restart=True) for cycle in latest_by_node.values()]
    return tuple(sorted(filter(None, summaries), key=lambda errors: errors.node))


def _node_metrics(run: ScenarioRun, outcome: RunOutcome) -> tuple[NodeMetrics, ...]:
    began = _warmup_start(run, outcome)
    metrics = []
    for node in run.cluster.monitor.nodes:
        activity = run.activity.of_node(node, began, outcome.ended)
        if activity is not None:
            metrics.append(NodeMetrics(node, activity))
    return tuple(metrics)


def _read_role(run: ScenarioRun, result: ScenarioResult) -> ReadRole | None:
    """Return the role of the nodes that were read; None if roles changed, or a proxy hides which node was read."""
    monitor = run.cluster.monitor
    nodes_read = {totals.node for totals in result.outcome.by_node if totals.reads}
    had_election = any(not election.stalled for election in result.elections)
    if had_election or not nodes_read.issubset(monitor.membership.endpoints_without_proxies):
        return None
    return read_role_of(nodes_read, monitor.view.leader)
