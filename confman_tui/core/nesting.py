"""Refuses JSON and TOML that is nested so deeply that parsing, printing or copying it could exhaust the stack."""

import json
from collections.abc import Callable
from typing import Any, Final

MAX_NESTING: Final = 100


class NestedTooDeeplyError(ValueError):
    """The message goes after the name of what was read."""

    def __init__(self) -> None:
        super().__init__(f"is nested more than {MAX_NESTING} levels deep, the limit")


def parse_within_nesting[Text](parse: Callable[[Text], Any], text: Text) -> Any:
    """Return what the parser makes of the text. Raises NestedTooDeeplyError, or the parser's own error."""
    try:
        document = parse(text)
    except RecursionError:
        raise NestedTooDeeplyError from None
    refuse_deep_nesting(document)
    return document


def parse_json(text: str | bytes) -> Any:
    """Raises ValueError for text that is no JSON, or is nested too deeply."""
    brackets = text.count("[") + text.count("{") if isinstance(text, str) else text.count(b"[") + text.count(b"{")
    return json.loads(text) if brackets <= MAX_NESTING else parse_within_nesting(json.loads, text)


def refuse_deep_nesting(document: object) -> None:
    """Raise NestedTooDeeplyError if parsed lists and tables are beyond the limit."""
    values = [document]
    for _ in range(MAX_NESTING + 1):
        containers = [value for value in values if isinstance(value, (dict, list))]
        if not containers:
            return
        values = []
        for container in containers:
            values += container.values() if isinstance(container, dict) else container
    raise NestedTooDeeplyError
