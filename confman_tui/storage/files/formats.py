"""Writes JSON and CSV files atomically, and reads and validates JSON. File errors raise ResultsError."""

import csv
import json
import os
from collections.abc import Iterable, Mapping, Sequence
from itertools import islice
from pathlib import Path
from typing import Any

import msgspec

from confman_tui.core.errors import ResultsError
from confman_tui.core.limits import SAVED_JSON, SizeLimit, read_within
from confman_tui.core.nesting import NestedTooDeeplyError, parse_json
from confman_tui.core.text.command_lines import json_without_commands, without_commands
from confman_tui.core.text.encoding import NotUtf8Error, decode_text
from confman_tui.storage.files.output_folder import os_error_text, replacing

INVALID_DOCUMENT_ERRORS = (
    msgspec.ValidationError,
    ValueError,
    KeyError,
    TypeError,
    AttributeError,
    OverflowError,
)
_TOKENS_PER_WRITE = 4096
_MAX_PLAUSIBLE_NUMBER = 1e15


def write_json(path: Path, document: Mapping[str, Any]) -> Path:
    """Write in portions, since all tokens of a document at once take six times the memory of its text. No portion ends
    within a string, so secrets are still found."""
    tokens = json.JSONEncoder(indent=2, ensure_ascii=False, allow_nan=False).iterencode(document)
    with replacing(path) as stream:
        while portion := "".join(islice(tokens, _TOKENS_PER_WRITE)):
            stream.write(json_without_commands(portion))
        stream.write("\n")
    return path


def write_rows(path: Path, columns: Sequence[str], rows: Iterable[Mapping[str, Any]]) -> Path:
    """Write a CSV file with a header row, and return its path."""
    with replacing(path) as stream:
        writer = csv.DictWriter(stream, columns)
        writer.writeheader()
        for row in rows:
            writer.writerow(
                {name: without_commands(cell) if isinstance(cell, str) else cell for name, cell in row.items()}
            )
    return path


def read_file(path: Path, limit: SizeLimit) -> bytes:
    """Raises ResultsError if the file is unreadable or too large."""
    if not os.path.isfile(path) and os.path.exists(path):  # noqa: PTH110, PTH113 (those of Path may raise)
        raise ResultsError(f"{path} is not a regular file")  # reading a pipe would block
    try:
        return read_within(limit, path)
    except OSError as error:
        raise ResultsError(f"{path} can't be read: {os_error_text(error)}") from error


def read_json(path: Path) -> Any:
    """Parse a JSON file. Raises ResultsError if it is unreadable or beyond a limit, and ValueError if it is no JSON."""
    data = read_file(path, SAVED_JSON)
    try:
        return parse_json(decode_text(data.rstrip(b"\0")))  # zeros from a loss of power are no other encoding
    except (NotUtf8Error, NestedTooDeeplyError) as error:
        raise ResultsError(f"{path} {error}") from error


def from_json[T](fields: object, model_class: type[T]) -> T:
    """Build a model value from its fields. Raises ValueError for a wrong type or an implausible number."""
    value = msgspec.convert(fields, model_class)
    _check_numbers(msgspec.to_builtins(value))
    return value


def _check_numbers(value: Any) -> None:
    """Raise ValueError for an implausibly large number or a negative integer (all integers are counts)."""
    items = [value]
    for item in items:
        kind = type(item)
        if kind is int:
            if not 0 <= item <= _MAX_PLAUSIBLE_NUMBER:
                raise ValueError("no count that this program could have written")
        elif kind is float:
            if not abs(item) <= _MAX_PLAUSIBLE_NUMBER:
                raise ValueError("no number that this program could have written")
        elif kind in (dict, list, tuple):
            items += item.values() if kind is dict else item


def is_wrong_schema_error(error: BaseException) -> bool:
    """Return whether a parsing error is about missing or mistyped fields, which suggests another kind of file."""
    if isinstance(error, msgspec.ValidationError):
        # msgspec distinguishes the two in its text only
        return ", got `" in str(error) or "missing required" in str(error)
    return isinstance(error, (KeyError, TypeError, AttributeError, OverflowError))
