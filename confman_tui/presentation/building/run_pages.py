"""Builds the page of scenarios, a drill or a series."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any, TypedDict

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_INTERRUPTED, Bottleneck, Reason
from confman_tui.core.text.numbers import name_list, plural_s
from confman_tui.core.text.shell_line import shell_line
from confman_tui.core.tiers import DEFAULT_TIER
from confman_tui.history.finding import FindingStatus
from confman_tui.measurement.bottleneck import REMEDIES
from confman_tui.presentation.building.election_sections import elections_as_events, elections_section, rounds_section
from confman_tui.presentation.building.headline import headline_of, scenarios_headline, series_headline
from confman_tui.presentation.building.remarks import (
    RemarkContext,
    node_timing_remarks,
    of_run,
    pace_remarks,
    remark_fields,
    remarks_of,
    run_notes,
)
from confman_tui.presentation.building.tiles import split_acknowledged
from confman_tui.presentation.graphs.of_latency import latency_graphs
from confman_tui.presentation.graphs.of_series import series_graphs
from confman_tui.presentation.page import NoteWeight, Remark, ResultPage, Section, Table
from confman_tui.presentation.tables import drill_table, result_notes, run_tables
from confman_tui.presentation.tables.node_work import node_timings_note, snapshots_table
from confman_tui.presentation.tables.reply_table import result_failures_table
from confman_tui.presentation.tables.results_table import breakdown_table, measurement_notes, scenarios_table
from confman_tui.presentation.tables.series_table import metrics_by_step_table
from confman_tui.results.capacity import Capacity
from confman_tui.results.findings import findings_of
from confman_tui.results.formatting import one_line
from confman_tui.results.model import DrillResult, RunSeries, ScenarioResult, SeriesKind, ThresholdOutcome
from confman_tui.results.series_text import insignificant_change_lines, step_value_text, think_time_text
from confman_tui.results.statistics.repeats import merge_verifications
from confman_tui.results.timeline.importance import KEY_KINDS, importance_ranks
from confman_tui.results.timeline.incident_text import Incident, IncidentKind
from confman_tui.results.timeline.incidents import incidents_of, time_in_run_text
from confman_tui.results.tree import runs_in
from confman_tui.results.verdict import reasons_of_part, verdict_of
from confman_tui.wording.of_repeats import repeat_notes

_BRIEF_EVENTS, _BRIEF_THRESHOLDS = 8, 4


def names_of(results: Iterable[ScenarioResult]) -> NodeNames:
    return NodeNames({node: name for result in results for node, name in result.node_names.items()})


def scenarios_page(results: Sequence[ScenarioResult], labels: Sequence[str] = ()) -> ResultPage:
    """Build the page of one scenario or several. ``labels`` replace their names."""
    names = names_of(results)
    labels = labels or [result.name for result in results]
    several = len(results) > 1
    most_writing = max(results, key=lambda result: result.outcome.writes_ok)
    remarks: list[Remark] = []
    for label, result in zip(labels, results, strict=True):
        own = [
            *_scenario_remarks(result, names, several=several),
            *(node_timing_remarks(result) if result is most_writing else ()),
        ]
        remarks += of_run(label, own) if several else own
    remarks += pace_remarks(results, labels)
    remarks += _passed_checks(results, names) if several else []
    events: list[tuple[str, Incident]] = []
    thresholds: list[tuple[str, ThresholdOutcome]] = []
    for label, result in zip(labels, results, strict=True):
        prefix = f"{label}, " if several else ""
        for incident in _incidents_with_violations(result, names):
            events.append((prefix + time_in_run_text(result, incident.at), incident))
        thresholds += [(label if several else "", threshold) for threshold in result.thresholds]
    sections = [
        _scenarios_section(results, labels),
        *map(_spread_section, results),
        _thresholds_section(thresholds),
    ]
    if several:
        sections += _reply_sections(zip(labels, results, strict=True), names)
        sections.append(Section(_verification_table(results, names)))
    else:
        sections.append(elections_section(results[0].elections, names))
        sections += _run_sections(results[0], names)
    return ResultPage(
        ", ".join(labels),
        scenarios_headline(results, labels=labels),
        **_shared_fields(remarks, sections, results, measurement_notes(results, names)),
        **_repeat_fields(results),
        events=events_section(events),
        graphs=() if several else latency_graphs(results[0].outcome),
    )


def _scenarios_section(results: Sequence[ScenarioResult], labels: Sequence[str]) -> Section:
    section = Section.main(scenarios_table(results, labels), scenarios_table(results, labels, brief=True))
    if len(results) > 1:
        return section
    return replace(section, may_be_cut=True, below_tiles=breakdown_table(results[0], labels[0]))


def _spread_section(result: ScenarioResult) -> Section:
    table = run_tables.repeat_statistics_table(result)
    without_mad = table.without_column("mad")
    return replace(Section.main(table, without_mad), without_diagnostics=without_mad)


def drill_page(drill: DrillResult) -> ResultPage:
    load = drill.load
    loads = runs_in(drill)
    measured = drill.measured
    names = names_of(loads)
    remarks = remarks_of(verdict_of(drill).reasons, findings_of(drill), RemarkContext(names, loads, [drill]))
    remarks += pace_remarks(loads)
    remarks += run_notes(replace(load, availability=()), names) if load is not None else ()
    # a node that the drill shut down is expected to be out of service
    ended_by_us = {round_.fault.node for round_ in drill.rounds if round_.fault and round_.fault.kind.ends_process}
    unserved = result_notes.read_outage_texts(
        [served for served in measured.availability if served.node not in ended_by_us], False, names
    )
    thresholds = measured.thresholds or (load.thresholds if load is not None else ())
    sections = [
        Section.main(*(drill_table.recovery_table(drill.rounds, names, only_notable=brief) for brief in (False, True))),
        _thresholds_section([("", threshold) for threshold in thresholds]),
    ]
    if load is None:
        sections.append(Section(run_tables.verification_table(measured.verification, names)))
    else:
        sections.append(_elections_outside_rounds(load, drill, names))
        sections += _run_sections(replace(load, verification=measured.verification), names)
    events = [
        (time_in_run_text(run, incident.at), incident)
        for run in loads
        for incident in _incidents_with_violations(run, names)
    ]
    timings = filter(None, map(node_timings_note, loads))
    happened = events_section(events)
    is_violated = any(incident.kind is IncidentKind.VIOLATION for _, incident in events)
    sections.insert(0, rounds_section(drill.rounds, names, explained=not is_violated))
    return ResultPage(
        "rolling restart" if drill.is_rolling_restart else "election drill",
        headline_of(drill),
        **_shared_fields(remarks, sections, loads, [*unserved, *timings, *measurement_notes(loads, names)]),
        **_repeat_fields([drill]),
        events=happened if is_violated else Section(happened.table),
        graphs=latency_graphs(load.outcome) if load is not None else (),
    )


def _elections_outside_rounds(load: ScenarioResult, drill: DrillResult, names: NodeNames) -> Section:
    of_rounds = {round_.election.origin for round_ in drill.rounds if round_.election is not None}
    section = elections_section([election for election in load.elections if election.origin not in of_rounds], names)
    return replace(section, table=replace(section.table, title="Other elections")) if section.table else section


def series_page(series: RunSeries) -> ResultPage:
    names = names_of(series.results)
    capacity = series.capacity
    own = [reason for reason in verdict_of(series).reasons if not reason.part]
    remarks = remarks_of(own, (), RemarkContext(names))
    if capacity is not None:
        remarks = list(_with_bottlenecks(remarks, capacity))
    thresholds: list[tuple[str, ThresholdOutcome]] = []
    steps: list[tuple[str, ScenarioResult]] = []
    for point in series.points:
        for result in point.results:
            where = f"{result.name} at {step_value_text(series.kind, point.value)}"
            steps.append((where, result))
            if capacity is None:
                remarks += of_run(where, _scenario_remarks(result, names, several=True))
                thresholds += [(where, threshold) for threshold in result.thresholds]
            else:  # a search is meant to overload the cluster, so what follows from that is left out
                reasons = list(reasons_of_part(series, result, ""))
                remarks += of_run(where, remarks_of(reasons, (), RemarkContext(names, [result], [result])))
    remarks += _passed_checks(series.results, names)
    remarks += [
        Remark("knee", "note", text, weight=NoteWeight.OBSERVATION)
        for text in insignificant_change_lines(series)
        if capacity is None
    ]
    if capped := think_time_text(series):
        remarks.append(Remark("think time", "note", capped))
    elections = [(where, election) for where, result in steps for election in result.elections]
    sections = [
        *(Section.main(metrics_by_step_table(series, name)) for name in series.scenarios),
        _thresholds_section(thresholds),
        Section(_verification_table(series.results, names)),
        elections_section([election for _, election in elections], names),
        *_reply_sections(steps, names),
    ]
    return ResultPage(
        one_line(series.title, 120),
        series_headline(series),
        **_shared_fields(remarks, sections, series.results, _series_caveats(series, steps)),
        **_repeat_fields([series] if series.capacity is not None else series.results),
        events=elections_as_events(elections, names),
        graphs=tuple(series_graphs(series)),
    )


def _with_bottlenecks(remarks: Sequence[Remark], capacity: Capacity) -> Iterator[Remark]:
    """Yield a search's own remarks, and name each limit of this machine once, with the trials that it has affected."""
    numbers: dict[Bottleneck, list[str]] = {}
    for number, trial in enumerate(capacity.trials, 1):
        for bottleneck in trial.local_limits:
            numbers.setdefault(bottleneck, []).append(str(number))
    affected = {
        bottleneck: f" (affects trial{plural_s(len(trials))} {name_list(trials)})"
        for bottleneck, trials in numbers.items()
    }
    limit = capacity.bottleneck
    for remark in remarks:
        if limit and remark.kind == limit.label:
            advice = (
                f"search again on {REMEDIES[limit]}"
                if capacity.is_unreliable
                else "remove that limit, and search again"
            )
            # the reason's own text starts with the rate that was sustained, which the tile has
            yield replace(remark, cause=capacity.limit_text + affected.pop(limit, ""), advice=advice)
        elif remark.kind == Reason.NO_RATE_SUSTAINED:
            yield replace(remark, cause=remark.cause + affected.pop(limit, ""))
        else:
            yield remark
    yield from (Remark(bottleneck.label, "note", bottleneck.label + trials) for bottleneck, trials in affected.items())


def _series_caveats(series: RunSeries, steps: Sequence[tuple[str, ScenarioResult]]) -> list[str]:
    caveats = [f"each step lasted {series.step_s:g} s"]
    if series.kind is SeriesKind.ENTRIES:
        caveats.append("slopes: least squares over the sizes, ± their 95 % confidence; writers have think time")
    return caveats + [f"{where}: {text}" for where, result in steps if (text := node_timings_note(result))]


class _RepeatFields(TypedDict):
    repeat_commands: tuple[str, ...]
    repeat_notes: tuple[str, ...]


def _repeat_fields(results: Iterable[ScenarioResult | DrillResult | RunSeries]) -> _RepeatFields:
    """Return the command of each result that has failed by more than an interruption, and what must be added."""
    failed: list[ScenarioResult] = []
    for result in results:
        for part in runs_in(result) if isinstance(result, ScenarioResult) else [result]:
            if any(reason.code != EXIT_INTERRUPTED for reason in verdict_of(part).failures):
                failed += runs_in(part)
    return {
        "repeat_commands": tuple(dict.fromkeys(shell_line(run.reproduce) for run in failed if run.reproduce)),
        "repeat_notes": repeat_notes(need for run in failed for need in run.reproduce_needs),
    }


def _incidents_with_violations(result: ScenarioResult, names: NodeNames) -> list[Incident]:
    """Return the result's incidents, and the first violation of each failed check, in order."""
    incidents = list(incidents_of(result, names))
    for finding in findings_of(result):
        if finding.status is FindingStatus.FAILED and (bar := finding.evidence.first_violation) is not None:
            text = f"first violation ({finding.check}): {bar.label}"
            incidents.append(Incident(bar.start, IncidentKind.VIOLATION, text))
    # a violation that begins with a fault comes after it
    return sorted(incidents, key=lambda incident: (round(incident.at, 2), incident.kind is IncidentKind.VIOLATION))


def _scenario_remarks(result: ScenarioResult, names: NodeNames, *, several: bool) -> list[Remark]:
    context = RemarkContext(names, runs_in(result), [result])
    remarks = [*remarks_of(verdict_of(result).reasons, findings_of(result), context), *run_notes(result, names)]
    # several runs share one remark, and have their own numbers among the caveats
    if (bound := result.generator_bound) is not None:
        label = bound.bottleneck.label
        cause = f"{label}, so this is not the cluster's limit" if several else result_notes.generator_limit_note(result)
        short = label if several else f"{label} for {bound.seconds} s"
        return [
            replace(remark, cause=cause, short_cause=short) if remark.kind == label else remark for remark in remarks
        ]
    if result.machine is not None and (filled_by := result.machine.filled_by) is not None:
        cause = filled_by.label if several else result_notes.full_machine_note(result)
        label = filled_by.label
        advice = f"try {REMEDIES[filled_by]}"
        remarks.append(Remark(label, "note", cause, advice, short_cause="" if several else label, label=label))
    return remarks


def _verification_table(results: Sequence[ScenarioResult], names: NodeNames) -> Table:
    """Tabulate the durability check, with the acknowledged writes split as on the tile."""
    v = results[0].verification if len(results) == 1 else merge_verifications(one.verification for one in results)
    return run_tables.verification_table(v, names, split_acknowledged(v, results)[1].get("warm-up", 0) if v else 0)


def _passed_checks(results: Sequence[ScenarioResult], names: NodeNames) -> list[Remark]:
    remarks = remarks_of((), findings_of(*results), RemarkContext(names, results=results))
    return [remark for remark in remarks if remark.status == "passed"]


def _shared_fields(
    remarks: Sequence[Remark], sections: Sequence[Section], runs: Sequence[ScenarioResult], caveats: Sequence[str]
) -> dict[str, Any]:
    """Return the fields that every page on these runs has."""
    folders = [Path(file).parent for run in runs for file in run.files]
    files = [f"files in {one_line(str(min(folders, key=lambda path: len(path.parts))), 400)}/"] if folders else []
    tiers = dict.fromkeys(run.tier for run in runs)
    unusual_tiers = [] if tiers.keys() == {DEFAULT_TIER} else [f"tier {one_line(tier, 20)}" for tier in tiers]
    protocols = result_notes.etcd_protocol_notes(runs)
    return {
        **remark_fields([*remarks, *(Remark("caveat", "note", text) for text in result_notes.system_remarks(runs))]),
        "sections": tuple(section for section in sections if section.table),
        "elections": tuple(election for run in runs for election in run.elections),
        "caveats": (*caveats, *protocols, *result_notes.fsync_notes(runs)),
        "brief_caveats": (*protocols, *result_notes.fsync_notes(runs, short=True)),
        "footer": (*files, *unusual_tiers),
    }


def events_section(events: Sequence[tuple[str, Incident]]) -> Section:
    """Tabulate (time label, incident) pairs. A brief page has the most important ones, and at least one election."""
    incidents = [incident for _, incident in events]
    rows = [(at, incident.text) for at, incident in events]
    table = Table("What happened", (), rows, texts=2, ranks=importance_ranks(incidents))
    brief = table
    if len(events) > _BRIEF_EVENTS:
        key_count = sum(incident.kind in KEY_KINDS for incident in incidents)
        brief = table.first(min(key_count or _BRIEF_EVENTS, _BRIEF_EVENTS))
    has_election = any(incident.kind is IncidentKind.ELECTION for incident in incidents)
    return Section(table, brief, min_rows=1 if has_election else 0)


def _thresholds_section(thresholds: Sequence[tuple[str, ThresholdOutcome]]) -> Section:
    """A brief page has only the thresholds that passed, since each other one is a warning."""
    passed = run_tables.thresholds_table([pair for pair in thresholds if not pair[1].failed])
    return Section.main(run_tables.thresholds_table(thresholds), passed.first(_BRIEF_THRESHOLDS))


def _reply_sections(labelled: Iterable[tuple[str, ScenarioResult]], names: NodeNames) -> list[Section]:
    return [
        Section(result_failures_table(result, names, label), place="wide", in_details=True)
        for label, result in labelled
    ]


def _run_sections(result: ScenarioResult, names: NodeNames) -> list[Section]:
    columns = (
        run_tables.latency_table(result),
        run_tables.run_overview_table(result),
        run_tables.warmup_comparison_table(result),
        run_tables.repeats_table(result),
        _verification_table([result], names),
        run_tables.node_requests_table(result, names),
        run_tables.member_requests_table(result),
        run_tables.node_times_table(result, names),
        snapshots_table(result),
    )
    usage = Section(run_tables.resource_usage_table(result.generator, names))
    if result.generator_bound is None:  # otherwise the generator's numbers are the evidence of a warning
        usage = replace(usage, without_diagnostics=run_tables.node_cpu_table(result.generator, names))
    (failures,) = _reply_sections([("", result)], names)
    return [failures, *map(Section, columns), usage]
