"""A user's own cluster for a simulated session, which a test stops and starts as the user would."""

import asyncio
from urllib.parse import urlsplit

from tests.support.lying_servers import Whole


class RestartableCluster(Whole):
    """Has neither metrics nor processes, so only a lower term can show that its nodes are new."""

    def __init__(self):
        super().__init__()
        self.term = 4
        self._replaying = {}

    async def _answer(self, node, method, path, body):
        is_read = method == "GET" and "/config" in path
        if is_read and self._replaying.get(node.url, 0.0) > asyncio.get_running_loop().time():
            return (200, [], None) if path.endswith("/config") else (404, {"title": "Configuration not found"}, None)
        answer = await super()._answer(node, method, path, body)
        if path.startswith("/health"):
            answer[1]["cluster"]["term"] = self.term
        return answer

    def stop(self, *numbers):
        for listener in self._listeners(numbers):
            listener.accepts = False
            listener.reset_connections()

    def start(self, *numbers):
        for listener in self._listeners(numbers):
            listener.accepts = True

    def _listeners(self, numbers):
        listeners = asyncio.get_running_loop().listeners
        return [listeners[urlsplit(self.urls[number]).port] for number in numbers or range(3)]

    def wipe(self):
        self.namespaces.clear()
        for node in self.nodes:
            node.entries.clear()

    def replay_log(self, seconds, *numbers):
        """Let these nodes find no key for a while."""
        for number in numbers:
            self._replaying[self.urls[number]] = asyncio.get_running_loop().time() + seconds

    async def restart(self, meanwhile=lambda: None, *, away_s=6.0, leader=1, keeps_term=False):
        """Stop the leader and then the others, and start all in a lower term or the same one."""
        self.stop(self.leader)
        await asyncio.sleep(0.3)
        self.stop()
        await asyncio.sleep(away_s)
        meanwhile()
        if not keeps_term:
            self.term -= 1
        self.leader = leader
        self.start()

    async def close_tunnel(self, away_s=6.0):
        self.stop()
        await asyncio.sleep(away_s)
        self.start()

    def keys_of_tier(self):
        return [place for place in self.nodes[0].entries if place[0].removeprefix("bench-small-").isdigit()]
