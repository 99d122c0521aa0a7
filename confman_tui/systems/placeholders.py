"""Fills in the placeholders of a launch's templates. A value is never searched for placeholders again, and never
becomes a word of its own. Other text in braces, such as JSON or ``${HOME}``, stays as it is."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from confman_tui.systems.launch import LaunchKind, LaunchSpec

BUILT_IN = ("number", "index", "name", "dir", "host", "port", "url", "nodes", "here", "secret")
_PLACEHOLDER = re.compile(
    r"(?a)\{(?P<escaped>\{[\w:]+\})\}"
    r"|(?<!\$)\{(?:(?P<name>[A-Za-z_]\w*)\}|env:(?P<variable>[^{}]+)\}|(?P<list>all|others|first|each):)"
)
_EACH = "{each:"


class TemplateError(ValueError):
    """A template can't be filled in. ``unknown`` is the name of the placeholder, if that is the cause."""

    def __init__(self, text: str, unknown: str = "") -> None:
        super().__init__(text)
        self.unknown = unknown


@dataclass(frozen=True, slots=True)
class Placeholders:
    """The placeholders' values as one node sees them. All methods raise TemplateError."""

    nodes: Sequence[Mapping[str, str]]
    """Each node's values by placeholder name."""
    index: int
    """The position in ``nodes`` of the node whose templates are filled in."""
    variables: Mapping[str, str]
    """The values of ``{env:NAME}``."""

    def text(self, template: str) -> str:
        parts, at = [], 0
        while found := _PLACEHOLDER.search(template, at):
            parts.append(template[at : found.start()])
            at = found.end()
            if found["list"]:
                end = _closing_brace(template, at)
                parts.append(self._list(found["list"], template[at:end]))
                at = end + 1
            else:
                parts.append(found["escaped"] or self._value(found["name"], found["variable"]))
        return "".join((*parts, template[at:]))

    def words(self, templates: Iterable[str]) -> list[str]:
        """Fill in a command's words; a word ``{each:TEXT}`` becomes one word for each node."""
        return [node.text(text) for template in templates for node, text in self._repeated(template)]

    def environment(self, templates: Mapping[str, str]) -> dict[str, str]:
        """Fill in variables; a name ``{each:TEXT}`` becomes one variable for each node, with that node's values."""
        return {
            node.text(text): node.text(value)
            for name, value in templates.items()
            for node, text in self._repeated(name)
        }

    def _repeated(self, template: str) -> list[tuple[Placeholders, str]]:
        if template.startswith(_EACH) and _closing_brace(template, len(_EACH)) == len(template) - 1:
            return [(replace(self, index=index), template[len(_EACH) : -1]) for index in range(len(self.nodes))]
        return [(self, template)]

    def _list(self, kind: str, template: str) -> str:
        if kind == "each":
            raise TemplateError("{each:…} must be a whole word or variable name; {all:…} makes a list with commas")
        indexes = range(1 if kind == "first" else len(self.nodes))
        chosen = (index for index in indexes if kind != "others" or index != self.index)
        return ",".join(replace(self, index=index).text(template) for index in chosen)

    def _value(self, name: str | None, variable: str) -> str:
        if name is None:
            if variable not in self.variables:
                raise TemplateError(f"{{env:{variable}}} needs {variable} in [env] or from --launch-env")
            return self.variables[variable]
        if name not in self.nodes[self.index]:
            raise TemplateError(f"{{{name}}} is not a placeholder", name)
        return self.nodes[self.index][name]


def _closing_brace(template: str, start: int) -> int:
    depth = 1
    for at in range(start, len(template)):
        depth += {"{": 1, "}": -1}.get(template[at], 0)
        if depth == 0:
            return at
    raise TemplateError("a list such as {all:…} lacks its closing brace")


def node_values(
    spec: LaunchSpec, *, number: int, nodes: int, folder: str, url: str, ports: Sequence[int], secret: str
) -> dict[str, str]:
    """Return the placeholders' values for the node ``number`` (from 1). ``ports`` belong to `LaunchSpec.ports`."""
    host, _, port = url.partition("://")[2].rpartition(":")
    here = spec.source if spec.kind is LaunchKind.CONFMAN else spec.source.parent
    built_in = (number, number - 1, f"node-{number}", folder, host, port, url, nodes, here, secret)
    return dict(zip((*BUILT_IN, *spec.ports), map(str, (*built_in, *ports)), strict=True))


def placeholders_of(spec: LaunchSpec, nodes: Sequence[Mapping[str, str]], index: int) -> Placeholders:
    """Return a node's placeholders, whose ``variables`` are all that the launch sets. Raises TemplateError."""
    given = Placeholders(nodes, index, spec.variables)
    return replace(given, variables={**given.environment(spec.env), **spec.variables})
