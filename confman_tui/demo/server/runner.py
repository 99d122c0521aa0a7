"""Runs a demo node: locks its folder, then serves Raft, HTTP and its parent process's fault commands in one loop."""

import asyncio
import contextlib
import errno
import fcntl
import gc
import logging
import os
import signal
import socket
import time
from collections.abc import Generator
from pathlib import Path
from urllib.parse import urlsplit

from uvicorn.config import Config
from uvicorn.server import Server

from confman_tui.core import event_loop
from confman_tui.core.child_process.inside import EXIT_ORPHANED, STDIN
from confman_tui.core.child_process.pipes import MessagePipe
from confman_tui.core.machine.disk import DamagedError
from confman_tui.core.supervision import add_supervisor, take_unexpected
from confman_tui.demo.node_contract import NodeCommand, NodeOptions
from confman_tui.demo.raft.node import RaftNode
from confman_tui.demo.server.api import Api
from confman_tui.demo.storage.store import Store
from confman_tui.launch.exit_codes import EXIT_DAMAGED, EXIT_DISK, EXIT_FOLDER_TAKEN, EXIT_PORT_TAKEN

log = logging.getLogger(__name__)

LISTEN_BACKLOG = 2048
KEEP_ALIVE_S = 130
"""The HTTP keep-alive timeout: the default of Kestrel, Confman's web server."""
FOLDER_WAIT_S = 2.0
"""How long to wait for the lock on the node's folder, which the node's previous process may still hold."""


class _Server(Server):
    """A uvicorn server that exits without waiting for connections, since acknowledged writes are already stored."""

    @contextlib.contextmanager
    def capture_signals(self) -> Generator[None]:
        yield

    def exit_now(self) -> None:
        self.should_exit = self.force_exit = True


def run(options: NodeOptions) -> int:
    """Serve until SIGTERM, and return the exit code. The working directory must be the node's folder."""
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(name)s: %(message)s")
    # PySyncObj would warn on each tick while a snapshot can't be written, which `Snapshots` already logs.
    logging.getLogger("pysyncobj").setLevel(logging.ERROR)
    lock = os.open("lock", os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
    if not _acquire_folder_lock(lock):
        log.error("another process uses this folder")
        return EXIT_FOLDER_TAKEN
    try:
        listening = _listen(options.nodes[options.name])
    except OSError as error:
        log.error("can't listen on %s: %s", options.nodes[options.name], error.strerror)
        return EXIT_PORT_TAKEN if error.errno == errno.EADDRINUSE else 1
    add_supervisor(_log_unexpected_errors)
    return event_loop.run(_serve(options, listening))


def _log_unexpected_errors() -> None:
    """A node is the system under test, so its errors go to its log."""
    for error in take_unexpected():
        log.error("a task or callback failed", exc_info=error)


def _acquire_folder_lock(fd: int) -> bool:
    deadline = time.monotonic() + FOLDER_WAIT_S
    while True:
        try:
            fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError:
            if time.monotonic() > deadline:
                return False
            time.sleep(0.02)
        else:
            return True


def _listen(url: str) -> socket.socket:
    parts = urlsplit(url)
    listening = socket.socket(socket.AF_INET, socket.SOCK_STREAM)
    listening.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    try:
        listening.bind((parts.hostname, parts.port))
        # Two programs may have bound the port at once; only one can listen.
        listening.listen(LISTEN_BACKLOG)
    except OSError:
        listening.close()
        raise
    return listening


async def _serve(options: NodeOptions, listening_socket: socket.socket) -> int:
    store = Store()
    try:
        raft = RaftNode(options, store)
    except DamagedError as error:
        log.error("%s", error)
        return EXIT_DAMAGED
    except OSError as error:
        log.error("what this node stores can't be used: %s: %s", error.filename or Path.cwd(), error.strerror)
        return EXIT_DISK
    await raft.open()
    config = Config(
        Api(raft, store, options.nodes),
        http="httptools",
        workers=1,  # otherwise a variable meant for other servers (WEB_CONCURRENCY) counts
        ws="none",
        lifespan="off",
        log_config=None,
        log_level="warning",
        access_log=False,
        proxy_headers=False,
        server_header=False,
        headers=[("Server", "Kestrel")],
        timeout_keep_alive=KEEP_ALIVE_S,
        backlog=LISTEN_BACKLOG,
    )
    server = _Server(config)
    loop = asyncio.get_running_loop()
    loop.add_signal_handler(signal.SIGTERM, server.exit_now)

    MessagePipe(loop, STDIN, None, NodeCommand, raft.apply_fault, _exit_because_parent_ended)
    # Objects loaded by now stay for good, so exclude them from garbage collection.
    gc.collect()
    gc.freeze()
    log.info("%s serves %s", options.name, options.nodes[options.name])
    await server.serve(sockets=[listening_socket])
    raft.close()
    return 0


def _exit_because_parent_ended() -> None:
    log.error("the program that started this node has ended")
    os._exit(EXIT_ORPHANED)
