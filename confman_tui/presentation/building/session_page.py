"""Builds a dashboard session's summary: the verdict, a row for each run, the leader changes, and what went wrong."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import chain
from pathlib import Path
from typing import NamedTuple

from confman_tui.clients.failure_causes import CAUSE_TEXT, Cause
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.core.text.numbers import UNKNOWN_TEXT, clock_time, counted, milliseconds, rate
from confman_tui.elections.election import Election
from confman_tui.presentation.building.election_sections import leader_change_notes
from confman_tui.presentation.building.headline import badge_of, stall_lead, subject_of, suite_answers
from confman_tui.presentation.building.next_steps import command_line
from confman_tui.presentation.building.node_remarks import logged_errors_notes, slow_node_notes, stuck_node_notes
from confman_tui.presentation.building.remarks import (
    RemarkContext,
    of_run,
    remark_fields,
    remarks_of,
    without_past_absences,
)
from confman_tui.presentation.building.result_kinds import page_of, row_of
from confman_tui.presentation.building.run_notes import (
    busy_applying_remarks,
    changed_load_remarks,
    pace_remarks,
    redirect_remarks,
)
from confman_tui.presentation.building.run_pages import names_of, scenarios_page
from confman_tui.presentation.building.tiles import speed_tiles
from confman_tui.presentation.page import NO_TABLE, Evidence, Headline, Remark, ResultPage, Section, Status, Table, Tile
from confman_tui.results.command import CommandResult
from confman_tui.results.model import ScenarioResult
from confman_tui.results.number import NOT_MEASURED
from confman_tui.results.parent import ParentResult
from confman_tui.results.shown_stall import leading_stall
from confman_tui.results.statistics.repeats import median_of, repetitions_of
from confman_tui.results.timeline import between_runs
from confman_tui.results.timeline.incidents import first_request_at
from confman_tui.results.timeline.run_timeline import shown_elected_at
from confman_tui.results.tree import AnyResult, runs_in
from confman_tui.results.verdict import reasons_of, reasons_of_part
from confman_tui.settings.command_table import RUNS
from confman_tui.settings.options.results import DEFAULT_OUTPUT_DIR
from confman_tui.wording.kinds import read_statement

_HEADING = ("run", "began", "stall", "req/s", "p50 ms", "p99 ms", "failed", "write downtime", "lost")
_MAX_PROBLEMS = 5
_NO_SPEED = (UNKNOWN_TEXT, UNKNOWN_TEXT, UNKNOWN_TEXT)


class _SessionPart(NamedTuple):
    began: str
    """The time of day, as the dashboard and the run history show it."""
    result: AnyResult
    page: ResultPage


def session_page(
    command: CommandResult, output_dir: Path = Path(DEFAULT_OUTPUT_DIR), health: ClusterHealth | None = None
) -> ResultPage:
    """Build the page. It leaves examples, and the commands that repeat a run, to ``runs show``. The session's last
    ``health`` tells what has been mended."""
    names = NodeNames({**names_of(command.runs).by_url, **command.node_names})
    parts = [_SessionPart(_start_time_text(result), result, _page_of(result)) for result in command.results]
    pages = [part.page for part in parts]
    leader_changes = _leader_changes(parts)
    notes = [_causes_text(command.runs), *leader_change_notes(leader_changes, names), *_between_runs(command, names)]
    working = set() if health is None else health.endpoints_without_trouble
    remarks = [_as_of_now(remark, working) for remark in _remarks(command, parts, names, output_dir)]
    fields = remark_fields(remarks, [part.began for part in parts])
    fields["warnings"] = _worst_problems(fields["warnings"])
    return ResultPage(
        "session",
        _headline(command, parts, len(leader_changes)),
        **fields,
        sections=(Section.main(_runs_table(parts, notes)),),
        brief_caveats=_each_once(page.brief_caveats for page in pages),
        footer=_each_once(page.footer for page in pages),
    )


def _as_of_now(remark: Remark, working: set[str]) -> Remark:
    """Return the remark without advice on its nodes if they work again. A failure still points to its run."""
    if not (remark.troubled_nodes and remark.troubled_nodes <= working):
        return remark
    text = remark.once_mended or f"{remark.cause}, since mended"
    advice = remark.advice if remark.is_failure and remark.run_id else ""
    rank = remark.rank if remark.is_failure else remark.rank + 1
    # without its check, it is one line for all runs that ended so
    return replace(remark, cause=text, check="", short_cause="", label="", consequences=(), advice=advice, rank=rank)


def _worst_problems(problems: Sequence[Remark]) -> tuple[Remark, ...]:
    """Return the worst few, and a line that counts the others."""
    ranked = sorted(problems, key=lambda problem: (not problem.is_failure, problem.rank))
    others = ranked[_MAX_PROBLEMS:]
    if not others:
        return tuple(ranked)
    kinds = ", ".join(dict.fromkeys(problem.kind for problem in others))
    more = Remark("verdict", others[0].status, f"{counted(len(others), 'more problem')}: {kinds}")
    return (*ranked[:_MAX_PROBLEMS], more)


def _each_once(groups: Iterable[Iterable[str]]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(chain.from_iterable(groups)))


def _start_time_text(result: AnyResult) -> str:
    runs = runs_in(result)
    return clock_time(first_request_at(runs[0])) if runs else UNKNOWN_TEXT


def _headline(command: CommandResult, parts: Sequence[_SessionPart], election_count: int) -> Headline:
    verdict = command.verdict
    lead = stall_lead(command.results)
    badge = badge_of(verdict, where=_blamed_runs_text(command, parts), lead=lead)
    head = Headline(badge, subject_of(verdict, ""), lead=lead)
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


def _runs_table(parts: Sequence[_SessionPart], notes: Sequence[str]) -> Table:
    """Tabulate the runs. As in the run history, a stall is there only if it outlasts the write downtime."""
    rows = []
    stalls = [leading_stall([part.result]) for part in parts]
    for (began, result, page), stall in zip(parts, stalls, strict=True):
        stall_text = "" if stall is None else f"{stall.seconds_text} s"
        rows.append((_name_of(result, page), f"{began} {page.head.badge.glyph}", stall_text, *_cells_of(result)))
    tones = [part.page.head.badge.tone for part in parts]
    table = Table("", _HEADING, rows, notes, tones=tones, optional_columns=("failed", "p99 ms"))
    return table if any(stalls) else table.without_column("stall")


def _remarks(command: CommandResult, parts: Sequence[_SessionPart], names: NodeNames, output_dir: Path) -> list[Remark]:
    of_command: list[Remark] = []
    for finding in command.findings_outside_parts:
        if finding.check != between_runs.CHECK:
            of_command += remarks_of(reasons_of([finding]), [finding], RemarkContext(names, command.runs))

    of_runs = [*slow_node_notes(command.scenarios, _names_of_scenarios(command), names)]
    of_runs += logged_errors_notes(command.runs, names)
    of_runs += redirect_remarks(command.runs)
    failures_by_kind: dict[tuple[str, Status], list[tuple[str, Remark]]] = {}
    for began, result, page in parts:
        of_runs += of_run(began, [remark for remark in page.warnings if not remark.is_failure])
        for kind, failure in _first_failure_by_kind(page).items():
            failures_by_kind.setdefault(kind, []).append((began, failure))
        if isinstance(result, ScenarioResult):
            notes = [*changed_load_remarks(result), *stuck_node_notes(result, names)]
            of_runs += of_run(began, [*notes, *busy_applying_remarks(result, names)])
    if len(command.scenarios) > 1:  # the note on a single run does not name it
        of_runs += pace_remarks(command.scenarios, _names_of_scenarios(command))
    failures = [_one_of_its_kind(occurrences, output_dir) for occurrences in failures_by_kind.values()]
    return [*failures, *of_command, *without_past_absences(of_runs, of_command)]


def _first_failure_by_kind(page: ResultPage) -> dict[tuple[str, Status], Remark]:
    failures: dict[tuple[str, Status], Remark] = {}
    for remark in page.warnings:
        if remark.is_failure:
            failures.setdefault((remark.kind, remark.status), remark)
    return failures


def _names_of_scenarios(command: CommandResult) -> list[str]:
    """A note calls runs by name, and not by time: the rows of early runs may be left out."""
    return [run.shown_name for run in command.scenarios]


def _one_of_its_kind(occurrences: Sequence[tuple[str, Remark]], output_dir: Path) -> Remark:
    """Return the first of the (start time, failure) pairs of one kind, with the command that shows its run."""
    began, first = occurrences[0]
    # the sentence is true only of the first: a later run may have failed another threshold
    where = f"{began} (first of {len(occurrences)} such runs)" if len(occurrences) > 1 else began
    failure = replace(first, where=where, evidence=Evidence(), example=NO_TABLE)
    if not first.run_id:
        return failure
    show = command_line(RUNS, "show", first.run_id, output_dir=output_dir)
    return replace(failure, advice=f"`{show}`", links_manual=False)


def _leader_changes(parts: Sequence[_SessionPart]) -> list[tuple[str, Election]]:
    """Return each election that changed the leader, with the time of day at which it did."""
    changes = []
    for _, result, _ in parts:
        # a scenario has the elections of all its repeats
        runs = [result] if isinstance(result, ScenarioResult) else runs_in(result)
        for run in runs:
            for election in run.elections:
                if not election.leader_stayed:
                    changes.append((clock_time(shown_elected_at(election)), election))
    return changes


def _blamed_runs_text(command: CommandResult, parts: Sequence[_SessionPart]) -> str:
    """Count the runs that have the verdict's main reason."""
    main_reason = command.verdict.main_reason
    blamed = 0
    for part in parts:
        if any(reason.word == main_reason for reason in reasons_of_part(command, part.result, "")):
            blamed += 1
    return counted(blamed, "run") if blamed else ""


def _leader_changes_text(command: CommandResult, count: int) -> str:
    """Count the elections of the runs. That there was none is said only if the cluster was observed throughout."""
    if count:
        return counted(count, "election")
    is_observed = command.runs and not any(run.unobserved for run in command.runs)
    return "no leader change" if is_observed else ""


def _page_of(part: AnyResult) -> ResultPage:
    return scenarios_page([part], [part.shown_name]) if isinstance(part, ScenarioResult) else page_of(part)


def _name_of(part: AnyResult, page: ResultPage) -> str:
    if isinstance(part, ParentResult) and part.was_stopped:
        return f"{page.title}, stopped"
    if isinstance(part, ScenarioResult) and len(part.repeats) > 1:
        return f"{page.title}, medians of {len(part.repeats)}"
    return page.title


def _cells_of(part: AnyResult) -> tuple[str, ...]:
    row = row_of(part)
    throughput, p50, p99 = _speed_cells(row.measured)
    return row.rate_text or throughput, p50, p99, *_impact_cells(row.impact)


def _speed_cells(run: ScenarioResult | None) -> tuple[str, str, str]:
    if run is None or not any(repeat.requests for repeat in repetitions_of(run)):
        return _NO_SPEED
    return rate(median_of(run, "rps")), milliseconds(median_of(run, "p50_us")), milliseconds(median_of(run, "p99_us"))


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
                yield f"{finding.check}: {statement.summary_text(names)}"
            elif not isinstance(statement, between_runs.RecoveryBetweenRuns):
                yield f"{finding.check}: {statement.sentence(names)}"
