"""``confman-tui compare``: finds the runs of both sides, compares them, and prints the result."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import cache
from pathlib import Path

from confman_tui.core.errors import EXIT_OK, EXIT_REGRESSION, EXIT_USAGE, ExitReason, UsageError, exit_code_of
from confman_tui.presentation.building.comparisons import comparison_page
from confman_tui.presentation.renderers.markdown import render_markdown
from confman_tui.presentation.renderers.plain_text import render_text
from confman_tui.presentation.tables.terminal import terminal_of
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.comparison.documents import comparisons_document
from confman_tui.results.comparison.model import (
    ComparisonVerdict,
    RunComparison,
)
from confman_tui.results.comparison.text import (
    worse_metrics_text,
)
from confman_tui.results.formatting import one_line
from confman_tui.results.manifest import Manifest
from confman_tui.results.related_runs import SERIES_KINDS, RelatedRuns
from confman_tui.settings import Settings
from confman_tui.settings.command_table import COMPARE
from confman_tui.settings.setting import PROGRAM
from confman_tui.storage.runs.run_store import RunStore, StoredRun, related_runs_in

SIDE_SEPARATOR = ".."
_USAGE = f"{PROGRAM} {COMPARE} takes two runs, suites or labels, as A B or A{SIDE_SEPARATOR}B"
_UNCHECKED_WARNINGS = {
    ComparisonVerdict.TOO_FEW: "too few runs to check every metric of {}",
    ComparisonVerdict.NOT_SEPARATED: "the changes in {} are not separated from drift, so only a large one would fail",
    ComparisonVerdict.KEYS_DIFFER: "not checked, because their key counts differ: {}",
    ComparisonVerdict.FAILURES_DIFFER: "the speed of {} was not checked, because one side had more failed requests",
    ComparisonVerdict.LOWER_BOUND: "a metric of {} was not checked, because it is only a lower bound",
}

_PairKey = tuple[str, str, int | None, int]
"""(kind, scenario, payload bytes, step number in the series). Old and new runs with equal keys are compared."""


def run_compare(settings: Settings) -> tuple[str, int]:
    """Return (text for stdout, exit code), and print the reasons for a non-zero code to stderr. Raises UsageError."""
    store = RunStore(settings.output_dir)
    old, new = sides_of(store, settings.words)
    if settings.json and settings.markdown:
        raise UsageError("--json and --markdown are mutually exclusive")
    comparisons, problems = compare_all(old, new, anyway=settings.anyway)
    for problem in store.problems:
        _print_error(problem)
    if settings.json:
        text = json.dumps(comparisons_document(comparisons, problems), indent=2)
    elif settings.markdown:
        text = render_markdown([comparison_page(comparisons, problems)]).rstrip()
    else:
        page = comparison_page(comparisons, problems)
        if not settings.verbose:
            page = replace(page.brief(""), footer=("all metrics: --verbose",) if len(comparisons) > 1 else ())
        text = render_text([page], terminal_of(sys.stdout))
    reasons = [ExitReason(EXIT_USAGE, problem) for problem in problems]
    if settings.fail_on == "worse":
        reasons += regression_reasons(comparisons)
    for reason in reasons:
        _print_error(f"{reason.text} (exit code {reason.code})" if reason.code else reason.text)
    return text, exit_code_of(reasons)


def regression_reasons(comparisons: Sequence[RunComparison]) -> list[ExitReason]:
    """Return what ``--fail-on worse`` makes of the comparisons: a failure, or warnings of what it could not check."""
    if worse := worse_metrics_text(comparisons):
        return [ExitReason(EXIT_REGRESSION, f"worse: {worse}")]
    warnings = []
    for verdict, text in _UNCHECKED_WARNINGS.items():
        if names := [one.name for one in comparisons if one.metrics_with_verdict(verdict)]:
            warnings.append(ExitReason(EXIT_OK, f"--fail-on worse: {text.format(', '.join(names))}"))
    return warnings


def _print_error(text: str) -> None:
    sys.stderr.write(f"{PROGRAM}: {text}\n")


def compare_all(
    old: Sequence[StoredRun], new: Sequence[StoredRun], *, anyway: bool = False
) -> tuple[list[RunComparison], list[str]]:
    """Compare two sets of runs per scenario, with their repeats and steps; with ``anyway``, even if their load differs.
    Returns the comparisons and a message for each set of runs left out. Raises UsageError if nothing is comparable."""
    related_runs_of = cache(related_runs_in)
    before, after = (_group_by_pair_key(related_runs_of, side) for side in (old, new))
    if len(before) == 1 and len(after) == 1:
        # whatever they are: if they differ, the error says in what
        return [compare_runs(*before.values(), *after.values(), anyway=anyway)], []
    comparisons = []
    refusals = []
    for key in filter(after.__contains__, before):
        try:
            comparisons.append(compare_runs(before[key], after[key], anyway=anyway))
        except UsageError as error:
            refusals.append(error)
    if refusals and len(refusals) == len(before) == len(after):
        raise refusals[0]  # the same difference usually rules out all scenarios
    problems = list(map(str, refusals))
    for side, runs, others in (("old", before, after), ("new", after, before)):
        if alone := sorted({_key_text(key) for key in runs.keys() - others.keys()}):
            names = one_line(", ".join(alone), 400)
            problems.append(f"only on the {side} side, so not compared: {names}; run that on both sides")
    if not comparisons:
        raise UsageError("; ".join(problems) or "there is nothing to compare")
    return sorted(comparisons, key=lambda comparison: comparison.old.started), problems


def _key_text(key: _PairKey) -> str:
    kind, scenario, payload, number = key
    of = f" with {payload:,} bytes" if payload is not None else ""
    return f"{scenario or kind}{of}{f' (step {number})' if number > 1 else ''}"


def _group_by_pair_key(
    related_runs_of: Callable[[Path], RelatedRuns], runs: Sequence[StoredRun]
) -> dict[_PairKey, list[StoredRun]]:
    whole: dict[str, StoredRun] = {}
    # Two searches try different rates, so only their results are compared.
    searches = {run.id for run in runs if run.manifest.objective}
    for run in runs:
        if run.id not in whole and run.manifest.parent not in searches:
            parts = _expand_repeats_and_steps(related_runs_of(run.folder.parent), run.manifest)
            whole |= {part.id: part for part in run.siblings(parts)}
    found: dict[_PairKey, list[StoredRun]] = {}
    numbers: dict[tuple[str, str, int | None], int] = {}
    for run in sorted(whole.values(), key=lambda run: (run.manifest.started, run.id)):
        manifest = run.manifest
        kind = "drill" if manifest.kind == "drill" else "scenario"
        payload = manifest.payload_bytes if manifest.parent else None
        number = 1
        if manifest.parent and manifest.repeat <= 1:
            # the steps of a sweep have the same name and differ in their key count
            step = (manifest.parent, manifest.scenario, payload)
            number = numbers[step] = numbers.get(step, 0) + 1
        elif manifest.parent:
            number = numbers.get((manifest.parent, manifest.scenario, payload), 1)
        found.setdefault((kind, manifest.scenario, payload, number), []).append(run)
    return found


def _expand_repeats_and_steps(related_runs: RelatedRuns, run: Manifest) -> Iterator[Manifest]:
    if run.kind not in SERIES_KINDS or run.objective:
        yield from related_runs.repeats(run)
        return
    steps = related_runs.steps(run)
    if not steps:
        raise UsageError(f"{run.id} is a {run.kind} with no saved step")
    for step in steps:
        yield from related_runs.repeats(step)


def sides_of(store: RunStore, args: Sequence[str]) -> tuple[tuple[StoredRun, ...], tuple[StoredRun, ...]]:
    """Return the old and the new runs that ``A B`` or ``A..B`` names; raises UsageError."""
    if len(args) == 2:
        return _find_by_id_or_label(store, args[0]), _find_by_id_or_label(store, args[1])
    if len(args) != 1 or SIDE_SEPARATOR not in args[0]:
        raise UsageError(_USAGE)
    # a label may itself contain two dots: use the first split for which both sides exist
    word = args[0]
    problems = []
    for at in range(len(word) - 1):
        if word[at : at + 2] == SIDE_SEPARATOR:
            try:
                old = _find_by_id_or_label(store, word[:at], label_first=True)
                return old, _find_by_id_or_label(store, word[at + 2 :], label_first=True)
            except UsageError as error:
                problems.append(error)
    raise problems[0]


def _find_by_id_or_label(store: RunStore, text: str, *, label_first: bool = False) -> tuple[StoredRun, ...]:
    if not text:
        raise UsageError(_USAGE)
    labelled = store.runs_with_label(text) if store.output_dir.exists() else ()  # a directory needs no output folder
    if labelled and label_first:
        return labelled
    try:
        return (store.find(text),)
    except UsageError as error:
        if labelled:
            return labelled
        if (suite := store.find_suite(text)) is not None:
            return store.stored(suite.runs)
        raise UsageError(f"{error}; no run has such a label either") from None
