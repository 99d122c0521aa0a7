"""The cluster that a benchmark measures on: one of our own, or anybody's, and what can be seen of it from outside."""

import asyncio
import contextlib
import http.client
import os
import secrets
from base64 import b64encode
from collections.abc import Awaitable, Callable, Iterator, Sequence
from dataclasses import dataclass, field
from urllib.parse import urlsplit

import psutil

from confman_tui.clients.client import BENCHMARK_NAMESPACES, ClusterClient
from confman_tui.core.errors import ClusterError
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.demo.supervisor import DemoCluster
from confman_tui.launch.etcd import EtcdCluster
from confman_tui.systems import ETCD
from confman_tui.systems.interface import Access
from confman_tui.workloads.data.seeded_values import seeded_value
from tests.support.demo_client import ask_on
from tests.support.keys import ADMIN
from tests.support.waiting import wait_for

KEY_VARIABLE = "CONFMAN_BENCH_API_KEY"
NAMESPACES = tuple(f"bench-small-{number:03d}" for number in range(5))
"""Those of the program's tier small, so that both sides' requests have the same paths."""
KEYS_EACH = 20
SIZE = 1024


@dataclass(frozen=True)
class ClusterUnderTest:
    """Base URLs of its nodes, the entry first, and the key."""

    nodes: tuple[str, ...]
    key: str
    kind: str
    """What tables call it."""
    pids: tuple[int, ...] = field(default=())
    """The nodes' processes, as far as they are on this machine and can be seen."""
    system: str = "confman"

    def leader(self) -> str:
        """The node that leads; waits for one."""

        async def leads(client: ClusterClient) -> str | None:
            for node in self.nodes:
                with contextlib.suppress(ClusterError):
                    if (await client.status(node)).leads:
                        return node
            return None

        return wait_for(lambda: self._run_task(leads), "a leader", 60.0)

    def entries(self) -> int:
        """How many entries the benchmark's namespaces hold, as its leader counts them."""
        leader = self.leader()
        return self._run_task(lambda client: client.count_entries(leader, BENCHMARK_NAMESPACES))

    def probe_writes(self, connection: http.client.HTTPConnection) -> int:
        """Writes that the namespace of probes has seen and still holds: entries and their versions, as a node that
        ``connection`` leads to gives them. The difference of two is what was written in between."""
        if self.system == ETCD.facts.name:
            first, end = (b64encode(f"{PROBE_NAMESPACE}{sign}".encode()).decode() for sign in "/0")
            asked = {"key": first, "range_end": end, "keys_only": True}
            listed = ask_on(connection, "POST", "/v3/kv/range", asked, {}).json.get("kvs", [])
        else:
            path = f"/api/v1/namespaces/{PROBE_NAMESPACE}/config"
            listed = ask_on(connection, "GET", path, None, {"X-Api-Key": self.key}).json
        return sum(int(entry["version"]) for entry in listed)

    def seed(self) -> list[tuple[str, str]]:
        """Write what the program seeds, as it does: as many keys, values of the same kind and size, one probe entry."""
        keys = [(name, f"key-{secrets.token_hex(6)}") for name in NAMESPACES for _ in range(KEYS_EACH)]
        leader = self.leader()

        async def write(client: ClusterClient) -> None:
            for name in NAMESPACES:
                await client.put_namespace(leader, name)
            for name, key in (*keys, (PROBE_NAMESPACE, "probe")):
                await client.put_entry(leader, name, key, seeded_value(name, key, SIZE))

        self._run_task(write)
        return keys

    def clean(self) -> None:
        """Remove what `seed` and a run of the stock command wrote."""
        leader = self.leader()

        async def remove(client: ClusterClient) -> None:
            for name in (*NAMESPACES, PROBE_NAMESPACE):
                await client.delete_namespace(leader, name)
                # a namespace that was never made keeps its entries through that
                for entry in await client.list_entries(leader, name):
                    await client.delete_entry(leader, name, entry.key)

        self._run_task(remove)

    def _run_task[T](self, work: Callable[[ClusterClient], Awaitable[T]]) -> T:
        async def whole() -> T:
            secret = "" if self.system == ETCD.facts.name else self.key
            async with ClusterClient(secret, nodes=self.nodes, timeout_s=30.0, access=Access(self.system)) as client:
                return await work(client)

        return asyncio.run(whole())


def _pids_of(nodes: Sequence[str]) -> tuple[int, ...]:
    ports = {urlsplit(node).port for node in nodes}
    found = {
        item.pid
        for item in psutil.net_connections("tcp")
        if item.status == psutil.CONN_LISTEN and item.laddr and item.laddr.port in ports and item.pid is not None
    }
    return tuple(sorted(found))


@contextlib.contextmanager
def cluster_under_test(nodes: Sequence[str] = (), system: str = "confman") -> Iterator[ClusterUnderTest]:
    """Those nodes, with the key from the environment; without nodes a cluster of our own on free ports, as long as the
    context lasts."""
    if nodes:
        key = os.environ.get(KEY_VARIABLE, ADMIN)
        yield ClusterUnderTest(tuple(node.rstrip("/") for node in nodes), key, "given", _pids_of(nodes), system)
        return
    with EtcdCluster() if system == ETCD.facts.name else DemoCluster(ports="auto") as demo:
        if not demo.wait_ready(20):
            raise RuntimeError("the cluster was not ready within 20 s")
        kind = "demo" if system == "confman" else system
        yield ClusterUnderTest(demo.urls, ADMIN, kind, _pids_of(demo.urls), system)
