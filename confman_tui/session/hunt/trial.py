"""Turns a finished run on a new cluster into a hunt's trial."""

from __future__ import annotations

from dataclasses import replace

from msgspec import structs

from confman_tui.checks.crashes import crashes_finding
from confman_tui.faults.unsynced_report import CHECK as UNSYNCED_DATA
from confman_tui.faults.unsynced_report import POWER_CUT_KEPT_UNSYNCED
from confman_tui.history.finding import Finding
from confman_tui.presentation.building.checks import shown_finding
from confman_tui.results.hunt.model import Happening, HuntTrial, Violation, ViolationKind
from confman_tui.results.hunt.violations import MIN_ACKNOWLEDGED_WRITES, obstacle_in, violations_in
from confman_tui.results.model import ScenarioResult
from confman_tui.results.shown_names import NodeNames
from confman_tui.results.timeline.run_timeline import IncidentKind, incidents_of
from confman_tui.session.experiment.fresh_run import FreshRun
from confman_tui.session.saving.node_data import CHECK as NODE_DATA
from confman_tui.settings.faults.patterns import RANDOM
from confman_tui.wording.finding_text import finding_text

_MAX_VIOLATION_TIMES = 2
_SHOWN_INCIDENTS = (IncidentKind.FAULT, IncidentKind.ELECTION)


def concluded_trial(trial: HuntTrial, fresh: FreshRun, *, was_disturbed: bool) -> HuntTrial:
    """Return the trial with what its run has shown. ``was_disturbed``: this program was suspended meanwhile."""
    command = fresh.session.result
    run = command.scenarios[0] if command.scenarios else None
    names = NodeNames({**command.node_names, **(run.node_names if run else {})})
    found = {} if run is None else violations_in(run)
    if was_disturbed or not fresh.finished:
        found.pop(ViolationKind.NO_RECOVERY, None)
    crash = crashes_finding(fresh.crashes, fresh.session.settings.demo_nodes, launched=True)
    if crash is not None and fresh.start_error is None:
        found[ViolationKind.CRASH] = crash
    violations = tuple(Violation(kind, _as_shown(found[kind], run, names)) for kind in ViolationKind if kind in found)
    trial = structs.replace(trial, violations=violations)
    if not violations:
        why = "this program was suspended" if was_disturbed else _why_not_counted(trial, fresh, run, names)
        trial = structs.replace(trial, why_not_counted=why)
    if run is None:
        return trial
    trial = structs.replace(trial, run_id=run.run_id, acknowledged_writes=run.outcome.writes_ok)
    if not violations:
        coverage = "" if run.verification is None else names.resolve(run.verification.note)
        return structs.replace(trial, notes=(coverage,) if coverage else ())
    happenings = _happenings(run, violations[0].finding, names)
    return structs.replace(trial, happenings=happenings, notes=_notes_on_files(run, names), kept_data=run.node_data)


def _as_shown(finding: Finding, run: ScenarioResult | None, names: NodeNames) -> Finding:
    """Return the finding in the words of the run's own page, which need the whole run."""
    return replace(shown_finding(finding, [] if run is None else [run], names), statements=())


def _why_not_counted(trial: HuntTrial, fresh: FreshRun, run: ScenarioResult | None, names: NodeNames) -> str:
    if (error := fresh.start_error or fresh.error) is not None:
        return str(error)
    if run is None or not fresh.finished:
        return "it was stopped"
    if (obstacle := obstacle_in(run, needs_every_fault=trial.pattern != RANDOM)) is not None:
        first = replace(obstacle, statements=obstacle.statements[:1])
        return finding_text(first, names)
    if run.outcome.writes_ok < MIN_ACKNOWLEDGED_WRITES:
        return f"only {run.outcome.writes_ok} of the load's writes were acknowledged"
    return ""


def _notes_on_files(run: ScenarioResult, names: NodeNames) -> tuple[str, ...]:
    findings = [found for found in run.findings if found.check in (UNSYNCED_DATA, NODE_DATA)]
    return tuple(
        f"{found.check}: {finding_text(found, names)}" for found in findings if found != POWER_CUT_KEPT_UNSYNCED
    )


def _happenings(run: ScenarioResult, violation: Finding, names: NodeNames) -> tuple[Happening, ...]:
    timed = [(event.at, event.text) for event in incidents_of(run, names) if event.kind in _SHOWN_INCIDENTS]
    bars = [bar for bar in violation.evidence.bars if bar.violation][:_MAX_VIOLATION_TIMES]
    timed += [(bar.start, f"✗ {bar.lane}: {bar.label}") for bar in bars]
    timed.sort(key=lambda pair: pair[0])
    return tuple(Happening(at - run.outcome.started, names.resolve(text)) for at, text in timed)
