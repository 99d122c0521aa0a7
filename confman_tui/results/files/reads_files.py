"""Writes the verdict on reads of registers: ``_reads.csv`` and a part of the JSON documents."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from confman_tui.checks.reads.judgement import ReadsVerdict, StaleRead
from confman_tui.results.files.formats import to_json, write_rows
from confman_tui.results.files.output_folder import path_of, remove
from confman_tui.results.formatting import iso, rounded

_COLUMNS = (
    *("at", "node", "client", "key", "value", "newest", "broke", "age_s", "uncertainty_s", "ready"),
    *("fault", "fault_node", "fault_at"),
)


def reads_document(verdict: ReadsVerdict | None) -> dict[str, Any] | None:
    """The verdict by the names of its fields, with ``judged`` and ``unexplained``; None if reads were not checked."""
    if verdict is None:
        return None
    return {**to_json(verdict), "judged": verdict.judged, "unexplained": verdict.unexplained}


def write_reads(directory: Path, tier: str, scenario: str, verdict: ReadsVerdict | None) -> Path | None:
    """Write ``_reads.csv``, a row for each read that broke a guarantee (the first 1,000), or only the heading if none
    did. If reads were not checked, remove an earlier file.

    Raises:
        ResultsError: it can't be written.
    """
    path = path_of(directory, tier, scenario, "reads.csv")
    if verdict is None:
        remove(path)
        return None
    return write_rows(path, _COLUMNS, [_row(stale, verdict.broken[0].at) for stale in verdict.broken])


def _row(stale: StaleRead, first: float) -> dict[str, Any]:
    fault = stale.fault
    return {
        "at": iso(stale.at, "microseconds", first),
        "node": stale.node,
        "client": stale.client,
        "key": stale.key,
        "value": stale.value,
        "newest": stale.newest,
        "broke": "; ".join(stale.broke),
        "age_s": rounded(stale.age_s, 6) if stale.age_s is not None else "",
        "uncertainty_s": rounded(stale.uncertainty_s, 6) if stale.age_s is not None else "",
        "ready": int(stale.ready),
        "fault": str(fault.kind) if fault is not None else "",
        "fault_node": fault.node if fault is not None else "",
        "fault_at": iso(fault.at, "microseconds", first) if fault is not None else "",
    }
