"""The five default scenarios with this version and with another, in alternating headless runs.

python -m tests.benchmarks.other_version PYTHON [--repeat 6] [--seconds 3] [--scenario NAME] [--status | --first-frame]

The clusters are the demo cluster, and etcd and Consul where they are on the PATH. --first-frame also tries --demo.
"""

import argparse
import json
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import contextmanager

from tests.benchmarks import first_frame
from tests.benchmarks.cluster_under_test import cluster_under_test
from tests.support.consul import PROMETHEUS, consul_cluster

BOUND = 0.97
STATUS_BOUND = 0.5


@contextmanager
def nodes_of(system):
    if system == "consul":
        with consul_cluster(config={**PROMETHEUS, "performance": {"raft_multiplier": 3}}) as cluster:
            yield cluster.urls
    else:
        with cluster_under_test([], system) as cluster:
            yield cluster.nodes


def scenarios_of(python, nodes, given):
    # -P: each Python is to import its own version, not that of the working folder.
    line = f"-P -m confman_tui --headless --json --duration {given.seconds} --nodes {','.join(nodes)}"
    line += "".join(f" --scenario {name}" for name in given.scenario)
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run([python, *line.split()], cwd=folder, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return {scenario["name"]: scenario for scenario in json.loads(done.stdout)["scenarios"]}


def compare(system, given):
    runs, reached = {sys.executable: [], given.python: []}, True
    with nodes_of(system) as nodes:
        for number in range(given.repeat):
            for python in list(runs)[:: -1 if number % 2 else 1]:
                runs[python].append(scenarios_of(python, nodes, given))
    for name in runs[sys.executable][0]:
        ratios = [ours[name]["rps"] / theirs[name]["rps"] for ours, theirs in zip(*runs.values(), strict=True)]
        ratio, failed = statistics.median(ratios), sum(ours[name]["failures"] for ours in runs[sys.executable])
        print(f"{name} on {system}: {ratio:.2f} ({min(ratios):.2f} to {max(ratios):.2f}), {failed} failed", flush=True)
        reached &= ratio >= BOUND and not failed
    return reached


def seconds_of_status(python, nodes):
    began = time.perf_counter()
    done = subprocess.run([python, "-P", "-m", "confman_tui", "status", ",".join(nodes)], capture_output=True)
    assert done.returncode == 0, done.stderr
    return time.perf_counter() - began


def compare_status(system, given):
    seconds = {sys.executable: [], given.python: []}
    with nodes_of(system) as nodes:
        for number in range(given.repeat):
            for python in list(seconds)[:: -1 if number % 2 else 1]:
                seconds[python].append(seconds_of_status(python, nodes))
    ratios = [ours / theirs for ours, theirs in zip(*seconds.values(), strict=True)]
    ratio = statistics.median(ratios)
    ours, theirs = map(statistics.median, seconds.values())
    print(
        f"status on {system}: {ratio:.2f} ({min(ratios):.2f} to {max(ratios):.2f}), {ours:.2f} s against {theirs:.2f} s"
    )
    return ratio <= STATUS_BOUND


def compare_first_frame(system, given):
    with nodes_of(system) as nodes:
        return first_frame.compare(f"--nodes of {system}", ["--nodes", ",".join(nodes)], given.python, given.repeat)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("python", help="of an environment that has the other version")
    parser.add_argument("--repeat", type=int, default=6)
    parser.add_argument("--seconds", type=int, default=3)
    parser.add_argument("--scenario", action="append", default=[], help="instead of the default ones; repeatable")
    parser.add_argument("--status", action="store_true", help="compare the time of `status` instead")
    parser.add_argument("--first-frame", action="store_true", help="compare the dashboard's start instead")
    given = parser.parse_args()
    measure = compare_status if given.status else compare
    if given.first_frame:
        measure = compare_first_frame
    reached = [measure(system, given) for system in ("confman", *filter(shutil.which, ("etcd", "consul")))]
    if given.first_frame:
        reached.append(first_frame.compare("--demo", ["--demo", "--demo-ports", "auto"], given.python, given.repeat))
    return 0 if all(reached) else 1


if __name__ == "__main__":
    sys.exit(main())
