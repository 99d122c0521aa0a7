"""Writes and reads a saved run's ``run.json``."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import msgspec

from confman_tui.core.errors import ResultsError
from confman_tui.core.paths import MANIFEST_NAME
from confman_tui.results.formatting import to_json
from confman_tui.results.manifest import SCHEMA_VERSION, Manifest, manifest_document
from confman_tui.storage.files.formats import INVALID_DOCUMENT_ERRORS, from_json, read_json, write_json
from confman_tui.storage.migrations.manifests import upgraded_manifest


def write_manifest(folder: Path, manifest: Manifest) -> None:
    """Replace ``run.json`` atomically. Raises ResultsError."""
    write_json(folder / MANIFEST_NAME, to_json(manifest_document(manifest)))


def write_label(folder: Path, label: str) -> None:
    """Change the label in ``run.json``, whose other fields stay as they were saved. Raises ResultsError."""
    with _reading(folder) as document:
        write_json(folder / MANIFEST_NAME, {**document, "label": label})


def read_manifest(folder: Path) -> Manifest:
    """Read a run's manifest, with the folder's name as its ID and without unknown fields. Raises ResultsError."""
    with _reading(folder) as document:
        document["id"] = folder.name
        version = document.get("schema_version")
        if isinstance(version, int) and version > SCHEMA_VERSION:
            document = _known_fields(document)
        return from_json(upgraded_manifest(document, folder), Manifest)


@contextmanager
def _reading(folder: Path) -> Iterator[dict[str, Any]]:
    """Yield the saved JSON, and raise ResultsError if it turns out to be invalid."""
    path = folder / MANIFEST_NAME
    try:
        document = read_json(path)
        if not isinstance(document, dict):
            raise TypeError("no object")
        yield document
    except INVALID_DOCUMENT_ERRORS as error:
        why = "is broken" if isinstance(error, json.JSONDecodeError) else "is not the file of a saved run"
        raise ResultsError(f"{path} {why}, so the run is left out") from error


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
