"""Saves results in the run's own folder, then publishes them: writes them to the top of the output folder too."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Any

from confman_tui.results.manifest import manifest_fields_of, series_run_metrics, with_verdict_of
from confman_tui.results.model import DrillEnded, RunSeries, ScenarioResult
from confman_tui.settings import Settings
from confman_tui.storage.files.drill_files import save_drill
from confman_tui.storage.files.election_files import write_lost
from confman_tui.storage.files.output_folder import reporting_errors
from confman_tui.storage.files.series_files import save_series
from confman_tui.storage.files.summary import save_result
from confman_tui.storage.runs.run_folder import RunFolder


@dataclass(slots=True)
class ResultWriter:
    """Writes a run's or series' results to its run folder and the output folder; one may fail without the other."""

    settings: Settings
    cluster: Callable[[], Mapping[str, Any]]
    """Returns the cluster's present state for the JSON files."""
    report_error: Callable[[str], None]
    """Called with a sentence for each file that can't be written."""
    folder: RunFolder | None = None
    """None if the folder could not be created: results are then only published."""

    def save_scenario(self, result: ScenarioResult) -> None:
        """Save one repeat's result in its folder and mark the run complete (for a drill, `write_drill` does that)."""
        if folder := self._folder_unless_removed():
            with reporting_errors(self.report_error):
                files = tuple(map(str, sorted(folder.path.glob("[!.]*"))))
                save_result(replace(result, files=files), self.settings, self.cluster(), folder.path)
                folder.update(
                    **manifest_fields_of(result), complete=folder.manifest.complete or folder.manifest.kind != "drill"
                )

    def publish_scenario(self, result: ScenarioResult, step_stem: str = "") -> ScenarioResult:
        """Write the result to the output folder and return it with the file names. For a series step, whose file names
        start with ``step_stem``, write only the list of lost writes, so that an ordinary run's files are kept."""
        with reporting_errors(self.report_error):
            if not step_stem:
                return save_result(result, self.settings, self.cluster())
            if lost := write_lost(self.settings.output_dir, result.tier, step_stem, result.verification):
                return replace(result, files=(*result.files, str(lost)))
        return result

    def write_drill(self, result: DrillEnded) -> None:
        """Save a drill's result in the run's folder and in the output folder."""
        if folder := self._folder_unless_removed():
            with reporting_errors(self.report_error):
                save_drill(result, folder.path, self.settings.tier, self.cluster())
                folder.update(complete=True, metrics=with_verdict_of(folder.manifest.metrics, result))
        with reporting_errors(self.report_error):
            save_drill(result, self.settings.output_dir, self.settings.tier, self.cluster())

    def write_series(self, series: RunSeries, **manifest_changes: Any) -> RunSeries:
        """Save and publish a series, and return it with the file names."""
        if folder := self._folder_unless_removed():
            with reporting_errors(self.report_error):
                save_series(replace(series, files=()), self.settings, self.cluster(), folder.path)
                metrics = series_run_metrics(series)
                folder.update(complete=True, stopped_early=series.stopped_early, metrics=metrics, **manifest_changes)
        with reporting_errors(self.report_error):
            return save_series(series, self.settings, self.cluster())
        return series

    def _folder_unless_removed(self) -> RunFolder | None:
        folder = self.folder
        return None if folder is None or (folder.manifest.complete and folder.removed) else folder
