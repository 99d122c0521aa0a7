"""Reads the value of ``--launch``: a folder with a Confman build, an etcd program, or a launch file (TOML)."""

import os
import re
import shutil
from collections.abc import Callable, Mapping
from pathlib import Path, PurePosixPath
from typing import Any

from confman_tui.core.errors import UsageError
from confman_tui.core.limits import LAUNCH_FILE
from confman_tui.core.node_log import LOG_FILE
from confman_tui.settings import values
from confman_tui.settings.local_cluster.shell_words import check_comments, split_command
from confman_tui.settings.options import BY_NAME
from confman_tui.settings.sources.settings_file import read_text, read_toml
from confman_tui.settings.values.input_text import with_suggestion
from confman_tui.systems import SYSTEMS, registry
from confman_tui.systems.launch import (
    CONFMAN_PROGRAM,
    DEFAULT_MARKS,
    LaunchKind,
    LaunchSpec,
    confman_launch,
    etcd_launch,
)
from confman_tui.systems.placeholders import BUILT_IN, TemplateError, check_size, node_values, placeholders_of

FORMAT_VERSION = 1
MAX_LAUNCHED_NODES = 9
MAX_EXTRA_PORTS = 16
MAX_COMMAND_CHARS = 100_000
MAX_MARK_CHARS = 10_000
_MAX_TIME_CHARS = 100
_ALLOWED = f"a folder with {CONFMAN_PROGRAM}, an etcd program, or a launch file (.toml)"
_HAVE_FILE_IN_MANUAL = ("consul", "vault")
_SAMPLE_SECRET = "\0secret"
"""Stands for ``{secret}`` when the templates are checked; no template can contain it."""


def load_launch(source: str, variables: Mapping[str, str] | None = None) -> LaunchSpec:
    """Describe the launch at the path ``source``, with the ``variables`` of ``--launch-env``. Runs nothing, and loads
    no plug-in. Raises UsageError."""
    try:
        path = values.parse_file_path(source)
    except ValueError:
        raise UsageError(f"--launch: {values.quote_input(source)} must be {_ALLOWED}") from None
    if source.startswith("etcd") and not os.path.lexists(path) and (on_path := shutil.which(source)):
        path = Path(on_path)
    _refuse_name_of_system(source, path)
    spec = _spec_at(path).with_variables(variables or {})
    if spec.kind is LaunchKind.FILE:
        try:
            check_size(spec, MAX_LAUNCHED_NODES)
            _check_templates(spec)
        except ValueError as error:
            raise UsageError(f"{path}: {error}") from None
    return spec


def _refuse_name_of_system(source: str, path: Path) -> None:
    """Raise UsageError with advice if ``--launch`` names a system or a program that can't be launched as it is.

    Any executable file is otherwise taken for etcd, so ``--launch /usr/bin/consul`` would start Consul with etcd's
    flags. For Consul and Vault, the advice names the launch file in the manual, also if ``consul.toml`` was given but
    not saved yet. A folder of such a name that holds a Confman build is accepted.

    The other advice is for a bare word that is no file here: ``etcd``, ``confman``, or a program on the PATH.
    """
    exists = os.path.lexists(path)
    name = path.name.lower()
    if not exists:
        name = name.removesuffix(".toml")
    if name in _HAVE_FILE_IN_MANUAL and not os.path.lexists(path / CONFMAN_PROGRAM):
        problem = f"{path} does not exist" if path.suffix else f"{name.title()} needs a launch file"
        raise UsageError(
            f"--launch: {problem}; save {name}.toml from `confman-tui docs launch`, and give --launch {name}.toml"
        )
    if exists or os.sep in source:
        return
    if source == "etcd":
        raise UsageError("--launch: there is no etcd on the PATH; install it, or give its path")
    if source.lower() == "confman":
        raise UsageError(f"--launch: for Confman, give the folder with {CONFMAN_PROGRAM}; --demo needs no build")
    if shutil.which(source):
        raise UsageError(f"--launch: {source} needs a launch file (.toml); see `confman-tui docs own-store`")


def _spec_at(path: Path) -> LaunchSpec:
    absolute = Path(os.path.abspath(path))  # noqa: PTH100 (a link's own name and folder are meant)
    if os.path.isdir(path):  # noqa: PTH112 (never raises)
        if not os.path.isfile(path / CONFMAN_PROGRAM):  # noqa: PTH113
            raise UsageError(f"--launch: the folder {path} has no {CONFMAN_PROGRAM}; give {_ALLOWED}")
        return confman_launch(absolute)
    if path.name == CONFMAN_PROGRAM and os.path.isfile(path):  # noqa: PTH113
        return confman_launch(absolute.parent)
    if path.suffix.lower() != ".toml" and os.path.lexists(path):
        if not os.access(path, os.X_OK):
            raise UsageError(f"--launch: {path} is not executable and does not end in .toml; give {_ALLOWED}")
        return etcd_launch(absolute)
    document = read_toml(path, LAUNCH_FILE, 'system = "consul"')
    if document is None:
        raise UsageError(f"--launch: {path} does not exist; give the path of {_ALLOWED}")
    try:
        check_comments(read_text(path, LAUNCH_FILE))
        return parse_launch(document, absolute)
    except (ValueError, OSError) as error:
        raise UsageError(f"{path}: {error}") from None


def parse_launch(document: Mapping[str, object], path: Path) -> LaunchSpec:
    """Build the launch that the parsed file at the absolute ``path`` describes. Raises ValueError."""
    version = document.get("version", FORMAT_VERSION)
    if type(version) is not int or version != FORMAT_VERSION:
        raise ValueError(f"version must be {FORMAT_VERSION}; another one may need a newer release of this program")
    given: dict[str, Any] = {}
    for written, value in document.items():
        key = written.lower().replace("-", "_")
        if key not in _PARSER_BY_KEY:
            hint = with_suggestion(key, _PARSER_BY_KEY, f"known keys: {', '.join(_PARSER_BY_KEY)}")
            raise ValueError(f"the key {values.quote_input(written)} is not known; {hint}")
        try:
            given[_FIELD_BY_KEY.get(key, key)] = _PARSER_BY_KEY[key](value)
        except ValueError as error:
            raise ValueError(f"{key}: {error}") from None
    for table in ("env", "files"):
        if misplaced := given.get(table, {}).keys() & _PARSER_BY_KEY.keys():
            raise ValueError(f"{min(misplaced)} is in the table [{table}]; move it above the first table")
    for key, example in (("system", '"consul"'), ("command", '"my-server --port {port} --data {dir}"')):
        if key not in given:
            raise ValueError(f"{key} is missing; add a line such as {key} = {example}")
    given.pop("version", None)
    given["system"] = _system_reference(given["system"], path.parent)
    given.setdefault("marks", DEFAULT_MARKS.get(given["system"], ()))
    return LaunchSpec(kind=LaunchKind.FILE, source=path, **given)


def _system_reference(name: str, folder: Path) -> str:
    if "\\" in name:
        raise ValueError(f"system: {values.quote_input(name)} seems to be a Windows path; write it with /")
    if name.endswith(".py"):
        return registry.file_reference(folder / values.parse_file_path(name))
    try:
        return values.choice(tuple(SYSTEMS) if name in SYSTEMS else (*SYSTEMS, *registry.installed()))(name)
    except ValueError as error:
        raise ValueError(f"system: {error}, or a plug-in's FILE.py") from None


def _check_templates(spec: LaunchSpec) -> None:
    """Fill in every template with sample values, so that a mistake is found before a node starts."""
    ports = [0] * len(spec.ports)
    nodes = [
        node_values(spec, number=number, nodes=2, folder="dir", url="http://host:0", ports=ports, secret=_SAMPLE_SECRET)
        for number in (1, 2)
    ]
    key = "[env]"
    try:
        node = placeholders_of(spec, nodes, 0)
        if any(not name or "=" in name for name in node.variables):
            raise TemplateError("a variable's name can't be empty or contain =")
        for key in ("command", "setup", "after_start"):
            if (command := getattr(spec, key)) and any(_SAMPLE_SECRET in word for word in node.command(command).words):
                raise TemplateError("other users can see command lines, so {secret} is for [env] and [files] only")
        for name, content in spec.files.items():
            key = f"[files] {name}"
            node.text(content)
    except TemplateError as error:
        known = tuple(nodes[0])
        listed = f"there are {', '.join(known)}, and {{{{{error.unknown}}}}} gives the text itself"
        hint = f"; {with_suggestion(error.unknown, known, listed)}" if error.unknown else ""
        raise ValueError(f"{key}: {error}{hint}") from None


def _string(value: object) -> str:
    if not isinstance(value, str) or "\0" in value:
        raise ValueError("must be a string in quotes")
    return value


def _scalar(value: object) -> str:
    if isinstance(value, bool | int | float):
        return str(value).lower()
    return _string(value)


def _strings(value: object) -> tuple[str, ...]:
    if not isinstance(value, list) or not all(isinstance(item, str) for item in value):
        raise ValueError('must be an array of strings, such as ["a", "b"]')
    return tuple(map(_string, value))


def _boolean(value: object) -> bool:
    return values.boolean(_scalar(value))


def _within(max_chars: int, text: str) -> str:
    if len(text) > max_chars:
        raise ValueError(f"has {len(text):,} characters; at most {max_chars:,} are allowed")
    return text


def _command(value: object) -> tuple[str, ...]:
    if isinstance(value, list):
        words = tuple(map(_scalar, value))
        _within(MAX_COMMAND_CHARS, " ".join(words))
    else:
        words = split_command(_within(MAX_COMMAND_CHARS, _string(value)))
    if not words or not words[0]:
        raise ValueError("must name a program")
    return words


def _port_names(value: object) -> tuple[str, ...]:
    names = _strings(value)
    if len(names) > MAX_EXTRA_PORTS:
        raise ValueError(f"has {len(names)} names; at most {MAX_EXTRA_PORTS} are allowed")
    for name in names:
        if not re.fullmatch(r"(?a)[A-Za-z_]\w*", name):
            raise ValueError(f"{values.quote_input(name)} must be a name of letters, digits and _, such as raft")
        if name in BUILT_IN or names.count(name) > 1:
            raise ValueError(f"{{{name}}} is already a placeholder; choose another name")
    return names


def _table(value: object) -> dict[str, str]:
    if not isinstance(value, dict):
        raise ValueError('must be a table with lines such as NAME = "text"')
    for name, item in value.items():
        if isinstance(item, dict | list):
            raise ValueError(f"{values.quote_input(name)} must be a string; put a name that has a dot in quotes")
    return {_string(name): _scalar(item) for name, item in value.items()}


def _files(value: object) -> dict[str, str]:
    files = _table(value)
    for name in files:
        path = PurePosixPath(name)
        if path.is_absolute() or ".." in path.parts or path.name in ("", LOG_FILE):
            raise ValueError(
                f"{values.quote_input(name)} must be a path within the node's folder, other than {LOG_FILE}"
            )
    return files


def _marks(value: object) -> tuple[str, ...]:
    patterns = _strings(value)
    _within(MAX_MARK_CHARS, "".join(patterns))
    for pattern in patterns:
        try:
            matches_everything = re.compile(pattern).search("") is not None
        except (re.error, OverflowError, RecursionError) as error:
            raise ValueError(f"{values.quote_input(pattern)} is not a regular expression: {error}") from None
        if matches_everything:
            raise ValueError(f"{values.quote_input(pattern)} would mark every line; it must match some text")
    return patterns


_PARSER_BY_KEY: Mapping[str, Callable[[object], object]] = {
    "version": _scalar,
    "system": _string,
    "nodes": lambda value: BY_NAME["demo-nodes"].parse(_scalar(value)),
    "ports": _port_names,
    "command": _command,
    "setup": _command,
    "after_start": _command,
    "setup_needs_leader": _boolean,
    "start_timeout": lambda value: values.seconds(1.0, 3600.0, "1 s to 1 h")(_within(_MAX_TIME_CHARS, _scalar(value))),
    "warmup": lambda value: BY_NAME["warmup"].parse(_within(_MAX_TIME_CHARS, _scalar(value))),
    "marks": _marks,
    "env": _table,
    "files": _files,
}
_FIELD_BY_KEY = {"start_timeout": "start_timeout_s", "warmup": "warmup_s"}
