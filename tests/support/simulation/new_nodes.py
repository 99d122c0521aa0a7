"""A user's own Confman whose nodes are slow until they have served some requests, and show their commits."""

import asyncio
import json
from collections import Counter

from confman_tui.faults.local_nodes import LocalNodeProcess
from confman_tui.systems.builtin.confman_metrics import COMMITS, DEMO_TARGET_INFO
from tests.support.lying_servers import Whole
from tests.support.simulation.loop import simulated_now

COLD_S = 0.1
"""What a request of the load takes on a cold node, beyond what it takes on a warm one."""
WARMING_NAMESPACE = "bench-small-910"


class NewNodes(Whole):
    def __init__(self, *, warm_after=100, commits_per_write=1.0):
        super().__init__()
        self.commits = [1.0, 1.0, 1.0]
        """None for a node without the counter."""
        self.failing_scrapes = set()
        """The numbers of the nodes that respond to a scrape with 500."""
        self.is_demo = False
        self.started_at = simulated_now()
        self.warming = Counter()
        """The warm-up's requests by (method, node), each at the node that has served it."""
        self.warming_keys = set()
        self.warming_value_sizes = set()
        self.warming_status = None
        """If set, what the warm-up's requests get."""
        self._served = 0
        self._warm_after = warm_after
        self._commits_per_write = commits_per_write

    def restart(self, number):
        self.commits[number] = 0.0
        self.started_at = simulated_now()
        self._served = 0

    def local_processes(self, nodes):
        """Stand for `ClusterConnection.local_processes`. Without `started_at`, the nodes are elsewhere."""
        if self.started_at is None:
            return {}
        return {node: LocalNodeProcess(f"{self.urls.index(node)}-{self.started_at}", self.started_at) for node in nodes}

    def _metrics(self, node):
        commits = self.commits[self.nodes.index(node)]
        text = "# TYPE target_info gauge\n" + (f"{DEMO_TARGET_INFO} 1\n" if self.is_demo else "")
        return (text + ("" if commits is None else f"{COMMITS} {int(commits)}\n")).encode()

    async def _answer(self, node, method, path, body):
        if path == "/metrics":
            if self.nodes.index(node) in self.failing_scrapes:
                return 500, None, None
            return 200, self._metrics(node), None
        is_load = "/config/" in path and "httpx" not in node.latest_head
        is_warming = is_load and WARMING_NAMESPACE in path
        if is_warming and self.warming_status:
            return self.warming_status, None, None
        response = await super()._answer(node, method, path, body)
        if response[0] != 200:
            return response
        if method == "PUT" and "/config/" in path and "bench-probe" not in path:
            self.commits = [None if count is None else count + self._commits_per_write for count in self.commits]
        if method == "PUT" and WARMING_NAMESPACE + "/config/" in path:
            self.warming_value_sizes.add(len(json.loads(body)["value"]))
        if is_warming:
            self.warming[method, self.nodes.index(node)] += 1
            self.warming_keys.add(path)
        if is_load:
            self._served += 1
            await asyncio.sleep(COLD_S if self._served <= self._warm_after else 0.0)
        return response

    @property
    def keys_of_warming(self):
        return [place for place in self.nodes[0].entries if place[0] == WARMING_NAMESPACE]
