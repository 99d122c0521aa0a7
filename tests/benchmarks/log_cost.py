"""What following the logs of your own nodes costs, against a launched cluster's, in CPU time.

python -m tests.benchmarks.log_cost [--seconds 8]

Three etcd members log each request (3.5 or newer does so at its debug level) of the same fixed rate. The cost is the
CPU time of the load's process and of the reader. That of the user's command, here ``tail``, is shown beside it.
"""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

import psutil

from tests.benchmarks import paired
from tests.support.etcd_members import etcd_members
from tests.support.program import PROGRAM, environment
from tests.support.waiting import wait_for

BOUND = 1.1
SIDES = ("launch", "files", "command")
SETTLING_S = 2


def cluster_flags(side, stack, folder):
    if side == "launch":
        return ["--launch", shutil.which("etcd"), "--launch-env", "ETCD_LOG_LEVEL=debug"]
    cluster = stack.enter_context(etcd_members())
    flags = ["--nodes", ",".join(cluster.urls)]
    if side == "command":
        flags += ["--log-cmd", f"tail -n0 -F {cluster.members[0].folder}/{{member}}.log"]
    return flags


def cpu_s(processes):
    return sum(sum(process.cpu_times()[:2]) for process in processes)


def cores_used(side, seconds):
    """Return the cores used by the load's process, by the reader, and by its commands."""
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        load = f"--headless --scenario write-10u --rate 300 --duration {seconds + 2 * SETTLING_S} --verify off --late 0"
        command = [*PROGRAM, *load.split(), *cluster_flags(side, stack, folder)]
        errors = stack.enter_context((folder / "errors").open("w"))
        process = stack.enter_context(
            psutil.Popen(command, cwd=folder, env=environment(folder), stdout=subprocess.DEVNULL, stderr=errors)
        )
        wait_for(lambda: "write-10u started" in (folder / "errors").read_text(), (folder / "errors").read_text)
        time.sleep(SETTLING_S)
        (reader,) = (child for child in process.children() if "confman_tui.observer.node_reader" in child.cmdline())
        groups = ([process], [reader], reader.children(recursive=True))
        before = [cpu_s(group) for group in groups]
        time.sleep(seconds)
        return [(cpu_s(group) - earlier) / seconds for group, earlier in zip(groups, before, strict=True)]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    paired.add_options(parser)
    parser.add_argument("--seconds", type=int, default=8)
    arguments = parser.parse_args()
    os.environ["ETCD_LOG_LEVEL"] = "debug"
    ratios = {side: paired.Ratio(f"CPU time of {side} to launch", at_most=BOUND) for side in SIDES[1:]}
    for number in paired.until_decided(ratios.values(), arguments):
        used = {side: cores_used(side, arguments.seconds) for side in paired.in_turn(SIDES, number)}
        for side in SIDES:
            print("{}: load {:.3f}, reader {:.3f}, commands {:.3f} cores".format(side, *used[side]))
        for side, ratio in ratios.items():
            ratio.add(sum(used[side][:2]) / sum(used["launch"][:2]))
    paired.show(ratios.values())
    return paired.exit_code(ratios.values())


if __name__ == "__main__":
    sys.exit(main())
