"""Fills in the placeholders of a launch's templates (its commands, variables and files) for one node.

A *launch* (`LaunchSpec`) describes how this program starts a cluster's nodes as local processes.

    {port}, {dir}, …   one of the node's own values (`node_values`)
    {env:NAME}         a variable of the launch
    {all:TEXT}         a "list": TEXT filled in for each node, joined by commas
    {others:TEXT}      the same without this node; {first:TEXT} has only the first node
    {each:TEXT}        as a whole word or variable name: one of those for each node
    {{port}}           the literal text {port}

Example: on the second of three nodes, ``--join={others:{name}}`` becomes ``--join=node-1,node-3``.

A value is never searched for placeholders again, and never becomes a word of its own. Other text in braces, such as
JSON or ``${HOME}``, stays as it is.

The *relay* is a proxy that this program can put between the nodes, in order to cut their links. ``{relay:raft}`` is the
relay's port in front of the node's port ``{raft}``, and ``{proxy}`` is its SOCKS5 address.
"""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from confman_tui.core.text.secret_forms import secrets_in_command, secrets_in_text, secrets_in_variables
from confman_tui.systems.launch import LaunchKind, LaunchSpec

BUILT_IN = ("number", "index", "name", "dir", "host", "port", "url", "nodes", "here", "secret")
PROXY = "proxy"
RELAY_PREFIX = "relay:"
SETUP_FOLDER = "setup"
API_KEY_FILE = "api-key"
"""The folder in which ``setup`` runs, beside the nodes' folders, and the file in it that may get the API key."""
MAX_LIST_DEPTH = 8
MAX_FILLED_CHARS = 4_000_000
"""The limit for all templates of a launch together, once they are filled in for one node of the largest cluster."""
_PLACEHOLDER = re.compile(
    r"(?a)\{(?P<escaped>\{[\w:]+\})\}"
    r"|(?<!\$)\{(?:(?P<name>(?:relay:)?[A-Za-z_]\w*)\}|env:(?P<variable>[^{}]+)\}|(?P<list>all|others|first|each):)"
)
"""A placeholder such as ``{port}``, ``{relay:port}`` or ``{env:BIN}``, the start of a list such as ``{first:``, or an
escaped placeholder such as ``{{port}}``. A shell's variable in braces after a dollar sign is none."""
_EACH = "{each:"
_ASSIGNMENT = re.compile(r"(?a)[A-Za-z_]\w*=")


class Command(NamedTuple):
    words: list[str]
    variables: Mapping[str, str]
    """All variables that the launch sets for the command."""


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
        parts = []
        at = 0
        while placeholder := _PLACEHOLDER.search(template, at):
            parts.append(template[at : placeholder.start()])
            at = placeholder.end()
            if placeholder["list"]:  # the pattern matches only its beginning, such as "{all:"
                end = _closing_brace(template, at)
                parts.append(self._list(placeholder["list"], template[at:end]))
                at = end + 1
            elif placeholder["escaped"]:
                parts.append(placeholder["escaped"])
            else:
                parts.append(self._value(placeholder["name"], placeholder["variable"]))
        parts.append(template[at:])
        return "".join(parts)

    def words(self, templates: Iterable[str]) -> list[str]:
        """Fill in a command's words; a word ``{each:TEXT}`` becomes one word for each node."""
        words = []
        for template in templates:
            for node, text in self._repeated(template):
                words.append(node.text(text))
        return words

    def command(self, templates: Sequence[str]) -> Command:
        """Fill in a command, whose first words may set variables: ``NAME=value``."""
        at = program_position(templates)
        if at == len(templates):
            raise TemplateError("must name a program after its variables")
        assignments = (template.partition("=") for template in templates[:at])
        own = {name: self.text(value) for name, _, value in assignments}
        return Command(self.words(templates[at:]), {**self.variables, **own})

    def environment(self, templates: Mapping[str, str]) -> dict[str, str]:
        """Fill in variables; a name ``{each:TEXT}`` becomes one variable for each node, with that node's values."""
        variables = {}
        for name_template, value_template in templates.items():
            for node, text in self._repeated(name_template):
                name = node.text(text)
                variables[name] = node.text(value_template)
        return variables

    def _repeated(self, template: str) -> list[tuple[Placeholders, str]]:
        """Return TEXT with each node's placeholders for ``{each:TEXT}``, and any other template with this node's."""
        if template.startswith(_EACH) and _closing_brace(template, len(_EACH)) == len(template) - 1:
            return [(replace(self, index=index), template[len(_EACH) : -1]) for index in range(len(self.nodes))]
        return [(self, template)]

    def _list(self, kind: str, template: str) -> str:
        if kind == "each":
            raise TemplateError("{each:…} must be a whole word or variable name; {all:…} makes a list with commas")
        indexes = list(range(len(self.nodes)))
        if kind == "first":
            indexes = [0]
        elif kind == "others":
            indexes = [index for index in indexes if index != self.index]
        return ",".join(replace(self, index=index).text(template) for index in indexes)

    def _value(self, name: str | None, variable: str) -> str:
        if name is None:
            if variable not in self.variables:
                raise TemplateError(f"{{env:{variable}}} needs {variable} in [env] or from --launch-env")
            return self.variables[variable]
        if name not in self.nodes[self.index]:
            raise TemplateError(f"{{{name}}} is not a placeholder", name)
        return self.nodes[self.index][name]


def _closing_brace(template: str, start: int) -> int:
    """Return the position of the brace that closes the one opened before ``start``."""
    depth = 1
    while (end := template.find("}", start)) >= 0:
        depth += template.count("{", start, end) - 1
        if depth == 0:
            return end
        start = end + 1
    raise TemplateError("a list such as {all:…} lacks its closing brace")


def program_position(command: Sequence[str]) -> int:
    """Return the index of a command's first word that is no ``NAME=value``; the command's length if there is none."""
    return next((at for at, word in enumerate(command) if not _ASSIGNMENT.match(word)), len(command))


def check_size(spec: LaunchSpec, nodes: int) -> None:
    """Raise TemplateError if the launch's lists are nested too deeply, or if its templates would get too long in a
    cluster of this size. Nothing is filled in, since each level of lists multiplies the text."""
    # First the launch's own variables, whose templates can use the variables that the user gave.
    given_sizes = {name: len(value) for name, value in spec.variables.items()}
    longest_given = max(given_sizes.values(), default=0)

    def size_in_env(template: str) -> int:
        return _filled_size(template, nodes, lambda _: longest_given)

    total = 0
    variable_sizes = {}
    for name, value in spec.env.items():
        variable_sizes[name] = size_in_env(value)
        copies = nodes if name.startswith(_EACH) else 1
        total += size_in_env(name) + variable_sizes[name] * copies

    # Then the commands and files, which can use both kinds of variables.
    variable_sizes |= given_sizes
    longest = max(variable_sizes.values(), default=0)  # for a variable whose name has a placeholder
    for template in (*spec.command, *spec.setup, *spec.after_start, *spec.files.values()):
        total += _filled_size(template, nodes, lambda name: variable_sizes.get(name, longest))
    if total > MAX_FILLED_CHARS:
        raise TemplateError(
            f"with {nodes} nodes, its placeholders would take about {total:,} characters; "
            f"at most {MAX_FILLED_CHARS:,} are allowed"
        )


def _filled_size(template: str, nodes: int, size_of_variable: Callable[[str], int], depth: int = 0) -> int:
    """Estimate the characters that are read and written to fill in a template. A node's value counts as long as its
    placeholder."""
    if depth > MAX_LIST_DEPTH:
        raise TemplateError(
            f"lists such as {{all:…}} are nested too deeply; at most {MAX_LIST_DEPTH} levels are allowed"
        )
    size = 0
    at = 0
    while placeholder := _PLACEHOLDER.search(template, at):
        size += placeholder.end() - at
        at = placeholder.end()
        if placeholder["variable"]:
            size += size_of_variable(placeholder["variable"])
        elif placeholder["list"]:
            end = _closing_brace(template, at)
            item_size = 1 + _filled_size(template[at:end], nodes, size_of_variable, depth + 1)  # with its comma
            items = 1 if placeholder["list"] == "first" else nodes
            size += end - at + item_size * items
            at = end + 1
    return size + len(template) - at


def node_values(
    spec: LaunchSpec, *, number: int, nodes: int, folder: str, url: str, ports: Sequence[int], secret: str
) -> dict[str, str]:
    """Return the placeholders' values for the node ``number`` (from 1). ``ports`` has a number for each name in
    `LaunchSpec.ports`. The values assume no relay: ``{relay:raft}`` equals ``{raft}``, and ``{proxy}`` is empty."""
    _, _, address = url.partition("://")
    host, _, port = address.rpartition(":")
    here = spec.source if spec.kind is LaunchKind.CONFMAN else spec.source.parent
    built_in = (number, number - 1, f"node-{number}", folder, host, port, url, nodes, here, secret)
    values = {name: str(value) for name, value in zip(BUILT_IN, built_in, strict=True)}

    cluster_folder, _, _ = folder.rpartition("/")
    values["setup_dir"] = f"{cluster_folder}/{SETUP_FOLDER}"
    values["api_key_file"] = f"{cluster_folder}/{SETUP_FOLDER}/{API_KEY_FILE}"
    values[PROXY] = ""

    own_ports = {"port": port}
    for name, own_port in zip(spec.ports, ports, strict=True):
        own_ports[name] = str(own_port)
    values |= own_ports
    values |= {RELAY_PREFIX + name: own_port for name, own_port in own_ports.items()}
    return values


def relay_placeholders(spec: LaunchSpec) -> tuple[str, ...]:
    """Return the names of the launch's placeholders that lead through the relay, such as ``relay:raft``."""
    templates = (*spec.command, *spec.setup, *spec.after_start, *spec.env, *spec.env.values(), *spec.files.values())
    names = set()
    for template in templates:
        for placeholder in _PLACEHOLDER.finditer(template):
            name = placeholder["name"] or ""
            if name == PROXY or name.startswith(RELAY_PREFIX):
                names.add(name)
    return tuple(sorted(names.difference(spec.ports)))  # the launch may have named one of its own ports "proxy"


def supports_relay(spec: LaunchSpec) -> bool:
    return spec.kind is LaunchKind.ETCD or bool(relay_placeholders(spec))


def secrets_of(spec: LaunchSpec, node: Placeholders) -> set[str]:
    """Return the secrets in a node's variables, commands and files."""
    secrets = set[str]()
    for templates in (spec.command, spec.setup, spec.after_start):
        if templates:
            command = node.command(templates)
            secrets |= secrets_in_variables(command.variables) | secrets_in_command(command.words)
    for template in spec.files.values():
        secrets |= secrets_in_text(node.text(template))
    return secrets


def placeholders_of(spec: LaunchSpec, nodes: Sequence[Mapping[str, str]], index: int) -> Placeholders:
    """Return a node's placeholders, whose ``variables`` are all that the launch sets. Raises TemplateError."""
    given = Placeholders(nodes, index, spec.variables)
    return replace(given, variables={**given.environment(spec.env), **spec.variables})
