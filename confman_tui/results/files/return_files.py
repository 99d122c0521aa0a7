"""The returns of nodes as rows (``_returns.csv``) and as JSON."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import fields
from pathlib import Path
from typing import Any

from confman_tui.faults.node_return import NodeReturn
from confman_tui.results.files.formats import to_json, write_rows
from confman_tui.results.files.output_folder import path_of, remove
from confman_tui.results.formatting import from_iso, iso

_COLUMNS = tuple(field.name for field in fields(NodeReturn))


def return_document(returned: NodeReturn, first: float | None = None) -> dict[str, Any]:
    """A return as in JSON and the CSV, by field name: steps in seconds from ``at``, None for a step that was not
    seen. ``first``: see `iso`."""
    return {**to_json(returned), "at": iso(returned.at, "microseconds", first)}


def return_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    """The fields of `NodeReturn` from a document of `return_document`, with types not yet checked; raises one of
    `formats.DAMAGE` for anything else."""
    return {**document, "at": from_iso(document["at"])}


def write_returns(directory: Path, tier: str, scenario: str, returns: Sequence[NodeReturn]) -> Path | None:
    """Write ``_returns.csv`` with a row for each node that returned in the run; if there is none, remove an earlier
    file.

    Raises:
        ResultsError: it can't be written.
    """
    path = path_of(directory, tier, scenario, "returns.csv")
    if not returns:
        remove(path)
        return None
    return write_rows(path, _COLUMNS, [return_document(returned, returns[0].at) for returned in returns])
