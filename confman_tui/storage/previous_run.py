"""Compares a run with the earlier run of the same scenario in the output folder."""

import contextlib
from collections.abc import Collection, Sequence
from dataclasses import replace
from pathlib import Path

import msgspec

from confman_tui.core.errors import ResultsError
from confman_tui.core.paths import RUNS_FOLDER
from confman_tui.results.comparison.answer import overall_answer
from confman_tui.results.comparison.comparability import same_settings
from confman_tui.results.comparison.compare import are_comparable, compare_results
from confman_tui.results.comparison.counting_rules import measured_differently
from confman_tui.results.comparison.disturbances import can_be_baseline, ran_as_planned
from confman_tui.results.comparison.failed_baselines import why_failed
from confman_tui.results.comparison.model import RunComparison
from confman_tui.results.comparison.new_nodes import side_on_new_nodes
from confman_tui.results.comparison.warm_sides import with_repeats
from confman_tui.results.comparison.withheld import side_with_more_failures
from confman_tui.results.manifest import Manifest
from confman_tui.results.model import Comparison, Measure, ScenarioResult
from confman_tui.results.related_runs import RelatedRuns
from confman_tui.results.statistics.noise import difference
from confman_tui.results.statistics.repeats import repeated, repetitions_of, values_of
from confman_tui.settings import Settings
from confman_tui.storage.files.output_folder import path_of
from confman_tui.storage.runs.manifest_file import read_manifest
from confman_tui.storage.runs.result_files import read_summary
from confman_tui.storage.runs.run_store import RunStore, related_runs_in

_COMPARED_METRICS: tuple[Measure, ...] = ("rps", "p50_us", "p99_us")
_MAX_RUNS_TRIED = 20
"""Of how many runs with the same settings the results are read."""


class PreviousRun:
    """The scenario's last result in the output folder, read before the new run overwrites it. If that run failed, the
    last one that did not stands in for it."""

    def __init__(self, settings: Settings, scenario: str) -> None:
        """List the saved runs if there is such a result, which takes a second for some thousand runs."""
        self._store = RunStore(settings.output_dir)
        self._runs_folder = settings.output_dir / RUNS_FOLDER
        self._saved: dict[str, Manifest] = {}
        self._result: ScenarioResult | None = None
        with contextlib.suppress(ResultsError):
            self._result, _ = read_summary(path_of(settings.output_dir, settings.tier, scenario, "summary.json"))
            self._saved = {run.id: run for run in related_runs_in(self._runs_folder).runs}

    def with_comparison(self, result: ScenarioResult) -> ScenarioResult:
        """Attach the comparison to the result if both runs were completed undisturbed, with the same settings."""
        saved = self._result
        if saved is None or not can_be_baseline(result):
            return result
        old = manifest_of(saved, self._runs_folder)
        new = manifest_of(result, self._runs_folder)
        if old is None or new is None:
            return result
        self._saved[new.id] = new
        sound = self._sound_run_instead_of(old, new)
        if sound is not None:
            return compared_with(sound, (new, result), self._saved.values(), skipped_failed=True)
        return compared_with((old, saved), (new, result), self._saved.values()) if can_be_baseline(saved) else result

    def _sound_run_instead_of(self, last: Manifest, new: Manifest) -> tuple[Manifest, ScenarioResult] | None:
        """If the ``last`` run or one of its repeats failed, return the cluster's latest one that did not."""
        related = RelatedRuns(self._saved.values())
        if not why_failed(related.repeats(last)):
            return None
        alike = {
            run.group or run.id: related.repeats(run)
            for run in related.runs
            if run.started < last.started and _is_of_same_scenario(run, new) and same_settings(run, new)
        }
        sound = [repeats for repeats in reversed(alike.values()) if not why_failed(repeats)]
        for repeats in sound[:_MAX_RUNS_TRIED]:
            found = usable_result(self._store, repeats)
            if found is not None and can_be_baseline(found[1]):
                return found
        return None


def _is_of_same_scenario(run: Manifest, new: Manifest) -> bool:
    return not run.parent and (run.kind, run.scenario, run.cluster.name) == (new.kind, new.scenario, new.cluster.name)


def usable_result(store: RunStore, repeats: Sequence[Manifest]) -> tuple[Manifest, ScenarioResult] | None:
    """Return the result of all these repeats, unless one is missing, damaged or was disturbed by the user."""
    try:
        results = [run.result() for run in store.stored(repeats)]
    except ResultsError:
        return None
    usable = [result for result in results if result is not None and ran_as_planned(result)]
    return (repeats[-1], repeated(usable)) if usable and len(usable) == len(repeats) else None


def manifest_of(result: ScenarioResult, runs_folder: Path) -> Manifest | None:
    """Return the run's saved settings with its measured duration; None if it was not saved."""
    if not result.run_id:
        return None
    try:
        return msgspec.structs.replace(
            read_manifest(runs_folder / result.run_id),
            ended=result.outcome.ended,
            duration_s=result.duration_s,
            final_wait_s=result.outcome.final_wait_s,
        )
    except ResultsError:
        return None


def compared_with(
    old: tuple[Manifest, ScenarioResult],
    new: tuple[Manifest, ScenarioResult],
    all_runs: Collection[Manifest] = (),
    *,
    skipped_failed: bool = False,
) -> ScenarioResult:
    """Return the new result, with its change from the old one if their settings are the same. ``all_runs`` show
    how much load the nodes had served. A metric that was measured differently has no change."""
    old_manifest, saved = old
    new_manifest, result = new
    runs = with_repeats([old_manifest, new_manifest], all_runs)
    left_out = measured_differently([run.counting_rules for run in runs])
    names = [name for name in _COMPARED_METRICS if name not in left_out]
    found = (difference(values_of(saved, name), values_of(result, name), name) for name in names)
    changes = tuple(replace(change, has_noise_band=True) for change in found if change is not None)
    if not (changes and same_settings(old_manifest, new_manifest)):
        return result
    more_failures = side_with_more_failures(_failure_rates(saved), _failure_rates(result))
    if more_failures is not None:
        changes = tuple(replace(change, noise=None) for change in changes)
    comparison = Comparison(
        kept_at=saved.outcome.ended,
        runs_before=len(repetitions_of(saved)),
        runs_after=len(repetitions_of(result)),
        entries_before=saved.entries_before,
        changes=changes,
        comparable=are_comparable(old, new),
        new_nodes=side_on_new_nodes([old_manifest], [new_manifest], all_runs),
        more_failures=more_failures,
        skipped_failed=skipped_failed,
    )
    if comparison.comparable:
        comparison = _with_large_changes(comparison, compare_results(old, new, all_runs))
    return replace(result, comparison=comparison)


def _with_large_changes(comparison: Comparison, compared: RunComparison) -> Comparison:
    large = {row.metric.name for row in compared.metrics if row.better_side}
    has_verdict = any(row.better_side for row in compared.metrics)
    changes = tuple(replace(change, is_large=change.measure in large) for change in comparison.changes)
    return replace(comparison, changes=changes, answer=overall_answer([compared]) if has_verdict else "")


def _failure_rates(result: ScenarioResult) -> list[float]:
    return [run.failures / run.requests for run in repetitions_of(result) if run.requests]
