"""How a saved experiment is read and shown."""

import contextlib
from dataclasses import replace
from pathlib import Path
from typing import override

from confman_tui.commands.saved_runners import SavedRunners
from confman_tui.core.errors import ResultsError
from confman_tui.features.ab.files import read_experiment
from confman_tui.features.ab.page import experiment_page
from confman_tui.features.ab.result import ExperimentResult
from confman_tui.presentation.page import ResultPage
from confman_tui.results.comparison.model import RunComparison, Side
from confman_tui.storage.runs.manifest_file import read_manifest
from confman_tui.storage.runs.run_store import RunStore, StoredRun


class SavedExperiments(SavedRunners[ExperimentResult]):
    @override
    def read(self, run: StoredRun) -> ExperimentResult:
        return ExperimentResult(read_experiment(run.folder))

    @override
    def page(self, result: ExperimentResult, *, verbose: bool) -> ResultPage:
        return experiment_page(result) if verbose else experiment_page(result).brief("")

    @override
    def report_page(self, result: ExperimentResult, run: StoredRun, store: RunStore) -> ResultPage:
        comparisons = [_with_histograms(comparison, run.folder.parent) for comparison in result.comparisons]
        return experiment_page(result, comparisons)


def _with_histograms(comparison: RunComparison, runs_folder: Path) -> RunComparison:
    """Add the latencies of an experiment's samples, as far as their own folders are still there."""

    def completed(side: Side) -> Side:
        histograms = []
        for run_id in side.ids:
            folder = runs_folder / Path(run_id).name
            with contextlib.suppress(ResultsError):
                run = StoredRun(read_manifest(folder), folder)
                result = None if run.manifest.kind.has_rounds else run.result()
                if result is not None:
                    histograms.append(result.outcome.histogram)
        return replace(side, histograms=tuple(histograms))

    return replace(comparison, old=completed(comparison.old), new=completed(comparison.new))
