"""Builds a dashboard session's summary: the verdict, what went wrong, a row for each run, and the leader changes."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import UNKNOWN_TEXT, counted, milliseconds, rate
from confman_tui.elections.election import Election
from confman_tui.history.finding import Finding
from confman_tui.measurement.failure_causes import CAUSE_TEXT, Cause
from confman_tui.presentation.building.election_sections import leader_change_notes
from confman_tui.presentation.building.headline import badge_of, subject_of, was_stopped
from confman_tui.presentation.building.remarks import (
    RemarkContext,
    busy_applying_remarks,
    changed_load_remarks,
    of_run,
    remark_fields,
    remarks_of,
)
from confman_tui.presentation.building.run_pages import drill_page, names_of, scenarios_page, series_page
from confman_tui.presentation.building.tiles import drill_tiles, impact_tiles
from confman_tui.presentation.page import Headline, Remark, ResultPage, Section, Table, Tile
from confman_tui.results.command import CommandResult
from confman_tui.results.model import DrillResult, RunSeries, ScenarioResult
from confman_tui.results.number import NOT_MEASURED
from confman_tui.results.statistics.repeats import median_of, repetitions_of
from confman_tui.results.timeline import between_runs
from confman_tui.results.timeline.incidents import time_in_run_text
from confman_tui.results.tree import AnyResult, runs_in
from confman_tui.results.verdict import reasons_of, reasons_of_part
from confman_tui.wording.finding_text import read_statement, statement_text
from confman_tui.wording.of_cluster import short_election_text

_HEADING = ("run", "req/s", "p99 ms", "failed", "write downtime", "lost")
_MAX_NAMED_RUNS = 3
_NO_SPEED = (UNKNOWN_TEXT, UNKNOWN_TEXT)


def session_page(command: CommandResult, earlier_runs: int = 0) -> ResultPage:
    """Build the page, whose numbers go on from the ``earlier_runs`` of the same program."""
    names = NodeNames({**names_of(command.runs).by_url, **command.node_names})
    pages = [_page_of(part) for part in command.results]
    remarks: list[Remark] = []
    rows = []
    leader_changes: list[tuple[str, Election]] = []
    for number, (part, page) in enumerate(zip(command.results, pages, strict=True), earlier_runs + 1):
        remarks += of_run(f"#{number}", page.warnings)
        if isinstance(part, ScenarioResult):
            remarks += of_run(f"#{number}", [*changed_load_remarks(part), *busy_applying_remarks(part, names)])
        rows.append((f"{page.head.badge.glyph} #{number} {_name_of(part, page)}", *_cells_of(part)))
        for run in [part] if isinstance(part, ScenarioResult) else runs_in(part):  # the former has all its repeats
            for election in run.elections:
                if not election.leader_stayed:
                    leader_changes.append((f"#{number}, {time_in_run_text(run, election.origin)}", election))
    remarks += leader_change_notes(leader_changes, names)
    remarks += _remarks_outside_runs(command, names)
    tones = [page.head.badge.tone for page in pages]
    table = Table("", _HEADING, rows, [_causes_text(command.runs)], tones=tones, optional_columns=("failed",))
    verdict = command.verdict
    subject = ", ".join(filter(None, (counted(len(rows), "run"), _leader_changes_text(command, len(leader_changes)))))
    return ResultPage(
        "session",
        Headline(badge_of(verdict, where=_blamed_runs_text(command, earlier_runs)), subject_of(verdict, subject)),
        **remark_fields(map(_shortened, remarks)),
        repeat_commands=tuple(dict.fromkeys(line for page in pages for line in page.repeat_commands)),
        repeat_notes=tuple(dict.fromkeys(note for page in pages for note in page.repeat_notes)),
        sections=(Section.main(table),),
        brief_caveats=tuple(dict.fromkeys(caveat for page in pages for caveat in page.brief_caveats)),
        footer=tuple(dict.fromkeys(phrase for page in pages for phrase in page.footer)),
    )


def _blamed_runs_text(command: CommandResult, earlier_runs: int) -> str:
    """Name the runs that have the verdict's main reason, or count them if they are many."""
    numbers = [
        f"#{number}"
        for number, part in enumerate(command.results, earlier_runs + 1)
        if any(reason.word == command.verdict.main_reason for reason in reasons_of_part(command, part, ""))
    ]
    return ", ".join(numbers) if len(numbers) <= _MAX_NAMED_RUNS else counted(len(numbers), "run")


def _leader_changes_text(command: CommandResult, count: int) -> str:
    """Count the elections of the runs. That there was none is said only if the cluster was observed throughout."""
    if count:
        return f"{counted(count, 'election')} in them"
    is_observed = command.runs and not any(run.unobserved for run in command.runs)
    return "no leader change in them" if is_observed else ""


def _page_of(part: AnyResult) -> ResultPage:
    match part:
        case ScenarioResult():
            return scenarios_page([part], [part.shown_name])
        case DrillResult():
            return drill_page(part)
        case RunSeries():
            return series_page(part)


def _name_of(part: AnyResult, page: ResultPage) -> str:
    if was_stopped(part):
        return f"{page.title}, stopped"
    if isinstance(part, ScenarioResult) and len(part.repeats) > 1:
        return f"{page.title}, medians of {len(part.repeats)}"
    return page.title


def _cells_of(part: AnyResult) -> tuple[str, ...]:
    match part:
        case ScenarioResult():
            return *_speed_cells(part), *_impact_cells(impact_tiles([part]))
        case DrillResult():
            return *_speed_cells(part.load), *_impact_cells(drill_tiles(part))
        case RunSeries():
            return *_capacity_cells(part), *_impact_cells(impact_tiles(part.results))


def _speed_cells(run: ScenarioResult | None) -> tuple[str, str]:
    if run is None or not any(repeat.requests for repeat in repetitions_of(run)):
        return _NO_SPEED
    return rate(median_of(run, "rps")), milliseconds(median_of(run, "p99_us"))


def _capacity_cells(series: RunSeries) -> tuple[str, str]:
    """Return a search's sustained rate, and the p99 of its trial. No one step stands for any other series."""
    capacity = series.capacity
    if capacity is None or (best := capacity.best_trial_index) is None:
        return _NO_SPEED
    _, p99 = _speed_cells(series.points[best].results[0])
    at_least = "≥ " if capacity.is_lower_bound else ""
    return f"{at_least}{capacity.rps:,}", p99


def _impact_cells(tiles: Sequence[Tile]) -> list[str]:
    downtime, _, failed, lost, *_ = tiles
    return [
        UNKNOWN_TEXT if tile.number.certainty is NOT_MEASURED.certainty else tile.value
        for tile in (failed, downtime, lost)
    ]


def _causes_text(runs: Sequence[ScenarioResult]) -> str:
    failures = sum((Counter(run.outcome.failures_by_cause) for run in runs), Counter[Cause]())
    causes = ", ".join(f"{count:,} {CAUSE_TEXT[cause]}" for cause, count in failures.most_common())
    return causes and f"failed requests: {causes}"


def _shortened(remark: Remark) -> Remark:
    """Leave out the advice on a warning. A failure stays whole."""
    return replace(remark.in_short(), advice="") if remark.status == "warning" else remark


def _remarks_outside_runs(command: CommandResult, names: NodeNames) -> Iterator[Remark]:
    for finding in command.findings_outside_parts:
        if finding.check == between_runs.CHECK:
            yield from (Remark(finding.check, "note", text, check=finding.check) for text in _incidents(finding, names))
        else:
            yield from remarks_of(reasons_of([finding]), [finding], RemarkContext(names, command.runs))


def _incidents(finding: Finding, names: NodeNames) -> Iterator[str]:
    """Yield a line for each election and write downtime between runs."""
    for statement in filter(None, map(read_statement, finding.statements)):
        if isinstance(statement, between_runs.ElectionBetweenRuns):
            yield short_election_text(statement, names)
        elif not isinstance(statement, between_runs.RecoveryBetweenRuns):
            yield statement_text(statement, names)
