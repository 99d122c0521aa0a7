"""Keeps a node from importing unused parts of its libraries, which would take a fifth of its startup time."""

from __future__ import annotations

import sys
from types import ModuleType
from typing import Any, cast


def block_unused_imports() -> None:
    """Stub out uvicorn's command line and `cryptography`. Call this before importing uvicorn and PySyncObj."""
    # uvicorn's command line brings click and multiprocessing
    command_line = sys.modules["uvicorn.main"] = ModuleType("uvicorn.main")
    for name in ("Server", "main", "run"):
        setattr(command_line, name, None)
    # PySyncObj's encryption, which it treats as optional
    cast(dict[str, Any], sys.modules)["cryptography"] = None
