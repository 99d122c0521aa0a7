"""Writes and reads a saved run's ``run.json``."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import msgspec

from confman_tui.core.paths import MANIFEST_NAME
from confman_tui.results.manifest import SCHEMA_VERSION, Manifest, fix_legacy_drill_reason
from confman_tui.storage.files.formats import INVALID_DOCUMENT_ERRORS, from_json, read_json, to_json, write_json
from confman_tui.storage.files.output_folder import ResultsError

FILE_NAME = MANIFEST_NAME


def write_manifest(folder: Path, manifest: Manifest) -> None:
    """Replace ``run.json`` atomically. Raises ResultsError."""
    write_json(folder / FILE_NAME, to_json(manifest))


def read_manifest(folder: Path) -> Manifest:
    """Read a run's manifest, with the folder's name as its ID and without unknown fields. Raises ResultsError."""
    path = folder / FILE_NAME
    try:
        document = read_json(path, "run")
        if not isinstance(document, dict):
            raise TypeError("no object")
        return manifest_from({**document, "id": folder.name})
    except INVALID_DOCUMENT_ERRORS as error:
        why = "is broken" if isinstance(error, json.JSONDecodeError) else "is not the file of a saved run"
        raise ResultsError(f"{path} {why}, so the run is left out") from error


def manifest_from(document: dict[str, Any]) -> Manifest:
    """Parse a manifest; raises one of `INVALID_DOCUMENT_ERRORS` if it is invalid."""
    version = document.get("schema_version")
    if isinstance(version, int) and version > SCHEMA_VERSION:
        document = _known_fields(document)
    return fix_legacy_drill_reason(from_json(document, Manifest))


def _known_fields(document: dict[str, Any]) -> dict[str, Any]:
    known = {}
    for field in msgspec.structs.fields(Manifest):
        if field.encode_name in document:
            try:
                known[field.encode_name] = msgspec.to_builtins(msgspec.convert(document[field.encode_name], field.type))
            except msgspec.ValidationError:
                if field.required:
                    raise
    return known
