"""A TCP load balancer on loopback that gives each connection to the next server that accepts it."""

import itertools
import select
import socket
import socketserver
import threading
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from urllib.parse import urlsplit


@contextmanager
def balancer(urls, is_used=lambda url: True):
    """Yields its URL. A server that ``is_used`` rules out gets no connections, and loses those that it has."""
    turns = itertools.cycle(urls)

    class Forwarder(socketserver.BaseRequestHandler):
        def handle(self):
            for _ in range(4 * len(urls)):
                url = next(turns)
                with socket.socket() as backend:
                    if is_used(url) and backend.connect_ex(("127.0.0.1", urlsplit(url).port)) == 0:
                        with suppress(OSError):
                            _forward(self.request, backend, partial(is_used, url))
                        return

    class Server(socketserver.ThreadingTCPServer):
        daemon_threads, request_queue_size = True, 256

    with Server(("127.0.0.1", 0), Forwarder) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()


@contextmanager
def tunnels(urls):
    """Yields (a URL for each server, an event that drops them all while it is set)."""
    dropped = threading.Event()
    with ExitStack() as stack:
        yield [stack.enter_context(balancer([url], lambda url: not dropped.is_set())) for url in urls], dropped


def _forward(client, backend, is_used):
    other = {client: backend, backend: client}
    for end in other:
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    while True:
        for source in select.select(list(other), [], [])[0]:
            if not (data := source.recv(65536)) or not is_used():
                return
            other[source].sendall(data)
