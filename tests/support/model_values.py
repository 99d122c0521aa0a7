"""Compares model values field by field, and makes values in which no field has its default."""

import dataclasses
import enum
import itertools
import math
import types
import typing
from collections.abc import Mapping, Sequence
from pathlib import Path

import msgspec

ROUNDING = 2e-6
"""Files have six digits."""
EPOCH_S = 1_780_000_000
TIMES = {
    "at",
    "began",
    "end",
    "ended",
    "first_at",
    "kept_at",
    "last_at",
    "origin",
    "since",
    "start",
    "started",
    "until",
}


def field_names(kind):
    if dataclasses.is_dataclass(kind):
        return [field.name for field in dataclasses.fields(kind) if field.init]
    return getattr(kind, "__struct_fields__", getattr(kind, "_fields", None))


def _default_of(kind, name):
    if issubclass(kind, msgspec.Struct):
        return next(field.default for field in msgspec.structs.fields(kind) if field.name == name)
    return getattr(kind, "__dataclass_fields__", {}).get(name, dataclasses.field()).default


def with_rounded_floats(value):
    """A simulated time such as 0.45 s lies exactly between two that are shown, so its seventh digit would decide."""
    if names := field_names(type(value)):
        return type(value)(**{name: with_rounded_floats(getattr(value, name)) for name in names})
    if isinstance(value, tuple):
        return tuple(map(with_rounded_floats, value))
    return round(value, 6) if isinstance(value, float) else value


def differences(live, saved, path=""):
    """Yield (path, live value, saved value) for each field that differs by more than its rounding."""
    if type(live) is type(saved) and (names := field_names(type(live))):
        for name in names:
            if name == "summary" and getattr(live, "statements", ()):
                continue  # only their wording, for versions that don't know them
            yield from differences(getattr(live, name), getattr(saved, name), f"{path}.{name}")
    elif isinstance(live, Mapping) and isinstance(saved, Mapping):
        for key in {*live, *saved}:
            yield from differences(live.get(key, msgspec.UNSET), saved.get(key, msgspec.UNSET), f"{path}.{key}")
    elif isinstance(live, tuple | list) and isinstance(saved, tuple | list) and len(live) == len(saved):
        for pair in zip(live, saved, strict=True):
            yield from differences(*pair, path)
    elif isinstance(live, float) and isinstance(saved, float | int):
        if not math.isclose(live, saved, rel_tol=0, abs_tol=ROUNDING):
            yield path, live, saved
    elif live != saved:
        yield path, live, saved


class Filler:
    """Makes a value from its type. ``given`` has the values, by ``Class.field``, that must fit other fields."""

    def __init__(self, given):
        self._given = given
        self._numbers = itertools.count(2)

    def make(self, kind):
        origin = typing.get_origin(kind)
        arguments = typing.get_args(kind)
        if origin in (typing.Union, types.UnionType):
            return self.make(arguments[0])
        if origin is typing.Literal:
            return arguments[-1]
        if origin in (Mapping, dict):
            return {self.make(arguments[0]): self.make(arguments[1])}
        if origin in (tuple, Sequence):
            return tuple(self.make(item) for item in arguments if item is not ...)
        if names := field_names(kind):
            hints = typing.get_type_hints(kind)
            return kind(**{name: self._field(kind, name, hints[name]) for name in names})
        if issubclass(kind, enum.Enum):
            return list(kind)[-1]
        number = next(self._numbers)
        return {int: number, float: number + 0.123456, str: f"text-{number}", Path: Path(f"file-{number}")}[kind]

    def _field(self, kind, name, hint):
        if (key := f"{kind.__name__}.{name}") in self._given:
            return self._given[key]
        if bool in (hint, *typing.get_args(hint)):
            return _default_of(kind, name) is not True
        value = self.make(hint)
        return value + EPOCH_S if isinstance(value, float) and name in TIMES else value
