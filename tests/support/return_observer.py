"""An independent observer of how nodes return, in a process of its own: raw asyncio, nothing of the program.

    python tests/support/return_observer.py --nodes URL,URL,URL

It asks each node for its readiness and reads one key from it, each again 10 ms after the answer; a writer overwrites
that key with growing numbers, at whichever node acknowledges them. At the end of its standard input (a pipe) it prints
all of it as JSON, times in seconds since the epoch of this machine's wall clock:

    {"health": [[node, sent, answered, ready, role, leader, term], …],
     "reads": [[node, sent, answered, number], …], "acknowledged": [[at, number], …]}
"""

import argparse
import asyncio
import json
import secrets
import sys
import time
from typing import Any
from urllib.parse import urlsplit

EVERY_S = 0.01
TIMEOUT_S = 2.0
WRITE_TIMEOUT_S = 0.3
PATH = f"/api/v1/namespaces/bench-observer/config/returns-{secrets.token_hex(4)}"

_anchor = time.time() - time.monotonic()


def now() -> float:
    """Seconds since the epoch that never step."""
    return _anchor + time.monotonic()


class Connection:
    """One request at a time to one node, over a connection that is kept while it works."""

    def __init__(self, url: str, api_key: str) -> None:
        parts = urlsplit(url)
        self.host, self.port = parts.hostname or "", parts.port or 80
        self._head = f"Host: {self.host}:{self.port}\r\nX-Api-Key: {api_key}\r\nContent-Type: application/json\r\n"
        self._streams: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None

    async def send_request(
        self, method: str, path: str, body: str = "", timeout_s: float = TIMEOUT_S
    ) -> tuple[int, Any]:
        """Status and JSON of the answer; OSError, ValueError or TimeoutError without one."""
        try:
            async with asyncio.timeout(timeout_s):
                if self._streams is None:
                    self._streams = await asyncio.open_connection(self.host, self.port)
                reader, writer = self._streams
                head = f"{method} {path} HTTP/1.1\r\n{self._head}Content-Length: {len(body)}\r\n\r\n"
                writer.write((head + body).encode())
                return await self._answer(reader)
        except BaseException:
            self.close()
            raise

    async def _answer(self, reader: asyncio.StreamReader) -> tuple[int, Any]:
        fields = (await reader.readuntil(b"\r\n\r\n")).lower().split(b"\r\n")
        length = next((int(line[15:]) for line in fields if line.startswith(b"content-length:")), None)
        data = b""
        if length is not None:
            data = await reader.readexactly(length)
        elif any(line.startswith(b"transfer-encoding:") for line in fields):
            while size := int(await reader.readline(), 16):
                data += (await reader.readexactly(size + 2))[:-2]
            await reader.readline()
        return int(fields[0].split(b" ")[1]), json.loads(data) if data else None

    def close(self) -> None:
        """Leave the connection; the next request makes another."""
        streams, self._streams = self._streams, None
        if streams is not None:
            streams[1].transport.abort()


class ReturnObserver:
    """Asks, reads and writes until it is cancelled."""

    def __init__(self, nodes: list[str], api_key: str) -> None:
        self.nodes = nodes
        self.api_key = api_key
        self.health: list[tuple[str, float, float, bool, str, str, int]] = []
        self.reads: list[tuple[str, float, float, int]] = []
        self.acknowledged: list[tuple[float, int]] = []

    async def ask_for_health(self, node: str) -> None:
        """One node's readiness, again and again."""
        connection = Connection(node, self.api_key)
        while True:
            sent = now()
            try:
                status, document = await connection.send_request("GET", "/health/ready")
                said = document["cluster"]
                leader = (said["leader"] or "").rstrip("/")
                self.health.append((node, sent, now(), status == 200, said["role"], leader, said["term"]))
            except OSError, ValueError, TimeoutError, EOFError:
                pass
            await asyncio.sleep(EVERY_S)

    async def read(self, node: str) -> None:
        """The key from one node, again and again."""
        connection = Connection(node, self.api_key)
        while True:
            sent = now()
            try:
                status, document = await connection.send_request("GET", PATH)
                if status == 200:
                    self.reads.append((node, sent, now(), int(document["value"])))
            except OSError, ValueError, TimeoutError, EOFError:
                pass
            await asyncio.sleep(EVERY_S)

    async def write(self) -> None:
        """Growing numbers, to the node that took the last one, or else to the next."""
        connections = [Connection(node, self.api_key) for node in self.nodes]
        number = 0
        while True:
            number += 1
            try:
                body = json.dumps({"value": str(number)})
                status, _ = await connections[0].send_request("PUT", PATH, body, WRITE_TIMEOUT_S)
            except OSError, ValueError, TimeoutError, EOFError:
                status = 0
            if status == 200:
                self.acknowledged.append((now(), number))
            else:
                connections.append(connections.pop(0))
            await asyncio.sleep(EVERY_S)


async def observe(nodes: list[str], api_key: str) -> None:
    """Until standard input ends; prints what was seen."""
    observer = ReturnObserver(nodes, api_key)
    works = [observer.write(), *map(observer.ask_for_health, nodes), *map(observer.read, nodes)]
    tasks = [asyncio.create_task(work) for work in works]
    await asyncio.to_thread(sys.stdin.read)
    for task in tasks:
        task.cancel()
    seen = {"health": observer.health, "reads": observer.reads, "acknowledged": observer.acknowledged}
    sys.stdout.write(json.dumps(seen) + "\n")


def main() -> None:
    """The command line."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", required=True, help="base URLs, separated by commas")
    parser.add_argument("--api-key", default="confman_dev_abc123")
    options = parser.parse_args()
    asyncio.run(observe(options.nodes.split(","), options.api_key))


if __name__ == "__main__":
    main()
