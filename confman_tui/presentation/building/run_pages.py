"""Builds the page of scenarios, and the parts that every page on runs has."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import chain
from pathlib import Path
from typing import Any, TypedDict

from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_INTERRUPTED
from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.shell_line import shell_line
from confman_tui.core.tiers import DEFAULT_TIER
from confman_tui.findings.finding import FindingStatus
from confman_tui.measurement.bottleneck import REMEDIES
from confman_tui.presentation.building.election_sections import elections_section
from confman_tui.presentation.building.headline import scenarios_headline
from confman_tui.presentation.building.node_remarks import cold_nodes_notes, logged_errors_notes, slow_node_notes
from confman_tui.presentation.building.remarks import RemarkContext, of_run, remark_fields, remarks_of
from confman_tui.presentation.building.repeat_needs import repeat_additions
from confman_tui.presentation.building.run_notes import node_timing_remarks, pace_remarks, redirect_remarks, run_notes
from confman_tui.presentation.building.tiles import impact_tiles
from confman_tui.presentation.graphs.of_latency import latency_graphs
from confman_tui.presentation.page import Remark, RepeatAdditions, ResultPage, Section, Table
from confman_tui.presentation.tables import result_notes, run_tables
from confman_tui.presentation.tables.longest_snapshots import longest_snapshots_table
from confman_tui.presentation.tables.node_work import snapshots_table
from confman_tui.presentation.tables.reply_table import result_failures_table
from confman_tui.presentation.tables.results_table import breakdown_table, measurement_notes, scenarios_table
from confman_tui.results.findings import findings_of
from confman_tui.results.model import ScenarioResult, ThresholdOutcome
from confman_tui.results.statistics.repeats import merge_verifications
from confman_tui.results.timeline.importance import KEY_KINDS, importance_ranks
from confman_tui.results.timeline.incident_text import Incident, IncidentKind
from confman_tui.results.timeline.incidents import incidents_of, time_in_run_text
from confman_tui.results.timeline.repeated import each_incident_once
from confman_tui.results.tree import AnyResult, runs_in
from confman_tui.results.verdict import verdict_of
from confman_tui.settings.repeat_needs import RepeatNeed
from confman_tui.settings.scenarios import distinct_run_names

_BRIEF_EVENTS = 8
_BRIEF_THRESHOLDS = 4


def names_of(results: Iterable[ScenarioResult]) -> NodeNames:
    name_by_url: dict[str, str] = {}
    for result in results:
        name_by_url.update(result.node_names)
    return NodeNames(name_by_url)


def scenarios_page(results: Sequence[ScenarioResult], labels: Sequence[str] = ()) -> ResultPage:
    """Build the page of one scenario or several. ``labels`` replace their names."""
    labels = labels or [result.name for result in results]
    if len(results) == 1:
        return _scenario_page(results[0], labels[0])
    return _suite_page(results, distinct_run_names(labels, [result.catalogue_name for result in results]))


def _scenario_page(result: ScenarioResult, label: str) -> ResultPage:
    names = names_of([result])
    remarks = scenario_remarks(result, names, several=False)
    remarks += pace_remarks([result])
    remarks += node_timing_remarks(result)
    row = replace(_scenarios_section([result], [label]), may_be_cut=True, below_tiles=breakdown_table(result, label))
    sections = [
        row,
        _spread_section(result),
        thresholds_section([("", threshold) for threshold in result.thresholds]),
        elections_section(result.elections, names),
        *run_sections(result, names),
    ]
    return ResultPage(
        label,
        scenarios_headline([result]),
        **shared_fields(remarks, sections, [result], measurement_notes([result], names)),
        **repeat_fields([result]),
        events=events_section(timed_incidents(result, names)),
        graphs=latency_graphs(result.outcome),
    )


def _suite_page(results: Sequence[ScenarioResult], labels: Sequence[str]) -> ResultPage:
    names = names_of(results)
    labelled = list(zip(labels, results, strict=True))
    remarks: list[Remark] = []
    events: list[tuple[str, Incident]] = []
    thresholds: list[tuple[str, ThresholdOutcome]] = []
    for label, result in labelled:
        remarks += of_run(label, scenario_remarks(result, names, several=True))
        events += [(f"{label}, {at}", incident) for at, incident in timed_incidents(result, names)]
        thresholds += [(label, threshold) for threshold in result.thresholds]
    remarks += pace_remarks(results, labels)
    # the nodes' timings are of writes; those of the other scenarios are among the caveats
    label, most_writing = max(labelled, key=lambda pair: pair[1].outcome.writes_ok)
    remarks += of_run(label, node_timing_remarks(most_writing))
    remarks += passed_checks(results, names)
    sections = [
        _scenarios_section(results, labels),
        *map(_spread_section, results),
        thresholds_section(thresholds),
        *reply_sections(labelled, names),
        Section(all_wrong_keys_table(results, names)),
    ]
    _, _, failed, _ = impact_tiles(results)
    totals = [] if failed.phrase is None else [f"in all: {failed.phrase.text}"]
    return ResultPage(
        ", ".join(labels),
        scenarios_headline(results, labels=labels),
        **shared_fields(remarks, sections, results, [*totals, *measurement_notes(results, names)], labels),
        **repeat_fields(results),
        events=events_section(events),
    )


def _scenarios_section(results: Sequence[ScenarioResult], labels: Sequence[str]) -> Section:
    return Section.main(scenarios_table(results, labels), scenarios_table(results, labels, brief=True))


def _spread_section(result: ScenarioResult) -> Section:
    table = run_tables.repeat_statistics_table(result)
    without_mad = table.without_column("mad")
    return replace(Section.main(table, without_mad), without_diagnostics=without_mad)


class _RepeatFields(TypedDict):
    repeat_commands: tuple[str, ...]
    repeat_additions: RepeatAdditions


def repeat_fields(results: Iterable[AnyResult]) -> _RepeatFields:
    """Return the command of each result that has failed by more than an interruption, and what must be added."""
    parts: list[AnyResult] = []
    for result in results:
        # each repeat of a scenario has its own command
        parts += runs_in(result) if isinstance(result, ScenarioResult) else [result]
    commands = []
    needs: list[RepeatNeed] = []
    for part in parts:
        if all(reason.code == EXIT_INTERRUPTED for reason in verdict_of(part).failures):
            continue
        for run in runs_in(part):
            if run.reproduce:
                commands.append(shell_line(run.reproduce))
            needs += run.reproduce_needs
    return {"repeat_commands": tuple(dict.fromkeys(commands)), "repeat_additions": repeat_additions(needs)}


def timed_incidents(result: ScenarioResult, names: NodeNames) -> list[tuple[str, Incident]]:
    """Return the result's incidents and the first violation of each failed check, in order, each with its time."""
    incidents = list(incidents_of(result, names))
    for finding in findings_of(result):
        if finding.status is FindingStatus.FAILED and (bar := finding.evidence.first_violation) is not None:
            # The read-back shows when a lost write was acknowledged, but not when it vanished.
            when = ", at the earliest" if finding.check == DURABILITY else ""
            text = f"first violation ({finding.check}){when}: {bar.label}"
            incidents.append(Incident(bar.start, IncidentKind.VIOLATION, text))
    # a violation that begins with a fault comes after it
    incidents.sort(key=lambda incident: (round(incident.at, 2), incident.kind is IncidentKind.VIOLATION))
    return [(time_in_run_text(result, incident.at), incident) for incident in incidents]


def scenario_remarks(result: ScenarioResult, names: NodeNames, *, several: bool) -> list[Remark]:
    """Return a run's remarks. ``several`` runs share the remark on this machine, whose numbers are then caveats."""
    context = RemarkContext(names, runs_in(result), [result])
    remarks = [*remarks_of(verdict_of(result).reasons, findings_of(result), context), *run_notes(result, names)]

    if (bound := result.generator_bound) is not None:
        label = bound.bottleneck.label
        if several:
            cause = f"{label}, so this is not the cluster's limit"
            short = label
        else:
            cause = result_notes.generator_limit_note(result)
            short = f"{label} for {bound.seconds} s"
        return [
            replace(remark, cause=cause, short_cause=short) if remark.kind == label else remark for remark in remarks
        ]

    if result.machine is not None and (filled_by := result.machine.filled_by) is not None:
        label = filled_by.label
        note = Remark(label, "note", label, label=label)
        if not several:
            advice = f"try {REMEDIES[filled_by]}"
            note = replace(note, cause=result_notes.full_machine_note(result), short_cause=label, advice=advice)
        remarks.append(note)
    return remarks


def all_wrong_keys_table(results: Sequence[ScenarioResult], names: NodeNames) -> Table:
    return run_tables.wrong_keys_table(merge_verifications(result.verification for result in results), names)


def passed_checks(results: Sequence[ScenarioResult], names: NodeNames) -> list[Remark]:
    remarks = remarks_of((), findings_of(*results), RemarkContext(names, results=results))
    return [remark for remark in remarks if remark.status == "passed"]


def shared_fields(
    remarks: Sequence[Remark],
    sections: Sequence[Section],
    runs: Sequence[ScenarioResult],
    caveats: Sequence[str],
    labels: Sequence[str] = (),
) -> dict[str, Any]:
    """Return the fields that every page on these runs has. ``labels`` are what its remarks call the runs."""
    system_notes = [Remark("caveat", "note", text, label="this system") for text in result_notes.system_remarks(runs)]
    protocols = result_notes.etcd_protocol_notes(runs)
    names = names_of(runs)
    of_all_runs = [
        *cold_nodes_notes(runs, labels),
        *slow_node_notes(runs, labels, names),
        *logged_errors_notes(runs, names),
        *redirect_remarks(runs),
    ]
    return {
        **remark_fields([*of_all_runs, *remarks, *system_notes], labels),
        "sections": tuple(section for section in sections if section.table),
        "elections": tuple(chain.from_iterable(run.elections for run in runs)),
        "caveats": (*caveats, *protocols, *result_notes.fsync_notes(runs)),
        "brief_caveats": (*protocols, *result_notes.fsync_notes(runs, short=True)),
        "footer": tuple(_footer_phrases(runs)),
    }


def _footer_phrases(runs: Sequence[ScenarioResult]) -> Iterator[str]:
    """Yield the topmost folder of the runs' files, and their tiers unless all have the default one."""
    files = chain.from_iterable(run.files for run in runs)
    if folders := [Path(file).parent for file in files]:
        topmost = min(folders, key=lambda folder: len(folder.parts))
        yield f"files in {one_line(str(topmost), 400)}/"
    tiers = dict.fromkeys(run.tier for run in runs)
    if tiers.keys() != {DEFAULT_TIER}:
        yield from (f"tier {one_line(tier, 20)}" for tier in tiers)


def events_section(events: Sequence[tuple[str, Incident]]) -> Section:
    """Tabulate (time label, incident) pairs. A brief page has the most important ones, each incident once, and at
    least one election."""
    brief_events = each_incident_once([(at, incident) for at, incident in events if not incident.has_warning])
    brief = _events_table(brief_events)
    if len(brief_events) > _BRIEF_EVENTS:
        key_count = sum(incident.kind in KEY_KINDS for _, incident in brief_events)
        brief = brief.first(min(key_count or _BRIEF_EVENTS, _BRIEF_EVENTS))
    has_election = any(incident.kind is IncidentKind.ELECTION for _, incident in events)
    return Section(_events_table(events), brief, min_rows=1 if has_election else 0)


def _events_table(events: Sequence[tuple[str, Incident]]) -> Table:
    rows = [(at, incident.text) for at, incident in events]
    return Table("What happened", (), rows, texts=2, ranks=importance_ranks([incident for _, incident in events]))


def thresholds_section(thresholds: Sequence[tuple[str, ThresholdOutcome]]) -> Section:
    """A brief page has only the thresholds that passed, since each other one is a warning."""
    passed = run_tables.thresholds_table([pair for pair in thresholds if not pair[1].failed])
    return Section.main(run_tables.thresholds_table(thresholds), passed.first(_BRIEF_THRESHOLDS))


def reply_sections(labelled: Iterable[tuple[str, ScenarioResult]], names: NodeNames) -> list[Section]:
    return [
        Section(result_failures_table(result, names, label), place="wide", in_details=True)
        for label, result in labelled
    ]


def run_sections(result: ScenarioResult, names: NodeNames) -> list[Section]:
    columns = (
        run_tables.latency_table(result),
        run_tables.run_overview_table(result),
        run_tables.warmup_comparison_table(result),
        run_tables.repeats_table(result),
        all_wrong_keys_table([result], names),
        run_tables.node_requests_table(result, names),
        run_tables.member_requests_table(result),
        run_tables.node_times_table(result, names),
        snapshots_table(result),
        longest_snapshots_table(result),
    )
    usage = Section(run_tables.resource_usage_table(result.generator, names))
    if result.generator_bound is None:  # otherwise the generator's numbers are the evidence of a warning
        usage = replace(usage, without_diagnostics=run_tables.node_cpu_table(result.generator, names))
    (failures,) = reply_sections([("", result)], names)
    return [failures, *map(Section, columns), usage]
