"""Keeps the released names of modules, classes and functions importable after they have moved or been renamed.

The table is ``moved.txt``. Every process reads it, so a module's members stay unparsed until it is imported.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Sequence
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from operator import attrgetter
from types import ModuleType

_PACKAGE = "confman_tui."
MOVED: dict[str, str] = {}
"""Maps old module names to current ones; the modules of a package move with the package."""
_RENAMED: dict[str, str] = {}
"""Maps a current module to the table's lines about its members."""


def _read_table() -> None:
    path = os.path.join(os.path.dirname(__file__), "moved.txt")  # noqa: PTH118, PTH120 - pathlib is slow to import
    with open(path, encoding="utf-8") as file:  # noqa: PTH123
        _comment, *entries = file.read().split("\n\n")
    for entry in entries:
        heading, _, members = entry.partition("\n")
        old, _, new = heading.partition(" -> ")
        current = _PACKAGE + (new or old)
        if new:
            MOVED[_PACKAGE + old] = current
        if members:
            _RENAMED[current] = members + "\n" + _RENAMED.get(current, "")


def _renames_in(module: str) -> Iterator[tuple[str, str]]:
    """Yield (old name, current name) for each renamed member and method."""
    for line in _RENAMED[module].splitlines():
        old, arrow, new = line.strip().partition(" -> ")
        if arrow:
            yield old, new


def _current_member_name(module: str, member: str) -> str | None:
    if member == "__path__":  # Python asks for it at every `from module import name`
        return None
    return dict(_renames_in(module)).get(member)


def _current_module_name(module: str) -> str:
    prefix = module
    while prefix and prefix not in MOVED:
        prefix = prefix.rpartition(".")[0]
    return _current_module_name(MOVED[prefix] + module[len(prefix) :]) if prefix else module


class MovedModules:
    """A `sys.meta_path` finder and loader that imports an old module name as the same object as the current name."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if _current_module_name(name) != name:
            return ModuleSpec(name, self)  # type: ignore[arg-type]
        if name in _RENAMED and (spec := PathFinder.find_spec(name, path)) and type(spec.loader) is SourceFileLoader:
            spec.loader = _OldMembersLoader(name, spec.loader.path)
            return spec
        return None

    def create_module(self, spec: ModuleSpec) -> None:
        """Return None, so that Python creates a default module; `exec_module` replaces it."""

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = import_module(_current_module_name(module.__name__))


class _OldMembersLoader(SourceFileLoader):
    """Gives a module a ``__getattr__`` that finds its classes and functions under their old names, and gives its
    classes the old names of their methods."""

    def exec_module(self, module: ModuleType) -> None:
        def find(old: str) -> object:
            if (new := _current_member_name(self.name, old)) is None:
                raise AttributeError(f"module {self.name!r} has no attribute {old!r}", name=old, obj=module)
            home, _, name = new.rpartition(".")
            return getattr(import_module(_PACKAGE + home) if home else module, name)

        vars(module)["__getattr__"] = find
        super().exec_module(module)
        for old, new in _renames_in(self.name):
            class_name, dot, method = old.partition(".")
            if dot:
                # A property, unlike a second name for the function, also finds the method of a subclass.
                setattr(getattr(module, class_name), method, property(attrgetter(new)))


_read_table()
