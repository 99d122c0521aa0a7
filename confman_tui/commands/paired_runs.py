"""Pairs the runs of two sides by scenario and step, and compares each pair."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import cache
from pathlib import Path

from confman_tui.core.errors import UsageError
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.comparison.model import (
    NotComparableError,
    RunComparison,
    UncomparedRows,
)
from confman_tui.results.formatting import one_line
from confman_tui.results.manifest import Manifest
from confman_tui.results.related_runs import RelatedRuns, step_setting_text
from confman_tui.results.run_kind import RunKind
from confman_tui.storage.files.output_folder import ResultsError
from confman_tui.storage.runs.manifest_file import read_manifest
from confman_tui.storage.runs.run_store import StoredRun, related_runs_in

_PairKey = tuple[str, str, int | None, int]
"""(kind, scenario, payload bytes, step number in the series). Old and new runs with equal keys are compared."""


def compare_all(
    old: Sequence[StoredRun], new: Sequence[StoredRun], *, anyway: bool = False
) -> tuple[list[RunComparison], list[str]]:
    """Compare two sets of runs per scenario, with their repeats and steps; with ``anyway``, even if their load differs.
    Returns the comparisons and a message for each set of runs left out. Raises UsageError if nothing is comparable."""
    related_runs_of = cache(related_runs_in)
    before, after = (_group_by_pair_key(related_runs_of, side) for side in (old, new))
    saved = [run for folder in {run.folder.parent for run in (*old, *new)} for run in related_runs_of(folder).runs]
    if len(before) == 1 and len(after) == 1:
        # whatever they are: if they differ, the error says in what
        return [compare_runs(*before.values(), *after.values(), anyway=anyway, saved=saved)], []
    comparisons = []
    refusals = {}
    for key in filter(after.__contains__, before):
        try:
            comparison = compare_runs(before[key], after[key], anyway=anyway, saved=saved)
            comparisons.append(replace(comparison, step=_step_text(after[key][0])))
        except UsageError as error:
            refusals[key] = error
    if refusals and len(refusals) == len(before) == len(after):
        raise next(iter(refusals.values()))  # the same difference usually rules out all scenarios
    problems: list[str] = []
    for key, refusal in refusals.items():
        reason = "not comparable" if isinstance(refusal, NotComparableError) else "no results"
        problems.append(UncomparedRows(str(refusal), [_key_text(key)], reason))
    for side, runs, others in (("old", before, after), ("new", after, before)):
        if alone := list(dict.fromkeys(_key_text(key) for key in runs if key not in others)):
            reason = f"only on the {side} side"
            text = f"{reason}, so not compared: {one_line(', '.join(sorted(alone)), 400)}; run that on both sides"
            problems.append(UncomparedRows(text, alone, reason, is_one_sided=True))
    if not comparisons:
        raise UsageError("; ".join(problems) or "there is nothing to compare")
    return sorted(comparisons, key=lambda comparison: comparison.old.started), problems


def _step_text(run: StoredRun) -> str:
    if not run.manifest.parent:
        return ""
    try:
        series = read_manifest(run.folder.parent / Path(run.manifest.parent).name)
    except ResultsError:
        return ""
    return step_setting_text(run.manifest, series)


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
        kind = "drill" if manifest.kind is RunKind.DRILL else "scenario"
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
    if not run.kind.has_steps or run.objective:
        yield from related_runs.repeats(run)
        return
    steps = related_runs.steps(run)
    if not steps:
        raise UsageError(f"{run.id} is a {run.kind} with no saved step")
    for step in steps:
        yield from related_runs.repeats(step)
