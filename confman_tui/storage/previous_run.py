"""Compares a run with the earlier run of the same scenario in the output folder."""

from __future__ import annotations

from dataclasses import replace

import msgspec

from confman_tui.results.comparison.comparability import same_settings
from confman_tui.results.comparison.compare import are_comparable
from confman_tui.results.comparison.disturbances import can_be_baseline
from confman_tui.results.manifest import Manifest
from confman_tui.results.model import Comparison, Measure, ScenarioResult
from confman_tui.results.statistics.noise import difference
from confman_tui.results.statistics.repeats import repetitions_of, values_of
from confman_tui.settings import Settings
from confman_tui.storage.files.output_folder import ResultsError, path_of
from confman_tui.storage.files.summary import read_summary
from confman_tui.storage.runs.manifest_file import read_manifest
from confman_tui.storage.runs.run_folder import RUNS_FOLDER

_COMPARED_METRICS: tuple[Measure, ...] = ("rps", "p50_us", "p99_us")


class PreviousRun:
    """The scenario's last result in the output folder, read before the new run overwrites it."""

    def __init__(self, settings: Settings, scenario: str) -> None:
        self._runs_folder = settings.output_dir / RUNS_FOLDER
        self._result: ScenarioResult | None = None
        try:
            self._result, _ = read_summary(path_of(settings.output_dir, settings.tier, scenario, "summary.json"))
        except ResultsError:
            return

    def _completed_manifest(self, result: ScenarioResult) -> Manifest | None:
        """Return the run's saved settings with its measured duration; None if it was disturbed or not saved."""
        if not (result.run_id and can_be_baseline(result)):
            return None
        try:
            return msgspec.structs.replace(
                read_manifest(self._runs_folder / result.run_id), duration_s=result.duration_s
            )
        except ResultsError:
            return None

    def with_comparison(self, result: ScenarioResult) -> ScenarioResult:
        """Attach the comparison to the result if both runs were completed undisturbed, with the same settings."""
        saved = self._result
        if saved is None:
            return result
        old, new = self._completed_manifest(saved), self._completed_manifest(result)
        if old is None or new is None or not same_settings(old, new):
            return result
        found = (difference(values_of(saved, name), values_of(result, name), name) for name in _COMPARED_METRICS)
        changes = tuple(filter(None, found))
        if not changes:
            return result
        comparison = Comparison(
            kept_at=saved.outcome.ended,
            runs_before=len(repetitions_of(saved)),
            runs_after=len(repetitions_of(result)),
            entries_before=saved.entries_before,
            changes=changes,
            comparable=are_comparable((old, saved), (new, result)),
        )
        return replace(result, comparison=comparison)
