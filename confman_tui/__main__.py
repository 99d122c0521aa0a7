"""The entry point of ``confman-tui`` and ``python -m confman_tui``."""

import os
import sys
from typing import NoReturn

if sys.platform == "win32":  # before the imports that fail there
    from confman_tui.core.errors import EXIT_USAGE
    from confman_tui.core.machine.windows import USE_WSL

    sys.stderr.write(f"confman-tui: {USE_WSL}\n")
    sys.exit(EXIT_USAGE)

from confman_tui import __version__
from confman_tui.core import signals
from confman_tui.core.environment import COMPLETION_VARIABLE, clean_environment
from confman_tui.core.importing import collector_paused


def main() -> NoReturn:
    """Run the program and end it. Signal handlers are installed before the slow imports."""
    signals.install_exit_handlers()
    clean_environment()
    if instruction := os.environ.get(COMPLETION_VARIABLE):
        with collector_paused():
            from confman_tui.completion.shells import run_completion

        signals.exit_program(run_completion(instruction))
    if sys.argv[1:] == ["--version"] and _try_to_print_version():
        signals.exit_program(0)
    with collector_paused():
        from confman_tui.cli import main as run

    try:
        code = run()
    except SystemExit as asked:  # of --help and --version
        code = asked.code if isinstance(asked.code, int) else 0
    signals.exit_program(code)


def _try_to_print_version() -> bool:
    """Print the version without the parser, which imports all settings. If that fails, `cli` must deal with it."""
    line = f"confman-tui {__version__}\n".encode()
    try:
        os.write(1, line)
    except OSError:
        return False
    return True


if __name__ == "__main__":
    main()
