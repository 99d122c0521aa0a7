"""Writes a run's four CSV files with Locust's own writer. They get temporary names and are renamed when the run is
over, so that a full disk, a deleted folder or a kill leaves no partial files and does not damage an earlier run's."""

import contextlib
import os
import re
import time
from pathlib import Path
from typing import Any

from locust.stats import PERCENTILES_TO_REPORT, StatsCSVFileWriter

from confman_tui.core.clock import now
from confman_tui.core.machine.held_file import HeldFile
from confman_tui.core.machine.processes import exists
from confman_tui.core.paths import ensure_output_folder
from confman_tui.load.locust_support.stats_history import StatsHistory
from confman_tui.measurement.sample import SecondSample

SUFFIXES = ("_stats.csv", "_stats_history.csv", "_failures.csv", "_exceptions.csv")


class CsvFiles:
    """The CSV files of one run. No method raises `OSError`; `error` says why writing failed, or is empty."""

    def __init__(self, environment: Any, prefix: Path | None, *, full_history: bool = False) -> None:
        """Without a ``prefix``, nothing is written. With ``full_history``, ``_stats_history.csv`` has recent
        percentiles per request kind, not run totals."""
        self._final_by_temporary: dict[Path, Path] = {}
        self._writer: Any = None
        self._held: list[HeldFile] = []
        self._idle_until: float | None = None
        """The end of the latest sample on the system's clock, if no request ended in that sample."""
        self.error = ""
        if prefix is None:
            return
        self._folder = prefix.parent
        self._name, temporary = prefix.name, f"{prefix.parent}/.{prefix.name}.{os.getpid()}.part"
        self._final_by_temporary = {Path(temporary + suffix): Path(f"{prefix}{suffix}") for suffix in SUFFIXES}
        _remove_stale_temporary_files(prefix)
        try:
            self._writer = StatsCSVFileWriter(environment, PERCENTILES_TO_REPORT, temporary, full_history=full_history)
            self._held += map(HeldFile, self._final_by_temporary)
            self._history = StatsHistory(self._writer, time.time())
        except OSError as error:
            self._record_error(error)

    def add_sample(self, sample: SecondSample) -> None:
        """Write the history's rows for a second of the run."""
        if self._writer is None or self.error:
            return
        ended_at = time.time() - (now() - sample.end)
        self._idle_until = None if sample.ok or sample.failures else ended_at
        try:
            self._history.add(sample, ended_at)
        except OSError as error:
            self._record_error(error)

    def finish(self) -> tuple[Path, ...]:
        """Write the totals, rename the files, and return their paths. Call it after the run's last sample."""
        writer = self._writer
        if writer is None or self.error:
            self.discard()
            return ()
        if self._idle_until is not None:
            # Locust's mean rates end at the last request, which would leave out an outage at the end of the run.
            writer.environment.stats.total.last_request_timestamp = self._idle_until
        try:
            writer.requests_csv(writer.requests_csv_writer)
            writer.failures_csv(writer.failures_csv_writer)
            writer.exceptions_csv(writer.exceptions_csv_writer)
            self._history.finish(time.time())
            writer.close_files()
            ensure_output_folder(self._folder)
            for held in self._held:
                held.put_back()
            for temporary, final in self._final_by_temporary.items():
                temporary.replace(final)
        except OSError as error:
            self._record_error(error)
            self.discard()
            return ()
        self._writer = None
        return tuple(self._final_by_temporary.values())

    def discard(self) -> None:
        writer, self._writer = self._writer, None
        if writer is not None:
            for handle in (
                writer.requests_csv_filehandle,
                writer.stats_history_csv_filehandle,
                writer.failures_csv_filehandle,
                writer.exceptions_csv_filehandle,
            ):
                with contextlib.suppress(OSError):
                    handle.close()
        for held in self._held:
            held.release()
        for temporary in self._final_by_temporary:
            with contextlib.suppress(OSError):
                temporary.unlink()

    def _record_error(self, error: OSError) -> None:
        if not self.error:
            reason = error.strerror or type(error).__name__
            self.error = f"Locust's CSV files {self._name}_*.csv were not written: {reason}."


def _remove_stale_temporary_files(prefix: Path) -> None:
    with contextlib.suppress(OSError):
        for path in prefix.parent.iterdir():
            match = re.fullmatch(rf"\.{re.escape(prefix.name)}\.(\d+)\.part(?:{'|'.join(SUFFIXES)})", path.name)
            if match and not exists(int(match[1])):
                path.unlink(missing_ok=True)
