"""The files of one run while it lasts: its seconds, its latencies, and Locust's.

They are written to the run's own folder, where they stay readable even if the run is killed, and published in the
output folder when they are complete. A hidden scratch folder stands in if the run has no folder.
"""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from confman_tui.clients.metrics.activity import NodeActivity
from confman_tui.cluster.states import ClusterView
from confman_tui.load.run_model import RunOutcome, RunPlan, SecondSample
from confman_tui.load.saturation import GeneratorSample
from confman_tui.results.files.output_folder import ResultsError, path_of, publish, scratch_folder
from confman_tui.results.files.timeline_csv import TimelineWriter
from confman_tui.results.store.latency_log import READ_LOG, WRITE_LOG, LatencyLog
from confman_tui.results.store.run_folder import RunFolder
from confman_tui.settings import Settings
from confman_tui.settings.workload import READ_KINDS, WRITE_KINDS


class RunFiles:
    """Open from its creation until `close`."""

    def __init__(
        self,
        plan: RunPlan,
        settings: Settings,
        folder: RunFolder | None,
        names: tuple[str, str],
        nodes: Sequence[str],
        started: float,
        report: Callable[[str], None],
    ) -> None:
        """
        Args:
            plan: what runs.
            settings: those in force.
            folder: the run's own folder; None if there is none.
            names: the names of its files, besides the tier, in its own folder and in the output folder. They differ for
                a step of a series, of which the output folder only gets the timeline.
            nodes: base URLs of the cluster's nodes.
            started: seconds since the epoch.
            report: called with a sentence if something can't be written; empty if all is well.
        """
        name, stem = names
        self._report = report
        self._output_dir = settings.output_dir
        self._is_step = name != stem
        self._published_timeline = path_of(settings.output_dir, settings.tier, stem, "timeline.csv")
        self._logs: tuple[LatencyLog | None, LatencyLog | None] = (None, None)
        self._scratch = scratch_folder(settings.output_dir)
        directory = self._scratch if folder is None else folder.path
        if folder is None:
            with contextlib.suppress(OSError):  # the timeline reports it
                directory.mkdir(parents=True, exist_ok=True)
        else:
            self._logs = (
                LatencyLog(directory / READ_LOG, started) if plan.write_share < 1 else None,
                LatencyLog(directory / WRITE_LOG, started) if plan.write_share > 0 else None,
            )
        self.prefix = directory / f"{settings.tier}-{name}"
        """Prefix of Locust's files."""
        self._timeline = TimelineWriter(path_of(directory, settings.tier, name, "timeline.csv"), nodes)
        self._timeline_file: Path | None = None
        self._report_troubles()

    def _report_troubles(self) -> None:
        for one in (self._timeline, *self._logs):
            if one is not None:
                self._report(one.trouble)

    def latencies(self, sample: SecondSample) -> None:
        """Write a second's latencies, separately for reads and writes."""
        for log, kinds in zip(self._logs, (READ_KINDS, WRITE_KINDS), strict=True):
            if log is not None:
                log.second(sample.start, sample.end, sample.of(kinds).latencies)

    def row(
        self,
        sample: SecondSample,
        view: ClusterView,
        marks: Sequence[str],
        without_writes: bool,
        generator: GeneratorSample | None,
        metrics: Mapping[str, NodeActivity],
    ) -> None:
        """The same second as a row of the timeline; see `TimelineWriter.row`."""
        self._timeline.row(sample, view, marks, without_writes, generator, metrics)
        self._report_troubles()

    def close(self) -> None:
        """Finish the files after the last second."""
        self._timeline_file = self._timeline.close()
        for log in filter(None, self._logs):
            log.close()
        self._report_troubles()

    def publish(self, outcome: RunOutcome) -> RunOutcome:
        """Publish the complete files in the output folder; returns the outcome with their names."""
        self._report(outcome.file_error)
        targets = {} if self._is_step else {file: self._output_dir / file.name for file in outcome.files}
        if self._timeline_file is not None:
            targets[self._timeline_file] = self._published_timeline
        try:
            return replace(outcome, files=publish(targets))
        except ResultsError as error:
            self._report(str(error))
            return replace(outcome, files=())

    def remove_scratch(self) -> None:
        shutil.rmtree(self._scratch, ignore_errors=True)
