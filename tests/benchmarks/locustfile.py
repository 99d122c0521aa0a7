"""Requests per second of one locustfile under ``confman-tui -f``, against stock Locust with the same file.

Each pair runs both sides on one cluster with the same keys and all users on the leader, in alternating order. The file
measures its own rate, so both sides are counted in the same way.
"""

import argparse
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from confman_tui.workloads.data.key_registry import write_registry
from tests.benchmarks import paired
from tests.benchmarks.cluster_under_test import KEY_VARIABLE, ClusterUnderTest, cluster_under_test
from tests.support.stock_command import stock_command

BOUNDS = {"HttpUser": 0.90, "FastHttpUser": 0.83}
FILE = """
import json, os, random, time
from pathlib import Path
from locust import {client}, events, task

KEYS = json.loads(Path(os.environ["BENCH_KEY_REGISTRY_FILE"]).read_text())
HEADERS = {{"X-Api-Key": os.environ["BENCH_API_KEY"]}}
began = []

class Reader({client}):
    @task
    def read(self):
        path = "/api/v1/namespaces/{{namespace}}/config/{{key}}".format(**random.choice(KEYS))
        self.client.get(path, name="read", headers=HEADERS)

events.test_start.add_listener(lambda **_: began.extend((time.monotonic(), time.process_time())))

@events.test_stopping.add_listener
def save(environment, **_):
    total = environment.stats.total
    ok, seconds = total.num_requests - total.num_failures, time.monotonic() - began[0]
    Path("rate").write_text(f"{{ok / seconds}} {{(time.process_time() - began[1]) / max(ok, 1) * 1e6}}")
"""


def _rate_of(command: list[str], folder: Path, **variables: str) -> float:
    (folder / "rate").unlink(missing_ok=True)
    done = subprocess.run(command, cwd=folder, env=os.environ | variables, capture_output=True, text=True, check=False)
    if not (folder / "rate").exists():
        raise RuntimeError(done.stderr)
    rate, cpu_us = map(float, (folder / "rate").read_text().split())
    print(f"  {command[2]}: {cpu_us:.0f} µs of the users' process per request")
    return rate


def stock(cluster: ClusterUnderTest, file: Path, users: int, seconds: int) -> float:
    write_registry(file.with_name("keys.json"), cluster.seed())
    try:
        command = [*stock_command(file, "Reader", users, seconds), "--host", cluster.leader()]
        return _rate_of(command, file.parent, BENCH_API_KEY=cluster.key, BENCH_KEY_REGISTRY_FILE="keys.json")
    finally:
        cluster.clean()


def ours(cluster: ClusterUnderTest, file: Path, users: int, seconds: int) -> float:
    command = [sys.executable, "-m", "confman_tui", "--headless", "--nodes", ",".join(cluster.nodes), "-f", str(file)]
    command += ["--reads", "leader", "--users", str(users), "--duration", str(seconds)]
    return _rate_of(command, file.parent, **{KEY_VARIABLE: cluster.key})


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    paired.add_options(parser)
    parser.add_argument("--seconds", type=int, default=5)
    parser.add_argument("--users", type=int, default=10)
    parser.add_argument("--client", choices=BOUNDS, default="HttpUser")
    parser.add_argument("--nodes", nargs="*", default=(), help="of a Confman cluster (default: the demo cluster)")
    given = parser.parse_args()
    ratio = paired.Ratio(f"requests/s of {given.client}", at_least=BOUNDS[given.client])
    with tempfile.TemporaryDirectory() as folder, cluster_under_test(given.nodes) as cluster:
        file = Path(folder) / "reader.py"
        file.write_text(FILE.format(client=given.client))
        for pair in paired.until_decided([ratio], given):
            sides = paired.in_turn((stock, ours), pair)
            rates = {side: side(cluster, file, given.users, given.seconds) for side in sides}
            ratio.add(rates[ours] / rates[stock])
            print(f"stock {rates[stock]:,.0f}, confman-tui {rates[ours]:,.0f} requests/s", flush=True)
    print(ratio)
    return paired.exit_code([ratio])


if __name__ == "__main__":
    sys.exit(main())
