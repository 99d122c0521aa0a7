"""Cleans the environment of credentials, of variables meant for other programs, and of Windows line endings."""

import os
from collections.abc import Mapping

SECRET_VARIABLES = (
    "CONFMAN_BENCH_LOCUST_ARGS",
    *("CONFMAN_BENCH_API_KEY", "CONFMAN_BENCH_PASSWORD", "CONFMAN_BENCH_WORKER_TOKEN", "BENCH_API_KEY"),
    *("ETCDCTL_PASSWORD", "ETCDCTL_USER", "ETCDCTL_AUTH_JWT_TOKEN", "CONSUL_HTTP_TOKEN", "CONSUL_HTTP_AUTH"),
    "VAULT_TOKEN",
)
"""The variables that hold credentials; no child process gets them. ``ETCDCTL_USER`` and ``CONSUL_HTTP_AUTH`` are
included because their value may be ``name:password``."""
COMPLETION_VARIABLE = "_CONFMAN_TUI_COMPLETE"
"""Asks for shell completion instead of a command, by click's convention."""
FOREIGN_PREFIXES = (
    *("LOCUST_", "GEVENT_", "PROMETHEUS_MULTIPROC_DIR", "WEB_CONCURRENCY", "SSLKEYLOGFILE"),
    *("TEXTUAL_PRESS", "TEXTUAL_SCREENSHOT", "TEXTUAL_DRIVER", "TEXTUAL_THEME", "TEXTUAL_SHOW_RETURN"),
)
"""Name prefixes of variables that were set for other programs, but that our libraries would obey."""
SINGLE_LINE_PREFIXES = (
    *("HOME", "XDG_", "TMPDIR", "SSL_CERT_", "GITHUB_STEP_SUMMARY"),
    *("TERM", "NO_COLOR", "ETCDCTL_", "CONSUL_", "VAULT_"),
)
"""Name prefixes of variables whose trailing carriage return, from a file with Windows line endings, is dropped."""
_set_aside: dict[str, str] = {}
"""The user's variables that are not in ``os.environ``."""


def clean_environment() -> None:
    """Remove other programs' variables and strip line endings. Call this before libraries read the environment."""
    for name, value in list(os.environ.items()):
        if name.startswith(FOREIGN_PREFIXES):
            _set_aside[name] = os.environ.pop(name)
        elif name.startswith(SINGLE_LINE_PREFIXES):
            os.environ[name] = value.rstrip("\r\n")
    stop_exporting_secrets()


def stop_exporting_secrets() -> None:
    """Keep the credentials in ``os.environ``, but not in what a process that is started without ``env`` inherits."""
    for name in SECRET_VARIABLES:
        os.unsetenv(name)


def user_environment() -> dict[str, str]:
    """Return all variables that the user has set, for a locustfile, including those that were removed."""
    return {**os.environ, **_set_aside}


def use_user_environment(variables: Mapping[str, str]) -> None:
    """Tell `user_environment` the variables that this process, as a child, did not inherit."""
    _set_aside.clear()
    _set_aside.update(variables)
