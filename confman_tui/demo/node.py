"""The entry point of a demo node's process. Its arguments are the node's name and folder.

Started only by `DemoCluster`. The node reads commands from standard input, and exits when that is closed.
"""

import os

from confman_tui.core.child_process.inside import EXIT_ORPHANED, STDIN, allow_many_open_files, end_with_program
from confman_tui.core.child_process.pipes import receive
from confman_tui.core.importing import collector_paused
from confman_tui.demo.node_contract import NodeOptions


def main() -> None:
    # Before the slow imports, so that the program's death is noticed almost from the beginning.
    _name, folder = end_with_program()
    allow_many_open_files()
    os.chdir(folder)
    try:
        options = receive(STDIN, NodeOptions)
    except EOFError:
        raise SystemExit(EXIT_ORPHANED) from None

    with collector_paused():
        from confman_tui.demo.server.runner import run

    raise SystemExit(run(options))


if __name__ == "__main__":
    main()
