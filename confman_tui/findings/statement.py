"""`Statement`: one thing that was found, by a check, a health rule or a run's numbers, and its form in files.

Each kind is a small subclass beside the rule that finds it, with its data, label, sentence and advice. Logic reads the
data, never the words. A finding holds the saved form, so that it keeps a kind that only a later version knows::

    saved = TwoLeaders(term=3, nodes=(a, b)).saved()  # SavedStatement("two_leaders", (a, b), {"term": 3})
    TwoLeaders.read(saved)  # the statement again
    NodeDown.read(saved)  # None
"""

from collections.abc import Iterable
from dataclasses import dataclass, field, fields, replace
from typing import Any, ClassVar, Self

import msgspec

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.core.text.numbers import name_list
from confman_tui.findings.advice import Advice, AdviceContext

Value = int | float | str | None
AT_RUN_END = "at the end of the run"
KINDS: dict[str, type[Statement]] = {}
"""By `Statement.kind`. It has those whose modules were imported so far; `wording.kinds` imports all."""


@dataclass(frozen=True, slots=True)
class SavedStatement:
    kind: str
    """A `Statement.kind`, or one that a later version has saved."""
    nodes: tuple[str, ...] = ()
    values: dict[str, Value] = field(default_factory=dict)
    """The statement's own fields, for `Statement.read` alone. Integers are counts from 0 to 10^15."""
    subject: str = ""

    def read(self) -> Statement | None:
        """Return the typed statement; None if it is damaged, or its kind is not among `KINDS`."""
        kind = KINDS.get(self.kind)
        return None if kind is None else kind.read(self)


class Statement(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A subclass adds numbers, texts, booleans and enums as its fields. They are saved by name, unless they have their
    default. So a released field keeps its name, and a field that is added to a released kind needs a default.

    If the kind has several causes, each has an `Advice` as a class attribute, and `advice_on` chooses among them.
    """

    kind: ClassVar[str]
    """The name under which statements of this class are saved. A released name never changes its meaning."""
    model_field: ClassVar[str] = ""
    """The name of the field that holds a dataclass, if any, such as ``verification``. In place of that field, the
    dataclass's `scalar_fields` are saved."""
    usual_advice: ClassVar[Advice]
    """The label, and what to do if no more is known of the cause. A kind with only a label is a *note*."""
    is_detail: ClassVar[bool] = False
    """Whether it only itemizes another statement of its finding, and so belongs to the proof."""

    nodes: tuple[str, ...] = ()
    """The base URLs of the nodes that the statement is about."""
    subject: str = ""
    """What else the statement is about, such as a threshold, or a member's name."""
    began_at: float | None = None
    ended_at: float | None = None
    """The period in which it held, in seconds since the epoch. Without an end it still held when it was found; without
    a beginning the time is not known, or it is about the whole run."""

    def __init_subclass__(cls) -> None:
        if "kind" in vars(cls):
            KINDS[cls.kind] = cls

    @property
    def word(self) -> Reason:
        """The value that a verdict saves as its reason. If it is empty, a warning does not affect the verdict."""
        return Reason(self.kind.replace("_", " ")) if self.usual_advice.text else Reason.NONE

    def sentence(self, names: NodeNames) -> str:
        raise NotImplementedError

    def short_sentence(self, names: NodeNames) -> str:
        """Return a warning's line if the `sentence` is too long for one, and is then its proof; else nothing."""
        return ""

    def as_consequence(self) -> str:
        """Return its few words beneath a finding on its node, which they call "it"; nothing if its label will do."""
        return ""

    def advice_on(self, context: AdviceContext) -> Advice:
        return self.usual_advice

    @classmethod
    def all_advice(cls) -> list[Advice]:
        return [value for value in vars(cls).values() if isinstance(value, Advice)]

    def nodes_text(self, names: NodeNames) -> str:
        """Name the nodes. One without a display name is called by the statement's subject, or its address."""
        return name_list(names.by_url.get(node) or self.subject or node for node in self.nodes) or self.subject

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


class NodeCondition(Statement, frozen=True, kw_only=True):
    """A statement on the condition that a node is in, which may change."""

    at_run_end: bool = False
    """Whether the statement is part of a run's result, which is also read much later and so uses the past tense."""

    def is_text(self, condition: str) -> str:
        """Return a text such as "is down", or "was down at the end of the run"."""
        return f"was {condition} {AT_RUN_END}" if self.at_run_end else f"is {condition}"


class Quote(Statement, frozen=True):
    """A statement of which only the words are saved. A health finding is read back as one."""

    kind = "quote"
    usual_advice = replace(Advice.to_look_at_nodes("verdict"), is_general=False)
    text: str
    reason: Reason = Reason.NONE
    problem: str = ""
    """A health finding's `Problem`."""
    advice: str = ""
    """Of a health finding that has not ended."""
    times: int = 1

    @property
    def word(self) -> Reason:
        return self.reason

    def saved_values(self) -> dict[str, Value]:
        return {name: value for name, value in super().saved_values().items() if name != "reason"}  # its finding has it

    def sentence(self, names: NodeNames) -> str:
        return names.in_quoted_text(self.text)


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
