"""This version against another, in turn: the headless sides of `observer_effect` and of `watch_cost`.

python -m tests.benchmarks.other_version PYTHON [--repeat 8] [--seconds 3]

The clusters are the demo cluster and, if there is one on the PATH, etcd.
"""

import argparse
import os
import shutil
import statistics
import sys
import tempfile
from functools import partial
from pathlib import Path
from unittest.mock import patch

from tests.benchmarks import observer_effect, watch_sides
from tests.benchmarks.cluster_under_test import cluster_under_test
from tests.support.confman_server import Server


def on_server(delay_ms, seconds):
    with Server(delay_ms) as server, tempfile.TemporaryDirectory() as folder:
        figures = observer_effect.headless(server, seconds, Path(folder))
    return figures.rps, figures.p99_us


def on_cluster(cluster, scenario, seconds):
    figures = watch_sides.run_side("headless", cluster, scenario, watch_sides.Length(seconds, 1))
    return figures.rps, figures.p99_ms


def compare(name, measure, other, repeat):
    found = {sys.executable: [], other: []}
    for number in range(repeat):
        for python in list(found)[:: -1 if number % 2 else 1]:
            with patch.object(sys, "executable", python), patch.object(watch_sides, "ROOT", os.devnull):
                found[python].append(measure())
    for place, figure in enumerate(("requests/s", "p99")):
        ratios = [ours[place] / theirs[place] for ours, theirs in zip(*found.values(), strict=True)]
        print(f"{name}: {figure} {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("python", help="of an environment that has the other version")
    parser.add_argument("--repeat", type=int, default=8)
    parser.add_argument("--seconds", type=int, default=3)
    given = parser.parse_args()
    # Each Python is to import its own version: not that of the working folder, nor of `ROOT`.
    os.environ["PYTHONSAFEPATH"] = "1"
    for delay_ms in (0, 6):
        compare(f"server of {delay_ms} ms", partial(on_server, delay_ms, given.seconds), given.python, given.repeat)
    for system in ("confman", "etcd") if shutil.which("etcd") else ("confman",):
        with cluster_under_test([], system) as cluster:
            for scenario in ("read-10u", "write-10u"):
                measure = partial(on_cluster, cluster, scenario, given.seconds)
                compare(f"{scenario} on {system}", measure, given.python, given.repeat)


if __name__ == "__main__":
    main()
