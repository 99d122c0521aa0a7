"""Identifies a side of an experiment by what it runs, whatever its files are called and wherever they are."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import fields
from pathlib import Path
from urllib.parse import unquote

from confman_tui import __version__
from confman_tui.ab.build_files import (
    FileDigests,
    code_named_in,
    find_program,
    is_input_file,
    program_files,
    short_hash,
)
from confman_tui.ab.model import SIDES, Difference, SideDifferenceKind
from confman_tui.ab.sameness import run_the_same
from confman_tui.core.text.secret_forms import shown_variable
from confman_tui.settings import Settings
from confman_tui.settings.options import BY_NAME
from confman_tui.systems import ETCD
from confman_tui.systems.launch import LaunchKind, LaunchSpec
from confman_tui.systems.placeholders import Placeholders, node_values, placeholders_of, program_position
from confman_tui.systems.registry import is_file

_HERE = "{here}"
_COMMAND_FIELDS = ("command", "setup", "after_start")
_NOT_IN_LAUNCH_HASH = ("source", "system", "env", "variables", "marks", "warmup_s", "start_timeout_s")
"""The fields of a launch that are compared by themselves, or don't change what the nodes do."""


class SideIdentity:
    """What one side runs, as it was when the experiment was planned."""

    def __init__(self, settings: Settings, digests: FileDigests) -> None:
        self.settings = settings
        self.launch_file: str | None = None
        """A hash of what the launch file says, with the names of its programs left out; None without one."""
        self.variables: dict[str, str] = {}
        """The variables that the nodes get besides the inherited ones."""
        self._digests = digests
        self._build: list[Path] = []
        """The files and folders that make up the program."""
        self._nameless: list[Path] = []
        """Those that the launch names, and whose paths are in no hash."""
        self._followed: set[Path] = set()
        self._other_inputs = [Path(one.workload.locustfile) for one in settings.locustfile_scenarios]
        if (spec := settings.launch_spec) is not None:
            self._read_launch(spec)
        elif settings.system == ETCD.facts.name:
            self._add_program(find_program(str(settings.etcd.absolute()) if settings.etcd else "etcd", Path()))
        self._at_start = self._read_digests()
        contents = {path: short_hash(self._content_of(path)) for path in set(self._build)}
        self.program = short_hash([contents[path] for path in self._build] or __version__)

    def changed_file(self) -> Path | None:
        """Return a file that was changed, added or removed since the experiment was planned."""
        now = self._read_digests()
        return min((path for path, _ in now.items() ^ self._at_start.items()), default=None)

    def _read_digests(self) -> dict[Path, str]:
        return self._digests.of({*self._build, *self._other_inputs})

    def _content_of(self, path: Path) -> list[tuple[str, str]]:
        return [(str(file.relative_to(path)), digest) for file, digest in self._digests.of([path]).items()]

    def is_known_to_run_the_same(self, other: SideIdentity) -> bool:
        """Return whether a side with equal files can't load, from another place, anything that differs."""
        if len(self._nameless) != len(other._nameless):
            return False
        return all(run_the_same(*both) for both in set(zip(self._nameless, other._nameless, strict=True)))

    @property
    def places(self) -> list[str]:
        """The paths of the files and folders that count only by their content."""
        return list(map(str, self._nameless))

    def _add_program(self, program: Path | None) -> None:
        if program is not None:
            self._nameless.append(program)
            self._add_code([program])

    def _add_code(self, files: Iterable[Path]) -> None:
        for file in files:
            self._build += [file] if file in self._followed else program_files(file)
            self._followed.add(file)

    def _read_launch(self, spec: LaunchSpec) -> None:
        self.variables = dict(spec.variables)
        if spec.kind is LaunchKind.CONFMAN:
            self._build.append(spec.source)
        elif spec.kind is LaunchKind.ETCD:
            self._add_program(spec.source)
        else:
            self._read_launch_file(spec, spec.source.parent)

    def _read_launch_file(self, spec: LaunchSpec, here: Path) -> None:
        self._other_inputs.append(spec.source)
        said = {item.name: getattr(spec, item.name) for item in fields(spec) if item.name not in _NOT_IN_LAUNCH_HASH}
        nodes = _sample_nodes(spec, self.settings.demo_nodes)
        for name in _COMMAND_FIELDS:
            if words := said.get(name):
                said[name] = self._read_command(words, nodes, here)
        texts = (*nodes[0].variables.values(), *map(nodes[0].text, spec.files.values()))
        self._add_code(code_named_in("\n".join(texts), here))
        plugin = [Path(unquote(spec.system.partition("?")[0]))] if is_file(spec.system) else []
        self._other_inputs += plugin
        said["system"] = list(self._digests.of(plugin).values()) or spec.system
        # what else the folder holds is unknown, so launch files in two folders may mean different things
        self.launch_file = short_hash(repr(said).replace(_HERE, str(here)))
        for name, value in spec.env.items():
            if value.startswith(_HERE):
                self._without_path(value, here)
            self.variables.setdefault(name, value.replace(_HERE, str(here)))

    def _read_command(self, words: Sequence[str], nodes: Sequence[Placeholders], here: Path) -> list[str]:
        """Add what a command runs on any node to the build; return its words without the names of those files."""
        commands = [node.command(words) for node in nodes]
        programs = [find_program(command.words[0], here, command.variables.get("PATH")) for command in commands]
        for program in programs if len(set(programs)) > 1 else programs[:1]:
            self._add_program(program)
        program_at = program_position(words)
        said = ["" if at == program_at else self._without_path(word, here) for at, word in enumerate(words)]
        if not all(programs):
            said[program_at] = f"{_HERE}/{words[program_at]}" if os.sep in words[program_at] else words[program_at]
        texts = (text for command in commands for text in (*command.words[1:], *command.variables.values()))
        named = code_named_in("\n".join(dict.fromkeys(texts)), here)
        self._add_code(file for file in named if file not in self._followed)
        return said

    def _without_path(self, word: str, here: Path) -> str:
        """Add the file, or the folder below ``here``, that a word names to the build; return the word without it."""
        flag, equals, value = word.rpartition("=")
        path = Path(value.replace(_HERE, str(here)))
        if path.is_absolute() and is_input_file(path):
            self._add_program(path)
        elif here in path.parents and ".." not in path.parts and os.path.isdir(path):  # noqa: PTH112 (never raises)
            self._build.append(path)
            self._nameless.append(path)
        else:
            return word
        return flag + equals


def _sample_nodes(spec: LaunchSpec, count: int) -> list[Placeholders]:
    """Return each node's placeholders, with made-up folders and ports."""
    ports = [0] * len(spec.ports)
    nodes = [
        node_values(spec, number=index + 1, nodes=count, folder="{dir}/_", url="http://host:0", ports=ports, secret="")
        for index in range(count)
    ]
    return [placeholders_of(spec, nodes, index) for index in range(count)]


def differences_between(a: SideIdentity, b: SideIdentity, flags: Mapping[str, tuple[str, str]]) -> list[Difference]:
    """Return what differs between the sides. ``flags`` has the two values of a varied flag, as they were typed."""
    found = [
        Difference(kind, "", *both)
        for kind, both in (
            (SideDifferenceKind.PROGRAM, (a.program, b.program)),
            (SideDifferenceKind.LAUNCH_FILE, (a.launch_file, b.launch_file)),
        )
        if both[0] != both[1]
    ]
    for name in sorted({name for name, _ in a.variables.items() ^ b.variables.items()}):
        found.append(Difference(SideDifferenceKind.VARIABLE, name, _shown(a, name), _shown(b, name)))
    for name, typed in flags.items():
        if getattr(a.settings, BY_NAME[name].field) != getattr(b.settings, BY_NAME[name].field):
            found.append(Difference(SideDifferenceKind.PARAMETER, name, *typed))
    return found


def _shown(side: SideIdentity, variable: str) -> str | None:
    return shown_variable(variable, side.variables[variable]) if variable in side.variables else None


def fingerprints_of(a: SideIdentity, b: SideIdentity, differences: list[Difference]) -> Iterator[str]:
    """Yield the fingerprint of A and of B, which are equal only if the sides are known to be the same. No secret's
    value goes into them, since a weak one could be guessed from its hash."""
    do_places_count = not differences and not a.is_known_to_run_the_same(b)
    for name, side in zip(SIDES, (a, b), strict=True):
        variables = sorted((variable, _shown(side, variable)) for variable in side.variables)
        own = [
            (one.name, name if one.a == one.b else one.a if side is a else one.b)
            for one in differences
            if one.kind is SideDifferenceKind.PARAMETER or one.a == one.b
        ]
        yield short_hash((side.program, side.launch_file, variables, own, side.places if do_places_count else []))
