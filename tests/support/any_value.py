"""Values of any type that an event holds, made from its annotations: no field keeps its default by chance."""

import random
import typing
from collections.abc import Callable, Mapping
from enum import Enum
from functools import cache
from pathlib import Path
from types import NoneType, UnionType
from typing import Any

from confman_tui.cluster.health.findings.health_finding import HealthFinding
from confman_tui.cluster.health.findings.of_members import MemberDown
from tests.support.model_values import field_names

_type_hints = cache(typing.get_type_hints)


class AnyValue:
    """Makes values, the same ones for the same seed."""

    def __init__(self, seed: int) -> None:
        draw = self._random = random.Random(seed)
        self._enclosing: list[type] = []
        self._plain: dict[Any, Callable[[], Any]] = {
            bool: lambda: draw.random() < 0.5,
            int: lambda: draw.randrange(0, 10**12),
            float: lambda: draw.choice([0.0, 1e-9, -3.25, 1_795_449_600.123456]) + draw.random(),
            str: lambda: draw.choice(["", 'a\n"b\\', "Knoten-ä ☃ 🙂", "\x00\x1b[2J", "http://127.0.0.1:6100"]),
            Path: lambda: Path(draw.choice(["results/a_stats.csv", "/tmp/ä ö"])),
            HealthFinding: lambda: MemberDown(members=(self.of(str),), error=self.of(str), timed_out=self.of(bool)),
            object: lambda: "anything",
        }

    def of(self, kind: Any) -> Any:
        """A value of this type; of ``X | None`` seldom None."""
        draw = self._random
        if kind in self._plain:
            return self._plain[kind]()
        origin, args = typing.get_origin(kind), typing.get_args(kind)
        if origin in (typing.Union, UnionType):
            some = [arg for arg in args if arg is not NoneType]
            return None if len(some) < len(args) and draw.random() < 0.1 else self.of(draw.choice(some))
        if origin is typing.Literal:
            return draw.choice(args)
        if origin is tuple:
            held = args[:1] * draw.randrange(1, 4) if args[1:] == (...,) else args
            return tuple(self.of(arg) for arg in held)
        if isinstance(origin, type) and issubclass(origin, Mapping):
            return {self.of(args[0]): self.of(args[1]) for _ in range(draw.randrange(1, 4))}
        if isinstance(kind, type):
            return self._of_class(kind)
        raise NotImplementedError(f"values of {kind} are not made here")

    def _of_class(self, kind: type) -> Any:
        if issubclass(kind, Enum):
            # loading fills in a reason's empty short form
            return self._random.choice([member for member in kind if member.value != ""])
        if issubclass(kind, tuple):
            return kind(*map(self.of, _type_hints(kind).values()))
        if field_names(kind) is not None:
            return self._instance_of(kind)
        raise NotImplementedError(f"values of {kind} are not made here")

    def _instance_of(self, kind: type) -> Any:
        """A class that has parts of its own kind gets one level of them."""
        hints = _type_hints(kind)
        names = field_names(kind)
        if kind in self._enclosing:
            names = [name for name in names if kind not in typing.get_args(hints[name])]
        self._enclosing.append(kind)
        values = {name: self.of(hints[name]) for name in names}
        self._enclosing.pop()
        return kind(**values)
