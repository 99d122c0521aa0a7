"""Turns a finished run on a new cluster into a hunt's trial.

A trial ends in one of three ways:

- It shows *violations*, such as lost data or a crash. It then keeps what happened, for the hunt's page.
- It shows none, and *counts* as evidence that the store withstood its faults.
- It shows none, but does not count, for example because too few writes were acknowledged; ``why_not_counted`` says why.

``fresh`` is the `FreshRun` that started the cluster and saw its nodes' crashes. ``run`` is the result of its load.
"""

from collections.abc import Iterator
from dataclasses import replace
from itertools import groupby

from msgspec import structs

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import name_list
from confman_tui.faults.unsynced_report import CHECK as UNSYNCED_DATA
from confman_tui.faults.unsynced_report import POWER_CUT_KEPT_UNSYNCED, DemoWithoutFsync
from confman_tui.features.hunt.coverage import checked_operations_of, dropped_bytes_of, undecided_check_of
from confman_tui.features.hunt.model import Happening, HuntTrial, Violation, ViolationKind
from confman_tui.features.hunt.result import HUNT_WAS_STOPPED
from confman_tui.features.hunt.search.failed_nodes import advice_without_run, crashes_in, full_disk_in, taken_port_in
from confman_tui.features.hunt.search.proof import logged_lines, narrowed_to
from confman_tui.features.hunt.violations import MIN_ACKNOWLEDGED_WRITES, obstacle_in, violations_in
from confman_tui.findings.finding import Finding
from confman_tui.presentation.building.checks import shown_finding
from confman_tui.presentation.building.next_steps import advice_for_run
from confman_tui.results.model import ScenarioResult
from confman_tui.results.pauses import pause_text
from confman_tui.results.timeline.incidents import first_request_at
from confman_tui.results.timeline.run_timeline import elected_at
from confman_tui.session.fresh_cluster.fresh_run import FreshRun
from confman_tui.session.fresh_cluster.pause_detector import Pause
from confman_tui.session.saving.node_data import CHECK as NODE_DATA
from confman_tui.settings.faults.kinds import format_fault
from confman_tui.settings.faults.patterns import RANDOM
from confman_tui.wording.finding_text import finding_text

_MAX_VIOLATION_TIMES = 2


def concluded_trial(trial: HuntTrial, fresh: FreshRun, pause: Pause | None = None) -> HuntTrial:
    """Return the trial with what its run has shown. ``pause`` is set if this program stood still meanwhile."""
    session_result = fresh.session.result
    run = session_result.scenarios[0] if session_result.scenarios else None  # None if it ended before its load
    names_in_run = run.node_names if run else {}
    names = NodeNames({**fresh.node_names, **session_result.node_names, **names_in_run})

    taken_port = taken_port_in(fresh)
    full_disk = full_disk_in(fresh, run)
    was_disturbed = pause is not None or bool(taken_port) or not fresh.finished
    # a full disk may explain any violation
    violations = () if full_disk else _violations(fresh, run, names, was_disturbed=was_disturbed)
    trial = structs.replace(trial, violations=violations, on_busy_machine=fresh.is_on_busy_machine)
    if not violations:
        other_reason = _why_not_counted(trial, fresh, run, names) if pause is None else pause_text(*pause)
        trial = structs.replace(trial, why_not_counted=full_disk or taken_port or other_reason)
    if run is None:
        return trial
    return _with_details_of(run, trial, names)


def _violations(
    fresh: FreshRun, run: ScenarioResult | None, names: NodeNames, *, was_disturbed: bool
) -> tuple[Violation, ...]:
    """Return the violations that the run and its nodes' crashes show, the worst first."""
    finding_by_kind = {} if run is None else violations_in(run)
    if was_disturbed:
        # these two may be the disturbance's doing, and not the store's
        finding_by_kind.pop(ViolationKind.NO_RECOVERY, None)
        finding_by_kind.pop(ViolationKind.FAILING_OPERATION, None)
    finding_by_kind |= crashes_in(fresh)

    violations = []
    for kind in ViolationKind:
        if kind in finding_by_kind:
            violation = _violation(kind, finding_by_kind[kind], fresh, run, names)
            if run is None:
                violation = structs.replace(violation, advice=advice_without_run(fresh))
            violations.append(violation)
    return tuple(violations)


def _with_details_of(run: ScenarioResult, trial: HuntTrial, names: NodeNames) -> HuntTrial:
    """Add what the run has tested and, for the worst violation, what happened."""
    trial = structs.replace(
        trial,
        run_id=run.run_id,
        acknowledged_writes=run.outcome.writes_ok,
        other_writes=_other_writes(run),
        checked_operations=checked_operations_of(run),
        dropped_bytes=dropped_bytes_of(run),
    )
    if not trial.violations:
        unchecked = "" if run.verification is None else names.in_quoted_text(run.verification.note)
        return structs.replace(trial, notes=(unchecked,) if unchecked else ())
    worst = trial.violations[0]
    happenings = _happenings(run, worst.finding, names)
    notes = _notes_on_files(run, worst.kind, names)
    return structs.replace(trial, happenings=happenings, notes=notes, kept_data=run.node_data)


def _other_writes(run: ScenarioResult) -> int:
    read_back = run.verification
    return 0 if read_back is None else read_back.seeded + read_back.by_probe


def _violation(
    kind: ViolationKind, finding: Finding, fresh: FreshRun, run: ScenarioResult | None, names: NodeNames
) -> Violation:
    """Word the finding now, while its whole run is at hand. One finding can report several kinds of violation, such
    as lost and diverged writes; the kinds that are worse than ``kind`` are then taken out of it."""
    narrowed = narrowed_to(kind, finding, names)
    if narrowed is not None:
        return Violation(kind, replace(narrowed, statements=()), advice_for_run(narrowed, run))
    shown = shown_finding(finding, [] if run is None else [run], names)
    logged: tuple[Happening, ...] = ()
    if run is not None:
        logged = logged_lines(finding, fresh.node_log.lines(), run, names)
    return Violation(kind, replace(shown, statements=(), other_examples=()), advice_for_run(finding, run), logged)


def _why_not_counted(trial: HuntTrial, fresh: FreshRun, run: ScenarioResult | None, names: NodeNames) -> str:
    """Return why a trial without a violation proves nothing; empty if it counts."""
    error = fresh.start_error or fresh.error
    if error is not None:
        return str(error)
    if run is None or not fresh.finished:
        return HUNT_WAS_STOPPED
    obstacle = obstacle_in(run, needs_every_fault=trial.pattern != RANDOM)
    if obstacle is not None:
        with_first_statement = replace(obstacle, statements=obstacle.statements[:1])
        return finding_text(with_first_statement, names)
    undecided = undecided_check_of(run)
    if undecided is not None:
        return f"the check of {undecided.check} was undecided: {finding_text(undecided, names)}"
    if run.outcome.writes_ok < MIN_ACKNOWLEDGED_WRITES:
        return f"only {run.outcome.writes_ok} of the load's writes were acknowledged"
    return ""


def _notes_on_files(run: ScenarioResult, violation: ViolationKind, names: NodeNames) -> tuple[str, ...]:
    """Say what happened to the nodes' files: which unsynced data was dropped, and where their data was kept."""
    notes = []
    for finding in run.findings:
        if finding.check not in (UNSYNCED_DATA, NODE_DATA):
            continue
        if violation is ViolationKind.CRASH:  # a demo node's exit reason already says that it does not fsync
            finding = _without_blame_on_demo(finding)
        if finding != POWER_CUT_KEPT_UNSYNCED:
            notes.append(f"{finding.check}: {finding_text(finding, names)}")
    return tuple(notes)


def _without_blame_on_demo(finding: Finding) -> Finding:
    kept = (statement for statement in finding.statements if statement.kind != DemoWithoutFsync.kind)
    return replace(finding, statements=tuple(kept))


def _happenings(run: ScenarioResult, violation: Finding, names: NodeNames) -> tuple[Happening, ...]:
    """List the run's first leader, its faults and elections, and the violation's first moments, in order of time."""
    started = first_request_at(run)
    first_leader = run.elections[0].old_leader if run.elections else None
    happenings = [Happening(0.0, f"{names(first_leader)} leads")] if first_leader else []
    happenings += _faults_of(run, names)
    for election in run.elections:
        if election.new_leader is not None and not election.stalled:  # after a stall, the old leader just goes on
            term = "" if election.term_after is None else f" in term {election.term_after}"
            happenings.append(Happening(elected_at(election) - started, f"{names(election.new_leader)} leads{term}"))
    # The evidence is a timeline with a bar for each operation or period, of which some are flagged as the violation.
    bars = [bar for bar in violation.evidence.bars if bar.violation]
    happenings += (Happening(bar.start - started, f"✗ {bar.lane}: {bar.label}") for bar in bars[:_MAX_VIOLATION_TIMES])
    return tuple(sorted(happenings, key=lambda happening: happening.at_s))


def _faults_of(run: ScenarioResult, names: NodeNames) -> Iterator[Happening]:
    """Yield the faults and undos that took place, with one line for all the nodes of a step."""
    done = (fault for fault in run.faults if not fault.not_done)
    for (kind, _), group in groupby(done, lambda fault: (fault.kind, fault.step)):
        faults = list(group)
        first = faults[0]
        nodes = name_list(names(fault.node) for fault in faults)
        peer = first.peer and names(first.peer)
        yield Happening(first.offset_s, format_fault(kind, nodes, first.amount, peer))
