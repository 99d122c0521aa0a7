"""The `OddStore` on a simulation's network, and commands that reach it through a plug-in."""

import asyncio
import json
from contextlib import suppress
from pathlib import Path

from tests.support.plugins import MINIMAL, OddStore
from tests.support.simulation.session import run_command


class SimulatedStore(OddStore):
    """Use it as ``async with``. The simulated users take only 200 for a success, and any 200, so its successes have
    that status, and its errors 503."""

    def __init__(self):
        super().__init__()
        self.delay_s = lambda call: 0.0
        """Returns how long a request waits before it is served."""
        self.status_delay_s = lambda node: 0.0
        self.is_reachable = True
        """Otherwise each request ends its connection, as behind a tunnel that has dropped."""
        self._connections = []

    async def __aenter__(self):
        for node in range(3):
            server = await asyncio.start_server(self._acceptor(node), "127.0.0.1", 0)
            self.urls.append(f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}")
        return self

    async def __aexit__(self, *_):
        for connection in self._connections:
            connection.cancel()
        for result in await asyncio.gather(*self._connections, return_exceptions=True):
            assert not isinstance(result, Exception), result

    def tell_status(self, status_of):
        """Let each node give the status that ``status_of`` returns for its number."""
        respond = self.respond

        def respond_with_status(node, path, token, call):
            if path == "/status":
                return 200, status_of(node)
            return respond(node, path, token, call)

        self.respond = respond_with_status

    def _acceptor(self, node):
        return lambda reader, writer: self._connections.append(asyncio.create_task(self._serve(node, reader, writer)))

    async def _serve(self, node, reader, writer):
        with suppress(asyncio.IncompleteReadError, ConnectionError):
            while True:
                request_line, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
                path = request_line.split()[1]
                fields = (line.split(": ", 1) for line in lines)
                headers = {name.lower(): value for name, value in fields}
                call = json.loads(await reader.readexactly(int(headers.get("content-length", 0))) or "{}")
                if not self.is_reachable:
                    break
                await asyncio.sleep(self.delay_s(call) + (self.status_delay_s(node) if path == "/status" else 0.0))
                status, result = self.respond(node, path, headers.get("authorization"), call)
                if status < 300:
                    status = 503 if "error" in (result or ()) else 200
                body = b"" if result is None else json.dumps(result).encode()
                head = f"HTTP/1.1 {status} X\r\nLocation: {self.urls[0]}{path}\r\nContent-Length: {len(body)}\r\n\r\n"
                writer.write(head.encode() + body)
        writer.close()


def plugin_flag(source=MINIMAL):
    """Write a plug-in into the test's folder, and return the flag that names it."""
    path = Path("store.py").absolute()
    path.write_text(source)
    return f"--system {path}"


async def run_with_plugin(line, store, source=MINIMAL, recorded=None):
    """Run a command on the store, through the plug-in with this source."""
    return await run_command(f"{line} {plugin_flag(source)}", store, recorded)
