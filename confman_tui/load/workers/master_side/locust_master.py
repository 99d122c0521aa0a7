"""Runs Locust's `MasterRunner` on this program's encrypted socket, with a filter for incoming messages."""

import logging
import socket
from collections.abc import Callable, Iterable
from typing import Any

from locust.runners import MasterRunner

from confman_tui.load.locust_support import locust_hacks
from confman_tui.load.workers.master_side.intake import Intake
from confman_tui.load.workers.plan import WorkerError
from confman_tui.load.workers.protocol.sockets import ListenError, MasterSocket

log = logging.getLogger(__name__)


class _MasterRunner(MasterRunner):
    def __init__(self, environment: Any, host: str, port: int, token: str, intake: Intake) -> None:
        self._intake = intake
        self._make_socket: Callable[[str, int], MasterSocket] = lambda at, port: MasterSocket(
            at, port, token, intake.on_refused, intake.on_invalid, intake.has_joined
        )
        with locust_hacks.replaced_sockets(server=self._make_socket):
            super().__init__(environment, host, port)

    def reset_connection(self) -> None:
        with locust_hacks.replaced_sockets(server=self._make_socket):
            super().reset_connection()

    def handle_message(self, client_id: str, msg: Any) -> None:
        try:
            if not self._intake.on_message(client_id, msg):
                super().handle_message(client_id, msg)
        except Exception as error:
            log.exception("a message of kind %r from %r was left out", msg.type, client_id)
            self._intake.on_invalid(client_id, f"'{msg.type}' can't be taken: {type(error).__name__}")


def start_master_runner(environment: Any, host: str, port: int, token: str, intake: Intake) -> Any:
    """Return a `MasterRunner` that listens for workers with the token. Raises WorkerError if it can't listen."""
    try:
        if host != "*":
            socket.getaddrinfo(host, port, proto=socket.IPPROTO_TCP)
        return _MasterRunner(environment, host, port, token, intake)
    except OSError as error:
        reason = error.strerror or str(error)
    except ListenError as error:
        reason = "the port is taken" if error.port_taken else str(error)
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
