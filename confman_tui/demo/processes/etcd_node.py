"""Runs etcd as a node that ends with the program: the parent-death signal survives ``exec``.

Arguments: the node's folder, etcd's executable, and etcd's own arguments.
"""

from __future__ import annotations

import os

from confman_tui.core.child_process.inside import end_with_program

_ARCH_VARIABLE = "ETCD_UNSUPPORTED_ARCH"
"""Without this variable, etcd refuses to start on some machines."""


def main() -> None:
    folder, program, *arguments = end_with_program()
    os.chdir(folder)
    # Variables are meant for another etcd, and some keep it from starting with these arguments.
    environment = {
        name: value for name, value in os.environ.items() if not name.startswith("ETCD_") or name == _ARCH_VARIABLE
    }
    os.execve(program, [program, *arguments], environment)


if __name__ == "__main__":
    main()
