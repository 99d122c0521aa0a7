"""The entry point of a demo node's process. Its arguments are the node's name and folder.

Started only by `DemoCluster`. The node reads commands from standard input, and exits when that is closed.
"""

from __future__ import annotations

import os
import sys
from types import ModuleType
from typing import Any, cast

from confman_tui.core.child_process.inside import EXIT_ORPHANED, STDIN, allow_many_open_files, end_with_program
from confman_tui.core.child_process.pipes import receive
from confman_tui.demo.node_contract import NodeOptions


def block_unused_imports() -> None:
    """Stub out uvicorn's command line and `cryptography`, which are unused and would take a fifth of the startup time.
    Call this before importing uvicorn and PySyncObj."""
    # uvicorn's command line brings click and multiprocessing
    command_line = sys.modules["uvicorn.main"] = ModuleType("uvicorn.main")
    for name in ("Server", "main", "run"):
        setattr(command_line, name, None)
    # PySyncObj's encryption, which it treats as optional
    cast(dict[str, Any], sys.modules)["cryptography"] = None


def main() -> None:
    # Before the slow imports, so that the program's death is noticed almost from the beginning.
    _name, folder = end_with_program()
    allow_many_open_files()
    os.chdir(folder)
    try:
        options = receive(STDIN, NodeOptions)
    except EOFError:
        raise SystemExit(EXIT_ORPHANED) from None

    block_unused_imports()
    from confman_tui.demo.server.runner import run

    raise SystemExit(run(options))


if __name__ == "__main__":
    main()
