"""Cleans the environment of credentials, of variables meant for other programs, and of Windows line endings."""

import os

SECRET_VARIABLES = (
    *("CONFMAN_BENCH_API_KEY", "CONFMAN_BENCH_PASSWORD", "CONFMAN_BENCH_WORKER_TOKEN", "BENCH_API_KEY"),
    *("ETCDCTL_PASSWORD", "ETCDCTL_USER", "ETCDCTL_AUTH_JWT_TOKEN", "CONSUL_HTTP_TOKEN", "CONSUL_HTTP_AUTH"),
    "VAULT_TOKEN",
)
"""The variables that hold credentials; no child process gets them. ``ETCDCTL_USER`` and ``CONSUL_HTTP_AUTH`` are
included because their value may be ``name:password``."""
FOREIGN_PREFIXES = (
    *("LOCUST_", "GEVENT_", "PROMETHEUS_MULTIPROC_DIR", "WEB_CONCURRENCY", "SSLKEYLOGFILE"),
    *("TEXTUAL_PRESS", "TEXTUAL_SCREENSHOT", "TEXTUAL_DRIVER", "TEXTUAL_THEME", "TEXTUAL_SHOW_RETURN"),
)
"""Name prefixes of variables that were set for other programs, but that our libraries would obey."""
SINGLE_LINE_PREFIXES = (
    *("HOME", "XDG_", "TMPDIR", "SSL_CERT_", "GITHUB_STEP_SUMMARY"),
    *("TERM", "NO_COLOR", "ETCDCTL_", "CONSUL_"),
)
"""Name prefixes of variables whose trailing carriage return, from a file with Windows line endings, is dropped."""


def clean_environment() -> None:
    """Remove other programs' variables and strip line endings. Call this before libraries read the environment."""
    for name, value in list(os.environ.items()):
        if name.startswith(FOREIGN_PREFIXES):
            del os.environ[name]
        elif name.startswith(SINGLE_LINE_PREFIXES):
            os.environ[name] = value.rstrip("\r\n")
    for name in SECRET_VARIABLES:
        os.unsetenv(name)  # they stay in os.environ for the settings, but what a library starts does not inherit them
