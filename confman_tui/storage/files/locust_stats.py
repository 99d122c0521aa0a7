"""Reads the ``_stats.csv`` files that stock Locust writes with ``--csv``."""

from collections.abc import Sequence
from pathlib import Path

from confman_tui.clients.failure_causes import Cause
from confman_tui.core.errors import ResultsError
from confman_tui.core.limits import LOCUST_STATS
from confman_tui.core.text.cell_width import one_line
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.results.model import ScenarioResult
from confman_tui.settings.workload import READ_KINDS, WRITE_KINDS
from confman_tui.storage.files.csv_tables import Row, read_table
from confman_tui.storage.files.formats import read_file
from confman_tui.storage.files.output_folder import os_error_text

STATS_FILE_SUFFIX = "_stats.csv"
_REQUIRED_COLUMNS = ("Type", "Name", "Request Count", "Failure Count", "Requests/s", "Max Response Time")
_READ_AND_WRITE_METHODS = (
    ("HEAD", "OPTIONS", *map(str.upper, READ_KINDS)),
    ("POST", "PATCH", *map(str.upper, WRITE_KINDS)),
)
_TOTAL_ROW_NAME = "aggregated"
_MAX_NUMBER = 1e15


def read_stats(path: Path, tier: str, scenario: str) -> ScenarioResult:
    """Build a result from Locust's CSV. Its percentiles are rounded and include failed requests, and failure causes and
    the key count are unknown. Raises ResultsError if the file is unreadable or not Locust's."""
    try:
        rows = list(read_table(read_file(path, LOCUST_STATS), _REQUIRED_COLUMNS))
        total = next((row for row in rows if (row["Name"] or "").casefold() == _TOTAL_ROW_NAME), None)
        if total is None:
            raise ValueError("has no row Aggregated, so it is not complete")
        return _build_result(path, tier, scenario, total, [row for row in rows if row is not total])
    except OSError as error:
        raise ResultsError(f"{path} can't be read: {os_error_text(error)}") from error
    except (ValueError, OverflowError) as error:
        raise ResultsError(f"{path} {error}; it is left out") from error


def _build_result(path: Path, tier: str, scenario: str, total: Row, rows: Sequence[Row]) -> ScenarioResult:
    requests, failures = _parse_count(total, "Request Count"), _parse_count(total, "Failure Count")
    rate = _parse_number(total, "Requests/s")
    lasted = requests / rate if rate > 0 else 0.0
    ended = path.stat().st_mtime
    served = {kind: 0 for kinds in _READ_AND_WRITE_METHODS for kind in kinds}
    for row in rows:
        kind = (row["Type"] or "").upper()
        if kind not in served:
            raise ValueError(f"has the type '{one_line(kind, 40)}', which is not an HTTP method")
        served[kind] += _parse_count(row, "Request Count") - _parse_count(row, "Failure Count")
    reads_ok, writes_ok = (sum(served[kind] for kind in kinds) for kinds in _READ_AND_WRITE_METHODS)

    def latency(column: str) -> int | None:
        if total.get(column) in (None, "", "N/A") or requests == failures:
            return None
        return round(_parse_number(total, column) * 1000)

    outcome = RunOutcome(
        started=ended - lasted,
        ended=ended,
        requests=requests,
        failures=failures,
        failures_by_cause={Cause.OTHER: failures} if failures else {},
        error_texts={},
        reads_ok=reads_ok,
        writes_ok=writes_ok,
        p50_us=latency("50%"),
        p90_us=latency("90%"),
        p95_us=latency("95%"),
        p99_us=latency("99%"),
        p999_us=latency("99.9%"),
        p9999_us=latency("99.99%"),
        max_us=latency("Max Response Time"),
        histogram="",
        read_histogram="",
        write_histogram="",
        per_node={},
        redirected=0,
        files=(path,),
        stopped_early=False,
    )
    return ScenarioResult(
        name=scenario,
        tier=tier,
        users=0,
        duration_s=lasted,
        payload_bytes=0,
        entries_before=-1,
        outcome=outcome,
        elections=(),
        verification=None,
        files=(str(path),),
        note="from Locust's CSV: times are rounded and include failures",
    )


def _parse_number(row: Row, column: str) -> float:
    text = row[column]
    try:
        number = float(text or "")
    except ValueError:
        number = -1.0
    if not 0 <= number < _MAX_NUMBER:
        raise ValueError(f"has '{one_line(text or '', 40)}' in the column {column}, which is not a valid number")
    return number


def _parse_count(row: Row, column: str) -> int:
    return int(_parse_number(row, column))
