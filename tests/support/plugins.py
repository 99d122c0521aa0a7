"""Plug-ins for tests: the manual's example, and one for a small store that is unlike the built-in systems."""

import json
import re
import threading
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler
from pathlib import Path

from tests.support.http_server import LoopbackServer

PAGE = Path(__file__).parents[2] / "confman_tui/docs/plugins.md"
EXAMPLE = re.findall(r"```python\n(.*?)```", PAGE.read_text(encoding="utf-8"), flags=re.DOTALL)[0]

MINIMAL = """
from confman_tui.plugin import *

class Odd(Plugin):
    options = {"table": "kv"}

    def status(self):
        node = (yield Request("GET", "/status")).json()
        return NodeStatus(leader=node["leader"], is_leader=node["leads"])

    def put(self, key, value):
        return Request("POST", "/" + self.options["table"], json={"put": {key: value}})

    def get(self, key):
        return (yield Request("POST", "/" + self.options["table"], json={"get": key})).json().get("value")

    def delete(self, key):
        return Request("POST", "/" + self.options["table"], json={"delete": key})

    def outcome(self, response):
        return Outcome.UNAVAILABLE if b'"error"' in response.body else super().outcome(response)
"""
"""For `OddStore`: no term, no IDs, no listing. Indented text can be appended."""
COMPLETE = (
    MINIMAL
    + """
    def keys(self, prefix):
        return (yield Request("POST", "/kv", json={"list": prefix})).json()

    def swap(self, key, revision, value):
        return Request("POST", "/kv", json={"swap": key, "revision": revision, "value": value})

    def revision(self, response):
        return response.json()["revision"]

    def outcome(self, response):
        return Outcome.CONFLICT if response.status == 409 else super().outcome(response)
"""
)


def plugin_flags(folder: Path, source: str, urls: list[str]) -> list[str]:
    (file := folder / "store.py").write_text(source)
    return ["--system", str(file), "--nodes", ",".join(urls)]


class OddStore:
    """Three endpoints of one dict. Followers redirect with 301, writes get 201 or 204, and errors come with 200."""

    def __init__(self) -> None:
        self.data = {"mine": "not the benchmark's"}
        self.urls: list[str] = []
        self.table = "kv"
        self.token = ""
        self.largest_batch = 0
        self.on_load_write = lambda key: "store"
        """Returns ``store``, ``drop`` (acknowledged all the same) or ``error``."""
        self.keyed = False
        """Whether a read gets ``{KEY: VALUE}`` instead of ``{"value": VALUE}``."""
        self.truncates = False
        """Whether a read of a workload's key gets its value without the last character."""
        self.revisions = Counter[str]()
        self._swapping = threading.Lock()
        self.deletes = True
        self.delete_s = 0.0
        self._deleting = threading.Lock()
        self.stuck: set[int] = set()
        """Nodes that tell their status, but serve nothing."""

    def respond(self, node: int, path: str, token: str, call: dict) -> tuple[int, object]:
        if path == "/status":
            return 200, {"leader": "node-0", "leads": node == 0}
        if path == "/login":
            return (201, {"token": self.token}) if call == {"me": "pw"} else (401, {})
        if self.token and token != f"Bearer {self.token}":
            return 401, {}
        if node in self.stuck:
            return 503, {}
        if node:
            return 301, {}
        if path != f"/{self.table}":
            return 400, {"message": "no such table"}
        return self._execute(call)

    def _execute(self, call: dict) -> tuple[int, object]:
        if "get" in call:
            key = call["get"]
            value = self.data.get(key)
            if value and self.truncates and "/item-" in key:
                value = value[:-1]
            return 200, {key if self.keyed else "value": value, "revision": self.revisions[key]}
        if "swap" in call:
            return self._swap(call["swap"], call["revision"], call["value"])
        if "list" in call:
            return 200, [key for key in list(self.data) if key.startswith(call["list"])]
        if "delete" in call:
            with self._deleting:
                time.sleep(self.delete_s)
            if self.deletes:
                self.data.pop(call["delete"], None)
            return 204, None
        return self._put(call["put"])

    def _put(self, values: dict) -> tuple[int, object]:
        self.largest_batch = max(self.largest_batch, len(values))
        for key, value in values.items():
            # Seeded keys are random. The first keys of the load have a counter that begins with five zeros.
            action = self.on_load_write(key) if re.search(r"-\d{3}/key-.{5}00000", key) else "store"
            if action == "error":
                return 200, {"error": "not committed"}
            if action == "store":
                self.data[key] = value
                self.revisions[key] += 1
        return 201, {}

    def _swap(self, key: str, revision: int, value: str) -> tuple[int, object]:
        with self._swapping:
            if revision != (self.revisions[key] if key in self.data else 0):
                return 409, {}
            self.data[key] = value
            self.revisions[key] += 1
            return 200, {"revision": self.revisions[key]}


@contextmanager
def odd_store() -> Iterator[OddStore]:
    store = OddStore()

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def handle(self) -> None:
            with suppress(ConnectionError):
                super().handle()

        def do_POST(self) -> None:
            call = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
            status, result = store.respond(servers.index(self.server), self.path, self.headers["Authorization"], call)
            body = b"" if result is None else json.dumps(result).encode()
            self.send_response(status)
            self.send_header("Location", store.urls[0] + self.path)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_POST

        def log_message(self, *_: object) -> None:
            pass

    servers = [LoopbackServer(Handler) for _ in range(3)]
    for server in servers:
        store.urls.append(f"http://127.0.0.1:{server.server_port}")
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    try:
        yield store
    finally:
        for server in servers:
            server.shutdown()
            server.server_close()
