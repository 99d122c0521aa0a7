"""Builds the `Overview` of scenarios, a drill or a series."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from confman_tui.core.errors import EXIT_OK, ExitReason, Reason
from confman_tui.history.finding import Finding
from confman_tui.presentation.headline import overall_verdict
from confman_tui.presentation.overview.tiles import (
    SummaryTile,
    capacity_tile,
    drill_tiles,
    impact_tiles,
    lost_writes_tile,
    scenario_tiles,
)
from confman_tui.presentation.overview.warning_lines import (
    WarningLine,
    finding_warnings,
    reason_warnings,
    scenario_warnings,
    worst_first,
)
from confman_tui.presentation.tables.series_table import series_headline_texts, step_value_text
from confman_tui.results.findings import findings_of
from confman_tui.results.formatting import counted
from confman_tui.results.model import DrillEnded, RunSeries, ScenarioResult
from confman_tui.results.statistics.drill_rounds import drill_headline_metrics
from confman_tui.results.statistics.repeats import merge_verifications
from confman_tui.results.verdict import Verdict, capacity_reasons, trial_reasons, verdict_from_reasons, verdict_of


@dataclass(frozen=True, slots=True)
class Overview:
    """What a result starts with. ``findings`` are for the table of checks and the evidence further down."""

    verdict: Verdict
    subject: str
    """What ran, such as ``write-10u, 1 election``."""
    tiles: Sequence[SummaryTile]
    warnings: Sequence[WarningLine]
    findings: Sequence[Finding]


def scenarios_overview(results: Sequence[ScenarioResult], other_reasons: Sequence[ExitReason] = ()) -> Overview:
    """Summarize one scenario or several. ``other_reasons`` are the session's, which may repeat those of a scenario."""
    several = len(results) > 1
    verdict = overall_verdict(results, other_reasons)[0]
    own = [reason for result in results for reason in verdict_of(result).reasons]
    if not several and verdict.exit_code in (EXIT_OK, *(reason.code for reason in own)):
        verdict = verdict_of(results[0])  # as it is saved: a warning of the session is not one of the run
    warnings = reason_warnings([reason for reason in verdict.reasons if reason not in own], ())
    for result in results:
        where, findings = result.name if several else "", findings_of(result)
        warnings += finding_warnings(findings, where)
        warnings += scenario_warnings(result, verdict_of(result).reasons, findings, where)
    subject = [counted(len(results), "scenario") if several else results[0].name]
    if (runs := max(len(result.repeats) for result in results)) > 1:
        subject.append(f"medians of {runs} runs")
    if elections := sum(not election.stalled for result in results for election in result.elections):
        subject.append(counted(elections, "election"))
    return Overview(verdict, ", ".join(subject), scenario_tiles(results), worst_first(warnings), findings_of(*results))


def drill_overview(drill: DrillEnded, load: ScenarioResult | None) -> Overview:
    """Summarize a drill; throughput and latency are those of its background ``load``."""
    verdict, findings = verdict_of(drill), findings_of(drill)
    if load is None:
        others = reason_warnings(verdict.reasons, findings)
    else:
        others = scenario_warnings(load, verdict.reasons, findings)
    subject = drill_headline_metrics(drill.rounds)[0].text
    return Overview(
        verdict, subject, drill_tiles(drill, load), worst_first([*finding_warnings(findings), *others]), findings
    )


def series_overview(series: RunSeries, other_reasons: Sequence[ExitReason] = ()) -> Overview:
    verdict, findings, capacity = verdict_of(series), findings_of(series), series.capacity
    codes = {reason.code for reason in verdict.reasons}
    outside = [reason for reason in other_reasons if reason.code and reason.code not in codes]
    warnings = [*finding_warnings(findings), *reason_warnings(outside, ())]
    for point in series.points:
        for result in point.results:
            where = f"{result.name}, {step_value_text(series.kind, point.value)}"
            if capacity is None:
                warnings += scenario_warnings(result, verdict_of(result).reasons, findings_of(result), where)
            else:
                warnings += reason_warnings(trial_reasons(result), findings_of(result), where)
    if capacity is None:
        subject, tiles = "; ".join(series_headline_texts(series)), impact_tiles(series.results)
        if series.stopped_early:
            text = f"stopped early, after {len(series.points)} of {len(series.wanted)} steps"
            warnings.append(WarningLine("▲", text, "warn"))
    else:
        subject = f"{series.title}, {counted(len(capacity.trials), 'trial')}"
        verification = merge_verifications(result.verification for result in series.results)
        tiles = [capacity_tile(capacity), lost_writes_tile(verification)]
        warnings += reason_warnings((_without_tile(one, series) for one in capacity_reasons(series, capacity)), ())
    whole = verdict_from_reasons([*verdict.reasons, *outside])
    return Overview(whole, subject, tiles if series.points else [], worst_first(warnings), findings)


def _without_tile(reason: ExitReason, series: RunSeries) -> ExitReason:
    """Shorten the reason of a generator-bound search, whose text starts with what the capacity's tile shows."""
    failing = series.capacity.lowest_failed_trial if series.capacity else None
    if reason.word != Reason.GENERATOR_BOUND or failing is None:
        return reason
    return ExitReason(reason.code, f"{Reason.GENERATOR_BOUND} at {failing.rate:,}/s: {failing.reason}", reason.word)
