"""Writes JSON and CSV files atomically, and reads and validates JSON. File errors raise ResultsError."""

from __future__ import annotations

import csv
import json
import stat
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any, TypeVar

import msgspec

from confman_tui.core.text_encoding import decode_text
from confman_tui.results.files.output_folder import ResultsError, os_error_text, replacing
from confman_tui.results.formatting import rounded

INVALID_DOCUMENT_ERRORS = (
    msgspec.ValidationError,
    ValueError,
    KeyError,
    TypeError,
    AttributeError,
    OverflowError,
    RecursionError,
)
_MAX_FILE_BYTES = 32 * 1024 * 1024
_MAX_PLAUSIBLE_NUMBER = 1e15
_T = TypeVar("_T")


def to_json(value: object, digits: int = 6) -> Any:
    """Convert a model value to JSON types, with floats rounded and non-finite ones as None."""
    return _round_floats(msgspec.to_builtins(value), digits)


def _round_floats(value: Any, digits: int) -> Any:
    if isinstance(value, float):
        return rounded(value, digits)
    if isinstance(value, dict):
        return {key: _round_floats(item, digits) for key, item in value.items()}
    if isinstance(value, list | tuple):
        return [_round_floats(item, digits) for item in value]
    return value


def write_json(path: Path, document: Mapping[str, Any]) -> Path:
    with replacing(path) as stream:
        stream.write(json.dumps(document, indent=2, ensure_ascii=False, allow_nan=False) + "\n")
    return path


def write_rows(path: Path, columns: Sequence[str], rows: Iterable[Mapping[str, Any]]) -> Path:
    with replacing(path) as stream:
        writer = csv.DictWriter(stream, columns)
        writer.writeheader()
        writer.writerows(rows)
    return path


def read_json(path: Path, file_kind: str) -> Any:
    """Parse a JSON file; ``file_kind`` describes it in error messages. Raises ResultsError if it is unreadable or too
    large, and ValueError or RecursionError if it is not JSON."""
    try:
        found = path.stat()
        if not stat.S_ISREG(found.st_mode):  # reading a pipe would block
            raise ResultsError(f"{path} is not a regular file")
        if found.st_size > _MAX_FILE_BYTES:
            raise ResultsError(f"{path} is larger than any {file_kind} of confman-tui")
        data = path.read_bytes()
    except OSError as error:
        raise ResultsError(f"{path} can't be read: {os_error_text(error)}") from error
    try:
        return msgspec.json.decode(data)
    except ValueError:
        # slower, but it reads NaN and what editors save
        return json.loads(decode_text(data))


def from_json(fields: object, model_class: type[_T]) -> _T:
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
