"""What the relay between the demo's etcd members costs write-stress-10u, in alternating runs.

python -m tests.benchmarks.relay_cost [--repeat 5] [--seconds 5]
"""

import argparse
import json
import statistics
import sys
import tempfile
from pathlib import Path

from confman_tui.launch.etcd import EtcdCluster
from tests.support.program import run

TARGET = 0.95


def requests_per_s(relay, seconds):
    with tempfile.TemporaryDirectory() as folder, EtcdCluster(relay=relay) as cluster:
        assert cluster.wait_ready(30)
        line = f"--headless --json --scenario write-stress-10u --duration {seconds} --warmup 1"
        done = run([*line.split(), "--nodes", ",".join(cluster.urls)], Path(folder), timeout_s=seconds + 120)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)["scenarios"][0]["rps"]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--repeat", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=5)
    given, ratios = parser.parse_args(), []
    for number in range(given.repeat):
        rps = {relay: requests_per_s(relay, given.seconds) for relay in (False, True)[:: -1 if number % 2 else 1]}
        ratios.append(rps[True] / rps[False])
        print(f"direct {rps[False]:,.0f}/s, through the relay {rps[True]:,.0f}/s", flush=True)
    ratio = statistics.median(ratios)
    print(f"relay / direct: {ratio:.2f} ({min(ratios):.2f} to {max(ratios):.2f}), target {TARGET}")
    return ratio < TARGET


if __name__ == "__main__":
    sys.exit(main())
