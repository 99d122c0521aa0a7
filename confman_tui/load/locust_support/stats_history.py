"""The rows of ``_stats_history.csv``: Locust's, with the rates of the run's own samples.

Locust's current rate is a mean of ten seconds before its latest request. It hides a short outage, and keeps its value
for as long as no request ends. So a row is written for each sample, with the requests that ended in that second."""

from __future__ import annotations

from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any

from locust.stats import get_readable_percentiles

from confman_tui.load.locust_support import locust_hacks
from confman_tui.load.run_model import LOCUST_ROWS, OperationSample, SecondSample

_MIN_RATE_INTERVAL_S = 0.5
"""A shorter sample, as at the end of a run, is counted together with the previous one."""
_NO_PERCENTILE = "N/A"


class StatsHistory:
    """Writes the history file of a `StatsCSVFileWriter`. Times are on the system's clock. Methods raise OSError."""

    def __init__(self, writer: Any, started_at: float) -> None:
        self._writer = writer
        self._current: list[SecondSample] = []
        """The samples that the current rates are computed from."""
        self._requests_written = 0
        writer.stats_history_csv_writer.writerow(writer.stats_history_csv_columns)
        self._write_rows(started_at)

    def add(self, sample: SecondSample, ended_at: float) -> None:
        if sample.end - sample.start >= _MIN_RATE_INTERVAL_S:
            self._current = [sample]
        else:
            self._current = [*self._current[-1:], sample]
        self._write_rows(ended_at)

    def finish(self, at: float) -> None:
        """Write the final totals, if a worker has reported requests since the last sample."""
        if self._writer.environment.stats.total.num_requests != self._requests_written:
            self._write_rows(at)

    def _write_rows(self, at: float) -> None:
        writer = self._writer
        locust_rows: list[Any] = []
        locust_hacks.write_history_rows(writer, at, SimpleNamespace(writerow=locust_rows.append))
        *named_rows, total_row = (
            dict(zip(writer.stats_history_csv_columns, cells, strict=True)) for cells in locust_rows
        )
        for row in named_rows:
            self._write_row(row, self._current_requests_named(row["Type"], row["Name"]))
        self._write_row(total_row, [part for sample in self._current for part in sample.operations.values()])
        self._requests_written = total_row["Total Request Count"]

    def _current_requests_named(self, request_type: str, name: str) -> list[OperationSample]:
        label = f"{request_type} {name}".strip()
        parts = []
        for sample in self._current:
            by_label = sample.named or {" ".join(LOCUST_ROWS[kind]): part for kind, part in sample.operations.items()}
            parts += [part for own_label, part in by_label.items() if own_label.strip() == label]
        return parts

    def _write_row(self, row: dict[str, Any], current: Sequence[OperationSample]) -> None:
        writer = self._writer
        seconds = sum(sample.end - sample.start for sample in self._current) or 1.0
        failures = sum(part.failed for part in current)
        requests = sum(part.ok for part in current) + failures
        row["Requests/s"] = f"{requests / seconds:f}"
        row["Failures/s"] = f"{failures / seconds:f}"
        if writer.full_history:  # otherwise the percentiles are those of the whole run
            percentiles = get_readable_percentiles(writer.percentiles_to_report)
            # Just after a long outage, Locust has no recent latencies, and gives zeros.
            is_unknown = row[percentiles[-1]] == 0 and any((part.p99_us or 0) >= 1000 for part in current)
            if not requests or is_unknown:
                row.update(dict.fromkeys(percentiles, _NO_PERCENTILE))
        writer.stats_history_csv_writer.writerow(row.values())
