"""A demo cluster for a simulated session: the model's elections, behind Confman's HTTP API."""

import asyncio
from urllib.parse import urlsplit

from confman_tui.faults.control import EndedNode
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.lying_servers import Whole
from tests.support.simulation.loop import simulated_now
from tests.support.simulation.model import NODES, ClusterModel

_FIRST_PID = 2**30
"""Above the limit of any system, so that it is no process."""
_NO_LEADER = 503, {"title": "No leader available", "status": 503}, None


class _Servers(Whole):
    """Responds as the model's state says. A write reaches all nodes at once, even one that is down."""

    def __init__(self, model, rule):
        super().__init__(rule)
        self._model = model

    async def _answer(self, node, method, path, body):
        model = self._model
        await model.running[node.url].wait()
        is_ready = model.is_ready(node.url, model.now())
        if path.startswith("/health"):
            cluster = {
                "role": "leader" if node.url == model.leader else "follower",
                "leaderKnown": is_ready,
                "leader": f"{model.leader}/" if is_ready else None,
                "term": model.term,
            }
            return 200 if is_ready else 503, {"status": "ready" if is_ready else "not_ready", "cluster": cluster}, None
        if method != "GET":
            if model.write_delay_s:
                await asyncio.sleep(model.write_delay_s)
                is_ready = model.is_ready(node.url, model.now())
            if model.now() < model.writes_hang_until:
                await asyncio.sleep(model.writes_hang_until - model.now())
            if not is_ready or model.now() < model.writes_fail_until:
                return _NO_LEADER
            self.leader = NODES.index(model.leader)
        return await super()._answer(node, method, path, body)


class SimulatedCluster(ClusterModel):
    """A `LocalClusterControl`; use it as ``async with``. ``rule`` may lie about each write (see `PutRule`)."""

    urls = NODES
    marks = ()
    own_files = ()
    issued_api_key = ""
    results_folder = None
    before_stop = None
    full_disk = None
    writes_hang_until = 0.0
    write_delay_s = 0.0

    def __init__(self, outage_s=1.0, return_s=0.5, rule=None):
        super().__init__(outage_s, return_s)
        self.servers = _Servers(self, rule)
        self.running = {node: asyncio.Event() for node in NODES}
        """Set unless the node is paused."""
        self.node_folders = {}
        self.crashes = []
        self.unsynced_losses = []
        self.unreported_crashes = ()

    async def __aenter__(self):
        await self.servers.__aenter__()
        assert self.servers.urls == NODES, "it must be the loop's first cluster"
        for running in self.running.values():
            running.set()
        return self

    async def __aexit__(self, *_):
        await self.servers.__aexit__()

    def begin_anew(self, settings):
        """Stand for a new cluster: without data, faults or crashes."""
        for node in NODES:
            self.answer_again(node)
        for server in self.servers.nodes:
            server.entries.clear()
        self.servers.namespaces.clear()
        self.crashes = []
        self.full_disk = None
        self.unreported_crashes = ()

    def now(self):
        return simulated_now()

    def later(self, seconds, action):
        asyncio.get_running_loop().call_later(seconds, action)

    def apply(self, kind, node):
        super().apply(kind, node)
        if kind is FaultKind.PAUSE:
            self.running[node].clear()
        elif kind.ends_process:
            self._listener(node).accepts = False
            self._listener(node).reset_connections()

    def answer_again(self, node):
        super().answer_again(node)
        self.running[node].set()
        self._listener(node).accepts = True

    def crash(self, node, cause):
        """End the node's process without a fault."""
        self.apply(FaultKind.KILL, node)
        ended = EndedNode(node, "crashed", f"{node} crashed: {cause}", f"{node} crashed: {cause}", cause)
        self.crashes.append(ended)
        self.unreported_crashes += (ended,)

    def _listener(self, node):
        return asyncio.get_running_loop().listeners[urlsplit(node).port]

    # -- the rest of `LocalClusterControl`

    @property
    def ended(self):
        return tuple(node for node, kind in self.down.items() if kind.ends_process)

    @property
    def pids(self):
        return {node: _FIRST_PID + number for number, node in enumerate(NODES) if node not in self.ended}

    def signal_together(self, nodes, name):
        (kind,) = (kind for kind in (FaultKind.KILL, FaultKind.STOP, FaultKind.PAUSE) if kind.traits.signal == name)
        return [self.request(kind, node) for node in nodes]

    def is_relay_stopped(self):
        return False

    def check_links(self, *nodes):
        """Every link can be cut."""

    def last_logged_error(self, node):
        return "nothing"

    def take_ended(self):
        ended, self.unreported_crashes = self.unreported_crashes, ()
        return ended

    def start(self):
        """The nodes listen from ``async with`` on."""

    def wait_ready(self, deadline_s):
        return True

    def stop(self, timeout_s=0.0):
        """The nodes stay, so that a test can look at their data."""
