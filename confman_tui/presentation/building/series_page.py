"""Builds the page of a series."""

from collections.abc import Sequence
from dataclasses import replace

from confman_tui.core.text.cell_width import one_line
from confman_tui.elections.election import Election
from confman_tui.presentation.building.election_sections import elections_as_events, elections_section
from confman_tui.presentation.building.headline import series_headline
from confman_tui.presentation.building.remarks import RemarkContext, of_run, remarks_of
from confman_tui.presentation.building.run_pages import (
    all_wrong_keys_table,
    names_of,
    passed_checks,
    repeat_fields,
    reply_sections,
    scenario_remarks,
    shared_fields,
    thresholds_section,
)
from confman_tui.presentation.graphs.of_series import series_graphs
from confman_tui.presentation.page import Headline, NoteWeight, Remark, ResultPage, Section
from confman_tui.presentation.tables.node_work import node_timings_note
from confman_tui.presentation.tables.series_table import metrics_by_step_table
from confman_tui.results.model import ScenarioResult, SeriesKind, ThresholdOutcome
from confman_tui.results.pacing import THINK_TIME
from confman_tui.results.series import RunSeries
from confman_tui.results.series_text import insignificant_change_lines, step_value_text, think_time_text
from confman_tui.results.verdict import verdict_of


def series_page(series: RunSeries) -> ResultPage:
    names = names_of(series.results)
    remarks = own_remarks(series)
    thresholds: list[tuple[str, ThresholdOutcome]] = []
    for where, result in named_steps(series):
        remarks += of_run(where, scenario_remarks(result, names, several=True))
        thresholds += [(where, threshold) for threshold in result.thresholds]
    remarks += remarks_on_all_steps(series)
    for text in insignificant_change_lines(series):
        remarks.append(Remark("knee", "note", text, weight=NoteWeight.OBSERVATION))

    tables = [Section.main(metrics_by_step_table(series, name)) for name in series.scenarios]
    caveats = step_length_caveats(series)
    if series.kind is SeriesKind.ENTRIES:
        caveats.append("slopes: least squares over the sizes, ± their 95 % confidence; writers have think time")
    page = page_of_steps(series, series_headline(series), remarks, [*tables, thresholds_section(thresholds)], caveats)
    return replace(page, **repeat_fields(series.results), graphs=tuple(series_graphs(series)))


def page_of_steps(
    series: RunSeries, head: Headline, remarks: Sequence[Remark], sections: Sequence[Section], caveats: Sequence[str]
) -> ResultPage:
    """Build a page with these ``sections`` and ``caveats``, followed by those that any series has."""
    names = names_of(series.results)
    steps = named_steps(series)
    elections: list[tuple[str, Election]] = []
    for where, result in steps:
        elections += [(where, election) for election in result.elections]
    sections = [
        *sections,
        Section(all_wrong_keys_table(series.results, names)),
        elections_section([election for _, election in elections], names),
        *reply_sections(steps, names),
    ]
    timings = [f"{where}: {text}" for where, result in steps if (text := node_timings_note(result))]
    labels = [where for where, _ in steps]
    return ResultPage(
        one_line(series.title, 120),
        head,
        **shared_fields(remarks, sections, series.results, [*caveats, *timings], labels),
        events=elections_as_events(elections, names),
    )


def named_steps(series: RunSeries) -> list[tuple[str, ScenarioResult]]:
    """Return each result with a name such as ``write-10u at 500/s``."""
    steps: list[tuple[str, ScenarioResult]] = []
    for point in series.points:
        value = step_value_text(series.kind, point.value)
        steps += [(f"{result.name} at {value}", result) for result in point.results]
    return steps


def own_remarks(series: RunSeries) -> list[Remark]:
    own_reasons = [reason for reason in verdict_of(series).reasons if not reason.part]
    return remarks_of(own_reasons, (), RemarkContext(names_of(series.results)))


def remarks_on_all_steps(series: RunSeries) -> list[Remark]:
    remarks = passed_checks(series.results, names_of(series.results))
    if capped := think_time_text(series):
        remarks.append(Remark(THINK_TIME, "note", capped))
    return remarks


def step_length_caveats(series: RunSeries) -> list[str]:
    count = series.results[0].count if series.results else None
    if count is not None:
        limit = f", and a limit of {series.step_s:g} s" if series.step_s else ""
        return [f"each step had a count of {count:,}{limit}"]
    return [f"each step lasted {series.step_s:g} s"] if series.step_s else []
