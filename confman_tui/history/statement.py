"""`Statement`: one thing that a finding says, as typed data, and `SavedStatement`, its form in files and events.

Each kind is a small subclass beside the code that finds it, and has its label, sentence and advice in
`confman_tui.wording`. A finding holds the saved form, so that it keeps a kind that only a later version knows::

    saved = TwoLeaders(term=3, nodes=(a, b)).saved()  # SavedStatement("two_leaders", (a, b), {"term": 3})
    TwoLeaders.read(saved)  # the statement again
    NodeDown.read(saved)  # None
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field, fields
from typing import Any, ClassVar, Self

import msgspec

from confman_tui.core.errors import Reason

Value = int | float | str | None


@dataclass(frozen=True, slots=True)
class SavedStatement:
    kind: str
    """A `Statement.kind`, or one that a later version has saved."""
    nodes: tuple[str, ...] = ()
    values: dict[str, Value] = field(default_factory=dict)
    """The statement's own fields, for `Statement.read` alone. Integers are counts from 0 to 10^15."""
    subject: str = ""


class Statement(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A subclass adds numbers, texts, booleans and enums as its fields. They are saved by name, unless they have their
    default. So a released field keeps its name, and a field that is added to a released kind needs a default."""

    kind: ClassVar[str]
    """The name under which statements of this class are saved. A released name never changes its meaning."""
    model_field: ClassVar[str] = ""
    """The name of the field that holds a dataclass, if any, such as ``verification``. In place of that field, the
    dataclass's `scalar_fields` are saved."""

    nodes: tuple[str, ...] = ()
    """The base URLs of the nodes that the statement is about."""
    subject: str = ""
    """What else the statement is about, such as a threshold, or a member's name."""

    @property
    def word(self) -> Reason:
        """The value that a verdict saves as its reason. If it is empty, a warning does not affect the verdict."""
        return Reason(self.kind.replace("_", " "))

    def saved(self) -> SavedStatement:
        return SavedStatement(self.kind, self.nodes, self.saved_values(), self.subject)

    def saved_values(self) -> dict[str, Value]:
        own: Statement = msgspec.structs.replace(self, nodes=(), subject="")
        of_model = {}
        if self.model_field:
            of_model = scalar_fields(getattr(self, self.model_field))
            own = msgspec.structs.replace(own, **{self.model_field: ()})  # it may list a thousand keys
        return of_model | _scalars_in(msgspec.to_builtins(own))

    @classmethod
    def read(cls, saved: SavedStatement) -> Self | None:
        """Return the statement that was saved; None if it is of another kind, or damaged."""
        if saved.kind != cls.kind:
            return None
        values = cls._loaded_values(saved)
        by_name = {**values, "nodes": saved.nodes, "subject": saved.subject}
        if cls.model_field:
            by_name[cls.model_field] = values
        try:
            return msgspec.convert(by_name, cls, strict=False)
        except msgspec.ValidationError:
            return None

    @classmethod
    def _loaded_values(cls, saved: SavedStatement) -> dict[str, object]:
        return dict(saved.values)


class Note(Statement, frozen=True):
    """A statement that is never a reason of a verdict, and so needs no advice."""

    word = Reason.NONE


class NodeCondition(Statement, frozen=True, kw_only=True):
    """A statement on the condition that a node is in, which may change."""

    at_run_end: bool = False
    """Whether the statement is part of a run's result, which is also read much later and so uses the past tense."""


class Quote(Statement, frozen=True):
    """A sentence that was recorded, such as a health finding."""

    kind = "quote"
    text: str
    reason: Reason = Reason.NONE

    @property
    def word(self) -> Reason:
        return self.reason

    def saved_values(self) -> dict[str, Value]:
        return {"text": self.text}  # the finding saves the reason


def scalar_fields(model: Any) -> dict[str, Value]:
    """Return those fields of a dataclass that a saved statement can hold, by name. Booleans become 0 and 1."""
    return _scalars_in({item.name: getattr(model, item.name) for item in fields(model)})


def _scalars_in(values: dict[str, object]) -> dict[str, Value]:
    scalars = {name: value for name, value in values.items() if isinstance(value, Value)}
    return {name: int(value) if isinstance(value, bool) else value for name, value in scalars.items()}


def without_repetitions(statements: Iterable[Statement]) -> tuple[Statement, ...]:
    found: list[Statement] = []
    for statement in statements:
        if statement not in found:
            found.append(statement)
    return tuple(found)
