"""Runs Locust's `MasterRunner` on this program's encrypted socket, with a filter for incoming messages."""

from __future__ import annotations

import logging
import socket
from collections.abc import Callable, Iterable
from typing import Any, Protocol

from locust.exception import RPCError
from locust.runners import MasterRunner

from confman_tui.load.locust_support import locust_hacks
from confman_tui.load.workers.plan import WorkerError
from confman_tui.load.workers.protocol.sockets import MasterSocket

log = logging.getLogger(__name__)


class MessageHandler(Protocol):
    """Sees the master's incoming messages before Locust does."""

    def on_message(self, client_id: str, msg: Any) -> bool:
        """Handle a message; return False to leave it to Locust."""

    def has_joined(self, client_id: str) -> bool: ...

    def on_invalid(self, client_id: str | None, why: str) -> None: ...

    def on_refused(self) -> None:
        """Handle a connection that was rejected, usually because it lacks the workers' token."""


class _MasterRunner(MasterRunner):
    def __init__(self, environment: Any, host: str, port: int, token: str, handler: MessageHandler) -> None:
        self._handler = handler
        self._make_socket: Callable[[str, int], MasterSocket] = lambda at, port: MasterSocket(
            at, port, token, handler.on_refused, handler.on_invalid, handler.has_joined
        )
        with locust_hacks.replaced_sockets(server=self._make_socket):
            super().__init__(environment, host, port)

    def reset_connection(self) -> None:
        with locust_hacks.replaced_sockets(server=self._make_socket):
            super().reset_connection()

    def handle_message(self, client_id: str, msg: Any) -> None:
        try:
            if not self._handler.on_message(client_id, msg):
                super().handle_message(client_id, msg)
        except Exception as error:
            log.exception("a message of kind %r from %r was left out", msg.type, client_id)
            self._handler.on_invalid(client_id, f"'{msg.type}' can't be taken: {type(error).__name__}")


def start_master_runner(environment: Any, host: str, port: int, token: str, handler: MessageHandler) -> Any:
    """Return a `MasterRunner` that listens for workers with the token. Raises WorkerError if it can't listen."""
    try:
        if host != "*":
            socket.getaddrinfo(host, port, proto=socket.IPPROTO_TCP)
        return _MasterRunner(environment, host, port, token, handler)
    except OSError as error:
        reason = error.strerror or str(error)
    except (RPCError, SystemExit) as error:
        # Locust ends the whole program when the port is taken, unless the error has a certain text
        taken = isinstance(error, SystemExit) or "in use" in str(error)
        reason = "the port is taken" if taken else str(error).removeprefix("Socket bind failure: ")
    raise WorkerError(f"can't listen for workers on {host}:{port}: {reason}")


def in_dispatch_order(client_ids: Iterable[str]) -> list[str]:
    """Sort worker IDs in the order in which Locust's dispatcher assigns users: round-robin over the machines."""
    of_host: dict[str, int] = {}
    order: dict[str, tuple[int, str]] = {}
    for client_id in sorted(client_ids):
        host = client_id.split("_")[0]
        order[client_id] = (of_host.get(host, 0), client_id)
        of_host[host] = of_host.get(host, 0) + 1
    return sorted(order, key=lambda client_id: order[client_id])
