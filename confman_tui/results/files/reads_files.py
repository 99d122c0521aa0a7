"""Writes the result of ``--check-reads`` to ``_reads.csv`` and JSON."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from confman_tui.checks.reads.analysis import ReadsVerdict, StaleRead
from confman_tui.results.files.formats import to_json, write_rows
from confman_tui.results.files.output_folder import path_of, remove
from confman_tui.results.formatting import iso, rounded

_COLUMNS = (
    *("at", "node", "client", "key", "value", "newest", "broke", "age_s", "uncertainty_s", "ready"),
    *("fault", "fault_node", "fault_at"),
)


def reads_document(verdict: ReadsVerdict | None) -> dict[str, Any] | None:
    if verdict is None:
        return None
    return {**to_json(verdict), "judged": verdict.conclusive, "unexplained": verdict.unexplained}


def write_reads(directory: Path, tier: str, scenario: str, verdict: ReadsVerdict | None) -> Path | None:
    """Write the first 1,000 violations to ``_reads.csv``; if reads were not checked, remove it. Raises ResultsError."""
    path = path_of(directory, tier, scenario, "reads.csv")
    if verdict is None:
        remove(path)
        return None
    return write_rows(path, _COLUMNS, [_csv_row(stale, verdict.broken[0].at) for stale in verdict.broken])


def _csv_row(stale_read: StaleRead, first_timestamp: float) -> dict[str, Any]:
    fault = stale_read.fault
    return {
        "at": iso(stale_read.at, "microseconds", first_timestamp),
        "node": stale_read.node,
        "client": stale_read.client,
        "key": stale_read.key,
        "value": stale_read.value,
        "newest": stale_read.newest,
        "broke": "; ".join(stale_read.broke),
        "age_s": rounded(stale_read.age_s, 6) if stale_read.age_s is not None else "",
        "uncertainty_s": rounded(stale_read.uncertainty_s, 6) if stale_read.age_s is not None else "",
        "ready": int(stale_read.ready),
        "fault": str(fault.kind) if fault is not None else "",
        "fault_node": fault.node if fault is not None else "",
        "fault_at": iso(fault.at, "microseconds", first_timestamp) if fault is not None else "",
    }
