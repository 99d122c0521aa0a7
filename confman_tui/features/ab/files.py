"""Reads an experiment's ``experiment.json``."""

from pathlib import Path

import msgspec

from confman_tui.core.errors import ResultsError
from confman_tui.features.ab.model import FORMAT_VERSION, Experiment
from confman_tui.features.ab.result import ExperimentResult
from confman_tui.results.manifest import Manifest
from confman_tui.results.metrics import BY_NAME
from confman_tui.storage.files.formats import INVALID_DOCUMENT_ERRORS, from_json, read_json
from confman_tui.storage.migrations.experiments import upgraded_experiment

FILE_NAME = "experiment.json"


def read_experiment(folder: Path) -> Experiment:
    """Read the experiment in a run's folder. Raises ResultsError."""
    path = folder / FILE_NAME
    try:
        document = read_json(path)
        if document["format_version"] > FORMAT_VERSION:
            raise ResultsError(f"{path} is from a newer version of confman-tui; upgrade to open it")
        experiment = from_json(upgraded_experiment(document), Experiment)
        if not experiment.loads or any(load.main_metric not in BY_NAME for load in experiment.loads):
            raise ValueError("no loads, or an unknown metric")
    except INVALID_DOCUMENT_ERRORS as error:
        raise ResultsError(f"{path} is broken") from error
    return msgspec.structs.replace(experiment, run_id=folder.name)


def with_answer(manifest: Manifest, folder: Path) -> Manifest:
    """Derive the verdict of a complete experiment from its samples; it stays missing if they can't be read."""
    try:
        verdict = ExperimentResult(read_experiment(folder)).listed_verdict
    except ResultsError:
        return manifest
    return msgspec.structs.replace(manifest, metrics=msgspec.structs.replace(manifest.metrics, **verdict))
