"""Keeps the old names of modules importable that a release's manual named, and that have moved since."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.machinery import ModuleSpec
from types import ModuleType

MOVED = {
    "confman_tui.cluster.faults": "confman_tui.faults",
    "confman_tui.cluster.light_transport": "confman_tui.clients.light_transport",
    "confman_tui.cluster.observer": "confman_tui.observer",
    "confman_tui.session.cpu_monitor": "confman_tui.session.monitors.cpu_monitor",
}
"""The present name by the old one; the modules of a package move with it."""


def _present_name(name: str) -> str | None:
    return next((new + name[len(old) :] for old, new in MOVED.items() if f"{name}.".startswith(f"{old}.")), None)


class MovedModules:
    """A finder and loader for `sys.meta_path`. Both names give the same module, so its classes exist only once."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        """A spec if this is an old name."""
        return ModuleSpec(name, self) if _present_name(name) else None  # type: ignore[arg-type]

    def create_module(self, spec: ModuleSpec) -> None:
        """The default module will do, since it is replaced."""

    def exec_module(self, module: ModuleType) -> None:
        """Put the present module in its place."""
        sys.modules[module.__name__] = import_module(_present_name(module.__name__) or "")
