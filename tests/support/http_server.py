"""The standard library's HTTP server, for tests that serve in their own process."""

import sys
from http.server import ThreadingHTTPServer


class LoopbackServer(ThreadingHTTPServer):
    """Listens on a free port, and prints nothing when a client hangs up.

    A hosted program shares stderr with this server, and may end with a request in flight. The server's traceback would
    then count as the program's last words.
    """

    request_queue_size = 256

    def __init__(self, handler):
        super().__init__(("127.0.0.1", 0), handler)

    def handle_error(self, request, client_address):
        if not isinstance(sys.exception(), ConnectionError):
            super().handle_error(request, client_address)
