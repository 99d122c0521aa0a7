"""Writes a run's ``read.hlog`` and ``write.hlog``: one histogram per second, even if idle, in HdrHistogram's log format
1.2. Values are µs, each line's maximum is ms, and times are seconds from the run's start."""

from collections.abc import Mapping
from datetime import datetime
from pathlib import Path
from typing import TextIO

from confman_tui.core.machine.held_file import HeldFile
from confman_tui.measurement.histogram import HistogramLogWriter, histogram_of
from confman_tui.storage.files.output_folder import os_error_text

READ_LOG, WRITE_LOG = "read.hlog", "write.hlog"
_US_PER_MS = 1000.0


class LatencyLog:
    """Writes one log, flushing each line. After an error, later lines are dropped and `write_error` says why."""

    def __init__(self, path: Path, started: float) -> None:
        self.path = path
        self.write_error = ""
        self._started = started
        self._stream: TextIO | None = None
        self._held: HeldFile | None = None
        try:
            self._stream = path.open("w", encoding="ascii")
            self._held = HeldFile(path)
            self._write_header(self._stream)
        except OSError as error:
            self._abort_on_error(error)

    def _write_header(self, stream: TextIO) -> None:
        self._writer = HistogramLogWriter(stream)
        self._writer.output_comment("[Histogram of latencies in microseconds, recorded by confman-tui]")
        self._writer.output_log_format_version()
        # the package's own `output_start_time` fails: it calls a method that datetime does not have
        moment = datetime.fromtimestamp(self._started).astimezone().isoformat(" ")
        self._writer.output_comment(f"[StartTime: {self._started:f} (seconds since epoch), {moment}]")
        self._writer.output_base_time(self._started * 1000.0)
        self._writer.output_legend()
        stream.flush()

    def append_interval(self, start: float, end: float, latencies: Mapping[int, int]) -> None:
        """Append the successful requests of [start, end), given as counts by latency in µs."""
        stream = self._stream
        if stream is None:
            return
        histogram = histogram_of(latencies)
        since = max(start - self._started, 0.0)
        # the package would treat a start of 0 as missing
        histogram.set_start_time_stamp(since * 1000.0)
        try:
            self._writer.output_interval_histogram(histogram, since, end - self._started, _US_PER_MS)
            stream.flush()
        except OSError as error:
            self._abort_on_error(error)

    def close(self) -> None:
        stream, self._stream = self._stream, None
        try:
            if stream is not None:
                stream.close()
            held, self._held = self._held, None
            if held is not None:
                held.put_back()
        except OSError as error:
            self._abort_on_error(error)

    def _abort_on_error(self, error: OSError) -> None:
        self.write_error = self.write_error or f"{self.path} can't be written: {os_error_text(error)}"
        self.close()
