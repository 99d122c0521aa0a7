"""The five default scenarios with this version and with another, in alternating headless runs.

python -m tests.benchmarks.other_version PYTHON [--seconds 3] [--scenario NAME] [--status | --first-frame]

The clusters are the demo cluster, and etcd and Consul where they are on the PATH. --first-frame also tries --demo.
"""

import argparse
import json
import shutil
import subprocess
import sys
import tempfile
import time
from contextlib import contextmanager

from confman_tui.settings.scenarios import CATALOGUE
from tests.benchmarks import first_frame, paired
from tests.benchmarks.cluster_under_test import cluster_under_test
from tests.support.consul import PROMETHEUS, consul_cluster

BOUND = 0.97
STATUS_BOUND = 1.25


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
    names = given.scenario or [scenario.name for scenario in CATALOGUE if scenario.in_suite]
    ratios = {name: paired.Ratio(f"requests/s of {name} on {system}", at_least=BOUND) for name in names}
    with nodes_of(system) as nodes:
        for number in paired.until_decided(ratios.values(), given):
            order = paired.in_turn((sys.executable, given.python), number)
            runs = {python: scenarios_of(python, nodes, given) for python in order}
            for name, ratio in ratios.items():
                ours = runs[sys.executable][name]
                assert not ours["failures"], f"{ours['failures']} requests of {name} have failed"
                ratio.add(ours["rps"] / runs[given.python][name]["rps"])
    paired.show(ratios.values())
    return list(ratios.values())


def seconds_of_status(python, nodes):
    began = time.perf_counter()
    done = subprocess.run([python, "-P", "-m", "confman_tui", "status", ",".join(nodes)], capture_output=True)
    assert done.returncode == 0, done.stderr
    return time.perf_counter() - began


def compare_status(system, given):
    ratio = paired.Ratio(f"time of status on {system}", at_most=STATUS_BOUND)
    with nodes_of(system) as nodes:
        for number in paired.until_decided([ratio], given):
            order = paired.in_turn((sys.executable, given.python), number)
            seconds = {python: seconds_of_status(python, nodes) for python in order}
            ratio.add(seconds[sys.executable] / seconds[given.python])
    print(ratio, flush=True)
    return [ratio]


def compare_first_frame(system, given):
    with nodes_of(system) as nodes:
        return first_frame.compare(f"--nodes of {system}", ["--nodes", ",".join(nodes)], given)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("python", help="of an environment that has the other version")
    paired.add_options(parser)
    parser.add_argument("--seconds", type=int, default=3)
    parser.add_argument("--scenario", action="append", default=[], help="instead of the default ones; repeatable")
    parser.add_argument("--status", action="store_true", help="compare the time of `status` instead")
    parser.add_argument("--first-frame", action="store_true", help="compare the dashboard's start instead")
    given = parser.parse_args()
    measure = compare_status if given.status else compare
    if given.first_frame:
        measure = compare_first_frame
    ratios = []
    for system in ("confman", *filter(shutil.which, ("etcd", "consul"))):
        ratios += measure(system, given)
    if given.first_frame:
        ratios += first_frame.compare("--demo", ["--demo", "--demo-ports", "auto"], given)
    return paired.exit_code(ratios)


if __name__ == "__main__":
    sys.exit(main())
