"""Copies the fields of a model value into a JSON document."""

from typing import Any

import msgspec

from confman_tui.results.formatting import round_floats


def copied_fields(model: object, *names: str) -> dict[str, Any]:
    """Convert the named fields of a model value to JSON types, without rounding."""
    fields = msgspec.to_builtins({name: getattr(model, name) for name in names})
    # Without digits, `round_floats` rounds nothing. It only turns the tuples that msgspec leaves into lists.
    document: dict[str, Any] = round_floats(fields, digits=None)
    return document
