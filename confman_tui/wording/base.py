"""What the wordings of statements share."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import fields
from types import SimpleNamespace
from typing import Any, TypeVar

from confman_tui.history.statement import Statement
from confman_tui.results.formatting import name_list
from confman_tui.results.shown_names import NodeNames

Wording = Callable[[Statement, NodeNames], str]
_Model = TypeVar("_Model")


def values_of(statement: Statement) -> Any:
    """Return the statement's values as attributes."""
    return SimpleNamespace(**statement.values)


def model_of(statement: Statement, model_class: type[_Model]) -> _Model:
    """Return the dataclass whose `scalar_fields` are among the statement's values."""
    known = {item.name for item in fields(model_class)}  # type: ignore[arg-type]
    return model_class(**{name: value for name, value in statement.values.items() if name in known})


def nodes_text(statement: Statement, names: NodeNames) -> str:
    """Name the statement's nodes. One without a display name is called by the statement's subject, or its address."""
    return (
        name_list(names.by_url.get(node) or statement.subject or node for node in statement.nodes) or statement.subject
    )


def template(text: str) -> Wording:
    """Return the wording that fills this text with the statement's values, and ``{nodes}`` with its nodes."""
    return lambda statement, names: text.format_map({**statement.values, "nodes": nodes_text(statement, names)})


def in_brackets(text: object) -> str:
    """Return the text in brackets after a space, or "" if there is none."""
    return f" ({text})" if text else ""
