"""The entry point of ``confman-tui`` and ``python -m confman_tui``."""

import os
from typing import NoReturn

from confman_tui.core import signals

FOR_OTHERS = ("LOCUST_", "GEVENT_", "PROMETHEUS_MULTIPROC_DIR", "WEB_CONCURRENCY", "SSLKEYLOGFILE")
"""Beginnings of variables that were set for other programs, but that libraries of this one would obey."""


def main() -> NoReturn:
    """Run the program and end it. Signal handlers are installed before the slow imports."""
    signals.stand()
    for name in [name for name in os.environ if name.startswith(FOR_OTHERS)]:
        del os.environ[name]
    from confman_tui.cli import main as run

    try:
        code = run()
    except SystemExit as asked:  # of --help and --version
        code = asked.code if isinstance(asked.code, int) else 0
    signals.end(code)


if __name__ == "__main__":
    main()
