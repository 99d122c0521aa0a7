"""The files written during a run: timeline, latency logs and Locust's CSV files. They go to the run's folder (or a
hidden scratch folder), stay readable if the run is killed, and are published in the output folder when complete."""

import asyncio
import contextlib
import shutil
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from confman_tui.core.errors import ResultsError
from confman_tui.core.paths import ensure_output_folder
from confman_tui.elections.election import Election
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.plan import RunPlan
from confman_tui.measurement.sample import SecondSample
from confman_tui.results.disruptions import Outage
from confman_tui.settings import Settings
from confman_tui.settings.workload import READ_KINDS, WRITE_KINDS
from confman_tui.storage.files.output_folder import path_of, publish, reporting_errors, scratch_folder
from confman_tui.storage.files.published import publishing
from confman_tui.storage.files.summary import result_paths
from confman_tui.storage.files.timeline_csv import TimelineWriter
from confman_tui.storage.files.timeline_incidents import add_incidents
from confman_tui.storage.runs.latency_log import READ_LOG, WRITE_LOG, LatencyLog
from confman_tui.storage.runs.run_folder import RunFolder


class RunFiles:
    """The open files of one run, from its start until `close`."""

    def __init__(
        self,
        plan: RunPlan,
        settings: Settings,
        folder: RunFolder | None,
        name: str,
        stem: str,
        nodes: Sequence[str],
        started: float,
        on_write_error: Callable[[str], None],
    ) -> None:
        """Open the files. Their names begin with ``name`` in the run's folder, and ``stem`` in the output folder. These
        differ for a step of a series, which publishes only its timeline file. ``started`` is in seconds since the
        epoch. ``on_write_error`` gets each error message, and may get "" when there is no error."""
        self._report_write_error = on_write_error
        self._output_dir = settings.output_dir
        self._folder = folder
        self._published_later = [] if name != stem else result_paths(settings.output_dir, settings.tier, name)
        self._is_step = name != stem
        self._published_timeline = path_of(settings.output_dir, settings.tier, stem, "timeline.csv")
        self._latency_logs: tuple[LatencyLog | None, LatencyLog | None] = (None, None)
        self._scratch = scratch_folder(settings.output_dir)
        directory = self._scratch if folder is None else folder.path
        if folder is None:
            with contextlib.suppress(OSError):  # the timeline reports it
                ensure_output_folder(directory)
        else:
            self._latency_logs = (
                LatencyLog(directory / READ_LOG, started) if plan.write_share < 1 else None,
                LatencyLog(directory / WRITE_LOG, started) if plan.write_share > 0 else None,
            )
        self.locust_csv_prefix = directory / f"{settings.tier}-{name}"
        self.timeline = TimelineWriter(path_of(directory, settings.tier, name, "timeline.csv"), nodes)
        self._timeline_file: Path | None = None
        self._published_files: tuple[Path, ...] = ()
        self.report_write_errors()

    def report_write_errors(self) -> None:
        for one in (self.timeline, *self._latency_logs):
            if one is not None:
                self._report_write_error(one.write_error)

    def write_latencies(self, sample: SecondSample) -> None:
        for log, kinds in zip(self._latency_logs, (READ_KINDS, WRITE_KINDS), strict=True):
            if log is not None:
                log.append_interval(sample.start, sample.end, sample.combined(kinds).latencies)

    def close(self) -> None:
        if self._folder is not None:
            self._folder.restore()
        self._timeline_file = self.timeline.close()
        for log in filter(None, self._latency_logs):
            log.close()
        self.report_write_errors()

    def publish(self, outcome: RunOutcome, notify: Callable[[str], None]) -> RunOutcome:
        """Put the finished files into the output folder, and return the outcome with their paths there. The files
        of others that the run would replace, now or with its result, are renamed, and ``notify`` gets one sentence."""
        self._report_write_error(outcome.file_error)
        targets = {} if self._is_step else {file: self._output_dir / file.name for file in outcome.files}
        if self._timeline_file is not None:
            targets[self._timeline_file] = self._published_timeline
        try:
            with publishing(self._output_dir, [*targets.values(), *self._published_later], notify):
                self._published_files = publish(targets)
        except ResultsError as error:
            self._report_write_error(str(error))
        return replace(outcome, files=self._published_files)

    async def add_incidents(
        self, outages: Sequence[Outage], elections: Sequence[Election], load_ended: float, notify: Callable[[str], None]
    ) -> None:
        """Add the write downtime and the elections to the closed timeline, and publish it again. A run without a folder
        has only its published copy left."""
        if self._timeline_file is None or not (outages or elections or self.timeline.shows_downtime):
            return
        published = self._published_timeline
        with reporting_errors(self._report_write_error):
            if self._folder is not None:
                await asyncio.to_thread(add_incidents, self._timeline_file, outages, tuple(elections), load_ended)
                with publishing(self._output_dir, [published], notify):
                    publish({self._timeline_file: published})
            elif published in self._published_files:
                with publishing(self._output_dir, [published], notify):
                    await asyncio.to_thread(add_incidents, published, outages, tuple(elections), load_ended)

    def remove_scratch(self) -> None:
        shutil.rmtree(self._scratch, ignore_errors=True)
