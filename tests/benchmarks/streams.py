"""What ten times the watchers or leases cost, on three nodes of the etcd on the PATH.

python -m tests.benchmarks.streams [--count 100] [--seconds 10] [--protocol grpc]
"""

import argparse
import tempfile
import time
from contextlib import suppress
from pathlib import Path

import psutil

from confman_tui.features.streams.process.protocol import STREAM_PROCESS_MODULE
from tests.support.streams import findings, running, workload


def cost(kind: str, count: int, flags: list[str]) -> tuple[float, float, float]:
    """Wall seconds of a run, and CPU seconds and peak MB of the program with its process of watchers and leases."""
    cpu: dict[int, float] = {}
    memory: dict[int, int] = {}
    began = time.monotonic()
    with tempfile.TemporaryDirectory() as folder:
        counts = {"watchers": 0, "leases": 0, kind: count}
        with running([*flags, *workload(Path(folder), **counts, more='lease_ttl = "30s"')], Path(folder)) as program:
            while program.process.poll() is None:
                with suppress(psutil.Error):
                    main = psutil.Process(program.process.pid)
                    for one in (
                        main,
                        *(child for child in main.children() if STREAM_PROCESS_MODULE in child.cmdline()),
                    ):
                        cpu[one.pid] = sum(one.cpu_times()[:2])
                        memory[one.pid] = max(memory.get(one.pid, 0), one.memory_info().rss)
                time.sleep(0.2)
            print(f"{count} {kind}:", findings(program)[kind.replace("watchers", "watches")]["summary"])
    return time.monotonic() - began, sum(cpu.values()), sum(memory.values()) / 1e6


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--count", type=int, default=100)
    parser.add_argument("--seconds", default="10")
    parser.add_argument("--protocol", default="grpc")
    given = parser.parse_args()
    flags = ["--headless", "--demo", "--system", "etcd", "--duration", given.seconds, "--protocol", given.protocol]
    for kind in ("watchers", "leases"):
        few, many = cost(kind, given.count, flags), cost(kind, 10 * given.count, flags)
        for name, low, high in zip(("wall s", "CPU s", "MB"), few, many, strict=True):
            print(f"  {name}: {low:.1f} and {high:.1f}, ratio {high / low:.2f}")


if __name__ == "__main__":
    main()
