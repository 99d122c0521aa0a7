"""Builds the page of a saved run, and of a *watch*: read-only monitoring of a cluster, without load.

A saved run's page is the page that the run showed when it ended, with graphs over time and tables of its set-up added.
"""

from collections.abc import Sequence
from dataclasses import replace

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.member_names import display_names
from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.numbers import clock_time
from confman_tui.core.tiers import DEFAULT_TIER
from confman_tui.elections.election import Election
from confman_tui.presentation.building import ci_cases
from confman_tui.presentation.building.conditions import caveats_of, cluster_text, setup_tables
from confman_tui.presentation.building.election_sections import election_gallery, elections_as_events, elections_section
from confman_tui.presentation.building.headline import badge_of
from confman_tui.presentation.building.remarks import RemarkContext, remark_fields, remarks_of
from confman_tui.presentation.building.result_kinds import cases_of, page_of
from confman_tui.presentation.building.run_pages import events_section, names_of, scenarios_page
from confman_tui.presentation.graphs.chart_data import time_chart_data
from confman_tui.presentation.graphs.time_charts import time_charts
from confman_tui.presentation.page import Headline, Remark, ResultPage, Section, TestCase
from confman_tui.presentation.tables.election_text import WEEKDAY_AND_TIME, start_time_text
from confman_tui.presentation.tables.health_tables import findings_history_table, health_headline, members_table
from confman_tui.results.command import CommandResult
from confman_tui.results.disruptions import Outage
from confman_tui.results.headline_metric import HeadlineMetric, HeadlineTopic
from confman_tui.results.model import ScenarioResult
from confman_tui.results.monitoring_text import monitoring_headline_text
from confman_tui.results.run_kind import RunKind
from confman_tui.results.suites import SUITE
from confman_tui.results.timeline.incident_text import Incident, IncidentKind, fault_text
from confman_tui.results.timeline.incidents import (
    cluster_incidents,
    incidents_of,
    membership_incidents,
    open_election_incident,
)
from confman_tui.results.timeline.watch_summary import WatchSummary
from confman_tui.results.verdict import Verdict
from confman_tui.results.watch_outcome import WatchOutcome
from confman_tui.storage.runs.run_data import RunData


def watch_page(watched: WatchSummary, verdict: Verdict, now: float, elections: Sequence[Election] = ()) -> ResultPage:
    """Build the page of read-only monitoring that ended, or is looked at, at the epoch time ``now``."""
    nodes = [node.node for node in watched.view.nodes] if watched.view is not None else []
    names = NodeNames(display_names(nodes, watched.health.latest))
    seen = monitoring_headline_text(watched, now) if watched.view is not None else ""
    remarks = remarks_of(verdict.reasons, (), RemarkContext(names))
    phrases = (HeadlineMetric(HeadlineTopic.ELECTIONS, seen),) if seen else ()
    head = Headline(badge_of(verdict), seen, (), phrases)
    events = elections_as_events([(start_time_text(election), election) for election in elections], names)
    fields = remark_fields(remarks)
    fields["warnings"] = tuple(map(_with_time_of_day, fields["warnings"]))
    return ResultPage("watch", head, **fields, events=events, sections=_health_sections(watched, remarks))


def _with_time_of_day(remark: Remark) -> Remark:
    return remark if remark.began_at is None else replace(remark, where=clock_time(remark.began_at, WEEKDAY_AND_TIME))


def ended_watch_page(outcome: WatchOutcome) -> ResultPage:
    """Build the page that a watch prints at its end."""
    page = watch_page(outcome.watched, outcome.verdict, outcome.ended, outcome.elections)
    return replace(page, footer=(f"{outcome.requests_sent:,} requests sent",))


def command_of(runs: Sequence[RunData]) -> CommandResult:
    """Return saved runs as one `CommandResult`, with the findings of the commands that ended with these runs."""
    return CommandResult(
        tuple(data.final_result or data for data in runs),
        tuple(finding for data in runs for finding in data.command_findings),
    )


def suite_page(suite_id: str, command: CommandResult) -> ResultPage:
    """Build the page with a row for each scenario of a saved suite. Its verdict also counts runs without results."""
    if not command.scenarios:
        return ResultPage(SUITE, Headline(badge_of(command.verdict)), id=one_line(suite_id, 120))
    page = replace(scenarios_page(command.scenarios), title=SUITE, id=one_line(suite_id, 120))
    absent = [part for part in command.parts if not isinstance(part, ScenarioResult)]
    if not absent:
        return page
    remarks = remarks_of(CommandResult(tuple(absent)).verdict.reasons, (), RemarkContext())
    head = replace(page.head, badge=badge_of(command.verdict))
    return replace(page, head=head, **remark_fields([*remarks, *page.remarks]))


def saved_page(data: RunData) -> ResultPage:
    """Build the page of a saved run of any kind.

    A scenario's result has its outages and incidents. Without such a result, we rebuild them from the recorded events.
    A watch or an aborted run has no final result at all, so its elections and its list of events come from the
    recording too. A watch's page already has the health tables, and any other page gets them here.
    """
    result = data.result
    events = data.run_timeline
    outages = result.outages if result is not None else _recorded_outages(data)
    incidents = incidents_of(result, NodeNames(result.node_names)) if result else _recorded_incidents(data, outages)
    charts = time_chart_data(data.timeline, events, outages, incidents)
    page, cases = _page_and_test_cases(data)
    sections = [*page.sections, *(() if data.kind is RunKind.WATCH else _health_sections(events.watched, page.remarks))]
    if data.final_result is None:
        origin = charts.origin if charts is not None else data.started or 0.0
        timed = [(f"{incident.at - origin:.2f} s", incident) for incident in incidents]
        page = replace(page, elections=tuple(events.elections), events=events_section(timed))
        sections.insert(0, elections_section(events.elections, events.node_names))
    names = names_of(data.parent.runs if data.parent is not None else filter(None, [result]))
    sections += [Section(table, place="setup") for table in setup_tables(data)]
    return replace(
        page,
        sections=tuple(section for section in sections if section.table),
        caveats=tuple(dict.fromkeys((*caveats_of(data), *page.caveats))),
        id=one_line(data.id, 120),
        label=one_line(data.label, 120),
        about=_about(data),
        file_problems=file_problems_of(data),
        time_graphs=time_charts(charts) if charts is not None else None,
        election_gallery=election_gallery(page.elections, names if names.by_url else events.node_names),
        test_cases=tuple(cases),
        properties=_properties(data),
    )


def _about(data: RunData) -> tuple[str, ...]:
    result = data.result
    started = result.outcome.started if result is not None else data.started
    about = [] if started is None else [clock_time(started, "%Y-%m-%d %H:%M")]
    about.append(cluster_text(data))
    if result is not None and result.tier != DEFAULT_TIER:
        about.append(f"tier {one_line(result.tier, 20)}")
    return tuple(about)


def file_problems_of(data: RunData) -> tuple[str, ...]:
    problems = list(data.problems)
    if not data.complete:
        problems.append("The run was cut off: these are the results saved until then.")
    if data.timeline.skipped:
        problems.append(f"{data.timeline.skipped:,} seconds of the timeline can't be read and are left out.")
    return tuple(problems)


def _page_and_test_cases(data: RunData) -> tuple[ResultPage, list[TestCase]]:
    if data.final_result is not None:
        return page_of(data.final_result), cases_of(data.final_result)
    watched = data.run_timeline.watched
    verdict = data.verdict
    if data.kind is RunKind.WATCH and watched.view is not None:
        page = watch_page(watched, verdict, data.ended or watched.view.at)
        return page, ci_cases.watch_cases(verdict, watched.health, page.head.subject)
    remarks = remark_fields(remarks_of(verdict.reasons, (), RemarkContext(data.run_timeline.node_names)))
    return ResultPage(one_line(data.kind, 60), Headline(badge_of(verdict)), **remarks), [
        ci_cases.incomplete_run_case(data.kind)
    ]


def _properties(data: RunData) -> tuple[tuple[str, str], ...]:
    found: dict[str, object] = {"label": data.label or None, **dict(ci_cases.verdict_properties(data.verdict))}
    if data.result is not None:
        outcome = data.result.outcome
        found |= {"requests": outcome.requests, "failures": outcome.failures}
        found |= {"rps": f"{outcome.rps:.3f}", "p99_us": outcome.p99_us}
    return tuple((name, str(value)) for name, value in found.items() if value is not None)


def _health_sections(watched: WatchSummary, remarks: Sequence[Remark]) -> tuple[Section, ...]:
    if (health := watched.health.latest) is None:
        return ()
    members = replace(members_table(health, "Members at the end"), notes=[health_headline(health)])
    advised = {node for remark in remarks if remark.advice for node in remark.troubled_nodes}
    findings = findings_history_table(watched.health, advised)
    return tuple(Section(table, place="wide") for table in (members, findings) if table)


def _recorded_outages(data: RunData) -> tuple[Outage, ...]:
    rows = data.timeline.rows
    return data.run_timeline.outages(rows[0].at, rows[-1].at + rows[-1].seconds) if rows else ()


def _recorded_incidents(data: RunData, outages: Sequence[Outage]) -> list[Incident]:
    timeline = data.run_timeline
    names = data.run_timeline.node_names
    found = [Incident(fault.at, IncidentKind.FAULT, fault_text(fault, names)) for fault in timeline.faults]
    found += membership_incidents(timeline.watched.member_changes)
    found += cluster_incidents(timeline.elections, outages, timeline.recoveries, names, timeline.faults)
    if timeline.open_election is not None:
        found.append(open_election_incident(timeline.open_election, names))
    return sorted(found, key=lambda incident: incident.at)
