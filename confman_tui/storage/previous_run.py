"""Gives a run that has just ended its note on the previous run: what ``compare`` will say of it and its baseline."""

from collections.abc import Sequence
from dataclasses import replace
from functools import cached_property
from math import inf
from pathlib import Path
from statistics import median

import msgspec

from confman_tui.core.errors import ResultsError
from confman_tui.core.paths import RUNS_FOLDER
from confman_tui.results.comparison.answer import overall_answer
from confman_tui.results.comparison.comparability import same_settings
from confman_tui.results.comparison.counting_rules import measured_differently
from confman_tui.results.comparison.disturbances import can_be_baseline
from confman_tui.results.comparison.model import WITHHELD_VERDICTS, MetricComparison, RunComparison
from confman_tui.results.comparison.withheld import failing_side
from confman_tui.results.manifest import Manifest, manifest_fields_of
from confman_tui.results.model import Change, Comparison, Measure, ScenarioResult
from confman_tui.results.statistics.repeats import repeated, repetitions_of, values_of
from confman_tui.results.tree import runs_in
from confman_tui.storage.runs.baseline import ComparedSides, NoBaselineError, compare_with_baseline
from confman_tui.storage.runs.run_store import StoredRun, related_runs_in

_COMPARED_METRICS: tuple[Measure, ...] = ("rps", "p50_us", "p99_us")


class EndedRun(StoredRun, frozen=True):
    """A run whose result is not saved yet."""

    unsaved: ScenarioResult

    def result(self) -> ScenarioResult:
        return self.unsaved


class _RunReadOnce(StoredRun, frozen=True, dict=True):
    """Each repeat is compared with the same runs."""

    @cached_property
    def _result(self) -> ScenarioResult | None:
        return StoredRun.result(self)

    def result(self) -> ScenarioResult | None:
        return self._result


class PreviousRuns:
    """The runs that were saved before a lone run or a suite began."""

    def __init__(self, output_dir: Path) -> None:
        """List them, which takes a second for some thousand runs."""
        self._folder = output_dir / RUNS_FOLDER
        self._saved: dict[str, StoredRun] = {
            run.id: _RunReadOnce(run, self._folder / run.id) for run in related_runs_in(self._folder).runs
        }
        self._baseline_started = -inf

    def with_comparison(self, manifest: Manifest, result: ScenarioResult) -> ScenarioResult:
        """Attach the comparison to the result of all repeats so far, whose latest has this ``manifest``."""
        this_repeat = runs_in(result)[-1]
        manifest = msgspec.structs.replace(manifest, complete=True, **manifest_fields_of(this_repeat))
        latest = EndedRun(manifest, self._folder / manifest.id, this_repeat if manifest.group else result)
        self._saved[latest.id] = latest
        if not can_be_baseline(result):
            return result
        saved = list(self._saved.values())
        own = [run for run in saved if manifest.group and run.manifest.group == manifest.group] or [latest]
        compared = _compared_if_possible(own, saved)
        # A scenario that the suite's baseline lacks does not get an older one, which may have measured another build.
        if compared is None or compared.old[0].manifest.started < self._baseline_started:
            return result
        if not compared.comparisons[0].not_comparable:
            self._baseline_started = compared.old[0].manifest.started
        return with_change(result, compared)


def _compared_if_possible(own: Sequence[StoredRun], saved: Sequence[StoredRun]) -> ComparedSides | None:
    """Without a comparable run, take the latest, so that the JSON can say that it is not comparable."""
    for anyway in (False, True):
        try:
            return compare_with_baseline(own, saved, anyway=anyway)
        except NoBaselineError:
            continue
    return None


def with_change(result: ScenarioResult, compared: ComparedSides) -> ScenarioResult:
    """Return the result with its change from the baseline, if that ran undisturbed and with the same settings. A
    metric that was measured differently has no change."""
    comparison = compared.comparisons[0]
    previous = _result_of([run for run in compared.old if run.id in comparison.old.ids])
    if previous is None or not same_settings(comparison.old.manifests[-1], comparison.new.manifests[-1]):
        return result
    manifests = (*comparison.old.manifests, *comparison.new.manifests)
    left_out = measured_differently([run.counting_rules for run in manifests])
    changes = [_change_of(name, comparison, previous, result) for name in _COMPARED_METRICS if name not in left_out]
    if not any(changes):
        return result
    has_verdict = any(row.better_side for row in comparison.metrics)
    noted = Comparison(
        kept_at=previous.outcome.ended,
        runs_before=len(repetitions_of(previous)),
        runs_after=len(repetitions_of(result)),
        entries_before=previous.entries_before,
        changes=tuple(filter(None, changes)),
        comparable=not comparison.not_comparable,
        new_nodes=comparison.on_new_nodes,
        more_failures=failing_side(comparison.metrics),
        answer=overall_answer([comparison]) if has_verdict and not comparison.not_comparable else "",
        skipped_failed=compared.skipped_failed,
    )
    return replace(result, comparison=noted)


def _result_of(repeats: Sequence[StoredRun]) -> ScenarioResult | None:
    """Return the result of all these repeats; None if one is damaged, or was disturbed."""
    try:
        results = [run.result() for run in repeats]
    except ResultsError:
        return None
    usable = [result for result in results if result is not None and can_be_baseline(result)]
    return repeated(usable) if len(usable) == len(repeats) else None


def _change_of(name: Measure, comparison: RunComparison, old: ScenarioResult, new: ScenarioResult) -> Change | None:
    """A mix has no row for the latency of all its requests, so that change has no band."""
    row = comparison.metric(name)
    if row is None:
        before, after = (median(values_of(side, name) or [0.0]) for side in (old, new))
    else:
        before, after = (row.old or 0.0, row.new or 0.0)
    if not (before and after):
        return None
    change = Change(name, before, after, (after - before) / before, noise=None, has_noise_band=True)
    if row is None or comparison.not_comparable:
        return change
    noise = None if failing_side(comparison.metrics) else _noise_of(row)
    return replace(change, noise=noise, is_large=row.better_side is not None)


def _noise_of(row: MetricComparison) -> float | None:
    """Return the relative change at which the band ends, in the direction in which the value went."""
    if row.ratio is None or row.verdict in WITHHELD_VERDICTS:
        return None
    has_risen = (row.shift or 0.0) > 0
    return row.ratio.needed - 1 if has_risen else 1 - 1 / row.ratio.needed
