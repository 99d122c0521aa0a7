"""How fast seeding is against the cluster's own limit: prepared requests over 64 bare connections, one entry each.

python -m tests.benchmarks.seeding [--system etcd] [--nodes URL,URL,URL] [--entries 10000]
"""

import argparse
import asyncio
import time
from urllib.parse import urlsplit

from confman_tui.clients.client import ClusterClient
from confman_tui.core import event_loop
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import Access
from confman_tui.workloads.data import seeding
from confman_tui.workloads.data.seeded_values import seeded_value
from tests.benchmarks.cluster_under_test import NAMESPACES, SIZE, cluster_under_test


async def ours(system, key, leader, entries):
    async with ClusterClient(key, timeout_s=60, access=Access(system)) as client:
        began = time.perf_counter()
        await seeding.seed_more_keys(
            client, lambda: leader, NAMESPACES, entries, SIZE, lambda *_: None, asyncio.Event()
        )
        return entries / (time.perf_counter() - began)


async def bare(system, key, leader, entries):
    address, system, requests = urlsplit(leader), SYSTEMS[system], []
    for number in range(entries):
        writer = system.writer(NAMESPACES[number % len(NAMESPACES)], "key-")
        path, body, _ = writer(str(number), system.encoded(seeded_value("", str(number), SIZE).encode()))
        headers = {"Host": address.netloc, "Content-Length": len(body), **system.headers(key), **writer.headers}
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        requests.append(f"{writer.method} {path} HTTP/1.1\r\n{lines}\r\n".encode() + body)

    async def send():
        answers, out = await asyncio.open_connection(address.hostname, address.port)
        while requests:
            out.write(requests.pop())
            head = (await answers.readuntil(b"\r\n\r\n")).lower()
            assert head.startswith(b"http/1.1 200"), head
            length = head.partition(b"content-length:")[2].split()
            await (answers.readexactly(int(length[0])) if length else answers.readuntil(b"0\r\n\r\n"))
        out.close()

    began = time.perf_counter()
    await asyncio.gather(*(send() for _ in range(64)))
    return entries / (time.perf_counter() - began)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", default="")
    parser.add_argument("--system", choices=("confman", "etcd"), default="confman")
    parser.add_argument("--entries", type=int, default=10_000)
    arguments = parser.parse_args()
    with cluster_under_test(list(filter(None, arguments.nodes.split(","))), arguments.system) as cluster:
        key = cluster.key if SYSTEMS[cluster.system].facts.takes_key else ""
        rates = {bare: 0.0, ours: 0.0}
        for side in (bare, ours, ours, bare):
            cluster.seed()
            try:
                rates[side] += event_loop.run(side(cluster.system, key, cluster.leader(), arguments.entries)) / 2
            finally:
                cluster.clean()
    print(f"entries/s: seeding {rates[ours]:.0f}, bare {rates[bare]:.0f}, ratio {rates[ours] / rates[bare]:.2f}")


if __name__ == "__main__":
    main()
