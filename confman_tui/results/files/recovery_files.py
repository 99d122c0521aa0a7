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


def recovery_document(returned: NodeRecovery, first: float | None = None) -> dict[str, Any]:
    """Serialize a recovery; its phases are in seconds from its start. The time ``first`` sets the UTC offset."""
    return {**to_json(returned), "at": iso(returned.at, "microseconds", first)}


def recovery_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    return {**document, "at": from_iso(document["at"])}


def write_recoveries(directory: Path, tier: str, scenario: str, returns: Sequence[NodeRecovery]) -> Path | None:
    """Write ``_returns.csv``, or remove an earlier run's file if no node recovered. Raises ResultsError."""
    path = path_of(directory, tier, scenario, "returns.csv")
    if not returns:
        remove(path)
        return None
    return write_rows(path, _COLUMNS, [recovery_document(returned, returns[0].at) for returned in returns])
