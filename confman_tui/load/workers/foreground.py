"""``confman-tui worker``: generates load for a benchmark on another machine until its master ends."""

import contextlib
import os
import socket
import sys

from confman_tui import __version__
from confman_tui.clients.addresses import parse_nodes
from confman_tui.clients.tls import TlsOptions
from confman_tui.core import errors, signals
from confman_tui.load.locust_support.locust_setup import LogCapture, prepare_locust
from confman_tui.load.workers.plan import NoMasterError, WorkerConfig
from confman_tui.settings import Settings
from confman_tui.settings.values import format_host_port
from confman_tui.settings.worker_token import TOKEN_VARIABLE
from confman_tui.systems.interface import Account


def run_worker(settings: Settings) -> int:
    """Join the master, generate its load, report on stderr, and return the exit code. Main thread only (signals).
    Raises UsageError if the token is missing, or ``--nodes`` is malformed or lacks a node that the master targets, and
    ClusterError if this machine does not trust a node's certificate."""
    assert settings.master is not None
    host, port = settings.master
    if settings.worker_token is None:
        raise errors.UsageError(
            f"a worker needs {TOKEN_VARIABLE}: copy it from the join command that the master prints, or set it on both"
        )
    nodes = parse_nodes(settings.nodes) if settings.nodes is not None else ()
    prepare_locust()
    LogCapture(None).install()
    from confman_tui.load.workers.worker import serve_master

    name = f"{socket.gethostname()}-{os.getpid()}"
    _print_status(f"confman-tui {__version__}: worker {name}; looking for the master at {format_host_port(host, port)}")
    if settings.insecure:
        _print_status("--insecure: certificates of nodes are not checked, so a man in the middle can read the API key")
    try:
        reason = serve_master(
            WorkerConfig(
                host,
                port,
                name=name,
                wait_s=settings.wait_s,
                token=settings.worker_token,
                nodes=nodes,
                api_key=settings.api_key,
                account=Account.of(settings.user, settings.password),
                tls=TlsOptions.of(settings),
                system=settings.system,
            ),
            _print_status,
        )
    except NoMasterError as error:
        _print_status(f"confman-tui: {error}")
        return error.exit_code
    finally:
        signals.install_exit_handlers()  # gevent resets signals to the system's default, not to the previous handlers
    _print_status(f"worker ends: {reason}")
    return errors.EXIT_OK


def _print_status(text: str) -> None:
    with contextlib.suppress(OSError, ValueError):
        sys.stderr.write(text + "\n")
        sys.stderr.flush()
