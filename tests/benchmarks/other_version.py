"""The five default scenarios with this version and with another, in alternating headless runs.

python -m tests.benchmarks.other_version PYTHON [--repeat 6] [--seconds 3]

The clusters are the demo cluster, and etcd and Consul where they are on the PATH.
"""

import argparse
import json
import shutil
import statistics
import subprocess
import sys
import tempfile
from contextlib import contextmanager

from tests.benchmarks.cluster_under_test import cluster_under_test
from tests.support.consul import PROMETHEUS, consul_cluster

BOUND = 0.98


@contextmanager
def nodes_of(system):
    if system == "consul":
        with consul_cluster(config={**PROMETHEUS, "performance": {"raft_multiplier": 3}}) as cluster:
            yield cluster.urls
    else:
        with cluster_under_test([], system) as cluster:
            yield cluster.nodes


def scenarios_of(python, nodes, seconds):
    # -P: each Python is to import its own version, not that of the working folder.
    line = f"-P -m confman_tui --headless --json --duration {seconds} --nodes {','.join(nodes)}"
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run([python, *line.split()], cwd=folder, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return {scenario["name"]: scenario for scenario in json.loads(done.stdout)["scenarios"]}


def compare(system, given):
    runs, reached = {sys.executable: [], given.python: []}, True
    with nodes_of(system) as nodes:
        for number in range(given.repeat):
            for python in list(runs)[:: -1 if number % 2 else 1]:
                runs[python].append(scenarios_of(python, nodes, given.seconds))
    for name in runs[sys.executable][0]:
        ratios = [ours[name]["rps"] / theirs[name]["rps"] for ours, theirs in zip(*runs.values(), strict=True)]
        ratio, failed = statistics.median(ratios), sum(ours[name]["failures"] for ours in runs[sys.executable])
        print(f"{name} on {system}: {ratio:.2f} ({min(ratios):.2f} to {max(ratios):.2f}), {failed} failed", flush=True)
        reached &= ratio >= BOUND and not failed
    return reached


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("python", help="of an environment that has the other version")
    parser.add_argument("--repeat", type=int, default=6)
    parser.add_argument("--seconds", type=int, default=3)
    given = parser.parse_args()
    reached = [compare(system, given) for system in ("confman", *filter(shutil.which, ("etcd", "consul")))]
    return 0 if all(reached) else 1


if __name__ == "__main__":
    sys.exit(main())
