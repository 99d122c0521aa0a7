"""What saving a run costs the load, in CPU time, which shows an effect of 1 % where elapsed time does not.

python -m tests.benchmarks.saving_cost [--seconds 6]

Ten readers use a server that responds instantly, with and without saving. Their thread does the same work per request
on both sides, so the cost is the CPU time of the program's other threads, relative to that of the readers' thread.
"""

import argparse
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import psutil

from tests.benchmarks import paired
from tests.benchmarks.observer_effect import ROOT, SCENARIO, program
from tests.support.confman_server import Server
from tests.support.waiting import wait_for

BOUND = 0.99
SAVED, UNSAVED = "confman_tui", "tests.benchmarks.without_store"


def cpu_by_thread(process):
    return {thread.id: thread.user_time + thread.system_time for thread in process.threads()}


def share_of_other_threads(module, seconds):
    with Server(0.0) as server, tempfile.TemporaryDirectory() as folder:
        command = program(server, seconds + 2, Path(folder), "--headless", "--scenario", SCENARIO, module=module)
        with psutil.Popen(command, cwd=ROOT, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            wait_for(lambda: server.control()["get"] > 1000)
            before = cpu_by_thread(process)
            time.sleep(seconds)
            used = [cpu - before.get(thread, 0.0) for thread, cpu in cpu_by_thread(process).items()]
    return sum(used) / max(used) - 1


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    paired.add_options(parser)
    parser.add_argument("--seconds", type=float, default=6)
    given = parser.parse_args()
    ratio = paired.Ratio("requests per CPU second", at_least=BOUND)
    for number in paired.until_decided([ratio], given):
        order = paired.in_turn((SAVED, UNSAVED), number)
        share = {module: share_of_other_threads(module, given.seconds) for module in order}
        ratio.add((1 + share[UNSAVED]) / (1 + share[SAVED]))
        print(f"other threads: {share[SAVED]:.1%} with saving, {share[UNSAVED]:.1%} without", flush=True)
    print(ratio)
    return paired.exit_code([ratio])


if __name__ == "__main__":
    sys.exit(main())
