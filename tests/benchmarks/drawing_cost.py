"""What drawing costs the load, within one run: the screen's thread rests for some seconds, and draws for others.

    python -m tests.benchmarks.drawing_cost [--nodes URL,… --scenario read-1u]

In each round both have 3 s, in random order (`within_run` says why). Without ``--nodes``, a server that
answers at once is asked; others are listed with the entry first, their key is taken from CONFMAN_BENCH_API_KEY.

Printed are requests/s as a ratio to the same round's rest, and the latencies of all rounds
together, each as a ratio to those at rest. Noise can hide a few per cent, so the CPU time of the TUI's thread is
printed too: that is the most for which it can hold the GIL.
"""

import argparse
import contextlib
import os
import sys
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path

import psutil

from confman_tui.settings.scenarios import CATALOGUE, Scenario, by_name
from tests.benchmarks import paired
from tests.benchmarks.resting_screen import DRAW, REST, VARIABLE
from tests.benchmarks.terminal import in_terminal, leave, read_for, wait
from tests.benchmarks.within_run import STRETCH_S, Control, Stretch, alternate, compare, length_s
from tests.support.confman_server import Server

BEFORE_S = 5.0
LEAST_RPS = 0.95


@contextlib.contextmanager
def asked_nodes(given: str) -> Iterator[str]:
    """URLs of the nodes, the entry first: those that are given, or the instant server."""
    if given:
        yield given
        return
    with Server(0.0) as server:
        yield server.url


def main_thread_cpu_s(pid: int) -> float:
    (thread,) = [thread for thread in psutil.Process(pid).threads() if thread.id == pid]
    return thread.user_time + thread.system_time


def run(nodes: str, scenario: Scenario, ways: Sequence[str], rounds: int, folder: Path) -> list[Stretch]:
    """One run of the program, its results in the folder."""
    control = Control(folder / "control", ways[1])
    seconds = BEFORE_S + length_s(ways, rounds) + 5
    command = [sys.executable, "-m", "tests.benchmarks.resting_screen", "--host", nodes.partition(",")[0]]
    command += ["--nodes", nodes, "--duration", f"{seconds:g}", "--output-dir", str(folder)]
    with in_terminal(command, environment={**os.environ, VARIABLE: str(control.path)}) as screen:
        wait((folder / "small-key-registry.json").exists, *screen, 60, every_s=0.5)
        # the screen learns of the seeded data a moment after the file is there
        read_for(*screen, 2.0)
        os.write(screen[0], scenario.key.encode())
        read_for(*screen, BEFORE_S)
        stretches, drawing_cpu_s, before_s = [], 0.0, main_thread_cpu_s(screen[1].pid)
        for stretch in alternate(control, ways, rounds, lambda passing_s: read_for(*screen, passing_s)):
            stretches.append(stretch)
            after_s = main_thread_cpu_s(screen[1].pid)
            if stretch.way == DRAW:
                drawing_cpu_s += after_s - before_s
            before_s = after_s
        print(f"while it draws, the TUI's thread uses {drawing_cpu_s / (rounds * STRETCH_S):.1%} of a core")
        control.set(ways[1])
        wait((folder / f"small-{scenario.name}_summary.json").exists, *screen, seconds, every_s=1.0)
        leave(*screen)
    return stretches


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    paired.add_options(parser, fixed="--rounds")
    parser.add_argument("--nodes", default="", help="URLs, the entry first (default: a server that answers at once)")
    parser.add_argument("--scenario", default="read-10u", choices=[scenario.name for scenario in CATALOGUE])
    arguments = parser.parse_args()
    ways = [REST, DRAW]
    with asked_nodes(arguments.nodes) as nodes:
        return compare(ways, partial(run, nodes, by_name(arguments.scenario), ways), LEAST_RPS, arguments)


if __name__ == "__main__":
    sys.exit(main())
