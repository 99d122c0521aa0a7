"""The entry point of ``confman-tui`` and ``python -m confman_tui``."""

import os
from typing import NoReturn

from confman_tui.core import signals

FOR_OTHERS = (
    *("LOCUST_", "GEVENT_", "PROMETHEUS_MULTIPROC_DIR", "WEB_CONCURRENCY", "SSLKEYLOGFILE"),
    *("TEXTUAL_PRESS", "TEXTUAL_SCREENSHOT", "TEXTUAL_DRIVER", "TEXTUAL_THEME", "TEXTUAL_SHOW_RETURN"),
)
"""Beginnings of variables that were set for other programs, but that libraries of this one would obey."""
ONE_LINE = ("HOME", "XDG_", "TMPDIR", "SSL_CERT_", "GITHUB_STEP_SUMMARY", "TERM", "NO_COLOR", "ETCDCTL_", "CONSUL_")
"""Beginnings of variables whose trailing carriage return, from a file with Windows line endings, is dropped."""


def main() -> NoReturn:
    """Run the program and end it. Signal handlers are installed before the slow imports."""
    signals.stand()
    for name, value in list(os.environ.items()):
        if name.startswith(FOR_OTHERS):
            del os.environ[name]
        elif name.startswith(ONE_LINE):
            os.environ[name] = value.rstrip("\r\n")
    from confman_tui.cli import main as run

    try:
        code = run()
    except SystemExit as asked:  # of --help and --version
        code = asked.code if isinstance(asked.code, int) else 0
    signals.end(code)


if __name__ == "__main__":
    main()
