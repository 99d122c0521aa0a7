"""The entry point of ``confman-tui`` and ``python -m confman_tui``."""

import os
from typing import NoReturn

from confman_tui.core import signals
from confman_tui.core.foreign_variables import clean_environment
from confman_tui.core.secret_variables import SECRET_VARIABLES


def main() -> NoReturn:
    """Run the program and end it. Signal handlers are installed before the slow imports."""
    signals.stand()
    clean_environment()
    for name in SECRET_VARIABLES:
        os.unsetenv(name)  # they stay in os.environ for the settings, but what a library starts does not inherit them
    from confman_tui.cli import main as run

    try:
        code = run()
    except SystemExit as asked:  # of --help and --version
        code = asked.code if isinstance(asked.code, int) else 0
    signals.end(code)


if __name__ == "__main__":
    main()
