"""Builds the content of an experiment's report, which is that of a comparison with a table of its samples."""

from __future__ import annotations

import contextlib
from dataclasses import replace
from pathlib import Path

from confman_tui.presentation.reports.comparison import ComparisonReport
from confman_tui.presentation.tables.model import NO_TABLE, Table, Tone
from confman_tui.results.comparison.experiment import LEGEND, ExperimentResult
from confman_tui.results.comparison.model import RunComparison, Side
from confman_tui.results.comparison.text import comparison_table, summary_line
from confman_tui.results.formatting import one_line
from confman_tui.results.verdict import verdict_from_reasons
from confman_tui.storage.files.output_folder import ResultsError
from confman_tui.storage.runs.manifest_file import read_manifest
from confman_tui.storage.runs.run_store import StoredRun


def experiment_report(result: ExperimentResult, runs_folder: Path) -> ComparisonReport:
    """Build the report. The latency graphs need the samples' own folders in ``runs_folder``; the rest does not."""
    experiment, comparisons = result.experiment, [_with_histograms(one, runs_folder) for one in result.comparisons]
    sentences = [result.answer, result.sensitivity, *result.side_lines(), *map(summary_line, comparisons)]
    return ComparisonReport(
        title=one_line(f"Experiment: {', '.join(load.name for load in experiment.loads)}", 200),
        verdict=result.short_answer,
        tone=result.tone,
        summaries=tuple(filter(None, sentences)),
        warnings=tuple(result.warnings),
        parts=tuple((NO_TABLE, comparison_table(one), one) for one in comparisons),
        runs=_samples_table(result),
    )


def _with_histograms(comparison: RunComparison, runs_folder: Path) -> RunComparison:
    def completed(side: Side) -> Side:
        histograms = []
        for folder in (runs_folder / Path(run_id).name for run_id in side.ids):
            with contextlib.suppress(ResultsError):
                run = StoredRun(read_manifest(folder), folder)
                if run.manifest.kind != "drill" and (result := run.result()) is not None:
                    histograms.append(result.outcome.histogram)
        return replace(side, histograms=tuple(histograms))

    return replace(comparison, old=completed(comparison.old), new=completed(comparison.new))


def _samples_table(result: ExperimentResult) -> Table:
    rows, tones = [], list[Tone]()
    for sample in result.experiment.samples:
        verdict = verdict_from_reasons(sample.reasons)
        runs = " ".join(one.run_id for one in sample.measurements)
        rows.append((str(sample.pair), sample.side, runs, str(verdict) if sample.finished else "not finished"))
        tones.append("bad" if verdict.exit_code else "warn" if verdict.reasons or not sample.finished else "plain")
    return Table(
        "Samples, in the order in which they ran", ("pair", "side", "runs", "verdict"), rows, [LEGEND], 4, tones
    )
