"""A cluster of which one node gives a value that was overwritten some time ago, when a test asks for it."""

import time
from collections import defaultdict

from tests.support.lying_servers import Whole
from tests.support.three_servers import Node


class Lagging(Whole):
    """Adds stale reads of node 2 to `Whole`."""

    def __init__(self, behind_s: float) -> None:
        """``behind_s``: for how long, at least, what a stale read gives had been overwritten."""
        super().__init__(rule=lambda trio, number, namespace, key, value: None)
        self.stale: list[tuple[str, str]] = []
        """Key and value of each stale read."""
        self._behind_s = behind_s
        self.planted = False
        """Whether the next read of node 2 that can be stale will be; then it is False again."""
        self._last: tuple[tuple[str, str], str] | None = None
        self._acknowledged: dict[tuple[str, str], list[tuple[float, str]]] = defaultdict(list)
        """By entry, its values and since when their writer has surely known of them: it sent its next write then."""

    def store(self, namespace: str, key: str, value: str) -> None:
        if self._last is not None:
            place, before = self._last
            self._acknowledged[place].append((time.monotonic(), before))
        self._last = (namespace, key), value
        super().store(namespace, key, value)

    async def _answer(self, node: Node, method: str, path: str, body: bytes) -> tuple[int, object, str | None] | None:
        answer = await super()._answer(node, method, path, body)
        parts = path.strip("/").split("/")
        if self.planted and method == "GET" and node is self.nodes[2] and len(parts) > 5:
            then = time.monotonic() - self._behind_s
            old = [value for at, value in self._acknowledged[parts[3], parts[5]] if at <= then]
            if len(old) > 1:
                assert answer is not None
                assert isinstance(answer[1], dict)
                self.planted = False
                self.stale.append((parts[5], old[-2]))
                return 200, {**answer[1], "value": old[-2]}, None
        return answer
