"""Identifies a side of an experiment by what it runs, whatever its files are called and wherever they are.

A user who compares two builds must learn whether they differ at all, and in what. So each side gets a `SideIdentity`
with three parts:

- ``program``: a hash of the contents of its *build*, the files that hold the nodes' code;
- ``launch_file``: a hash of what its launch file says, with the paths of those files taken out;
- ``variables``: the environment variables that its nodes get.

Example: two launch files in one folder run ``./old/server --port {port}`` and ``./new/server --port {port}``. Both are
reduced to ``--port {port}``, so they are the same launch file, and only the programs' contents can differ.

`differences_between` compares two identities, and `fingerprints_of` sums each up in one short hash.
"""

import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import fields
from pathlib import Path
from urllib.parse import unquote

from confman_tui import __version__
from confman_tui.core.text.secret_forms import shown_variable
from confman_tui.features.ab.model import SIDES, Difference, SideDifferenceKind
from confman_tui.features.ab.sameness import run_the_same
from confman_tui.observer.builds.files import (
    FileDigests,
    code_named_in,
    find_program,
    is_input_file,
    program_files,
    short_hash,
)
from confman_tui.settings import Settings
from confman_tui.settings.options import BY_NAME
from confman_tui.systems import ETCD
from confman_tui.systems.launch import LaunchKind, LaunchSpec
from confman_tui.systems.placeholders import Placeholders, node_values, placeholders_of, program_position
from confman_tui.systems.registry import is_file

_HERE = "{here}"
"""The placeholder for the launch file's folder."""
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
        self._places: list[Path] = []
        """The parts of the build that the launch names directly. Their contents are hashed, but not their paths."""
        self._followed: set[Path] = set()
        """The programs and scripts that were searched for further files that they use."""
        self._other_inputs = [
            Path(path) for scenario in settings.locustfile_scenarios for path in scenario.workload.locustfiles
        ]
        """The files that are no part of the build, but must not change during the experiment either."""

        if settings.launch_spec is not None:
            self._read_launch(settings.launch_spec)
        elif settings.system == ETCD.facts.name:
            etcd = str(settings.etcd.absolute()) if settings.etcd else "etcd"
            self._add_program(find_program(etcd, Path()))
        self._digests_at_start = self._read_digests()

        hash_by_path = {path: short_hash(self._content_of(path)) for path in set(self._build)}
        hashes = [hash_by_path[path] for path in self._build]
        self.program = short_hash(hashes or __version__)
        """A hash of the build's contents or, for our own demo cluster, of our version."""

    def changed_file(self) -> Path | None:
        """Return a file that was changed, added or removed since the experiment was planned."""
        unequal_entries = self._read_digests().items() ^ self._digests_at_start.items()
        return min((path for path, _ in unequal_entries), default=None)

    def _read_digests(self) -> dict[Path, str]:
        return self._digests.of({*self._build, *self._other_inputs})

    def _content_of(self, path: Path) -> list[tuple[str, str]]:
        """Return (path below ``path``, digest) for each file in a folder, or for a single file."""
        return [(str(file.relative_to(path)), digest) for file, digest in self._digests.of([path]).items()]

    def is_known_to_run_the_same(self, other: SideIdentity) -> bool:
        """Return whether a side with equal files can't load, from another place, anything that differs."""
        if len(self._places) != len(other._places):
            return False
        counterparts = set(zip(self._places, other._places, strict=True))
        return all(run_the_same(own, others) for own, others in counterparts)

    @property
    def places(self) -> list[str]:
        """The paths of the files and folders that count only by their content."""
        return [str(path) for path in self._places]

    def _add_program(self, program: Path | None) -> None:
        if program is not None:
            self._places.append(program)
            self._add_code(program)

    def _add_code(self, file: Path) -> None:
        """Add a file to the build and, the first time, the files that it uses."""
        if file in self._followed:
            self._build.append(file)
        else:
            self._build += program_files(file)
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
        """Add the files that a launch file names to the build, hash the rest of it, and take its variables."""
        self._other_inputs.append(spec.source)
        hashed_fields = {}
        for field in fields(spec):
            if field.name not in _NOT_IN_LAUNCH_HASH:
                hashed_fields[field.name] = getattr(spec, field.name)

        nodes = _made_up_nodes(spec, self.settings.demo_nodes)
        for name in _COMMAND_FIELDS:
            words = hashed_fields.get(name)
            if words:
                hashed_fields[name] = self._read_command(words, nodes, here)
        self._add_code_named_in_configuration(spec, nodes[0], here)
        hashed_fields["system"] = self._read_system(spec.system)
        # what else the folder holds is unknown, so launch files in two folders may mean different things
        self.launch_file = short_hash(repr(hashed_fields).replace(_HERE, str(here)))

        for name, value in spec.env.items():
            if value.startswith(_HERE):
                self._move_path_to_build(value, here)
            self.variables.setdefault(name, value.replace(_HERE, str(here)))

    def _add_code_named_in_configuration(self, spec: LaunchSpec, node: Placeholders, here: Path) -> None:
        """Add the programs and scripts that are named in a node's variables, or in the files written for it."""
        texts = list(node.variables.values())
        texts += [node.text(template) for template in spec.files.values()]
        for file in code_named_in("\n".join(texts), here):
            self._add_code(file)

    def _read_system(self, system: str) -> str | list[str]:
        """Return what identifies the launch's system: its name or, for a plug-in's file, the file's digest."""
        if not is_file(system):
            return system
        plugin = Path(unquote(system.partition("?")[0]))
        self._other_inputs.append(plugin)
        return list(self._digests.of([plugin]).values()) or system

    def _read_command(self, words: Sequence[str], nodes: Sequence[Placeholders], here: Path) -> list[str]:
        """Add what a command runs on any node to the build; return its words without the names of those files."""
        commands = [node.command(words) for node in nodes]
        programs = [find_program(command.words[0], here, command.variables.get("PATH")) for command in commands]
        all_run_one_program = len(set(programs)) <= 1
        for program in programs[:1] if all_run_one_program else programs:
            self._add_program(program)

        program_index = program_position(words)
        hashed_words = []
        for index, word in enumerate(words):
            if index != program_index:
                hashed_words.append(self._move_path_to_build(word, here))
            elif all(programs):  # they are in the build, where only their content counts
                hashed_words.append("")
            elif os.sep in word:  # a program that was not found has no content, so its name must count
                hashed_words.append(f"{_HERE}/{word}")
            else:
                hashed_words.append(word)

        texts: list[str] = []
        for command in commands:
            texts += command.words[1:]
            texts += command.variables.values()
        for file in code_named_in("\n".join(dict.fromkeys(texts)), here):
            if file not in self._followed:
                self._add_code(file)
        return hashed_words

    def _move_path_to_build(self, word: str, here: Path) -> str:
        """Add the file, or the folder below ``here``, that a word names to the build; return the word without it.

        Example: ``--config={here}/a.toml`` adds that file, and returns ``--config=``.
        """
        flag, equals, value = word.rpartition("=")
        path = Path(value.replace(_HERE, str(here)))
        is_below_here = here in path.parents and ".." not in path.parts
        if path.is_absolute() and is_input_file(path):
            self._add_program(path)
        elif is_below_here and os.path.isdir(path):  # noqa: PTH112 (never raises)
            self._build.append(path)
            self._places.append(path)
        else:
            return word
        return flag + equals


def _made_up_nodes(spec: LaunchSpec, count: int) -> list[Placeholders]:
    """Return each node's placeholders, with made-up folders and ports."""
    ports = [0] * len(spec.ports)
    nodes = [
        node_values(spec, number=index + 1, nodes=count, folder="{dir}/_", url="http://host:0", ports=ports, secret="")
        for index in range(count)
    ]
    return [placeholders_of(spec, nodes, index) for index in range(count)]


def differences_between(a: SideIdentity, b: SideIdentity, flags: Mapping[str, tuple[str, str]]) -> list[Difference]:
    """Return what differs between the sides. ``flags`` has the two values of a varied flag, as they were typed."""
    differences = []
    if a.program != b.program:
        differences.append(Difference(SideDifferenceKind.PROGRAM, "", a.program, b.program))
    if a.launch_file != b.launch_file:
        differences.append(Difference(SideDifferenceKind.LAUNCH_FILE, "", a.launch_file, b.launch_file))
    for name in sorted(a.variables.keys() | b.variables.keys()):
        if a.variables.get(name) != b.variables.get(name):
            differences.append(Difference(SideDifferenceKind.VARIABLE, name, _shown(a, name), _shown(b, name)))
    for name, (typed_for_a, typed_for_b) in flags.items():
        field = BY_NAME[name].field
        if getattr(a.settings, field) != getattr(b.settings, field):
            differences.append(Difference(SideDifferenceKind.PARAMETER, name, typed_for_a, typed_for_b))
    return differences


def _shown(side: SideIdentity, variable: str) -> str | None:
    """Return the variable's value, with a secret hidden; None if the side does not set it."""
    if variable not in side.variables:
        return None
    return shown_variable(variable, side.variables[variable])


def fingerprints_of(a: SideIdentity, b: SideIdentity, differences: list[Difference]) -> Iterator[str]:
    """Yield the fingerprint of A and of B, which are equal only if the sides are known to be the same. No secret's
    value goes into them, since a weak one could be guessed from its hash."""
    # Equal files in two places may load different files from there. Then only the places can tell the sides apart.
    do_places_count = not differences and not a.is_known_to_run_the_same(b)
    for side_name, side in zip(SIDES, (a, b), strict=True):
        variables = sorted((variable, _shown(side, variable)) for variable in side.variables)
        own_values: list[tuple[str, str | None]] = []
        for difference in differences:
            if difference.a == difference.b:
                # two secrets differ, but look alike once hidden: the side's name stands in for the value
                own_values.append((difference.name, side_name))
            elif difference.kind is SideDifferenceKind.PARAMETER:
                own_values.append((difference.name, difference.a if side is a else difference.b))
        places = side.places if do_places_count else []
        yield short_hash((side.program, side.launch_file, variables, own_values, places))
