"""Takes the user's commands out of a page that goes into a file."""

import dataclasses
from copy import copy
from enum import Enum
from typing import Any, cast

import msgspec

from confman_tui.core.text.command_lines import has_commands, without_commands


def page_without_commands[Part](page: Part) -> Part:
    """Return the page with `without_commands` applied to each text. That can't wait until the page is rendered, since
    each format escapes a command in its own way."""
    return cast(Part, _cleaned(page)) if has_commands() else page


def _cleaned(part: Any) -> Any:
    if isinstance(part, Enum):
        return part
    if isinstance(part, str):
        return without_commands(part)
    if isinstance(part, tuple) and hasattr(part, "_fields"):
        return type(part)(*map(_cleaned, part))
    if isinstance(part, tuple | list):
        return type(part)(map(_cleaned, part))
    if type(part) is dict:
        return {key: _cleaned(value) for key, value in part.items()}
    if isinstance(part, msgspec.Struct):
        return msgspec.structs.replace(part, **{name: _cleaned(getattr(part, name)) for name in part.__struct_fields__})
    if dataclasses.is_dataclass(part) and not isinstance(part, type):
        cleaned = copy(part)
        for field in dataclasses.fields(part):
            object.__setattr__(cleaned, field.name, _cleaned(getattr(part, field.name)))
        return cleaned
    return part
