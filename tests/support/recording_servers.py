"""A cluster that keeps what it was asked."""

from tests.support.lying_servers import Whole
from tests.support.three_servers import Node


class Recording(Whole):
    """Adds to `Whole` the method and path of each request."""

    def __init__(self) -> None:
        super().__init__(rule=lambda trio, number, namespace, key, value: None)
        self.requests: list[tuple[str, str]] = []

    async def _answer(self, node: Node, method: str, path: str, body: bytes) -> tuple[int, object, str | None] | None:
        self.requests.append((method, path))
        return await super()._answer(node, method, path, body)
