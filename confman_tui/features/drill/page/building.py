"""Builds the page of a drill, and its test cases for a CI server."""

from dataclasses import replace
from typing import override

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_UNAVAILABLE
from confman_tui.features.drill.page import tables as drill_table
from confman_tui.features.drill.page.headline import drill_headline, drill_tiles
from confman_tui.features.drill.page.sections import round_details_section, rounds_section
from confman_tui.features.drill.result import DrillResult
from confman_tui.presentation.building.ci_cases import correctness_cases, threshold_case
from confman_tui.presentation.building.election_sections import elections_section
from confman_tui.presentation.building.remarks import RemarkContext, remarks_of
from confman_tui.presentation.building.result_kinds import ResultPages, RowOfResult
from confman_tui.presentation.building.run_notes import pace_remarks, run_notes
from confman_tui.presentation.building.run_pages import (
    events_section,
    names_of,
    repeat_fields,
    run_sections,
    shared_fields,
    thresholds_section,
    timed_incidents,
)
from confman_tui.presentation.graphs.of_latency import latency_graphs
from confman_tui.presentation.page import Headline, ResultPage, Section, TestCase
from confman_tui.presentation.tables import result_notes, run_tables
from confman_tui.presentation.tables.node_work import node_timings_note
from confman_tui.presentation.tables.results_table import measurement_notes
from confman_tui.results.findings import findings_of
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.incident_text import Incident, IncidentKind
from confman_tui.results.tree import runs_in
from confman_tui.results.verdict import verdict_of
from confman_tui.wording.verdicts import reason_text


class DrillPages(ResultPages[DrillResult]):
    @override
    def page(self, result: DrillResult) -> ResultPage:
        return drill_page(result)

    @override
    def headline(self, result: DrillResult) -> Headline:
        return drill_headline(result)

    @override
    def test_cases(self, result: DrillResult) -> list[TestCase]:
        return drill_cases(result)

    @override
    def row(self, result: DrillResult) -> RowOfResult:
        return RowOfResult(drill_tiles(result), result.load)


def drill_page(drill: DrillResult) -> ResultPage:
    loads = runs_in(drill)
    names = names_of(loads)
    remarks = remarks_of(verdict_of(drill).reasons, findings_of(drill), RemarkContext(names, loads, [drill]))
    events: list[tuple[str, Incident]] = []
    caveats = _unserved_reads_texts(drill, names)
    for load in loads:
        remarks += run_notes(replace(load, availability=()), names)
        events += timed_incidents(load, names)
        caveats += filter(None, [node_timings_note(load)])
    remarks += pace_remarks(loads)
    caveats += measurement_notes(loads, names)

    # a brief page tells what happened by its rounds, unless a violation needs its place among the events
    is_violated = any(incident.kind is IncidentKind.VIOLATION for _, incident in events)
    happened = events_section(events)
    sections = [
        rounds_section(drill.rounds, names, explained=not is_violated),
        round_details_section(drill.rounds, names),
        *_drill_sections(drill, names),
    ]
    return ResultPage(
        "rolling restart" if drill.is_rolling_restart else "election drill",
        drill_headline(drill),
        **shared_fields(remarks, sections, loads, caveats),
        **repeat_fields([drill]),
        events=happened if is_violated else Section(happened.table),
        graphs=() if drill.load is None else latency_graphs(drill.load.outcome),
    )


def _unserved_reads_texts(drill: DrillResult, names: NodeNames) -> list[str]:
    """Name the nodes that were out of service, apart from those that the drill shut down."""
    shut_down = {round_.fault.node for round_ in drill.rounds if round_.fault and round_.fault.kind.ends_process}
    others = [served for served in drill.measured.availability if served.node not in shut_down]
    return result_notes.read_outage_texts(others, load_reads=False, name_of=names)


def _drill_sections(drill: DrillResult, names: NodeNames) -> list[Section]:
    """Return what follows the rounds."""
    load = drill.load
    measured = drill.measured
    thresholds = measured.thresholds or (load.thresholds if load is not None else ())
    recoveries = drill_table.recovery_table(drill.rounds, names, only_notable=False)
    notable_recoveries = drill_table.recovery_table(drill.rounds, names, only_notable=True)
    sections = [
        Section.main(recoveries, notable_recoveries),
        thresholds_section([("", threshold) for threshold in thresholds]),
    ]
    if load is None:
        return [*sections, Section(run_tables.wrong_keys_table(measured.verification, names))]
    sections.append(_elections_outside_rounds(load, drill, names))
    return sections + run_sections(replace(load, verification=measured.verification), names)


def _elections_outside_rounds(load: ScenarioResult, drill: DrillResult, names: NodeNames) -> Section:
    of_rounds = {round_.election.origin for round_ in drill.rounds if round_.election is not None}
    others = [election for election in load.elections if election.origin not in of_rounds]
    section = elections_section(others, names)
    if not section.table:
        return section
    table = replace(section.table, title="Other elections")
    if all(election.stalled for election in others):
        return replace(section, table=table)
    return replace(section, table=table, brief=replace(table, notes=()), may_be_cut=True)


def drill_cases(drill: DrillResult) -> list[TestCase]:
    verdict = verdict_of(drill)
    load = drill.load
    thresholds = drill.measured.thresholds or (load.thresholds if load is not None else ())
    duration_s = load.duration_s if load is not None else 0.0
    cases = [threshold_case("drill", threshold, duration_s, verdict) for threshold in thresholds]
    names = names_of(runs_in(drill))
    limits = TestCase("drill", "every round within its limits")
    exceeded = [reason_text(reason, names) for reason in verdict.reasons if reason.code == EXIT_UNAVAILABLE]
    if exceeded:
        limits = replace(limits, outcome="failure", message="; ".join(exceeded), type="unavailable")
    return [*cases, limits, *correctness_cases("drill", drill, verdict, codes_with_own_case=(EXIT_UNAVAILABLE,))]
