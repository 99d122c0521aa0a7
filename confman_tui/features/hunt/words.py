"""The sentences on a hunt and its trials. An empty text means that there is nothing to say.

A hunt first *searches*: each trial runs a named or a random pattern of faults on a new cluster. After a violation it
*shrinks*: further trials leave out faults and operations, to find the smallest setup that still fails. A trial *counts*
unless its ``why_not_counted`` says why it shows nothing.

A `SeenViolation` is one kind of violation with one setup that has shown it. ``result.main`` is the worst kind with its
smallest setup, and ``result.others`` are the other kinds. ``hunt.finding_trial`` first showed the worst kind.
"""

from confman_tui.core.errors import Bottleneck
from confman_tui.core.sizes import format_size
from confman_tui.core.text.numbers import counted, format_span, name_list
from confman_tui.features.hunt.coverage import dropped_bytes_in
from confman_tui.features.hunt.model import Hunt, HuntTrial, ShrinkingEnd, TrialSetup, ViolationKind
from confman_tui.features.hunt.result import HuntResult
from confman_tui.features.hunt.seen import SeenViolation
from confman_tui.results.verdict import finding_label
from confman_tui.settings.faults.patterns import ENDING, PATTERNS, RANDOM
from confman_tui.settings.workload import OperationKind

NO_VIOLATION = "no violation found"
_KIND_LABELS = {ViolationKind.SWAPS: "lost or doubled swaps", ViolationKind.READS: "non-linearizable reads"}
_SENT_BY_CHECKS = (OperationKind.GET, OperationKind.LIST, OperationKind.PUT, OperationKind.OVERWRITE)
"""The operations that the checks send even if ``--skip`` takes them out of the load."""
_SHRINKING_ENDS = {
    ShrinkingEnd.TIME_LIMIT: " until --shrink-for ran out",
    ShrinkingEnd.STOPPED: " until it was stopped",
}


def answer_text(result: HuntResult) -> str:
    """Return the verdict with where the violation was found, or with how much was tried."""
    state = str(result.verdict) if result.verdict.exit_code else NO_VIOLATION
    extent = extent_text(result)
    return f"{state} · {extent}" if extent else state


def extent_text(result: HuntResult) -> str:
    """Say when the violation was found or, without one, how many trials were run in what time."""
    hunt = result.hunt
    trial = hunt.finding_trial
    if trial is not None:
        return f"found in trial {trial.number}, after {_time_until_end_of(trial, hunt)}"
    if not result.counted_trials:
        return ""
    return f"{counted(len(result.counted_trials), 'trial')} in {_time_until_end_of(hunt.trials[-1], hunt)}"


def _time_until_end_of(trial: HuntTrial, hunt: Hunt) -> str:
    return format_span(trial.started + trial.seconds - hunt.started)


def tried_text(result: HuntResult) -> str:
    """Say what the search has tried in the trials that count."""
    trials = [trial for trial in result.counted_trials if not trial.has_crashed_at_start]
    random_count = sum(trial.pattern == RANDOM for trial in trials)
    named_count = len({trial.pattern for trial in trials} - {RANDOM})
    patterns = f"{counted(named_count, 'named pattern')} and {counted(random_count, 'random one')}"
    faults = counted(sum(trial.setup.fault_count for trial in trials), "fault")
    writes = counted(sum(trial.acknowledged_writes for trial in trials), "acknowledged write")
    tried = f"Tried {patterns} (--seed {result.hunt.seed}): {faults}, and {writes}"
    if not result.checked_operations:
        return f"{tried} among {name_list(sorted(result.hunt.operations))}."
    return f"{tried}. Checked {name_list(result.checked_operations)}."


def unsynced_text(result: HuntResult) -> str:
    """Say how much unsynced data the search has dropped; empty if it did not record that."""
    trials = [trial for trial in result.counted_trials if trial.setup.lose_unsynced]
    if not trials:
        return "no unsynced data was dropped: no trial tested fsync"
    dropped = dropped_bytes_in(trials)
    if dropped is None:
        return ""
    where = f"in {counted(len(trials), 'trial')} with --lose-unsynced"
    if dropped:
        return f"{format_size(dropped)} of unsynced data was dropped {where}"
    return (
        f"no unsynced data was dropped {where}, which does not prove that the store fsyncs: "
        "overwrites, small appends and renamed files are not seen"
    )


def shrinking_text(result: HuntResult) -> str:
    """Say what was removed, and how often the command that follows has failed."""
    hunt = result.hunt
    if result.main is None or hunt.finding_trial is None:
        return ""
    runs = _runs_text(result.main)
    if result.kind is ViolationKind.CRASH_AT_START:
        return runs
    # A trial without a pattern is one of the shrinking. It names the kind that it shrinks only if there are several.
    shrinking_trials = [trial for trial in hunt.trials if not trial.pattern and trial.shrinks in (None, result.kind)]
    if not shrinking_trials and result.main.setup == hunt.finding_trial.setup:
        return f"Not shrunk. {runs}"

    early_end = _SHRINKING_ENDS.get(hunt.shrinking_end, "")
    removed = _removed_parts(hunt.finding_trial.setup, result.main.setup)
    if not removed:
        return f"Nothing could be left out{early_end}. {runs}"
    shrunk = f"Shrunk {', and '.join(removed)}"
    if early_end:
        shrunk += f",{early_end}"
    return f"{shrunk}. {runs}"


def _runs_text(seen: SeenViolation) -> str:
    """Say how often a command has shown the violation. The text ends with a colon, since the command follows."""
    failures_with_any_setup = len(seen.trials)
    if seen.kind is ViolationKind.CRASH_AT_START:
        starts = counted(len(seen.hunt.trials), "start")  # every trial starts a cluster, whatever its setup
        return f"Seen in {failures_with_any_setup} of {starts}, before any load or fault. Repeat this until it fails:"
    runs_of_command = len(seen.runs)
    if runs_of_command > 1:
        return f"This failed in {len(seen.failed_runs)} of {runs_of_command} runs:"
    if failures_with_any_setup > 1:
        return "Seen once with this command; not repeated:"
    return "Seen once; not repeated:"


def kind_label(kind: ViolationKind) -> str:
    return _KIND_LABELS.get(kind, kind.value)


def seen_text(seen: SeenViolation) -> str:
    """Name a kind of violation with the patterns that have shown it."""
    if seen.kind is ViolationKind.CRASH_AT_START:
        return kind_label(seen.kind)
    where = f"with {', '.join(seen.patterns)}" if seen.patterns else "while shrinking"
    return f"{kind_label(seen.kind)}, {where}"


def others_text(result: HuntResult) -> str:
    return f"Also seen (below): {', '.join(kind_label(seen.kind) for seen in result.others)}."


def run_and_repeats_text(seen: SeenViolation) -> str:
    """Name the run that shows a violation, and say how often the command that follows has shown it."""
    trial = seen.shown_trial
    saved = f", saved as {trial.run_id}" if trial.run_id else ""
    return f"Trial {trial.number}{saved}. {_runs_text(seen)}"


def skipped_text(hunt: Hunt) -> str:
    text = f"skipped (--skip): {', '.join(hunt.skipped)}"
    with_skipped_faults = [name for name in hunt.skipped_patterns if name not in hunt.skipped]
    if with_skipped_faults:
        text += f"; that leaves out {', '.join(with_skipped_faults)}"
    still_sent = [name for name in hunt.skipped if name in _SENT_BY_CHECKS]
    if still_sent:
        text += f"; the checks still need {name_list(still_sent)}"
    return text


def _removed_parts(first: TrialSetup, smallest: TrialSetup) -> list[str]:
    parts = []
    if smallest.fault_count < first.fault_count:
        parts.append(f"from {counted(first.fault_count, 'fault')} to {smallest.fault_count or 'none'}")
    if smallest.operations != first.operations:
        parts.append(f"from {len(first.operations)} operations to {name_list(smallest.operations)}")
    if first.lose_unsynced and not smallest.lose_unsynced:
        parts.append("to a run without --lose-unsynced")
    return parts


def trial_title(trial: HuntTrial) -> str:
    """Name a trial of the search by its pattern, and one of the shrinking by what is left."""
    if trial.pattern:
        return trial.pattern
    operations = trial.setup.operations
    load = "+".join(operations) if len(operations) <= 2 else f"{len(operations)} operations"
    title = f"{counted(trial.setup.fault_count, 'fault')}, {load}"
    if trial.setup.lose_unsynced:
        title += ", unsynced"
    return title


def stage_and_title(trial: HuntTrial) -> str:
    return trial.pattern or f"{shrinking_stage(trial)}: {trial_title(trial)}"


def shrinking_stage(trial: HuntTrial) -> str:
    return "shrinking" if trial.shrinks is None else f"shrinking {trial.shrinks}"


def writes_text(trial: HuntTrial) -> str:
    """Count the load's writes and, beside a violation, the other writes that it may be about."""
    others = f" + {trial.other_writes:,}" if trial.violations and trial.other_writes else ""
    return f"{trial.acknowledged_writes:,}{others}"


def outcome_text(trial: HuntTrial) -> str:
    if trial.violations:
        return ", ".join(dict.fromkeys(finding_label(violation.finding) for violation in trial.violations))
    return "does not count" if trial.why_not_counted else "no violation"


def explained_outcome_text(trial: HuntTrial) -> str:
    outcome = outcome_text(trial)
    return f"{outcome}: {trial.why_not_counted}" if trial.why_not_counted else outcome


def busy_machine_text(hunt: Hunt) -> str:
    """Count the trials in which other programs filled this machine; empty without any."""
    busy = [trial for trial in hunt.trials if trial.on_busy_machine]
    if not busy:
        return ""
    text = f"{Bottleneck.OTHER_PROGRAMS.label}: other programs filled it in {counted(len(busy), 'trial')}"
    uncounted = sum(1 for trial in busy if trial.why_not_counted)
    if uncounted:
        text += f", of which {uncounted} did not count"
    return text


def trial_line(trial: HuntTrial) -> str:
    return f"trial {trial.number} ({stage_and_title(trial)}), {trial.seconds:.0f} s: {explained_outcome_text(trial)}"


def aim_text(trial: HuntTrial) -> str:
    """Return the rule that the trial's pattern is aimed at or, if it has no name, its faults."""
    for pattern in PATTERNS:
        if pattern.name == trial.pattern:
            return f"rule: {pattern.rule}"
    return trial.setup.faults.removesuffix(f"; {ENDING}")


def so_far_text(result: HuntResult) -> str:
    """Return the answer of a search that goes on. It says nothing of the running trial."""
    if result.counted_trials:
        return f"no violation in {counted(len(result.counted_trials), 'finished trial')}"
    return "no trial counts yet" if result.hunt.trials else "no trial has ended yet"


def announcement_text(hunt: Hunt, limit_s: float | None, random_until_s: float | None) -> str:
    """Return the line that is shown first. Random patterns are tried until ``random_until_s``, if that is given."""
    stages = []
    if hunt.planned_patterns:
        stages.append(counted(len(hunt.planned_patterns), "named pattern"))
    if random_until_s is not None:
        stages.append("random ones" if limit_s else f"random ones until {random_until_s / 60:g} min have passed")
    text = f"hunting on {hunt.tested}: {', then '.join(stages)}"
    if limit_s:
        text += f", for {limit_s:g} s"
    if hunt.skipped:
        text += f", without {', '.join(hunt.skipped)}"
    return f"{text} (--seed {hunt.seed})"
