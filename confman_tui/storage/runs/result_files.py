"""Reads the JSON file of a result, and finds its kind's `ResultFiles`. An unusable file raises ResultsError."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any, override

from confman_tui.core.errors import SkippedFileError
from confman_tui.feature import feature_named, feature_of_saved
from confman_tui.results.manifest import Manifest, series_run_metrics
from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import ParentResult
from confman_tui.results.series import RunSeries
from confman_tui.settings import Settings
from confman_tui.storage.files.formats import INVALID_DOCUMENT_ERRORS, is_wrong_schema_error, read_json
from confman_tui.storage.files.result_kind import ResultFiles
from confman_tui.storage.files.scenario_json import result_from
from confman_tui.storage.files.series_files import (
    SERIES_SUFFIXES,
    save_series,
    series_document,
    series_from,
    series_paths,
)
from confman_tui.storage.migrations.results import upgraded_series, upgraded_summary


def read_summary(path: Path, manifest: Manifest | None = None) -> tuple[ScenarioResult, dict[str, Any]]:
    """Return the result and the whole document of a ``_summary.json``. ``manifest`` is that of its folder, if any."""
    try:
        document = upgraded_summary(read_json(path), manifest)
        return result_from(document), document
    except INVALID_DOCUMENT_ERRORS as error:
        if isinstance(error, (json.JSONDecodeError, UnicodeDecodeError)):
            why = "is broken"
        else:
            why = "is not a summary of confman-tui" if is_wrong_schema_error(error) else "contains invalid values"
        raise SkippedFileError(f"{path} {why}") from error


def read_series(path: Path) -> RunSeries:
    try:
        return series_from(upgraded_series(read_json(path)))
    except INVALID_DOCUMENT_ERRORS as error:
        raise SkippedFileError(f"{path} is not a series of confman-tui") from error


class SeriesFiles(ResultFiles[RunSeries]):
    json_key = "series"
    suffixes = tuple(ending[1:] for ending in SERIES_SUFFIXES)

    @override
    def read(self, path: Path, run_in_folder: ScenarioResult | None) -> RunSeries:
        return read_series(path)

    @override
    def paths(self, result: RunSeries, settings: Settings) -> Sequence[Path]:
        return series_paths(settings.output_dir, result)

    @override
    def save(self, result: RunSeries, settings: Settings, cluster: Mapping[str, Any], folder: Path | None) -> RunSeries:
        return save_series(result if folder is None else replace(result, files=()), settings, cluster, folder)

    @override
    def manifest_fields(self, result: RunSeries, manifest: Manifest) -> dict[str, Any]:
        return {"stopped_early": result.stopped_early, "metrics": series_run_metrics(result)}

    @override
    def shown_document(self, result: RunSeries, path: Path) -> dict[str, Any]:
        return series_document(result)

    @override
    def printed_document(self, result: RunSeries, cluster: Mapping[str, Any], tier: str) -> dict[str, Any]:
        return series_document(result)


def files_of(result: ParentResult) -> ResultFiles[Any]:
    return feature_named(result.feature_name).files() or SeriesFiles()


def files_of_saved(manifest: Manifest) -> ResultFiles[Any] | None:
    """Return None for a saved run that is no `ParentResult`."""
    return SeriesFiles() if manifest.kind.has_steps else feature_of_saved(manifest).files()
