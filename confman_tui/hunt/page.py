"""Builds the page of a hunt."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from confman_tui.core.text.shell_line import shell_line
from confman_tui.hunt import words
from confman_tui.hunt.model import SKIPPED, Happening, HuntTrial, Violation
from confman_tui.hunt.result import HuntResult
from confman_tui.hunt.seen import SeenViolation
from confman_tui.presentation.building.ci_cases import cases_of_failures, verdict_properties
from confman_tui.presentation.building.headline import badge_of
from confman_tui.presentation.building.remarks import RemarkContext, remark_fields, remarks_of
from confman_tui.presentation.page import (
    NO_TABLE,
    Badge,
    Headline,
    OtherViolation,
    Remark,
    ResultPage,
    Section,
    Table,
    TestCase,
    Tone,
)
from confman_tui.results.formatting import one_line
from confman_tui.results.headline_metric import HeadlineMetric, HeadlineTopic
from confman_tui.results.verdict import reasons_of
from confman_tui.wording.of_repeats import repeat_notes

_KIND = "hunt"
_BRIEF_HAPPENINGS = 12


def hunt_page(result: HuntResult) -> ResultPage:
    verdict = result.verdict
    badge = badge_of(verdict)
    if not verdict.exit_code:
        badge = replace(badge, state=words.NO_VIOLATION)
    remarks = []
    for reason in verdict.reasons:
        if result.violation is not None and reason.finding is result.violation.finding:
            remarks += _remarks_on(result.violation)
        else:
            remarks += remarks_of([reason], (), RemarkContext())
    remarks += (Remark(_KIND, "note", text) for text in _notes(result))
    extent = words.extent_text(result)
    is_found = result.violation is not None
    return ResultPage(
        one_line(f"Hunt: {result.hunt.tested}", 200),
        Headline(badge, extent, phrases=(HeadlineMetric(HeadlineTopic.OTHER, extent),) if extent else ()),
        intro=tuple(_intro(result)),
        **remark_fields(remarks),
        events=_happenings_section(result.shown_trial, result.violation),
        sections=(Section(trials_table(result), NO_TABLE, "wide"),),
        repeat_commands=(shell_line(result.reproduce),) if is_found else (),
        repeat_title=words.shrinking_text(result),
        repeat_notes=repeat_notes(result.shown_trial.command_needs) if result.shown_trial is not None else (),
        other_violations=tuple(_other_violations(result)),
        id=one_line(result.run_id, 120),
        test_cases=_test_cases(result),
        properties=(*verdict_properties(verdict), ("answer", words.answer_text(result))),
    )


def page_so_far(result: HuntResult, *, is_searching: bool = False) -> ResultPage:
    """Return the page of a running hunt, which has no verdict until it finds a violation."""
    page = hunt_page(result)
    if result.violation is not None:
        if not is_searching:
            return replace(page, repeat_title="Still shrinking. The smallest command so far:")
        # The patterns that were not tried may still be.
        failures = tuple(remark for remark in page.warnings if remark.status == "failed")
        return replace(page, warnings=failures, repeat_title="Still searching. The command of the worst so far:")
    return replace(page, head=Headline(Badge("…", words.so_far_text(result), "plain")), warnings=())


def _intro(result: HuntResult) -> Iterator[str]:
    keep_going = result.hunt.keep_going
    if result.main is not None and keep_going:
        yield f"Found: {words.seen_text(result.main)}."
    if result.others:
        yield words.others_text(result)
    if result.counted_trials and (result.main is None or keep_going):
        yield words.tried_text(result)


def _remarks_on(violation: Violation) -> list[Remark]:
    remarks = remarks_of(reasons_of([violation.finding]), (), RemarkContext())
    return [
        replace(remark, advice=violation.advice, example=remark.example or log_table(violation.logged))
        for remark in remarks
    ]


def _other_violations(result: HuntResult) -> Iterator[OtherViolation]:
    shown = [] if result.violation is None else [result.violation.finding]
    for seen in result.others:
        remarks = []
        if seen.violation.finding not in shown:  # one finding can be of several kinds
            shown.append(seen.violation.finding)
            remarks += _remarks_on(seen.violation)
        if seen.shown_trial is not result.shown_trial:
            remarks += (Remark(_KIND, "note", text) for text in _notes_on(seen))
        yield OtherViolation(
            f"Also seen: {words.seen_text(seen)}",
            tuple(remarks),
            words.run_and_repeats_text(seen),
            (shell_line(seen.shown_trial.command),),
        )


def _notes_on(seen: SeenViolation) -> Iterator[str]:
    shown = seen.shown_trial
    yield from shown.notes
    if shown.setup.lose_unsynced and not seen.hunt.is_demo:
        yield "if the store does not promise to fsync, --lose-unsynced=no leaves such patterns out"
    first = seen.trials[0]
    if first.kept_data and not shown.kept_data:
        yield f"the nodes' data of trial {first.number} is in {first.kept_data}"


def _notes(result: HuntResult) -> Iterator[str]:
    hunt = result.hunt
    if hunt.skipped:
        yield words.skipped_text(hunt)
    if busy := words.busy_machine_text(hunt):
        yield busy
    if result.main is not None:
        yield from _notes_on(result.main)
        if not hunt.keep_going:
            return
    if not result.counted_trials:
        return
    yield from (group.why for group in hunt.left_out if group.is_by_request and group.why != SKIPPED)
    if unsynced := words.unsynced_text(result):
        yield unsynced
    if hunt.allowed_staleness:
        yield f"stale reads are not a violation: {hunt.allowed_staleness}"
    passed = (trial for trial in result.counted_trials if not trial.violations)
    yield from dict.fromkeys(text for trial in passed for text in trial.notes)


def _happenings_section(trial: HuntTrial | None, violation: Violation | None) -> Section:
    if trial is None or violation is None:
        return Section(NO_TABLE)
    if violation.finding.example is not None:
        run = f" Its run, with the nodes' logs: {trial.run_id}" if trial.run_id else ""
        source = Table("", (), (), [f"The example is from trial {trial.number}.{run}"])
        return Section(source, source)
    rows = [(f"{happening.at_s:.2f} s", happening.text) for happening in trial.happenings]
    saved = f"Its run, with the nodes' logs: {trial.run_id}" if trial.run_id else ""
    table = Table.of_pairs(f"What happened in trial {trial.number}", *rows, notes=[saved])
    return Section(table, table.first(_BRIEF_HAPPENINGS))


def trials_table(result: HuntResult) -> Table:
    trials = result.hunt.trials
    rows = [
        (
            f"{trial.number:>2}: {words.trial_title(trial)}",
            words.outcome_text(trial),
            trial.run_id,
            words.writes_text(trial),
            f"{trial.seconds:.0f} s",
        )
        for trial in trials
    ]
    tones = [trial_tone(trial) for trial in trials]
    notes = [f"{trial.number}: {trial.why_not_counted}" for trial in trials if trial.why_not_counted]
    if any(trial.violations and trial.other_writes for trial in trials):
        notes.append("After the + are the seeded keys and probe writes, which can be lost too.")
    heading = ("trial", "outcome", "run", "writes", "time")
    return Table("Trials", heading, rows, notes, 3, tones, ("run", "writes", "time"), long_columns=("outcome",))


def trial_tone(trial: HuntTrial) -> Tone:
    if trial.violations:
        return "bad"
    return "warn" if trial.why_not_counted else "plain"


def _test_cases(result: HuntResult) -> tuple[TestCase, ...]:
    """Return a case for the hunt, and one for each named pattern, which is skipped unless a trial of it counts."""
    failures = cases_of_failures(_KIND, result.verdict.reasons)
    if result.violation is not None:
        details = (*failures[0].details, words.shrinking_text(result), shell_line(result.reproduce))
        failures[0] = replace(failures[0], name="no violation", details=details)
    cases = failures or [TestCase(_KIND, "no violation", message=words.tried_text(result))]
    for seen in result.others:
        for case in cases_of_failures(_KIND, reasons_of([seen.violation.finding])):
            details = (*case.details, words.run_and_repeats_text(seen), shell_line(seen.shown_trial.command))
            cases.append(replace(case, name=seen.kind.value, details=details))
    failed_patterns = {name for seen in result.all_seen for name in seen.patterns}
    for name in result.hunt.planned_patterns:
        if name in result.patterns_without_trial:
            cases.append(TestCase("patterns", name, "skipped", "no trial of it counts"))
        elif name not in failed_patterns:
            cases.append(TestCase("patterns", name))
    for group in result.hunt.left_out:
        if group.why == SKIPPED:
            cases += (TestCase("patterns", name, "skipped", SKIPPED) for name in group.patterns)
    return tuple(cases)


def log_table(logged: Sequence[Happening]) -> Table:
    """Return what takes the example's place if a violation has no key."""
    if not logged:
        return NO_TABLE
    rows = [(f"{line.at_s:z.2f} s", "", line.text) for line in logged]
    return Table("First errors and marked lines", (), rows, (), 3, ["plain"] * len(rows))
