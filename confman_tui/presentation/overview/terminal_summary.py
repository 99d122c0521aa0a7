"""The summary of a run as a terminal shows it: the overview, then the tables, in colour and at the terminal's width.
`printed_summary` has the text for a pipe."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from textwrap import wrap
from types import MappingProxyType

from confman_tui.core.errors import ExitReason
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.presentation.overview.building import Overview, drill_overview, scenarios_overview, series_overview
from confman_tui.presentation.overview.layout import overview_lines
from confman_tui.presentation.overview.member_names import overview_with_member_names, with_member_names
from confman_tui.presentation.overview.warning_lines import checks_table
from confman_tui.presentation.printed_summary import footer_line
from confman_tui.presentation.tables.drill_table import drill_read_outage_lines, recovery_table, rounds_table
from confman_tui.presentation.tables.findings import shown_evidence_notes
from confman_tui.presentation.tables.model import Table
from confman_tui.presentation.tables.result_notes import generator_limit_note, read_outage_lines, system_caveat_lines
from confman_tui.presentation.tables.results_table import measurement_notes, scenarios_table, table_legends
from confman_tui.presentation.tables.run_tables import repeat_statistics_table, thresholds_table
from confman_tui.presentation.tables.series_table import (
    insignificant_change_lines,
    metrics_by_step_table,
    step_value_text,
)
from confman_tui.presentation.tables.terminal import MAX_TABLE_WIDTH, StyledLine, Terminal, Tone
from confman_tui.results.formatting import node_display_name, one_line
from confman_tui.results.model import DrillEnded, RunSeries, ScenarioResult
from confman_tui.results.timeline.run_timeline import incidents_of

_NO_NAMES: Mapping[str, str] = MappingProxyType({})


def runs_on_terminal(
    results: Sequence[ScenarioResult],
    series: Sequence[RunSeries],
    reasons: Sequence[ExitReason],
    terminal: Terminal,
    *,
    verbose: bool,
    names: Mapping[str, str] = _NO_NAMES,
) -> str:
    """Return the summary of scenarios and series. ``reasons`` are failures and warnings that belong to no run, and
    ``names`` are the members' names by base URL, to be shown instead of their addresses."""
    parts = (
        [_page(scenarios_overview(results, reasons), _run_tables(results, verbose, names), terminal, names)]
        if results
        else []
    )
    parts += [
        _page(series_overview(one, () if results else reasons), _series_tables(one), terminal, names) for one in series
    ]
    runs = [*results, *(run for one in series for run in one.results)]
    notes = [*read_outage_lines(results), *(measurement_notes(results) if verbose else ())]
    return _with_notes(parts, [with_member_names(note, names) for note in notes], runs, terminal, verbose)


def drill_on_terminal(
    drill: DrillEnded,
    load: ScenarioResult | None,
    terminal: Terminal,
    *,
    verbose: bool,
    names: Mapping[str, str] = _NO_NAMES,
) -> str:
    def name_of(node: str | None) -> str:
        return with_member_names(node_display_name(node), names)

    passed = thresholds_table([("", one) for one in drill.thresholds if not one.failed])
    tables = [rounds_table(drill.rounds, name_of), recovery_table(drill.rounds, name_of), passed]
    page = _page(drill_overview(drill, load), tables, terminal, names)
    notes = [with_member_names(note, names) for note in drill_read_outage_lines(drill)]
    return _with_notes([page], notes, [load] if load else [], terminal, verbose)


def _run_tables(results: Sequence[ScenarioResult], verbose: bool, names: Mapping[str, str]) -> list[Table]:
    several = len(results) > 1
    happened = []
    for result in results:
        began = result.repeats[0].started if result.repeats else result.outcome.started
        name = f"{result.name}, " if several else ""
        happened += [
            (f"{name}{one.at - began:.2f} s", with_member_names(one.text, names)) for one in incidents_of(result)
        ]
    # a failed threshold has a warning's line
    passed = [(one.name if several else "", found) for one in results for found in one.thresholds if not found.failed]
    return [
        replace(scenarios_table(results), notes=table_legends(results, verbose=verbose)),
        *map(repeat_statistics_table, results),
        thresholds_table(passed),
        Table.of_pairs("What happened", *happened),
    ]


def _series_tables(series: RunSeries) -> list[Table]:
    passed = [
        (f"{result.name}, {step_value_text(series.kind, point.value)}", one)
        for point in (series.points if series.capacity is None else ())
        for result in point.results
        for one in result.thresholds
        if not one.failed
    ]
    steps = [metrics_by_step_table(series, name) for name in series.scenarios]
    notes = insignificant_change_lines(series) if series.capacity is None else ()
    return [*steps, Table("", (), (), notes), thresholds_table(passed)]


def _page(overview: Overview, tables: Iterable[Table], terminal: Terminal, names: Mapping[str, str]) -> str:
    overview = overview_with_member_names(overview, names)
    width = min(terminal.width, MAX_TABLE_WIDTH)
    shown = filter(None, (*tables, checks_table(overview.findings), *map(_evidence_table, overview.findings)))
    blocks = [overview_lines(overview, width), *(_table_lines(table, width) for table in shown)]
    return "\n\n".join(map(terminal.render, blocks))


def _evidence_table(finding: Finding) -> Table:
    notes = shown_evidence_notes(finding) if finding.status is FindingStatus.FAILED else ()
    return Table.of_pairs(f"Evidence: {finding.check}", *(("", note) for note in notes))


def _with_notes(
    pages: Sequence[str], notes: Sequence[str], runs: Sequence[ScenarioResult], terminal: Terminal, verbose: bool
) -> str:
    bound = [
        f"{run.name}: {text}" for run in runs if (verbose or len(runs) == 1) and (text := generator_limit_note(run))
    ]
    table = Table("", (), (), [*notes, *bound, *system_caveat_lines(runs, verbose=verbose)])
    lines = _table_lines(table, min(terminal.width, MAX_TABLE_WIDTH))
    if footer := footer_line(runs, verbose=verbose):
        lines.append([(footer, "dim")])
    return "\n\n".join(filter(None, (*pages, terminal.render(lines))))


def _table_lines(table: Table, width: int) -> list[StyledLine]:
    lines: list[StyledLine] = [[(table.title, "title")]] if table.title else []
    tones: Sequence[Tone] = table.tones or ["plain"] * len(table.rows)
    if table.heading:
        lines += table.styled_lines(width)
    else:
        left = min(width // 2, max((len(row[0]) + 2 for row in table.rows if row[0]), default=0))
        for (name, value), tone in zip(table.rows, tones, strict=False):
            if len(name) >= left > 0:
                lines.append([(one_line(name, width), "plain")])
                name = ""
            for number, part in enumerate(wrap(value, width - left, break_on_hyphens=False)):
                lines.append([(("" if number else name).ljust(left), "plain"), (part, tone)])
    return lines + [
        [(part, "dim")]
        for note in table.notes
        for part in wrap(note, width, subsequent_indent="  ", break_on_hyphens=False)
    ]
