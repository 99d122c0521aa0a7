"""Builds the content of a report from a saved run, the most important part first."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from confman_tui.cluster.elections import Election
from confman_tui.core.plural import plural_s
from confman_tui.history.finding import Finding
from confman_tui.history.write_verdict import Verification
from confman_tui.presentation.graphs.chart_data import time_chart_data
from confman_tui.presentation.headline import TONE_BY_STATE, headline, verdict_prefix
from confman_tui.presentation.overview import tiles
from confman_tui.presentation.overview.tiles import SummaryTile
from confman_tui.presentation.reports.conditions import caveats_of, cluster_text, run_setup_tables, warnings_of
from confman_tui.presentation.reports.model import RunData, RunReport
from confman_tui.presentation.tables import run_tables as tables
from confman_tui.presentation.tables.drill_table import recovery_table, rounds_table
from confman_tui.presentation.tables.election_text import elections_table, incidents_table
from confman_tui.presentation.tables.health_tables import findings_history_table, health_headline, members_table
from confman_tui.presentation.tables.model import NO_TABLE, Table
from confman_tui.presentation.tables.run_tables import operations_table
from confman_tui.presentation.tables.series_table import (
    insignificant_change_lines,
    metrics_by_step_table,
    series_headline_texts,
    step_value_text,
)
from confman_tui.results.findings import findings_of
from confman_tui.results.formatting import clock_time, one_line
from confman_tui.results.model import Outage, ScenarioResult, ThresholdResult
from confman_tui.results.statistics.repeats import merge_verifications
from confman_tui.results.timeline.run_timeline import (
    Incident,
    IncidentKind,
    NodeNamer,
    cluster_incidents,
    fault_text,
    incidents_of,
    membership_incidents,
    outage_cause,
)


def build_report(data: RunData) -> RunReport:
    result, name = data.result, data.run_timeline.member_name
    elections = _elections(data)
    chart = time_chart_data(data.timeline, data.run_timeline, _outages(data), _incidents(data))
    verification = merge_verifications(one.verification for one in data.results) or (
        data.drill.verification if data.drill else None
    )
    thresholds = _thresholds(data)
    verdict = data.verdict
    started = result.outcome.started if result is not None else data.started
    happened = incidents_table(_incidents(data), chart.origin) if chart is not None and chart.rows else NO_TABLE
    summary = ": ".join(filter(None, (verdict_prefix(verdict), data.monitoring_headline)))
    summary += f"; at the last spurious one, {why}" if (why := data.run_timeline.watched.last_spurious_evidence) else ""
    about = [
        "" if started is None else clock_time(started, "%Y-%m-%d %H:%M"),
        cluster_text(data),
        f"tier {one_line(result.tier, 20)}" if result is not None else "",
    ]
    return RunReport(
        name=_report_name(data),
        id=one_line(data.id, 120),
        label=one_line(data.label, 120),
        about=tuple(text for text in about if text),
        verdict=str(verdict),
        tone=TONE_BY_STATE[verdict.state],
        headline=one_line(headline(data.final_result) if data.final_result is not None else summary, 600),
        facts=_summary_tiles(data, elections, verification),
        warnings=tuple(warnings_of(data)),
        findings=_findings_with_start_time(data),
        thresholds=tables.thresholds_table(thresholds),
        series=data.series,
        time_chart_data=chart,
        result=result,
        elections=elections,
        wide_tables=[
            *filter(None, (*_series_and_drill_tables(data), elections_table(elections, name), *_health_tables(data)))
        ],
        tables=[
            *filter(None, (happened, tables.verification_table(verification, name), *_metric_tables(result, name)))
        ],
        small_tables=[*filter(None, run_setup_tables(data))],
        limits=tuple(caveats_of(data)),
    )


def _findings_with_start_time(data: RunData) -> tuple[Finding, ...]:
    """Return the checks' findings, with the run's start as their charts' time origin if an old release saved none."""
    found, result = findings_of(data.final_result) if data.final_result is not None else (), data.result
    if result is None or len(result.repeats) > 1:
        return found
    return tuple(one.with_axis_origin(result.outcome.started - result.warmup_s) for one in found)


def _health_tables(data: RunData) -> list[Table]:
    record = data.run_timeline.watched.health
    if record.latest is None:
        return []
    members = members_table(record.latest, "Members at the end")
    members.notes = [health_headline(record.latest)]
    return [members, findings_history_table(record)]


def _series_and_drill_tables(data: RunData) -> list[Table]:
    if (series := data.series) is not None:
        shape = Table("Analysis", (), (), (*series_headline_texts(series), *insignificant_change_lines(series)))
        return [
            *(metrics_by_step_table(series, name) for name in series.scenarios),
            *[shape] * (series.capacity is None),
        ]
    return [
        table(data.drill.rounds, data.run_timeline.member_name)
        for table in (rounds_table, recovery_table)
        if data.drill
    ]


def _metric_tables(result: ScenarioResult | None, name_of: NodeNamer) -> list[Table]:
    if result is None:
        return []
    outcome = result.outcome
    failed = tables.failures_table(outcome.failures_by_cause, outcome.error_texts, outcome.requests)
    others = (
        tables.node_requests_table(result, name_of),
        tables.member_requests_table(result),
        tables.repeats_table(result),
        tables.repeat_statistics_table(result),
    )
    return [operations_table(result), tables.latency_table(result), failed, *others]


def _report_name(data: RunData) -> str:
    if data.series is not None:
        return one_line(data.series.title, 120)
    if data.drill is not None:
        return "rolling restart" if data.drill.is_rolling_restart else "election drill"
    return one_line(data.result.name if data.result is not None else data.kind, 60)


def _elections(data: RunData) -> tuple[Election, ...]:
    if data.results:
        return tuple(one for result in data.results for one in result.elections)
    return tuple(
        filter(None, (one.election for one in data.drill.rounds)) if data.drill else data.run_timeline.elections
    )


def _thresholds(data: RunData) -> list[tuple[str, ThresholdResult]]:
    """Return (series step label, threshold) pairs; the label is empty outside a series."""
    if data.series is not None and data.series.capacity is None:
        kind = data.series.kind
        return [
            (f"{result.name}, {step_value_text(kind, point.value)}", one)
            for point in data.series.points
            for result in point.results
            for one in result.thresholds
        ]
    found = data.drill.thresholds if data.drill is not None else ()
    if not found and data.result is not None:
        found = data.result.thresholds
    return [("", one) for one in found]


def _outages(data: RunData) -> tuple[Outage, ...]:
    if data.results:
        return tuple(one for result in data.results for one in result.outages)
    rows = data.timeline.rows
    return data.run_timeline.outages(rows[0].at, rows[-1].at + rows[-1].seconds) if rows else ()


def _incidents(data: RunData) -> Sequence[Incident]:
    if data.result is not None:
        return incidents_of(data.result, data.run_timeline.member_name)
    timeline, name = data.run_timeline, data.run_timeline.member_name
    found = [Incident(fault.at, IncidentKind.FAULT, fault_text(fault, name)) for fault in timeline.faults]
    found += membership_incidents(timeline.watched.member_changes)
    found += cluster_incidents(timeline.elections, _outages(data), timeline.recoveries, name)
    return sorted(found, key=lambda one: one.at)


def _summary_tiles(
    data: RunData, elections: tuple[Election, ...], verification: Verification | None
) -> tuple[SummaryTile, ...]:
    speed: tuple[SummaryTile, ...] = ()
    if data.result is not None:
        speed = (tiles.throughput_tile(data.result), tiles.latency_tile(data.result))
    elif data.series is not None and data.series.capacity is not None:
        speed = (tiles.capacity_tile(data.series.capacity),)
    gap = max(_outages(data), key=lambda one: one.seconds, default=None)
    many = sum(not election.stalled for election in elections)
    word = f"{many} election{plural_s(many)}" if many else "no election"
    writes: tuple[SummaryTile, ...] = ()
    if gap is not None:
        several = len(_outages(data)) > 1
        cause = outage_cause(gap, data.run_timeline.member_name) or word
        about = f"± {gap.uncertainty_s:.2f} s{', the longest' if several else ''}; {cause}"
        writes = (SummaryTile("Write downtime", f"{gap.seconds:.2f}", "s", about, "warn"),)
    elif data.drill is not None:
        writes = (replace(tiles.drill_downtime_tile(data.drill), about=word),)
    elif data.result is not None and data.result.outcome.writes_ok:
        writes = (SummaryTile("Write downtime", "none", "", word, "good"),)
    if stall := max(filter(None, (run.stall for run in (data.drill, *data.results) if run)), default=None):
        writes += (tiles.stall_tile(stall),)
    if verification is not None:
        writes += (tiles.lost_writes_tile(verification),)
    # a drill is about its elections, any other run about its speed
    facts = (*writes, *speed) if data.drill is not None else (*speed, *writes)
    return facts if data.result is None else (*facts, tiles.failed_requests_tile([data.result]))
