"""Time and memory of a workload with ten times the keys: seeding, a 3 s run, verification and cleanup.

python -m tests.benchmarks.workload_scaling [--system etcd] [--keys 10000]
"""

import argparse
import time
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory

import psutil

from tests.support.program import StartedProgram
from tests.support.workloads import ON_EVERY_SYSTEM, workload_flags


def measure(system, keys):
    """Elapsed seconds, and the CPU seconds and peak MB of the main process."""
    with TemporaryDirectory() as folder:
        flags = workload_flags(
            Path(folder), ON_EVERY_SYSTEM, keys=keys, distribution="zipfian", value_size=256, duration=3, rate=100
        )
        began, cpu_s, peak = time.perf_counter(), 0.0, 0
        program = StartedProgram(
            ["--headless", "--demo", "--demo-ports", "auto", "--system", system, *flags], Path(folder)
        )
        process = psutil.Process(program.process.pid)
        while program.process.poll() is None:
            with suppress(psutil.Error):
                cpu_s, peak = sum(process.cpu_times()[:2]), max(peak, process.memory_info().rss)
            time.sleep(0.05)
        assert program.process.returncode == 0, program.said()
        return time.perf_counter() - began, cpu_s, peak / 2**20


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--system", choices=("confman", "etcd"), default="confman")
    parser.add_argument("--keys", type=int, default=10_000, help="of the smaller run")
    arguments = parser.parse_args()
    small, large = (measure(arguments.system, arguments.keys * factor) for factor in (1, 10))
    for name, few, many in zip(("elapsed s", "CPU s", "peak MB"), small, large, strict=True):
        print(
            f"{name}: {few:.1f} with {arguments.keys:,} keys, {many:.1f} with ten times as many, ratio {many / few:.2f}"
        )


if __name__ == "__main__":
    main()
