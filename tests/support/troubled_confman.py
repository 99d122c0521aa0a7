"""A stand-in cluster with the troubles that a real Confman was seen to have."""

import asyncio

from tests.support.lying_servers import Whole
from tests.support.three_servers import Node, PutRule

BLOB_BYTES = 65536
BLOB_MISSING = 503, {"title": "Blob temporarily unavailable", "status": 503}, None


class TroubledConfman(Whole):
    """Works until one of its attributes is set."""

    def __init__(self, rule: PutRule = lambda *_: None) -> None:
        super().__init__(rule)
        self.bad_keys: dict[tuple[str, str], dict[int, tuple | None]] = {}
        """By key and node number, the response to a read of that key or its namespace; None resets the connection."""
        self.without_token: set[int] = set()
        """Nodes that answer every request for entries with an empty 500."""
        self.acknowledge_after_s = 0.0
        """Writes are applied at once, and acknowledged this much later."""
        self.requests: list[tuple[str, str]] = []

    async def _answer(self, node: Node, method: str, path: str, body: bytes) -> tuple[int, object, str | None] | None:
        self.requests.append((method, path))
        number, parts = self.nodes.index(node), path.strip("/").split("/")
        if parts[4:5] == ["config"]:
            if number in self.without_token:
                return 500, None, None
            for (namespace, key), responses in self.bad_keys.items():
                read = parts[5:] == [key] or not (
                    parts[5:] or len(node.entries.get((namespace, key), "")) >= BLOB_BYTES
                )
                if method == "GET" and parts[3] == namespace and read and number in responses:
                    return responses[number] if (namespace, key) in node.entries else await self._usual(node, path)
        answer = await super()._answer(node, method, path, body)
        if method == "PUT" and answer is not None and answer[0] == 200:
            await asyncio.sleep(self.acknowledge_after_s)
        return answer

    async def _usual(self, node: Node, path: str) -> tuple[int, object, str | None] | None:
        return await super()._answer(node, "GET", path, b"")
