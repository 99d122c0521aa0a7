"""Writes node recoveries to ``_returns.csv`` and JSON."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import fields
from pathlib import Path
from typing import Any

from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.results.files.formats import to_json, write_rows
from confman_tui.results.files.output_folder import path_of, remove
from confman_tui.results.formatting import from_iso, iso

_COLUMNS = tuple(field.name for field in fields(NodeRecovery))


def recovery_document(recovery: NodeRecovery, utc_offset_at: float | None = None) -> dict[str, Any]:
    """Serialize a recovery, with phases in seconds from its start, in the UTC offset valid at ``utc_offset_at``."""
    return {**to_json(recovery), "at": iso(recovery.at, "microseconds", utc_offset_at)}


def recovery_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    return {**document, "at": from_iso(document["at"])}


def write_recoveries(directory: Path, tier: str, scenario: str, recoveries: Sequence[NodeRecovery]) -> Path | None:
    """Write ``_returns.csv``, or remove an earlier run's file if no node recovered. Raises ResultsError."""
    path = path_of(directory, tier, scenario, "returns.csv")
    if not recoveries:
        remove(path)
        return None
    return write_rows(path, _COLUMNS, [recovery_document(recovery, recoveries[0].at) for recovery in recoveries])
