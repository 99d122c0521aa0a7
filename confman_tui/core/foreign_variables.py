"""Cleans the environment of variables meant for other programs, and of Windows line endings."""

import os

from confman_tui.core.secret_variables import SECRET_VARIABLES

FOR_OTHERS = (
    *("LOCUST_", "GEVENT_", "PROMETHEUS_MULTIPROC_DIR", "WEB_CONCURRENCY", "SSLKEYLOGFILE"),
    *("TEXTUAL_PRESS", "TEXTUAL_SCREENSHOT", "TEXTUAL_DRIVER", "TEXTUAL_THEME", "TEXTUAL_SHOW_RETURN"),
)
"""Variables that were set for other programs, but that our libraries would obey."""
ONE_LINE = ("HOME", "XDG_", "TMPDIR", "SSL_CERT_", "GITHUB_STEP_SUMMARY", "TERM", "NO_COLOR", "ETCDCTL_", "CONSUL_")
"""Variables whose trailing carriage return, from a file with Windows line endings, is dropped."""


def clean_environment() -> None:
    """Remove foreign variables and strip line endings. Call this before importing libraries that read them."""
    for name, value in list(os.environ.items()):
        if name.startswith(FOR_OTHERS):
            del os.environ[name]
        elif name.startswith(ONE_LINE):
            os.environ[name] = value.rstrip("\r\n")
    for name in SECRET_VARIABLES:
        os.unsetenv(name)  # they stay in os.environ for the settings, but what a library starts does not inherit them
