"""The files of one run while it lasts: its seconds, its latencies, and Locust's.

They are written to the run's own folder, where they stay readable even if the run is killed, and published in the
output folder when they are complete. If the run has no folder, they are written to the output folder directly.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from confman_tui.clients.metrics.activity import NodeActivity
from confman_tui.cluster.states import ClusterView
from confman_tui.load.run_model import RunOutcome, RunPlan, SecondSample
from confman_tui.load.saturation import GeneratorSample
from confman_tui.results.files.output_folder import ResultsError, Staging, path_of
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
        self._folder = folder
        self._report = report
        self._tier = settings.tier
        self._name, self._stem = names
        self._staging: Staging | None = None
        self.prefix: Path | None = None
        """Prefix of Locust's files; None: it writes none."""
        self._logs: tuple[LatencyLog | None, LatencyLog | None] = (None, None)
        if folder is not None:
            self.prefix = folder.path / f"{self._tier}-{self._name}"
            timeline = path_of(folder.path, self._tier, self._name, "timeline.csv")
            self._logs = (
                LatencyLog(folder.path / READ_LOG, started) if plan.write_share < 1 else None,
                LatencyLog(folder.path / WRITE_LOG, started) if plan.write_share > 0 else None,
            )
        else:
            if not self._is_step:
                self.prefix = self._staged(settings.output_dir)
            timeline = path_of(settings.output_dir, self._tier, self._stem, "timeline.csv")
        self._timeline = TimelineWriter(timeline, nodes)
        self._timeline_file: Path | None = None
        self._report_troubles()

    @property
    def _is_step(self) -> bool:
        return self._name != self._stem

    def _staged(self, directory: Path) -> Path | None:
        try:
            self._staging = Staging(directory)
        except ResultsError as error:
            self._report(str(error))
            return None
        return self._staging.prefix(self._tier, self._name)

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
        files: tuple[Path, ...] = ()
        try:
            if self._folder is not None:
                files = self._folder.publish(self._names_outside(outcome))
            elif self._staging is not None:
                files = self._staging.publish(outcome.files)
        except ResultsError as error:
            self._report(str(error))
        if self._timeline_file is not None and self._folder is None:
            files = (*files, self._timeline_file)
        return replace(outcome, files=files)

    def _names_outside(self, outcome: RunOutcome) -> dict[Path, str]:
        found = {} if self._is_step else {file: file.name for file in outcome.files}
        if self._timeline_file is not None:
            found[self._timeline_file] = f"{self._tier}-{self._stem}_timeline.csv"
        return found

    def remove_staging(self) -> None:
        """Remove unpublished files."""
        if self._staging is not None:
            self._staging.close()
