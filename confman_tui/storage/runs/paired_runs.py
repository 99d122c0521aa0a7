"""Pairs the runs of two sides by scenario and step, and compares each pair.

The sides are the old and the new runs. A *series* runs a load in several *steps*, such as with more and more users.
Each step is saved as a run of its own, whose ``parent`` is the series. A *sweep* is a series over the number of keys.
A capacity search is a series with an ``objective``, and its steps are called trials.

Each side's runs are expanded to their repeats and steps, and grouped by `_PairKey`. Old and new runs with the same key
are compared; a key that only one side has is reported as a problem.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import NamedTuple

from confman_tui.core.errors import ResultsError, UsageError
from confman_tui.core.text.cell_width import one_line
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.comparison.model import NotComparableError, RunComparison, UncomparedRows
from confman_tui.results.manifest import Manifest
from confman_tui.results.related_runs import RelatedRuns, step_setting_text
from confman_tui.storage.runs.manifest_file import read_manifest
from confman_tui.storage.runs.run_store import StoredRun, related_runs_in


class _PairKey(NamedTuple):
    kind: str
    scenario: str
    payload_bytes: int | None
    """None unless the run is a step of a series."""
    step_number: int
    """Counts the steps of a series that are equal in the other fields, from 1."""
    of_scenario: str = ""
    """Empty unless two scenarios of a side have one name, as ``write-1u`` and ``write-10u`` have with 4 users."""


_RunsByKey = dict[_PairKey, list[StoredRun]]


def compare_all(
    old: Sequence[StoredRun], new: Sequence[StoredRun], *, anyway: bool = False, related: RelatedRuns | None = None
) -> tuple[list[RunComparison], list[str]]:
    """Compare two sets of runs per scenario, with their repeats and steps; with ``anyway``, even if their load differs.
    Returns the comparisons and a message for each set of runs left out. Raises UsageError if nothing is comparable.

    ``related`` has all runs of the sides' folder, if the caller has listed them."""
    related_runs_of: Callable[[Path], RelatedRuns] = cache(related_runs_in) if related is None else lambda _: related
    old_parts = _with_repeats_and_steps(related_runs_of, old)
    new_parts = _with_repeats_and_steps(related_runs_of, new)
    shared_names = _shared_names(old_parts) | _shared_names(new_parts)
    before = _group_by_pair_key(old_parts, shared_names)
    after = _group_by_pair_key(new_parts, shared_names)
    saved: list[Manifest] = []
    for folder in {run.folder.parent for run in (*old, *new)}:
        saved += related_runs_of(folder).runs
    if len(before) == 1 and len(after) == 1:
        # compared even if their keys differ, since the error then says in what
        (old_runs,) = before.values()
        (new_runs,) = after.values()
        return [compare_runs(old_runs, new_runs, anyway=anyway, saved=saved)], []

    comparisons = []
    refusals = {}
    for key in before:
        if key not in after:
            continue
        try:
            comparison = compare_runs(before[key], after[key], anyway=anyway, saved=saved)
            step = f"({key.of_scenario})" if key.of_scenario else _step_text(after[key][0])
            comparisons.append(replace(comparison, step=step))
        except UsageError as error:
            refusals[key] = error
    if refusals and len(refusals) == len(before) == len(after):
        raise next(iter(refusals.values()))  # the same difference usually rules out all scenarios

    problems: list[str] = []
    for key, refusal in refusals.items():
        reason = "not comparable" if isinstance(refusal, NotComparableError) else "no results"
        problems.append(UncomparedRows(str(refusal), [_key_text(key)], reason))
    problems += _only_on_one_side("old", before, after)
    problems += _only_on_one_side("new", after, before)
    if not comparisons:
        raise UsageError("; ".join(problems) or "there is nothing to compare")
    return sorted(comparisons, key=lambda comparison: comparison.old.started), problems


def _only_on_one_side(side: str, own: _RunsByKey, others: _RunsByKey) -> Iterator[UncomparedRows]:
    titles = list(dict.fromkeys(_key_text(key) for key in own if key not in others))
    if titles:
        reason = f"only on the {side} side"
        text = f"{reason}, so not compared: {one_line(', '.join(sorted(titles)), 400)}; run that on both sides"
        yield UncomparedRows(text, titles, reason, is_one_sided=True)


def _step_text(run: StoredRun) -> str:
    if not run.manifest.parent:
        return ""
    try:
        series = read_manifest(run.folder.parent / Path(run.manifest.parent).name)
    except ResultsError:
        return ""
    return step_setting_text(run.manifest, series)


def _key_text(key: _PairKey) -> str:
    text = key.scenario or key.kind
    if key.of_scenario:
        text += f" ({key.of_scenario})"
    if key.payload_bytes is not None:
        text += f" with {key.payload_bytes:,} bytes"
    if key.step_number > 1:
        text += f" (step {key.step_number})"
    return text


def _shared_names(runs: Sequence[StoredRun]) -> set[str]:
    """Return the names under which more than one scenario has run, apart from the steps of a series."""
    named = [run.manifest for run in runs if run.manifest.of_scenario and not run.manifest.parent]
    scenarios_by_name = Counter(name for name, _ in {(run.scenario, run.of_scenario) for run in named})
    return {name for name, scenarios in scenarios_by_name.items() if scenarios > 1}


def _group_by_pair_key(expanded: Sequence[StoredRun], shared_names: set[str]) -> _RunsByKey:
    runs_by_key: _RunsByKey = {}
    # The steps of a sweep have the same name and differ in their key count, so they are told apart by their order.
    steps_so_far: Counter[tuple[str, str, int | None]] = Counter()
    for run in sorted(expanded, key=lambda run: (run.manifest.started, run.id)):
        manifest = run.manifest
        kind = str(manifest.kind) if manifest.kind.has_rounds else "scenario"
        if manifest.parent:
            alike = (manifest.parent, manifest.scenario, manifest.payload_bytes)
            if manifest.repeat <= 1:  # later repeats belong to the step of the first
                steps_so_far[alike] += 1
            key = _PairKey(kind, manifest.scenario, manifest.payload_bytes, step_number=max(1, steps_so_far[alike]))
        else:
            of_scenario = manifest.of_scenario if manifest.scenario in shared_names else ""
            key = _PairKey(kind, manifest.scenario, payload_bytes=None, step_number=1, of_scenario=of_scenario)
        runs_by_key.setdefault(key, []).append(run)
    return runs_by_key


def _with_repeats_and_steps(
    related_runs_of: Callable[[Path], RelatedRuns], runs: Sequence[StoredRun]
) -> list[StoredRun]:
    """Return each run with its repeats, and the steps of a series in its place; none of them twice."""
    # Two capacity searches try different rates, so only their results are compared, and not their trials.
    searches = {run.id for run in runs if run.manifest.objective}
    given = {run.folder: run for run in runs}
    by_id: dict[str, StoredRun] = {}
    for run in runs:
        if run.id not in by_id and run.manifest.parent not in searches:
            parts = _expand_repeats_and_steps(related_runs_of(run.folder.parent), run.manifest)
            by_id |= {part.id: given.get(part.folder, part) for part in run.siblings(parts)}
    return list(by_id.values())


def _expand_repeats_and_steps(related_runs: RelatedRuns, run: Manifest) -> Iterator[Manifest]:
    if not run.kind.has_steps or run.objective:
        yield from related_runs.repeats(run)
        return
    steps = related_runs.steps(run)
    if not steps:
        raise UsageError(f"{run.id} is a {run.kind} with no saved step")
    for step in steps:
        yield from related_runs.repeats(step)
