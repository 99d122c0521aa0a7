"""Runs a launched node's program so that it ends with ours: the parent-death signal survives ``exec``. The `Program`
comes through standard input, because its variables may hold secrets."""

import errno
import os
import signal
import sys

import msgspec

from confman_tui.core.child_process.inside import EXIT_ORPHANED, STDIN, allow_many_open_files, end_with_program
from confman_tui.core.child_process.pipes import receive


class Program(msgspec.Struct, frozen=True):
    """What to run. All are bytes, because paths and variables need not be UTF-8."""

    folder: bytes
    words: list[bytes]
    environment: dict[bytes, bytes]


def main() -> None:
    end_with_program()
    allow_many_open_files()
    try:
        program = receive(STDIN, Program)
    except EOFError:
        raise SystemExit(EXIT_ORPHANED) from None
    for number in (signal.SIGPIPE, signal.SIGXFSZ):  # Python ignores them, and that would be inherited
        signal.signal(number, signal.SIG_DFL)
    try:
        os.chdir(program.folder)
        os.execve(program.words[0], program.words, program.environment)
    except OSError as error:
        advice = "; a script needs a first line such as #!/bin/sh" if error.errno == errno.ENOEXEC else ""
        sys.exit(f"error: {os.fsdecode(program.words[0])} can't be run: {error.strerror}{advice}")


if __name__ == "__main__":
    main()
