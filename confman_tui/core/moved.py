"""Keeps the released names of modules, classes and functions importable after they have moved or been renamed."""

from __future__ import annotations

import re
import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import ModuleType

_PACKAGE = "confman_tui."
MOVED: dict[str, str] = {}
"""The present name of a module by its old one; the modules of a package move with it."""
_RENAMED: dict[str, dict[str, str]] = {}
"""For each present module, the present names of its classes and functions by their old ones."""


def _read_table() -> None:
    for row in _TABLE.replace("\n  ", " ").strip().splitlines():
        modules, _, members = row.partition(": ")
        old, _, new = modules.partition(" > ")
        if new:
            MOVED[_PACKAGE + old] = _PACKAGE + new
        if members:
            _RENAMED.setdefault(_PACKAGE + (new or old), {}).update(re.findall(r"(\w+)>(\S+)", members))


def _present_name(module: str) -> str:
    prefix = module
    while prefix and prefix not in MOVED:
        prefix = prefix.rpartition(".")[0]
    return _present_name(MOVED[prefix] + module[len(prefix) :]) if prefix else module


class MovedModules:
    """A finder and loader for `sys.meta_path`. Both names give the same module, so its classes exist only once."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if _present_name(name) != name:
            return ModuleSpec(name, self)  # type: ignore[arg-type]
        if name in _RENAMED and (spec := PathFinder.find_spec(name, path)) and type(spec.loader) is SourceFileLoader:
            spec.loader = _OldMembersLoader(name, spec.loader.path)
            return spec
        return None

    def create_module(self, spec: ModuleSpec) -> None:
        """Accept the default module, since `exec_module` replaces it."""

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = import_module(_present_name(module.__name__))


class _OldMembersLoader(SourceFileLoader):
    """Gives a module a ``__getattr__`` that finds its classes and functions under their old names."""

    def exec_module(self, module: ModuleType) -> None:
        def find(old: str) -> object:
            if (new := _RENAMED[self.name].get(old)) is None:
                raise AttributeError(f"module {self.name!r} has no attribute {old!r}", name=old, obj=module)
            home, _, name = new.rpartition(".")
            return getattr(import_module(_PACKAGE + home) if home else module, name)

        vars(module)["__getattr__"] = find
        super().exec_module(module)


# A row is "old.module > new.module: OldName>NewName old_name>other.module.new_name"; indented lines continue it.
_TABLE = """
cluster.faults > faults
cluster.light_transport > clients.light_transport
cluster.observer > observer
session.cpu_monitor > session.monitors.cpu_monitor
"""
_read_table()
