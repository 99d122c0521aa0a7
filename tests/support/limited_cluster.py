"""A cluster of known capacity: it serves the load's writes one at a time, at a fixed pace."""

import asyncio

from tests.support.lying_servers import Whole


class Limited(Whole):
    def __init__(self, writes_per_s, elects_after_s=float("inf")):
        """``elects_after_s``: the first time that writes queue for this long, another node takes over."""
        super().__init__()
        self._service_s = 1 / writes_per_s
        self._elects_after_s = elects_after_s
        self._free_at = 0.0
        self.term = 1

    async def _answer(self, node, method, path, body):
        # Seeded values are 1 KB and pass at once; the tests' workload writes smaller ones.
        if method == "PUT" and "/bench-small-" in path and "/config/" in path and len(body) < 1000:
            now = asyncio.get_running_loop().time()
            self._free_at = max(now, self._free_at) + self._service_s
            if self._free_at - now > self._elects_after_s and self.term == 1:
                self.term, self.leader = 2, 1
            await asyncio.sleep(self._free_at - now)
        answer = await super()._answer(node, method, path, body)
        if path.startswith("/health"):
            answer[1]["cluster"]["term"] = self.term
        return answer
