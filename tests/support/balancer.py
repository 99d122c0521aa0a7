"""A TCP load balancer on loopback that gives each connection to the next server that accepts it."""

import itertools
import select
import socket
import socketserver
import threading
from contextlib import contextmanager, suppress
from urllib.parse import urlsplit


@contextmanager
def balancer(urls):
    """Yields its URL."""
    ports = itertools.cycle([urlsplit(url).port for url in urls])

    class Forwarder(socketserver.BaseRequestHandler):
        def handle(self):
            for _ in range(4 * len(urls)):
                with socket.socket() as backend:
                    if backend.connect_ex(("127.0.0.1", next(ports))) == 0:
                        with suppress(OSError):
                            _forward(self.request, backend)
                        return

    class Server(socketserver.ThreadingTCPServer):
        daemon_threads, request_queue_size = True, 256

    with Server(("127.0.0.1", 0), Forwarder) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()


def _forward(client, backend):
    other = {client: backend, backend: client}
    for end in other:
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    while True:
        for source in select.select(list(other), [], [])[0]:
            if not (data := source.recv(65536)):
                return
            other[source].sendall(data)
