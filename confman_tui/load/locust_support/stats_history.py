"""The rows of ``_stats_history.csv``: Locust's, with the rates of the run's own samples.

Locust's current rate is a mean of ten seconds before its latest request. It hides a short outage, and keeps its value
for as long as no request ends. So a row is written for each sample, with the requests that ended in that second."""

from collections import Counter, defaultdict, deque
from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any

from locust.stats import calculate_response_time_percentile, get_readable_percentiles

from confman_tui.load.locust_support import locust_hacks
from confman_tui.measurement.plan import LOCUST_ROWS
from confman_tui.measurement.sample import OperationSample, SecondSample

_MIN_RATE_INTERVAL_S = 0.5
"""A shorter sample, as at the end of a run, is counted together with the previous one."""
_PERCENTILE_WINDOW_ROWS = 10
_NO_PERCENTILE = "N/A"


class StatsHistory:
    """Writes the history file of a `StatsCSVFileWriter`. Times are on the system's clock. Methods raise OSError."""

    def __init__(self, writer: Any, started_at: float) -> None:
        self._writer = writer
        self._current: list[SecondSample] = []
        """The samples that the current rates are computed from."""
        self._requests_written = 0
        self._first_ended_at: float | None = None
        self._earlier_latencies = defaultdict[tuple[str, str], deque[Counter[int]]](
            lambda: deque([Counter()], maxlen=_PERCENTILE_WINDOW_ROWS)
        )
        """By name and type, the run's requests by latency in ms, as they were at each of the latest rows."""
        writer.stats_history_csv_writer.writerow(writer.stats_history_csv_columns)
        self._write_rows(started_at)

    def add(self, sample: SecondSample, ended_at: float) -> None:
        if sample.end - sample.start >= _MIN_RATE_INTERVAL_S:
            self._current = [sample]
        else:
            self._current = [*self._current[-1:], sample]
        if self._first_ended_at is None:
            self._first_ended_at = ended_at
        # in whole steps, so that a few ms of jitter neither repeat nor skip a timestamp
        self._write_rows(self._first_ended_at + round(ended_at - self._first_ended_at))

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
        stats = writer.environment.stats
        if stats.total.num_requests < self._requests_written:  # reset at the end of the warm-up
            self._earlier_latencies.clear()
        for row in named_rows:
            entry = stats.entries[row["Name"], row["Type"]]
            self._write_row(row, entry, self._current_requests_named(row["Type"], row["Name"]))
        self._write_row(
            total_row, stats.total, [part for sample in self._current for part in sample.operations.values()]
        )
        self._requests_written = total_row["Total Request Count"]

    def _current_requests_named(self, request_type: str, name: str) -> list[OperationSample]:
        label = f"{request_type} {name}".strip()
        parts = []
        for sample in self._current:
            by_label = sample.named or {" ".join(LOCUST_ROWS[kind]): part for kind, part in sample.operations.items()}
            parts += [part for own_label, part in by_label.items() if own_label.strip() == label]
        return parts

    def _write_row(self, row: dict[str, Any], entry: Any, current: Sequence[OperationSample]) -> None:
        writer = self._writer
        seconds = sum(sample.end - sample.start for sample in self._current) or 1.0
        failures = sum(part.failed for part in current)
        requests = sum(part.ok for part in current) + failures
        row["Requests/s"] = f"{requests / seconds:f}"
        row["Failures/s"] = f"{failures / seconds:f}"
        if self._current:
            row["User Count"] = self._current[-1].users  # at the last sample, Locust's users are gone
        if writer.full_history:  # otherwise the percentiles are those of the whole run
            latencies = self._recent_latencies(entry)
            shares = writer.percentiles_to_report
            for column, share in zip(get_readable_percentiles(shares), shares, strict=True):
                if requests and latencies:
                    rounded_ms = calculate_response_time_percentile(latencies, latencies.total(), share)
                    row[column] = int(min(max(rounded_ms, entry.min_response_time or 0), entry.max_response_time))
                else:
                    row[column] = _NO_PERCENTILE
        writer.stats_history_csv_writer.writerow(row.values())

    def _recent_latencies(self, entry: Any) -> Counter[int]:
        """Move the window on by one row, and return its requests by latency. Locust's own window gives zeros in a run's
        first seconds and after a long outage."""
        earlier = self._earlier_latencies[entry.name, entry.method]
        so_far = Counter[int](entry.response_times)
        recent = so_far - earlier[0]
        earlier.append(so_far)
        return recent
