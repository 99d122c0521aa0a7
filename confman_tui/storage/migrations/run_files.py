"""Reads the other files of a saved run for a step of its manifest."""

import contextlib
from pathlib import Path

from confman_tui.core.errors import ResultsError
from confman_tui.storage.files.formats import INVALID_DOCUMENT_ERRORS, read_json
from confman_tui.storage.migrations.chain import Document


def saved_document(folder: Path, pattern: str) -> Document:
    """Return the folder's JSON file that fits the pattern, as it was saved. If it is missing or damaged, the document
    is empty, so that the run is still listed."""
    with contextlib.suppress(OSError, ResultsError, *INVALID_DOCUMENT_ERRORS):
        for path in sorted(folder.glob(pattern)):
            if isinstance(document := read_json(path), dict):
                return document
    return {}


def saved_number(document: Document, *path: str) -> float | None:
    """Return the number under these nested keys; None if anything else is there."""
    value: object = document
    for key in path:
        value = value.get(key) if isinstance(value, dict) else None
    return value if isinstance(value, int | float) else None
