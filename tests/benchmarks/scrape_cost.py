"""What scrapes of ``--listen`` cost the load, within one run: for some seconds it is scraped often, for others not.

    python -m tests.benchmarks.scrape_cost [--nodes URL,… --scenario read-10u --per-second 1]

In each round both have their 3 s, in random order (`within_run` says why). The scraper shares the machine with the load
and the demo cluster, so its own CPU is part of the cost.
"""

import argparse
import os
import socket
import sys
import time
from functools import partial
from pathlib import Path

from confman_tui.settings.scenarios import CATALOGUE
from tests.benchmarks import paired
from tests.benchmarks.cluster_under_test import KEY_VARIABLE, ClusterUnderTest, cluster_under_test
from tests.benchmarks.within_run import Control, Stretch, alternate, compare, length_s, program_under_load
from tests.support.odd_servers import free_port

WAYS = (UNSCRAPED, SCRAPED) = ("unscraped", "scraped")
BEFORE_S = 5.0
LEAST_RPS = 0.98


def scrape(port: int) -> None:
    with socket.create_connection(("127.0.0.1", port), 10) as connection, connection.makefile("rb") as response:
        connection.sendall(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")
        if b"confman_tui_load_latency_seconds_count" not in response.read():
            raise RuntimeError("a scrape has no latencies")


def run(cluster: ClusterUnderTest, scenario: str, per_second: float, rounds: int, folder: Path) -> list[Stretch]:
    """One run of the program, its results in the folder."""
    control = Control(folder / "control", UNSCRAPED)
    port = free_port()

    def let_pass(seconds: float) -> None:
        is_scraped = control.path.read_text() == SCRAPED
        ends = time.monotonic() + seconds
        while (left_s := ends - time.monotonic()) > 0:
            if is_scraped:
                scrape(port)
            time.sleep(min(left_s, 1 / per_second))

    seconds = BEFORE_S + length_s(WAYS, rounds) + 5
    command = [sys.executable, "-m", "confman_tui", "--headless", "--listen", f"127.0.0.1:{port}"]
    command += ["--host", cluster.nodes[0], "--nodes", ",".join(cluster.nodes), "--scenario", scenario]
    command += ["--duration", f"{seconds:g}", "--output-dir", str(folder)]
    with program_under_load(command, {**os.environ, KEY_VARIABLE: cluster.key}, folder) as program:
        time.sleep(BEFORE_S)
        stretches = list(alternate(control, WAYS, rounds, let_pass))
        program.wait(seconds + 60)
    return stretches


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    paired.add_options(parser, fixed="--rounds")
    parser.add_argument("--nodes", default="", help="URLs, the entry first (default: the demo cluster)")
    parser.add_argument("--scenario", default="read-10u", choices=[scenario.name for scenario in CATALOGUE])
    parser.add_argument("--per-second", type=float, default=1.0, help="scrapes in each second (default: 1)")
    arguments = parser.parse_args()
    with cluster_under_test(tuple(filter(None, arguments.nodes.split(",")))) as cluster:
        return compare(WAYS, partial(run, cluster, arguments.scenario, arguments.per_second), LEAST_RPS, arguments)


if __name__ == "__main__":
    sys.exit(main())
