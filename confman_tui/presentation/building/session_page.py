"""Builds a dashboard session's summary: the verdict, a row for each run, the leader changes, and what went wrong."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import chain
from typing import NamedTuple

from confman_tui.checks.client_stall import own_stall_of
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import UNKNOWN_TEXT, counted, milliseconds, rate
from confman_tui.elections.election import Election
from confman_tui.measurement.failure_causes import CAUSE_TEXT, Cause
from confman_tui.presentation.building.election_sections import leader_change_notes
from confman_tui.presentation.building.headline import badge_of, subject_of, suite_answers, was_stopped
from confman_tui.presentation.building.remarks import (
    RemarkContext,
    busy_applying_remarks,
    changed_load_remarks,
    of_run,
    pace_remarks,
    remark_fields,
    remarks_of,
)
from confman_tui.presentation.building.run_pages import drill_page, names_of, scenarios_page, series_page
from confman_tui.presentation.building.tiles import drill_tiles, impact_tiles, speed_tiles
from confman_tui.presentation.page import Headline, Remark, ResultPage, Section, Table, Tile
from confman_tui.results.command import CommandResult
from confman_tui.results.model import DrillResult, RunSeries, ScenarioResult
from confman_tui.results.number import NOT_MEASURED
from confman_tui.results.statistics.repeats import median_of, repetitions_of
from confman_tui.results.timeline import between_runs
from confman_tui.results.timeline.incident_text import stalled_writes_text
from confman_tui.results.timeline.incidents import time_in_run_text
from confman_tui.results.tree import AnyResult, runs_in
from confman_tui.results.verdict import reasons_of, reasons_of_part
from confman_tui.wording.finding_text import read_statement, statement_text
from confman_tui.wording.of_cluster import short_election_text

_HEADING = ("run", "#", "req/s", "p50 ms", "p99 ms", "failed", "write downtime", "lost")
_MAX_NAMED_RUNS = 3
_NO_SPEED = (UNKNOWN_TEXT, UNKNOWN_TEXT, UNKNOWN_TEXT)


class _NumberedPart(NamedTuple):
    number: str
    """Such as ``#3``."""
    result: AnyResult
    page: ResultPage


def session_page(command: CommandResult, earlier_runs: int = 0) -> ResultPage:
    """Build the page, whose numbers go on from the ``earlier_runs`` of the same program."""
    names = NodeNames({**names_of(command.runs).by_url, **command.node_names})
    parts = [
        _NumberedPart(f"#{number}", result, _page_of(result))
        for number, result in enumerate(command.results, earlier_runs + 1)
    ]
    pages = [part.page for part in parts]
    leader_changes = _leader_changes(parts)
    notes = [
        *_longest_stall_notes(leader_changes, names),
        _causes_text(command.runs),
        *leader_change_notes(leader_changes, names),
        *_between_runs(command, names),
    ]
    return ResultPage(
        "session",
        _headline(command, parts, len(leader_changes)),
        **remark_fields(_remarks(command, parts, names), [part.number for part in parts]),
        repeat_commands=_each_once(page.repeat_commands for page in pages),
        repeat_notes=_each_once(page.repeat_notes for page in pages),
        sections=(Section.main(_runs_table(parts, notes)),),
        brief_caveats=_each_once(page.brief_caveats for page in pages),
        footer=_each_once(page.footer for page in pages),
    )


def _each_once(groups: Iterable[Iterable[str]]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(chain.from_iterable(groups)))


def _headline(command: CommandResult, parts: Sequence[_NumberedPart], election_count: int) -> Headline:
    verdict = command.verdict
    head = Headline(badge_of(verdict, where=_blamed_runs_text(command, parts)), subject_of(verdict, ""))
    runs = counted(len(parts), "run")
    elections = _leader_changes_text(command, election_count)
    if election_count or not _is_one_suite(command):
        return replace(head, answers=(runs, f"{elections} in them") if elections else (runs,))
    return replace(
        head,
        answers=(runs, *suite_answers(speed_tiles(command.scenarios))),
        circumstances=(f"{elections} in these runs",) if elections else (),
    )


def _is_one_suite(command: CommandResult) -> bool:
    """Return whether only scenarios ran, and each once, so that one p50 of writes and one of reads stand for all."""
    return len({result.catalogue_name for result in command.scenarios}) == len(command.results) > 1


def _runs_table(parts: Sequence[_NumberedPart], notes: Sequence[str]) -> Table:
    rows = []
    for number, result, page in parts:
        rows.append((_name_of(result, page), f"{number} {page.head.badge.glyph}", *_cells_of(result)))
    tones = [part.page.head.badge.tone for part in parts]
    return Table("", _HEADING, rows, notes, tones=tones, optional_columns=("failed",))


def _remarks(command: CommandResult, parts: Sequence[_NumberedPart], names: NodeNames) -> Iterator[Remark]:
    for number, result, page in parts:
        yield from of_run(number, page.warnings)
        if isinstance(result, ScenarioResult):
            yield from of_run(number, [*changed_load_remarks(result), *busy_applying_remarks(result, names)])
    if len(command.scenarios) > 1:  # the note on a single run does not name it
        # By name, not by number: the rows of early runs may be left out.
        yield from pace_remarks(command.scenarios, [run.shown_name for run in command.scenarios])
    for finding in command.findings_outside_parts:
        if finding.check != between_runs.CHECK:
            yield from remarks_of(reasons_of([finding]), [finding], RemarkContext(names, command.runs))


def _leader_changes(parts: Sequence[_NumberedPart]) -> list[tuple[str, Election]]:
    """Return each election that changed the leader, with its run's number and its time in that run."""
    changes = []
    for number, result, _ in parts:
        # a scenario has the elections of all its repeats
        runs = [result] if isinstance(result, ScenarioResult) else runs_in(result)
        for run in runs:
            for election in run.elections:
                if not election.leader_stayed:
                    changes.append((f"{number}, {time_in_run_text(run, election.origin, mark='at ')}", election))
    return changes


def _longest_stall_notes(leader_changes: Sequence[tuple[str, Election]], names: NodeNames) -> list[str]:
    """Give the longest client stall of those that the table's write downtime would understate."""
    with_long_stall = [(when, election) for when, election in leader_changes if election.has_long_stall]
    if not with_long_stall:
        return []
    when, election = max(with_long_stall, key=lambda change: change[1].own_stall_s or 0.0)
    note = f"{when}: {own_stall_of(election)}"
    if len(with_long_stall) > 1:
        note += f", the longest of {len(with_long_stall)}"
    if election.stuck_writes:
        note += f"; {stalled_writes_text(election, names)}"
    return [note]


def _blamed_runs_text(command: CommandResult, parts: Sequence[_NumberedPart]) -> str:
    """Name the runs that have the verdict's main reason, or count them if they are many."""
    main_reason = command.verdict.main_reason
    numbers = []
    for part in parts:
        if any(reason.word == main_reason for reason in reasons_of_part(command, part.result, "")):
            numbers.append(part.number)
    return ", ".join(numbers) if len(numbers) <= _MAX_NAMED_RUNS else counted(len(numbers), "run")


def _leader_changes_text(command: CommandResult, count: int) -> str:
    """Count the elections of the runs. That there was none is said only if the cluster was observed throughout."""
    if count:
        return counted(count, "election")
    is_observed = command.runs and not any(run.unobserved for run in command.runs)
    return "no leader change" if is_observed else ""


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


def _speed_cells(run: ScenarioResult | None) -> tuple[str, str, str]:
    if run is None or not any(repeat.requests for repeat in repetitions_of(run)):
        return _NO_SPEED
    return rate(median_of(run, "rps")), milliseconds(median_of(run, "p50_us")), milliseconds(median_of(run, "p99_us"))


def _capacity_cells(series: RunSeries) -> tuple[str, str, str]:
    """Return a search's sustained rate, and the latency of its trial. No one step stands for any other series."""
    capacity = series.capacity
    if capacity is None or (best := capacity.best_trial_index) is None:
        return _NO_SPEED
    _, p50, p99 = _speed_cells(series.points[best].results[0])
    at_least = "≥ " if capacity.is_lower_bound else ""
    return f"{at_least}{capacity.rps:,}", p50, p99


def _impact_cells(tiles: Sequence[Tile]) -> list[str]:
    downtime, _, failed, lost, *_ = tiles
    return [
        UNKNOWN_TEXT if tile.number.certainty is NOT_MEASURED.certainty else tile.value
        for tile in (failed, downtime, lost)
    ]


def _causes_text(runs: Sequence[ScenarioResult]) -> str:
    failures = Counter[Cause]()
    for run in runs:
        failures += Counter(run.outcome.failures_by_cause)
    causes = ", ".join(f"{count:,} {CAUSE_TEXT[cause]}" for cause, count in failures.most_common())
    return f"failed requests: {causes}" if causes else ""


def _between_runs(command: CommandResult, names: NodeNames) -> Iterator[str]:
    """Yield a line for each election and write downtime between runs."""
    for finding in command.findings_outside_parts:
        if finding.check != between_runs.CHECK:
            continue
        for statement in filter(None, map(read_statement, finding.statements)):
            if isinstance(statement, between_runs.ElectionBetweenRuns):
                yield f"{finding.check}: {short_election_text(statement, names)}"
            elif not isinstance(statement, between_runs.RecoveryBetweenRuns):
                yield f"{finding.check}: {statement_text(statement, names)}"
