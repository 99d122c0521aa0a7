"""Builds the page of a hunt: the `ResultPage` that the summary, the TUI and the reports lay out.

A hunt runs *trials*, each with a pattern of faults on a new cluster, until one shows a *violation* such as lost data.
It then *shrinks* that trial to the smallest command that still fails. The page leads with the worst kind of violation
(``result.main``) and that command. Other kinds (``result.others``) follow, and then the table of all trials.

Of the trials that failed with a command, one is *shown*: the page takes its evidence from that trial. A violation's
*example* lists the operations that prove it. With ``keep_going``, the search went on after its first violation.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from confman_tui.core.errors import Bottleneck
from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.shell_line import shell_line
from confman_tui.features.hunt import words
from confman_tui.features.hunt.model import SKIPPED, Happening, HuntTrial, Violation
from confman_tui.features.hunt.result import HuntResult
from confman_tui.features.hunt.seen import SeenViolation
from confman_tui.presentation.building.ci_cases import cases_of_failures, verdict_properties
from confman_tui.presentation.building.headline import badge_of
from confman_tui.presentation.building.remarks import RemarkContext, remark_fields, remarks_of
from confman_tui.presentation.building.repeat_needs import repeat_additions
from confman_tui.presentation.page import (
    NO_TABLE,
    Badge,
    Headline,
    NoteWeight,
    OtherViolation,
    Remark,
    ResultPage,
    Section,
    Table,
    TestCase,
    Tone,
)
from confman_tui.results.headline_metric import HeadlineMetric, HeadlineTopic
from confman_tui.results.verdict import reasons_of

_KIND = "hunt"
_BRIEF_HAPPENINGS = 12
"""A brief page lists this many of a trial's faults and elections."""


def hunt_page(result: HuntResult) -> ResultPage:
    shown_trial = result.shown_trial
    return ResultPage(
        one_line(f"Hunt: {result.hunt.tested}", 200),
        _headline(result),
        intro=tuple(_intro(result)),
        **remark_fields(_remarks(result)),
        events=_happenings_section(shown_trial, result.violation),
        sections=(Section(trials_table(result), NO_TABLE, "wide"),),
        repeat_commands=() if result.violation is None else (shell_line(result.reproduce),),
        repeat_title=words.shrinking_text(result),
        repeat_additions=repeat_additions(() if shown_trial is None else shown_trial.command_needs),
        other_violations=tuple(_other_violations(result)),
        id=one_line(result.run_id, 120),
        test_cases=_test_cases(result),
        properties=(*verdict_properties(result.verdict), ("answer", words.answer_text(result))),
    )


def page_so_far(result: HuntResult, *, is_searching: bool = False) -> ResultPage:
    """Return the page of a running hunt, which has no verdict until it finds a violation."""
    page = hunt_page(result)
    if result.violation is None:
        no_verdict = Badge("…", words.so_far_text(result), "plain")
        return replace(page, head=Headline(no_verdict), warnings=())
    if not is_searching:
        return replace(page, repeat_title="Still shrinking. The smallest command so far:")
    # Leave out warnings such as that patterns were not tried: their turn may still come.
    failures = tuple(remark for remark in page.warnings if remark.status == "failed")
    return replace(page, warnings=failures, repeat_title="Still searching. The command of the worst so far:")


def _headline(result: HuntResult) -> Headline:
    badge = badge_of(result.verdict)
    if not result.verdict.exit_code:
        badge = replace(badge, state=words.NO_VIOLATION)
    extent = words.extent_text(result)
    phrases = (HeadlineMetric(HeadlineTopic.OTHER, extent),) if extent else ()
    return Headline(badge, extent, phrases=phrases)


def _remarks(result: HuntResult) -> list[Remark]:
    """Return the remarks on each reason of the verdict, and then the notes."""
    violation = result.violation
    remarks = []
    for reason in result.verdict.reasons:
        if violation is not None and reason.finding is violation.finding:
            remarks += _remarks_on(violation)
        else:
            remarks += remarks_of([reason], (), RemarkContext())
    remarks += _notes(result)
    return remarks


def _intro(result: HuntResult) -> Iterator[str]:
    keep_going = result.hunt.keep_going
    if result.main is not None and keep_going:
        yield f"Found: {words.seen_text(result.main)}."
    if result.others:
        yield words.others_text(result)
    if result.counted_trials and (result.main is None or keep_going):
        yield words.tried_text(result)


def _remarks_on(violation: Violation) -> list[Remark]:
    """Return a violation's remarks, with its advice. If it has no example, lines of the nodes' logs stand in."""
    remarks = remarks_of(reasons_of([violation.finding]), (), RemarkContext())
    return [
        replace(remark, advice=violation.advice, example=remark.example or log_table(violation.logged))
        for remark in remarks
    ]


def _other_violations(result: HuntResult) -> Iterator[OtherViolation]:
    """Yield each kind of violation besides the main one, without what the page has said already."""
    shown_findings = [] if result.violation is None else [result.violation.finding]
    for seen in result.others:
        remarks = []
        if seen.violation.finding not in shown_findings:  # one finding can be of several kinds
            shown_findings.append(seen.violation.finding)
            remarks += _remarks_on(seen.violation)
        if seen.shown_trial is not result.shown_trial:
            remarks += _notes_on_violation(seen)
        yield OtherViolation(
            title=f"Also seen: {words.seen_text(seen)}",
            remarks=tuple(remarks),
            repeat_title=words.run_and_repeats_text(seen),
            repeat_commands=(shell_line(seen.shown_trial.command),),
        )


def _notes_on_violation(seen: SeenViolation) -> Iterator[Remark]:
    shown = seen.shown_trial
    for text in shown.notes:
        yield _observation(text)
    if shown.setup.lose_unsynced and not seen.hunt.is_demo:
        yield _qualifier("fsync", "if the store does not promise to fsync, --lose-unsynced=no leaves such patterns out")
    first = seen.trials[0]
    if first.kept_data and not shown.kept_data:
        yield _observation(f"the nodes' data of trial {first.number} is in {first.kept_data}")


def _observation(text: str) -> Remark:
    return Remark(_KIND, "note", text, weight=NoteWeight.OBSERVATION)


def _qualifier(label: str, text: str) -> Remark:
    return Remark(_KIND, "note", text, label=label)


def _notes(result: HuntResult) -> Iterator[Remark]:
    hunt = result.hunt
    if hunt.skipped:
        yield _qualifier("--skip", words.skipped_text(hunt))
    busy_machine = words.busy_machine_text(hunt)
    if busy_machine:
        yield _qualifier(Bottleneck.OTHER_PROGRAMS.label, busy_machine)
    if result.main is not None:
        yield from _notes_on_violation(result.main)
    ended_at_violation = result.main is not None and not hunt.keep_going
    if result.counted_trials and not ended_at_violation:
        yield from _notes_on_coverage(result)


def _notes_on_coverage(result: HuntResult) -> Iterator[Remark]:
    """Yield what the search has not tested, so that no reader takes it as proven."""
    hunt = result.hunt
    for left_out in hunt.left_out:
        if left_out.is_by_request and left_out.why != SKIPPED:  # --skip has a note of its own
            yield _qualifier("patterns left out", left_out.why)
    unsynced = words.unsynced_text(result)
    if unsynced:
        yield _qualifier("how far fsync was tested", unsynced)
    if hunt.allowed_staleness:
        yield _qualifier("stale reads allowed", f"stale reads are not a violation: {hunt.allowed_staleness}")
    trial_notes: list[str] = []
    for trial in result.counted_trials:
        if not trial.violations:
            trial_notes += trial.notes
    for text in dict.fromkeys(trial_notes):
        yield _qualifier("notes of trials", text)


def _happenings_section(trial: HuntTrial | None, violation: Violation | None) -> Section:
    """List the faults and elections of the violation's trial. If the violation has an example, only name the trial."""
    if trial is None or violation is None:
        return Section(NO_TABLE)
    saved_run = f"Its run, with the nodes' logs: {trial.run_id}" if trial.run_id else ""
    if violation.finding.example is not None:
        source = f"The example is from trial {trial.number}."
        if saved_run:
            source += f" {saved_run}"
        only_note = Table("", (), (), notes=[source])
        return Section(only_note, brief=only_note)
    rows = [(f"{happening.at_s:.2f} s", happening.text) for happening in trial.happenings]
    table = Table.of_pairs(f"What happened in trial {trial.number}", *rows, notes=[saved_run])
    return Section(table, brief=table.first(_BRIEF_HAPPENINGS))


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
    return Table(
        "Trials",
        ("trial", "outcome", "run", "writes", "time"),
        rows,
        notes,
        texts=3,
        tones=tones,
        optional_columns=("run", "writes", "time"),
        long_columns=("outcome",),
    )


def trial_tone(trial: HuntTrial) -> Tone:
    if trial.violations:
        return "bad"
    return "warn" if trial.why_not_counted else "plain"


def _test_cases(result: HuntResult) -> tuple[TestCase, ...]:
    """Return the cases that a CI server tracks."""
    return (*_verdict_cases(result), *_other_violation_cases(result), *_pattern_cases(result))


def _verdict_cases(result: HuntResult) -> list[TestCase]:
    """Return a case for each failure of the hunt, or one case that passed."""
    failures = cases_of_failures(_KIND, result.verdict.reasons)
    if result.violation is not None:
        # The violation's case takes the name of the one that a clean hunt passes, so that CI tracks them as one.
        details = (*failures[0].details, words.shrinking_text(result), shell_line(result.reproduce))
        failures[0] = replace(failures[0], name="no violation", details=details)
    return failures or [TestCase(_KIND, "no violation", message=words.tried_text(result))]


def _other_violation_cases(result: HuntResult) -> Iterator[TestCase]:
    for seen in result.others:
        for case in cases_of_failures(_KIND, reasons_of([seen.violation.finding])):
            details = (*case.details, words.run_and_repeats_text(seen), shell_line(seen.shown_trial.command))
            yield replace(case, name=seen.kind.value, details=details)


def _pattern_cases(result: HuntResult) -> Iterator[TestCase]:
    """Yield a case for each named pattern that passed or was skipped. One that failed has its violation's case."""
    failed_patterns: set[str] = set()
    for seen in result.all_seen:
        failed_patterns.update(seen.patterns)
    for name in result.hunt.planned_patterns:
        if name in result.patterns_without_trial:
            yield TestCase("patterns", name, "skipped", "no trial of it counts")
        elif name not in failed_patterns:
            yield TestCase("patterns", name)
    for name in result.hunt.skipped_patterns:
        yield TestCase("patterns", name, "skipped", SKIPPED)


def log_table(logged: Sequence[Happening]) -> Table:
    """Return the table of the nodes' log lines that is shown for a violation without an example."""
    if not logged:
        return NO_TABLE
    rows = [(f"{line.at_s:z.2f} s", "", line.text) for line in logged]
    return Table("First errors and marked lines", (), rows, texts=3, tones=["plain"] * len(rows))
