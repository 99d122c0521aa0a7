"""Saves results in the run's own folder, then publishes them: writes them to the top of the output folder too."""

from collections.abc import Callable, Iterable, Mapping
from contextlib import AbstractContextManager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from confman_tui.results.manifest import manifest_fields_of
from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import ParentResult
from confman_tui.results.reasons.own_findings import unsaved_file_finding
from confman_tui.settings import Settings
from confman_tui.storage.files.election_files import write_lost
from confman_tui.storage.files.output_folder import path_of, reporting_errors
from confman_tui.storage.files.published import publishing
from confman_tui.storage.files.result_kind import ResultFiles
from confman_tui.storage.files.summary import result_paths, save_result
from confman_tui.storage.runs.result_files import files_of
from confman_tui.storage.runs.run_folder import RunFolder


@dataclass(slots=True)
class ResultWriter:
    """Writes a run's or series' results to its run folder and the output folder; one may fail without the other."""

    settings: Settings
    cluster: Callable[[], Mapping[str, Any]]
    """Returns the cluster's present state for the JSON files."""
    report_error: Callable[[str], None]
    """Called with a sentence for each file that can't be written."""
    notify: Callable[[str], None]
    """Called with a sentence on the files of others that were renamed."""
    folder: RunFolder | None = None
    """None if the folder could not be created: results are then only published."""
    publishes: bool = True
    """False for a result that is saved again after a later one has taken its place in the output folder."""
    saved: ScenarioResult | None = None
    """What `save_scenario` was last given."""

    def save_scenario(self, result: ScenarioResult) -> None:
        """Save one repeat's result in its folder and mark the run complete, unless its rounds are still to be saved."""
        self.saved = result
        if folder := self._folder_unless_removed():
            with reporting_errors(self.report_error):
                files = tuple(map(str, sorted(folder.path.glob("[!.]*"))))
                save_result(replace(result, files=files), self.settings, self.cluster(), folder.path)
            with reporting_errors(self.report_error):
                folder.update(
                    **manifest_fields_of(result),
                    complete=folder.manifest.complete or not folder.manifest.kind.has_rounds,
                )

    def save_again_if_removed(self) -> None:
        """Bring back a finished run's result. Its events and history were only in the folder."""
        if self.saved is not None and self.folder is not None and self.folder.removed:
            self.folder.make_again()
            self.save_scenario(self.saved)

    def publish_scenario(self, result: ScenarioResult, step_stem: str = "") -> ScenarioResult:
        """Write the result to the output folder and return it with the file names. For a series step, whose file names
        start with ``step_stem``, write only the list of lost writes, so that an ordinary run's files are kept."""
        if not self.publishes:
            return result
        output_dir = self.settings.output_dir
        if step_stem:
            paths = [path_of(output_dir, result.tier, step_stem, "lost.csv")]
        else:
            paths = result_paths(output_dir, result.tier, result.name)
        with reporting_errors(self.report_error), self.publishing(paths):
            if not step_stem:
                return save_result(result, self.settings, self.cluster())
            if lost := write_lost(output_dir, result.tier, step_stem, result.verification):
                return replace(result, files=(*result.files, str(lost)))
        return result

    def write_parent[Parent: ParentResult](self, parent: Parent, **manifest_changes: Any) -> Parent:
        """Save and publish a result that holds runs, and return it with a finding for each file that is missing.

        If a file fails, all are written once more: the verdict in the others must say that it is missing.
        """
        errors: list[str] = []
        collecting = replace(self, report_error=errors.append)
        parent = collecting._write_parent(parent, manifest_changes)
        for message in errors:
            self.report_error(message)
        found = [finding for finding in map(unsaved_file_finding, errors) if finding not in parent.own_findings]
        return collecting._write_parent(parent.with_own_findings(found), manifest_changes) if found else parent

    def _write_parent[Parent: ParentResult](self, parent: Parent, manifest_changes: Mapping[str, Any]) -> Parent:
        files: ResultFiles[Parent] = files_of(parent)
        if folder := self._folder_unless_removed():
            with reporting_errors(self.report_error):
                files.save(parent, self.settings, self.cluster(), folder.path)
            with reporting_errors(self.report_error):
                folder.update(complete=True, **files.manifest_fields(parent, folder.manifest), **manifest_changes)
        if self.publishes:
            with reporting_errors(self.report_error), self.publishing(files.paths(parent, self.settings)):
                return files.save(parent, self.settings, self.cluster(), None)
        return parent

    def _folder_unless_removed(self) -> RunFolder | None:
        folder = self.folder
        if folder is None or (folder.manifest.complete and folder.removed):
            return None
        folder.restore()
        return folder

    def publishing(self, paths: Iterable[Path]) -> AbstractContextManager[None]:
        return publishing(self.settings.output_dir, paths, self.notify)
