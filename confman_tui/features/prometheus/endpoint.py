"""The HTTP server for ``/metrics``, with a thread for each client."""

import socket
import sys
from collections.abc import Callable
from contextlib import suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from threading import Lock
from typing import Any

from confman_tui.core.errors import UsageError
from confman_tui.core.supervision import report_unexpected, start_thread
from confman_tui.settings.values import format_host_port

MAX_CLIENTS = 32
"""Each takes a thread and a file descriptor, which the load needs too. A further one ends the oldest connection."""
_CLOSE_CHECK_INTERVAL_S = 0.1
_CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8"


class _ScrapeHandler(BaseHTTPRequestHandler):
    """Responds to any path, in the text format that every version of Prometheus reads. It compresses nothing, which
    would take CPU from the load, and gives the length, so that a response that the exit cuts off is not used."""

    server: _ScrapeServer
    wbufsize = -1  # the headers and the body go out together

    def do_GET(self) -> None:
        body = self.server.metrics_text()
        self.send_response_only(HTTPStatus.OK)
        self.send_header("Content-Type", _CONTENT_TYPE)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *arguments: Any) -> None:
        """Print nothing: standard error may be the dashboard's terminal."""


class _ScrapeServer(ThreadingTCPServer):
    """It is no ``http.server.HTTPServer``, because that waits for a reverse DNS lookup before it listens."""

    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = MAX_CLIENTS

    def __init__(self, host: str, port: int, metrics_text: Callable[[], bytes]) -> None:
        family, _, _, _, address = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_PASSIVE)[0]
        self.address_family = family
        self.metrics_text = metrics_text
        self._clients: list[socket.socket] = []
        self._clients_lock = Lock()
        super().__init__(address, _ScrapeHandler)  # type: ignore[arg-type]

    def process_request(self, request: Any, client_address: Any) -> None:
        self.drop_clients(keep=MAX_CLIENTS - 1)
        with self._clients_lock:
            self._clients.append(request)
        try:
            super().process_request(request, client_address)
        except RuntimeError:  # no thread can be started, which only this client must notice
            self.shutdown_request(request)

    def close_request(self, request: Any) -> None:
        with self._clients_lock, suppress(ValueError):  # it was dropped
            self._clients.remove(request)
        super().close_request(request)

    def drop_clients(self, keep: int) -> None:
        """End all connections but the newest. That wakes their threads, which close them."""
        with self._clients_lock:
            while len(self._clients) > keep:
                with suppress(OSError):  # the client has left
                    self._clients.pop(0).shutdown(socket.SHUT_RDWR)

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Ignore a broken connection."""
        error = sys.exception()
        if error is not None and not isinstance(error, OSError):
            report_unexpected(error)


class MetricsEndpoint:
    """Listens from its creation until `close`. It calls ``metrics_text`` on a client's thread."""

    def __init__(self, address: tuple[str, int], metrics_text: Callable[[], bytes]) -> None:
        """Port 0 picks a free port. Raises UsageError if the address can't be used."""
        host, port = address
        try:
            self._server = _ScrapeServer("0.0.0.0" if host == "*" else host, port, metrics_text)
        except (OSError, UnicodeError) as error:  # the latter: a name with an empty or overlong part
            why = error.strerror if isinstance(error, OSError) else "that is no host name"
            raise UsageError(f"--listen {format_host_port(host, port)} can't be used: {why or error}") from error
        self.url = f"http://{format_host_port(host, self._server.server_address[1])}/metrics"
        self._thread = start_thread(self._server.serve_forever, _CLOSE_CHECK_INTERVAL_S, name="metrics")

    def close(self) -> None:
        """Stop listening, and wait for no client."""
        self._server.shutdown()
        self._server.server_close()
        self._server.drop_clients(keep=0)
        self._thread.join()
