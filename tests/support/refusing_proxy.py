"""HTTP proxies on loopback, one in front of each node, that throttle or deny requests on demand."""

import http.client
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler
from urllib.parse import urlsplit

from tests.support.http_server import LoopbackServer

_HOP_HEADERS = ("connection", "content-length", "transfer-encoding", "host")


class Proxies:
    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        self.urls: list[str] = []
        self.denies = False
        self.limit_per_s: float | None = None
        """The requests that each proxy passes on in a second; it allows a burst of as many."""
        self.retry_after = ""
        self.refusals = Counter[int]()
        self._buckets: dict[str, tuple[float, float]] = {}
        self._lock = threading.Lock()

    @property
    def flags(self) -> list[str]:
        return ["--nodes", ",".join(self.urls)]

    def refusal(self, node: str) -> int | None:
        """The status with which to refuse the next request for this node, if any."""
        with self._lock:
            status = 403 if self.denies else None
            if (limit := self.limit_per_s) is not None:
                now = self._clock()
                tokens, at = self._buckets.get(node, (limit, now))
                tokens = min(limit, tokens + (now - at) * limit)
                status = 429 if tokens < 1 else status
                self._buckets[node] = tokens - (tokens >= 1), now
            if status is not None:
                self.refusals[status] += 1
            return status


@contextmanager
def refusing_proxies(nodes: Sequence[str]) -> Iterator[Proxies]:
    """Like a real reverse proxy, they rewrite a redirect to a node to that node's proxy."""
    proxies = Proxies()

    class Handler(BaseHTTPRequestHandler):
        protocol_version, wbufsize = "HTTP/1.1", -1
        disable_nagle_algorithm = True

        def handle(self) -> None:
            self.node = nodes[servers.index(self.server)]
            self.backend = http.client.HTTPConnection(urlsplit(self.node).netloc, timeout=30)
            with suppress(OSError, http.client.HTTPException):
                super().handle()
            self.backend.close()

        def finish(self) -> None:
            with suppress(OSError):
                super().finish()

        def forward(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if (status := proxies.refusal(self.node)) is not None:
                headers = [("Retry-After", proxies.retry_after)] if proxies.retry_after else []
                body = b"<html>refused by the proxy</html>"
            else:
                sent = {name: value for name, value in self.headers.items() if name.lower() not in _HOP_HEADERS}
                self.backend.request(self.command, self.path, body or None, sent)
                response = self.backend.getresponse()
                status, headers, body = response.status, response.getheaders(), response.read()
            self.send_response_only(status)
            for name, value in headers:
                for node, proxy in zip(nodes, proxies.urls, strict=True):
                    value = value.replace(node, proxy)
                if name.lower() not in _HOP_HEADERS:
                    self.send_header(name, value)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_PUT = do_POST = do_DELETE = forward

        def log_message(self, *_: object) -> None:
            pass

    servers = [LoopbackServer(Handler) for _ in nodes]
    proxies.urls += [f"http://127.0.0.1:{server.server_port}" for server in servers]
    for server in servers:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    try:
        yield proxies
    finally:
        for server in servers:
            server.shutdown()
            server.server_close()
