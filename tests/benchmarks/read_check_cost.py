"""What ``--check-reads`` costs the load, within one run: its registers are written and read for some seconds, and pause
for others.

    python -m tests.benchmarks.read_check_cost [--nodes URL,… --scenario read-10u]

In each round both have their 3 s, in random order (`within_run` says why). Without ``--nodes``, the demo cluster is
asked; others are listed with the entry first, their key is taken from CONFMAN_BENCH_API_KEY.
"""

import argparse
import os
import sys
import time
from functools import partial
from pathlib import Path

from confman_tui.settings.scenarios import CATALOGUE
from tests.benchmarks import paired
from tests.benchmarks.cluster_under_test import KEY_VARIABLE, ClusterUnderTest, cluster_under_test
from tests.benchmarks.pausing_registers import CHECKED, UNCHECKED, VARIABLE
from tests.benchmarks.within_run import Control, Stretch, alternate, compare, length_s, program_under_load

WAYS = (UNCHECKED, CHECKED)
BEFORE_S = 5.0
LEAST_RPS = 0.98


def run(cluster: ClusterUnderTest, scenario: str, rounds: int, folder: Path) -> list[Stretch]:
    """One run of the program, its results in the folder."""
    control = Control(folder / "control", CHECKED)
    seconds = BEFORE_S + length_s(WAYS, rounds) + 5
    command = [sys.executable, "-m", "tests.benchmarks.pausing_registers", "--headless", "--check-reads", "on"]
    command += ["--host", cluster.nodes[0], "--nodes", ",".join(cluster.nodes), "--scenario", scenario]
    command += ["--duration", f"{seconds:g}", "--output-dir", str(folder)]
    environment = {**os.environ, VARIABLE: str(control.path), KEY_VARIABLE: cluster.key}
    with program_under_load(command, environment, folder) as program:
        time.sleep(BEFORE_S)
        stretches = list(alternate(control, WAYS, rounds, time.sleep))
        control.set(CHECKED)
        program.wait(seconds + 60)
    return stretches


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    paired.add_options(parser, fixed="--rounds")
    parser.add_argument("--nodes", default="", help="URLs, the entry first (default: the demo cluster)")
    parser.add_argument("--scenario", default="read-10u", choices=[scenario.name for scenario in CATALOGUE])
    arguments = parser.parse_args()
    with cluster_under_test(tuple(filter(None, arguments.nodes.split(",")))) as cluster:
        return compare(WAYS, partial(run, cluster, arguments.scenario), LEAST_RPS, arguments)


if __name__ == "__main__":
    sys.exit(main())
